#include "interop/cpp_peer/machine.hpp"

#include <algorithm>
#include <array>

#include "proa/base/detail/byte_order.hpp"

namespace proa::interop {
namespace {

constexpr std::size_t kDigestsMax = std::size_t{1} << 20;
constexpr std::size_t kStateBytesMax = std::size_t{256} << 20;

void mix(std::uint64_t& digest, ByteView bytes) {
  for (const std::byte byte : bytes)
    digest = (digest ^ static_cast<std::uint64_t>(byte)) * 1099511628211U;
}

template <std::unsigned_integral Number>
void put(std::string& out, Number number) {
  out += text_of(little_endian(number));
}

class Image final : public Fsm::Snapshot {
 public:
  explicit Image(std::string bytes) : bytes_(std::move(bytes)) {}
  Result<void> write_to(SnapshotSink& sink) override { return sink.write(view_of(bytes_)); }
  bool is_copy() const override { return true; }

 private:
  std::string bytes_;
};

Result<std::string> read_all(ByteSource& source) {
  std::string all;
  std::array<std::byte, 65536> buffer{};
  while (true) {
    PROA_TRY(const std::size_t count, source.read(buffer));
    if (count == 0) return all;
    all += text_of(ByteView{buffer}.first(count));
    if (all.size() > kStateBytesMax) return fail(Errc::corrupt, "snapshot: larger than 256 MiB");
  }
}

class Reader {
 public:
  explicit Reader(std::string_view bytes) : left_(bytes) {}

  Result<std::uint64_t> number(std::size_t size) {
    PROA_TRY(const std::string_view bytes, take(size));
    return from_little_endian(view_of(bytes));
  }

  Result<std::string> text() {
    PROA_TRY(const std::uint64_t size, number(4));
    PROA_TRY(const std::string_view bytes, take(size));
    return std::string{bytes};
  }

 private:
  Result<std::string_view> take(std::size_t size) {
    if (left_.size() < size) return fail(Errc::corrupt, "snapshot: cut off");
    const std::string_view taken = left_.substr(0, size);
    left_.remove_prefix(size);
    return taken;
  }

  std::string_view left_;
};

}  // namespace

void Machine::apply(std::span<const Committed> batch, Responses&) {
  state_.with([&](State& state) {
    for (const Committed& entry : batch) {
      const std::string_view command = text_of(entry.command);
      if (const std::size_t equals = command.find('='); equals != std::string_view::npos)
        state.values[std::string{command.substr(0, equals)}] = command.substr(equals + 1);
      std::string index;
      put(index, entry.index.value);
      state.last.index = entry.index.value;
      mix(state.last.digest, view_of(index));
      mix(state.last.digest, entry.command);
      if (state.digests.size() < kDigestsMax) state.digests.push_back(state.last);
    }
  });
}

Result<std::unique_ptr<Fsm::Snapshot>> Machine::snapshot() {
  std::string bytes = state_.with([](const State& state) {
    std::string out;
    put(out, state.last.digest);
    put(out, state.last.index);
    put(out, std::uint64_t{state.values.size()});
    for (const auto& [key, value] : state.values) {
      for (const std::string* text : {&key, &value}) {
        put(out, static_cast<std::uint32_t>(text->size()));
        out += *text;
      }
    }
    return out;
  });
  return std::make_unique<Image>(std::move(bytes));
}

Result<void> Machine::restore(ByteSource& source) {
  PROA_TRY(const std::string bytes, read_all(source));
  Reader in{bytes};
  State state;
  PROA_TRY(state.last.digest, in.number(8));
  PROA_TRY(state.last.index, in.number(8));
  PROA_TRY(std::uint64_t left, in.number(8));
  for (; left > 0; --left) {
    PROA_TRY(std::string key, in.text());
    PROA_TRY(state.values[std::move(key)], in.text());
  }
  state.digests = {state.last};
  state_.with([&](State& current) { current = std::move(state); });
  return {};
}

std::optional<std::string> Machine::get(const std::string& key) const {
  return state_.with([&](const State& state) -> std::optional<std::string> {
    const auto found = state.values.find(key);
    if (found == state.values.end()) return std::nullopt;
    return found->second;
  });
}

std::optional<DigestAt> Machine::at(std::uint64_t index) const {
  return state_.with([&](const State& state) -> std::optional<DigestAt> {
    const auto behind = std::upper_bound(
        state.digests.begin(), state.digests.end(), index,
        [](std::uint64_t wanted, const DigestAt& found) { return wanted < found.index; });
    if (behind == state.digests.begin()) return std::nullopt;
    return *(behind - 1);
  });
}

DigestAt Machine::last() const {
  return state_.with([](const State& state) { return state.last; });
}

}  // namespace proa::interop
