// A node goes on with what a Fabric peer has left: tests/data/fabric-folder is the data folder of one.
#include "runtime/storage/fabric_import.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "runtime/peer_world.h"
#include "support/paths.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

constexpr std::uint64_t kHeight = 8;
constexpr std::uint64_t kImportedSets = 14;
constexpr const char* kPackage = "labcc_1.ba3c2e660f9536ff861d4a1377a5cd5ef4d474e5aac04e344351bd9275534cc0.tar.gz";

class FabricImportTest : public ::testing::Test {
 protected:
  FabricImportTest() { fs::copy(testing::TestData() / "fabric-folder", from_, fs::copy_options::recursive); }

  base::Result<FabricImport> Import() {
    return ImportFabricFolder(world_.files, from_.string(), to_.string(), "Org1MSP");
  }
  std::string ErrorOfImport() {
    const auto done = Import();
    return done ? "" : done.error().message;
  }
  // All files of the Fabric peer, with their content.
  std::map<std::string, std::string> Original() const {
    std::map<std::string, std::string> files;
    for (const auto& entry : fs::recursive_directory_iterator(from_)) {
      std::ifstream file(entry.path(), std::ios::binary);
      files[entry.path().string()] = entry.is_directory() ? "" : std::string(std::istreambuf_iterator<char>(file), {});
    }
    return files;
  }

  test::PeerWorld world_;
  const fs::path from_ = world_.folder / "fabric";
  const fs::path to_ = world_.folder / "data";
};

TEST_F(FabricImportTest, TheNodeHasBlocksPrivateDataAndPackagesOfThePeer) {
  const auto original = Original();
  const auto done = Import();
  ASSERT_TRUE(done) << done.error().message;
  ASSERT_EQ(done->ledgers.size(), 1U);
  EXPECT_EQ(done->ledgers[0].channel, "mychannel");
  EXPECT_EQ(done->ledgers[0].left_out, "");
  EXPECT_EQ(done->ledgers[0].height, kHeight);
  EXPECT_EQ(done->ledgers[0].private_sets, kImportedSets);
  EXPECT_EQ(done->packages, std::vector<std::string>{kPackage});
  EXPECT_TRUE(fs::exists(to_ / "lifecycle/chaincodes" / kPackage));

  const auto peer = world_.Start(world_.Options(0, 0, "data"));
  ASSERT_NE(peer, nullptr);
  const auto& data = *peer->node()->FindChannel("mychannel")->private_data();
  ASSERT_TRUE(
      world_.loop.RunUntil([&] { return data.gathered_to() == kHeight && data.use().sets == 0; }, test::kDeadline));
  std::uint64_t held = 0;
  for (const auto& [collection, use] : data.collections()) held += use.held;
  EXPECT_EQ(held, kImportedSets);
  EXPECT_EQ(data.health().missing(), 0U);
  EXPECT_EQ(Original(), original);
}

TEST_F(FabricImportTest, AChannelThatIsHereStaysAsItIs) {
  ASSERT_EQ(ErrorOfImport(), "");
  const auto again = Import();
  ASSERT_TRUE(again);
  EXPECT_EQ(again->ledgers[0].left_out, "it is here already");
  EXPECT_TRUE(again->packages.empty());
}

TEST_F(FabricImportTest, AChannelThatBeginsWithASnapshotIsLeftOut) {
  std::ofstream(from_ / "ledgersData/chains/chains/mychannel/bootstrappingSnapshot.info") << "x";
  for (const char* block : {"5", "12"}) fs::create_directories(from_ / "snapshots/completed/mychannel" / block);
  const auto done = Import();
  ASSERT_TRUE(done);
  EXPECT_THAT(done->ledgers[0].left_out,
              HasSubstr("channel join --snapshot " + (from_ / "snapshots/completed/mychannel/12").string()));
  EXPECT_FALSE(fs::exists(to_ / "ledgersData/chains/chains/mychannel"));
}

TEST_F(FabricImportTest, NothingIsTakenFromAPeerThatRuns) {
  const int lock = open((from_ / "ledgersData/fileLock/LOCK").c_str(), O_RDWR | O_CLOEXEC);
  ASSERT_EQ(flock(lock, LOCK_EX | LOCK_NB), 0);
  EXPECT_THAT(ErrorOfImport(), HasSubstr("is running: stop it first"));
  close(lock);
  EXPECT_EQ(ErrorOfImport(), "");
}

TEST_F(FabricImportTest, ADamagedFolderLeavesNoHalfOfAChannel) {
  fs::resize_file(from_ / "ledgersData/chains/chains/mychannel/blockfile_000000", 1000);
  EXPECT_THAT(ErrorOfImport(), HasSubstr("which has private data"));
  EXPECT_FALSE(fs::exists(to_ / "ledgersData/chains/chains/mychannel"));
  fs::remove_all(from_ / "ledgersData");
  EXPECT_THAT(ErrorOfImport(), HasSubstr("is not the data folder of a Fabric peer"));
}

}  // namespace
}  // namespace grapevine::runtime
