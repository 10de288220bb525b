#include "committer/committer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "committer/collection_lookup.h"
#include "committer/committer_world.h"
#include "ledger/block.h"
#include "ledger/block_run.h"
#include "ledger/transaction_id.h"
#include "msp/block.h"
#include "support/seeds.h"

namespace grapevine::committer {
namespace {

using testing::CommitterWorld;
using ::testing::HasSubstr;

class CommitterChainTest : public ::testing::TestWithParam<std::string> {};

TEST_P(CommitterChainTest, ValidatesAsFabricsPeersDid) {
  CommitterWorld world(GetParam());
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
  EXPECT_EQ(world.Compare(), "");
  EXPECT_EQ(world.committer->status().state, CommitterState::kCurrent);
}

// The committer takes some of the blocks, and reads the others because it is busy or has no room.
TEST_P(CommitterChainTest, ValidatesTheSameWithBlocksThatAreHandedOver) {
  CommitterWorld world(GetParam());
  world.config.max_ahead_blocks = 3;
  world.Start();
  const auto& blocks = world.golden->blocks();
  for (std::uint64_t number = 0; number < blocks.size(); ++number) {
    world.commits.push_back(
        world.ledger->Store(blocks[number], [&, number] { world.committer->TakeStoredBlock(number, blocks[number]); }));
    if (number % 10 > 4) continue;
    ASSERT_TRUE(world.Reaches(number + 1));
  }
  ASSERT_TRUE(world.Reaches(blocks.size()));
  EXPECT_EQ(world.Compare(), "");
}

TEST(CommitterTest, DoesNotReadABlockThatIsHandedOver) {
  CommitterWorld world("state");
  world.Start();
  world.Commit(10);
  ASSERT_TRUE(world.Reaches(10));
  const base::Bytes& block = world.golden->blocks()[10];
  world.commits.push_back(world.ledger->Store(block, [&] {
    ASSERT_TRUE(world.disk.Remove("chains/mychannel/blockfile_000000"));
    world.committer->TakeStoredBlock(10, block);
  }));
  ASSERT_TRUE(world.Reaches(11));
  EXPECT_EQ(world.Compare(), "");
}

TEST(CommitterTest, ValidatesALoneBlockInOneJob) {
  for (const std::size_t part : {1000, 1}) {
    CommitterWorld world("state");
    world.config.max_job_transactions = part;
    world.Start();
    const auto& blocks = world.golden->blocks();
    const auto has_several = [](const base::Bytes& block) {
      return ledger::ParseBlock(block)->transactions.size() > 1;
    };
    const auto number = static_cast<std::uint64_t>(std::ranges::find_if(blocks, has_several) - blocks.begin());
    world.Commit(number);
    ASSERT_TRUE(world.Reaches(number));
    const std::uint64_t before = world.process->workers.submitted();
    world.commits.push_back(
        world.ledger->Store(blocks[number], [&] { world.committer->TakeStoredBlock(number, blocks[number]); }));
    ASSERT_TRUE(world.Reaches(number + 1));
    EXPECT_EQ(world.process->workers.submitted() - before == 2, part > 1)
        << "one job stores it; the parts of a large block are checked side by side";
    EXPECT_EQ(world.Compare(), "");
  }
}

// The default of FindValidated reads the answer from the whole block.
TEST_P(CommitterChainTest, FindsTheCodeOfEachTransactionWithoutItsBlock) {
  CommitterWorld world(GetParam());
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
  const ValidatedBlocks blocks = world.committer->blocks();
  std::map<std::string, ledger::TransactionLocation> expected;
  for (const base::Bytes& block : world.golden->blocks()) {
    const auto view = ledger::ParseBlock(block).value();
    for (const base::ByteView envelope : view.transactions) {
      const std::string id = ledger::TransactionId(envelope);
      if (!id.empty()) expected[id] = blocks.StateView::FindValidated(id).value();
    }
  }
  ASSERT_TRUE(std::ranges::any_of(expected, [](const auto& entry) { return entry.second.validation_code != 0; }));

  ASSERT_TRUE(world.disk.Remove("chains/mychannel/blockfile_000000"));
  for (const auto& [id, location] : expected) {
    EXPECT_EQ(blocks.FindValidated(id).value(), location) << id;
    EXPECT_EQ(blocks.Until(location.block).FindValidated(id).error().code, base::ErrorCode::kNotFound) << id;
  }
  EXPECT_FALSE(blocks.ReadByTransactionId(expected.begin()->first));
  EXPECT_EQ(blocks.FindValidated("unknown").error().code, base::ErrorCode::kNotFound);
}

INSTANTIATE_TEST_SUITE_P(Chains, CommitterChainTest,
                         ::testing::Values("policies", "state", "malformed", "legacy", "couch"),
                         [](const auto& chain) { return chain.param; });

// Large blocks are shared by jobs, small groups and little memory change nothing.
TEST(CommitterTest, ValidatesTheSameInSmallSteps) {
  CommitterWorld world("large");
  world.config.max_ahead_bytes = 20'000;
  world.config.max_read_bytes = 10'000;
  world.config.max_job_transactions = 7;
  world.config.max_group_blocks = 2;
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
  EXPECT_EQ(world.Compare(), "");
}

TEST(CommitterTest, TellsOfItsGrowthAndOfTheConfigurationInForce) {
  CommitterWorld world("policies");
  world.Start();
  std::vector<std::uint64_t> heights;
  const auto observer = world.committer->OnGrowth([&] { heights.push_back(world.committer->height()); });
  std::set<std::uint64_t> sequences;
  std::set<std::uint64_t> numbers;
  while (world.next_commit < world.golden->blocks().size()) {
    world.Commit(1);
    world.Run();
    sequences.insert(world.committer->config()->sequence());
    numbers.insert(world.committer->config_number());
  }
  EXPECT_EQ(heights.size(), world.golden->blocks().size());
  EXPECT_EQ(heights.back(), world.golden->blocks().size());
  EXPECT_GT(sequences.size(), 2U);
  EXPECT_EQ(sequences.size(), numbers.size());
  EXPECT_EQ(*numbers.rbegin(), world.ledger->config_block()->number);
  const std::uint64_t number = world.committer->config_number();
  world.Start();
  world.Run();
  EXPECT_EQ(world.committer->config_number(), number);
}

// Even if nothing comes after the block that replaced it.
TEST(CommitterTest, KeepsNothingOfAnEarlierConfiguration) {
  CommitterWorld world("policies");
  world.Start();
  std::weak_ptr<const msp::ChannelConfig> known;
  std::set<std::uint64_t> sequences;
  while (world.next_commit < world.golden->blocks().size()) {
    world.Commit(1);
    world.Run();
    if (!sequences.insert(world.committer->config()->sequence()).second) continue;
    EXPECT_TRUE(known.expired()) << "at block " << world.next_commit - 1;
    known = world.committer->config();
  }
  EXPECT_GT(sequences.size(), 2U);
}

TEST(CommitterTest, GivesBlocksWithWhatItKnowsAndWithoutClaimsOfOthers) {
  CommitterWorld world("state");
  world.folder.refuses = true;
  world.Start();
  world.Commit(4);
  world.scheduler.RunFor(std::chrono::seconds(1));
  ASSERT_EQ(world.ledger->height(), 4U);
  const auto slots = [](const base::Bytes& block) {
    const auto view = ledger::ParseBlock(block).value();
    return std::pair(view.metadata.at(2), view.metadata.at(4));
  };
  // The files have "not validated" there.
  const auto unvalidated = world.committer->blocks().ReadAny(0, 3, 1 << 20).value();
  ASSERT_EQ(unvalidated.size(), 4U);
  for (const base::Bytes& block : unvalidated) {
    EXPECT_EQ(slots(block), std::pair(base::ByteView(), base::ByteView()));
  }
  EXPECT_EQ(world.committer->blocks().Read(2).error().code, base::ErrorCode::kNotFound);

  world.folder.refuses = false;
  ASSERT_TRUE(world.Reaches(4));
  const auto validated = world.committer->blocks().ReadAny(0, 3, 1 << 20).value();
  ASSERT_EQ(validated.size(), 4U);
  for (std::uint64_t number = 0; number < 4; ++number) {
    EXPECT_TRUE(world.committer->blocks().Read(number).value() == validated[number]);
    const auto [codes, commit_hash] = slots(validated[number]);
    state::BlockChanges changes;
    changes.number = number;
    changes.codes = codes;
    changes.commit_hash = msp::ParseBlockMetadata(commit_hash).value().value;
    EXPECT_EQ(world.golden->Compare(changes), "");
  }
}

TEST(CommitterTest, ARunHasValidatedBlocksWithTheirResults) {
  CommitterWorld world("state");
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  const ValidatedBlocks blocks = world.committer->blocks().Until(world.golden->blocks().size() - 1);
  std::size_t runs = 0;
  std::uint64_t next = 0;
  for (; next < blocks.height(); ++runs) {
    const ledger::BlockRun run = blocks.ReadRun(next, UINT64_MAX, ledger::kRunBytes).value();
    for (const ledger::BlockView& block : run.blocks) {
      EXPECT_TRUE(ledger::SerializeBlock(block) == blocks.Read(next++).value().view()) << block.header.number;
    }
  }
  EXPECT_LT(runs, blocks.height() / 2);
  EXPECT_EQ(blocks.ReadRun(next, next, ledger::kRunBytes).error().code, base::ErrorCode::kNotFound);
  const ValidatedBlocks without_state(world.ledger->reader(), nullptr, blocks.height());
  EXPECT_EQ(without_state.ReadRun(0, 2, ledger::kRunBytes).error().code, base::ErrorCode::kUnavailable);
}

// What somebody reads for minutes neither changes nor holds up blocks.
TEST(CommitterTest, GivesTheStateOfOneMoment) {
  CommitterWorld world("state");
  world.Start();
  EXPECT_FALSE(world.committer->blocks().AtOneMoment());
  const auto read = [](const ValidatedBlocks& blocks) {
    std::string all;
    EXPECT_TRUE(blocks.state()->ScanAll([&](base::ByteView name_space, base::ByteView key, const auto& value) {
      all += fmt::format("{}/{}={} ", name_space, key, base::ToHex(value.value));
      return true;
    }));
    return all;
  };
  constexpr std::size_t kFirst = 6;
  world.Commit(kFirst);
  world.Run();
  const ValidatedBlocks moment = world.committer->blocks().AtOneMoment().value();
  const std::string before = read(moment);
  EXPECT_EQ(moment.height(), kFirst);
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_EQ(read(moment), before);
  EXPECT_EQ(moment.Read(kFirst).error().code, base::ErrorCode::kNotFound);
  EXPECT_NE(read(world.committer->blocks()), before);
}

TEST(CommitterTest, LogsWhosePolicyHasFailed) {
  CommitterWorld world("policies");
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  const auto expect = [&](const std::string& place, const std::string& reason) {
    EXPECT_THAT(world.log.With("transaction " + place + " is invalid"),
                ::testing::ElementsAre(HasSubstr("ENDORSEMENT_POLICY_FAILURE: the policy of " + reason)));
  };
  expect("5.10", "chaincode and is not satisfied");
  expect("12.2", "key 'L' in chaincode or is not satisfied");
  // This is the hash of the private key P.
  expect("12.6", "key hash 5c62e091b8c0565f1bafad0dad5934276143ae2ccef7a5381e8ada5b1a8d26d2 in collection c12 of");
  expect("13.1", "key 'Q' in chaincode or is changed earlier in the block");
  expect("17.1", "collection cand of chaincode or is not satisfied");
  expect("17.7", "chaincode and is not satisfied");
  EXPECT_THAT(world.log.With("transaction 12.1 "), ::testing::IsEmpty());
}

TEST(CommitterTest, CountsWhatBecameOfTransactions) {
  CommitterWorld world("state");
  world.Start();
  world.CommitAll();
  const std::uint64_t height = world.golden->blocks().size();
  ASSERT_TRUE(world.Reaches(height));
  const std::map<std::string, std::uint64_t> recorded = {
      {"VALID", 170}, {"MVCC_READ_CONFLICT", 23}, {"PHANTOM_READ_CONFLICT", 24}, {"ENDORSEMENT_POLICY_FAILURE", 3}};
  EXPECT_EQ(world.committer->status().codes.first_block, 0U);
  EXPECT_EQ(world.committer->status().codes.transactions, recorded);
  world.committer->Rebuild("somebody wants it");
  ASSERT_TRUE(world.scheduler.RunUntil([&] { return world.committer->height() < height; }, std::chrono::minutes(1)));
  ASSERT_TRUE(world.Reaches(height));
  EXPECT_EQ(world.committer->status().codes.transactions, recorded);
  world.Start();
  ASSERT_TRUE(world.Reaches(height));
  EXPECT_EQ(world.committer->status().codes.first_block, height);
  EXPECT_TRUE(world.committer->status().codes.transactions.empty());
}

TEST(CommitterTest, KnowsWhichCollectionsThereAre) {
  CommitterWorld world("state");
  world.Start();
  world.CommitAll();
  const std::uint64_t height = world.golden->blocks().size();
  ASSERT_TRUE(world.Reaches(height));
  const auto undefined = [&](const char* chaincode, const char* collection) {
    std::optional<bool> outcome;
    const auto look_up = LooksUndefined(*world.committer, world.config.database, chaincode, collection, height,
                                        [&](bool result) { outcome = result; });
    world.Run();
    return outcome.value();
  };
  EXPECT_FALSE(undefined("S2", "c"));
  EXPECT_FALSE(undefined("S2", "_implicit_org_Org1MSP"));
  EXPECT_FALSE(undefined("_lifecycle", "_implicit_org_Org1MSP"));
  EXPECT_TRUE(undefined("S2", "another"));
  EXPECT_TRUE(undefined("another", "c"));
  EXPECT_FALSE(LooksUndefined(*world.committer, world.config.database, "another", "c", height + 1, [](bool) {}));
}

TEST(CommitterTest, GoesOnWhenTheDiskTakesTheStateAgain) {
  CommitterWorld world("state");
  world.folder.refuses = true;
  world.Start();
  world.CommitAll();
  world.scheduler.RunFor(std::chrono::seconds(5));
  EXPECT_EQ(world.ledger->height(), world.golden->blocks().size());
  EXPECT_EQ(world.committer->status().state, CommitterState::kFailing);
  EXPECT_EQ(world.committer->status().reason, "no state today");
  EXPECT_TRUE(world.committer->status().is_trouble());
  world.folder.refuses = false;
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_EQ(world.committer->status().state, CommitterState::kCurrent);
  EXPECT_EQ(world.committer->status().reason, "");
  EXPECT_EQ(world.Compare(), "");
}

TEST(CommitterTest, BuildsADamagedStateAnew) {
  CommitterWorld world("state");
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  world.Stop();
  base::IndexBatch garbage;
  garbage.Put("s", "?");
  ASSERT_TRUE(world.disk.OpenIndex("state").value()->Write(garbage, true));
  world.Start();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_EQ(world.folder.removals, 1);
  EXPECT_EQ(world.Compare(), "");
}

// The ledger was removed and is that of another channel of the same name, or is shorter than it was.
TEST(CommitterTest, BuildsTheStateOfAnotherChainAnew) {
  for (const std::size_t blocks : {3, 1000}) {
    CommitterWorld world("state");
    world.Start();
    world.Commit(10);
    ASSERT_TRUE(world.Reaches(10));
    world.RemoveLedger();
    world.golden = &testing::Golden("policies");
    world.folder.refuses = true;  // until the new ledger is there
    world.Start();
    world.Commit(blocks);
    world.scheduler.RunFor(std::chrono::seconds(1));
    world.folder.refuses = false;
    ASSERT_TRUE(world.scheduler.RunUntil(
        [&] { return world.folder.removals == 1 && world.committer->height() == world.next_commit; },
        std::chrono::minutes(1)));
    EXPECT_EQ(world.Compare(), "");
  }
}

// Returns block 5 of the chain "state" with this transaction in place of its own.
base::Bytes FifthBlockWith(base::ByteView transaction) {
  auto view = ledger::ParseBlock(testing::Golden("state").blocks()[5]).value();
  view.transactions = {transaction};
  const crypto::Digest data_hash = view.DataHash();
  view.header.data_hash = data_hash.view();
  return base::Bytes(ledger::SerializeBlock(view));
}

// A release that stops at this block leaves it stored, and the state before it.
TEST(CommitterTest, GoesOnAtTheBlockWhereAnEarlierReleaseHasStopped) {
  CommitterWorld world("state");
  world.Start();
  world.committer->HoldAt(5);
  world.Commit(5);
  world.CommitNext(FifthBlockWith(base::ByteView("\x0a\x02\x12\x00", 4)));  // This payload has no headers.
  world.Run();
  ASSERT_EQ(world.committer->height(), 5U);
  world.Start();
  world.Run();
  EXPECT_EQ(world.committer->height(), 6U);
  EXPECT_THAT(world.committer->status().codes.transactions,
              ::testing::ElementsAre(::testing::Pair("BAD_COMMON_HEADER", 1)));
}

TEST(CommitterTest, StopsWhereTheOutcomeIsNotDefined) {
  CommitterWorld world("state");
  world.Start();
  world.Commit(5);
  ASSERT_TRUE(world.Reaches(5));
  // This transaction of another chain writes to a collection that does not exist here.
  world.CommitNext(FifthBlockWith(ledger::ParseBlock(testing::Golden("policies").blocks()[12])->transactions[6]));
  world.Run();
  EXPECT_EQ(world.ledger->height(), 6U);
  EXPECT_EQ(world.committer->height(), 5U);
  const CommitterStatus status = world.committer->status();
  EXPECT_EQ(status.state, CommitterState::kStopped);
  EXPECT_THAT(status.reason, HasSubstr("from block 5 on: block 5: transaction 0"));
  EXPECT_TRUE(world.committer->blocks().Read(4));
  EXPECT_EQ(world.metrics.Snapshot().at("grapevine_judgement_trouble{channel=\"mychannel\"}"), 1);
}

TEST(CommitterTest, ValidatesNothingWithoutTheGenesisBlock) {
  CommitterWorld world("state");
  const auto first = ledger::ParseBlock(world.golden->blocks()[3]).value();
  world.start = {.first_block = 3, .previous_hash = std::string(first.header.previous_hash)};
  world.Start();
  world.next_commit = 3;
  world.Commit(2);
  world.Run();
  EXPECT_EQ(world.ledger->height(), 5U);
  EXPECT_EQ(world.committer->height(), 0U);
  EXPECT_EQ(world.committer->status().state, CommitterState::kNotValidated);
  EXPECT_FALSE(world.committer->status().is_trouble());
  EXPECT_THAT(world.committer->status().reason, HasSubstr("join with the genesis block"));
}

TEST(CommitterTest, SaysForHowLongItCatchesUp) {
  CommitterWorld world("large");
  world.config.max_group_blocks = 1;
  world.folder.refuses = true;
  world.Start();
  world.CommitAll();
  world.scheduler.RunFor(std::chrono::milliseconds(500));
  world.folder.refuses = false;
  ASSERT_TRUE(world.Reaches(100));
  const CommitterStatus status = world.committer->status();
  EXPECT_EQ(status.state, CommitterState::kBuilding);
  ASSERT_TRUE(status.time_left);
  const base::SteadyTime begin = world.scheduler.Now();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_NEAR(static_cast<double>((world.scheduler.Now() - begin).count()),
              static_cast<double>(status.time_left->count()), 0.5 * static_cast<double>(status.time_left->count()));
}

// Every operation of the disk fails once in the middle, and the process or the machine dies with it.
TEST(CommitterTest, ComesToTheSameStateAfterACrashAtAnyMoment) {
  const auto work = [](CommitterWorld& world) {
    if (!world.Start()) return;
    const std::uint64_t end = world.golden->blocks().size();
    while (!world.disk.crashed() && world.committer->height() < end) {
      world.Commit(2);
      if (!world.scheduler.RunUntil(
              [&] { return world.disk.crashed() || world.committer->height() == world.next_commit; },
              std::chrono::minutes(10))) {
        return;
      }
    }
  };
  std::uint64_t operations = 0;
  {
    CommitterWorld world("policies");
    work(world);
    operations = world.disk.operations();
  }
  ASSERT_GT(operations, 50U);
  for (const std::uint64_t seed : grapevine::testing::Seeds(40)) {
    SCOPED_TRACE(fmt::format("GRAPEVINE_SEED={}", seed));
    CommitterWorld world("policies");
    world.random = base::Random(seed);
    for (int crashes = 0; crashes < 3; ++crashes) {
      world.disk.CrashAt(world.disk.operations() + 1 + world.random.Below(operations / 2));
      work(world);
      world.Crash(static_cast<simulation::Unsynced>(world.random.Below(3)));
    }
    work(world);
    ASSERT_EQ(world.committer->height(), world.golden->blocks().size()) << world.committer->status().reason;
    ASSERT_EQ(world.Compare(), "");
  }
}

TEST(CommitterTest, PausesBrieflyAgainAfterItHasRecovered) {
  CommitterWorld world("state");
  world.folder.refuses = true;
  world.Start();
  world.Commit(10);
  world.scheduler.RunFor(std::chrono::minutes(5));  // the pauses are the longest by now
  world.folder.refuses = false;
  ASSERT_TRUE(world.Reaches(10));
  world.folder.refuses = true;
  world.committer->Rebuild("a test wants it");
  world.scheduler.RunFor(std::chrono::milliseconds(50));
  EXPECT_EQ(world.committer->status().state, CommitterState::kBuilding) << "a single failure is no trouble yet";
  world.folder.refuses = false;
  world.scheduler.RunFor(std::chrono::seconds(5));
  EXPECT_EQ(world.committer->height(), 10U);
}

TEST(CommitterTest, IsBuiltAnewInTheMiddleOfItsWork) {
  CommitterWorld world("state");
  world.config.max_group_blocks = 1;
  world.Start();
  world.CommitAll();
  for (const std::uint64_t height : {5, 10}) {
    ASSERT_TRUE(world.Reaches(height));
    world.committer->Rebuild("a test wants it");
  }
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_EQ(world.Compare(), "");
}

// Else the state would be opened twice, which a real disk refuses.
TEST(CommitterTest, BuildingAnewEndsAnEarlierPause) {
  CommitterWorld world("state");
  world.folder.refuses = true;
  world.Start();
  world.Commit(10);
  world.scheduler.RunFor(std::chrono::minutes(1));
  world.folder.refuses = false;
  world.committer->Rebuild("a test wants it");
  ASSERT_TRUE(world.Reaches(10));
  const int openings = world.folder.openings;
  world.scheduler.RunFor(std::chrono::minutes(1));
  EXPECT_EQ(world.folder.openings, openings);
}

// Nothing is read ahead for ever: what was validated makes place.
TEST(CommitterTest, ReadsAheadWithinItsBoundsAgainAndAgain) {
  CommitterWorld world("state");
  world.config.max_ahead_bytes = 1;  // one block
  world.config.max_read_bytes = 1;
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_EQ(world.Compare(), "");
}

TEST(CommitterTest, LogsEachBlockInFabricsWordsAndRationsOnlyOldOnes) {
  CommitterWorld world("state");
  world.config.near_blocks = 2;
  world.Start();
  world.CommitAll();
  const std::size_t height = world.golden->blocks().size();
  ASSERT_TRUE(world.Reaches(height));
  const auto lines = world.log.With("Committed block");
  ASSERT_EQ(lines.size(), height);
  for (std::size_t number = 1; number < height; ++number) {
    EXPECT_THAT(lines[number], ::testing::MatchesRegex(fmt::format(
                                   R"(INFO peer.kvledger: \[mychannel\] Committed block \[{}\] with [1-9][0-9]* )"
                                   R"(transaction\(s\) in [0-9]+ms .* commitHash=\[[0-9a-f]{{64}}\])",
                                   number)));
  }
  world.log.lines.clear();
  world.log.admits = false;
  world.committer->Rebuild("a test");
  ASSERT_TRUE(world.Reaches(height));
  EXPECT_THAT(world.log.lines, ::testing::ElementsAre(HasSubstr(fmt::format("block [{}]", height - 2)),
                                                      HasSubstr(fmt::format("block [{}]", height - 1))));
}

}  // namespace
}  // namespace grapevine::committer
