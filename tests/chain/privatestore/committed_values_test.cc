// What chaincodes read of private data.
#include "privatestore/reading/committed_values.h"

#include <gtest/gtest.h>

#include "simulation/simulated_disk.h"
#include "state/memory_state.h"
#include "support/private_sets.h"

namespace grapevine::privatestore {
namespace {

using testing::kChaincode;
using testing::kCollection;

class CommittedValuesTest : public ::testing::Test {
 protected:
  CommittedValuesTest() { EXPECT_TRUE(store_.Load()); }

  void Hold(std::uint64_t block, const std::string& value) {
    const std::string rwset = testing::PrivateSet(value);
    EXPECT_TRUE(store_.Hold({block, 0, kChaincode, kCollection}, rwset, {.key_hashes = NamedKeyHashes(rwset)}, false));
    EXPECT_TRUE(store_.Write());
  }
  // The key's newest value hashes to that of `value`, and this block has written it or its metadata last.
  void SetState(std::uint64_t block, const std::string& value) {
    state::BlockChanges changes;
    changes.updates[kChaincode].collections[kCollection].Set(
        crypto::Sha256("key").ToString(),
        {.version = {block, 0}, .value = crypto::Sha256(value).ToString(), .metadata = ""});
    state_.Apply(changes);
  }
  std::optional<KeyValue> Find() const {
    return CommittedValues(store_, state_).Find(kChaincode, kCollection, "key").value();
  }

  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("private_data").value();
  CommittedStore store_{*index_, "mychannel"};
  state::MemoryState state_;
};

TEST_F(CommittedValuesTest, AnInvalidTransactionBeforeAChangeOfMetadataHidesNothing) {
  Hold(1, "valid");
  Hold(2, "invalid");
  SetState(3, "valid");
  const auto found = Find();
  ASSERT_TRUE(found);
  EXPECT_EQ(found->value, "valid");
  EXPECT_EQ(found->version, (state::Version{3, 0}));
}

TEST_F(CommittedValuesTest, WhatTheNewestTransactionDidNotWriteIsNotItsValue) {
  Hold(1, "first");
  Hold(2, "of another chain");
  SetState(2, "second");
  const auto found = Find();
  ASSERT_TRUE(found);
  EXPECT_EQ(found->value, "first");
  EXPECT_EQ(found->version, (state::Version{1, 0}));
}

TEST_F(CommittedValuesTest, AnOlderValueSaysWhichOneItIs) {
  Hold(1, "first");
  Hold(2, "second");
  SetState(3, "third");
  const auto found = Find();
  ASSERT_TRUE(found);
  EXPECT_EQ(found->value, "second");
  EXPECT_EQ(found->version, (state::Version{2, 0}));
}

}  // namespace
}  // namespace grapevine::privatestore
