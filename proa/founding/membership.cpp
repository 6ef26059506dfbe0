#include "proa/founding/membership.hpp"

#include <utility>

namespace proa::founding {

void write_configuration(const Configuration& configuration, CallWriter& into) {
  into.u32(static_cast<std::uint32_t>(configuration.servers.size()));
  for (const Server& server : configuration.servers)
    into.server(server);
}

Configuration read_configuration(CallReader& from) {
  constexpr std::uint32_t kServersMax = 1000;
  Configuration configuration;
  const std::uint32_t count = from.u32();
  for (std::uint32_t number = 0; number < count && number < kServersMax && !from.failed(); ++number)
    configuration.servers.push_back(from.server());
  return configuration;
}

SharedBytes encode(const Foundation& foundation) {
  CallWriter writer;
  write_configuration(foundation.configuration, writer);
  const std::uint64_t level = foundation.configuration.level;
  if (foundation.cluster != ClusterId{} || level > 1) writer.u64(foundation.cluster.value);
  if (level > 1) writer.u64(level);
  return writer.take();
}

Result<Foundation> decode_foundation(ByteView bytes) {
  CallReader reader{bytes};
  Foundation foundation{.configuration = read_configuration(reader)};
  if (!reader.at_end()) foundation.cluster = {reader.u64()};
  if (!reader.at_end()) foundation.configuration.level = reader.u64();
  PROA_TRY(reader.finish("the first configuration of a cluster"));
  return foundation;
}

SharedBytes encode(const Membership& membership) {
  CallWriter writer;
  writer.u8(std::to_underlying(membership.kind)).text(membership.id.value);
  writer.text(membership.cluster);
  write_configuration(membership.configuration, writer);
  if (membership.identity != ClusterId{} || membership.is_changing || membership.level > 1)
    writer.u64(membership.identity.value).flag(membership.is_changing);
  if (membership.level > 1) writer.u64(membership.level).u64(membership.configuration.level);
  return writer.take();
}

Result<Membership> decode_membership(ByteView bytes) {
  CallReader reader{bytes};
  const std::uint8_t kind = reader.u8();
  Membership membership;
  membership.id = {reader.text()};
  membership.cluster = reader.text();
  membership.configuration = read_configuration(reader);
  if (!reader.at_end()) {
    membership.identity = {reader.u64()};
    membership.is_changing = reader.flag();
  }
  if (!reader.at_end()) {
    membership.level = reader.u64();
    membership.configuration.level = reader.u64();
  }
  PROA_TRY(reader.finish("a membership"));
  if (kind > std::to_underlying(Membership::Kind::joining))
    return fail(Errc::protocol_error, "a membership has a value that only a newer version knows");
  membership.kind = static_cast<Membership::Kind>(kind);
  return membership;
}

}  // namespace proa::founding
