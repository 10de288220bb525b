// Bounds, times and reports of dials and handshakes (docs/protocol/connections.md#handshake).
#include "comm/harness.h"
#include "support/kept_log.h"

namespace grapevine::comm {
namespace {

class ContactRulesTest : public CommTest {
 protected:
  ~ContactRulesTest() override { nodes.clear(); }  // They write to log_.

  // Returns the error of a probing handshake after a second; `meanwhile` runs once the stream is open.
  std::string ErrorOfHandshake(const RemotePeer& remote, const std::function<void()>& meanwhile) {
    std::string error = "pending";
    const base::Handle handshake = node_.comm->Handshake(
        remote.endpoint,
        [&](const base::Result<ConnectionInfo>& found) { error = found ? "" : found.error().message; });
    RunFor(100ms);
    meanwhile();
    RunFor(1s);
    return error;
  }

  testing::KeptLog log_;
  Node& node_ = AddNode(world.AddHost("node", {.costs = {}, .tls = {}, .log = &log_}));
  PlayedPeer& peer_ = AddPlayed("peer");
};

TEST_F(ContactRulesTest, AConnectionKeepsItsFourNewestUnauthenticatedStreamsUntilTheStop) {
  std::vector<std::unique_ptr<PlayedStream>> streams;
  streams.push_back(peer_.Open(node_.host, false));
  while (streams.size() < 6) {
    streams.push_back(
        std::make_unique<PlayedStream>(peer_.connections.back()->Open("/gossip.Gossip/GossipStream", {})));
  }
  for (const std::size_t ended : {2U, 6U}) {
    RunFor(100ms);
    for (std::size_t i = 0; i < streams.size(); ++i) EXPECT_EQ(streams[i]->ended.has_value(), i < ended) << i;
    node_.comm->Stop();
  }
}

TEST_F(ContactRulesTest, RefusalsAreLoggedAtABoundedRateAndAPeerThatLeavesIsNot) {
  const auto refuse = [&] {
    const auto stream = peer_.Open(node_.host, false);
    stream->stream->Send(Text("no handshake").encoded());
    RunFor(10ms);
  };
  const auto leaving = peer_.Open(node_.host, false);
  leaving->stream->HalfClose();
  RunFor(10ms);
  EXPECT_TRUE(log_.lines.empty());
  for (int i = 0; i < 13; ++i) refuse();
  RunFor(10s);
  refuse();
  ASSERT_EQ(log_.With("refused a stream").size(), 11U);
  EXPECT_EQ(log_.With("not logged").size(), 1U);
  EXPECT_TRUE(log_.lines.back().contains("3 more"));
}

TEST_F(ContactRulesTest, AResponderHasTheWholeTimeoutForItsChecks) {
  node_.host.workers().Stall(base::WorkKind::kVerify, 1500ms);
  const auto stream = peer_.Open(node_.host);
  RunFor(2s);
  EXPECT_EQ(node_.Handshakes("responder", "ok"), 1U);
}

TEST_F(ContactRulesTest, AnInitiatorsOwnSlownessLosesNoMessage) {
  for (const auto work : {base::WorkKind::kSign, base::WorkKind::kVerify}) {
    const Node& other = AddNode("other" + std::to_string(nodes.size()));
    node_.host.workers().Stall(work, 1200ms);
    node_.comm->Send(Text("late"), {other.remote()});
    RunFor(2s);
    EXPECT_EQ(other.received.size(), 1U);
  }
  EXPECT_EQ(node_.Handshakes("initiator", "too_late"), 2U);
}

TEST_F(ContactRulesTest, AFailedHandshakeNamesItsCause) {
  peer_.Serve(false);
  const auto finish = [&](const char* text) {
    peer_.accepted.back()->stream->Finish({base::StatusCode::kUnknown, text, {}});
  };
  const auto answer = [&] { peer_.accepted.back()->stream->Send(peer_.Conn(*peer_.accepted.back()->stream)); };
  EXPECT_TRUE(ErrorOfHandshake(peer_.remote(), [&] { finish("its reason"); }).ends_with(": its reason"));
  EXPECT_TRUE(ErrorOfHandshake(peer_.remote(), [&] { finish(""); }).ends_with("ended the stream"));
  EXPECT_EQ(ErrorOfHandshake(peer_.remote(), answer), "pending");
  EXPECT_TRUE(peer_.accepted.back()->half_closed) << "a probe sends nothing after its handshake message";
}

TEST_F(ContactRulesTest, AnObserverCanReadWhyAPeerIsPresumedDead) {
  std::string failure;
  const base::Handle observer =
      node_.comm->OnPresumedDead([&](const wire::PkiId& dead) { failure = node_.StateOf(dead).failure; });
  node_.comm->Send(Text("x"), {peer_.remote()});
  RunFor(5s);
  EXPECT_TRUE(failure.contains("does not answer Ping")) << failure;
}

TEST_F(ContactRulesTest, APeerBeyondTheBoundIsRefusedInBothRoles) {
  Node& full = AddNode("full", kOrg1, {.max_peers = 1});
  full.comm->Send(Text("x"), {node_.remote(), peer_.remote()});
  EXPECT_EQ(peer_.Open(full.host)->ended.value().code, base::StatusCode::kUnavailable);
  EXPECT_EQ(full.Dropped("sent", "too_many_peers"), 1U);
}

TEST_F(ContactRulesTest, AnIdentityThatIsPurgedWhileItsSignatureIsCheckedGetsNoStream) {
  node_.host.workers().Stall(base::WorkKind::kVerify, 500ms);
  const auto stream = peer_.Open(node_.host);
  node_.mapper->Purge(peer_.pki_id());
  RunFor(1s);
  EXPECT_TRUE(stream->ended);
  EXPECT_EQ(node_.StreamEnds("incoming", "purged"), 1U);
}

TEST_F(ContactRulesTest, AStopDropsWhatWaitsAndReportsNothingMore) {
  const auto stream = peer_.Open(node_.host);
  node_.comm->Send(Text("x"), {{"nowhere:7051", wire::PkiId()}});
  const base::Handle sending = node_.comm->SendWithAck(*wire::DecodeMessage(TextOfSize(100'000).payload()), 3s, 1,
                                                       {AddNode("first").remote(), AddNode("second").remote()},
                                                       [](const std::vector<AckResult>&) {});
  node_.mapper->Purge(peer_.pki_id());
  node_.comm->Stop();
  RunFor(5s);
  EXPECT_EQ(node_.Dropped("sent", "stopped"), 2U);
  EXPECT_EQ(node_.Count("messages_sent"), 0U);
  EXPECT_TRUE(node_.switched.empty());
}

TEST_F(ContactRulesTest, AddressesThatWereSilentAreDialledBesideThePlacesUpToTheirBound) {
  Node& node = AddNode("dialler", kOrg1, {.max_concurrent_dials = 1, .max_unanswered_dials = 2});
  peer_.host.Crash(simulation::CrashKind::kMachine);
  for (const int expected : {1, 3, 3}) {
    int failed = 0;
    std::vector<base::Handle> probes(6);
    for (base::Handle& probe : probes)
      probe = node.comm->Probe("peer:7051", [&](const base::Result<void>&) { ++failed; });
    RunFor(3100ms);
    EXPECT_EQ(failed, expected);
  }
}

TEST_F(ContactRulesTest, HandshakesWithDistantPeersWaitForAPlace) {
  world.network().SetDefaultLink({.latency_min = 100ms, .latency_max = 100ms});
  peer_.Serve(false);
  std::vector<base::Handle> probes(8);
  for (base::Handle& probe : probes)
    probe = node_.comm->Handshake(peer_.host.endpoint(), [](const base::Result<ConnectionInfo>&) {});
  RunFor(2s);
  EXPECT_EQ(peer_.accepted.size(), 4U);
}

TEST_F(ContactRulesTest, AMessageOvertakesProbingHandshakes) {
  peer_.Serve(false);
  std::vector<base::Handle> probes(12);
  for (base::Handle& probe : probes)
    probe = node_.comm->Handshake(peer_.host.endpoint(), [](const base::Result<ConnectionInfo>&) {});
  const Node& other = AddNode("other");
  node_.comm->Send(Text("x"), {other.remote()});
  RunFor(2100ms);
  EXPECT_EQ(other.received.size(), 1U);
}

}  // namespace
}  // namespace grapevine::comm
