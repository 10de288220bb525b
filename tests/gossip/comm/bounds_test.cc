// Messages and streams at the bounds of the communication layer, and events that fall between two others.
#include <gtest/gtest.h>

#include "comm/harness.h"
#include "support/kept_log.h"
#include "support/scripted_crypto.h"

namespace grapevine::comm {
namespace {

using CommBoundsTest = CommTest;

TEST_F(CommBoundsTest, ANewMessageDoesNotOvertakeQueuedOnesWhenRoomHasJustCome) {
  struct Taker final : Recipient<int> {
    bool HasRoom() const override { return has_room; }
    void Take(const int& message) override { taken.push_back(message); }
    bool has_room = false;
    std::vector<int> taken;
  } taker;
  Demultiplexer<int> demultiplexer(world.AddHost("peer").environment());
  Subscription<int> subscription = demultiplexer.Subscribe("taker", nullptr);
  subscription.DeliverTo(taker);
  base::Handle withdraw;
  demultiplexer.Publish(1, Lane::kBulk, nullptr, &withdraw);
  taker.has_room = true;
  demultiplexer.Publish(2, Lane::kBulk, nullptr, &withdraw);
  RunFor(1ms);
  EXPECT_EQ(taker.taken, (std::vector{1, 2}));
}

TEST_F(CommBoundsTest, EveryMessageThatHasWaitedGivesItsCreditBack) {
  Node& node = AddNode("node", kOrg1, {.receive_buffer = 4});
  node.messages = node.comm->Accept("slow", [](const ReceivedMessage&) { return true; }, 4);
  const auto stream = AddPlayed("played").Open(node.host);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 8; ++i) stream->stream->Send(Text("text").encoded());
    RunFor(100ms);
    EXPECT_EQ(node.host.metrics().GetGauge("gossip_comm_receive_queue_length", "").value(), 4);
    for (int i = 1; i <= 8; ++i) {
      EXPECT_TRUE(node.messages.TryReceive());
      if (i % 4 == 0) RunFor(100ms);
    }
  }
}

TEST_F(CommBoundsTest, AMessageAboveEitherLimitIsDroppedAndItsStreamGoesOn) {
  simulation::Host& sending = world.AddHost("sender");
  simulation::Host& receiving = world.AddHost("receiver");
  testing::KeptLog log;
  for (simulation::Host* host : {&sending, &receiving}) host->SetLog(&log);
  Node& sender = AddNode(sending, kOrg1, {.max_send_bytes = 2000});
  Node& receiver = AddNode(receiving, kOrg1, {.receive_buffer = 1, .max_receive_bytes = 1000});
  for (const std::size_t bytes : {2001U, 2000U, 1001U, 1000U})
    sender.comm->Send(TextOfSize(bytes), {receiver.remote()});
  receiver.comm->Send(Text("question"), {sender.remote()});
  RunFor(1s);
  sender.arrivals.at(0)->Respond(TextOfSize(2001));
  std::string error;
  const base::Handle pending = sender.comm->SendWithAck(
      wire::NewMessage(wire::StateRequest{}, std::string(2000, 'c')), 1min, 1, {receiver.remote()},
      [&](const std::vector<AckResult>& results) { error = results[0].outcome.error().message; });
  RunFor(1s);
  EXPECT_TRUE(error.ends_with("more than the 2000 of peer.maxSendMsgSize")) << error;
  EXPECT_EQ(receiver.received.size(), 1U);
  EXPECT_EQ(sender.Dropped("sent", "too_large"), 3U);
  EXPECT_EQ(receiver.Dropped("received", "too_large"), 2U);
  EXPECT_EQ(log.With("2001 bytes, more than the 2000 of peer.maxSendMsgSize").size(), 1U);
  EXPECT_EQ(log.With("2000 bytes, more than the 1000 of peer.maxRecvMsgSize").size(), 1U);
  for (const char* direction : {"incoming", "outgoing"}) EXPECT_EQ(receiver.StreamEnds(direction, "broken"), 0U);
  EXPECT_FALSE(sender.comm->HasExceededLimit(receiver.pki_id()));
  EXPECT_TRUE(receiver.comm->HasExceededLimit(sender.pki_id()));
  RunFor(1min);
  EXPECT_FALSE(receiver.comm->HasExceededLimit(sender.pki_id()));
  for (simulation::Host* host : {&sending, &receiving}) host->SetLog(nullptr);
}

TEST_F(CommBoundsTest, AnAcknowledgedSendSaysWhyItCannotLeave) {
  Node& node = AddNode("node", kOrg1, {.max_peers = 2});
  Node& other = AddNode("other");
  Node& third = AddNode("third");
  const auto send = [&](const RemotePeer& peer) {
    std::string error;
    const base::Handle pending = node.comm->SendWithAck(
        wire::NewMessage(wire::StateRequest{}, "channel"), 1min, 1, {peer},
        [&](const std::vector<AckResult>& results) { error = results[0].outcome.error().message; });
    RunFor(1s);
    return error;
  };
  const base::Handle known = node.mapper->Put(third.pki_id(), third.crypto->own_identity(), [](const auto&) {});
  EXPECT_EQ(send({other.host.endpoint(), third.pki_id()}), "the peer's PKI-ID changed");
  third.comm->Send(Text("question"), {node.remote()});
  RunFor(1s);
  EXPECT_EQ(send(AddNode("fourth").remote()), "too many peers are connected");
  node.comm->Stop();
  node.comm->Send(Text("late"), other.pki_id(), other.host.endpoint());
  node.arrivals.at(0)->Respond(Text("late"));
  EXPECT_EQ(send(other.remote()), "the communication layer has stopped");
  RunFor(5s);
  EXPECT_TRUE(other.received.empty() && third.received.empty());
}

TEST_F(CommBoundsTest, AHandshakeNeedsBothSignaturesAndEndsWithItsStream) {
  simulation::Host& host = world.AddHost("node");
  simulation::SimulatedCrypto simulated(host.environment(), authority, authority.Issue(kOrg1, "node"));
  testing::ScriptedCrypto scripted(simulated);
  msp::IdentityMapper mapper(host.environment(), scripted, simulated.own_identity());
  const Comm comm(host.environment(), host.transport(), host.server(), mapper, scripted);
  PlayedPeer& peer = AddPlayed("played");
  const auto ends_with = [&](const char* result, const std::optional<ConnOptions>& options) {
    const auto opened = peer.Open(host, false);
    if (options) opened->stream->Send(peer.Conn(*opened->stream, *options));
    opened->stream->HalfClose();
    RunFor(500ms);
    EXPECT_TRUE(opened->ended) << result;
    return host.metrics().CounterValue("gossip_comm_handshakes", {{"role", "responder"}, {"result", result}}) == 1;
  };
  const auto with_secret = [&](const char* text) {
    return ConnOptions{.secret = wire::SecretEnvelope{base::Bytes(text), authority.Sign(peer.identity, text)}};
  };
  EXPECT_TRUE(ends_with("stream_ended", std::nullopt));
  EXPECT_TRUE(ends_with("bad_signature", with_secret("")));
  scripted.failing_signatures = 1;
  EXPECT_TRUE(ends_with("signing_failed", ConnOptions()));
  host.SetCosts({.sign = 100ms});
  EXPECT_TRUE(ends_with("ok", with_secret("secret"))) << "the own signature may come last";
}

TEST_F(CommBoundsTest, AnOverdueAcknowledgementGetsOneExtensionForAllPeers) {
  const std::vector<RemotePeer> peers = {AddPlayed("a").remote(), AddPlayed("b").remote(), AddPlayed("c").remote()};
  base::Executor& executor = world.AddHost("node").executor();
  std::string log;
  const auto note = [&, began = executor.Now()](const std::string& what) {
    log += what + std::to_string((executor.Now() - began) / 1s) + " ";
  };
  AckedSends sends(executor, [&](const wire::PkiId& peer) { sends.Repeat(peer, 2s); });
  base::Handle pending;
  sends.Start(
      1, 3s, 3, peers, [] { return 0; },
      [&](const RemotePeer& peer, base::Duration) { note(peer.endpoint.substr(0, 1)); },
      [&](const std::vector<AckResult>&) { note("done"); }, &pending);
  sends.Defer(1, 3s, [&] { note("others"); });
  EXPECT_TRUE(sends.Report(1, *peers[0].pki_id, {}));
  EXPECT_FALSE(sends.IsAwaiting(*peers[0].pki_id));
  EXPECT_TRUE(sends.IsAwaiting(*peers[2].pki_id));
  sends.Repeat(*peers[0].pki_id, 1min);
  RunFor(5s);
  sends.Repeat(*peers[1].pki_id, 1min);
  RunFor(5s);
  EXPECT_EQ(log, "others1 b3 c3 b5 done8 ");
}

TEST_F(CommBoundsTest, EverySendThatAwaitsAPeerIsRepeatedAmongSendsToOtherPeers) {
  const RemotePeer overdue = AddPlayed("overdue").remote();
  const RemotePeer other = AddPlayed("other").remote();
  AckedSends sends(world.AddHost("node").executor(), nullptr);
  std::vector<std::uint64_t> repeated;
  std::vector<base::Handle> pending(4);
  for (std::uint64_t nonce = 0; nonce < pending.size(); ++nonce) {
    sends.Start(
        nonce, 3s, 1, {nonce % 2 == 0 ? other : overdue}, [] { return 0; },
        [&repeated, nonce](const RemotePeer&, base::Duration) { repeated.push_back(nonce); },
        [](const std::vector<AckResult>&) {}, &pending[nonce]);
  }
  sends.Repeat(*overdue.pki_id, 2s);
  EXPECT_EQ(repeated, (std::vector<std::uint64_t>{1, 3}));
}

TEST_F(CommBoundsTest, EveryWayOutOfASendQueueGivesItsBytesBack) {
  SendQueue queue(100, 4);
  const auto push = [&](Lane lane, bool expires = false) {
    OutgoingMessage message;
    message.bytes = base::Bytes("x");
    message.lane = lane;
    if (expires) message.options = std::make_unique<SendOptions>();
    return !queue.Push(std::move(message));
  };
  const auto fill = [&] {
    int added = 0;
    while (push(Lane::kBulk, added == 0)) ++added;
    return added;
  };
  EXPECT_EQ(fill(), 4);
  EXPECT_FALSE(push(Lane::kLiveness)) << "it displaces another message";
  EXPECT_EQ(queue.Expire({}).size(), 1U);
  EXPECT_EQ(fill(), 1);
  queue.PutBack(queue.TakeAll());
  EXPECT_EQ(fill(), 0);
  queue.ForEach([](OutgoingMessage&) { return SendQueue::Step::kTaken; });
  EXPECT_EQ(fill(), 4);
}

TEST_F(CommBoundsTest, TheHeadOfAMessageMayEndAnywhere) {
  const wire::Envelope block = wire::UnsignedEnvelope(wire::NewMessage(wire::DataMessage{{7, base::Bytes("x")}}, "a"));
  std::uint64_t number = 0;
  for (std::size_t size = 0; size <= block.encoded().size(); ++size) {
    number = DescribeMessage(block.encoded().view().substr(0, size)).block;
    EXPECT_TRUE(number == 0 || number == 7) << size;
  }
  EXPECT_EQ(number, 7U);
  EXPECT_EQ(DescribeMessage(std::string(30, '\xff')).cargo, Cargo::kOther);
  EXPECT_EQ(KindOf(wire::Envelope::Make("\x28\x01\xfa\x07\x01x")), KindOf(wire::NewMessage(wire::Empty{})));
  EXPECT_TRUE(IsTransfer(KindOf(wire::NewMessage(wire::PrivateDataResponse{}))));
}

TEST_F(CommBoundsTest, ARefusalIsNoAcknowledgementAndReleasesTheDeferredCopies) {
  const std::vector<RemotePeer> peers = {AddPlayed("a").remote(), AddPlayed("b").remote(), AddPlayed("c").remote()};
  AckedSends sends(world.AddHost("node").executor(), nullptr);
  std::string log;
  base::Handle pending;
  sends.Start(
      1, 3s, 1, peers, [] { return 0; }, nullptr,
      [&](const std::vector<AckResult>& results) { log += std::to_string(results.size()) + " results"; }, &pending);
  sends.Defer(1, 3s, [&] { log += "others "; });
  EXPECT_TRUE(sends.Report(1, *peers[0].pki_id, base::Fail(base::ErrorCode::kDenied, "full")));
  EXPECT_FALSE(sends.Report(1, *peers[0].pki_id, {}));
  RunFor(1ms);
  EXPECT_EQ(log, "others ");
  sends.Report(1, *peers[1].pki_id, {});
  EXPECT_FALSE(sends.IsAwaiting(*peers[2].pki_id));
  sends.Report(1, *peers[2].pki_id, {});
  RunFor(1min);
  EXPECT_EQ(log, "others 2 results");
}

TEST_F(CommBoundsTest, EachOutcomeOfADialIsCountedAndLeavesNothingBehind) {
  Node& node = AddNode("node");
  Node& other = AddNode("other");
  PlayedPeer& silent = AddPlayed("silent");
  silent.Serve(false);
  for (const base::Endpoint& endpoint : {other.host.endpoint(), AddPlayed("mute").host.endpoint()}) {
    node.handles.push_back(node.comm->Probe(endpoint, [](const auto&) {}));
  }
  node.comm->Send(Text("text"), {other.remote(), silent.remote(), {"nowhere:7051", wire::PkiId()}});
  RunFor(10s);
  for (const char* result : {"probed", "probe_failed", "ping_failed", "authenticated", "not_authenticated", "failed"}) {
    EXPECT_EQ(node.Count("dials", {{"result", result}}), 1U) << result;
  }
  EXPECT_EQ(node.Dropped("sent", "unreachable"), 2U);
  EXPECT_EQ(node.Count("presumed_dead"), 2U);
  EXPECT_GT(other.StateOf(node.pki_id()).received_bytes, 0U);
  node.comm->CloseConn(other.pki_id());
  RunFor(5s);
  for (Node* one : {&node, &other}) {
    EXPECT_TRUE(one->comm->Peers().empty());
    EXPECT_EQ(one->host.metrics().GetGauge("gossip_comm_streams", "").value(), 0);
    EXPECT_EQ(one->host.metrics().GetGauge("gossip_comm_send_queue_length", "").value(), 0);
  }
}

}  // namespace
}  // namespace grapevine::comm
