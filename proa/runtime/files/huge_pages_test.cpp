#include "proa/runtime/files/huge_pages.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "proa/runtime/os/temporary_directory.hpp"
#include "proa/runtime/os/unique_fd.hpp"
#include "proa/runtime/posix_file_system.hpp"

namespace proa::detail {
namespace {

/// The mappings of this process for which the kernel was asked to use huge pages.
std::size_t huge_mappings() {
  std::ifstream mappings{"/proc/self/smaps"};
  std::size_t count = 0;
  for (std::string line; std::getline(mappings, line);) {
    if (line.starts_with("VmFlags:") && line.contains(" hg")) ++count;
  }
  return count;
}

class HugePages : public testing::Test {
 protected:
  std::size_t pages() const { return huge_mappings() - before_; }
  std::unique_ptr<File> create(const std::string& name) {
    return std::move(files_.open(directory_ / name, OpenMode::create_new)).value();
  }

 private:
  std::size_t before_ = huge_mappings();
  TemporaryDirectory directory_;
  PosixFileSystem files_;
};

/// For tests that expect to find a page.
class CountedHugePages : public HugePages {
 protected:
  void SetUp() override {
    if (!std::filesystem::exists("/sys/kernel/mm/transparent_hugepage"))
      GTEST_SKIP() << "this kernel has no transparent huge pages";
  }
};

/// Two pieces are always copied, wherever they are in memory.
Result<void> write_halves(File& file, const std::string& text) {
  const ByteView bytes = view_of(text);
  return file.write_at(0, std::array{bytes.first(text.size() / 2), bytes.subspan(text.size() / 2)});
}

TEST_F(CountedHugePages, ASecondOneIsMadeOnlyWhileTheFirstIsTaken) {
  const auto address = [](std::span<std::byte> page) { return page.data(); };
  HugePagePool pool;
  HugePagePool::User one{pool};
  std::optional<HugePagePool::User> other{pool};
  EXPECT_EQ(one.with_page(address), other->with_page(address));
  EXPECT_EQ(pages(), 1U);

  EXPECT_TRUE(one.with_page([&](auto page) { return other->with_page(address) != page.data(); }));
  EXPECT_EQ(pages(), 2U);
  other.reset();
  EXPECT_EQ(pages(), 1U);
}

TEST_F(CountedHugePages, OneIsFreedAfterItsUseIfAUserHasLeftMeanwhile) {
  HugePagePool pool;
  HugePagePool::User one{pool};
  std::optional<HugePagePool::User> other{pool};
  const std::size_t during_the_use = one.with_page([&](auto /*page*/) {
    other->with_page([](auto page) { return page.size(); });
    other.reset();
    return pages();
  });
  EXPECT_EQ(during_the_use, 2U);
  EXPECT_EQ(pages(), 1U);
}

// As the segments of one log, or the logs of many nodes.
TEST_F(CountedHugePages, FilesThatAreWrittenInTurnShareOne) {
  std::vector<std::unique_ptr<File>> files;
  for (int number = 0; number < 10; ++number) {
    files.push_back(create(std::to_string(number)));
    ASSERT_TRUE(write_halves(*files.back(), std::string(std::size_t{256} << 10, 'x')));
  }
  const UniqueFd direct{::open(files.back()->path().c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC)};
  EXPECT_EQ(pages(), direct.valid() ? 1U : 0U);
}

TEST_F(HugePages, AFileMayOutliveItsFileSystem) {
  const TemporaryDirectory directory;
  const auto file = PosixFileSystem{}.open(directory / "a", OpenMode::create_new).value();
  ASSERT_TRUE(write_halves(*file, std::string(std::size_t{256} << 10, 'x')));
  EXPECT_EQ(file->size().value(), std::size_t{256} << 10);
}

TEST_F(HugePages, AFileSystemNeedsNoConstructorAtRunTimeAndCanBeCopied) {
  static constinit PosixFileSystem files;
  PosixFileSystem copy = files;
  files = copy;
  const TemporaryDirectory directory;
  for (PosixFileSystem* const one : {&files, &copy}) {
    const auto file = one->open(directory / "a", OpenMode::create).value();
    EXPECT_TRUE(write_halves(*file, std::string(std::size_t{256} << 10, 'x')));
  }
}

TEST_F(HugePages, SmallWritesNeedNone) {
  const auto file = create("a");
  ASSERT_TRUE(write_halves(*file, std::string(std::size_t{16} << 10, 'x')));
  EXPECT_EQ(pages(), 0U);
}

// With that advice, a few bytes that the program allocates would take a whole huge page.
TEST_F(HugePages, FilesLeaveNoAdviceOnTheMemoryOfTheAllocator) {
  // Once glibc has freed 8 MiB, it keeps smaller blocks for later.
  for (const char* const name : {"a", "b"}) {
    ASSERT_TRUE(write_halves(*create(name), std::string(std::size_t{8} << 20, 'x')));
    EXPECT_EQ(pages(), 0U) << name;
  }
}

TEST_F(HugePages, FilesThatAreWrittenAtOnceGetTheirOwnBytes) {
  const auto write_and_read = [&](char letter) {
    for (std::size_t round = 0; round < 50; ++round) {
      const std::string text((round + 5) * 4096, letter);
      const auto file = create(letter + std::to_string(round));
      ASSERT_TRUE(write_halves(*file, text));
      std::string read(text.size(), '\0');
      ASSERT_TRUE(file->read_at(0, std::as_writable_bytes(std::span{read})));
      ASSERT_TRUE(read == text) << letter << round;
    }
  };
  std::vector<std::thread> writers;
  for (const char letter : {'a', 'b', 'c', 'd'})
    writers.emplace_back(write_and_read, letter);
  for (std::thread& writer : writers)
    writer.join();
  EXPECT_EQ(pages(), 0U);
}

}  // namespace
}  // namespace proa::detail
