// Private data works with a CommittedChain that a released program implements.
#include <gtest/gtest.h>

#include "compat/released_classes.h"
#include "crypto/hash.h"
#include "privatedata/gathering/gatherer.h"
#include "simulation/simulated_disk.h"
#include "support/private_sets.h"

namespace grapevine::privatedata::compat_test {
namespace {

using testing::kChaincode;
using testing::kCollection;

class OwnChain : public ::testing::Test {
 protected:
  OwnChain() { chain_.Define(kChaincode, 0, testing::ConfigsFor({testing::kOrg1}, kCollection)); }

  std::unique_ptr<CommittedChain> View() const { return chain_.View(chain_.height()); }
  std::vector<MissingSet> GatherAndListMissing() {
    while (gatherer_.Gather(*View(), {}).value().more) continue;
    return ListMissingSets(gatherer_.store(), *View(), std::nullopt, 100).value();
  }
  bool Complete(const MissingSet& missing, const std::string& rwset) {
    const std::vector<ReceivedSet> sets{{.wanted = missing, .rwset = base::Bytes(rwset), .sender = {}}};
    return gatherer_.Complete(*View(), sets).value().front();
  }

  simulation::SimulatedDisk disk_;
  ReleasedPlayedChain chain_{::common::Block().SerializeAsString()};
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("private_data").value();
  TransientStore pushed_{*index_, "mychannel", PrivateDataLimits{}};
  Gatherer gatherer_{*index_, "mychannel", testing::kOrg1, pushed_, PrivateDataLimits{}};
};

TEST_F(OwnChain, ASetThatComesLateIsFoundInItsBlocks) {
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  ASSERT_EQ(GatherAndListMissing().size(), 1U);
  const std::vector<PushedSet> sets{
      {.name = {"tx", kChaincode, kCollection},
       .rwset = base::Bytes(testing::PrivateSet("price")),
       .collection_configs = base::Bytes(testing::ConfigsFor({testing::kOrg1}, kCollection)),
       .height = chain_.height(),
       .sender = {}}};
  ASSERT_TRUE(pushed_.Add(sets).front());
  ASSERT_TRUE(gatherer_.LookAgain(*View(), "tx"));
  EXPECT_EQ(CommittedReader(*index_, "mychannel").Read({1, 0, kChaincode, kCollection}).value(),
            testing::PrivateSet("price"));
}

TEST_F(OwnChain, ItsKeysStandForTheBlocksOfASnapshot) {
  for (int i = 0; i < 9; ++i) chain_.AddUnsigned({});
  chain_.SetFirstBlock(8);
  chain_.SetKey(kChaincode, kCollection,
                {.key_hash = crypto::Sha256("a").ToString(),
                 .value_hash = crypto::Sha256("one").ToString(),
                 .block = 3,
                 .transaction = 1});
  const std::vector<MissingSet> missing = GatherAndListMissing();
  ASSERT_EQ(missing.size(), 1U);
  EXPECT_EQ(missing[0].place, (SetPlace{3, 1, kChaincode, kCollection}));
  EXPECT_FALSE(Complete(missing[0], testing::WriteSet({{.key = "a", .value = "wrong"}})));
  EXPECT_TRUE(Complete(missing[0], testing::WriteSet({{.key = "a", .value = "one"}})));
}

}  // namespace
}  // namespace grapevine::privatedata::compat_test
