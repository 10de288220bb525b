// Programs written against the first two releases still commit blocks and assign their options.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/applications/application_services.h"
#include "node/blocks/block_committer.h"
#include "node/given_channel.h"
#include "simulation/authority.h"
#include "simulation/model_orderer.h"
#include "simulation/simulated_crypto.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

// Implements the functions that msp::MessageCrypto had in the first release.
class FirstReleaseCrypto final : public msp::MessageCrypto {
 public:
  using Bytes = base::Bytes;
  explicit FirstReleaseCrypto(msp::MessageCrypto& real) : real_(real) {}

  base::Result<wire::PkiId> PkiIdOf(base::ByteView identity) const override { return real_.PkiIdOf(identity); }
  base::Handle Validate(Bytes, msp::Done<msp::IdentityInfo>) override { return {}; }
  base::Handle OrganizationOf(Bytes identity, msp::Done<std::string> done) override {
    return real_.OrganizationOf(std::move(identity), std::move(done));
  }
  base::Handle Verify(Bytes, Bytes, Bytes, msp::Done<void>) override { return {}; }
  base::Handle VerifyByChannel(std::string, Bytes, Bytes, Bytes, msp::Done<void>) override { return {}; }
  base::Handle Sign(Bytes, msp::Done<Bytes>) override { return {}; }
  base::Handle VerifyBlock(std::string channel, std::uint64_t number, Bytes block, msp::Done<void> done) override {
    verified.push_back(number);
    return real_.VerifyBlock(std::move(channel), number, std::move(block), std::move(done));
  }
  base::Handle VerifyBlockAttestation(std::string, Bytes, msp::Done<void>) override { return {}; }

  std::vector<std::uint64_t> verified;

 private:
  msp::MessageCrypto& real_;
};

class FirstReleaseNode : public ::testing::Test {
 protected:
  FirstReleaseNode() {
    chain_.Order(3, 200);
    const base::Handle commit = ledger_->Commit(chain_.block(0), [](const auto&) {});
    EXPECT_TRUE(RunUntilHeight(1));
    committer_.emplace(host_.environment(), crypto_, *ledger_, BlockCommitterConfig{.channel = kChannel, .window = 2},
                       BlockCommitter::Observers{.verified = {}, .committed = on_committed_, .refused = {}});
  }
  bool RunUntilHeight(std::uint64_t height) {
    return world_.scheduler().RunUntil([&] { return ledger_->height() == height && committed_.size() + 1 == height; },
                                       1s);
  }

  simulation::World world_{1};
  simulation::Authority authority_{1};
  simulation::OrderedChain chain_{authority_, kChannel};
  simulation::Host& host_ = world_.AddHost("peer");
  simulation::SimulatedCrypto real_crypto_{host_.environment(), authority_, authority_.Issue("Org1MSP", "peer")};
  FirstReleaseCrypto crypto_{real_crypto_};
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(host_.environment(), disk_, *index_, {"chain", kChannel, {}, {}}).value();
  std::vector<std::uint64_t> committed_;
  std::function<void(std::uint64_t, const base::Bytes&)> on_committed_ =
      [this](std::uint64_t number, const base::Bytes&) { committed_.push_back(number); };
  std::optional<BlockCommitter> committer_;
};

TEST_F(FirstReleaseNode, CommitsBytesThatItsOwnCryptoVerifies) {
  ledger::BlockSink& sink = *committer_;
  const base::Handle offer = sink.Offer(1, chain_.block(1), ledger::BlockOrigin::kOrderer, [](const auto&) {});
  ASSERT_TRUE(RunUntilHeight(2));
  EXPECT_THAT(crypto_.verified, ElementsAre(1));
  EXPECT_THAT(committed_, ElementsAre(1));
}

TEST_F(FirstReleaseNode, VerifiesAVerifiedBlockAgainOnlyUnderAnotherConfiguration) {
  committer_->SetEpoch(7);
  EXPECT_FALSE(committer_->OfferVerified(0, chain_.block(0), 7));
  EXPECT_FALSE(committer_->OfferVerified(3, chain_.block(3), 7));
  EXPECT_TRUE(committer_->OfferVerified(2, chain_.block(2), 6));
  EXPECT_TRUE(committer_->OfferVerified(1, chain_.block(1), 7));
  ASSERT_TRUE(RunUntilHeight(3));
  EXPECT_THAT(crypto_.verified, ElementsAre(2));
  EXPECT_THAT(committed_, ElementsAre(1, 2));
}

TEST_F(FirstReleaseNode, CallsTheObserverOfCommitsWithTwoArguments) {
  std::vector<bool> is_config;
  BlockCommitter::Observers observers;
  observers.committed = [&](std::uint64_t, const base::Bytes&, bool config) { is_config.push_back(config); };
  observers.committed(0, chain_.block(0));
  observers.committed(1, chain_.block(1));
  EXPECT_THAT(is_config, ElementsAre(true, false));
}

TEST_F(FirstReleaseNode, DeniesEveryPolicyThatItsCryptoCannotEvaluate) {
  std::optional<base::Result<void>> answer;
  const base::Handle call = crypto_.VerifyByPolicy(kChannel, {}, real_crypto_.own_identity(), {}, {},
                                                   [&](base::Result<void> result) { answer = std::move(result); });
  EXPECT_FALSE(answer.has_value());
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return answer.has_value(); }, 1s));
  ASSERT_FALSE(*answer);
  EXPECT_EQ(answer->error().code, base::ErrorCode::kDenied);
}

TEST_F(FirstReleaseNode, WritesWithAMovedLedgerWriter) {
  LedgerWriter first(host_.environment(), *ledger_, {.channel = kChannel}, on_committed_);
  LedgerWriter moved(std::move(first));
  moved.Write(1, chain_.block(1));
  EXPECT_TRUE(RunUntilHeight(2));
}

TEST_F(FirstReleaseNode, AssignsTheOptionsOfServices) {
  struct IdleLauncher final : chaincode::Launcher {
    base::Handle Launch(const std::string&, Launched) override { return {}; }
  } launcher;
  chaincode::InstalledPackages packages(host_.environment(), disk_, "packages", {}, {});
  MoreServices services;
  services = MoreServices{.chaincodes = ChaincodeParts{launcher, packages}};
  ASSERT_TRUE(services.chaincodes);
  EXPECT_EQ(&services.chaincodes->launcher, &launcher);
  services = MoreServices{};
  EXPECT_FALSE(services.chaincodes);
}

}  // namespace
}  // namespace grapevine::node
