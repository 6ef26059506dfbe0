#pragma once

#include "proa/core/test_support.hpp"

namespace proa::core::test {

inline SnapshotMeta meta(LogPosition last,
                         ConfigurationAt configuration = {voters({a, b, c}), {1}}) {
  return {.id = "s", .last = last, .configuration = std::move(configuration), .size = 10};
}

inline Input install(const ServerId& leader, Term term, SnapshotMeta snapshot,
                     std::uint64_t id = 1) {
  return received(
      InstallSnapshotRequest{
          .term = term, .leader = sender(leader), .snapshot = std::move(snapshot)},
      id);
}

inline Options trailing(std::uint64_t entries) {
  Options options = options_for({});
  options.trailing_logs = entries;
  return options;
}

inline Restored log_of(const std::vector<std::uint64_t>& terms, LogIndex commit, Term term) {
  return {
      .hard_state = {.term = term},
      .log = {.log = entries_of(terms, {1}, {{voters({a, b, c}), {1}}}), .commit_hint = commit}};
}

}  // namespace proa::core::test
