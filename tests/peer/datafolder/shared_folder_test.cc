// A node and a Fabric peer use one data folder in turns: tests/data/fabric-folder is that of a Fabric peer. That Fabric
// peers go on with what they are given is shown by the case `turns` of tests/interop.
#include "datafolder/takeover/shared_folder.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "database/leveldb_index.h"
#include "datafolder/data_folder_check.h"
#include "datafolder/folder_rights.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_transient_store.h"
#include "ledger/chain_start.h"
#include "os/read_file.h"
#include "peer/transient_store.pb.h"
#include "runtime/configuration_file.h"
#include "runtime/fabric_erasure_watch.h"
#include "runtime/peer_world.h"
#include "support/paths.h"
#include "support/private_sets.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::StartsWith;

class SharedFolderTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kBlocks = 8;
  static constexpr std::uint64_t kHeldSets = 14;

  SharedFolderTest() { fs::copy(testing::TestData() / "fabric-folder", folder_, fs::copy_options::recursive); }

  base::Result<std::unique_ptr<datafolder::SharedFolder>> TakeOver() {
    return datafolder::SharedFolder::TakeOver(world_.files, folder_.string(), "Org1MSP",
                                              base::Logger(&world_.log, "node"));
  }
  // Runs the node until it has validated all blocks, and returns how many private sets it holds and how many wait.
  std::pair<std::uint64_t, std::uint64_t> RunNode(datafolder::SharedFolder* attached = nullptr) {
    RealPeerOptions options = world_.Options(0, 0, datafolder::OwnPartOf("shared"));
    if (attached != nullptr) attached->Attach(options.hooks);
    const auto peer = world_.Start(std::move(options));
    const auto& data = *peer->FindChannel("mychannel")->private_data();
    EXPECT_TRUE(world_.AdvanceUntil([&] { return data.gathered_to() == kBlocks; }));
    std::uint64_t held = 0;
    for (const auto& [collection, use] : data.collections()) held += use.held;
    return {held, data.use().sets};
  }
  // A turn of a program that leaves it to GiveBack to copy the private data.
  std::pair<std::uint64_t, std::uint64_t> Turn() {
    const auto shared = TakeOver().value();
    const auto sets = RunNode();
    EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
    EXPECT_TRUE(shared->GiveBack());
    return sets;
  }
  // Leaves the folder as if the node had joined the channel, and no Fabric peer had ever run there.
  void ForgetFabricPeer() {
    ASSERT_TRUE(TakeOver());
    fs::remove_all(folder_ / "ledgersData");
  }
  std::vector<datafolder::FabricLedger> FabricLedgers() {
    const fs::path scratch = world_.folder / "scratch";
    fs::remove_all(scratch);
    return datafolder::FabricFolder::Open(world_.files, folder_.string(), scratch.string()).value()->Ledgers().value();
  }
  std::unique_ptr<LevelDbIndex> OpenTransientStore() { return LevelDbIndex::Open(folder_ / "transientstore").value(); }
  std::map<std::string, std::string> TransientEntries(char kind) {
    std::map<std::string, std::string> entries;
    EXPECT_TRUE(OpenTransientStore()->Scan(std::string("mychannel") + '\0' + kind,
                                           [&](auto key, auto value) { return entries.emplace(key, value).second; }));
    return entries;
  }

  test::PeerWorld world_;
  const fs::path folder_ = world_.folder / "shared";
};

TEST_F(SharedFolderTest, AFabricPeerThatHasEverythingIsGivenNothing) {
  for (int turn = 0; turn < 2; ++turn) {
    EXPECT_EQ(Turn(), std::pair(kHeldSets, 0UL));
    EXPECT_TRUE(TransientEntries('P').empty());
    EXPECT_EQ(FabricLedgers().at(0).height, kBlocks);
  }
  EXPECT_TRUE(
      fs::equivalent(folder_ / "lifecycle/chaincodes", datafolder::OwnPartOf(folder_) + "/lifecycle/chaincodes"));
}

TEST_F(SharedFolderTest, AFabricPeerGetsTheChannelAndThePrivateDataThatItLacks) {
  ForgetFabricPeer();
  for (int turn = 0; turn < 2; ++turn) {
    EXPECT_EQ(Turn(), std::pair(kHeldSets, 0UL)) << "what the node has given does not come back";
    const std::vector<datafolder::FabricLedger> ledgers = FabricLedgers();
    ASSERT_EQ(ledgers.size(), 1U);
    EXPECT_TRUE(fs::exists(folder_ / "ledgersData/fileLock/CURRENT"));
    EXPECT_EQ(std::tie(ledgers[0].channel, ledgers[0].obstacle, ledgers[0].height), std::tuple("mychannel", "", 1U));
    for (const char kind : {'P', 'T', 'H'}) EXPECT_EQ(TransientEntries(kind).size(), kHeldSets) << kind;
  }
}

TEST_F(SharedFolderTest, ANodeThatIsKilledHasGivenEverythingBack) {
  ForgetFabricPeer();
  RunNode(TakeOver().value().get());
  EXPECT_EQ(FabricLedgers().at(0).height, 1U);
  EXPECT_EQ(TransientEntries('P').size(), kHeldSets);
}

TEST_F(SharedFolderTest, AChannelIsGivenBackWhenItIsJoined) {
  fs::remove_all(folder_);
  const auto shared = TakeOver().value();
  RealPeerOptions options = world_.Options(0, 0, datafolder::OwnPartOf("shared"));
  shared->Attach(options.hooks);
  const auto peer = world_.Start(std::move(options));
  ASSERT_EQ(world_.Join(*peer, world_.blocks.genesis()), "mychannel");
  EXPECT_EQ(FabricLedgers().at(0).channel, "mychannel");
  EXPECT_TRUE(shared->GiveBack());
}

TEST_F(SharedFolderTest, APausedChannelIsGivenBack) {
  Turn();
  ASSERT_TRUE(datafolder::DataFolder::Open(world_.files, datafolder::OwnPartOf(folder_)).value()->Pause("mychannel"));
  fs::remove_all(folder_ / "ledgersData");
  ASSERT_TRUE(TakeOver());
  EXPECT_EQ(FabricLedgers().at(0).height, 1U);
  EXPECT_EQ(TransientEntries('P').size(), kHeldSets);
  std::vector<std::string> warnings;
  ASSERT_EQ(datafolder::SharedFolder::Unjoin(world_.files, folder_, "mychannel", warnings), true);
  for (const char kind : {'G', 'P', 'T', 'H'}) EXPECT_EQ(TransientEntries(kind).size(), 0U) << kind;
}

TEST_F(SharedFolderTest, AChannelThatCannotBeGivenBackIsNamedAtTheStartAndFailsTheStop) {
  Turn();
  ASSERT_EQ(datafolder::UnjoinFabricPeer(folder_, "mychannel"), true);
  const auto shared = TakeOver().value();
  EXPECT_THAT(world_.log.lines.back(), HasSubstr("mychannel: a Fabric peer cannot go on with this folder"));
  EXPECT_THAT(shared->GiveBack().error().message, HasSubstr("would not find everything of channel mychannel"));
}

TEST_F(SharedFolderTest, BlocksThatTheFabricPeerDoesNotListAreNotOverwritten) {
  ASSERT_TRUE(TakeOver());
  fs::remove_all(folder_ / "ledgersData/ledgerProvider");
  const fs::path blocks = folder_ / "ledgersData/chains/chains/mychannel/blockfile_000000";
  const auto size = fs::file_size(blocks);
  EXPECT_FALSE(TakeOver().value()->GiveBack());
  EXPECT_THAT(world_.log.lines.back(), HasSubstr("has blocks that it does not list"));
  EXPECT_EQ(fs::file_size(blocks), size);
}

TEST_F(SharedFolderTest, WhatIsEndorsedAndNotCommittedGoesBothWays) {
  base::IndexBatch batch;
  transientstore::TxPvtReadWriteSetWithConfigInfo entry;
  auto& chaincode = *entry.mutable_pvt_rwset()->add_ns_pvt_rwset();
  chaincode.set_namespace_(testing::kChaincode);
  chaincode.add_collection_pvt_rwset()->set_collection_name(testing::kCollection);
  chaincode.mutable_collection_pvt_rwset(0)->set_rwset(testing::PrivateSet("42"));
  (*entry.mutable_collection_configs())[testing::kChaincode].ParseFromString(
      testing::ConfigsFor({"Org1MSP"}, testing::kCollection));
  entry.set_endorsed_at(kBlocks);
  using std::string_literals::operator""s;
  batch.Put("mychannel\0P\0tx\0uuid\0\1\10"s, '\0' + entry.SerializeAsString());
  batch.Put("mychannel\0P\0damaged\0uuid\0\1\10"s, "\0\xff"s);
  for (const char* tx_id : {"tx", "damaged"}) batch.Put("mychannel\0T\0"s + tx_id + "\0uuid\0\1\10"s, "");
  ASSERT_TRUE(OpenTransientStore()->Write(batch, false));
  for (int turn = 0; turn < 3; ++turn) {
    if (turn == 2) fs::remove_all(datafolder::OwnPartOf(folder_));  // The operator begins the take-over afresh.
    EXPECT_EQ(Turn(), std::pair(kHeldSets, 1UL));
    EXPECT_THAT(TransientEntries('P'),
                ElementsAre(Pair(StartsWith("mychannel\0P\0tx\0grapevine-"s), '\0' + entry.SerializeAsString())));
  }
}

TEST_F(SharedFolderTest, PrivateDataThatTheFabricPeerHasGotMeanwhileIsTakenOver) {
  ASSERT_TRUE(TakeOver());
  fs::remove_all(datafolder::OwnPartOf(folder_) + "/grapevine/private_data");
  EXPECT_EQ(Turn(), std::pair(kHeldSets, 0UL));
}

TEST_F(SharedFolderTest, AChannelThatWasUnjoinedDoesNotComeBack) {
  EXPECT_EQ(datafolder::UnjoinFabricPeer(folder_, "other"), false);
  EXPECT_EQ(datafolder::UnjoinFabricPeer(folder_, "mychannel"), true);
  EXPECT_EQ(datafolder::UnjoinFabricPeer(folder_, "mychannel"), false);
  ASSERT_TRUE(TakeOver());
  EXPECT_FALSE(fs::exists(datafolder::OwnPartOf(folder_) + "/ledgersData/chains/chains/mychannel"));
  EXPECT_THAT(world_.log.lines, ElementsAre());
}

TEST_F(SharedFolderTest, AChannelThatIsLeftOutIsNamedAndKeepsItsPrivateData) {
  std::ofstream(folder_ / "ledgersData/chains/chains/mychannel/bootstrappingSnapshot.info") << "x";
  using std::string_literals::operator""s;
  const std::string fabrics = "mychannel\0T\0tx\0uuid\0\1\10"s;
  base::IndexBatch batch;
  batch.Put(fabrics, "");
  ASSERT_TRUE(OpenTransientStore()->Write(batch, false));
  ASSERT_TRUE(TakeOver());
  EXPECT_THAT(world_.log.lines, ElementsAre(HasSubstr("mychannel: not taken over from the Fabric peer: it begins")));
  EXPECT_THAT(TransientEntries('T'), ElementsAre(std::pair(fabrics, "")));
}

TEST_F(SharedFolderTest, TheFirstStartWithoutTheNodesPartImportsTheCopiedSets) {
  ForgetFabricPeer();
  Turn();
  const fs::path blocks = "ledgersData/chains/chains/mychannel/blockfile_000000";
  fs::remove_all(datafolder::OwnPartOf(folder_));
  // The node takes these blocks over, instead of fetching them.
  fs::copy_file(testing::TestData() / "fabric-folder" / blocks, folder_ / blocks, fs::copy_options::overwrite_existing);
  EXPECT_EQ(Turn(), std::pair(kHeldSets, 0UL));
}

TEST_F(SharedFolderTest, ALedgerThatBeginsLaterKeepsWhatTheFabricPeerNeeds) {
  ForgetFabricPeer();
  Turn();
  const std::string blocks = datafolder::ChainsFolder(datafolder::OwnPartOf(folder_)) + "/mychannel";
  fs::remove(blocks + "/blockfile_000000");
  ASSERT_TRUE(ledger::WriteChainStart(world_.files, blocks, {kBlocks, std::string(32, 'h')}));
  EXPECT_TRUE(TakeOver().value()->GiveBack());
  EXPECT_EQ(TransientEntries('P').size(), kHeldSets);
  fs::remove_all(folder_ / "transientstore");
  EXPECT_FALSE(TakeOver().value()->GiveBack());
  EXPECT_THAT(world_.log.lines.back(), HasSubstr("precedes this peer's snapshot"));
  fs::remove_all(folder_ / "ledgersData/pvtdataStore");
  EXPECT_THAT(TakeOver().value()->GiveBack().error().message, HasSubstr("Keep its `ledgersData`"));
}

TEST_F(SharedFolderTest, UnjoiningErasesTheChannelFromTheFabricPeersFilesOrSaysWhereItStays) {
  using std::string_literals::operator""s;
  const std::string secret = "Zq8-w3Xv_0pLk7Tn";
  const auto open = [&](const char* name) { return LevelDbIndex::Open(folder_ / "ledgersData" / name).value(); };
  const auto databases = {"pvtdataStore", "stateLeveldb", "couchdbRedoLogs"};
  for (const char* name : databases) {
    ASSERT_TRUE(open(name)->Write({{{"mychannel\0key"s, secret}, {"mychannel2\0key"s, "kept"}}}, true));
  }
  std::vector<std::string> warnings;
  ASSERT_EQ(datafolder::SharedFolder::Unjoin(world_.files, folder_, "mychannel", warnings), true);
  for (const auto& file : fs::recursive_directory_iterator(folder_)) {
    EXPECT_FALSE(ReadFile(file.path(), "a file").value_or("").contains(secret)) << file;
  }
  for (const char* name : databases) EXPECT_EQ(open(name)->Get("mychannel2\0key"s).value(), "kept");
  std::ofstream(folder_ / "ledgersData/stateLeveldb/CURRENT") << "damaged";
  warnings.clear();
  EXPECT_EQ(datafolder::SharedFolder::Unjoin(world_.files, folder_, "mychannel", warnings), false);
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("stateLeveldb' may still have private values"), HasSubstr("CouchDB")));
}

TEST_F(SharedFolderTest, ARunningNodeTellsWhenTheFabricPeersStoresHaveNoRemovedValue) {
  const auto shared = TakeOver().value();
  RealPeerOptions options = world_.Options(0, 0, datafolder::OwnPartOf("shared"));
  shared->Attach(options.hooks);
  const auto peer = world_.Start(std::move(options));
  const auto is_pending = [&] {
    return peer->fabric_erasure()->IsPending("mychannel", *peer->FindChannel("mychannel"));
  };
  EXPECT_TRUE(is_pending());
  EXPECT_TRUE(world_.AdvanceUntil([&] { return !is_pending(); }));
  EXPECT_THAT(peer->StoreTroubles(), ElementsAre());
}

TEST_F(SharedFolderTest, OtherUsersLoseTheirRightsToTheStoresAndTheGroupKeepsItsOwn) {
  ASSERT_TRUE(TakeOver());
  EXPECT_EQ(fs::status(folder_ / "transientstore").permissions() & fs::perms::others_all, fs::perms::none);
  const std::vector<fs::path> stores{folder_ / "ledgersData", folder_ / "transientstore",
                                     datafolder::OwnPartOf(folder_)};
  for (const fs::path& store : stores) fs::permissions(store, fs::perms::all);
  datafolder::CloseStoresToOthers(folder_, base::Logger(&world_.log, "node"));
  for (const fs::path& store : stores) {
    EXPECT_EQ(fs::status(store).permissions(), fs::perms::owner_all | fs::perms::group_all) << store;
  }
}

TEST_F(SharedFolderTest, AFabricPeerThatWasStartedOnTheNodesOwnFolderIsNoObstacleUnlessItHasJoinedAChannel) {
  const fs::path own = world_.folder / "own";
  ASSERT_TRUE(datafolder::DataFolder::Open(world_.files, own));
  const auto put = [&](const char* key) {
    return LevelDbIndex::Open(own / "ledgersData/ledgerProvider").value()->Write({{{key, "2.0"}}}, true);
  };
  ASSERT_TRUE(put("f"));
  EXPECT_FALSE(datafolder::CheckDataFolder(own).obstacle);
  EXPECT_TRUE(datafolder::DataFolder::Open(world_.files, own));
  ASSERT_TRUE(put("smychannel"));
  EXPECT_THAT(datafolder::CheckDataFolder(own).obstacle.value().remedy, HasSubstr("move ledgersData/ledgerProvider"));
  EXPECT_THAT(datafolder::DataFolder::Open(world_.files, own).error().message, HasSubstr("has joined channels"));
}

TEST_F(SharedFolderTest, OnlyOnePeerRunsThere) {
  const int fabric = open((folder_ / "ledgersData/fileLock/LOCK").c_str(), O_RDWR | O_CLOEXEC);
  {
    const auto shared = TakeOver();
    EXPECT_NE(flock(fabric, LOCK_EX | LOCK_NB), 0);
    EXPECT_THAT(TakeOver().error().message, HasSubstr("another Grapevine peer runs there"));
  }
  ASSERT_EQ(flock(fabric, LOCK_EX | LOCK_NB), 0);
  EXPECT_THAT(TakeOver().error().message, HasSubstr("a Fabric peer runs there"));
  std::vector<std::string> warnings;
  EXPECT_THAT(datafolder::SharedFolder::Unjoin(world_.files, folder_, "mychannel", warnings).error().message,
              HasSubstr("a Fabric peer runs there"));
  close(fabric);
}

TEST_F(SharedFolderTest, WhatIsInTheFolderGoesBeforeTheKey) {
  std::ofstream(world_.folder / "core.yaml") << "peer: {fileSystemPath: shared}\n";
  const auto load = [&](const char* key) {
    const ProcessEnvironment variables = {{"CORE_GRAPEVINE_SHAREDDATAFOLDER", key}};
    return LoadConfiguration(world_.folder.string(), variables).value().reading.configuration;
  };
  EXPECT_EQ(load("false").data_folder, folder_);
  EXPECT_EQ(load("true").data_folder, datafolder::OwnPartOf(folder_));
  EXPECT_EQ(load("true").admin_socket, datafolder::OwnPartOf(folder_) + "/grapevine/admin.sock");
  EXPECT_EQ(config::SnapshotsFolder(load("true")), folder_ / "snapshots");
  fs::create_directory(datafolder::OwnPartOf(folder_));
  EXPECT_EQ(load("false").shared_folder, folder_);
  fs::create_directory(datafolder::OwnPartOf(folder_) + "/grapevine");
  const ProcessEnvironment alone = {{"CORE_GRAPEVINE_SHAREDDATAFOLDER", "true"},
                                    {"CORE_PEER_FILESYSTEMPATH", datafolder::OwnPartOf(folder_)}};
  EXPECT_EQ(LoadConfiguration(world_.folder.string(), alone).value().reading.configuration.shared_folder, "");
  fs::create_directory(folder_ / "grapevine");
  EXPECT_EQ(load("true").data_folder, folder_);
}

}  // namespace
}  // namespace grapevine::runtime
