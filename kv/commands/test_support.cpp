#include "kv/commands/test_support.hpp"

#include <algorithm>
#include <any>
#include <ranges>
#include <utility>

#include "kv/commands/command_table.hpp"
#include "kv/integer.hpp"
#include "kv/test_snapshots.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kEventChannel = "__keyevent@";

std::string take_shown(std::string_view& resp) {
  const std::size_t end = resp.find("\r\n");
  if (end == std::string_view::npos)
    return "(cut off: " + std::string{std::exchange(resp, {})} + ")";
  const char type = resp.front();
  std::string line{resp.substr(1, end - 1)};
  resp.remove_prefix(end + 2);
  if (type == '+' || type == ':') return line;
  if (type == '-') return "-" + line;
  if (type == ',') return line + "d";
  if (type == '_' || line == "-1") return "nil";
  const auto count = static_cast<std::size_t>(parse_integer(line).value_or(0));
  if (type == '$' || type == '=') {
    std::string text = "'" + std::string{resp.substr(0, count)} + "'";
    resp.remove_prefix(std::min(resp.size(), count + 2));
    return text;
  }
  std::string text = type == '%' ? "{" : type == '*' ? "[" : std::string{type} + "[";
  for (std::size_t at = 0; at < (type == '%' ? 2 * count : count); ++at)
    text.append(at == 0 ? "" : " ").append(take_shown(resp));
  return text + (type == '%' ? "}" : "]");
}

struct OneResponse final : Responses {
  std::any response = {};
  bool wanted(std::size_t) const override { return true; }
  void set(std::size_t, std::any given) override { response = std::move(given); }
};

const Command* row_of(const Words& words) {
  return store_commands().find(std::vector<std::string_view>{words.begin(), words.end()});
}

}  // namespace

Words words_of(std::string_view line) {
  Words words;
  for (const auto word : std::views::split(line, ' ')) {
    const std::string_view text{word};
    if (!text.empty()) words.emplace_back(text == "\"\"" ? "" : text);
  }
  return words;
}

std::string shown(std::string_view resp) {
  std::string text;
  while (!resp.empty())
    text.append(text.empty() ? "" : " ").append(take_shown(resp));
  return text;
}

TestStore::TestStore(UnixTime start, Store::Options options)
    : store(std::move(options)), now(start) {
  store.set_interest({.messages = true});
  store.set_listener([this](const Events& events) {
    for (const Events::Message& message : events.messages) {
      if (!message.channel.starts_with(kEventChannel)) continue;
      events_.append(events_.empty() ? "" : " ")
          .append(message.channel, message.channel.find(':') + 1)
          .append(":")
          .append(text_of(message.text));
    }
  });
  (*this)("CONFIG SET notify-keyspace-events EA");
}

std::string TestStore::resp(const Words& words) {
  const Command* const row = row_of(words);
  if (row == nullptr) return "-ERR unknown command\r\n";
  if (row->run != nullptr && row->takes(words.size())) return run({words}).bytes.joined();
  ReplyBytes refusal;
  ReplyWriter{context.protocol, &refusal}.wrong_arity(row->name);
  return refusal.text;
}

SharedBytes TestStore::batch_of(const std::vector<Words>& commands) const {
  const auto is_script = [](const Words& words) {
    const Command* const row = row_of(words);
    return row != nullptr && row->has(kScript);
  };
  BatchWriter writer{0, {}, std::ranges::any_of(commands, is_script) ? user : ""};
  for (const Words& words : commands)
    writer.add(context, std::vector<std::string_view>{words.begin(), words.end()});
  return writer.take();
}

Replies TestStore::run(const std::vector<Words>& commands) {
  const SharedBytes batch = batch_of(commands);
  const auto is_entry = [](const Words& words) { return row_of(words)->is_entry(); };
  const bool blocks = commands.size() == 1 && row_of(commands[0])->has(kBlocking);
  if (!blocks && std::ranges::any_of(commands, is_entry)) return as_entry(batch);
  Replies replies = as_read(batch);
  return blocks && replies.end == Replies::End::needs_log ? as_entry(batch) : replies;
}

Replies TestStore::as_entry(const SharedBytes& batch) {
  index = next(index);
  Committed entry{.index = index, .appended_at = wall_time(now), .command = batch};
  KeptDrafts drafts;
  if (store.needs_draft(batch)) store.draft({&entry, 1}, drafts);
  last_entry = drafts.replaced.empty() ? batch : drafts.replaced.at(0);
  entry.command = last_entry;
  OneResponse one;
  store.apply({&entry, 1}, one);
  return std::any_cast<Result<Replies>&>(one.response).value();
}

Replies TestStore::as_read(const SharedBytes& batch) {
  std::optional<Replies> replies;
  const auto answer = [&](Store::Reader& reader) {
    replies = reader.answer(batch, wall_time(now), SIZE_MAX).value();
  };
  store.read(answer);
  if (!replies) {
    as_entry(batch_of({}));
    store.read(answer);
  }
  PROA_ASSERT(replies.has_value());
  return *std::move(replies);
}

std::string TestStore::take_events() { return std::exchange(events_, {}); }

std::uint64_t TestStore::digest() { return store.digest()().value(); }

void TestStore::reload() {
  const std::uint64_t before = digest();
  const std::string snapshot = snapshot_of(store);
  StringSource source{snapshot};
  PROA_ASSERT(store.restore(source).has_value());
  PROA_ASSERT(digest() == before);
}

}  // namespace proa::kv
