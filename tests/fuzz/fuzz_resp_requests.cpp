#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "server/redis/reply_parser.hpp"
#include "server/redis/request_parser.hpp"

// Requests of Redis clients. The result must be the same for one input and for pieces of it at
// changing addresses. Accepted requests must survive encoding and keep the limits. The first byte
// is the size of the pieces. The same bytes are also parsed as replies, which must only not crash.

namespace proa::resp {
namespace {

constexpr RequestLimits kLimits{.arguments = 100,
                                .argument_bytes = 300,
                                .request_bytes = 1000,
                                .line_bytes = 200,
                                .skipped_bytes = 3000};

/// A Request that owns its arguments.
struct KeptRequest {
  std::size_t bytes = 0;
  std::vector<std::string> arguments = {};
  std::string refusal = {};
};

using Outcome = Result<std::optional<KeptRequest>>;

Outcome next_of_copy(RequestParser& parser, ByteView unread) {
  const SharedBytes copy = SharedBytes::copy_of(unread);
  PROA_TRY(const std::optional<Request> request, parser.next(copy));
  if (!request) return std::nullopt;
  return KeptRequest{.bytes = request->bytes,
                     .arguments = {request->arguments.begin(), request->arguments.end()},
                     .refusal = request->refusal};
}

/// A request that is too large comes in several results, of which the last one has the refusal.
Outcome in_pieces(ByteView input, std::size_t step) {
  RequestParser parser{kLimits};
  std::size_t taken = 0;
  for (std::size_t size = 0;;) {
    Outcome outcome = next_of_copy(parser, input.subspan(taken, size - taken));
    if (!outcome) return outcome;
    if (outcome->has_value()) {
      taken += (*outcome)->bytes;
      (*outcome)->bytes = taken;
      if (!parser.is_skipping()) return outcome;
    } else {
      if (size == input.size()) return outcome;
      size = std::min(size + step, input.size());
    }
  }
}

void test_encoding(const KeptRequest& request) {
  if (request.arguments.empty()) return;
  const std::string encoded = encode_request({request.arguments.begin(), request.arguments.end()});
  RequestParser parser;
  const Outcome again = next_of_copy(parser, view_of(encoded));
  PROA_ASSERT(again.has_value());
  PROA_ASSERT(again->has_value());
  PROA_ASSERT((*again)->bytes == encoded.size());
  PROA_ASSERT((*again)->arguments == request.arguments);
}

// Decodes one request. Returns its size, or 0 at the end.
std::size_t test_one(ByteView input, std::size_t step) {
  const Outcome whole = in_pieces(input, input.size());
  const Outcome pieces = in_pieces(input, step);
  PROA_ASSERT(whole.has_value() == pieces.has_value());
  if (!whole) {
    PROA_ASSERT(whole.error().detail == pieces.error().detail);
    return 0;
  }
  PROA_ASSERT(whole->has_value() == pieces->has_value());
  if (!whole->has_value()) return 0;
  PROA_ASSERT((*whole)->bytes > 0);
  PROA_ASSERT((*whole)->bytes <= input.size());
  PROA_ASSERT((*whole)->bytes == (*pieces)->bytes);
  PROA_ASSERT((*whole)->arguments == (*pieces)->arguments);
  PROA_ASSERT((*whole)->refusal == (*pieces)->refusal);
  PROA_ASSERT((*whole)->arguments.size() <= kLimits.arguments);
  test_encoding(**whole);
  return (*whole)->bytes;
}

void test(ByteView input) {
  const std::size_t step = static_cast<std::size_t>(input[0]) + 1;
  input = input.subspan(1);
  static_cast<void>(parse_reply(text_of(input)));
  while (const std::size_t bytes = test_one(input, step))
    input = input.subspan(bytes);
}

}  // namespace
}  // namespace proa::resp

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size > 0) proa::resp::test(std::as_bytes(std::span{data, size}));
  return 0;
}
