// The indexes that a channel keeps are those of the packages that are executed there.
#include "node/applications/channel_indexes.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "chaincode/archives.h"
#include "committer/committer_world.h"
#include "committer/index_cursor.h"

namespace grapevine::node {
namespace {

class ChannelIndexesTest : public ::testing::Test {
 protected:
  ChannelIndexesTest() {
    world_.config.database = state::StateDatabase::kCouchDb;
    Restart();
    world_.Commit(5);
    world_.Run();
  }

  void Restart() {
    indexes_.reset();
    packages_.reset();
    world_.Start();
    packages_ = std::make_unique<chaincode::InstalledPackages>(
        world_.environment(), world_.disk, "packages",
        chaincode::InstalledPackages::List(world_.disk, "packages").value(), nullptr);
    indexes_ = std::make_unique<ChannelIndexes>(world_.environment(), *packages_, *world_.committer, nullptr);
  }

  // Installs a package with an index on a field, and returns its id.
  std::string Install(const std::string& field = "owner", const std::string& label = "assets") {
    using chaincode::testing::MakeArchive;
    const std::string code = MakeArchive({{.name = "META-INF/statedb/couchdb/indexes/owner.json",
                                           .content = R"({"index":{"fields":[")" + field + R"("]}})"}});
    std::string id;
    const base::Handle installing = packages_->Install(
        base::Bytes(MakeArchive({{.name = "metadata.json", .content = R"({"type":"ccaas","label":")" + label + R"("})"},
                                 {.name = "code.tar.gz", .content = code}})),
        [&](const base::Result<std::string>& installed) { id = installed.value(); });
    EXPECT_TRUE(world_.scheduler.RunUntil([&] { return !id.empty(); }, std::chrono::seconds(1)));
    return id;
  }

  void Use(const ChaincodePackages& packages) {
    indexes_->SetPackages({{"assets", packages}});
    world_.scheduler.RunFor(std::chrono::minutes(5));
  }

  bool HasIndex(const std::string& field = "owner") const {
    const auto state = world_.committer->blocks().Freeze().value();
    return !!committer::IndexCursor::Open(*state, "assets", {.columns = {field}, .first = "", .end = "\xff"}).value();
  }

  committer::testing::CommitterWorld world_{"policies"};
  std::unique_ptr<chaincode::InstalledPackages> packages_;
  std::unique_ptr<ChannelIndexes> indexes_;
};

TEST_F(ChannelIndexesTest, IndexesWaitForALatePackageAcrossARestart) {
  Use({.executed = Install()});
  Use({});
  Restart();
  Use({});
  EXPECT_TRUE(HasIndex());
  Use({.executed = Install("owner", "second")});
  EXPECT_TRUE(HasIndex());
  EXPECT_EQ(world_.log.With("is being built").size(), 1U);
}

TEST_F(ChannelIndexesTest, AnApprovedPackageGetsItsIndexesBeforeItIsExecuted) {
  const std::string next = Install("size");
  Use({.executed = Install(), .next = next});
  EXPECT_TRUE(HasIndex() && HasIndex("size"));
  EXPECT_EQ(indexes_->Find("assets")->at("").at(0).columns.at(0), "owner");
  Use({.executed = next});
  EXPECT_TRUE(!HasIndex() && HasIndex("size"));
  EXPECT_EQ(world_.log.With("is being built").size(), 2U);
}

TEST_F(ChannelIndexesTest, APackageThatCannotBeReadRemovesNoIndex) {
  const std::string id = Install("size");
  const std::string path = "packages/" + world_.disk.List("packages").value().at(0);
  Use({.executed = Install()});
  world_.disk.Rename(path, "packages/away").value();
  Use({.executed = id});
  EXPECT_TRUE(HasIndex());
  world_.disk.Rename("packages/away", path).value();
  world_.scheduler.RunFor(std::chrono::minutes(2));
  EXPECT_TRUE(!HasIndex() && HasIndex("size"));
}

TEST_F(ChannelIndexesTest, ADamagedPackageGetsItsIndexesOnceItIsInstalledAgain) {
  const std::string id = Install();
  const std::string path = "packages/" + world_.disk.List("packages").value().at(0);
  world_.disk.OpenForAppend(path).value()->Append("damage").value();
  indexes_->SetPackages({{"assets", {.executed = id}}});
  world_.scheduler.RunFor(std::chrono::minutes(5));
  EXPECT_FALSE(HasIndex());
  EXPECT_EQ(Install(), id);
  world_.scheduler.RunFor(std::chrono::minutes(2));
  EXPECT_TRUE(HasIndex());
}

}  // namespace
}  // namespace grapevine::node
