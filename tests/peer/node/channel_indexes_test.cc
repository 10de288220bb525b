// The indexes that a channel keeps are those of the packages that are executed there.
#include "node/channel_indexes.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "chaincode/archives.h"
#include "follower/follower_world.h"
#include "follower/index_cursor.h"

namespace grapevine::node {
namespace {

class ChannelIndexesTest : public ::testing::Test {
 protected:
  ChannelIndexesTest() {
    world_.config.database = state::StateDatabase::kCouchDb;
    world_.Start();
    world_.Commit(5);
    world_.Run();
    packages_ = std::make_unique<chaincode::InstalledPackages>(world_.environment(), world_.disk, "packages",
                                                               chaincode::PackageList(), nullptr);
    indexes_ = std::make_unique<ChannelIndexes>(world_.environment(), *packages_, *world_.follower, nullptr);
  }

  // Installs a package with an index on `owner`, and returns its id.
  std::string Install() {
    using chaincode::testing::MakeArchive;
    const std::string code = MakeArchive(
        {{.name = "META-INF/statedb/couchdb/indexes/owner.json", .content = R"({"index":{"fields":["owner"]}})"}});
    std::string id;
    const base::Handle installing = packages_->Install(
        base::Bytes(MakeArchive({{.name = "metadata.json", .content = R"({"type":"ccaas","label":"assets"})"},
                                 {.name = "code.tar.gz", .content = code}})),
        [&](const base::Result<std::string>& installed) { id = installed.value(); });
    EXPECT_TRUE(world_.scheduler.RunUntil([&] { return !id.empty(); }, std::chrono::seconds(1)));
    return id;
  }

  bool HasIndex() const {
    const auto state = world_.follower->blocks().Freeze().value();
    return !!follower::IndexCursor::Open(*state, "assets", {.columns = {"owner"}, .first = "", .end = "\xff"}).value();
  }

  follower::testing::FollowerWorld world_{"policies"};
  std::unique_ptr<chaincode::InstalledPackages> packages_;
  std::unique_ptr<ChannelIndexes> indexes_;
};

TEST_F(ChannelIndexesTest, AChaincodeHasItsIndexesForAsLongAsItIsExecuted) {
  indexes_->SetPackages({{"assets", Install()}});
  world_.Run();
  EXPECT_TRUE(HasIndex());
  indexes_->SetPackages({});
  world_.Run();
  EXPECT_FALSE(HasIndex());
}

TEST_F(ChannelIndexesTest, ADamagedPackageGetsItsIndexesOnceItIsInstalledAgain) {
  const std::string id = Install();
  const std::string path = "packages/" + world_.disk.List("packages").value().at(0);
  world_.disk.OpenForAppend(path).value()->Append("damage").value();
  indexes_->SetPackages({{"assets", id}});
  world_.scheduler.RunFor(std::chrono::minutes(5));
  EXPECT_FALSE(HasIndex());
  EXPECT_EQ(Install(), id);
  world_.scheduler.RunFor(std::chrono::minutes(2));
  EXPECT_TRUE(HasIndex());
}

}  // namespace
}  // namespace grapevine::node
