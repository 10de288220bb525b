// Tests the private data that is imported from the transient store of a Fabric peer.
#include "datafolder/takeover/fabric_transient_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "database/leveldb_index.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/fabric_import.h"
#include "peer/transient_store.pb.h"
#include "runtime/peer_world.h"
#include "support/paths.h"
#include "support/private_sets.h"

namespace grapevine::runtime {
namespace {

privatestore::PushedSet PendingSet(const std::string& tx_id, const std::string& rwset = testing::PrivateSet("42"),
                                   const std::string& configs = testing::ConfigsFor({"Org1MSP"},
                                                                                    testing::kCollection)) {
  return {.name = {tx_id, testing::kChaincode, testing::kCollection},
          .rwset = base::Bytes(rwset),
          .collection_configs = base::Bytes(configs),
          .sender = {}};
}

// Stores a set as a Fabric peer does.
void PutAsFabricPeer(base::KeyValueIndex& store, const std::string& channel, const privatestore::PushedSet& set) {
  transientstore::TxPvtReadWriteSetWithConfigInfo entry;
  auto& chaincode = *entry.mutable_pvt_rwset()->add_ns_pvt_rwset();
  chaincode.set_namespace_(set.name.chaincode);
  auto& collection = *chaincode.add_collection_pvt_rwset();
  collection.set_collection_name(set.name.collection);
  collection.set_rwset(set.rwset.ToString());
  (*entry.mutable_collection_configs())[set.name.chaincode].ParseFromString(set.collection_configs.ToString());
  base::IndexBatch batch;
  batch.Put(fmt::format("{1}{0}P{0}{2}{0}uuid{0}\1\10", '\0', channel, set.name.tx_id),
            '\0' + entry.SerializeAsString());
  batch.Put(fmt::format("{1}{0}T{0}{2}{0}uuid{0}\1\10", '\0', channel, set.name.tx_id), "");
  EXPECT_TRUE(store.Write(batch, true));
}

// Other peers can push anything to a Fabric peer, which stores it unchecked.
TEST(FabricTransientImport, SkipsMalformedSetsAndTakesTheOthersOfTheChannel) {
  constexpr std::uint64_t kCommittedSets = 14;
  test::PeerWorld world;
  const std::string from = world.folder / "fabric";
  const std::string to = world.folder / "data";
  std::filesystem::copy(testing::TestData() / "fabric-folder", from, std::filesystem::copy_options::recursive);
  {
    const auto store = LevelDbIndex::Open(from + "/transientstore").value();
    const std::string rwset = testing::PrivateSet("42");
    for (const auto& set : {PendingSet("pending-1", "\xff"), PendingSet("pending-2"),
                            PendingSet("pending-3", rwset, testing::ConfigsFor({"Org1MSP"}, "another collection")),
                            PendingSet("pending-4"), PendingSet("pending-5", rwset, ""),
                            PendingSet("pending-6", rwset.substr(0, rwset.size() - 1))}) {
      PutAsFabricPeer(*store, "mychannel", set);
    }
    for (const char* other : {"my", "mychannel2"}) PutAsFabricPeer(*store, other, PendingSet("pending-elsewhere"));
  }
  const auto done = datafolder::ImportFabricFolder(world.files, from, to, "Org1MSP");
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(done->ledgers.at(0).private_sets, kCommittedSets + 2);

  const auto data = datafolder::DataFolder::Open(world.files, to).value();
  std::vector<std::string> ids;
  ASSERT_TRUE(privatestore::TransientReader(data->private_data(), "mychannel").ForEach([&](const auto& set) {
    ids.push_back(set.name.tx_id);
    return base::Result<void>();
  }));
  EXPECT_THAT(ids, ::testing::ElementsAre("pending-2", "pending-4"));
}

}  // namespace
}  // namespace grapevine::runtime
