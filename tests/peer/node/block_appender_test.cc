// Blocks on their way to the ledger: whose turn it is, what whoever brought them hears, and what is given back.
#include "node/blocks/block_appender.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "msp/block.h"
#include "node/given_channel.h"
#include "simulation/authority.h"
#include "simulation/simulated_block.h"
#include "simulation/simulated_crypto.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"
#include "support/scripted_crypto.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ledger::BlockOrigin;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using ::testing::UnorderedElementsAre;

class BlockAppenderTest : public ::testing::Test {
 protected:
  BlockAppenderTest() {
    chain_.push_back(Make(0, "", simulation::ConfigTransaction(kChannel, "genesis"), orderer_));
    const base::Handle commit = ledger_->Commit(chain_[0], [](const auto&) {});
    EXPECT_TRUE(world_.scheduler().RunUntil([&] { return ledger_->height() == 1; }, 1s));
    config_.channel = kChannel;
    Open();
  }

  // Begins anew with `config_`.
  void Open() {
    appender_.reset();
    appender_ = std::make_unique<BlockAppender>(
        host_.environment(), crypto_, *ledger_, config_,
        BlockAppender::Observers{.verified =
                                     [this](std::uint64_t number, const base::Bytes&, BlockOrigin origin) {
                                       given_to_gossip_.push_back(
                                           (origin == BlockOrigin::kOrderer ? "orderer's " : "peer's ") +
                                           std::to_string(number));
                                     },
                                 .committed =
                                     [this](std::uint64_t number, const base::Bytes& block, bool is_config) {
                                       EXPECT_EQ(block, chain_[number]);
                                       EXPECT_GT(ledger_->height(), number);
                                       stored_.push_back(number);
                                       if (!is_config) return;
                                       EXPECT_TRUE(appender_->is_storing_configuration());
                                       if (configured_) configured_();
                                       appender_->SetEpoch(++epoch_);
                                     },
                                 .refused = [this](std::uint64_t number) { taken_from_gossip_.push_back(number); }});
    appender_->SetEpoch(epoch_);
  }

  base::Bytes Make(std::uint64_t number, base::ByteView previous, const std::string& transaction,
                   const base::Bytes& signer) {
    return simulation::MakeBlock(authority_, signer, kChannel, number, previous, {transaction});
  }
  static std::string HashOf(const base::Bytes& block) { return msp::ParseBlock(block)->header.Hash().ToString(); }
  // The chain's next blocks.
  void Extend(std::size_t count, const std::string& transaction = "transaction") {
    for (std::size_t i = 0; i < count; ++i) {
      chain_.push_back(Make(chain_.size(), HashOf(chain_.back()), transaction, orderer_));
    }
  }
  void ExtendByConfiguration() { Extend(1, simulation::ConfigTransaction(kChannel, std::to_string(chain_.size()))); }
  // Another one than the chain's, by nobody who may.
  base::Bytes Forged(std::uint64_t number, const std::string& text) {
    return Make(number, HashOf(chain_[number - 1]), text, mallory_);
  }

  // `name` hears the verdict.
  base::Handle OfferAs(const std::string& name, std::uint64_t number, const base::Bytes& block,
                       BlockOrigin origin = BlockOrigin::kOrderer) {
    return appender_->Offer(number, block, origin, [this, name](const base::Result<void>& verdict) {
      if (verdict) return heard_.push_back(name + ": known");
      const bool is_busy = verdict.error().code == base::ErrorCode::kExhausted;
      heard_.push_back(name + (is_busy ? ": not now, " : ": ") + verdict.error().message);
    });
  }
  void Offer(const std::string& name, std::uint64_t number, const base::Bytes& block,
             BlockOrigin origin = BlockOrigin::kOrderer) {
    const std::size_t heard = heard_.size();
    OfferAs(name, number, block, origin).Detach();
    EXPECT_EQ(heard_.size(), heard) << "never within the call";
  }
  void Offer(std::uint64_t number) { Offer(std::to_string(number), number, chain_[number]); }
  void Gossip(std::uint64_t number, const base::Bytes& block) { Offer("gossip", number, block, BlockOrigin::kGossip); }
  void Run(base::Duration duration = 1s) { world_.scheduler().RunFor(duration); }
  std::vector<std::string> Heard() { return std::exchange(heard_, {}); }
  std::uint64_t Counted(const std::string& name) { return host_.metrics().CounterValue(name, {{"channel", kChannel}}); }
  void ExpectNothingWaits() {
    EXPECT_EQ(appender_->pending_bytes(), 0U);
    EXPECT_EQ(host_.metrics().GetGauge("gossip_payload_buffer_size", "", {{"channel", kChannel}}).value(), 0);
  }

  simulation::World world_{1};
  simulation::Authority authority_{1};
  simulation::Host& host_ = world_.AddHost("node");
  base::Bytes orderer_ = authority_.Issue(simulation::kOrdererMspId, "orderer");
  base::Bytes mallory_ = authority_.Issue("Org1MSP", "mallory");
  simulation::SimulatedCrypto real_crypto_{host_.environment(), authority_, authority_.Issue("Org1MSP", "node")};
  testing::ScriptedCrypto crypto_{real_crypto_};
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(host_.environment(), disk_, *index_, {"chain", kChannel, {}, {}}).value();
  std::vector<base::Bytes> chain_;
  std::uint64_t epoch_ = 0;
  std::function<void()> configured_;
  std::vector<std::string> heard_;
  std::vector<std::string> given_to_gossip_;
  std::vector<std::uint64_t> taken_from_gossip_;
  std::vector<std::uint64_t> stored_;
  BlockAppenderConfig config_;
  std::unique_ptr<BlockAppender> appender_;
};

TEST_F(BlockAppenderTest, StoresInOrderWhatComesInAnyOrderFromAnybody) {
  Extend(5);
  Offer(3);
  Gossip(4, chain_[4]);
  Offer("a peer", 2, chain_[2], BlockOrigin::kStateTransfer);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("gossip: known")) << "others wait for it";
  EXPECT_EQ(appender_->next(), 1U);
  EXPECT_GT(appender_->pending_bytes(), 0U);

  OfferAs("who does not care any more", 1, chain_[1]).Reset();
  Offer("an orderer", 4, chain_[4]);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("a peer: known", "3: known", "an orderer: known"));
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3, 4));
  EXPECT_THAT(given_to_gossip_, ElementsAre("orderer's 1", "peer's 2", "orderer's 3"));
  EXPECT_EQ(appender_->next(), 5U);
  ExpectNothingWaits();

  Offer("late", 3, chain_[3]);
  Gossip(4, chain_[4]);
  Gossip(5, chain_[5]);
  Offer(5);
  Run();
  EXPECT_THAT(Heard(), UnorderedElementsAre("late: known", "gossip: known", "gossip: known", "5: known"));
  EXPECT_EQ(stored_.back(), 5U);
  EXPECT_EQ(given_to_gossip_.size(), 3U) << "gossip has it";
  EXPECT_EQ(Counted("grapevine_blocks_duplicate"), 4U);
  EXPECT_EQ(Counted("grapevine_blocks_invalid"), 0U);
}

TEST_F(BlockAppenderTest, OfSeveralBlocksOfOneNumberTheTrueOneIsTaken) {
  Extend(3);
  for (std::uint64_t number = 1; number <= 3; ++number) {
    Offer("first liar", number, Forged(number, "one"));
    Offer("his friend", number, Forged(number, "one"));
    Offer("orderer", number, chain_[number]);
    Offer("second liar", number, Forged(number, "two"));
    Run();
    const auto refusal = HasSubstr("block " + std::to_string(number) + " of channel mychannel refused: ");
    EXPECT_THAT(Heard(),
                ElementsAre(AllOf(StartsWith("first liar: "), refusal), AllOf(StartsWith("his friend: "), refusal),
                            "orderer: known", "second liar: known"));
    EXPECT_EQ(appender_->last_refusal()->code, base::ErrorCode::kDenied);
    EXPECT_THAT(appender_->last_refusal()->message, refusal);
    EXPECT_EQ(Counted("grapevine_blocks_invalid"), number);
  }
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3));
  EXPECT_THAT(taken_from_gossip_, IsEmpty());
  ExpectNothingWaits();
}

TEST_F(BlockAppenderTest, ARefusedBlockGivesItsPlaceBack) {
  config_.max_candidates = 2;
  Open();
  Extend(2);
  for (int i = 0; i < 5; ++i) {  // as often as somebody likes to try
    Offer("liar", 1, Forged(1, "the same"));
    Run();
  }
  EXPECT_EQ(Heard().size(), 5U);
  EXPECT_EQ(Counted("grapevine_blocks_invalid"), 5U);
  ExpectNothingWaits();

  Offer("a", 2, Forged(2, "a"));
  Offer("b", 2, Forged(2, "b"));
  Run();
  Offer(2);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("2: not now, 2 different blocks 2 wait to be verified"));
  Gossip(2, chain_[2]);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("gossip: known", "b: not now, another block 2 has been verified"));
  Offer(1);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("1: known", HasSubstr("a: block 2 of channel mychannel refused")));
  EXPECT_THAT(stored_, ElementsAre(1, 2));
  ExpectNothingWaits();
}

TEST_F(BlockAppenderTest, WhatGossipBringsIsValidatedAtOnceAndForgottenIfItIsForged) {
  Extend(3);
  Gossip(3, Forged(3, "one"));
  Gossip(3, chain_[3]);
  OfferAs("who leaves", 2, chain_[2], BlockOrigin::kGossip).Reset();
  Run();
  EXPECT_THAT(Heard(), UnorderedElementsAre(StartsWith("gossip: "), "gossip: known"));
  Offer(1);
  Run();
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3));
  EXPECT_THAT(given_to_gossip_, ElementsAre("orderer's 1"));
  ExpectNothingWaits();
}

TEST_F(BlockAppenderTest, WhatTheOrderersSignedForAnotherChainIsRefused) {
  Extend(2);
  Offer("fork", 1, Make(1, HashOf(chain_[1]), "of a fork", orderer_));
  Run();
  EXPECT_THAT(Heard(), ElementsAre(HasSubstr("it follows a block with header hash " + base::ToHex(HashOf(chain_[1])) +
                                             ", the chain here ends with " + base::ToHex(HashOf(chain_[0])))));
  Offer(1);
  Offer(2);
  Run();
  EXPECT_THAT(stored_, ElementsAre(1, 2));
}

// Block 2 removes an orderer, and block 5 admits it again.
TEST_F(BlockAppenderTest, AConfigurationBlockValidatesAgainWhatIsBehindIt) {
  const base::Bytes removed = authority_.Issue(simulation::kOrdererMspId, "removed");
  bool is_removed = false;
  configured_ = [&] { is_removed = !is_removed; };
  crypto_.validate_block = [&](const base::Bytes& block) -> std::optional<base::Result<void>> {
    if (!is_removed || !block.view().contains(removed.view())) return std::nullopt;
    return base::Fail(base::ErrorCode::kDenied, "its signer was removed");
  };
  const auto extend_by_removed = [&](const std::string& text) {
    chain_.push_back(Make(chain_.size(), HashOf(chain_.back()), text, removed));
  };
  extend_by_removed("before");
  ExtendByConfiguration();
  const base::Bytes behind = Make(3, HashOf(chain_[2]), "behind", removed);
  const base::Bytes copy = Make(3, HashOf(chain_[2]), "behind, too", removed);
  Extend(2);
  ExtendByConfiguration();
  extend_by_removed("afterwards");

  Gossip(3, behind);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("gossip: known"));
  Offer("who was removed", 3, copy);
  Offer(3);
  Run();
  Offer(1);
  Offer(2);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("1: known", "2: known",
                                   HasSubstr("who was removed: block 3 of channel mychannel refused"), "3: known"));
  EXPECT_THAT(taken_from_gossip_, ElementsAre(3)) << "gossip must take another copy";
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3));

  Offer(6);
  Run();  // it is looked at too early
  EXPECT_THAT(Heard(), IsEmpty());
  const std::size_t verifications = crypto_.block_verifications;
  Run();
  EXPECT_EQ(crypto_.block_verifications, verifications) << "and again at its turn only";
  Offer(5);
  Offer(4);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("4: known", "5: known", "6: known"));
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3, 4, 5, 6));
  EXPECT_EQ(Counted("grapevine_blocks_invalid"), 2U);
  ExpectNothingWaits();
}

TEST_F(BlockAppenderTest, NothingFollowsAConfigurationBlockBeforeItIsDurable) {
  Extend(1);
  ExtendByConfiguration();
  Extend(2);
  host_.workers().Stall(base::WorkKind::kDisk, 5s);
  for (std::uint64_t number = 1; number <= 4; ++number) Offer(number);
  Run(4s);
  EXPECT_THAT(Heard(), ElementsAre("1: known", "2: known"));
  EXPECT_EQ(crypto_.block_verifications, 2U);
  EXPECT_TRUE(appender_->is_storing_configuration());
  EXPECT_EQ(appender_->next(), 3U);
  Run(4s);
  EXPECT_THAT(Heard(), ElementsAre("3: known", "4: known"));
  EXPECT_EQ(crypto_.block_verifications, 4U) << "each once, under its own configuration";
  EXPECT_FALSE(appender_->is_storing_configuration());
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3, 4));
}

TEST_F(BlockAppenderTest, TheWindowMovesWithTheNextBlock) {
  config_.window = 3;
  Open();
  Extend(5);
  EXPECT_EQ(appender_->limit(), 4U);
  Offer(3);
  Offer(4);
  Offer("far above", std::numeric_limits<std::uint64_t>::max(), chain_[5]);
  const std::size_t bytes = appender_->pending_bytes();
  Gossip(4, chain_[4]);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("4: not now, no buffer space for block 4 now: block 1 is needed first",
                                   HasSubstr("far above: not now, no buffer space for block 18446744073709551615"),
                                   "gossip: known"));
  EXPECT_EQ(appender_->pending_bytes(), bytes) << "it is passed on, and not kept";
  Offer(1);
  Run();
  EXPECT_EQ(appender_->limit(), 5U);
  Offer(4);
  Offer(5);
  Offer(2);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("1: known", HasSubstr("5: not now"), "2: known", "3: known", "4: known"));
}

TEST_F(BlockAppenderTest, WhatWaitsHasBoundedBytes) {
  Extend(5);
  const std::size_t two = chain_[2].size() + chain_[3].size();
  for (const std::size_t bound : {two - 1, two}) {
    config_.max_pending_bytes = bound;
    Open();
    Offer(2);
    Offer(3);
    Run();
    EXPECT_EQ(appender_->pending_bytes(), bound == two ? two : chain_[2].size());
    EXPECT_EQ(Heard().size(), bound == two ? 0U : 1U);
  }
  Offer(4);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("4: not now, no buffer space for block 4 now: block 1 is needed first"));
  Gossip(5, chain_[5]);
  Run();
  EXPECT_THAT(Heard(), ElementsAre("gossip: known"));
  EXPECT_GT(appender_->pending_bytes(), config_.max_pending_bytes) << "gossip holds it anyway";
  Offer(1);  // without it nothing would ever go on
  Run();
  EXPECT_THAT(Heard(), ElementsAre("1: known", "2: known", "3: known"));
  Offer(4);
  Run();
  EXPECT_THAT(stored_, ElementsAre(1, 2, 3, 4, 5));
  ExpectNothingWaits();
}

// Blocks whose turn has come wait for the disk, a few of them, and those behind them go on by themselves.
TEST_F(BlockAppenderTest, ASlowDiskHoldsTheChainUp) {
  Extend(20);
  config_.max_commits = 3;
  Open();
  host_.workers().Stall(base::WorkKind::kDisk, 2s);
  for (std::uint64_t number = 1; number <= 10; ++number) Offer(number);
  Run(1s);
  EXPECT_EQ(appender_->next(), 4U);
  Run(2s);
  EXPECT_EQ(stored_.size(), 10U);
  config_.max_commit_bytes = chain_[11].size() + 1;  // all but one are within it
  Open();
  host_.workers().Stall(base::WorkKind::kDisk, 2s);
  for (std::uint64_t number = 11; number <= 20; ++number) Offer(number);
  Run(1s);
  EXPECT_EQ(appender_->next(), 13U);
  Run(2s);
  EXPECT_EQ(stored_.size(), 20U);
  ExpectNothingWaits();
}

TEST_F(BlockAppenderTest, FewBlocksAreVerifiedAhead) {
  config_.max_verifying = 4;
  Open();
  Extend(10);
  for (std::uint64_t number = 10; number > 1; --number) Offer(number);
  Run();
  EXPECT_EQ(crypto_.block_verifications, 3U) << "blocks 2, 3 and 4";
  Offer(1);
  Run();
  EXPECT_EQ(crypto_.block_verifications, 10U);
  EXPECT_EQ(stored_.size(), 10U);
}

}  // namespace
}  // namespace grapevine::node
