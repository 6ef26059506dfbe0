// A server that joins a cluster of hashicorp/raft servers and has the same state as they. It shows
// what the two kinds must agree on: the commands, and the bytes of a snapshot, here an object of
// JSON. go_server.go is the other side. Start this program with --join and call AddNonvoter with
// its name and address on the Go leader, then AddVoter when it has caught up.
//
//   KEY=VALUE   sets a value, if this server leads and the line is UTF-8
//   KEY         prints it
#include <algorithm>
#include <boost/json.hpp>
#include <iostream>
#include <proa/raft.hpp>

/// JSON holds only UTF-8: no server could restore a snapshot with other bytes.
bool is_utf8(std::string_view text) {
  boost::system::error_code wrong;
  return boost::json::parse(boost::json::serialize(text), wrong).is_string();
}

class Table : public proa::Fsm {
 public:
  void apply(std::span<const proa::Committed> batch, proa::Responses&) override {
    for (const proa::Committed& entry : batch) {
      const std::string_view command = proa::text_of(entry.command);
      const std::size_t equals = command.find('=');
      if (equals != std::string_view::npos && is_utf8(command))
        values_[command.substr(0, equals)] = command.substr(equals + 1);
    }
  }

  proa::Result<std::unique_ptr<Snapshot>> snapshot() override {
    struct Json : Snapshot {
      explicit Json(boost::json::object all) : object(std::move(all)) {}
      bool is_copy() const override { return true; }
      proa::Result<void> write_to(proa::SnapshotSink& sink) override {
        return sink.write(proa::view_of(boost::json::serialize(object)));
      }
      boost::json::object object;
    };
    return std::make_unique<Json>(values_);
  }

  proa::Result<void> restore(proa::ByteSource& source) override {
    constexpr std::size_t kBytesMax = std::size_t{1} << 30;
    PROA_TRY(const auto bytes, proa::read_all(source, kBytesMax));
    boost::system::error_code wrong;
    boost::json::value parsed = boost::json::parse(proa::text_of(bytes), wrong);
    boost::json::object* object = parsed.if_object();
    const auto is_text = [](const auto& one) { return one.value().is_string(); };
    if (wrong || object == nullptr || !std::ranges::all_of(*object, is_text))
      return proa::fail(proa::Errc::corrupt, "the snapshot is no object of texts in JSON");
    values_ = std::move(*object);
    return {};
  }

  std::string get(const std::string& key) const {
    const boost::json::value* value = values_.if_contains(key);
    return value == nullptr ? "" : std::string{value->get_string()};
  }

 private:
  boost::json::object values_ = {};
};

int main(int argc, char** argv) {
  const auto table = std::make_shared<Table>();
  const auto raft = proa::open(proa::options_from(argc, argv), table);
  if (!raft) return proa::report(raft.error());

  for (std::string line; std::getline(std::cin, line);) {
    if (line.find('=') == std::string::npos) {
      const auto value =
          (*raft)->read(proa::ReadLevel::stale, [table, line] { return table->get(line); }).get();
      std::cout << (value ? *value : proa::to_string(value.error())) << std::endl;
    } else if (!is_utf8(line)) {
      std::cout << "the line is not UTF-8" << std::endl;
    } else {
      const auto set = (*raft)->apply(proa::bytes_of(line)).within(std::chrono::seconds{5}).get();
      std::cout << (set ? "ok" : proa::to_string(set.error())) << std::endl;
    }
  }
}
