// A log whose reader stalls.
#include "os/log_writer.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <future>
#include <string>

#include "operations/log_output.h"

namespace grapevine::runtime {
namespace {

constexpr std::size_t kWaitingLogBytes = 20'000;
// The clock counts from the start of the machine. With conda-forge's library, a wait until its maximum spins.
constexpr std::chrono::steady_clock::time_point kNoEndOfFlush{std::chrono::years(20)};

// The line is longer than what a pipe takes in one piece.
std::string NumberedLogLine(std::size_t number) { return std::to_string(number) + std::string(5'000, '.') + "\n"; }

// Reads until every writer has closed its end.
std::future<std::string> ReadLogToItsEnd(int descriptor) {
  return std::async(std::launch::async, [descriptor] {
    std::string text;
    std::array<char, 4096> bytes{};
    for (ssize_t count = 0; (count = read(descriptor, bytes.data(), bytes.size())) > 0;) {
      text.append(bytes.data(), static_cast<std::size_t>(count));
    }
    close(descriptor);
    return text;
  });
}

TEST(LogWriterTest, KeepsLinesUpToItsBoundAndWritesThemInOrder) {
  for (const bool is_pipe : {true, false}) {
    std::array<int, 2> ends{};
    ASSERT_EQ(is_pipe ? pipe2(ends.data(), O_CLOEXEC) : socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()),
              0);
    std::string taken;
    std::future<std::string> read_back;
    {
      LogWriter writer(ends[1], kWaitingLogBytes);
      for (std::size_t i = 0; writer.Write(NumberedLogLine(i)); ++i) taken += NumberedLogLine(i);
      EXPECT_EQ(fcntl(ends[1], F_GETFL) & O_NONBLOCK, 0) << "other processes share the flag";
      read_back = ReadLogToItsEnd(ends[0]);
      EXPECT_TRUE(writer.Flush(kNoEndOfFlush));
      EXPECT_TRUE(writer.Write("again\n"));
      EXPECT_TRUE(writer.Flush(kNoEndOfFlush));
    }
    close(ends[1]);
    EXPECT_TRUE(read_back.get() == taken + "again\n") << is_pipe;
  }
}

// The tests below change standard error or end the process, so each has a process of its own.
class StalledLogTest : public ::testing::Test {
 protected:
  StalledLogTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  // Makes standard error a full pipe, and returns the end for reading.
  static int StallStandardError() {
    std::array<int, 2> ends{};
    if (pipe(ends.data()) != 0 || dup2(ends[1], STDERR_FILENO) < 0) _exit(2);
    close(ends[1]);
    const std::string filling(static_cast<std::size_t>(fcntl(STDERR_FILENO, F_GETPIPE_SZ)), '\n');
    if (write(STDERR_FILENO, filling.data(), filling.size()) < 0) _exit(2);
    return ends[0];
  }
  // Logs more than the buffer holds, and returns how many lines were dropped.
  static std::uint64_t Flood(LogOutput& output) {
    for (int i = 0; i < 20; ++i) base::Logger(&output, "flood").Audit("{}", NumberedLogLine(0));
    base::Metrics metrics;
    output.ShowIn(metrics);
    return metrics.CounterValue("logging_entries_dropped");
  }
};

TEST_F(StalledLogTest, DroppedLinesAreCountedAndAnnouncedAndTheOthersAreWrittenAtTheExit) {
  const auto run = [] {
    const int report = dup(STDERR_FILENO);
    const int reader = StallStandardError();
    std::future<std::string> read_back;
    std::uint64_t dropped = 0;
    {
      LogOutput output({.limits = {.max_waiting_bytes = kWaitingLogBytes, .exit_wait = 1h}});
      dropped = Flood(output);
      read_back = ReadLogToItsEnd(reader);
    }
    dup2(report, STDERR_FILENO);
    std::string text = read_back.get();
    std::erase(text, '.');
    fmt::print(stderr, "{} dropped: {}", dropped, text.substr(text.find_first_not_of('\n')));
    _exit(0);
  };
  EXPECT_EXIT(run(), ::testing::ExitedWithCode(0),
              "17 dropped: ([^\n]*flood[^\n]*\n){3}[^\n]*WARN [^\n]* 17 lines were dropped[^\n]*\n$");
}

TEST_F(StalledLogTest, TheWaitAtTheExitEnds) {
  const auto run = [] {
    StallStandardError();
    {
      LogOutput output({.limits = {.max_waiting_bytes = kWaitingLogBytes, .exit_wait = 0s}});
      Flood(output);
    }
    _exit(0);
  };
  EXPECT_EXIT(run(), ::testing::ExitedWithCode(0), "");
}

TEST_F(StalledLogTest, AnAbortWaitsForTheLinesAndThenHasItsEarlierEffect) {
  const auto run = [] {
    const int reader = StallStandardError();
    LogWriter::SetCrashWait(1h);
    static auto* const writer = new LogWriter(STDERR_FILENO, kWaitingLogBytes);
    std::signal(SIGABRT, [](int) { _exit(writer->Flush({}) ? 0 : 1); });
    writer->Write("last words\n");
    [[maybe_unused]] const auto reading = ReadLogToItsEnd(reader);
    std::abort();
  };
  EXPECT_EXIT(run(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace grapevine::runtime
