// A program that embeds Proa and has neither ISA-L, OpenSSL nor a compiled Boost.JSON.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/base/checksum.hpp"
#include "proa/port/value_fsm.hpp"
#include "proa/runtime/certificates.hpp"
#include "proa/runtime/open.hpp"
#include "proa/runtime/os/temporary_directory.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

struct Counter : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& total, const Committed& entry) override {
    return total += as_int64(entry.command).value_or(0);
  }
};

OpenOptions single_server(const std::string& directory) {
  OpenOptions options;
  options.directory = directory;
  options.cluster.servers = {{.id = {"n1"}, .address = {"127.0.0.1:0"}}};
  options.config.local_id = {"n1"};
  options.config.heartbeat_timeout = options.config.election_timeout = 100ms;
  options.config.leader_lease_timeout = 100ms;
  return options;
}

TEST(WithoutIsaL, ChecksumsHaveThePublishedCheckValues) {
  EXPECT_EQ(crc32c(view_of("6789"), crc32c(view_of("12345"))), 0xE3069283U);
  EXPECT_EQ(crc64(view_of("6789"), crc64(view_of("12345"))), 0x995DC9BBDF1939FAU);
}

TEST(WithoutOpenSsl, TheErrorSaysHowToBuildWithTls) {
  detail::TemporaryDirectory directory;
  OpenOptions options = single_server(directory / "data");
  options.tls = tls_files_in(directory / "tls");
  const auto raft = open(std::move(options), std::make_shared<Counter>());
  ASSERT_FALSE(raft);
  EXPECT_THAT(raft.error().detail, HasSubstr("-DPROA_TLS=ON"));
  EXPECT_THAT(make_ca({.name = "ca"}).error().detail, HasSubstr("-DPROA_TLS=ON"));
  EXPECT_THAT(make_server_certificate({}, {}).error().detail, HasSubstr("-DPROA_TLS=ON"));
}

// The log has checksums, and a snapshot describes itself in JSON.
TEST(WithoutLibraries, AServerReadsItsLogAndSnapshotAgain) {
  detail::TemporaryDirectory directory;
  for (const std::int64_t expected : {2, 4}) {
    const auto raft = open(single_server(directory / "data"), std::make_shared<Counter>());
    ASSERT_TRUE(raft) << to_string(raft.error());
    ASSERT_TRUE((*raft)->wait_leader().get());
    ASSERT_TRUE((*raft)->apply(bytes_of(std::int64_t{1})).get());
    ASSERT_TRUE((*raft)->snapshot().get());
    const auto added = (*raft)->apply(bytes_of(std::int64_t{1})).get();
    ASSERT_TRUE(added) << to_string(added.error());
    EXPECT_EQ(std::any_cast<std::int64_t>(added->response), expected);
    EXPECT_TRUE((*raft)->shutdown().get());
  }
}

}  // namespace
}  // namespace proa
