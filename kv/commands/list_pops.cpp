#include "kv/commands/list_pops.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "kv/commands/multi_pop.hpp"

namespace proa::kv {
namespace {

/// Nothing: the command does not block.
using ListTimeout = std::optional<std::chrono::milliseconds>;

/// Replies with one element, or with a `count` with an array of up to so many. The list has one.
void pop_elements(Call& call, std::string_view key, List& list, ListEnd end,
                  std::optional<std::uint64_t> count) {
  const bool is_left = end == ListEnd::left;
  const std::uint64_t popped = std::min(count.value_or(1), list.size());
  if (count) call.reply.array(popped);
  if (popped == 0) return;
  if (call.reply.is_wanted()) {
    List::Cursor element = list.at(is_left ? 0 : list.size() - 1);
    call.reply.bulk(*element);
    for (std::uint64_t i = 1; i < popped; ++i) {
      is_left ? element.next() : element.previous();
      call.reply.bulk(*element);
    }
  }
  list.erase(is_left ? 0 : list.size() - popped, popped, call.keys.garbage());
  call.keys.changed(key, EventClass::list, is_left ? "lpop" : "rpop");
}

void pop_from_one_list(Call& call, ListEnd end) {
  if (call.args.size() > 3) return call.wrong_arity();
  std::optional<std::uint64_t> count;
  if (call.args.size() == 3) {
    count = call.not_negative(2);
    if (!count) return;
  }
  List* list = call.keys.write<List>(call.args[1]);
  if (list == nullptr) return;
  if (list->empty()) return count ? call.reply.nil_array() : call.reply.nil();
  pop_elements(call, call.args[1], *list, end, count);
}

void pop_from_first_list(Call& call, Args keys, ListEnd end, std::optional<std::uint64_t> count,
                         ListTimeout timeout) {
  for (const std::string_view key : keys) {
    const List* seen = call.keys.read<List>(key);
    if (seen == nullptr) return;
    if (seen->empty()) continue;
    List* list = call.keys.write<List>(key);
    if (list == nullptr) return;
    call.reply.array(2);
    call.reply.bulk(key);
    return pop_elements(call, key, *list, end, count);
  }
  if (timeout) call.wait(*timeout, keys);
  call.reply.nil_array();
}

void pop_element_or_wait(Call& call, ListEnd end) {
  if (const auto timeout = call.timeout_in_seconds(call.args.size() - 1))
    pop_from_first_list(call, call.args.subspan(1, call.args.size() - 2), end, {}, timeout);
}

void pop_from_lists(Call& call, const MultiPop& pop, ListTimeout timeout) {
  const ListEnd end = pop.from_front ? ListEnd::left : ListEnd::right;
  pop_from_first_list(call, pop.keys, end, pop.count, timeout);
}

std::optional<ListEnd> parse_list_end(const Call& call, std::size_t at) {
  if (call.is(at, "left")) return ListEnd::left;
  if (call.is(at, "right")) return ListEnd::right;
  call.reply.syntax_error();
  return std::nullopt;
}

void move_element(Call& call, ListEnd from, ListEnd to, ListTimeout timeout) {
  const List* seen = call.keys.read<List>(call.args[1]);
  if (seen == nullptr) return;
  if (seen->empty()) {
    if (!timeout) return call.reply.nil();
    call.wait(*timeout, call.args.subspan(1, 1));
    return call.reply.nil_array();
  }
  List* target = call.keys.write<List>(call.args[2]);
  List* source = target == nullptr ? nullptr : call.keys.write<List>(call.args[1]);
  if (source == nullptr) return;

  const std::uint64_t rank = from == ListEnd::left ? 0 : source->size() - 1;
  const std::string_view element = (*source)[rank];
  call.reply.bulk(element);
  if (source != target) {
    target->insert(to == ListEnd::left ? 0 : target->size(), element);
    source->erase(rank);
  } else if (from != to) {
    const std::string copy{element};
    source->erase(rank);
    source->insert(to == ListEnd::left ? 0 : source->size(), copy);
  }
  call.keys.changed(call.args[2], EventClass::list, to == ListEnd::left ? "lpush" : "rpush");
  call.keys.changed(call.args[1], EventClass::list, from == ListEnd::left ? "lpop" : "rpop");
}

}  // namespace

void lpop(Call& call) { pop_from_one_list(call, ListEnd::left); }
void rpop(Call& call) { pop_from_one_list(call, ListEnd::right); }
void blpop(Call& call) { pop_element_or_wait(call, ListEnd::left); }
void brpop(Call& call) { pop_element_or_wait(call, ListEnd::right); }

void lmpop(Call& call) {
  if (const auto pop = parse_multi_pop(call, 1, "left", "right")) pop_from_lists(call, *pop, {});
}

void blmpop(Call& call) {
  const auto pop = parse_multi_pop(call, 2, "left", "right");
  const auto timeout = pop ? call.timeout_in_seconds(1) : std::nullopt;
  if (timeout) pop_from_lists(call, *pop, timeout);
}

void lmove(Call& call) {
  const auto from = parse_list_end(call, 3);
  const auto to = from ? parse_list_end(call, 4) : std::nullopt;
  if (to) move_element(call, *from, *to, {});
}

void blmove(Call& call) {
  const auto from = parse_list_end(call, 3);
  const auto to = from ? parse_list_end(call, 4) : std::nullopt;
  const auto timeout = to ? call.timeout_in_seconds(5) : std::nullopt;
  if (timeout) move_element(call, *from, *to, timeout);
}

void rpoplpush(Call& call) { move_element(call, ListEnd::right, ListEnd::left, {}); }

void brpoplpush(Call& call) {
  if (const auto timeout = call.timeout_in_seconds(3))
    move_element(call, ListEnd::right, ListEnd::left, timeout);
}

}  // namespace proa::kv
