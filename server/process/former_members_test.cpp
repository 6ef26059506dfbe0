#include "server/process/former_members.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/runtime/os/temporary_directory.hpp"
#include "server/process/test_disk.hpp"

namespace proa::server {
namespace {

constexpr LogPosition kLast{.term = {3}, .index = {40}};

struct FormerMembers : ::testing::Test {
  Result<Configuration> load(LogPosition last) { return load_former_members(*files, path, last); }

  detail::TemporaryDirectory directory;
  std::string path = directory / ".";
  std::shared_ptr<FileSystem> files = make_file_system(TestDisk::real);
  Configuration members{
      .servers = {{.id = {"n1#01"}, .address = {"h1:7401"}},
                  {.suffrage = Suffrage::nonvoter, .id = {"n2#02"}, .address = {"h2:7401"}}}};
};

TEST_F(FormerMembers, CountUntilTheNewClusterHasHadALeader) {
  EXPECT_EQ(load(kLast).value(), Configuration{});
  ASSERT_TRUE(save_former_members(*files, path, members, kLast));
  EXPECT_EQ(load(kLast).value(), members);
  EXPECT_EQ(load({.term = {4}, .index = {41}}).value(), Configuration{});
}

TEST_F(FormerMembers, AreRefusedIfTheirFileIsDamagedOrCut) {
  const std::string name = path + "/former-members";
  ASSERT_TRUE(save_former_members(*files, path, members, kLast));
  const std::uint64_t size = files->open(name, OpenMode::read).value()->size().value();
  for (std::uint64_t at = 0; at < size; ++at) {
    for (const bool cuts : {false, true}) {
      ASSERT_TRUE(save_former_members(*files, path, members, kLast));
      const auto file = files->open(name, OpenMode::create).value();
      ASSERT_TRUE(cuts ? file->truncate(at) : file->write_at(at, view_of("~")));
      const auto loaded = load(kLast);
      ASSERT_FALSE(loaded) << at;
      EXPECT_THAT(loaded.error().detail, ::testing::HasSubstr("former-members is damaged"));
    }
  }
}

}  // namespace
}  // namespace proa::server
