// Real programs: shells that say something, stay, and leave others behind.
#include "launching/posix_processes.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <optional>

#include "os/event_loop.h"

namespace grapevine::runtime {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

constexpr base::Duration kProcessPatience = std::chrono::seconds(60);

class PosixProcessesTest : public ::testing::Test {
 protected:
  void Start(const std::string& script, std::vector<std::string> variables = {"PATH"}) {
    outcome_.reset();
    running_ = processes_->Start(
        {.path = "/bin/sh", .arguments = {"-c", script}, .variables = std::move(variables)},
        [this](std::string_view line) { lines_.emplace_back(line); },
        [this](const base::Result<void>& ended) { outcome_ = ended ? "well" : ended.error().message; });
  }
  std::string Outcome() {
    EXPECT_TRUE(loop_.RunUntil([this] { return outcome_.has_value(); }, kProcessPatience));
    return outcome_.value_or("");
  }
  // The process that a script has named in the last line.
  pid_t Named(std::size_t lines) {
    EXPECT_TRUE(loop_.RunUntil([&] { return lines_.size() >= lines; }, kProcessPatience));
    return static_cast<pid_t>(std::stol(lines_.back()));
  }
  // Somebody else may have to take note of its end.
  static bool Runs(pid_t process) {
    std::ifstream file(fmt::format("/proc/{}/stat", process));
    std::string number;
    std::string name;
    std::string state;
    return file >> number >> name >> state && state != "Z";
  }
  // A process descriptor becomes readable when its process ends.
  bool IsGone(pid_t process) {
    const auto descriptor = static_cast<int>(syscall(SYS_pidfd_open, process, 0));
    if (descriptor < 0) return errno == ESRCH;
    const base::Handle closing([descriptor] { close(descriptor); });
    const auto watch = loop_.Watch(descriptor, [](base::IoReady) {});
    watch->SetInterest(true, false);
    return loop_.RunUntil([process] { return !Runs(process); }, kProcessPatience);
  }

  EventLoop loop_;
  std::unique_ptr<PosixProcesses> processes_ = std::make_unique<PosixProcesses>(loop_);
  std::vector<std::string> lines_;
  std::optional<std::string> outcome_;
  base::Handle running_;
};

TEST_F(PosixProcessesTest, SaysLinesAndHowItEnds) {
  Start("echo unheard; echo one >&2; printf 'two\\nthree' >&2");
  EXPECT_EQ(Outcome(), "well");
  EXPECT_THAT(lines_, ElementsAre("one", "two", "three"));
  Start("exit 3");
  EXPECT_EQ(Outcome(), "exit status 3");
  Start("kill -9 $$");
  EXPECT_EQ(Outcome(), "signal 9");
}

TEST_F(PosixProcessesTest, GetsNamedVariablesOnly) {
  setenv("GRAPEVINE_TEST_GIVEN", "1", 1);
  setenv("GRAPEVINE_TEST_KEPT", "2", 1);
  Start("echo \"$GRAPEVINE_TEST_GIVEN,$GRAPEVINE_TEST_KEPT\" >&2", {"GRAPEVINE_TEST_GIVEN", "GRAPEVINE_TEST_UNSET"});
  EXPECT_EQ(Outcome(), "well");
  EXPECT_THAT(lines_, ElementsAre("1,"));
}

TEST_F(PosixProcessesTest, NeverGetsTheTokensPin) {
  setenv("CORE_PEER_BCCSP_PKCS11_PIN", "4711", 1);
  Start("echo \"pin:$CORE_PEER_BCCSP_PKCS11_PIN\" >&2", {"CORE_PEER_BCCSP_PKCS11_PIN"});
  unsetenv("CORE_PEER_BCCSP_PKCS11_PIN");
  EXPECT_EQ(Outcome(), "well");
  EXPECT_THAT(lines_, ElementsAre("pin:"));
}

TEST_F(PosixProcessesTest, ALongLineIsCut) {
  Start("head -c 200000 /dev/zero | tr '\\0' x >&2; echo >&2; echo next >&2");
  EXPECT_EQ(Outcome(), "well");
  EXPECT_THAT(lines_, ElementsAre(SizeIs(64 << 10), "next"));
}

TEST_F(PosixProcessesTest, WhoTalksWithoutEndKeepsNobodyWaiting) {
  Start("yes >&2");
  ASSERT_TRUE(loop_.RunUntil([&] { return !lines_.empty(); }, kProcessPatience));
  bool is_heard = false;
  const base::Handle timer = loop_.After({}, [&] { is_heard = true; });
  EXPECT_TRUE(loop_.RunUntil([&] { return is_heard; }, kProcessPatience));
}

TEST_F(PosixProcessesTest, WhatCannotBeExecutedSaysWhy) {
  running_ = processes_->Start(
      {.path = "/etc/hostname", .arguments = {}, .variables = {}},
      [this](std::string_view line) { lines_.emplace_back(line); },
      [this](const base::Result<void>& ended) { outcome_ = ended ? "well" : ended.error().message; });
  EXPECT_EQ(Outcome(), "exit status 127");
  EXPECT_THAT(lines_, ElementsAre(HasSubstr("cannot be executed")));
}

TEST_F(PosixProcessesTest, EndsWithWhatItHasStarted) {
  Start("tail -f /dev/null & echo $! >&2; wait");
  const pid_t child = Named(1);
  EXPECT_TRUE(Runs(child));
  running_.Reset();
  EXPECT_TRUE(IsGone(child));
  EXPECT_FALSE(outcome_);
}

TEST_F(PosixProcessesTest, WhatItLeavesBehindRunsUntilItIsLetGo) {
  Start("tail -f /dev/null & echo $! >&2");
  EXPECT_EQ(Outcome(), "well");
  const pid_t child = Named(1);
  EXPECT_TRUE(Runs(child));
  running_.Reset();
  EXPECT_TRUE(IsGone(child));
}

// As the first process of a container, which gets the orphans of all others: none stays as a zombie.
TEST_F(PosixProcessesTest, WhoDoesNotListenIsKilledAndForgotten) {
  ASSERT_EQ(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
  Start("trap '' TERM; (while :; do tail -f /dev/null; done) & echo $! >&2; while :; do tail -f /dev/null; done");
  const pid_t process = Named(1);
  running_.Reset();
  EXPECT_TRUE(loop_.RunUntil([process] { return kill(process, 0) != 0; }, kProcessPatience));
  prctl(PR_SET_CHILD_SUBREAPER, 0);
}

TEST_F(PosixProcessesTest, NobodyOutlivesTheirOwner) {
  Start("tail -f /dev/null & echo $! >&2; wait");
  const pid_t child = Named(1);
  processes_.reset();
  EXPECT_TRUE(IsGone(child));
}

}  // namespace
}  // namespace grapevine::runtime
