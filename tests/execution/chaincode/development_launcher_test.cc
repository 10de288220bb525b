#include "chaincode/development_launcher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/archives.h"
#include "chaincode/chaincodes.h"
#include "chaincode/definition.h"
#include "chaincode/given_server.h"
#include "chaincode/given_stream.h"
#include "simulation/simulated_disk.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using namespace std::chrono_literals;

constexpr char kDeveloped[] = "basic:1.0";

// Only notes what it shall launch.
class NotingLauncher final : public Launcher {
 public:
  base::Handle Launch(const std::string& package_id, Launched) override {
    launched.push_back(package_id);
    return {};
  }
  std::vector<std::string> launched;
};

class DevelopmentLauncherTest : public ::testing::Test {
 protected:
  void Connect(GivenChaincode& chaincode, const std::string& package_id = kDeveloped) {
    server_.Connect(chaincode);
    chaincode.Register(package_id);
    world_.Run();
  }
  // What became of it: the answer, or the error.
  std::string Invoke(GivenChaincode& chaincode, const std::string& package_id = kDeveloped) {
    std::string outcome;
    const base::Handle running = chaincodes_.Execute(
        package_id, {.is_init = false, .channel = "ch", .transaction_id = "t", .input = {}, .proposal = {}}, {},
        [&](const base::Result<Message>& ended) { outcome = ended ? ended->payload() : ended.error().message; });
    world_.Run();
    chaincode.Send(MessageOf(Message::COMPLETED, "t", "answer"));
    world_.Run();
    return outcome;
  }

  ChaincodeWorld world_;
  simulation::SimulatedDisk disk_;
  GivenServer server_;
  GivenChaincode first_{world_.executor};
  GivenChaincode second_{world_.executor};
  GivenChaincode third_{world_.executor};
  Registrations registrations_{world_.environment(), server_};
  InstalledPackages packages_{world_.environment(), disk_, "packages", PackageList().InDevelopment(), {}};
  NotingLauncher installed_;
  DevelopmentLauncher launcher_{
      world_.environment(),
      {.registrations = registrations_, .packages = packages_, .installed = installed_, .address = "peer:7052"}};
  Chaincodes chaincodes_{world_.environment(), launcher_};
};

TEST_F(DevelopmentLauncherTest, AChaincodeMayComeLongBeforeItIsDefined) {
  chaincodes_.Keep({});
  Connect(first_);
  world_.scheduler.RunFor(24h);
  EXPECT_TRUE(first_.is_open());
  chaincodes_.Keep({kDeveloped});
  world_.Run();
  EXPECT_TRUE(chaincodes_.IsRunning(kDeveloped));
  EXPECT_EQ(Invoke(first_), "answer");
}

TEST_F(DevelopmentLauncherTest, OneThatIsEndedFailsAtOnceUntilItIsStartedAgain) {
  chaincodes_.Keep({kDeveloped});
  world_.Run();
  EXPECT_THAT(chaincodes_.FailureOf(kDeveloped),
              AllOf(HasSubstr("CORE_CHAINCODE_ID_NAME=basic:1.0"), HasSubstr("peer:7052")));
  Connect(first_);
  EXPECT_TRUE(chaincodes_.IsRunning(kDeveloped));
  EXPECT_EQ(chaincodes_.FailureOf(kDeveloped), "");
  first_.HangUp();
  world_.Run();
  EXPECT_THAT(Invoke(second_), HasSubstr("it has not been started"));
  Connect(third_);
  EXPECT_EQ(Invoke(third_), "answer");
}

TEST_F(DevelopmentLauncherTest, OneThatGoesBeforeItIsUsedIsForgotten) {
  Connect(first_);
  first_.HangUp();
  world_.Run();
  EXPECT_FALSE(first_.is_open());
  Connect(second_);
  EXPECT_EQ(Invoke(second_), "answer");
}

TEST_F(DevelopmentLauncherTest, TheSecondWithTheSameIdHearsOfTheFirst) {
  Connect(first_);
  Connect(second_);
  EXPECT_THAT(second_.refusal, HasSubstr("another chaincode is connected as 'basic:1.0'"));
  EXPECT_EQ(Invoke(first_), "answer");
  Connect(third_);
  EXPECT_THAT(third_.refusal, HasSubstr("end that one first"));
}

TEST_F(DevelopmentLauncherTest, AnInstalledPackageIsLaunchedUnlessItsDeveloperHasStartedIt) {
  const std::string package = MakePackage("basic_1.0", "{}");
  const std::string id = PackageId("basic_1.0", package);
  const base::Handle installing = packages_.Install(base::Bytes(package), [](const base::Result<std::string>&) {});
  world_.scheduler.RunFor(1s);
  const PackageList& list = *packages_.list();
  EXPECT_EQ(list.Find(HashOfPackageValue(id), "basic", "1.0"), id);
  EXPECT_EQ(list.Find(HashOfPackageValue(""), "basic", "1.0"), kDeveloped);
  EXPECT_EQ(list.Find(std::nullopt, "basic", "1.0"), kDeveloped);
  EXPECT_EQ(PackageList(list.labels()).Find(std::nullopt, "basic", "1.0"), std::nullopt);
  Connect(first_, id);
  EXPECT_EQ(Invoke(first_, id), "answer");
  EXPECT_THAT(installed_.launched, ElementsAre());
  first_.HangUp();
  world_.Run();
  Invoke(second_, id);
  EXPECT_THAT(installed_.launched, ElementsAre(id));
}

}  // namespace
}  // namespace grapevine::chaincode::testing
