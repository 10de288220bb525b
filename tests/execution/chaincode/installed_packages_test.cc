#include "chaincode/installed_packages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/archives.h"
#include "chaincode/definition.h"
#include "chaincode/given_stream.h"
#include "simulation/simulated_disk.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using namespace std::chrono_literals;

constexpr char kFolder[] = "lifecycle/chaincodes";

class InstalledPackagesTest : public ::testing::Test {
 protected:
  void Start() {
    packages_ = std::make_unique<InstalledPackages>(
        world_.environment(), disk_, kFolder, InstalledPackages::List(disk_, kFolder).value(),
        [this](const std::shared_ptr<const Package>&, Built built) {
          ++builds_;
          return world_.executor.After(1min, [this, built = std::move(built)]() mutable { built(build_); });
        });
  }
  // The package's id, or what is wrong.
  std::string Install(const std::string& package) {
    std::string result;
    const base::Handle installing = packages_->Install(
        base::Bytes(package), [&](const base::Result<std::string>& id) { result = id ? *id : id.error().message; });
    world_.scheduler.RunFor(2min);
    return result;
  }

  ChaincodeWorld world_;
  simulation::SimulatedDisk disk_;
  base::Result<void> build_;
  int builds_ = 0;
  std::unique_ptr<InstalledPackages> packages_;
  const std::string package_ = MakePackage("basic_1.0", "{}");
  const std::string id_ = PackageId("basic_1.0", package_);
};

TEST_F(InstalledPackagesTest, OutliveTheProcess) {
  Start();
  EXPECT_EQ(Install(package_), id_);
  EXPECT_THAT(Install(package_), HasSubstr("already successfully installed"));
  Start();
  EXPECT_EQ(packages_->list()->labels(), (std::map<std::string, std::string>{{id_, "basic_1.0"}}));
  EXPECT_EQ(*packages_->list()->FindByHash(HashOfPackageValue(id_)), id_);
  EXPECT_EQ(packages_->list()->FindByHash(HashOfPackageValue("basic_1.0:00")), nullptr);
  std::string read;
  const base::Handle reading = packages_->Read(id_, [&](base::Result<std::string> bytes) { read = bytes.value(); });
  world_.Run();
  EXPECT_EQ(read, package_);
}

TEST_F(InstalledPackagesTest, WhatCannotRunIsNotInstalled) {
  Start();
  build_ = base::Fail(base::ErrorCode::kInvalid, "docker build is disabled");
  EXPECT_EQ(Install(package_), "could not build chaincode: docker build is disabled");
  EXPECT_THAT(Install("text"), HasSubstr("could not parse as a chaincode install package"));
  Start();
  EXPECT_TRUE(packages_->list()->labels().empty());
}

TEST_F(InstalledPackagesTest, TwoWhoInstallTheSameBuildItOnce) {
  Start();
  std::vector<std::string> results;
  std::vector<base::Handle> installing;
  for (int i = 0; i < 2; ++i) {
    installing.push_back(packages_->Install(base::Bytes(package_), [&](const base::Result<std::string>& id) {
      results.push_back(id ? *id : id.error().message);
    }));
  }
  world_.scheduler.RunFor(2min);
  EXPECT_THAT(results, ElementsAre(id_, HasSubstr("already successfully installed")));
  EXPECT_EQ(builds_, 1);
}

TEST_F(InstalledPackagesTest, ASlowBuildHoldsUpNoOtherPackageUntilFourAreAtWork) {
  Start();
  std::vector<base::Handle> installing;
  for (const char* label : {"a", "a", "b", "c", "d", "e"}) {
    const std::string package = label[0] == 'a' ? package_ : MakePackage(label, "{}");
    installing.push_back(packages_->Install(base::Bytes(package), [](const base::Result<std::string>& /*id*/) {}));
  }
  world_.scheduler.RunFor(90s);
  EXPECT_EQ(packages_->list()->labels().size(), 4u);
  world_.scheduler.RunFor(1min);
  EXPECT_EQ(packages_->list()->labels().size(), 5u);
  EXPECT_EQ(builds_, 5);
}

TEST_F(InstalledPackagesTest, ACrashLeavesTheWholePackageOrNone) {
  for (std::uint64_t operation = 1;; ++operation) {
    packages_.reset();
    disk_.Restart(simulation::Unsynced::kKept, world_.random);
    if (!InstalledPackages::List(disk_, kFolder).value().labels().empty()) {
      ASSERT_TRUE(disk_.Remove(std::string(kFolder) + "/" + disk_.List(kFolder).value()[0]));
    }
    Start();
    disk_.CrashAt(disk_.operations() + operation);
    Install(package_);
    const bool crashed = disk_.crashed();
    disk_.Restart(simulation::Unsynced::kScrambled, world_.random);
    Start();
    const bool is_there = !packages_->list()->labels().empty();
    ASSERT_TRUE(crashed || is_there);
    if (is_there) {
      std::string read;
      const base::Handle reading = packages_->Read(id_, [&](const base::Result<std::string>& bytes) { read = *bytes; });
      world_.Run();
      ASSERT_EQ(read, package_) << "after a crash in operation " << operation;
    }
    if (!crashed) break;
  }
}

TEST_F(InstalledPackagesTest, ADamagedFileIsNamedAndCanBeInstalledAgain) {
  Start();
  Install(package_);
  const std::string path = std::string(kFolder) + "/" + disk_.List(kFolder).value()[0];
  const auto read = [&] {
    std::string result;
    const base::Handle reading = packages_->Read(
        id_, [&](const base::Result<std::string>& bytes) { result = bytes ? *bytes : bytes.error().message; });
    world_.Run();
    return result;
  };
  for (const std::size_t left : {std::size_t{0}, package_.size() - 1}) {
    ASSERT_TRUE(disk_.OpenForAppend(path).value()->Truncate(left));
    Start();
    EXPECT_THAT(read(), HasSubstr("'" + path + "' is damaged"));
    EXPECT_EQ(Install(package_), id_);
    EXPECT_EQ(read(), package_);
  }
}

}  // namespace
}  // namespace grapevine::chaincode::testing
