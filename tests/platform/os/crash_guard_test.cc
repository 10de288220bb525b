// What a process leaves behind when it crashes.
#include "os/crash_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <stdexcept>
#include <thread>

#include "os/folder_owner.h"

namespace grapevine::runtime {
namespace {

class CrashGuardDeathTest : public ::testing::Test {
 protected:
  CrashGuardDeathTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  static void Guard() {
    for (const int signal : {SIGABRT, SIGSEGV}) std::signal(signal, SIG_DFL);  // Sanitizers have handlers.
    AllowCoreDumps(false);
    ReportCrashes("grapevine 1.2");
  }
};

TEST_F(CrashGuardDeathTest, AnExceptionIsReportedWithABacktraceAndWithoutItsMessage) {
  const auto run = [] {
    Guard();
    std::thread([] { throw std::runtime_error("PRICE-4711"); }).join();
  };
  using ::testing::HasSubstr;
  EXPECT_EXIT(run(), ::testing::KilledBySignal(SIGABRT),
              ::testing::AllOf(HasSubstr("runtime_error\ngrapevine 1.2 has crashed with SIGABRT"),
                               HasSubstr("\n  grapevine+0x"), ::testing::Not(HasSubstr("PRICE"))));
}

// A seccomp filter sends SIGSYS, and a compiler's trap is SIGTRAP on arm64.
TEST_F(CrashGuardDeathTest, AForbiddenSystemCallAndATrapAreReported) {
  const auto run = [](int signal) {
    Guard();
    raise(signal);
  };
  EXPECT_EXIT(run(SIGSYS), ::testing::KilledBySignal(SIGSYS), "has crashed with SIGSYS");
  EXPECT_EXIT(run(SIGTRAP), ::testing::KilledBySignal(SIGTRAP), "has crashed with SIGTRAP");
}

TEST_F(CrashGuardDeathTest, TheChoiceOutlastsAChangeOfTheUser) {
  const auto run = [](bool is_allowed) {
    AllowCoreDumps(is_allowed);
    ActingUser user;
    // Only root can change its user. The choice must hold for other users too.
    if (user.Become({.user = 65534, .group = 65534, .name = "nobody", .has_run = true})) (void)user.Stay();
    _exit(prctl(PR_GET_DUMPABLE));
  };
  EXPECT_EXIT(run(false), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(run(true), ::testing::ExitedWithCode(1), "");
}

}  // namespace
}  // namespace grapevine::runtime
