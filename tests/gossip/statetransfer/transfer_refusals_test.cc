// State transfer while a source leaves, the verifier is busy, or blocks cannot be read.
#include <gtest/gtest.h>

#include "statetransfer/ledger_world.h"
#include "statetransfer/rescue.h"
#include "statetransfer/state_responder.h"
#include "support/scripted_crypto.h"

namespace grapevine::statetransfer {
namespace {

class TransferRefusalsTest : public LedgerTransferWorld {};

TEST_F(TransferRefusalsTest, ARequestToAPeerThatLeavesTheChannelGoesToAnotherOne) {
  Build(2);
  server(0).play = nullptr;
  StartTransfer({.enabled = true, .response_timeout = 1h});
  Advertise({30});
  ASSERT_TRUE(RunUntil([&] { return !server(0).requests.empty(); }, 5s));
  Advertise({30, 30});
  server(0).peer.gossip().LeaveChannel(kChannel);
  EXPECT_TRUE(RunUntilHeight(30, 20s));
  EXPECT_EQ(Unanswered("gone"), 1U);
}

TEST_F(TransferRefusalsTest, ABusyVerifierRepeatsTheRequestWithoutBlamingTheSource) {
  Build(1);
  Advertise({30});
  testing::ScriptedCrypto scripted(*crypto_);
  scripted.busy_verifications = 1;
  const StateTransfer transfer(node_->host().environment(), {node_->gossip(), scripted, *sink_}, kChannel,
                               {.enabled = true});
  EXPECT_TRUE(RunUntilHeight(30, 1s));
  EXPECT_EQ(Refused("busy"), 1U);
  EXPECT_TRUE(server(0).Ranges().at(0) == server(0).Ranges().at(1));
}

TEST_F(TransferRefusalsTest, OnlyTheNewestOverdueRequestsMayStillBeAnswered) {
  Build(1);
  server(0).play = nullptr;
  Advertise({30});
  StartTransfer({.enabled = true}, {.max_late_requests = 1});
  ASSERT_TRUE(RunUntil([&] { return Unanswered("timeout") == 2; }, 1min));
  for (std::size_t i = 0; i < 2; ++i) {
    Server::Serve(server(0).requests[i]);
    RunFor(10ms);
    EXPECT_EQ(sink_->next(), 1 + i);
  }
}

TEST_F(TransferRefusalsTest, ABusyResponderIsSilentAndAFailingOneSendsNoBlocks) {
  Build(1);
  GrowLedger(1);
  testing::ScriptedCrypto scripted(*crypto_);
  scripted.busy_verifications = 1;
  const auto fail = [&](std::uint64_t, std::uint64_t, std::size_t, auto done) {
    return node_->host().executor().After(
        {}, [done = std::move(done)]() mutable { done(base::Fail(base::ErrorCode::kIo, "broken")); });
  };
  const StateResponder responder(node_->host().environment(), {node_->gossip(), scripted, *ledger_, fail}, kChannel, {},
                                 {.max_answers = 1});
  for (int i = 0; i < 2; ++i) {
    server(0).peer.gossip().Send(wire::NewMessage(wire::StateRequest{0, 1}, kChannel),
                                 {node_->gossip().Self().remote()});
  }
  RunFor(100ms);
  EXPECT_EQ(Refused("busy", "state_request"), 1U);
  EXPECT_EQ(node_->host().metrics().CounterValue("gossip_statetransfer_answers", {{"channel", kChannel}}), 1U);
  EXPECT_EQ(node_->host().metrics().CounterValue("gossip_statetransfer_blocks_sent", {{"channel", kChannel}}), 0U);
}

TEST_F(TransferRefusalsTest, LateEventsOfASourceThatHasLeftChangeNothing) {
  Sources sources(world_.random(), 3s, 1min);
  sources.Asked({});
  sources.Answered({}, 1s);
  sources.TimedOut({}, 2);
  sources.AnsweredLate({});
  sources.Proved({});
  sources.Lacks({}, 5, Now());
  sources.GaveNothing({}, Now());
  sources.Failed({}, Now());
  EXPECT_EQ(sources.Timeout({}), 3s);
  std::vector<channel::ChannelMember> members(1);
  members[0].properties.ledger_height = 9;
  sources.Update(members);
  sources.Released({});
  EXPECT_EQ(sources.Choose(1, {}, Now()).value().max_blocks, 16U);
}

TEST_F(TransferRefusalsTest, AStalledPeerFetchesUntilItHasKeptUpForAWhile) {
  Build(1);
  GrowLedger(1);
  std::vector<bool> switches;
  const Rescue rescue(node_->host().environment(), {node_->gossip(), *ledger_, nullptr, kChannel, 4s, 20},
                      [&](bool is_on) { switches.push_back(is_on); });
  Advertise({5});
  RunFor(3s);
  EXPECT_TRUE(switches.empty());
  RunFor(2s);
  server(0).peer.gossip().LeaveChannel(kChannel);
  RunFor(100s);
  EXPECT_EQ(switches, std::vector{true});
  RunFor(30s);
  EXPECT_EQ(switches, (std::vector{true, false}));
}

TEST_F(TransferRefusalsTest, ARescueThatCannotReadItsBlocksPausesLongerEachTime) {
  Build(1);
  GrowLedger(3);
  std::vector<base::SteadyTime> reads;
  const auto read = [&](std::uint64_t, std::uint64_t, std::size_t, auto done) {
    reads.push_back(Now());
    base::Result<std::vector<base::Bytes>> none;
    if (reads.size() == 2) none = base::Fail(base::ErrorCode::kIo, "broken");
    return node_->host().executor().After(700ms, [none, done = std::move(done)]() mutable { done(none); });
  };
  const Rescue rescue(node_->host().environment(), {node_->gossip(), *ledger_, read, kChannel, 4s, 20}, nullptr);
  ASSERT_TRUE(RunUntil([&] { return reads.size() == 3; }, 1min));
  EXPECT_EQ((reads[1] - reads[0]) / 1s, 9);
  EXPECT_EQ((reads[2] - reads[1]) / 1s, 17);
  node_->gossip().LeaveChannel(kChannel);
  RunFor(1min);
  EXPECT_EQ(reads.size(), 3U);
}

}  // namespace
}  // namespace grapevine::statetransfer
