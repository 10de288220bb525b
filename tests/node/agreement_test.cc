// A node whose follower judges a recorded chain, and peers that say what became of it, on virtual time.
#include "node/agreement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "follower/follower_world.h"
#include "ledger/block.h"
#include "statetransfer/transfer_world.h"
#include "support/kept_log.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using follower::testing::Golden;
using statetransfer::kChannel;
using statetransfer::Server;
using ::testing::HasSubstr;

constexpr char kChain[] = "state";

// As a Fabric peer has stored it.
base::Bytes PeersBlock(std::uint64_t number) {
  const auto file =
      grapevine::testing::TestData() / "validation" / kChain / "blocks" / (std::to_string(number) + ".block");
  std::ifstream content(file, std::ios::binary);
  return base::Bytes(std::string(std::istreambuf_iterator<char>(content), {}));
}

void AnswerWith(const Server::Request& request, const base::Bytes& block) {
  Server::Answer(request, {Server::Payload(request.range.first, block)});
}

void AnswerWithCommitHash(const Server::Request& request, const std::string& slot) {
  AnswerWith(request, validation::testing::WithSlots(PeersBlock(request.range.first), {}, slot));
}

void SayTheTruth(const Server::Request& request) { AnswerWith(request, PeersBlock(request.range.first)); }
void Disagree(const Server::Request& request) { AnswerWithCommitHash(request, "\x0a\x20" + std::string(32, 'x')); }
void DisagreeInHashOnly(const Server::Request& request) {
  const base::Bytes block = PeersBlock(request.range.first);
  const std::string codes(ledger::ParseBlock(block).value().metadata.at(2));
  AnswerWith(request, validation::testing::WithSlots(block, codes, "\x0a\x20" + std::string(32, 'x')));
}

class AgreementTest : public statetransfer::TransferWorld {
 protected:
  void Start(std::vector<Server::Play> plays, state::StateDatabase database = state::StateDatabase::kLevelDb) {
    Build(plays.size());
    for (std::size_t i = 0; i < plays.size(); ++i) {
      server(i).play = [this, play = plays[i]](const Server::Request& request) {
        EXPECT_EQ(request.range.size(), 1U);
        asked_.push_back(request.range.first);
        play(request);
      };
    }
    base::Environment environment = node_->host().environment();
    environment.log = base::Logger(&warnings_, "gossip");
    index_ = disk_.OpenIndex("index").value();
    ledger_ = ledger::Ledger::Open(environment, disk_, *index_, {"chains/mychannel", kChannel, {}, {}}).value();
    follower_ =
        std::make_unique<follower::Follower>(environment, *ledger_, folder_, kChannel, follower::FollowerConfig());
    agreement_ = std::make_unique<AgreementCheck>(environment, node_->gossip(), *follower_, kChannel,
                                                  AgreementConfig{.interval_blocks = 10, .database = database});
  }
  // Everybody has so many blocks.
  void Grow(std::uint64_t height) {
    Commit(height);
    Advertise(std::vector<std::uint64_t>(servers_.size(), height));
    ASSERT_TRUE(RunUntil([&] { return follower_->height() == height; }, 60s));
  }
  // The node judges the blocks before the others have them, so that only the newest is compared.
  void GrowFirst(std::uint64_t height) {
    Commit(height);
    RunFor(1min);
    Grow(height);
  }
  // The node itself will have them.
  void Commit(std::uint64_t height) {
    while (ledger_->height() + commits_under_way_ < height) {
      ++commits_under_way_;
      ledger_
          ->Commit(Golden(kChain).blocks()[ledger_->height() + commits_under_way_ - 1],
                   [this](const base::Result<void>& stored) {
                     ASSERT_TRUE(stored);
                     --commits_under_way_;
                     follower_->HeightChanged();
                   })
          .Detach();
    }
  }
  std::uint64_t Count(const std::string& result) {
    return node_->host().metrics().CounterValue("grapevine_state_comparisons",
                                                {{"channel", kChannel}, {"result", result}});
  }
  std::int64_t Gauge(const std::string& name) {
    return node_->host().metrics().Snapshot().at(name + "{channel=\"mychannel\"}");
  }

  grapevine::testing::KeptLog warnings_;
  simulation::SimulatedDisk disk_;
  follower::testing::SimulatedStateFolder folder_{disk_};
  std::unique_ptr<base::KeyValueIndex> index_;
  std::unique_ptr<ledger::Ledger> ledger_;
  std::unique_ptr<follower::Follower> follower_;
  std::unique_ptr<AgreementCheck> agreement_;
  std::uint64_t commits_under_way_ = 0;
  std::vector<std::uint64_t> asked_;  // blocks, in the order of the questions
};

TEST_F(AgreementTest, AsksOnePeerAboutOneBlockOfSoMany) {
  Start({SayTheTruth, SayTheTruth});
  Grow(9);
  RunFor(1h);
  EXPECT_TRUE(asked_.empty());
  EXPECT_FALSE(agreement_->last());
  Grow(15);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_EQ(agreement_->last()->block, 10U);
  EXPECT_THAT(agreement_->last()->peer, HasSubstr(" of Org1MSP"));
  EXPECT_EQ(Gauge("grapevine_state_agreed_block"), 10);
  RunFor(1h);
  EXPECT_EQ(asked_, (std::vector<std::uint64_t>{10}));
  Grow(21);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last()->block == 20; }, 60s));
  EXPECT_EQ(asked_, (std::vector<std::uint64_t>{10, 20}));
  EXPECT_EQ(Refused("nonce"), 0U);
}

TEST_F(AgreementTest, TakesNothingElseForAnAnswer) {
  Start({[](const Server::Request&) {},                                                // silence
         [](const Server::Request& request) { Server::Answer(request, {}); },          // no block
         [](const Server::Request& request) { AnswerWith(request, PeersBlock(11)); },  // another block
         [](const Server::Request& request) { AnswerWith(request, base::Bytes("?")); },
         [](const Server::Request& request) { AnswerWithCommitHash(request, {}); }});  // from who does not judge
  Grow(11);
  RunFor(1h);
  EXPECT_EQ(asked_, std::vector<std::uint64_t>(5, 10));
  for (const char* result : {"timeout", "no_block", "other_block", "malformed", "not_judged"}) {
    EXPECT_EQ(Count(result), 1U) << result;
  }
  EXPECT_FALSE(agreement_->last());
  EXPECT_FALSE(follower_->status().is_trouble());
}

TEST_F(AgreementTest, GoesOnToWhoeverCanTell) {
  Start({[](const Server::Request&) {}, [](const Server::Request&) {}, SayTheTruth});
  Grow(11);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_LE(asked_.size(), 3U);
}

TEST_F(AgreementTest, BuildsTheStateAnewIfItDiffersAndNobodyElseCanTell) {
  Start({[this](const Server::Request& request) { folder_.removals == 0 ? Disagree(request) : SayTheTruth(request); }});
  Grow(11);
  ASSERT_TRUE(RunUntil([&] { return folder_.removals == 1; }, 60s));
  EXPECT_TRUE(follower_->status().is_trouble());
  EXPECT_THAT(follower_->status().reason, HasSubstr("has another world state after block 10"));
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 1);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_FALSE(follower_->status().is_trouble());
  EXPECT_EQ(follower_->status().reason, "");
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
}

TEST_F(AgreementTest, AsksTheOperatorIfItDiffersAgain) {
  bool right = false;
  Start({[&](const Server::Request& request) { right ? SayTheTruth(request) : Disagree(request); }});
  Grow(11);
  ASSERT_TRUE(RunUntil([&] { return Count("different") == 2; }, 5min));
  EXPECT_THAT(follower_->status().reason, HasSubstr("grapevine ledger audit"));
  Grow(21);
  ASSERT_TRUE(RunUntil([&] { return Count("different") == 3; }, 5min));
  EXPECT_TRUE(follower_->status().is_trouble());
  EXPECT_EQ(follower_->status().state, follower::FollowerState::kCurrent);
  EXPECT_EQ(folder_.removals, 1);
  right = true;
  Grow(31);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_FALSE(follower_->status().is_trouble());
}

// The chain's first transaction that sets a policy without a value is after block 20.
TEST_F(AgreementTest, WithCouchDbOnlyWarnsAfterAPolicyWasSetWithoutItsValue) {
  Start({DisagreeInHashOnly}, state::StateDatabase::kCouchDb);
  for (const std::uint64_t height : {31, 41}) {
    GrowFirst(height);
    RunFor(5min);
    EXPECT_EQ(asked_.back(), height - 1);
    EXPECT_FALSE(follower_->status().is_trouble());
  }
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
  EXPECT_EQ(folder_.removals, 0);
  EXPECT_THAT(warnings_.With("another commit hash"), ::testing::ElementsAre(HasSubstr("block 24 sets a key's policy")));
}

TEST_F(AgreementTest, WithCouchDbADifferenceBeforeSuchATransactionIsADispute) {
  Start({DisagreeInHashOnly}, state::StateDatabase::kCouchDb);
  GrowFirst(21);
  EXPECT_TRUE(RunUntil([&] { return follower_->status().is_trouble(); }, 5min));
}

TEST_F(AgreementTest, WithCouchDbOtherCodesAreADispute) {
  Start({Disagree}, state::StateDatabase::kCouchDb);
  GrowFirst(31);
  EXPECT_TRUE(RunUntil([&] { return follower_->status().is_trouble(); }, 5min));
}

TEST_F(AgreementTest, WithLevelDbSuchATransactionExcusesNothing) {
  Start({DisagreeInHashOnly});
  GrowFirst(31);
  EXPECT_TRUE(RunUntil([&] { return follower_->status().is_trouble(); }, 5min));
}

// Commit hashes are not signed: one peer alone must not make the others distrust themselves.
TEST_F(AgreementTest, BelievesNoSinglePeerAgainstAnother) {
  Start({Disagree, SayTheTruth, SayTheTruth});
  for (std::uint64_t height = 11; height <= 41; height += 10) {
    Grow(height);
    ASSERT_TRUE(RunUntil([&] { return agreement_->last() && agreement_->last()->block == height - 1; }, 60s));
    EXPECT_FALSE(follower_->status().is_trouble());
  }
  EXPECT_EQ(folder_.removals, 0);
}

// The first one that has a block may have nobody to ask, for as long as that takes.
TEST_F(AgreementTest, ComparesAsSoonAsAnotherPeerHasTheBlock) {
  Start({SayTheTruth, SayTheTruth});
  Commit(15);
  RunFor(1h);
  EXPECT_EQ(follower_->height(), 15U);
  EXPECT_TRUE(asked_.empty());
  Advertise({1, 11});
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 1s));
  EXPECT_EQ(agreement_->last()->block, 10U);
}

// The only ones there were wrong, and then the channel stands still for a year.
TEST_F(AgreementTest, ADisputeEndsWhenSomebodyElseComesBack) {
  Start({Disagree, SayTheTruth});
  Commit(11);
  RunFor(1min);
  Advertise({11, 1});
  ASSERT_TRUE(RunUntil([&] { return Count("different") == 2; }, 5min));
  RunFor(1h);
  EXPECT_TRUE(follower_->status().is_trouble());
  Advertise({11, 11});
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_FALSE(follower_->status().is_trouble());
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
}

// A channel that was left is nobody's trouble any more.
TEST_F(AgreementTest, NoAlarmOutlivesIt) {
  bool right = true;
  Start({[&](const Server::Request& request) { right ? SayTheTruth(request) : Disagree(request); }});
  Grow(11);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  right = false;
  Grow(21);
  ASSERT_TRUE(RunUntil([&] { return Count("different") == 2; }, 5min));
  EXPECT_EQ(Gauge("grapevine_state_agreed_block"), 10);
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 1);
  agreement_.reset();
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
  EXPECT_EQ(Gauge("grapevine_state_agreed_block"), 0);
}

// Its time was over, and another question may be under way.
TEST_F(AgreementTest, ALateAnswerIsNone) {
  std::vector<Server::Request> unanswered;
  Start({[&](const Server::Request& request) { unanswered.push_back(request); }});
  Grow(11);
  ASSERT_TRUE(RunUntil([&] { return Count("timeout") == 1; }, 60s));
  ASSERT_EQ(unanswered.size(), 1U);
  SayTheTruth(unanswered[0]);
  RunFor(1min);
  EXPECT_FALSE(agreement_->last());
}

}  // namespace
}  // namespace grapevine::node
