#include "cli/import/library_check.hpp"

#include <any>
#include <array>
#include <utility>

namespace proa::cli {
namespace {

/// Of one entry.
struct LibraryResults final : Drafts, Responses {
  void replace(std::size_t /*position*/, SharedBytes command) override {
    entry = std::move(command);
  }
  void end_before(std::size_t /*position*/) override {}
  bool wanted(std::size_t /*position*/) const override { return true; }
  void set(std::size_t /*position*/, std::any given) override { response = std::move(given); }

  SharedBytes entry = {};
  std::any response = {};
};

}  // namespace

std::string LibraryCheck::error_of(std::string_view code) {
  if (store_ == nullptr) store_ = std::make_unique<kv::Store>();
  kv::BatchWriter writer{0, {}, "default"};
  writer.add({}, std::to_array<std::string_view>({"FUNCTION", "LOAD", "REPLACE", code}));
  const SharedBytes batch = writer.take();
  Committed entry{.index = {++index_}, .command = batch};
  LibraryResults results;
  store_->draft({&entry, 1}, results);
  entry.command = results.entry;
  store_->apply({&entry, 1}, results);
  const auto* const replies = std::any_cast<Result<kv::Replies>>(&results.response);
  if (replies == nullptr || !*replies) return "it cannot be loaded";
  const std::string_view reply = (*replies)->text_of(0);
  return std::string{reply.starts_with('-') ? reply.substr(1, reply.find('\r') - 1) : ""};
}

}  // namespace proa::cli
