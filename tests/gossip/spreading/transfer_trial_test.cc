// When a peer stops waiting for a slow transfer, and which pushes of a large block remain.
#include <gtest/gtest.h>

#include <set>

#include "crypto/hash.h"
#include "spreading/push_strategy.h"
#include "spreading/station.h"
#include "spreading/transfer_watch.h"

namespace grapevine::spreading {
namespace {

// The orderer sends one huge block at 20 kB/s.
class TransferTrialTest : public ::testing::Test {
 protected:
  base::StreamProgress Progress() const {
    const base::SteadyTime now = world_.scheduler().Now();
    const auto bytes = static_cast<std::uint64_t>((now - began_) / 1ms) * 20;
    return {bytes, 0, now, 100'000'000, bytes, began_ - 1s};
  }
  std::int64_t SecondsUntilTrial() {
    const base::SteadyTime since = world_.scheduler().Now();
    EXPECT_TRUE(watch_.ShouldWait());
    EXPECT_TRUE(world_.scheduler().RunUntil([this] { return watch_.WantsChallenger(); }, 5min));
    return (world_.scheduler().Now() - since) / 1s;
  }
  void Challenge(base::Duration time, std::uint64_t bytes) {
    ASSERT_TRUE(watch_.WantsChallenger());
    watch_.Requested(station_.pki_id(), comm::Cargo::kStateResponse);
    world_.scheduler().RunFor(time);
    watch_.Answered(station_.pki_id(), comm::Cargo::kStateResponse, bytes);
  }
  bool HasChallengerWon() { return !watch_.WantsChallenger() && !watch_.ShouldWait(); }

  simulation::World world_{1};
  simulation::Authority authority_{1};
  Station station_{world_.AddHost("peer"), authority_, kOrg1};
  const base::SteadyTime began_ = world_.scheduler().Now();
  TransferWatch watch_{station_.host.executor(), station_.comm, nullptr};
  base::Handle orderer_ = watch_.WatchOrderer([this] { return Progress(); });
};

TEST_F(TransferTrialTest, OnlyAClearlyFasterChallengerWinsAndEachLossDelaysTheNextTrial) {
  EXPECT_EQ(SecondsUntilTrial(), 15);
  Challenge(2s, 50'000);
  EXPECT_EQ(SecondsUntilTrial(), 60);
  Challenge(2s, 70'000);
  EXPECT_TRUE(HasChallengerWon());
  EXPECT_TRUE(watch_.IsOccupied({}));
  EXPECT_FALSE(watch_.IsOccupied(station_.pki_id()));
  world_.scheduler().RunFor(11min);
  EXPECT_TRUE(HasChallengerWon()) << "the loser stays slow while it sends";
}

TEST_F(TransferTrialTest, ThreeQuickAnswersWinHoweverSmall) {
  SecondsUntilTrial();
  for (int i = 0; i < 3; ++i) Challenge(100ms, 1);
  EXPECT_TRUE(HasChallengerWon());
}

TEST_F(TransferTrialTest, OneQuickAnswerWinsIfNothingMoreIsAsked) {
  SecondsUntilTrial();
  Challenge(100ms, 1);
  world_.scheduler().RunFor(5s);
  EXPECT_TRUE(HasChallengerWon());
}

TEST_F(TransferTrialTest, ATrialEndsUndecidedIfTheSenderDeliversOrTheChallengerHasNothing) {
  SecondsUntilTrial();
  watch_.Answered({}, comm::Cargo::kPushedBlock, 1);
  EXPECT_EQ(SecondsUntilTrial(), 15);
  Challenge(4s, 0);
  EXPECT_EQ(SecondsUntilTrial(), 15);
}

TEST(EssentialTargetsTest, CompleteTheOriginsPushesWithoutRepeatingItsEntries) {
  std::vector<Peer> peers(20);
  for (std::size_t i = 0; i < peers.size(); ++i)
    peers[i].pki_id = *wire::PkiId::From(crypto::Sha256(std::to_string(i)).view());
  std::multiset<wire::PkiId> pushed;
  std::set<wire::PkiId> reached{peers[0].pki_id};
  for (const Peer& self : peers) {
    Candidates others;
    for (const Peer& peer : peers) {
      if (&peer != &self) others.Add(peer);
    }
    for (const std::size_t i : EssentialTargets(self.pki_id, others, "block", {})) pushed.insert(others[i].pki_id);
    if (&self != peers.data()) continue;
    for (const std::size_t i : MakeRingPush()->Targets(self.pki_id, others, "block", {}))
      reached.insert(others[i].pki_id);
  }
  EXPECT_EQ(pushed.size(), peers.size() - RingConfig().trees * RingConfig().entries);
  reached.insert(pushed.begin(), pushed.end());
  EXPECT_EQ(reached.size(), peers.size());
}

TEST_F(TransferTrialTest, AChallengerHasItsTimeFromEachRequestAndOnlyItsAnswersCount) {
  SecondsUntilTrial();
  EXPECT_FALSE(watch_.ShouldWait());
  watch_.Requested({}, comm::Cargo::kStateResponse);  // The slow sender is no challenger.
  world_.scheduler().RunFor(3s);
  Challenge(900ms, 1);
  world_.scheduler().RunFor(3500ms);
  Challenge(10ms, 0);
  EXPECT_FALSE(watch_.WantsChallenger());
  const wire::PkiId other = *wire::PkiId::From(std::string(32, 'o'));
  watch_.Requested(other, comm::Cargo::kStateResponse);
  watch_.Answered(other, comm::Cargo::kStateResponse, 1);
  watch_.Answered({}, comm::Cargo::kPushedBlock, 1);
  EXPECT_FALSE(watch_.WantsChallenger());
  world_.scheduler().RunFor(5s);
  EXPECT_TRUE(HasChallengerWon());
  EXPECT_FALSE(world_.scheduler().RunUntil([this] { return watch_.WantsChallenger(); }, 70s));
}

TEST_F(TransferTrialTest, LostTrialsAreForgottenAfterTenQuietMinutes) {
  SecondsUntilTrial();
  Challenge(2s, 1);
  orderer_.Reset();
  world_.scheduler().RunFor(11min);
  orderer_ = watch_.WatchOrderer([this] { return Progress(); });
  EXPECT_EQ(SecondsUntilTrial(), 15);
}

TEST_F(TransferTrialTest, ALoserIsNotAwaitedForTenMinutesThoughItPauses) {
  SecondsUntilTrial();
  Challenge(2s, 70'000);
  for (const bool is_awaited : {false, true}) {
    orderer_.Reset();
    world_.scheduler().RunFor(6min);
    watch_.Look();
    orderer_ = watch_.WatchOrderer([this] { return Progress(); });
    EXPECT_EQ(watch_.ShouldWait(), is_awaited);
  }
}

TEST_F(TransferTrialTest, OtherPeersAnswersDoNotPostponeATrial) {
  watch_.Look();
  world_.scheduler().RunFor(10s);
  watch_.Answered(station_.pki_id(), comm::Cargo::kStateResponse, 1);
  EXPECT_EQ(SecondsUntilTrial(), 5);
  EXPECT_TRUE(watch_.IsOccupied({}));
  watch_.SetBusy([this](const wire::PkiId& peer) { return peer == station_.pki_id(); });
  EXPECT_TRUE(watch_.IsOccupied(station_.pki_id()));
  EXPECT_FALSE(watch_.IsBusy({}));
}

}  // namespace
}  // namespace grapevine::spreading
