// Every chain that real peers have validated comes out the same here, however its blocks arrive and whatever interrupts
// the work.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "simulation/simulated_disk.h"
#include "state/memory_state.h"
#include "state/state_store.h"
#include "support/paths.h"
#include "support/seeds.h"
#include "validation/golden_folder.h"

namespace grapevine::validation::testing {
namespace {

// Validates a chain as a node does: several blocks at a time, the state on a disk, starting again where it left off.
class Follower {
 public:
  Follower(const GoldenFolder& chain, simulation::SimulatedDisk& disk, base::Random& random)
      : chain_(chain), disk_(disk), random_(random) {
    for (const base::Bytes& block : chain.blocks()) ids_.Add(block);
  }

  // Goes on behind the savepoint. Any difference fails the test.
  void Start() {
    validator_.reset();
    store_.reset();
    index_ = disk_.OpenIndex("state").value();
    store_.emplace(*index_);
    ASSERT_TRUE(store_->Open());
    const auto savepoint = store_->ReadSavepoint().value();
    newest_.emplace(*store_);
    ChainPosition position;
    if (savepoint) {
      position = {savepoint->block + 1, savepoint->commit_hash, ConfigurationIn(*store_, chain_.channel()).value()};
    }
    validator_.emplace(*newest_, chain_.database(), ids_.Finder(), std::move(position));
  }

  bool done() const { return validator_->position().height == chain_.blocks().size(); }
  const state::StateStore& store() const { return *store_; }

  // Validates up to `count` blocks and writes them together; false if the disk has failed.
  bool Take(std::size_t count) {
    std::vector<PreparedBlock> prepared = PrepareAhead(count);
    std::vector<state::BlockChanges> group;
    for (std::size_t i = 0; i < count && !done(); ++i) {
      const auto changes = i < prepared.size() ? validator_->Validate(prepared[i]) : validator_->Validate(NextBlock(0));
      EXPECT_TRUE(changes) << changes.error().message;
      if (!changes) return false;
      EXPECT_EQ(chain_.Compare(*changes), "");
      newest_->Apply(*changes);
      group.push_back(*changes);
    }
    if (!store_->Write(group, random_.Chance(1, 2))) return false;
    *newest_ = state::MemoryState(*store_);
    return true;
  }

 private:
  // With claims of others in the slots that a validator fills.
  base::Bytes NextBlock(std::size_t offset) {
    const base::Bytes& block = chain_.blocks()[validator_->position().height + offset];
    std::string codes(msp::ParseBlock(block)->transactions.size(), '\0');
    for (char& code : codes) code = static_cast<char>(random_.Below(256));
    return WithSlots(block, codes, random_.Chance(1, 2) ? std::string("\x0a\x01x") : std::string(40, 'y'));
  }

  // Under today's configuration, whether a new one is among them or not.
  std::vector<PreparedBlock> PrepareAhead(std::size_t count) {
    std::vector<PreparedBlock> prepared;
    if (validator_->position().height == 0 || random_.Chance(1, 3)) return prepared;
    count = std::min<std::size_t>(count, chain_.blocks().size() - validator_->position().height);
    for (std::size_t i = 0; i < count; ++i) {
      prepared.push_back(PreparedBlock::Parse(NextBlock(i), validator_->position().config).value());
      const std::size_t middle = random_.Below(prepared.back().signers.size() + 1);
      prepared.back().CheckSignatures(lanes_[0], 0, middle);
      prepared.back().CheckSignatures(lanes_[1], middle, prepared.back().signers.size());
    }
    return prepared;
  }

  const GoldenFolder& chain_;
  simulation::SimulatedDisk& disk_;
  base::Random& random_;
  TransactionIds ids_;
  SignatureChecker lanes_[2];
  std::unique_ptr<base::KeyValueIndex> index_;
  std::optional<state::StateStore> store_;
  std::optional<state::MemoryState> newest_;  // over store_
  std::optional<ChainValidator> validator_;
};

class GoldenChains : public ::testing::TestWithParam<const char*> {
 protected:
  GoldenFolder folder_{grapevine::testing::TestData() / "validation" / GetParam()};
};

TEST_P(GoldenChains, AreValidatedAsByPeers) { EXPECT_EQ(folder_.ValidateAll(), ""); }

TEST_P(GoldenChains, HaveTheIdsThatPeersKnow) {
  TransactionIds ids;
  for (const base::Bytes& block : folder_.blocks()) ids.Add(block);
  EXPECT_EQ(ids.All(), folder_.RecordedIds());
}

TEST_P(GoldenChains, ComeOutTheSameInGroupsWithRestarts) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(2)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    simulation::SimulatedDisk disk;
    Follower follower(folder_, disk, random);
    follower.Start();
    while (!follower.done()) {
      ASSERT_TRUE(follower.Take(1 + random.Below(12)));
      if (random.Chance(1, 4)) follower.Start();
      if (HasFailure()) return;
    }
    EXPECT_EQ(folder_.CompareFinalState(follower.store()), "");
  }
}

// Once the power fails in the middle of the write, once right behind it.
TEST_P(GoldenChains, SurviveACrashAtEveryWrite) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(1)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    simulation::SimulatedDisk disk;
    Follower follower(folder_, disk, random);
    follower.Start();
    while (!follower.done()) {
      const std::size_t count = 5 + random.Below(10);
      disk.CrashAt(disk.operations() + 1);
      EXPECT_FALSE(follower.Take(count));
      for (const auto fate : {simulation::Unsynced::kScrambled, simulation::Unsynced::kKept}) {
        disk.Restart(fate, random);
        follower.Start();
        if (HasFailure() || follower.done()) break;
        ASSERT_TRUE(follower.Take(count));
        disk.Crash();
      }
      if (disk.crashed()) disk.Restart(simulation::Unsynced::kKept, random);
      follower.Start();
      if (HasFailure()) return;
    }
    EXPECT_EQ(folder_.CompareFinalState(follower.store()), "");
  }
}

INSTANTIATE_TEST_SUITE_P(Chain, GoldenChains,
                         ::testing::Values("policies", "state", "malformed", "legacy", "random", "couch", "large"),
                         [](const auto& chain) { return std::string(chain.param); });

}  // namespace
}  // namespace grapevine::validation::testing
