// What the transient store remembers of its records must agree with its index.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "privatestore/store/transient_store.h"
#include "simulation/simulated_disk.h"
#include "support/private_sets.h"

namespace grapevine::privatestore {
namespace {

class TransientRecordsTest : public ::testing::Test {
 protected:
  static SetName NameOf(std::size_t number) {
    return {"tx" + std::to_string(number), testing::kChaincode, testing::kCollection};
  }
  void Add(std::size_t number, std::uint64_t height, const base::Bytes& rwset) {
    const PushedSet set{
        .name = NameOf(number), .rwset = rwset, .collection_configs = configs_, .height = height, .sender = {}};
    ASSERT_TRUE(store_.Add({&set, 1}).front());
  }
  TransientStore::Taken Take(std::size_t number) {
    base::IndexBatch batch;
    auto taken = store_.Take(NameOf(number), crypto::Sha256(right_).view(), batch).value();
    EXPECT_TRUE(index_->Write(batch, false));
    return taken;
  }
  bool IsStored(std::size_t number) {
    return !TransientReader(*index_, "mychannel").Find(NameOf(number), {}).value().empty();
  }
  // Pushes the right set twice and a wrong one once, and commits the transaction.
  void ExpectTakenOnce(std::size_t number) {
    const StoreUse before = store_.use();
    for (const base::Bytes& rwset : {right_, wrong_, right_}) Add(number, 9, rwset);
    EXPECT_EQ(store_.use().sets, before.sets + 2);
    const auto taken = Take(number);
    EXPECT_EQ(taken.content, right_.ToString());
    EXPECT_EQ(taken.wrong, 1U);
    EXPECT_EQ(Take(number).wrong, 0U);
    EXPECT_FALSE(IsStored(number));
    EXPECT_EQ(store_.use(), before);
  }

  const base::Bytes right_{testing::PrivateSet("right")};
  const base::Bytes wrong_{testing::PrivateSet("wrong")};
  const base::Bytes configs_{testing::ConfigsFor({testing::kOrg1}, testing::kCollection)};
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  TransientStore store_{*index_, "mychannel", {.max_purged = 100'000}};
};

TEST_F(TransientRecordsTest, SetsAreFoundBelowAndAboveTheBoundOfMemory) {
  Add(10, 9, right_);
  Add(11, 9, right_);
  ExpectTakenOnce(1);
  for (std::size_t i = 0; i < TransientStore::kMaxRecordsInMemory; ++i) Add(100 + i, 1, right_);
  ExpectTakenOnce(2);
  EXPECT_EQ(Take(10).content, right_.ToString());
  Add(12, 9, right_);
  ASSERT_FALSE(store_.Purge(2).value());
  EXPECT_EQ(store_.use().sets, 2U);
  ExpectTakenOnce(3);
  EXPECT_EQ(Take(11).content, right_.ToString());
  EXPECT_EQ(Take(12).content, right_.ToString());
  EXPECT_EQ(store_.use(), StoreUse());
}

TEST_F(TransientRecordsTest, ASetBelowTheLastPurgeGoesWithTheNextOne) {
  Add(1, 5, right_);
  Add(2, 7, right_);
  ASSERT_TRUE(store_.Purge(7));
  EXPECT_FALSE(IsStored(1));
  Add(3, 2, right_);
  ASSERT_TRUE(store_.Purge(7));
  EXPECT_FALSE(IsStored(3));
  EXPECT_TRUE(IsStored(2));
  ASSERT_TRUE(store_.Purge(8));
  EXPECT_FALSE(IsStored(2));
}

TEST_F(TransientRecordsTest, ASetThatTheIndexHasLostIsStoredWhenItComesAgain) {
  Add(1, 1, right_);
  base::IndexBatch loss;
  ASSERT_TRUE(index_->Scan({}, [&](base::ByteView key, base::ByteView) {
    loss.Delete(std::string(key));
    return true;
  }));
  ASSERT_TRUE(index_->Write(loss, true));
  Add(1, 1, right_);
  EXPECT_TRUE(IsStored(1));
}

}  // namespace
}  // namespace grapevine::privatestore
