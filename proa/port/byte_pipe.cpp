#include "proa/port/byte_pipe.hpp"

#include <utility>

namespace proa {

void BytePipe::wake(Waiting& waiting) {
  Waiting woken = std::exchange(waiting, {});
  if (woken.where != nullptr) woken.where->post(std::move(woken.callback));
}

bool BytePipe::try_push(SharedBytes chunk) {
  return state_.with([&](State& state) {
    PROA_ASSERT(!state.end.has_value());
    if (state.stopped.has_value() || state.chunks.size() >= kChunksMax) return false;
    state.chunks.push_back(std::move(chunk));
    wake(state.consumer);
    return true;
  });
}

void BytePipe::finish(std::optional<Error> error) {
  Waiting producer;  // dropped: the caller may be destroyed before the next chunk is pulled
  state_.with([&](State& state) {
    if (!state.end.has_value()) state.end = End{std::move(error)};
    producer = std::exchange(state.producer, {});
    wake(state.consumer);
  });
}

void BytePipe::when_pushable(Executor& where, Fn<void()> callback) {
  state_.with([&](State& state) {
    state.producer = {&where, std::move(callback)};
    if (state.chunks.size() < kChunksMax || state.stopped.has_value()) wake(state.producer);
  });
}

std::optional<Error> BytePipe::stopped() const {
  return state_.with([](const State& state) { return state.stopped; });
}

BytePipe::Pulled BytePipe::try_pull() {
  return state_.with([](State& state) {
    if (state.chunks.empty()) return Pulled{.end = state.end};
    Pulled chunk{.chunk = std::move(state.chunks.front())};
    state.chunks.pop_front();
    wake(state.producer);
    return chunk;
  });
}

void BytePipe::when_pullable(Executor& where, Fn<void()> callback) {
  state_.with([&](State& state) {
    state.consumer = {&where, std::move(callback)};
    const bool ended = state.end.has_value() || state.stopped.has_value();
    if (!state.chunks.empty() || ended) wake(state.consumer);
  });
}

void BytePipe::stop(Error reason) {
  std::deque<SharedBytes> dropped;
  state_.with([&](State& state) {
    if (!state.stopped.has_value()) state.stopped = std::move(reason);
    dropped = std::exchange(state.chunks, {});
    wake(state.producer);
    wake(state.consumer);
  });
}

}  // namespace proa
