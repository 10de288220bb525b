// What Comm tells the other components about a link, and which stream it uses (docs/protocol/connections.md).
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "comm/harness.h"

namespace grapevine::comm {
namespace {

class LinkStateTest : public CommTest {
 protected:
  void SetLatency(base::Duration latency) {
    world.network().SetDefaultLink({.latency_min = latency, .latency_max = latency});
  }

  Node& a_ = AddNode("a");
  Node& b_ = AddNode("b");
};

TEST_F(LinkStateTest, AFarPeerIsReachedAndItsRoundTripIsMeasured) {
  SetLatency(150ms);
  b_.ReceiveAll();
  EXPECT_FALSE(a_.comm->Peer(b_.pki_id()));
  a_.comm->Send(Text("far"), b_.pki_id(), b_.host.endpoint());
  EXPECT_TRUE(a_.comm->Peer(b_.pki_id()).value().dialling);
  ASSERT_TRUE(RunUntil([&] { return !b_.received.empty(); }));
  const PeerState state = a_.comm->Peer(b_.pki_id()).value();
  EXPECT_FALSE(state.dialling);
  EXPECT_EQ(a_.comm->RoundTrip(b_.pki_id()) / 100ms, 3);
}

TEST_F(LinkStateTest, OnlyALargeMessageCountsAsArrivingAndNotForLongAfterwards) {
  b_.ReceiveAll();
  world.network().AddSite({&b_.host}, {.download = 20'000});
  a_.comm->Send(Text("small"), {b_.remote()});
  ASSERT_TRUE(RunUntil([&] { return b_.received.size() == 1; }));
  EXPECT_FALSE(b_.comm->IsArriving(a_.pki_id()));
  a_.comm->Send(Text(std::string(200'000, 'x')), {b_.remote()});
  for (int look = 0; look < 3; ++look) {
    RunFor(2s);
    EXPECT_TRUE(b_.comm->IsArriving(a_.pki_id()));
    EXPECT_EQ(b_.comm->Arrivals().size(), 1U);
  }
  ASSERT_TRUE(RunUntil([&] { return b_.received.size() == 2; }));
  EXPECT_TRUE(b_.comm->IsArriving(a_.pki_id()));
  EXPECT_TRUE(b_.comm->ArrivalsFrom(a_.pki_id()).empty());
  RunFor(30s);
  EXPECT_FALSE(b_.comm->IsArriving(a_.pki_id()));
}

TEST_F(LinkStateTest, EachAnswerTakesTheStreamOfItsRequest) {
  a_.ReceiveAll();
  PlayedPeer& client = AddPlayed("client");
  const std::unique_ptr<PlayedStream> streams[] = {client.Open(a_.host), client.Open(a_.host), client.Open(a_.host)};
  for (const auto& played_stream : streams) {
    played_stream->stream->Send(Text("request").encoded());
    RunFor(100ms);
  }
  ASSERT_EQ(a_.arrivals.size(), 3U);
  constexpr std::size_t kAnswers = 12;
  for (std::size_t i = 0; i < 3 * kAnswers; ++i) a_.arrivals[i % 3]->Respond(Text(std::to_string(i % 3)));
  RunFor(1s);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(streams[i]->Texts(), std::vector(kAnswers, std::to_string(i)));
}

TEST_F(LinkStateTest, AStoppedCommSendsNothingAndFailsProbes) {
  a_.comm->Stop();
  a_.comm->Send(Text("late"), {b_.remote()});
  a_.comm->Send(Text("late"), b_.pki_id(), b_.host.endpoint());
  bool has_failed = false;
  const base::Handle probe =
      a_.comm->Probe(b_.host.endpoint(), [&](const base::Result<void>& answer) { has_failed = !answer; });
  RunFor(1s);
  EXPECT_TRUE(has_failed);
  EXPECT_TRUE(a_.comm->Peers().empty());
  EXPECT_EQ(world.network().messages(), 0U);
}

}  // namespace
}  // namespace grapevine::comm
