// A raffle on several servers. Each line `draw` of the input draws one of 100 tickets that was not
// drawn before, and `list` prints them all. The leader chooses in a draft; the log has the number.
//
//   raffle [the options of proa::options_from]
#include <algorithm>
#include <array>
#include <iostream>
#include <proa/raft.hpp>
#include <random>
#include <string>
#include <vector>

using Drawn = std::array<bool, 100>;

class Raffle : public proa::ValueFsm<Drawn> {
 public:
  bool needs_draft(proa::ByteView command) const override {
    return proa::text_of(command) == "draw";
  }

  void draft(std::span<const proa::Committed> round, proa::Drafts& drafts) override {
    Drawn drawn = value();  // a copy: the state must stay as it is
    for (std::size_t i = 0; i < round.size(); ++i) {
      proa::Committed entry = round[i];
      proa::SharedBytes ticket;
      if (needs_draft(entry.command)) {
        entry.command = ticket = proa::bytes_of(any_left(drawn));
        drafts.replace(i, ticket);
      }
      apply_one(drawn, entry);  // the next command sees this one
    }
  }

  /// A command in the log is the number of a ticket, or `list`.
  std::any apply_one(Drawn& drawn, const proa::Committed& entry) override {
    if (proa::text_of(entry.command) == "list") return list(drawn);
    const std::int64_t ticket = proa::as_int64(entry.command).value_or(kNone);
    if (ticket < 0 || ticket >= std::ssize(drawn)) return std::string{"no ticket is left"};
    drawn[static_cast<std::size_t>(ticket)] = true;
    return "ticket " + std::to_string(ticket);
  }

 private:
  static constexpr std::int64_t kNone = -1;

  std::int64_t any_left(const Drawn& drawn) {
    std::vector<std::int64_t> left;
    for (std::size_t ticket = 0; ticket < drawn.size(); ++ticket) {
      if (!drawn[ticket]) left.push_back(static_cast<std::int64_t>(ticket));
    }
    std::int64_t chosen = kNone;
    std::ranges::sample(left, &chosen, 1, random_);
    return chosen;
  }
  static std::string list(const Drawn& drawn) {
    std::string text = "drawn:";
    for (std::size_t ticket = 0; ticket < drawn.size(); ++ticket) {
      if (drawn[ticket]) text += " " + std::to_string(ticket);
    }
    return text;
  }

  std::random_device random_;
};

std::string answer(proa::Raft& raft, const std::string& line) {
  if (line != "draw" && line != "list") return "write draw or list";
  const auto applied = raft.apply(proa::bytes_of(line)).within(std::chrono::seconds{15}).get();
  return applied ? std::any_cast<std::string>(applied->response) : proa::to_string(applied.error());
}

int main(int argc, char** argv) {
  auto options = proa::options_from(argc, argv);
  if (options) options->config.forward_to_leader = true;
  const auto raft = proa::open(std::move(options), std::make_shared<Raffle>());
  if (!raft) return proa::report(raft.error());
  for (std::string line; std::getline(std::cin, line);)
    std::cout << answer(**raft, line) << std::endl;
}
