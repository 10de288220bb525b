// Changes of real files are reported once, when they are over.
#include "os/file_watch.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "os/event_loop.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"
#include "support/manual_time_loop.h"

namespace grapevine::runtime {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr base::Duration kQuiet = 50ms;
constexpr base::Duration kReportDeadline = 20s;

void Write(const fs::path& path, const std::string& text) { std::ofstream(path) << text; }

class FileWatchTest : public ::testing::Test {
 protected:
  FileWatchTest() {
    std::string name = ::testing::TempDir() + "file_watch_XXXXXX";
    folder_ = mkdtemp(name.data());
    fs::create_directories(folder_ / "msp" / "signcerts");
    Write(folder_ / "msp" / "signcerts" / "cert.pem", "one");
    fs::create_directories(folder_ / "tls");
    Write(folder_ / "tls" / "server.crt", "one");
    Write(folder_ / "tls" / "server.key", "one");
  }
  ~FileWatchTest() override { fs::remove_all(folder_); }

  void Start(std::vector<std::string> paths) {
    auto watch = FileWatch::Start(time_, std::move(paths), [this] { ++reports_; }, kQuiet);
    ASSERT_TRUE(watch) << watch.error().message;
    watch_ = std::move(*watch);
  }
  void StartAll() { Start({folder_ / "msp", folder_ / "tls" / "server.crt", folder_ / "tls" / "server.key"}); }

  // The count must be reached after the quiet time, and stay. inotify queues an event before the change returns.
  ::testing::AssertionResult Reported(int count) {
    for (const base::Duration step : {kQuiet, 20 * kQuiet}) {
      time_.Advance(step);
      if (reports_ != count) return ::testing::AssertionFailure() << reports_ << " reports, not " << count;
    }
    return ::testing::AssertionSuccess();
  }
  ::testing::AssertionResult NothingReported() { return Reported(0); }

  fs::path folder_;
  EventLoop loop_;
  test::ManualTimeLoop time_{loop_};
  int reports_ = 0;
  std::unique_ptr<FileWatch> watch_;
};

TEST_F(FileWatchTest, ACertificateAndItsKeyWrittenInPlaceAreOneChange) {
  StartAll();
  Write(folder_ / "tls" / "server.crt", "two, longer");
  Write(folder_ / "tls" / "server.key", "two, longer");
  EXPECT_TRUE(Reported(1));
  Write(folder_ / "tls" / "server.crt", "three, still longer");
  EXPECT_TRUE(Reported(2));
}

TEST_F(FileWatchTest, AFileIsReplacedByRenaming) {
  StartAll();
  Write(folder_ / "tls" / "new", "two");
  fs::rename(folder_ / "tls" / "new", folder_ / "tls" / "server.crt");
  EXPECT_TRUE(Reported(1));
}

TEST_F(FileWatchTest, AFileInASubfolderOfTheMspIsRenewed) {
  StartAll();
  Write(folder_ / "msp" / "signcerts" / "cert.pem", "two, longer");
  EXPECT_TRUE(Reported(1));
}

TEST_F(FileWatchTest, ASubfolderAppearsWithFiles) {
  StartAll();
  fs::create_directories(folder_ / "msp" / "crls");
  Write(folder_ / "msp" / "crls" / "crl.pem", "one");
  EXPECT_TRUE(Reported(1));
  Write(folder_ / "msp" / "crls" / "crl.pem", "two, longer");
  EXPECT_TRUE(Reported(2));
}

TEST_F(FileWatchTest, AWholeFolderIsReplaced) {
  StartAll();
  fs::create_directories(folder_ / "new" / "signcerts");
  Write(folder_ / "new" / "signcerts" / "cert.pem", "two");
  fs::rename(folder_ / "msp", folder_ / "old");
  fs::rename(folder_ / "new", folder_ / "msp");
  EXPECT_TRUE(Reported(1));
  Write(folder_ / "msp" / "signcerts" / "cert.pem", "three, longer");
  EXPECT_TRUE(Reported(2));
}

// As mounted secrets are: server.crt -> ..data/server.crt, ..data -> a folder per generation.
TEST_F(FileWatchTest, ALinkedFolderIsSwitched) {
  const fs::path secret = folder_ / "secret";
  for (const std::string generation : {"1", "2"}) {
    fs::create_directories(secret / generation);
    Write(secret / generation / "server.crt", generation);
  }
  fs::create_symlink("1", secret / "..data");
  fs::create_symlink("..data/server.crt", secret / "server.crt");
  Start({secret / "server.crt"});
  fs::create_symlink("2", secret / "..new");
  fs::rename(secret / "..new", secret / "..data");
  EXPECT_TRUE(Reported(1));
}

// As a CA's client leaves them: the configured path is a link to where it writes.
TEST_F(FileWatchTest, AFileIsRenewedWhereALinkLeads) {
  fs::create_directories(folder_ / "enrolled" / "1");
  Write(folder_ / "enrolled" / "1" / "cert.pem", "one");
  fs::create_symlink("1", folder_ / "enrolled" / "newest");
  fs::create_symlink("../enrolled/newest/cert.pem", folder_ / "tls" / "linked.crt");
  Start({folder_ / "tls" / "linked.crt"});
  Write(folder_ / "enrolled" / "1" / "cert.pem", "two, longer");
  EXPECT_TRUE(Reported(1));
  fs::create_directories(folder_ / "enrolled" / "2");
  Write(folder_ / "enrolled" / "2" / "cert.pem", "three, still longer");
  fs::create_symlink("2", folder_ / "enrolled" / "new");
  fs::rename(folder_ / "enrolled" / "new", folder_ / "enrolled" / "newest");
  EXPECT_TRUE(Reported(2));
}

TEST_F(FileWatchTest, ASubfolderOfTheMspIsALink) {
  fs::rename(folder_ / "msp" / "signcerts", folder_ / "elsewhere");
  fs::create_symlink("../elsewhere", folder_ / "msp" / "signcerts");
  StartAll();
  Write(folder_ / "elsewhere" / "cert.pem", "two, longer");
  EXPECT_TRUE(Reported(1));
}

TEST_F(FileWatchTest, LinksThatLeadInACircleOrNowhereAreHarmless) {
  fs::create_symlink("b", folder_ / "msp" / "a");
  fs::create_symlink("a", folder_ / "msp" / "b");
  fs::create_symlink("nowhere", folder_ / "msp" / "signcerts" / "c");
  StartAll();
  Write(folder_ / "msp" / "signcerts" / "cert.pem", "two, longer");
  EXPECT_TRUE(Reported(1));
}

// As a single file that is mounted into a container: it is written by way of another folder.
TEST_F(FileWatchTest, AFileIsWrittenUnderAnotherName) {
  fs::create_directories(folder_ / "elsewhere");
  fs::create_hard_link(folder_ / "tls" / "server.crt", folder_ / "elsewhere" / "cert.pem");
  StartAll();
  Write(folder_ / "elsewhere" / "cert.pem", "two, longer");
  EXPECT_TRUE(Reported(1));
}

// As root leaves it at first.
TEST_F(FileWatchTest, AFileIsMadeReadable) {
  fs::permissions(folder_ / "tls" / "server.key", fs::perms::none);
  StartAll();
  fs::permissions(folder_ / "tls" / "server.key", fs::perms::owner_read);
  EXPECT_TRUE(Reported(1));
}

// The system does not tell what other machines write on a network's file system, nor here what is written to a file
// that stays open.
TEST_F(FileWatchTest, FilesAreLookedAtFromTimeToTime) {
  WorkerPool workers(loop_, 1);
  StartAll();
  std::ofstream open(folder_ / "tls" / "server.crt");
  open << "two, longer" << std::flush;
  EXPECT_TRUE(NothingReported());
  watch_->Poll(workers, 1min);
  time_.Advance(1min);
  ASSERT_TRUE(loop_.RunUntil([&] { return workers.in_flight() == 0; }, kReportDeadline));
  EXPECT_TRUE(Reported(1));
  watch_.reset();
}

TEST_F(FileWatchTest, AMissingFileAppearsInAMissingFolder) {
  Start({folder_ / "later" / "ca" / "ca.pem"});
  fs::create_directories(folder_ / "later" / "ca");
  Write(folder_ / "later" / "ca" / "ca.pem", "one");
  EXPECT_TRUE(Reported(1));
}

TEST_F(FileWatchTest, OtherFilesBesideThemAreNoChange) {
  StartAll();
  Write(folder_ / "tls" / "notes.txt", "one");
  Write(folder_ / "notes.txt", "one");
  EXPECT_TRUE(NothingReported());
}

// The limit is 10 times the quiet time.
TEST_F(FileWatchTest, AFolderThatIsNeverQuietHoldsNothingUp) {
  StartAll();
  Write(folder_ / "tls" / "server.crt", "two, longer");
  for (int step = 0; step < 10 * 5; ++step) {
    ASSERT_EQ(reports_, 0) << step;
    Write(folder_ / "tls" / "noise.log", std::to_string(step));
    time_.Advance(kQuiet / 5);
  }
  EXPECT_EQ(reports_, 1);
}

TEST_F(FileWatchTest, MayBeDestroyedWhileItReports) {
  auto watch = FileWatch::Start(
      time_, {folder_ / "msp"},
      [this] {
        ++reports_;
        watch_.reset();
      },
      kQuiet);
  ASSERT_TRUE(watch);
  watch_ = std::move(*watch);
  Write(folder_ / "msp" / "config.yaml", "one");
  EXPECT_TRUE(Reported(1));
  EXPECT_EQ(watch_, nullptr);
}

TEST_F(FileWatchTest, ReportsNothingOnceItIsDestroyed) {
  StartAll();
  Write(folder_ / "tls" / "server.crt", "two, longer");
  watch_.reset();
  EXPECT_TRUE(NothingReported());
}

TEST(SignalWatchTest, ASignalIsAnEventOfTheLoop) {
  EventLoop loop;
  int received = 0;
  SignalWatch watch(loop, SIGHUP, [&] { ++received; });
  EXPECT_EQ(raise(SIGHUP), 0);
  EXPECT_EQ(received, 0);
  EXPECT_TRUE(loop.RunUntil([&] { return received == 1; }, kReportDeadline));
  EXPECT_EQ(raise(SIGHUP), 0);
  EXPECT_TRUE(loop.RunUntil([&] { return received == 2; }, kReportDeadline));
}

}  // namespace
}  // namespace grapevine::runtime
