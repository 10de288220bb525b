// A node whose committer validates a recorded chain, and peers that say what became of it, on virtual time.
#include "node/agreement/agreement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "committer/committer_world.h"
#include "ledger/block.h"
#include "node/agreement/agreement_votes.h"
#include "node/given_channel.h"
#include "statetransfer/transfer_world.h"
#include "support/kept_log.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using committer::testing::Golden;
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

// Plays a peer whose commit hashes differ from block `first` on. That block's first transaction gets `code`, if given.
Server::Play ForkedAt(std::uint64_t first, std::optional<char> code = std::nullopt) {
  return [=](const Server::Request& request) {
    if (request.range.first < first) return SayTheTruth(request);
    const base::Bytes block = PeersBlock(request.range.first);
    std::string codes(ledger::ParseBlock(block).value().metadata.at(2));
    if (code && request.range.first == first) codes[0] = *code;
    AnswerWith(request, validation::testing::WithSlots(block, codes, "\x0a\x20" + std::string(32, 'x')));
  };
}
// The first transaction of block 10 has a read conflict in the recorded chain.
void Disagree(const Server::Request& request) { ForkedAt(10, 0)(request); }

class AgreementTest : public statetransfer::TransferWorld {
 protected:
  // Each digit of `organizations` is that of a peer. The node, and the peers without a digit, belong to Org1MSP.
  void Start(std::vector<Server::Play> plays, std::string organizations = "") {
    organizations.resize(plays.size(), '1');
    std::vector<std::string> names;
    for (const char digit : organizations) names.push_back(fmt::format("Org{}MSP", digit));
    BuildServers(names);
    for (std::size_t i = 0; i < plays.size(); ++i) {
      server(i).play = [this, play = plays[i]](const Server::Request& request) {
        EXPECT_EQ(request.range.size(), 1U);
        asked_.push_back(request.range.first);
        play(request);
      };
    }
    index_ = disk_.OpenIndex("index").value();
    ledger_ =
        ledger::Ledger::Open(LoggingEnvironment(), disk_, *index_, {"chains/mychannel", kChannel, {}, {}}).value();
    Follow();
  }
  base::Environment LoggingEnvironment() {
    base::Environment environment = node_->host().environment();
    environment.log = base::Logger(&warnings_, "gossip");
    return environment;
  }
  // Starts validation and the check on what the disk has, and returns when the state is open.
  void Restart() {
    RunFor(1s);
    agreement_.reset();
    committer_.reset();
    RunFor(1s);
    Follow();
    ASSERT_TRUE(RunUntil([&] { return committer_->height() > 0; }, 60s));
  }
  void Follow() {
    const base::Environment environment = LoggingEnvironment();
    committer_ =
        std::make_unique<committer::Committer>(environment, *ledger_, folder_, kChannel, committer::CommitterConfig());
    agreement_ = std::make_unique<AgreementCheck>(environment, node_->gossip(), *committer_, kChannel, config_);
  }
  // Two organisations do the same, which is enough to outvote the node.
  void StartMajority(const Server::Play& play) { Start({play, play}, "23"); }
  void Remove(std::size_t index) {
    server(index).play = nullptr;
    server(index).peer.gossip().LeaveChannel(kChannel);
  }
  void ExpectOnlyAnAlarm() {
    EXPECT_FALSE(RunUntil([&] { return committer_->status().is_trouble(); }, 5min));
    EXPECT_THAT(agreement_->trouble(), HasSubstr("has another world state from block 10 on"));
  }
  bool IsDisputed() { return committer_->first_disputed() != UINT64_MAX; }
  // Everybody has so many blocks.
  void Grow(std::uint64_t height) {
    Commit(height);
    Advertise(std::vector<std::uint64_t>(servers_.size(), height));
    ASSERT_TRUE(RunUntil([&] { return committer_->height() == height; }, 60s));
  }
  // The node validates the blocks before the others have them, so that only the newest is compared.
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
                     committer_->HeightChanged();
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

  AgreementConfig config_;
  grapevine::testing::KeptLog warnings_;
  simulation::SimulatedDisk disk_;
  committer::testing::SimulatedStateFolder folder_{disk_};
  std::unique_ptr<base::KeyValueIndex> index_;
  std::unique_ptr<ledger::Ledger> ledger_;
  std::unique_ptr<committer::Committer> committer_;
  std::unique_ptr<AgreementCheck> agreement_;
  std::uint64_t commits_under_way_ = 0;
  std::vector<std::uint64_t> asked_;  // blocks, in the order of the questions
};

TEST_F(AgreementTest, ComparesTheNewestBlockSoonAndIsQuietOnceAllWereAsked) {
  Start({SayTheTruth, SayTheTruth});
  for (const std::uint64_t height : {3, 4, 9}) {
    asked_.clear();
    Grow(height);
    ASSERT_TRUE(RunUntil([&] { return agreement_->last() && agreement_->last()->block == height - 1; }, 30s));
    asked_.clear();
    RunFor(config_.recheck_interval - 1s);
    EXPECT_TRUE(asked_.empty());
    RunFor(15min);
    EXPECT_THAT(asked_, ::testing::ElementsAre(height - 1));
  }
}

TEST_F(AgreementTest, ABusyChannelCostsOneBlockInEachDelay) {
  Start({SayTheTruth, SayTheTruth});
  const base::SteadyTime start = Now();
  for (std::uint64_t height = 2; height <= 45; ++height) {
    Grow(height);
    RunFor(1s);
  }
  EXPECT_GE(asked_.size(), 3U);
  EXPECT_LE(asked_.size(), static_cast<std::size_t>((Now() - start) / config_.delay) + 1);
}

TEST_F(AgreementTest, ASlowLineIsMostlyLeftAlone) {
  Start({[this](const Server::Request& request) {
    node_->host().executor().After(5s, [request] { SayTheTruth(request); }).Detach();
  }});
  for (std::uint64_t height = 2; height <= 41; ++height) {
    Grow(height);
    RunFor(5s);
  }
  EXPECT_LE(asked_.size(), 4U);
  EXPECT_TRUE(RunUntil([&] { return agreement_->last() && agreement_->last()->block == 40; }, 5min));
}

TEST_F(AgreementTest, ABusyLineGetsOneComparisonAMinute) {
  Start({SayTheTruth});
  agreement_->YieldWhile([] { return true; });
  GrowFirst(3);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 5s));
  Grow(9);
  RunFor(40s);
  EXPECT_THAT(asked_, ::testing::ElementsAre(2));
  RunFor(25s);
  EXPECT_THAT(asked_, ::testing::ElementsAre(2, 8));
}

TEST_F(AgreementTest, WaitsForAnAnswerWithMuchPrivateDataAndAsksNobodyElse) {
  const Server::Play with_private_data = [](const Server::Request& request) {
    wire::BlockPayload payload = Server::Payload(request.range.first, PeersBlock(request.range.first));
    payload.private_data.emplace_back(std::string(3'000'000, 'p'));
    Server::Answer(request, {payload});
  };
  Start({with_private_data, with_private_data});
  world_.network().AddSite({&node_->host()}, {.download = 50'000});
  GrowFirst(11);
  RunFor(40s);
  ASSERT_FALSE(agreement_->last()) << "the line needs a minute";
  EXPECT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 40s));
  EXPECT_EQ(Count("timeout"), 0U);
  EXPECT_EQ(asked_.size(), 1U);
}

TEST_F(AgreementTest, AsksEachPeerAboutOneBlockOfSoMany) {
  config_.interval_blocks = 10;
  Start({SayTheTruth, SayTheTruth});
  Grow(9);
  RunFor(15min);
  EXPECT_TRUE(asked_.empty());
  EXPECT_FALSE(agreement_->last());
  Grow(15);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_EQ(agreement_->last()->block, 10U);
  EXPECT_THAT(agreement_->last()->peer, HasSubstr(" of Org1MSP"));
  EXPECT_EQ(Gauge("grapevine_state_agreed_block"), 10);
  RunFor(15min);
  EXPECT_EQ(asked_, (std::vector<std::uint64_t>{10, 10}));
  Grow(21);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last()->block == 20; }, 60s));
  EXPECT_EQ(asked_, (std::vector<std::uint64_t>{10, 10, 20}));
  EXPECT_EQ(Refused("nonce"), 0U);
}

TEST_F(AgreementTest, TakesNothingElseForAnAnswer) {
  Start({[](const Server::Request&) {},                                                // silence
         [](const Server::Request& request) { Server::Answer(request, {}); },          // no block
         [](const Server::Request& request) { AnswerWith(request, PeersBlock(11)); },  // another block
         [](const Server::Request& request) { AnswerWith(request, base::Bytes("?")); },
         [](const Server::Request& request) { AnswerWithCommitHash(request, {}); }});  // from who does not validate
  GrowFirst(11);
  RunFor(15min);
  EXPECT_EQ(asked_, std::vector<std::uint64_t>(5, 10));
  for (const char* result : {"timeout", "no_block", "other_block", "malformed", "not_judged"}) {
    EXPECT_EQ(Count(result), 1U) << result;
  }
  EXPECT_FALSE(agreement_->last());
  EXPECT_FALSE(committer_->status().is_trouble());
}

TEST_F(AgreementTest, GoesOnToWhoeverCanTell) {
  Start({[](const Server::Request&) {}, [](const Server::Request&) {}, SayTheTruth});
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  EXPECT_LE(asked_.size(), 3U);
}

TEST_F(AgreementTest, NamesTheFirstDifferingTransactionAndEndsWhenTheOthersAreRepaired) {
  bool right = false;
  StartMajority([&](const Server::Request& request) { right ? SayTheTruth(request) : Disagree(request); });
  GrowFirst(41);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  EXPECT_LE(server(0).requests.size(), 12U);
  RunFor(15min);
  EXPECT_EQ(committer_->first_disputed(), 10U);
  EXPECT_THAT(
      committer_->status().reason,
      ::testing::ContainsRegex(R"(transaction 0 \([0-9a-f]{64}\) is VALID there, and MVCC_READ_CONFLICT here)"));
  EXPECT_EQ(committer_->status().state, committer::CommitterState::kCurrent);
  EXPECT_EQ(folder_.removals, 0);
  right = true;
  ASSERT_TRUE(RunUntil([&] { return !IsDisputed(); }, 2 * config_.recheck_interval));
  EXPECT_FALSE(committer_->status().is_trouble());
}

TEST_F(AgreementTest, TwoKindsOfInvalidCodeAreNoDisputeAndALaterForkStillIs) {
  std::uint64_t fork = UINT64_MAX;
  StartMajority([&](const Server::Request& request) {
    (request.range.first == fork ? ForkedAt(fork, 10) : ForkedAt(10, 12))(request);
  });
  GrowFirst(21);
  RunFor(15min);
  EXPECT_FALSE(committer_->status().is_trouble());
  EXPECT_EQ(agreement_->trouble(), "");
  EXPECT_EQ(Count("equal_codes"), 2U);
  EXPECT_THAT(warnings_.With("another commit hash"),
              ::testing::ElementsAre(HasSubstr("block 10 invalid"), HasSubstr("block 10 invalid")));
  fork = 24;
  Grow(27);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  EXPECT_EQ(committer_->first_disputed(), 24U);
}

// Block 24 is the chain's first one that sets a policy without a value.
TEST_F(AgreementTest, WithCouchDbOnlyWarnsAfterAPolicyWasSetWithoutItsValue) {
  config_.database = state::StateDatabase::kCouchDb;
  Start({ForkedAt(24)});
  for (const std::uint64_t height : {31, 41}) {
    GrowFirst(height);
    RunFor(5min);
    EXPECT_THAT(asked_, ::testing::Contains(height - 1));
    EXPECT_FALSE(committer_->status().is_trouble());
    EXPECT_EQ(agreement_->trouble(), "");
  }
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
  EXPECT_EQ(folder_.removals, 0);
  EXPECT_THAT(warnings_.With("another commit hash"), ::testing::ElementsAre(HasSubstr("block 24 sets a key's policy")));
}

TEST_F(AgreementTest, WithCouchDbADifferenceBeforeSuchATransactionIsADispute) {
  config_.database = state::StateDatabase::kCouchDb;
  StartMajority(ForkedAt(20));
  GrowFirst(31);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  EXPECT_THAT(committer_->status().reason, HasSubstr("from block 20 on: the codes are the same"));
}

TEST_F(AgreementTest, WithCouchDbOtherCodesAreADispute) {
  config_.database = state::StateDatabase::kCouchDb;
  StartMajority(ForkedAt(24, 11));
  GrowFirst(31);
  EXPECT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
}

TEST_F(AgreementTest, WithLevelDbSuchATransactionExcusesNothing) {
  StartMajority(ForkedAt(24));
  GrowFirst(31);
  EXPECT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
}

// Commit hashes are not signed: one peer alone must not make the others distrust themselves.
TEST_F(AgreementTest, BelievesNoSinglePeerAgainstAnother) {
  Start({Disagree, SayTheTruth, SayTheTruth});
  for (std::uint64_t height = 11; height <= 41; height += 10) {
    Grow(height);
    ASSERT_TRUE(RunUntil([&] { return agreement_->last() && agreement_->last()->block == height - 1; }, 60s));
    EXPECT_FALSE(committer_->status().is_trouble());
  }
  EXPECT_GE(Count("different"), 1U);
  EXPECT_EQ(folder_.removals, 0);
}

TEST_F(AgreementTest, ADamagedPeerOfTheOwnOrganisationRaisesAnAlarmUntilItIsGone) {
  Start({ForkedAt(10)});
  GrowFirst(11);
  ExpectOnlyAnAlarm();
  Remove(0);
  EXPECT_TRUE(RunUntil([&] { return agreement_->trouble().empty(); }, 2 * config_.recheck_interval));
}

TEST_F(AgreementTest, TheOnlyOtherOrganisationCannotStopThisPeer) {
  Start({Disagree, Disagree}, "22");
  GrowFirst(11);
  ExpectOnlyAnAlarm();
}

TEST_F(AgreementTest, ConfirmationsHideNoDifferenceInAQuietChannel) {
  Start({SayTheTruth, Disagree}, "12");
  Commit(11);
  RunFor(1min);
  Advertise({11, 1});
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 30s));
  Advertise({11, 11});
  ExpectOnlyAnAlarm();
}

TEST_F(AgreementTest, OrganisationsThatDifferFromEachOtherAreNoMajority) {
  Start({Disagree, ForkedAt(10)}, "23");
  GrowFirst(11);
  ExpectOnlyAnAlarm();
}

// The confirming peer lags, so it is asked last, and about an older block.
TEST_F(AgreementTest, ATieIsNoDisputeBeforeAllWereAskedNorAfterAConfirmingPeerHasGone) {
  config_.max_asked = 1;
  Start({Disagree, Disagree, SayTheTruth}, "234");
  Commit(15);
  RunFor(1min);
  Advertise({1, 1, 11});
  Advertise({15, 15, 11});
  ExpectOnlyAnAlarm();
  Remove(2);
  ExpectOnlyAnAlarm();
}

TEST_F(AgreementTest, APeerThatAppearsDuringAComparisonIsAskedInTheSameRound) {
  config_.answer_timeout = 1min;
  Start({[](const Server::Request&) {}, Disagree}, "23");
  Commit(11);
  RunFor(1min);
  Advertise({11, 1});
  ASSERT_TRUE(RunUntil([&] { return !asked_.empty(); }, 30s));
  Advertise({11, 11});
  server(0).play = Disagree;
  Disagree(server(0).requests.back());
  EXPECT_TRUE(RunUntil([&] { return IsDisputed(); }, 1s));
}

TEST_F(AgreementTest, ADisputeEndsWhenTheMajorityIsGone) {
  StartMajority(Disagree);
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  EXPECT_FALSE(RunUntil([&] { return !IsDisputed(); }, 5min));
  Remove(0);
  EXPECT_TRUE(RunUntil([&] { return !IsDisputed(); }, 2 * config_.recheck_interval));
}

TEST_F(AgreementTest, ADisputeEndsWhenADifferingPeerIsReset) {
  StartMajority(Disagree);
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  server(0).play = nullptr;
  Advertise({1, 11});
  EXPECT_TRUE(RunUntil([&] { return !IsDisputed(); }, 2 * config_.recheck_interval));
}

TEST_F(AgreementTest, TheOperatorDismissesOneDisputeAndTheAlarmStays) {
  Server::Play play = Disagree;
  StartMajority([&](const Server::Request& request) { play(request); });
  EXPECT_FALSE(agreement_->DismissDispute());
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  EXPECT_TRUE(agreement_->DismissDispute());
  EXPECT_FALSE(IsDisputed());
  Grow(21);
  ExpectOnlyAnAlarm();
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
  EXPECT_EQ(Gauge("grapevine_state_differing_peers"), 2);
  play = ForkedAt(15);
  EXPECT_TRUE(RunUntil([&] { return committer_->first_disputed() == 15; }, 2 * config_.recheck_interval));
}

TEST_F(AgreementTest, ADisputeOutlastsARestartUntilAnotherOrganisationConfirmsTheBlock) {
  Server::Play play = Disagree;
  const auto others = [&](const Server::Request& request) { play(request); };
  Start({others, others, SayTheTruth}, "231");
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 5min));
  play = [](const Server::Request&) {};
  Restart();
  EXPECT_EQ(committer_->first_disputed(), 10U);
  EXPECT_THAT(committer_->status().reason, HasSubstr("outvoted about block 10 before its restart"));
  EXPECT_FALSE(RunUntil([&] { return !IsDisputed(); }, 5min));
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 1);
  play = SayTheTruth;
  EXPECT_TRUE(RunUntil([&] { return !IsDisputed(); }, 2 * config_.recheck_interval));
  Restart();
  EXPECT_FALSE(IsDisputed());
}

TEST_F(AgreementTest, TheOperatorDismissesADisputeFromBeforeARestart) {
  StartMajority(Disagree);
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return IsDisputed(); }, 30s));
  Restart();
  EXPECT_TRUE(agreement_->DismissDispute());
  ExpectOnlyAnAlarm();
  Restart();
  EXPECT_FALSE(IsDisputed());
}

TEST_F(AgreementTest, OnePeerOfAnotherOrganisationOnlyRaisesATrouble) {
  bool right = false;
  Start({[&](const Server::Request& request) { right ? SayTheTruth(request) : Disagree(request); }}, "2");
  GrowFirst(21);
  EXPECT_FALSE(RunUntil([&] { return IsDisputed(); }, 15min));
  EXPECT_THAT(agreement_->trouble(), HasSubstr("of Org2MSP has another world state from block 10 on"));
  EXPECT_EQ(folder_.removals, 0);
  right = true;
  EXPECT_TRUE(RunUntil([&] { return agreement_->trouble().empty(); }, 2 * config_.recheck_interval));
}

// The first one that has a block may have nobody to ask, for as long as that takes.
TEST_F(AgreementTest, ComparesAsSoonAsAnotherPeerHasTheBlock) {
  Start({SayTheTruth, SayTheTruth});
  Commit(15);
  RunFor(15min);
  EXPECT_EQ(committer_->height(), 15U);
  EXPECT_TRUE(asked_.empty());
  Advertise({1, 15});
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 1s));
  EXPECT_EQ(agreement_->last()->block, 14U);
}

// The only ones there were wrong, and then the channel stands still for a year.
TEST_F(AgreementTest, ADisputeEndsWhenSomebodyElseComesBack) {
  Start({Disagree, Disagree, SayTheTruth}, "234");
  Commit(11);
  RunFor(1min);
  Advertise({11, 11, 1});
  RunFor(15min);
  EXPECT_TRUE(committer_->status().is_trouble());
  Advertise({11, 11, 11});
  ASSERT_TRUE(RunUntil([&] { return !IsDisputed(); }, 60s));
  EXPECT_FALSE(committer_->status().is_trouble());
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
}

// A channel that was left is nobody's trouble any more.
TEST_F(AgreementTest, NoAlarmOutlivesIt) {
  bool right = true;
  StartMajority([&](const Server::Request& request) { right ? SayTheTruth(request) : ForkedAt(15)(request); });
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return agreement_->last().has_value(); }, 60s));
  right = false;
  Grow(21);
  ASSERT_TRUE(RunUntil([&] { return Count("different") == 2; }, 5min));
  EXPECT_GE(Gauge("grapevine_state_agreed_block"), 10);
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 1);
  agreement_.reset();
  EXPECT_EQ(Gauge("grapevine_state_differing_peers"), 0);
  EXPECT_EQ(Gauge("grapevine_state_disputed"), 0);
  EXPECT_EQ(Gauge("grapevine_state_agreed_block"), 0);
}

// Its time was over, and another question may be under way.
TEST_F(AgreementTest, ALateAnswerIsNone) {
  std::vector<Server::Request> unanswered;
  Start({[&](const Server::Request& request) { unanswered.push_back(request); }});
  GrowFirst(11);
  ASSERT_TRUE(RunUntil([&] { return Count("timeout") == 1; }, 60s));
  ASSERT_EQ(unanswered.size(), 1U);
  SayTheTruth(unanswered[0]);
  RunFor(1min);
  EXPECT_FALSE(agreement_->last());
}

// Each word is a peer: its organisation's letter, and + if it confirms this peer, ? if it was not asked yet, ! if it
// did not answer, or the number of the block in which it differs. This peer belongs to organisation a.
AgreementVote VoteOf(std::initializer_list<std::string> words) {
  ComparedPeers peers;
  for (const std::string& word : words) {
    ComparedPeer& peer = peers[wire::PkiId::From(std::string(32, static_cast<char>('a' + peers.size()))).value()];
    peer.address.organization = word.substr(0, 1);
    peer.height = 10;
    if (word[1] == '+') peer.results.equal_to = 9;
    if (word[1] == '!') peer.last_question.disputed = 5;
    if (word[1] < '1' || word[1] > '9') continue;
    const auto block = static_cast<std::uint64_t>(word[1] - '0');
    peer.results = {.equal_to = block - 1, .difference = StateDifference{.block = block}};
  }
  return CountAgreementVotes(peers, "a", {});
}

TEST(AgreementVotes, ADisputeNeedsTwoOrganisationsThatOutnumberTheConfirmingOnes) {
  using enum AgreementState;
  EXPECT_EQ(VoteOf({"b+", "c?"}).state, kAgreed);
  EXPECT_EQ(VoteOf({"a5", "a5"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "b5", "b5"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "c+", "d+"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "c6"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "c5", "d+"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "c5", "c+"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "c5", "d?"}).state, kAlarm);
  EXPECT_EQ(VoteOf({"b5", "c5", "d!"}).state, kDisputed);
  EXPECT_EQ(VoteOf({"a5", "b5", "a+"}).state, kDisputed);
  EXPECT_EQ(VoteOf({"b5", "c5", "d5", "e+"}).state, kDisputed);
}

TEST(AgreementVotes, AnEarlierDifferenceOfOnePeerDoesNotHideALaterOne) {
  EXPECT_EQ(VoteOf({"b2", "c5", "d?"}).difference.block, 5U);
  EXPECT_EQ(VoteOf({"b2", "c5", "d5"}).state, AgreementState::kDisputed);
}

}  // namespace
}  // namespace grapevine::node
