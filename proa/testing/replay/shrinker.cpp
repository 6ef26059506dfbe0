#include "proa/testing/replay/shrinker.hpp"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/testing/replay/tape_file.hpp"

namespace proa::testing {
namespace {

constexpr int kFinestTimeCut = 64;       ///< parts of the simulated time
constexpr std::size_t kSpansToCut = 64;  ///< of a queue; cutting more would take too many attempts
constexpr int kLowerings = 10;           ///< attempts to lower one value
constexpr std::size_t kCoarsestRound = 8;  ///< parts of a queue in the first round
constexpr std::size_t kFinestRound = 10;   ///< later rounds have no smaller parts
constexpr Duration kLonger =
    std::chrono::seconds{2};  ///< than the best run so far: limit of an attempt
constexpr std::uint64_t kMoreEvents = 100'000;

TapeQueue* find(Tape& tape, const std::string& name) {
  for (TapeQueue& queue : tape.queues) {
    if (queue.name == name) return &queue;
  }
  return nullptr;
}

std::vector<std::size_t> used_places(const TapeQueue* queue) {
  std::vector<std::size_t> places;
  for (std::size_t place = 0; queue != nullptr && place < queue->spans.size(); ++place) {
    if (!queue->spans[place].values.empty()) places.push_back(place);
  }
  return places;
}

std::size_t used_spans(const TapeQueue& queue) {
  return static_cast<std::size_t>(
      std::count_if(queue.spans.begin(), queue.spans.end(),
                    [](const TapeSpan& span) { return !span.values.empty(); }));
}

/// The queues with a value other than 0, the longest first.
std::vector<std::string> used_queues(const Tape& tape) {
  std::vector<std::pair<std::size_t, std::string>> sorted;
  for (const TapeQueue& queue : tape.queues) {
    if (const std::size_t used = used_spans(queue); used > 0) sorted.emplace_back(used, queue.name);
  }
  std::sort(sorted.rbegin(), sorted.rend());
  std::vector<std::string> names;
  for (auto& [used, name] : sorted)
    names.push_back(std::move(name));
  return names;
}

/// All its decisions were made before the first event, so cut_time must keep it.
bool is_from_the_beginning(const TapeQueue& queue) {
  return std::all_of(queue.spans.begin(), queue.spans.end(),
                     [](const TapeSpan& span) { return span.at == Instant{}; });
}

}  // namespace

TapeSize size_of(const Tape& tape, Duration simulated) {
  TapeSize size{.simulated = simulated};
  for (const TapeQueue& queue : tape.queues) {
    for (const TapeSpan& span : queue.spans) {
      if (!span.values.empty()) ++size.spans;
      for (const std::uint64_t value : span.values) {
        if (value != 0) ++size.values;
        size.bits += static_cast<std::size_t>(std::bit_width(value));
      }
    }
  }
  return size;
}

Played Shrinker::shrink(Played failing) {
  PROA_ASSERT(!failing.violation.empty());
  const bool has_no_recording = failing.simulated == PlayLimits{}.stop_after;  // its process died
  if (has_no_recording) return failing;
  rule_ = rule_of(failing.violation);
  best_ = std::move(failing);
  best_size_ = size_of(best_.recorded, best_.simulated);
  TapeSize before;
  std::size_t round = 0;
  do {
    before = best_size_;
    round = std::min(round + 1, kFinestRound);
    clear_queues();
    clear_faults();
    cut_time();
    clear_spans(kCoarsestRound << (3 * round));
    cut_spans();
    lower_values();
  } while (best_size_ < before && !is_out());
  return std::move(best_);
}

bool Shrinker::attempt(const Tape& candidate) {
  if (is_out()) return false;
  ++attempts_;
  Played played = play_(candidate, {.stop_after = best_.simulated + kLonger,
                                    .events_max = best_.events * 2 + kMoreEvents});
  if (played.violation.empty() || rule_of(played.violation) != rule_) return false;
  const TapeSize size = size_of(played.recorded, played.simulated);
  if (size >= best_size_) return false;
  best_ = std::move(played);
  best_size_ = size;
  return true;
}

void Shrinker::tell(const char* pass) const {
  if (!options_.tell) return;
  options_.tell(std::string(pass) + ": " + std::to_string(best_size_.spans) + " spans, " +
                std::to_string(best_size_.values) + " values, " +
                proa::to_string(best_size_.simulated) + " simulated, " + std::to_string(attempts_) +
                " attempts");
}

void Shrinker::clear_queues() {
  clear_queues(used_queues(best_.recorded));
  tell("queues cleared");
}

/// Clears all of them at once. If that does not fail in the same way, it tries each half.
void Shrinker::clear_queues(std::span<const std::string> names) {
  if (names.empty() || is_out()) return;
  Tape candidate = best_.recorded;
  for (const std::string& name : names) {
    if (TapeQueue* queue = find(candidate, name)) queue->spans.clear();
  }
  if (attempt(candidate) || names.size() == 1) return;
  const std::size_t half = names.size() / 2;
  clear_queues(names.first(half));
  clear_queues(names.subspan(half));
}

/// The spans of one kind of fault have the same note.
void Shrinker::clear_faults() {
  std::set<std::string> kinds(best_.recorded.notes.begin() + 1, best_.recorded.notes.end());
  for (const std::string& name : kinds) {
    Tape candidate = best_.recorded;
    bool changed = false;
    for (TapeQueue& queue : candidate.queues) {
      for (TapeSpan& span : queue.spans) {
        if (span.values.empty() || candidate.notes[span.note] != name) continue;
        span.values.clear();
        changed = true;
      }
    }
    if (changed) attempt(candidate);
  }
  tell("kinds of faults removed");
}

void Shrinker::cut_time() {
  for (int parts = 2; parts <= kFinestTimeCut && !is_out(); parts *= 2) {
    const Duration width = best_.simulated / parts;
    Duration from = {};
    while (from < best_.simulated && !is_out()) {
      if (!cut_time({from}, {from + width})) from += width;
    }
  }
  tell("time cut out");
}

/// Removes the decisions of a period. Later ones then come earlier.
bool Shrinker::cut_time(Instant from, Instant to) {
  Tape candidate = best_.recorded;
  std::size_t cut = 0;
  for (TapeQueue& queue : candidate.queues) {
    if (is_from_the_beginning(queue)) continue;
    cut += std::erase_if(queue.spans,
                         [&](const TapeSpan& span) { return from <= span.at && span.at < to; });
  }
  return cut > 0 && attempt(candidate);
}

/// Clears each queue in parts, at most `pieces_max` of them. The next round uses smaller parts.
void Shrinker::clear_spans(std::size_t pieces_max) {
  for (const std::string& name : used_queues(best_.recorded)) {
    const std::size_t all = used_places(find(best_.recorded, name)).size();
    const std::size_t finest = std::max<std::size_t>(1, all / pieces_max);
    for (std::size_t chunk = (all + 1) / 2; chunk >= finest && !is_out(); chunk /= 2)
      clear_spans_of(name, chunk);
  }
  tell("spans cleared");
}

void Shrinker::clear_spans_of(const std::string& name, std::size_t chunk) {
  std::size_t from = 0;
  while (!is_out()) {
    const std::vector<std::size_t> places = used_places(find(best_.recorded, name));
    if (from >= places.size()) return;
    Tape candidate = best_.recorded;
    TapeQueue& queue = *find(candidate, name);
    for (std::size_t i = from; i < std::min(from + chunk, places.size()); ++i)
      queue.spans[places[i]].values.clear();
    if (!attempt(candidate)) from += chunk;
  }
}

/// Removes a span, or the unused spans before it, so that the later ones move up.
void Shrinker::cut_spans() {
  for (const std::string& name : used_queues(best_.recorded)) {
    std::size_t left = used_places(find(best_.recorded, name)).size();
    if (left > kSpansToCut) continue;
    while (left > 0 && !is_out()) {
      const std::vector<std::size_t> places = used_places(find(best_.recorded, name));
      left = std::min(left, places.size());
      if (left == 0) break;
      --left;
      const std::size_t place = places[left];
      cut_span(name, {.from = place, .to = place + 1});
      const std::size_t unused_from = left == 0 ? 0 : places[left - 1] + 1;
      if (unused_from < place) cut_span(name, {.from = unused_from, .to = place});
    }
  }
  tell("spans cut");
}

void Shrinker::cut_span(const std::string& name, SpanRange range) {
  Tape candidate = best_.recorded;
  TapeQueue* queue = find(candidate, name);
  if (queue == nullptr || queue->spans.size() < range.to) return;
  const auto begin = queue->spans.begin();
  queue->spans.erase(begin + static_cast<std::ptrdiff_t>(range.from),
                     begin + static_cast<std::ptrdiff_t>(range.to));
  attempt(candidate);
}

void Shrinker::lower_values() {
  std::vector<std::string> names = used_queues(best_.recorded);
  std::reverse(names.begin(), names.end());  // short queues matter more
  for (const std::string& name : names) {
    for (const std::size_t place : used_places(find(best_.recorded, name)))
      lower_values_of(name, place);
  }
  tell("values lowered");
}

void Shrinker::lower_values_of(const std::string& name, std::size_t place) {
  for (std::size_t which = 0; !is_out(); ++which) {
    const TapeQueue* queue = find(best_.recorded, name);
    if (queue == nullptr || place >= queue->spans.size()) return;
    const std::vector<std::uint64_t>& values = queue->spans[place].values;
    if (which >= values.size()) return;
    if (values[which] != 0) lower_value({.queue = name, .place = place, .which = which});
  }
}

/// Tries 0, then searches between the highest value that was too low and the lowest that fails.
void Shrinker::lower_value(const ValuePlace& place) {
  if (try_value(place, 0)) return;
  std::uint64_t too_low = 0;
  for (int i = 0; i < kLowerings && !is_out(); ++i) {
    const TapeQueue* queue = find(best_.recorded, place.queue);
    if (queue == nullptr || place.place >= queue->spans.size()) return;
    const TapeSpan& span = queue->spans[place.place];
    if (place.which >= span.values.size()) return;
    const std::uint64_t value = span.values[place.which];
    if (std::bit_width(value) == std::bit_width(too_low) || value <= too_low + 1) return;
    const std::uint64_t middle = too_low + (value - too_low) / 2;
    if (!try_value(place, middle)) too_low = middle;
  }
}

bool Shrinker::try_value(const ValuePlace& place, std::uint64_t value) {
  Tape candidate = best_.recorded;
  find(candidate, place.queue)->spans[place.place].values[place.which] = value;
  return attempt(candidate);
}

}  // namespace proa::testing
