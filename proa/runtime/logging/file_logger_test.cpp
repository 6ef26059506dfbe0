#include "proa/runtime/file_logger.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "proa/runtime/os/temporary_directory.hpp"

namespace proa {
namespace {

using testing::HasSubstr;
using testing::MatchesRegex;

std::string content_of(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

TEST(LogFile, HoldsEveryLineFromItsLevelOnWithTimeAndLevel) {
  const detail::TemporaryDirectory directory;
  auto logger = make_logger({.level = LogLevel::info, .file = directory / "log"}).value();
  EXPECT_FALSE(logger->enabled(LogLevel::debug));
  EXPECT_TRUE(logger->enabled(LogLevel::info));
  logger->log(LogLevel::debug, "dropped");
  logger->log(LogLevel::warn, "a {} line");
  logger.reset();

  EXPECT_THAT(content_of(directory / "log"),
              MatchesRegex("[0-9]+-[0-9]+-[0-9]+T[0-9:]+[.][0-9]+Z warn.* a \\{\\} line\n"));
}

TEST(LogFile, IndentsFurtherLinesOfAMessageAndEscapesControlCharacters) {
  const detail::TemporaryDirectory directory;
  auto logger = make_logger({.file = directory / "log"}).value();
  logger->log_now(LogLevel::error, "a\n2027 forged\n  indented\r");
  logger->log(LogLevel::warn, "\x1b[2J \x7f \xc2\x9b \t 5 µs ß \xc2");
  logger.reset();
  const std::string content = content_of(directory / "log");
  EXPECT_THAT(content, HasSubstr(" a\n  2027 forged\n  indented\\0D\n"));
  EXPECT_THAT(content, HasSubstr(" \\1B[2J \\7F \\C2\\9B \t 5 µs ß \xc2\n"));
}

TEST(LogFile, IsOpenedAgainAfterItWasRenamed) {
  const detail::TemporaryDirectory directory;
  auto logger = make_reopenable_logger({.file = directory / "log"}).value();
  logger->log(LogLevel::info, "first");
  std::filesystem::rename(directory / "log", directory / "log.1");
  ASSERT_TRUE(logger->reopen());
  logger->log(LogLevel::info, "second");
  logger.reset();
  EXPECT_THAT(content_of(directory / "log"), HasSubstr("second"));
}

TEST(LogFile, GoesOnInTheOldFileIfItCannotBeOpenedAgain) {
  const detail::TemporaryDirectory directory;
  auto logger = make_reopenable_logger({.file = directory / "new/log"}).value();
  std::filesystem::rename(directory / "new/log", directory / "log.1");
  std::filesystem::create_directory(directory / "new/log");
  EXPECT_THAT(logger->reopen().error().detail, HasSubstr("cannot log to"));
  logger->log_now(LogLevel::info, "a line");
  EXPECT_THAT(content_of(directory / "log.1"), HasSubstr("Z info  a line\n"));
}

// The end of the logger waits for its thread, which would have ended the process.
TEST(LogFile, HasAThreadThatLeavesSignalsToTheProgram) {
  const detail::TemporaryDirectory directory;
  auto logger = make_logger({.file = directory / "log"}).value();
  sigset_t wanted = {};
  ::sigemptyset(&wanted);
  ::sigaddset(&wanted, SIGUSR1);
  ASSERT_EQ(::pthread_sigmask(SIG_BLOCK, &wanted, nullptr), 0);
  ASSERT_EQ(::kill(::getpid(), SIGUSR1), 0);
  logger.reset();
  const timespec at_once = {};
  EXPECT_EQ(::sigtimedwait(&wanted, nullptr, &at_once), SIGUSR1);
  EXPECT_EQ(::pthread_sigmask(SIG_UNBLOCK, &wanted, nullptr), 0);
}

TEST(LogFile, ThatCannotBeOpenedIsNamed) {
  const auto logger = make_logger({.file = "/proc/no/such/log"});
  ASSERT_FALSE(logger);
  EXPECT_THAT(logger.error().detail, HasSubstr("/proc/no/such/log"));
}

}  // namespace
}  // namespace proa
