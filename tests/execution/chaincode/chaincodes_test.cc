#include "chaincode/chaincodes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/chaincode_monitor.h"
#include "chaincode/given_stream.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;
using namespace std::chrono_literals;

class GivenLauncher final : public Launcher {
 public:
  explicit GivenLauncher(base::Executor& executor) : chaincode(executor), executor_(executor) {}

  base::Handle Launch(const std::string& package_id,
                      std::move_only_function<void(base::Result<std::unique_ptr<base::Stream>>)> launched) override {
    ++launches;
    return executor_.After(1s, [this, package_id, launched = std::move(launched)]() mutable {
      if (!failure.empty()) return launched(base::Fail(base::ErrorCode::kUnavailable, "{}", failure));
      launched(chaincode.MakeStream());
      if (registers) chaincode.Register(package_id);
    });
  }

  bool IsService(const std::string& /*package_id*/) const override { return is_service; }

  GivenChaincode chaincode;
  bool is_service = false;
  int launches = 0;
  std::string failure;
  bool registers = true;

 private:
  base::Executor& executor_;
};

class GivenMonitor final : public ChaincodeMonitor {
 public:
  void AskedLate(const Message& request) override { reports.push_back("late " + request.txid()); }
  bool ShouldReplace(const std::string& package_id, const std::string& transaction_id) override {
    reports.push_back(package_id + " stuck in " + transaction_id);
    return replaces;
  }

  bool replaces = true;
  std::vector<std::string> reports;
};

class ChaincodesTest : public ::testing::Test {
 protected:
  explicit ChaincodesTest(bool has_monitor = false)
      : chaincodes_(world_.environment(), launcher_, {.stream = {.monitor = has_monitor ? &monitor_ : nullptr}}) {}

  void Invoke(const std::string& transaction_id) {
    running_.push_back(chaincodes_.Execute(
        "basic:1", {.is_init = false, .channel = "ch", .transaction_id = transaction_id, .input = {}, .proposal = {}},
        [](const Request&, Responder respond) {
          respond("answer");
          return base::Handle();
        },
        [this](const base::Result<Message>& outcome) {
          outcomes_.push_back(outcome ? outcome->payload() : outcome.error().message);
        }));
  }

  ChaincodeWorld world_;
  GivenLauncher launcher_{world_.executor};
  GivenMonitor monitor_;
  Chaincodes chaincodes_;
  std::vector<base::Handle> running_;
  std::vector<std::string> outcomes_;
};

class MonitoredChaincodesTest : public ChaincodesTest {
 protected:
  MonitoredChaincodesTest() : ChaincodesTest(/*has_monitor=*/true) {
    Invoke("t1");
    world_.scheduler.RunFor(2s);
  }
};

TEST_F(MonitoredChaincodesTest, AProcessIsReplacedAtTheTimeoutAlsoIfTheCallerHasLeft) {
  running_.clear();
  world_.scheduler.RunFor(20s);
  Invoke("t2");
  EXPECT_EQ(launcher_.launches, 1);
  world_.scheduler.RunFor(11s);
  EXPECT_THAT(monitor_.reports, ElementsAre("basic:1 stuck in t1"));
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("its process is replaced")));
  world_.scheduler.RunFor(1h);
  EXPECT_EQ(launcher_.launches, 2);
  EXPECT_TRUE(chaincodes_.IsRunning("basic:1"));
}

TEST_F(MonitoredChaincodesTest, ASlowProcessStaysIfItEndsTheTransactionInTime) {
  running_.clear();
  launcher_.chaincode.Send(MessageOf(Message::PUT_STATE, "t1"));
  launcher_.chaincode.Send(MessageOf(Message::COMPLETED, "t1"));
  world_.scheduler.RunFor(1h);
  EXPECT_THAT(monitor_.reports, ElementsAre("late t1"));
  EXPECT_EQ(launcher_.launches, 1);
}

TEST_F(MonitoredChaincodesTest, AServiceAndADebuggedProcessStay) {
  launcher_.is_service = true;
  world_.scheduler.RunFor(1min);
  launcher_.is_service = monitor_.replaces = false;
  Invoke("t2");
  world_.scheduler.RunFor(1min);
  EXPECT_THAT(monitor_.reports, ElementsAre("basic:1 stuck in t2"));
  EXPECT_THAT(outcomes_, ::testing::Each(HasSubstr("timeout expired")));
  EXPECT_EQ(launcher_.launches, 1);
}

TEST_F(ChaincodesTest, OneLaunchServesAllWhoWait) {
  Invoke("t1");
  Invoke("t2");
  Invoke("t3");
  running_.pop_back();
  world_.scheduler.RunFor(2s);
  EXPECT_EQ(launcher_.launches, 1);
  EXPECT_EQ(launcher_.chaincode.heard.size(), 4U);  // of which two belong to the registration
  launcher_.chaincode.Send(MessageOf(Message::COMPLETED, "t1", "one"));
  launcher_.chaincode.Send(MessageOf(Message::COMPLETED, "t2", "two"));
  world_.Run();
  EXPECT_THAT(outcomes_, ElementsAre("one", "two"));
}

TEST_F(ChaincodesTest, ALaunchThatFailsIsTriedAgainByTheNext) {
  launcher_.failure = "connection refused";
  Invoke("t1");
  world_.scheduler.RunFor(2s);
  EXPECT_THAT(outcomes_, ElementsAre("could not launch chaincode basic:1: connection refused"));
  launcher_.failure.clear();
  Invoke("t2");
  world_.scheduler.RunFor(2s);
  EXPECT_EQ(launcher_.launches, 2);
  launcher_.chaincode.Send(MessageOf(Message::COMPLETED, "t2", "two"));
  world_.Run();
  EXPECT_EQ(outcomes_.back(), "two");
}

TEST_F(ChaincodesTest, ASilentOneIsGivenUp) {
  launcher_.registers = false;
  Invoke("t1");
  world_.scheduler.RunFor(301s);
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("timeout expired while starting chaincode basic:1")));
  EXPECT_FALSE(launcher_.chaincode.is_open());
}

TEST_F(ChaincodesTest, OneThatVanishesIsLaunchedAnew) {
  Invoke("t1");
  world_.scheduler.RunFor(2s);
  launcher_.chaincode.HangUp();
  world_.Run();
  EXPECT_THAT(outcomes_, ElementsAre("error sending: chaincode stream terminated"));
  Invoke("t2");
  world_.scheduler.RunFor(2s);
  EXPECT_EQ(launcher_.launches, 2);
  EXPECT_TRUE(launcher_.chaincode.is_open());
}

TEST_F(ChaincodesTest, KeptOnesAreLaunchedBeforehandAndOthersEndOnceTheyAreIdle) {
  chaincodes_.Keep({"basic:1"});
  world_.scheduler.RunFor(2s);
  EXPECT_TRUE(chaincodes_.IsRunning("basic:1"));
  Invoke("t1");
  world_.Run();
  EXPECT_EQ(launcher_.launches, 1);
  chaincodes_.Keep({});
  EXPECT_TRUE(chaincodes_.IsRunning("basic:1"));
  launcher_.chaincode.Send(MessageOf(Message::COMPLETED, "t1", "one"));
  world_.Run();
  EXPECT_THAT(outcomes_, ElementsAre("one"));
  EXPECT_FALSE(launcher_.chaincode.is_open());
}

TEST_F(ChaincodesTest, AnUnusedOneEndsWithAnInvocationThatIsGivenUp) {
  Invoke("t1");
  world_.scheduler.RunFor(2s);
  chaincodes_.Keep({});
  EXPECT_TRUE(launcher_.chaincode.is_open());
  running_.clear();
  world_.Run();
  EXPECT_FALSE(launcher_.chaincode.is_open());
}

TEST_F(ChaincodesTest, WhoComesDuringALaunchWaitsForIt) {
  chaincodes_.Keep({"basic:1"});
  Invoke("t1");
  world_.scheduler.RunFor(2s);
  EXPECT_EQ(launcher_.launches, 1);
  launcher_.chaincode.Send(MessageOf(Message::COMPLETED, "t1", "one"));
  world_.Run();
  EXPECT_THAT(outcomes_, ElementsAre("one"));
}

TEST_F(ChaincodesTest, AKeptOneThatIsNotThereYetIsLaunchedByItsFirstInvocation) {
  launcher_.failure = "connection refused";
  chaincodes_.Keep({"basic:1"});
  world_.scheduler.RunFor(24h);
  EXPECT_EQ(launcher_.launches, 1);
  launcher_.failure.clear();
  Invoke("t1");
  world_.scheduler.RunFor(2s);
  EXPECT_TRUE(chaincodes_.IsRunning("basic:1"));
}

TEST_F(ChaincodesTest, AnotherPackageIsNotTaken) {
  launcher_.registers = false;
  Invoke("t1");
  world_.scheduler.RunFor(2s);
  launcher_.chaincode.Register("other:1");
  world_.Run();
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("it is 'other:1', and 'basic:1' is wanted there")));
}

TEST_F(ChaincodesTest, OnlyAServiceMayRegisterWithItsLabel) {
  launcher_.registers = false;
  for (const bool is_service : {false, true}) {
    launcher_.is_service = is_service;
    Invoke(is_service ? "t2" : "t1");
    world_.scheduler.RunFor(2s);
    launcher_.chaincode.Register("basic");
    world_.Run();
    EXPECT_EQ(chaincodes_.IsRunning("basic:1"), is_service);
  }
}

TEST_F(ChaincodesTest, AServiceThatComesBackIsReachedWithoutAnInvocation) {
  launcher_.is_service = true;
  chaincodes_.Keep({"basic:1"});
  for (int outage = 1; outage <= 2; ++outage) {
    world_.scheduler.RunFor(1min);
    ASSERT_TRUE(chaincodes_.IsRunning("basic:1"));
    launcher_.failure = "connection refused";
    launcher_.launches = 0;
    launcher_.chaincode.HangUp();
    world_.scheduler.RunFor(1500ms);
    EXPECT_EQ(launcher_.launches, 1) << "each outage begins with a short pause";
    world_.scheduler.RunFor(1h);
    EXPECT_LT(launcher_.launches, 130);
    EXPECT_EQ(chaincodes_.FailureOf("basic:1"), "connection refused");
    EXPECT_THAT(world_.log.With("could not be launched"), SizeIs(outage));
    launcher_.failure.clear();
  }
  world_.scheduler.RunFor(1min);
  EXPECT_EQ(chaincodes_.FailureOf("basic:1"), "");
  EXPECT_EQ(world_.metrics.Snapshot().count("chaincode_launch_failures{chaincode=\"basic:1\"}"), 0U);
}

TEST_F(ChaincodesTest, AServiceThatIsNotKeptAnyMoreIsLeftAlone) {
  launcher_.is_service = true;
  launcher_.failure = "connection refused";
  chaincodes_.Keep({"basic:1"});
  world_.scheduler.RunFor(1500ms);
  chaincodes_.Keep({});
  world_.scheduler.RunFor(1h);
  EXPECT_EQ(launcher_.launches, 1);
}

TEST_F(ChaincodesTest, TheSameFailureIsLoggedOnceAndAnotherOneAgain) {
  for (const char* failure : {"connection refused", "connection refused", "no such host"}) {
    launcher_.failure = failure;
    Invoke("t");
    world_.scheduler.RunFor(2s);
  }
  EXPECT_THAT(outcomes_, SizeIs(3));
  EXPECT_THAT(world_.log.lines, ElementsAre(HasSubstr("connection refused"), HasSubstr("no such host")));
}

TEST_F(ChaincodesTest, RetainedOnesRunOnWhileThePackagesAreNamedAnew) {
  chaincodes_.Keep({"basic:1"});
  world_.scheduler.RunFor(2s);
  base::Handle retained = chaincodes_.Retain();
  chaincodes_.Keep({});
  chaincodes_.Keep({"basic:1"});
  retained = chaincodes_.Retain();
  chaincodes_.Keep({});
  world_.scheduler.RunFor(1min);
  EXPECT_TRUE(chaincodes_.IsRunning("basic:1"));
  EXPECT_EQ(launcher_.launches, 1);
  retained.Reset();
  EXPECT_FALSE(launcher_.chaincode.is_open());
}

// Each chaincode takes a second to start; one whose name begins with "hangs" never does.
class LaunchOrderTest : public ::testing::Test, public Launcher {
 protected:
  base::Handle Launch(const std::string& id, Launched launched) override {
    begun_.push_back(fmt::format("{} at {}", id, (world_.executor.Now() - start_) / 100ms));
    if (id.starts_with("hangs")) return {};
    return world_.executor.After(1s, [this, id, launched = std::move(launched)]() mutable {
      if (id.starts_with("fails")) return launched(base::Fail(base::ErrorCode::kUnavailable, "no"));
      GivenChaincode& chaincode = given_.try_emplace(id, world_.executor).first->second;
      launched(chaincode.MakeStream());
      chaincode.Register(id);
    });
  }

  ChaincodeWorld world_;
  const base::SteadyTime start_ = world_.executor.Now();
  std::vector<std::string> begun_;  // with the time in tenths of a second
  std::map<std::string, GivenChaincode> given_;
  Chaincodes chaincodes_{world_.environment(), *this};
};

TEST_F(LaunchOrderTest, TheInvokedOneComesAtOnceAndTheOthersOneAfterAnother) {
  chaincodes_.Keep({"a", "b", "c", "d"});
  world_.scheduler.RunFor(500ms);
  const base::Handle invoked = chaincodes_.Execute("d", {}, {}, [](const base::Result<Message>&) {});
  world_.scheduler.RunFor(10s);
  EXPECT_THAT(begun_, ElementsAre("a at 0", "d at 5", "b at 15", "c at 25"));
}

TEST_F(LaunchOrderTest, OnesThatHangOrFailDoNotStopTheOthers) {
  chaincodes_.Keep({"fails1", "fails2", "hangs1", "hangs2", "z"});
  world_.scheduler.RunFor(1min);
  EXPECT_THAT(begun_, ElementsAre("fails1 at 0", "fails2 at 10", "hangs1 at 20", "hangs2 at 70", "z at 120"));
}

TEST_F(LaunchOrderTest, OneThatIsDroppedWhileItWaitsIsNotLaunched) {
  chaincodes_.Keep({"a", "b", "c"});
  chaincodes_.Keep({"a", "c"});
  world_.scheduler.RunFor(1min);
  EXPECT_THAT(begun_, ElementsAre("a at 0", "c at 10"));
}

}  // namespace
}  // namespace grapevine::chaincode::testing
