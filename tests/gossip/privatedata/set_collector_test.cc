#include "privatedata/waiting/set_collector.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "privatedata/private_data.h"
#include "privatedata/requester_world.h"
#include "privatestore/taken_garbage.h"
#include "simulation/simulated_disk.h"

namespace grapevine::privatedata {
namespace {

// The test can hold results back: other events come first then.
class LateWorkers final : public base::Workers {
 public:
  explicit LateWorkers(base::Workers& workers) : workers_(workers) {}

  base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override {
    if (!holds) return workers_.Submit(kind, std::move(job), std::move(done));
    return workers_.Submit(kind, std::move(job),
                           [this, done = std::move(done)]() mutable { held.push_back(std::move(done)); });
  }

  bool holds = false;
  std::vector<base::Task> held;

 private:
  base::Workers& workers_;
};

struct KeptLines final : base::LogSink {
  bool Enabled(base::LogLevel, std::string_view) const override { return true; }
  void Write(base::LogLevel, std::string_view, std::string_view line) override { lines.emplace_back(line); }
  bool Has(std::string_view text) const {
    return std::ranges::any_of(lines, [&](const std::string& line) { return line.contains(text); });
  }
  std::vector<std::string> lines;
};

struct BuiltWorld : RequesterWorld {
  BuiltWorld() : RequesterWorld(1) {
    Build(1);
    requester_.reset();
  }
};

// A node with an empty chain, and one member of its channel.
struct CollectorWorld : BuiltWorld {
  explicit CollectorWorld(const privatestore::PrivateDataConfig& config = {},
                          privatestore::PrivateDataLimits limits = {}) {
    const base::Handle commit = ledger->Commit(genesis, [](const auto&) {});
    EXPECT_TRUE(RunUntil([&] { return ledger->height() == 1; }, 1s));
    meaning.Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection));
    base::Environment environment = node_->host().environment();
    data.emplace(base::Environment{environment.executor, workers, environment.random, environment.metrics,
                                   base::Logger(&log, "gossip")},
                 PrivateDataParts{.gossip = node_->gossip(),
                                  .crypto = crypto,
                                  .ledger = *ledger,
                                  .index = *private_data,
                                  .is_undefined = {},
                                  .chain = [this] { return meaning.View(meaning.height()); }},
                 kChannel, config, limits);
  }

  // With private data that givers have; without an id: with nothing.
  void AddBlock(const std::string& tx_id) {
    meaning.AddUnsigned({tx_id.empty() ? "nothing private" : testing::TransactionWith(tx_id, "of " + tx_id)});
    data->HeightChanged();
  }
  // One that gives everything.
  void AddGiver() {
    givers_.push_back(std::make_unique<PlayedGiver>(world_, authority_, Options("latecomer", kOrg1)));
    givers_.back()->peer.Join(kChannel, join_);
    givers_.back()->peer.Start();
    givers_.back()->Listen();
  }
  void SetReachable(bool is_reachable) { world_.network().Partition({&node_->host()}, is_reachable); }
  base::Metrics& Metrics() { return node_->host().metrics(); }
  std::size_t Members() { return node_->gossip().PeersOfChannel(kChannel).size(); }
  base::SteadyTime Now() { return world_.scheduler().Now(); }
  void Run(base::Duration duration) { world_.scheduler().RunFor(duration); }
  privatestore::CollectionUse Use() const {
    const auto& collections = data->collections();
    const auto found = collections.find({testing::kChaincode, testing::kCollection});
    return found == collections.end() ? privatestore::CollectionUse() : found->second;
  }

  base::Bytes genesis = simulation::MakeBlock(authority_, authority_.Issue(simulation::kOrdererMspId, "orderer"),
                                              kChannel, 0, "", {"genesis"});
  privatestore::PlayedChain meaning{genesis};
  simulation::SimulatedDisk disk;
  std::unique_ptr<base::KeyValueIndex> index = disk.OpenIndex("index").value();
  std::unique_ptr<base::KeyValueIndex> private_data = disk.OpenIndex("private_data").value();
  std::unique_ptr<ledger::Ledger> ledger =
      ledger::Ledger::Open(node_->host().environment(), disk, *index, {"chain", kChannel, {}, {}}).value();
  simulation::SimulatedCrypto crypto{node_->host().environment(), authority_, node_->identity()};
  LateWorkers workers{node_->host().workers()};
  KeptLines log;
  std::optional<PrivateData> data;
};

// A round that found nothing must not be the last one if something went missing while it looked.
TEST(SetCollectorTest, AsksAgainForWhatGoesMissingDuringARound) {
  CollectorWorld world;
  world.giver(0).play = PlayedGiver::Refuse;
  ASSERT_TRUE(world.RunUntil([&] { return world.data->gathered_to() == 1; }, 500ms));
  world.workers.holds = true;
  ASSERT_TRUE(world.RunUntil([&] { return !world.workers.held.empty(); }, 2s));
  world.workers.holds = false;
  world.AddBlock("tx");
  ASSERT_TRUE(world.RunUntil([&] { return world.giver(0).requests.size() == 1; }, 1s));
  world.workers.held.front()();
  world.giver(0).play = PlayedGiver::GiveAll;
  EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 1min));
  EXPECT_EQ(world.Use().missing, 0U);
}

TEST(SetCollectorTest, PausesBrieflyAgainOnceAllWasFound) {
  CollectorWorld world;
  for (std::uint64_t round = 1; round <= 2; ++round) {
    const std::string tx_id = "tx" + std::to_string(round);
    world.giver(0).play = PlayedGiver::Refuse;
    world.AddBlock(tx_id);
    ASSERT_TRUE(world.RunUntil([&] { return !world.data->asked()->empty(); }, 1s));
    if (round == 1) world.Run(10min);  // the pauses are the longest by now
    world.giver(0).play = PlayedGiver::GiveAll;
    EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == round; }, round == 1 ? 2min : 5s));
    EXPECT_TRUE(world.RunUntil([&] { return world.data->asked()->empty(); }, 3min)) << "nobody was asked in vain";
  }
}

TEST(SetCollectorTest, NoBlockTimesOutWhileABacklogArrivesThatExceedsAllRoom) {
  constexpr std::uint64_t kBlocks = 60;
  CollectorWorld world({.pull_retry_threshold = 5s}, {.max_wanted = 8, .max_request_sets = 2});
  PlayedGiver& giver = world.giver(0);
  giver.play = PlayedGiver::BeSilent;
  for (std::uint64_t i = 0; i < kBlocks; ++i) world.AddBlock(std::to_string(i));
  const base::SteadyTime began = world.Now();
  for (std::size_t answered = 0; world.Use().held < kBlocks && world.Now() - began < 1min;) {
    world.Run(500ms);
    if (answered == giver.requests.size()) continue;
    const bool lacks_briefly = answered == 4 || answered == 5;
    (lacks_briefly ? PlayedGiver::Refuse : PlayedGiver::GiveAll)(giver.requests[answered++]);
  }
  EXPECT_EQ(world.Use().held, kBlocks);
  EXPECT_GT(world.Now() - began, 10s);
  EXPECT_FALSE(world.log.Has("Could not fetch"));
}

// The holder lacks the 24 oldest of 120 sets for `lacks_for`, and all of them for `lacks_all_for`. It answers for two
// sets after each `pause`. Returns how long it takes until the peer has `awaited` sets.
base::Duration FetchBacklog(CollectorWorld& world, base::Duration pause, base::Duration lacks_for,
                            std::uint64_t awaited, base::Duration lacks_all_for = {}) {
  const base::SteadyTime began = world.Now();
  const auto gives = [&](const std::string& tx_id) {
    return world.Now() - began < (std::stoi(tx_id) < 24 ? lacks_for : lacks_all_for) ? std::string() : ContentOf(tx_id);
  };
  PlayedGiver& giver = world.giver(0);
  giver.play = PlayedGiver::BeSilent;
  for (int i = 0; i < 120; ++i) world.AddBlock(std::to_string(i));
  for (std::size_t answered = 0; world.Use().held < awaited && world.Now() - began < 1min;) {
    world.Run(pause);
    if (answered < giver.requests.size()) PlayedGiver::Give(giver.requests[answered++], gives);
  }
  EXPECT_EQ(world.Use().held, awaited);
  return world.Now() - began;
}

TEST(SetCollectorTest, NoBlockTimesOutIfTheHolderBrieflyLacksMoreThanThereIsRoomFor) {
  CollectorWorld world({.pull_retry_threshold = 6s}, {.max_wanted = 8, .max_request_sets = 2});
  EXPECT_GT(FetchBacklog(world, 200ms, 4s, 120), 12s);
  EXPECT_FALSE(world.log.Has("Could not fetch"));
}

TEST(SetCollectorTest, LostSetsThatExceedTheRoomDoNotHoldUpLaterOnes) {
  CollectorWorld world({.pull_retry_threshold = 1min}, {.max_wanted = 8, .max_request_sets = 2});
  EXPECT_LT(FetchBacklog(world, 10ms, 1h, 96), 5s);
}

// Asking once for the lost sets takes longer than the pause between retries.
TEST(SetCollectorTest, RetriesOfLostSetsDoNotMakeLaterOnesTimeOut) {
  for (const base::Duration outage : {0s, 5s}) {
    CollectorWorld world({.pull_retry_threshold = 1min}, {.max_wanted = 16, .max_request_sets = 2});
    EXPECT_LT(FetchBacklog(world, 150ms, 1h, 96, outage), 50s);
  }
}

TEST(SetCollectorTest, SetsBeyondTheBoundOfTheTableArriveInTimeToo) {
  CollectorWorld world({.pull_retry_threshold = 6s, .reconciliation_enabled = false},
                       {.max_request_sets = 2, .max_missing = 10});
  EXPECT_GT(FetchBacklog(world, 200ms, 0s, 120), 12s);
  EXPECT_TRUE(world.data->IsAwaited(120, 121)) << "such a block waits for its whole timeout";
}

TEST(SetCollectorTest, PurgesDoNotProlongAWait) {
  CollectorWorld world({.pull_retry_threshold = 5s});
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("lost");
  world.Run(3s);
  world.meaning.AddUnsigned({testing::PrivateTransaction(
      "purge", {{testing::kCollection, {{.key = "other", .is_delete = true, .is_purge = true}}}})});
  world.AddBlock("");
  world.Run(1s);
  ASSERT_EQ(world.Use().purged, 1U);
  const base::SteadyTime validated = world.Now() - 4s;
  EXPECT_TRUE(world.data->WaitEnd(4, validated) == validated + 5s);
}

TEST(SetCollectorTest, ANewBlockGoesBeforeABacklogThatHasTakenAllRoom) {
  CollectorWorld world({}, {.max_wanted = 20, .max_request_sets = 2});
  PlayedGiver& giver = world.giver(0);
  giver.play = PlayedGiver::BeSilent;
  // The organisation is admitted to the collection after its old blocks.
  world.meaning.Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg2}, testing::kCollection));
  for (int i = 0; i < 20; ++i) world.AddBlock("old" + std::to_string(i));
  ASSERT_TRUE(world.RunUntil([&] { return world.data->gathered_to() == 21; }, 500ms));
  world.meaning.Define(testing::kChaincode, 21, testing::ConfigsFor({kOrg1}, testing::kCollection));
  const std::string key = "namespaces/fields/" + std::string(testing::kChaincode) + "/Collections";
  world.meaning.AddUnsigned({testing::PrivateTransaction("admission", {}, {}, {{"_lifecycle", key, "package"}})});
  world.data->HeightChanged();
  ASSERT_TRUE(world.RunUntil([&] { return world.Use().missing == 20 && !giver.requests.empty(); }, 500ms));
  world.AddBlock("new");
  ASSERT_TRUE(world.RunUntil([&] { return world.Use().missing == 21; }, 100ms));
  giver.play = PlayedGiver::GiveAll;
  PlayedGiver::GiveAll(giver.requests.at(0));
  ASSERT_TRUE(world.RunUntil([&] { return world.Use().held == 21; }, 1min));
  EXPECT_EQ(giver.requests.at(1).digests.at(0).tx_id, "new");
}

// Adds a block with a missing set, and returns how long a query over its collection waits.
base::Duration WaitAsQuery(CollectorWorld& world) {
  const base::SteadyTime since = world.Now();
  const std::uint64_t block = world.meaning.height();
  world.AddBlock(std::to_string(block));
  bool may_read = false;
  const auto wait = world.data->AwaitSets({testing::kChaincode, testing::kCollection}, {}, {block, UINT64_MAX},
                                          [&](const base::Result<void>& outcome) { may_read = outcome.has_value(); });
  EXPECT_TRUE(world.RunUntil([&] { return may_read; }, 2min));
  return world.Now() - since;
}

TEST(SetCollectorTest, OneRoundLastsOnlyWhileAReachablePeerMayHaveTheSet) {
  CollectorWorld world({.waits_one_round = true});
  EXPECT_EQ(world.data->block_wait(), 2s);
  world.Run(10s);
  int requests = 0;
  world.giver(0).play = [&](const PlayedGiver::Request& request) {
    ++requests == 1 ? PlayedGiver::Refuse(request) : PlayedGiver::GiveAll(request);
  };
  EXPECT_LT(WaitAsQuery(world), 1500ms);
  EXPECT_EQ(world.Use().held, 1U) << "the giver was committing the block at first";
  world.giver(0).play = PlayedGiver::BeSilent;
  EXPECT_EQ(std::chrono::floor<std::chrono::seconds>(WaitAsQuery(world)), 11s);
  world.giver(0).play = PlayedGiver::Refuse;
  EXPECT_LT(WaitAsQuery(world), 1500ms);
  world.giver(0).play = [&](const PlayedGiver::Request&) { world.giver(0).peer.gossip().LeaveChannel(kChannel); };
  EXPECT_LT(WaitAsQuery(world), 8s) << "the silent peer is no longer a member";
}

TEST(SetCollectorTest, AsksAsSoonAsTheHolderIsReachableAgain) {
  for (const base::Duration outage : {8s, 15s, 100s}) {
    CollectorWorld world;
    world.SetReachable(false);
    world.giver(0).play = PlayedGiver::BeSilent;
    for (int i = 0; i < 30; ++i) world.AddBlock(std::to_string(i));
    world.Run(outage);
    world.SetReachable(true);
    world.Run(100ms);  // The requests from the outage are lost.
    world.giver(0).play = PlayedGiver::GiveAll;
    ASSERT_TRUE(world.RunUntil([&] { return world.Members() == 1; }, 1min));
    EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == 30; }, 3s)) << outage.count();
  }
}

TEST(SetCollectorTest, DataIsUnaskedUntilEachReachablePeerHasHadItsChance) {
  for (const auto play : {PlayedGiver::Refuse, PlayedGiver::BeSilent}) {
    CollectorWorld world;
    const auto has_asked = [&] { return !world.data->HasUnasked(2); };
    world.giver(0).play = play;
    world.AddBlock("tx");
    ASSERT_TRUE(world.RunUntil(has_asked, 15s));
    EXPECT_FALSE(world.giver(0).requests.empty());
    EXPECT_FALSE(world.RunUntil(std::not_fn(has_asked), 3min));
    world.AddGiver();
    ASSERT_TRUE(world.RunUntil([&] { return world.Members() == 2; }, 1min));
    ASSERT_TRUE(world.RunUntil(has_asked, 3s));
    EXPECT_EQ(world.Use().held, 1U);
  }
}

TEST(SetCollectorTest, AsksAgainWithoutThePauseBetweenRounds) {
  CollectorWorld world;
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("tx");
  world.Run(3min);
  world.giver(0).play = PlayedGiver::GiveAll;
  ASSERT_FALSE(world.data->HasUnasked(2));
  world.data->AskAgain();
  ASSERT_TRUE(world.RunUntil([&] { return !world.data->HasUnasked(2); }, 500ms));
  EXPECT_EQ(world.Use().held, 1U);
}

TEST(SetCollectorTest, AQueryDoesNotWaitForASetThatIsNeverRequested) {
  CollectorWorld world({.pull_retry_threshold = 0s, .reconciliation_enabled = false});
  world.Run(1s);
  EXPECT_LT(WaitAsQuery(world), 500ms);
}

TEST(SetCollectorTest, AReadThatOutlivesItsChannelEndsWithAnError) {
  CollectorWorld world;
  bool has_failed = false;
  const auto wait = world.data->AwaitSets({testing::kChaincode, testing::kCollection}, {}, {1, 0},
                                          [&](const base::Result<void>& outcome) { has_failed = !outcome; });
  world.data.reset();
  EXPECT_TRUE(world.RunUntil([&] { return has_failed; }, 3s));
}

TEST(SetCollectorTest, AsksANewMemberAtOnce) {
  CollectorWorld world;
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("tx");
  world.Run(10min);
  world.AddGiver();
  EXPECT_TRUE(world.RunUntil([&] { return world.Members() == 2; }, 1min));
  EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 3s));
}

TEST(SetCollectorTest, AsksForWhatWasNotedBeforeTheDiskFailed) {
  CollectorWorld world;
  world.Run(1min);  // nothing was missing
  world.meaning.AddUnsigned({testing::TransactionWith("tx", "of tx")});
  world.meaning.Break(2);
  world.AddBlock("");
  EXPECT_TRUE(world.RunUntil([&] { return world.log.Has("cannot be used"); }, 1s));
  world.meaning.Break(std::nullopt);
  EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 10s));
}

TEST(SetCollectorTest, NobodyIsBlamedForTheOwnDisk) {
  CollectorWorld world;
  world.giver(0).play = [&](const PlayedGiver::Request& request) {
    if (world.giver(0).requests.size() == 1) world.disk.FailAt(world.disk.operations() + 1);
    PlayedGiver::GiveAll(request);
  };
  world.AddBlock("tx");
  EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 1min));
  EXPECT_EQ(world.giver(0).requests.size(), 2U);
  EXPECT_EQ(world.Counted("gossip_privdata_wrong_sets_received"), 0U);
  EXPECT_FALSE(world.log.Has("are not what was asked for"));
}

TEST(SetCollectorTest, TellsOfWhatNobodyGivesInTimeAndWhenItIsHere) {
  CollectorWorld world({.pull_retry_threshold = 7s});
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("tx");
  world.Run(5s);
  EXPECT_FALSE(world.log.Has("Could not fetch"));
  world.Run(5s);
  EXPECT_TRUE(world.log.Has(
      "Could not fetch (or mark to reconcile later) 1 eligible collection private write sets for block [1] (0 from "
      "local cache, 0 from transient store, 0 from other peers). Will commit block with missing private write sets:["
      "txID: tx, seq: 0, namespace: marbles, collection: prices]"));
  EXPECT_FALSE(world.log.Has("Reconciliation cycle finished successfully"));
  world.giver(0).play = PlayedGiver::GiveAll;
  EXPECT_TRUE(world.RunUntil([&] { return world.log.Has("Reconciliation cycle finished successfully"); }, 1min));
  EXPECT_EQ(world.Use().held, 1U);
}

TEST(SetCollectorTest, AnOverdueBlockNamesTenOfItsSets) {
  CollectorWorld world({.pull_retry_threshold = 1s});
  world.giver(0).play = [](const PlayedGiver::Request& request) {
    PlayedGiver::Give(request, [](const std::string& id) { return id == "0" || id == "given" ? ContentOf(id) : ""; });
  };
  std::vector<std::string> transactions;
  for (int i = 0; i < 13; ++i) transactions.push_back(testing::TransactionWith(std::to_string(i), "of 0"));
  world.meaning.AddUnsigned(transactions);
  world.AddBlock("given");
  world.Run(3s);
  EXPECT_TRUE(world.log.Has(" 1 from other peers"));
  EXPECT_TRUE(world.log.Has("seq: 10, namespace: marbles, collection: prices; and 2 more]"));
  EXPECT_EQ(world.Metrics().GetTimeHistogram("gossip_privdata_fetch_duration", "", {{"channel", kChannel}}).count(),
            2U);
}

TEST(SetCollectorTest, EachReconciliationReportsOnlyItsOwnBlocks) {
  CollectorWorld world({.pull_retry_threshold = 1s});
  for (const int block : {1, 3}) {
    world.giver(0).play = PlayedGiver::Refuse;
    for (const int number : {block, block + 1}) world.AddBlock(std::to_string(number));
    world.Run(2s);
    world.giver(0).play = PlayedGiver::GiveAll;
    world.log.lines.clear();
    world.Run(1min);
    const auto tells = [](const std::string& line) { return line.contains("Reconciliation cycle"); };
    EXPECT_EQ(std::ranges::count_if(world.log.lines, tells), 1);
    EXPECT_TRUE(world.log.Has(fmt::format(" 2 private data sets of blocks {} to {}", block, block + 1)));
  }
}

TEST(SetCollectorTest, SaysNothingOfWhatComesInTime) {
  CollectorWorld world({.pull_retry_threshold = 7s});
  world.AddBlock("tx");
  ASSERT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 1s));
  world.Run(10min);
  EXPECT_FALSE(world.log.Has("Could not fetch"));
  EXPECT_FALSE(world.log.Has("Reconciliation"));
}

TEST(SetCollectorTest, AsksNobodyIfPullingAndReconciliationAreSwitchedOff) {
  CollectorWorld world({.pull_retry_threshold = 0s, .reconciliation_enabled = false});
  world.AddBlock("tx");
  world.Run(10min);
  EXPECT_EQ(world.Use().missing, 1U);
  EXPECT_TRUE(world.giver(0).requests.empty());
}

TEST(SetCollectorTest, ReconciliationAsksAtOnceAlsoIfPullingIsSwitchedOff) {
  CollectorWorld world({.pull_retry_threshold = 0s});
  world.AddBlock("tx");
  EXPECT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 100ms));
  world.Run(10min);
  EXPECT_FALSE(world.log.Has("Could not fetch"));
}

TEST(SetCollectorTest, WithoutReconciliationItAsksForNewBlocksOnly) {
  CollectorWorld world({.pull_retry_threshold = 7s, .reconciliation_enabled = false});
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("late");
  world.Run(5s);
  EXPECT_GT(world.giver(0).requests.size(), 1U);
  world.Run(10s);
  world.giver(0).play = PlayedGiver::GiveAll;
  world.AddBlock("new");
  world.Run(10min);
  EXPECT_EQ(world.Use().held, 1U);
  EXPECT_EQ(world.Use().missing, 1U);
}

// What was removed leaves the disk once, and not at each start again.
TEST(SetCollectorTest, ForgetsWhatHasLeftTheDisk) {
  CollectorWorld world({.erase_expired_within = 1min});
  world.meaning.Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection, 1));
  world.AddBlock("tx");
  ASSERT_TRUE(world.RunUntil([&] { return world.Use().held == 1; }, 1min));
  for (int i = 0; i < 2; ++i) world.AddBlock("");
  ASSERT_TRUE(world.RunUntil([&] { return world.Use().expired == 1; }, 1min));
  const auto garbage = [&] {
    privatestore::CommittedStore store(*world.private_data, kChannel);
    EXPECT_TRUE(store.Load());
    return privatestore::TakeGarbage(store);
  };
  EXPECT_EQ(garbage(), (privatestore::BlockRange{1, 1}));
  world.Run(1min);
  world.AddBlock("");
  world.Run(1s);
  EXPECT_EQ(garbage(), std::nullopt);
}

TEST(SetCollectorTest, TellsOfEachBlockWhenItsTimeIsOver) {
  CollectorWorld world({.pull_retry_threshold = 7s});
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("tx");
  world.Run(3s);
  world.AddBlock("later");
  world.Run(20s);
  EXPECT_TRUE(world.log.Has("for block [1]"));
  EXPECT_TRUE(world.log.Has("for block [2]"));
}

TEST(SetCollectorTest, ANewBlocksDataIsAskedForEachSecondThoughOldDataNeverComes) {
  CollectorWorld world;
  world.giver(0).play = PlayedGiver::Refuse;
  world.AddBlock("old");
  world.Run(10min);  // The pauses between rounds are the longest by now.
  world.AddBlock("new");
  world.Run(12s);
  ASSERT_TRUE(world.data->IsPending(2));
  world.giver(0).play = PlayedGiver::GiveAll;
  EXPECT_TRUE(world.RunUntil([&] { return !world.data->IsPending(2); }, 1500ms));
}

}  // namespace
}  // namespace grapevine::privatedata
