#include "cli/import/piece_sender.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "kv/batch.hpp"
#include "proa/base/detail/hex.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::cli {
namespace {

constexpr std::size_t kOpenPiecesMax = 8;
constexpr std::size_t kOpenPieceBytesMax = std::size_t{8} << 20;  ///< one piece may have more
constexpr Duration kImportCallLimit = std::chrono::seconds{10};
constexpr Duration kImportRetryPause = std::chrono::milliseconds{100};

Result<ImportState> import_state_in(const Result<SharedBytes>& answer) {
  if (!answer) return fail(answer.error());
  CallReader reader{*answer};
  ImportState state{.keys = reader.u64(), .bytes = reader.u64(), .bytes_max = reader.u64()};
  const SharedBytes encoded{answer->owner(), reader.bytes()};
  PROA_TRY(reader.finish("the answer to a piece of the import"));
  PROA_TRY(const kv::Replies replies, kv::decode_replies(encoded));
  if (replies.end == kv::Replies::End::out_of_memory) {
    return import_refusal("the data has reached the memory limit of " + mebibytes(state.bytes_max) +
                          "; raise it with CONFIG SET maxmemory, then run this command again");
  }
  PROA_TRY(const auto parsed, resp::parse_reply(replies.bytes.joined()));
  if (!parsed || parsed->reply.elements.size() != 4)
    return import_refusal("the cluster has answered: " + (parsed ? parsed->reply.text : ""));
  const std::vector<resp::ClientReply>& texts = parsed->reply.elements;
  PROA_TRY(state.progress, decode_progress(texts[0].text));
  state.id = texts[1].text;
  state.error = texts[3].text;
  state.problem = texts[2].text.empty() ? state.progress.problem : texts[2].text + " has failed";
  return state;
}

std::uint64_t random_run() {
  std::random_device device;
  return std::uint64_t{device()} << 32U | device();
}

}  // namespace

PieceSender::PieceSender(AdminClient& client, ImportDisplay& display, Duration patience)
    : client_(client), display_(display), patience_(patience), run_(random_run()) {}

Result<ImportState> PieceSender::ask_once(const SharedBytes& batch) {
  if (!leader_) {
    PROA_TRY(const Server leader, client_.reach_leader());
    leader_ = leader.address;
  }
  return import_state_in(client_.call(*leader_, server::CallKind::import, batch, kImportCallLimit));
}

/// Repeats the call until it has an answer.
Result<ImportState> PieceSender::ask(const SharedBytes& batch) {
  while (true) {
    Result<ImportState> state = ask_once(batch);
    if (state) return state;
    PROA_TRY(pause_after(state.error()));
  }
}

/// Fails instead if another attempt is useless.
Result<void> PieceSender::pause_after(const Error& error) {
  if (is_import_refusal(error) || error.code == Errc::invalid_config) return fail(error);
  const std::string why = error.detail.substr(0, error.detail.find_first_of(";\n"));
  if (!failing_since_) {
    display_.note("trying again: " + why);
    failing_since_ = client_.now();
  }
  if (client_.now() - *failing_since_ >= patience_) {
    return fail(Errc::not_leader, "the cluster has taken nothing for " + to_string(patience_) +
                                      ": " + why +
                                      "; see proa status, then run this command again");
  }
  leader_.reset();
  client_.wait(kImportRetryPause);
  return {};
}

Result<ImportState> PieceSender::look() {
  open_.clear();
  open_bytes_ = 0;
  overtaken_by_.reset();
  PROA_TRY(state_, ask(kv::imports::status_batch()));
  failing_since_.reset();
  return state_;
}

Result<void> PieceSender::send(ImportProgress next, Fn<SharedBytes(kv::imports::Move)> batch_of) {
  next.run = run_;
  const std::string from = encode(open_.empty() ? state_.progress : open_.back().next);
  SharedBytes batch = batch_of({.from = from, .to = encode(next)});
  while (!open_.empty() &&
         (open_.size() >= kOpenPiecesMax || open_bytes_ + batch.size() > kOpenPieceBytesMax))
    PROA_TRY(settle_first());
  open_bytes_ += batch.size();
  start(open_.emplace_back(Open{.next = std::move(next), .batch = std::move(batch)}));
  return {};
}

Result<void> PieceSender::send_progress(ImportProgress next) {
  return send(std::move(next), [](kv::imports::Move move) {
    return kv::imports::writes_batch(move, kv::BatchWriter{}.take(), 0);
  });
}

Result<void> PieceSender::begin(ImportProgress first, kv::imports::PresentKeys present) {
  PROA_TRY(send(std::move(first), [&](kv::imports::Move move) {
    return kv::imports::begin_batch(move, to_hex(run_, 16), present);
  }));
  return flush();
}

Result<void> PieceSender::end(ImportProgress::Phase phase) {
  PROA_TRY(flush());
  ImportProgress last = state_.progress;
  last.phase = phase;
  last.problem.clear();
  PROA_TRY(state_, ask(kv::imports::end_batch(state_.id, encode(last))));
  if (state_.progress.phase == phase && state_.progress.identity == last.identity) return {};
  return import_refusal(
      "another proa import has ended or replaced this import; see proa import "
      "--status");
}

void PieceSender::start(Open& piece) {
  piece.answer =
      client_.start_call(*leader_, server::CallKind::import, piece.batch, kImportCallLimit);
}

Result<void> PieceSender::take_answers() {
  while (!open_.empty() && open_.front().answer.wait_for(Duration{}) == std::future_status::ready)
    PROA_TRY(settle_first());
  return {};
}

Result<void> PieceSender::flush() {
  while (!open_.empty())
    PROA_TRY(settle_first());
  return {};
}

Result<void> PieceSender::check_progress() {
  PROA_TRY(ImportState state, ask(kv::imports::status_batch()));
  failing_since_.reset();
  return accept(std::move(state));
}

Result<void> PieceSender::settle_first() {
  Result<ImportState> state = import_state_in(open_.front().answer.get());
  if (!state) {
    PROA_TRY(pause_after(state.error()));
    return send_again();
  }
  // The answer to a piece that has passed an earlier one is outdated.
  if (state->progress != state_.progress &&
      !std::ranges::contains(open_, state->progress, &Open::next))
    return send_again();
  if (state->progress != state_.progress || state->problem != state_.problem)
    return accept(*std::move(state));
  if (state->error.contains("; ")) return import_refusal(state->error);
  if (!state->error.empty()) {
    return import_refusal(
        "the cluster has refused a piece: " + state->error +
        "; run this command again. If that fails too, run proa import --abort, and "
        "begin anew with --flush");
  }
  failing_since_ = failing_since_.value_or(client_.now());
  PROA_TRY(pause_after({.code = Errc::busy, .detail = "pieces have passed each other"}));
  return send_again();
}

Result<void> PieceSender::send_again() {
  PROA_TRY(ImportState state, ask(kv::imports::status_batch()));
  PROA_TRY(accept(std::move(state)));
  for (Open& piece : open_)
    start(piece);
  return {};
}

/// Forgets the pieces up to this state.
Result<void> PieceSender::accept(ImportState state) {
  const auto last = std::ranges::find(open_, state.progress, &Open::next);
  if (last == open_.end() && state.progress != state_.progress) {
    overtaken_by_ = state.progress;
    return import_refusal("another proa import has taken over; see proa import --status");
  }
  if (last != open_.end()) {
    for (auto count = last - open_.begin(); count >= 0; --count, open_.pop_front())
      open_bytes_ -= open_.front().batch.size();
    failing_since_.reset();
  }
  const bool has_new_problem = !state.problem.empty() && state.problem != state_.problem;
  state_ = std::move(state);
  if (!has_new_problem) return {};
  return cannot_go_on(state_.progress,
                      state_.problem + (state_.error.empty() ? "" : " with: " + state_.error));
}

}  // namespace proa::cli
