// The state on disk: recorded chains in groups of blocks, with restarts and crashes, and what people ask of it.
#include "state/state_store.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "simulation/simulated_disk.h"
#include "state/golden_chain.h"
#include "state/memory_state.h"
#include "state/state_keys.h"
#include "support/seeds.h"

namespace grapevine::state {
namespace {

constexpr const char* kFolder = "/state";

// Follows a recorded chain as a node does: from the savepoint on, several blocks at a time.
class ChainFollower {
 public:
  ChainFollower(const testing::GoldenChain& chain, simulation::SimulatedDisk& disk, base::Random& random)
      : chain_(chain), random_(random), index_(std::move(*disk.OpenIndex(kFolder))), store_(*index_) {}

  const StateStore& store() const { return store_; }

  // Takes blocks until the chain ends or the disk fails, at most `most`.
  base::Result<void> Follow(std::size_t most) {
    if (auto opened = store_.Open(); !opened) return opened;
    const auto savepoint = store_.ReadSavepoint();
    if (!savepoint) return std::unexpected(savepoint.error());
    std::size_t next = 0;
    std::string commit_hash;
    if (*savepoint) {
      next = (*savepoint)->block + 1;
      commit_hash = (*savepoint)->commit_hash;
      EXPECT_EQ((*savepoint)->block_hash, chain_.blocks().at((*savepoint)->block).hash);
    }
    const std::size_t end = std::min(chain_.blocks().size(), next + most);
    while (next < end) {
      const std::size_t group = std::min<std::size_t>(end - next, 1 + random_.Below(5));
      if (auto written = WriteGroup(next, group, commit_hash); !written) return written;
      next += group;
    }
    return {};
  }

 private:
  base::Result<void> WriteGroup(std::size_t first, std::size_t count, std::string& commit_hash) {
    MemoryState state(store_);
    std::vector<BlockChanges> group;
    for (std::size_t i = first; i < first + count; ++i) {
      const testing::GoldenBlock& block = chain_.blocks()[i];
      auto changes = ApplyBlock(block.Checked(commit_hash), state, chain_.database(), testing::BlockToLiveOf(state));
      if (!changes) return std::unexpected(changes.error());
      EXPECT_EQ(base::ToHex(changes->codes), base::ToHex(block.codes)) << "block " << i;
      EXPECT_EQ(base::ToHex(changes->commit_hash), base::ToHex(block.commit_hash)) << "block " << i;
      commit_hash = changes->commit_hash;
      state.Apply(*changes);
      group.push_back(std::move(*changes));
    }
    return store_.Write(group, random_.Below(2) == 0);
  }

  const testing::GoldenChain& chain_;
  base::Random& random_;
  std::unique_ptr<base::KeyValueIndex> index_;
  StateStore store_;
};

void ExpectVerdicts(const testing::GoldenChain& chain, const StateStore& store) {
  for (const testing::GoldenBlock& block : chain.blocks()) {
    const auto verdict = store.VerdictOf(block.view.header.number);
    ASSERT_TRUE(verdict && *verdict);
    EXPECT_EQ((*verdict)->codes, block.codes);
    EXPECT_EQ((*verdict)->commit_hash, block.commit_hash);
  }
  EXPECT_FALSE(*store.VerdictOf(chain.blocks().size()));
}

class StoredChains : public ::testing::TestWithParam<const char*> {};

TEST_P(StoredChains, ComeOutTheSameInGroupsAndWithRestarts) {
  const testing::GoldenChain chain(GetParam());
  for (const std::uint64_t seed : grapevine::testing::Seeds(3)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    simulation::SimulatedDisk disk;
    for (std::size_t taken = 0; taken < chain.blocks().size();) {
      const std::size_t most = 1 + random.Below(20);
      ASSERT_TRUE(ChainFollower(chain, disk, random).Follow(most));
      taken += most;
    }
    const ChainFollower follower(chain, disk, random);
    chain.ExpectFinalState(follower.store());
    ExpectVerdicts(chain, follower.store());
  }
}

INSTANTIATE_TEST_SUITE_P(All, StoredChains,
                         ::testing::Values("policies", "state", "malformed", "legacy", "random", "couch", "large"),
                         [](const auto& chain) { return std::string(chain.param); });

TEST(StateStore, ACrashAfterAnyWriteLosesNothing) {
  const testing::GoldenChain chain("random");
  for (const std::uint64_t seed : grapevine::testing::Seeds(1)) {
    for (std::uint64_t crash_at = 1;; ++crash_at) {
      SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed) + ", crash at operation " + std::to_string(crash_at));
      base::Random random(seed);
      simulation::SimulatedDisk disk;
      disk.CrashAt(crash_at);
      const bool finished = ChainFollower(chain, disk, random).Follow(chain.blocks().size()).has_value();
      if (finished) break;
      disk.Restart(static_cast<simulation::Unsynced>(random.Below(3)), random);
      ChainFollower follower(chain, disk, random);
      ASSERT_TRUE(follower.Follow(chain.blocks().size()));
      chain.ExpectFinalState(follower.store());
      ExpectVerdicts(chain, follower.store());
    }
  }
}

class StateStoreTest : public ::testing::Test {
 protected:
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = std::move(*disk_.OpenIndex(kFolder));
  StateStore store_{*index_};

  static BlockChanges Block(std::uint64_t number) {
    BlockChanges block;
    block.number = number;
    return block;
  }
  std::size_t CountKeys() const {
    std::size_t count = 0;
    EXPECT_TRUE(index_->Scan({}, [&](base::ByteView, base::ByteView) { return ++count != 0; }));
    return count;
  }
};

TEST_F(StateStoreTest, KeysAndNamespacesAreAnyBytes) {
  ASSERT_TRUE(store_.Open());
  const std::string zero(1, '\0');
  const std::vector<std::string> names = {"",      zero, zero + zero, zero + "\x01", "a", "a" + zero, "a" + zero + "b",
                                          "a\x01", "ab", "\xff"};
  BlockChanges block = Block(0);
  for (const std::string& name_space : names) {
    for (const std::string& key : names) {
      block.updates[name_space].keys.Set(key, {{0, 1}, name_space + "/" + key, "m"});
      block.history.Add(name_space, key, 1);
    }
  }
  ASSERT_TRUE(store_.Write({&block, 1}, false));
  for (const std::string& name_space : names) {
    std::vector<std::string> found;
    ASSERT_TRUE(store_.Scan(name_space, {}, {}, [&](base::ByteView key, const StoredValue& value) {
      EXPECT_EQ(value.value, name_space + "/" + std::string(key));
      found.emplace_back(key);
      return true;
    }));
    EXPECT_EQ(found, names);  // in order
    for (const std::string& key : names) {
      EXPECT_EQ((*store_.Get(name_space, key))->value, name_space + "/" + key);
      std::size_t versions = 0;
      ASSERT_TRUE(store_.HistoryOf(name_space, key, [&](const Version&) { return ++versions != 0; }));
      EXPECT_EQ(versions, 1U);
    }
  }
}

TEST_F(StateStoreTest, HistoryIsNewestFirst) {
  ASSERT_TRUE(store_.Open());
  std::vector<BlockChanges> blocks;
  for (std::uint64_t number = 0; number < 300; ++number) {
    blocks.push_back(Block(number));
    blocks.back().history.Add("cc", "k", 2);
    blocks.back().history.Add("cc", "k", 300);
    blocks.back().history.Add("cc", "other", 1);
  }
  ASSERT_TRUE(store_.Write(blocks, true));
  std::vector<Version> versions;
  ASSERT_TRUE(store_.HistoryOf("cc", "k", [&](const Version& version) {
    versions.push_back(version);
    return versions.size() < 600;
  }));
  ASSERT_EQ(versions.size(), 600U);
  EXPECT_EQ(versions.front(), (Version{299, 300}));
  EXPECT_EQ(versions.back(), (Version{0, 2}));
  EXPECT_TRUE(std::ranges::is_sorted(versions, std::greater<>()));
}

TEST_F(StateStoreTest, TheScheduleOfExpiredKeysGoesWithThem) {
  ASSERT_TRUE(store_.Open());
  std::vector<BlockChanges> blocks = {Block(0), Block(1), Block(2)};
  const ExpiringKey key{"cc", "coll", "hash", 0};
  blocks[0].expiring = {{2, key}, {3, key}};
  ASSERT_TRUE(store_.Write({blocks.data(), 1}, false));
  EXPECT_EQ(*store_.ExpiringAt(2), std::vector{key});
  blocks[1].expiring = {{2, key}};
  ASSERT_TRUE(store_.Write({&blocks[1], 2}, false));
  EXPECT_TRUE(store_.ExpiringAt(2)->empty());
  EXPECT_EQ(*store_.ExpiringAt(3), std::vector{key});
}

TEST_F(StateStoreTest, BlocksFollowTheSavepoint) {
  ASSERT_TRUE(store_.Open());
  EXPECT_FALSE(*store_.ReadSavepoint());
  std::vector<BlockChanges> blocks = {Block(0), Block(2)};
  EXPECT_FALSE(store_.Write(blocks, false));
  EXPECT_FALSE(*store_.ReadSavepoint());
  blocks[1].number = 1;
  blocks[1].block_hash = "hash";
  blocks[1].commit_hash = "commit";
  ASSERT_TRUE(store_.Write(blocks, false));
  EXPECT_EQ(**store_.ReadSavepoint(), (Savepoint{1, "hash", "commit"}));
  EXPECT_FALSE(store_.Write(blocks, false));
}

TEST_F(StateStoreTest, SomethingElseIsNotTakenForAState) {
  base::IndexBatch batch;
  batch.Put("_", "foreign");
  ASSERT_TRUE(index_->Write(batch, true));
  ASSERT_FALSE(store_.Open());
  EXPECT_EQ(store_.Open().error().code, base::ErrorCode::kCorrupt);
  ASSERT_TRUE(store_.Clear());
  EXPECT_TRUE(store_.Open());
  EXPECT_EQ(CountKeys(), 1U);
}

TEST_F(StateStoreTest, HalfClearedStatesDoNotOpen) {
  ASSERT_TRUE(store_.Open());
  BlockChanges block = Block(0);
  for (int i = 0; i < 25'000; ++i) block.updates["cc"].keys.Set(std::to_string(i), {{0, 0}, "v", ""});
  ASSERT_TRUE(store_.Write({&block, 1}, true));
  disk_.CrashAt(disk_.operations() + 3);
  ASSERT_FALSE(store_.Clear());
  base::Random random(1);
  disk_.Restart(simulation::Unsynced::kLost, random);
  index_ = std::move(*disk_.OpenIndex(kFolder));
  StateStore store(*index_);
  ASSERT_FALSE(store.Open());
  EXPECT_EQ(store.Open().error().code, base::ErrorCode::kCorrupt);
  ASSERT_TRUE(store.Clear());
  EXPECT_FALSE(*store.ReadSavepoint());
  EXPECT_EQ(CountKeys(), 1U);
}

TEST_F(StateStoreTest, BeginsWithASnapshot) {
  ASSERT_TRUE(store_.Open());
  SnapshotPart part;
  part.values["cc"].keys.Set("k", {{7, 1}, "v", "m"});
  part.values["cc"].collections["c"].Set("hash", {{6, 0}, "value hash", ""});
  part.expiring = {{12, {"cc", "c", "hash", 6}}};
  part.transaction_ids = {"bb", "a", "c"};
  part.collections = {{"cc", 3, "old"}, {"cc", 5, "new"}, {"cc1", 4, "another"}};
  ASSERT_TRUE(store_.AddSnapshot(part));
  EXPECT_EQ(store_.Open().error().code, base::ErrorCode::kCorrupt);  // it is half of a state
  const Savepoint savepoint{.block = 9, .block_hash = "hash 9", .commit_hash = "commit 9"};
  ASSERT_TRUE(store_.FinishSnapshot(savepoint));
  ASSERT_TRUE(store_.Open());

  EXPECT_EQ(store_.ReadSavepoint().value(), savepoint);
  EXPECT_EQ(store_.Get("cc", "k").value(), (StoredValue{{7, 1}, "v", "m"}));
  EXPECT_EQ(store_.Get(HashedNamespace("cc", "c"), "hash").value()->value, "value hash");
  EXPECT_EQ(store_.ExpiringAt(12).value().size(), 1U);
  EXPECT_TRUE(store_.HasSnapshotId("bb").value());
  EXPECT_FALSE(store_.HasSnapshotId("b").value());
  std::vector<std::string> ids;
  ASSERT_TRUE(store_.ScanSnapshotIds({}, [&](base::ByteView id) {
    ids.emplace_back(id);
    return true;
  }));
  EXPECT_EQ(ids, (std::vector<std::string>{"a", "c", "bb"}));
  ASSERT_TRUE(store_.ScanSnapshotIds("c", [&](base::ByteView id) {
    EXPECT_EQ(id, "bb");
    return true;
  }));
  std::vector<CollectionPackage> packages;
  ASSERT_TRUE(store_.ScanSnapshotCollections("cc", [&](const CollectionPackage& package) {
    packages.push_back(package);
    return true;
  }));
  EXPECT_EQ(packages, (std::vector<CollectionPackage>{{"cc", 5, "new"}, {"cc", 3, "old"}}));

  BlockChanges next = Block(10);
  next.updates["cc"].keys.Set("k", {{10, 0}, "w", ""});
  ASSERT_TRUE(store_.Write({&next, 1}, true));
  EXPECT_EQ(store_.Get("cc", "k").value()->value, "w");
}

TEST_F(StateStoreTest, KnowsTheNamespacesThatHaveNoMetadata) {
  ASSERT_TRUE(store_.Open());
  EXPECT_FALSE(store_.MayHaveMetadata("cc").value());
  std::vector<BlockChanges> blocks = {Block(0), Block(1), Block(2)};
  blocks[0].updates["plain"].keys.Set("k", {{0, 0}, "v", ""});
  blocks[0].updates["cc"].keys.Set("k", {{0, 0}, "v", "policy"});
  blocks[1].updates["plain"].collections["c"].Set("h", {{1, 0}, "v", "of a hash"});
  ASSERT_TRUE(store_.Write(std::span(blocks).first(2), true));
  ASSERT_TRUE(store_.Write(std::span(blocks).last(1), true));

  const StateStore reopened(*index_);
  EXPECT_FALSE(reopened.MayHaveMetadata("plain").value());
  EXPECT_EQ(reopened.MetadataOf("cc", "k").value(), "policy");
  EXPECT_EQ(reopened.MetadataOf("cc", "other").value(), "");
  EXPECT_EQ(reopened.MetadataOf(HashedNamespace("plain", "c"), "h").value(), "of a hash");
  ASSERT_TRUE(store_.Clear());
  EXPECT_FALSE(store_.MayHaveMetadata("cc").value());
}

TEST_F(StateStoreTest, KnowsTheNamespacesWithMetadataInASnapshot) {
  ASSERT_TRUE(store_.Open());
  SnapshotPart first;
  first.values["cc"].keys.Set("k", {{3, 0}, "v", "policy"});
  SnapshotPart second;
  second.values["plain"].keys.Set("k", {{4, 0}, "v", ""});
  ASSERT_TRUE(store_.AddSnapshot(first));
  ASSERT_TRUE(store_.AddSnapshot(second));
  ASSERT_TRUE(store_.FinishSnapshot({.block = 9, .block_hash = "hash", .commit_hash = {}}));
  EXPECT_EQ(store_.MetadataOf("cc", "k").value(), "policy");
  EXPECT_FALSE(store_.MayHaveMetadata("plain").value());
}

// An earlier release writes blocks without the list: it is missing afterwards, or describes a lower state.
TEST_F(StateStoreTest, FindsMetadataThatAnEarlierReleaseHasWritten) {
  for (const bool is_missing : {true, false}) {
    ASSERT_TRUE(store_.Clear());
    std::vector<BlockChanges> blocks = {Block(0), Block(1), Block(2)};
    blocks[1].updates["cc"].keys.Set("k", {{1, 0}, "v", "policy"});
    ASSERT_TRUE(store_.Write({blocks.data(), 1}, true));
    base::IndexBatch undo;
    undo.Put(std::string(kMetadataKey), index_->Get(kMetadataKey).value().value());
    if (is_missing) undo.Delete(std::string(kMetadataKey));
    ASSERT_TRUE(store_.Write({&blocks[1], 1}, true));
    ASSERT_TRUE(index_->Write(undo, true));
    EXPECT_EQ(store_.MetadataOf("cc", "k").value(), "policy");
    ASSERT_TRUE(store_.Write({&blocks[2], 1}, true));
    EXPECT_EQ(store_.MetadataOf("cc", "k").value(), "policy");
  }
}

TEST_F(StateStoreTest, ShowsAllKeysOfOneMoment) {
  ASSERT_TRUE(store_.Open());
  const auto all = [&] {
    std::vector<std::string> keys;
    const auto savepoint = store_.ScanAll([&](base::ByteView name_space, base::ByteView key, const StoredValue& value) {
      keys.push_back(std::string(name_space) + "/" + std::string(key) + "=" + value.value);
      return true;
    });
    if (savepoint) keys.push_back(std::to_string(savepoint->block));
    return keys;
  };
  EXPECT_EQ(all(), std::vector<std::string>());
  BlockChanges block = Block(0);
  block.updates["b"].keys.Set("k", {{0, 0}, "1", ""});
  block.updates["a1"].keys.Set("k", {{0, 0}, "2", ""});
  block.updates["a"].keys.Set("z", {{0, 0}, "3", ""});
  block.updates["a"].collections["c"].Set("h", {{0, 0}, "4", ""});
  block.history.Add("b", "k", 0);
  ASSERT_TRUE(store_.Write({&block, 1}, true));
  EXPECT_EQ(all(), (std::vector<std::string>{"a/z=3", "a$$hc/h=4", "a1/k=2", "b/k=1", "0"}));
}

TEST_F(StateStoreTest, ValuesThatDoNotDecodeAreNoticed) {
  ASSERT_TRUE(store_.Open());
  BlockChanges block = Block(0);
  block.updates["cc"].keys.Set("k", {{0, 0}, "v", ""});
  ASSERT_TRUE(store_.Write({&block, 1}, true));
  base::IndexBatch batch;
  ASSERT_TRUE(index_->Scan("d", [&](base::ByteView key, base::ByteView) {
    batch.Put(std::string(key), "");
    return true;
  }));
  ASSERT_TRUE(index_->Write(batch, true));
  EXPECT_EQ(store_.Get("cc", "k").error().code, base::ErrorCode::kCorrupt);
  const auto scanned = store_.Scan("cc", {}, {}, [](base::ByteView, const StoredValue&) { return true; });
  EXPECT_EQ(scanned.error().code, base::ErrorCode::kCorrupt);
}

}  // namespace
}  // namespace grapevine::state
