#include "cli/import/source_link.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "cli/import/import_state.hpp"
#include "kv/integer.hpp"
#include "kv/rdb/record_reader.hpp"

namespace proa::cli {
namespace {

constexpr Duration kSourceConnectLimit = std::chrono::seconds{10};
/// A source sends PING every ten seconds, and empty lines while it makes a snapshot.
constexpr Duration kSourceSilenceMax = std::chrono::seconds{60};
constexpr Duration kSourceStopPause = std::chrono::milliseconds{100};
constexpr std::size_t kSourceReplyBytesMax = std::size_t{1} << 20;
constexpr std::size_t kReplicationIdBytes = 40;
/// A snapshot that is sent without a file has no length, but ends with the mark of its first line.
constexpr std::string_view kMarkedSnapshot = "$EOF:";
constexpr std::size_t kSnapshotMarkBytes = 40;

std::vector<std::string_view> split_text(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, separator))
    parts.emplace_back(part);
  return parts;
}

std::optional<std::uint64_t> count_in(std::string_view digits) {
  const std::int64_t number = kv::parse_integer(digits).value_or(-1);
  return number < 0 ? std::nullopt : std::optional{static_cast<std::uint64_t>(number)};
}

std::string_view code_of_error(std::string_view text) { return text.substr(0, text.find(' ')); }

bool is_passing_error(std::string_view text) {
  constexpr auto kCodes =
      std::to_array<std::string_view>({"LOADING", "BUSY", "NOMASTERLINK", "MASTERDOWN"});
  return std::ranges::contains(kCodes, code_of_error(text));
}

}  // namespace

SourceLink::SourceLink(std::string url, std::unique_ptr<Connection> connection,
                       std::stop_token stop)
    : url_(std::move(url)), connection_(std::move(connection)), stop_(std::move(stop)) {}

Result<SourceLink> SourceLink::open(const SourceAddress& source, std::stop_token stop) {
  auto connection = Connection::open(source.address, kSourceConnectLimit, source.tls);
  if (!connection) {
    connection.error().detail += connection.error().code == Errc::invalid_config
                                     ? "; see --source-ca, --source-cert and --source-key"
                                     : "; check that the source runs at this address";
    return fail(std::move(connection).error());
  }
  SourceLink link{source.url(), *std::move(connection), std::move(stop)};
  if (!source.password.empty() || !source.user.empty()) PROA_TRY(link.log_in(source));
  return link;
}

/// The text of an error may repeat the arguments, so only its first word is shown.
Result<void> SourceLink::log_in(const SourceAddress& source) {
  std::vector<std::string_view> words{"AUTH", source.password};
  if (!source.user.empty()) words.insert(words.begin() + 1, source.user);
  PROA_TRY(const resp::ClientReply reply, ask(words));
  if (reply.type != resp::ReplyType::error) return {};
  return import_refusal(url_ + " refuses the login with " +
                        kv::rdb::quoted_name(code_of_error(reply.text)) +
                        "; check user and password, or leave them out if the source has none");
}

Failure SourceLink::unexpected(std::string_view what) const {
  return import_refusal(url_ + " does not answer as Redis does: " + kv::rdb::quoted_name(what) +
                        "; check the port, and whether it needs rediss://");
}

/// False: nothing has come.
Result<bool> SourceLink::receive(Duration wait) {
  auto count = connection_->receive(received_, wait);
  if (!count) {
    count.error().detail +=
        "; see the log of the source, and whether it needs TLS or a certificate";
    return fail(std::move(count).error());
  }
  const auto now = std::chrono::steady_clock::now();
  if (*count > 0) heard_at_ = now;
  if (now - heard_at_ <= kSourceSilenceMax && !stop_.stop_requested()) return *count > 0;
  return fail(Errc::peer_unreachable, url_ + " has sent nothing for " +
                                          to_string(kSourceSilenceMax) +
                                          "; check the source and the network");
}

Result<void> SourceLink::receive_more() {
  if (received_.size() > kSourceReplyBytesMax) return unexpected(received_);
  while (true) {
    PROA_TRY(const bool has_more, receive(kSourceStopPause));
    if (has_more) return {};
  }
}

Result<void> SourceLink::skip_empty_lines() {
  while (received_.erase(0, received_.find_first_not_of('\n')).empty())
    PROA_TRY(receive_more());
  return {};
}

Result<std::string> SourceLink::receive_line() {
  PROA_TRY(skip_empty_lines());
  while (!received_.contains("\r\n"))
    PROA_TRY(receive_more());
  std::string first = received_.substr(0, received_.find("\r\n"));
  received_.erase(0, first.size() + 2);
  return first;
}

Result<resp::ClientReply> SourceLink::ask(const std::vector<std::string_view>& words) {
  PROA_TRY(connection_->send(resp::encode_request(words)));
  heard_at_ = std::chrono::steady_clock::now();
  PROA_TRY(skip_empty_lines());
  while (true) {
    auto parsed = resp::parse_reply(received_);
    if (!parsed) return unexpected(received_);
    if (*parsed) {
      received_.erase(0, (*parsed)->bytes);
      return std::move((*parsed)->reply);
    }
    PROA_TRY(receive_more());
  }
}

Result<resp::ClientReply> SourceLink::demand(const std::vector<std::string_view>& words) {
  PROA_TRY(resp::ClientReply reply, ask(words));
  if (reply.type != resp::ReplyType::error) return reply;
  const std::string refusal =
      url_ + " refuses " + std::string{words.front()} + " with " + kv::rdb::quoted_name(reply.text);
  if (is_passing_error(reply.text)) return fail(Errc::peer_unreachable, refusal + "; try again");
  if (code_of_error(reply.text) == "NOAUTH") {
    return import_refusal(refusal +
                          "; give its password in PROA_SOURCE_PASSWORD, or with "
                          "--source-password-file");
  }
  return import_refusal(refusal +
                        "; its user needs PSYNC, REPLCONF and INFO. If the source allows no "
                        "replicas, import an RDB file of it");
}

Result<SourceInfo> SourceLink::info() {
  PROA_TRY(const resp::ClientReply reply, demand({"INFO"}));
  SourceInfo fields;
  for (const std::string_view field : split_text(reply.text, "\r\n")) {
    const std::size_t colon = field.find(':');
    if (colon < field.size()) fields.emplace(field.substr(0, colon), field.substr(colon + 1));
  }
  return fields;
}

Result<SyncStart> SourceLink::sync(const SourcePosition& from) {
  // Without this, Valkey 9 cannot send deadlines of fields. Redis replies an error.
  PROA_TRY(ask({"REPLCONF", "version", "9.1.0"}));
  PROA_TRY(demand({"REPLCONF", "capa", "eof", "capa", "psync2"}));
  const bool is_new = from.id.empty();
  const std::string next = is_new ? "-1" : std::to_string(from.offset + 1);
  PROA_TRY(const resp::ClientReply reply, demand({"PSYNC", is_new ? "?" : from.id, next}));
  const std::vector<std::string_view> words = split_text(reply.text, " ");
  if (words.size() < 2 || words[1].size() != kReplicationIdBytes) return unexpected(reply.text);
  const bool is_full = words[0] == "FULLRESYNC" && words.size() == 3;
  const auto offset = is_full ? count_in(words[2]) : from.offset;
  if (!offset || (!is_full && (is_new || words[0] != "CONTINUE"))) return unexpected(reply.text);
  return SyncStart{.position = {std::string{words[1]}, *offset}, .is_full = is_full};
}

Result<void> SourceLink::receive_snapshot(ImportFile& into, ImportDisplay& display) {
  display.show_bytes("receiving", 0, 0);
  PROA_TRY(const std::string head, receive_line());
  const std::string mark =
      head.starts_with(kMarkedSnapshot) ? head.substr(kMarkedSnapshot.size()) : "";
  const auto length = head.starts_with('$') ? count_in(head.substr(1)) : std::nullopt;
  if (!length && mark.size() != kSnapshotMarkBytes) return unexpected(head);
  while (true) {
    // The source sends nothing after a mark until it has an acknowledgement.
    const std::size_t count =
        length ? std::min<std::uint64_t>(received_.size(), *length - into.bytes())
               : received_.size() - std::min(received_.size(), mark.size());
    PROA_TRY(into.append(std::string_view{received_}.substr(0, count)));
    received_.erase(0, count);
    display.show_bytes("receiving", into.bytes(), length.value_or(0));
    if (length ? into.bytes() == *length : received_ == mark) break;
    PROA_TRY(receive_more());
  }
  received_.erase(0, mark.size());
  return {};
}

Result<std::string> SourceLink::receive_stream(Duration wait) {
  if (received_.empty()) PROA_TRY(receive(wait));
  return std::exchange(received_, {});
}

Result<void> SourceLink::acknowledge(std::uint64_t offset) {
  return connection_->send(resp::encode_request({"REPLCONF", "ACK", std::to_string(offset)}));
}

Failure needs_full_sync(const std::string& url) {
  return import_refusal(url +
                        " no longer has the writes that the cluster lacks: it has restarted, or "
                        "they exceed its repl-backlog-size; if its data is complete, begin anew: "
                        "proa import " +
                        url + " --flush. To keep the cluster's data: proa import --abort");
}

}  // namespace proa::cli
