// Plays random turns of a node and a Fabric peer on one folder, with a fault at any write. Whenever the Fabric peer
// commits a block, it must find the private data that the node has, unless the node has warned of that collection.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "datafolder/mirror_world.h"
#include "support/seeds.h"

namespace grapevine::runtime {
namespace {

using simulation::Unsynced;

// The counts show that the runs reach every kind of event.
struct TurnCounts {
  std::size_t found = 0;
  std::size_t warned = 0;
  std::size_t refused = 0;
  std::size_t kills = 0;
  std::size_t gone = 0;
};

class TurnsModel {
 public:
  TurnsModel(std::uint64_t seed, TurnCounts& counts) : random_(seed), counts_(counts) {}

  void Run() {
    constexpr int kTurns = 8;
    for (int turn = 0; turn < kTurns; ++turn) {
      if (random_.Chance(1, 6)) DisturbFolder();
      NodeTurn();
      if (random_.Chance(1, 2)) FabricTurn(fabric_height_ + random_.Below(world_.chain.height() - fabric_height_ + 1));
    }
    // A last turn without faults must leave a copy that is complete, and has nothing that was purged or has expired.
    ASSERT_TRUE(StartNode());
    OrderPending();
    ASSERT_TRUE(world_.Commit());
    ExpectOnlyLiveValues();
    const auto gaps = world_.mirror->Gaps();
    EndNode(Unsynced::kLost);
    for (const MirroredTransaction& transaction : transactions_) {
      if (transaction.place.block < fabric_height_ || !IsTrimmed(transaction) || !NodeHas(transaction)) continue;
      EXPECT_TRUE(std::ranges::any_of(gaps, [&](const auto& gap) { return Names(gap, transaction.collection); }))
          << "the stop does not report " << transaction.id;
    }
    FabricTurn(world_.chain.height());
  }

 private:
  // Fabric's peers drop entries this many blocks after their height.
  static constexpr std::uint64_t kRetention = 5;

  MirroredTransaction& NewTransaction() {
    MirroredTransaction& transaction = transactions_.emplace_back();
    transaction.id = "tx" + std::to_string(transactions_.size());
    transaction.collection = random_.Chance(1, 2) ? "own" : "brief";
    const std::uint64_t first_key = random_.Below(6);
    for (std::uint64_t key = first_key, end = first_key + 1 + random_.Below(2); key < end; ++key) {
      const bool purges = random_.Chance(1, 7);
      transaction.writes.push_back({.key = "key" + std::to_string(key),
                                    .value = purges ? "" : fmt::format("<{}.{}>", transaction.id, key),
                                    .is_delete = purges,
                                    .is_purge = purges});
    }
    return transaction;
  }

  void OrderPending() { world_.Order(std::exchange(pending_, {})); }

  base::Result<void> StartNode() {
    // The import passes the Fabric peer's own entries to the node, without a sender.
    privatestore::TransientStore imported(*world_.own, "mychannel", {});
    auto started = datafolder::ForEachTransientSet(
        *world_.transient, "mychannel",
        [&](const privatestore::PushedSet& set) { return imported.Add({&set, 1}).front(); });
    if (!started) return started;
    started = world_.Start({.first_block = fabric_height_, .missing = fabric_missing_, .has_imported_entries = true});
    if (!started) return started;
    is_prepared_ = true;
    for (const std::string& gap : world_.mirror->Gaps()) world_.log.lines.push_back(gap);
    return {};
  }

  void EndNode(Unsynced fate) {
    world_.disk.CrashAt(0);
    world_.disk.FailAt(0);
    world_.End(fate, random_);
  }

  void NodeStep(bool is_paused) {
    base::Result<void> done;
    const std::uint64_t choice = random_.Below(10);
    if (choice < 3 && !is_paused) {
      MirroredTransaction& transaction = NewTransaction();
      done = world_.Endorse(transaction);
      if (done) pending_.push_back(&transaction);
    } else if (choice < 4) {
      pending_.push_back(&NewTransaction());  // Another peer has endorsed it.
    } else if (choice < 7) {
      OrderPending();
    } else if (choice < 9 && !is_paused) {
      done = world_.Commit();
    } else if (!transactions_.empty() && !is_paused) {
      done = world_.Reconcile(transactions_[random_.Below(transactions_.size())]);
    }
    if (!done) ++counts_.refused;
  }

  void NodeTurn() {
    const bool is_paused = random_.Chance(1, 8);
    if (random_.Chance(2, 3)) world_.disk.CrashAt(world_.disk.operations() + 1 + random_.Below(40));
    const bool has_started = StartNode().has_value();
    for (int step = 0; has_started && step < 25 && !world_.disk.crashed(); ++step) {
      if (random_.Chance(1, 8)) {
        world_.disk.FailAt(world_.disk.operations() + 1 + random_.Below(4), random_.Chance(1, 2));
      }
      world_.disk.SetReadOnly(random_.Chance(1, 10));  // The disk is full.
      NodeStep(is_paused);
    }
    if (world_.disk.crashed()) ++counts_.kills;
    constexpr Unsynced kFates[] = {Unsynced::kKept, Unsynced::kLost, Unsynced::kScrambled};
    EndNode(kFates[random_.Below(std::size(kFates))]);
  }

  // After each of these the operator starts the node in the shared folder before the Fabric peer.
  void DisturbFolder() {
    is_prepared_ = false;
    const std::uint64_t choice = random_.Below(3);
    if (choice == 0) {
      world_.StartAlone();
      for (int step = 0; step < 15; ++step) NodeStep(false);
      EndNode(Unsynced::kKept);
      return;
    }
    if (choice == 1) world_.fabric().Drop();  // Otherwise the operator has removed ledgersData.
    fabric_height_ = 1;
    fabric_missing_.clear();
  }

  void FabricTurn(std::uint64_t height) {
    if (!is_prepared_) return;
    for (; fabric_height_ < height; ++fabric_height_) {
      for (const MirroredTransaction& transaction : transactions_) {
        if (transaction.place.block == fabric_height_) FabricCommits(transaction);
      }
      world_.fabric().Purge("", fabric_height_ - std::min(fabric_height_, kRetention));
    }
    if (fabric_height_ < world_.chain.height() || !random_.Chance(1, 2)) return;
    MirroredTransaction& transaction = NewTransaction();
    world_.fabric().Persist(world_.SetOf(transaction));
    pending_.push_back(&transaction);
  }

  void FabricCommits(const MirroredTransaction& transaction) {
    if (world_.fabric().Has(transaction)) {
      ++counts_.found;
    } else {
      fabric_missing_.push_back(transaction.place);
      if (NodeHas(transaction) && !LiveValues(transaction).empty()) {
        EXPECT_TRUE(IsTrimmed(transaction)) << "lost: " << transaction.id << " of block " << transaction.place.block;
        EXPECT_TRUE(std::ranges::any_of(world_.log.lines,
                                        [&](const auto& line) { return Names(line, transaction.collection); }))
            << "no warning of " << transaction.id;
        ++counts_.warned;
      }
    }
    world_.fabric().Purge(transaction.id, 0);
  }

  static bool Names(const std::string& line, const std::string& collection) {
    return line.contains("cannot take back private data of collection '" + collection + "'");
  }

  bool NodeHas(const MirroredTransaction& transaction) const {
    const auto held = privatestore::CommittedReader(*world_.own, "mychannel").Read(transaction.place).value();
    if (held && !held->empty()) return true;
    const privatestore::TransientReader pushed(*world_.own, "mychannel");
    return !pushed.Find(world_.SetOf(transaction).name, std::nullopt).value().empty();
  }

  bool IsPurged(const MirroredTransaction& written, const std::string& key) const {
    return std::ranges::any_of(transactions_, [&](const MirroredTransaction& later) {
      const auto purges = [&](const testing::PrivateWrite& write) { return write.is_purge && write.key == key; };
      return later.collection == written.collection && later.place.block > 0 && later.place >= written.place &&
             std::ranges::any_of(later.writes, purges);
    });
  }
  bool IsTrimmed(const MirroredTransaction& transaction) const {
    return !LiveValues(transaction).empty() && LiveValues(transaction).size() < transaction.writes.size();
  }
  // Returns the values that are neither purged nor expired at the end of the chain.
  std::vector<std::string> LiveValues(const MirroredTransaction& transaction) const {
    std::vector<std::string> values;
    const std::uint64_t expires_with = transaction.place.block + MirrorWorld::kBriefBlocks + 1;
    if (transaction.collection == "brief" && expires_with < world_.chain.height()) return values;
    for (const testing::PrivateWrite& write : transaction.writes) {
      if (!IsPurged(transaction, write.key)) values.push_back(write.value);
    }
    return values;
  }

  void ExpectOnlyLiveValues() {
    const std::string content = world_.fabric().Content();
    const privatestore::TransientReader pushed(*world_.own, "mychannel");
    for (const MirroredTransaction& transaction : transactions_) {
      // An uncommitted set that the node still has goes with its retention.
      if (!pushed.Find(world_.SetOf(transaction).name, std::nullopt).value().empty()) continue;
      const auto live = transaction.place.block > 0 ? LiveValues(transaction) : std::vector<std::string>();
      for (const testing::PrivateWrite& write : transaction.writes) {
        if (write.is_purge || std::ranges::count(live, write.value) > 0) continue;
        EXPECT_FALSE(content.contains(write.value)) << write.value << " is still in the copy";
        ++counts_.gone;
      }
    }
    EXPECT_EQ(world_.fabric().Count('T'), world_.fabric().Count('P'));
    EXPECT_EQ(world_.fabric().Count('H'), world_.fabric().Count('P'));
  }

  base::Random random_;
  TurnCounts& counts_;
  MirrorWorld world_;
  std::deque<MirroredTransaction> transactions_;
  std::vector<MirroredTransaction*> pending_;  // The next block has these.
  bool is_prepared_ = false;
  std::uint64_t fabric_height_ = 1;
  std::vector<privatestore::SetPlace> fabric_missing_;
};

TEST(TurnsModelTest, NothingIsLostWithoutAWarning) {
  TurnCounts counts;
  const auto seeds = testing::Seeds(40);
  for (const std::uint64_t seed : seeds) {
    SCOPED_TRACE(seed);
    TurnsModel(seed, counts).Run();
    if (HasFailure()) return;
  }
  constexpr std::size_t kSeedsThatReachAll = 20;
  if (seeds.size() < kSeedsThatReachAll) return;
  EXPECT_GT(std::min({counts.found, counts.warned, counts.refused, counts.kills, counts.gone}), 0U);
}

}  // namespace
}  // namespace grapevine::runtime
