// Large messages on a slow line (docs/protocol/slow-links.md).
#include <algorithm>

#include "base/progress.h"
#include "comm/ack_summary.h"
#include "comm/harness.h"

namespace grapevine::comm {
namespace {

class SlowLineTest : public CommTest {
 protected:
  static constexpr std::size_t kRate = 250'000;

  SlowLineTest() {
    world.network().AddSite({&sender_.host}, {.download = kRate, .upload = kRate, .latency = 20ms});
    sender_.ReceiveAll();
  }
  Node& AddReceiver() {
    Node& node = AddNode("receiver" + std::to_string(nodes.size()));
    node.ReceiveAll();
    sender_.comm->Send(Text("hello"), {node.remote()});
    EXPECT_TRUE(RunUntil([&] { return node.arrivals.size() == 1; }));
    return node;
  }
  static wire::Envelope Taking(std::size_t seconds) { return Text(std::string(seconds * kRate, 'x')); }
  void SendWithAck(std::size_t bytes, const std::vector<RemotePeer>& peers) {
    sending_ = sender_.comm->SendWithAck(*wire::DecodeMessage(Text(std::string(bytes, 'x')).payload()), 3s, 1, peers,
                                         [this](std::vector<AckResult> results) { results_ = std::move(results); });
  }
  bool IsAcknowledged() {
    return RunUntil([this] { return !results_.empty(); }) && AckSummary(results_).acknowledged == 1;
  }

  Node& sender_ = AddNode("sender");
  std::vector<AckResult> results_;
  base::Handle sending_;
};

TEST_F(SlowLineTest, AnArrivingMessageIsKnownByItsFirstBytesUntilItStalls) {
  Node& receiver = AddReceiver();
  const wire::Envelope block = Taking(10);
  sender_.comm->Send(block, {receiver.remote()});
  RunFor(1s);
  const auto arrivals = receiver.comm->Arrivals();
  ASSERT_EQ(arrivals.size(), 1U);
  EXPECT_EQ(arrivals[0].peer, sender_.pki_id());
  EXPECT_EQ(arrivals[0].size, block.encoded().size());
  EXPECT_EQ(arrivals[0].cargo, Cargo::kPushedBlock);
  EXPECT_EQ(arrivals[0].channel, "channel");
  EXPECT_EQ(arrivals[0].block, 1U);
  EXPECT_TRUE(receiver.comm->IsArriving(sender_.pki_id()));
  sender_.host.executor().Pause();
  RunFor(9s);
  EXPECT_FALSE(receiver.comm->IsArriving(sender_.pki_id()));
}

TEST_F(SlowLineTest, TheLooksOfManyChannelsShareOneSearchOfTheLinks) {
  constexpr std::size_t kIdleLinks = 20;
  constexpr std::size_t kChannels = 50;
  Node& receiver = AddReceiver();
  for (std::size_t i = 0; i < kIdleLinks; ++i) {
    AddNode("idle" + std::to_string(i)).comm->Send(Text("hello"), {receiver.remote()});
  }
  ASSERT_TRUE(RunUntil([&] { return receiver.arrivals.size() == 1 + kIdleLinks; }));
  EXPECT_TRUE(receiver.comm->Arrivals().empty());
  sender_.comm->Send(Taking(2), {receiver.remote()});
  RunFor(1s);
  const std::uint64_t before = world.network().progress_reads();
  for (std::size_t i = 0; i < kChannels; ++i) EXPECT_EQ(receiver.comm->Arrivals().size(), 1U);
  EXPECT_EQ(world.network().progress_reads() - before, 1 + kIdleLinks + kChannels);
}

TEST_F(SlowLineTest, ControlMessagesOvertakeQueuedBlocks) {
  Node& receiver = AddReceiver();
  for (int i = 0; i < 3; ++i) sender_.comm->Send(Taking(2), {receiver.remote()});
  sender_.comm->Send(wire::UnsignedEnvelope(wire::NewMessage(wire::StateRequest{1, 2}, "channel")),
                     {receiver.remote()});
  ASSERT_TRUE(RunUntil([&] { return receiver.arrivals.size() == 5; }));
  EXPECT_NE(receiver.arrivals[2]->message().As<wire::StateRequest>(), nullptr);
}

TEST_F(SlowLineTest, OnlyQueuedBlocksOfTheChannelBelowTheHeightAreDropped) {
  Node& receiver = AddReceiver();
  for (int i = 0; i < 3; ++i) sender_.comm->Send(Taking(2), {receiver.remote()});
  EXPECT_EQ(sender_.comm->DropQueuedBlocks(receiver.pki_id(), "other", 2), 0U);
  EXPECT_EQ(sender_.comm->DropQueuedBlocks(receiver.pki_id(), "channel", 1), 0U);
  EXPECT_EQ(sender_.comm->DropQueuedBlocks(receiver.pki_id(), "channel", 2), 2U);
  RunFor(10s);
  EXPECT_EQ(receiver.arrivals.size(), 2U) << "the greeting, and the block that was leaving";
}

TEST_F(SlowLineTest, AnArrivalIsCancelledOnlyAfterAnAwaitedAcknowledgement) {
  Node& receiver = AddReceiver();
  SendWithAck(100, {receiver.remote()});
  ASSERT_TRUE(RunUntil([&] { return receiver.arrivals.size() == 2; }));
  receiver.arrivals[1]->Ack("");
  receiver.arrivals[0]->Respond(Taking(20));
  sender_.comm->CancelArrival(receiver.pki_id());
  EXPECT_TRUE(IsAcknowledged());
  RunFor(30s);
  EXPECT_TRUE(sender_.arrivals.empty());

  // The finished cancellation must not cause a later unacknowledged message to be sent again.
  results_.clear();
  SendWithAck(100, {receiver.remote()});
  EXPECT_FALSE(IsAcknowledged());
  EXPECT_EQ(receiver.arrivals.size(), 3U);
}

TEST_F(SlowLineTest, AnAcknowledgementBehindACancelledArrivalIsAskedForAgainOnce) {
  for (const bool answers : {true, false}) {
    results_.clear();
    Node& receiver = AddReceiver();
    receiver.arrivals[0]->Respond(Taking(20));
    SendWithAck(100, {receiver.remote()});
    RunFor(1s);
    sender_.comm->CancelArrival(receiver.pki_id());
    ASSERT_TRUE(RunUntil([&] { return receiver.arrivals.size() == 3; }));
    if (answers) receiver.arrivals[2]->Ack("");
    EXPECT_EQ(IsAcknowledged(), answers);
    EXPECT_EQ(results_.size(), 1U);
    RunFor(30s);
    EXPECT_EQ(receiver.arrivals.size(), 3U);
    EXPECT_TRUE(sender_.arrivals.empty());
  }
}

TEST_F(SlowLineTest, AnAnswerWaitsBehindATransferThatAdvances) {
  Node& receiver = AddReceiver();
  receiver.comm->Send(Text("request"), {sender_.remote()});
  ASSERT_TRUE(RunUntil([&] { return !sender_.arrivals.empty(); }));
  sender_.arrivals[0]->Respond(Taking(6));
  sender_.arrivals[0]->Respond(Text("second"));
  EXPECT_TRUE(RunUntil([&] { return receiver.received.back() == "second"; }));
}

TEST_F(SlowLineTest, TheRequiredCopyGoesFirstAndTheOthersFollow) {
  const std::vector<Node*> receivers = {&AddReceiver(), &AddReceiver(), &AddReceiver()};
  SendWithAck(400'000, {receivers[0]->remote(), receivers[1]->remote(), receivers[2]->remote()});
  const auto has_it = [](const Node* node) { return node->arrivals.size() == 2; };
  ASSERT_TRUE(RunUntil([&] { return std::ranges::any_of(receivers, has_it); }, 1800ms));
  (*std::ranges::find_if(receivers, has_it))->arrivals[1]->Ack("");
  EXPECT_TRUE(IsAcknowledged());
  sending_.Reset();
  EXPECT_TRUE(RunUntil([&] { return std::ranges::all_of(receivers, has_it); }));
}

TEST_F(SlowLineTest, AnAcknowledgementIsAwaitedWhileTheMessageLeaves) {
  Node& receiver = AddReceiver();
  SendWithAck(8 * kRate, {receiver.remote()});
  ASSERT_TRUE(RunUntil([&] { return receiver.arrivals.size() == 2; }));
  receiver.arrivals[1]->Ack("");
  EXPECT_TRUE(IsAcknowledged());
}

TEST_F(SlowLineTest, ProgressExtendsADeadlineDownToTheLowestRate) {
  // Returns when a deadline of 4 s expires if bytes move at `rate` for a minute.
  const auto expiry = [this](std::uint64_t rate) {
    base::Executor& executor = sender_.host.executor();
    const base::SteadyTime begun = executor.Now();
    bool expired = false;
    const auto moved = [&] {
      return rate * static_cast<std::uint64_t>(std::min<base::Duration>(executor.Now() - begun, 60s) / 1ms) / 1000;
    };
    const base::Handle deadline = base::ProgressDeadline(executor, 4s, moved, [&] { expired = true; });
    EXPECT_TRUE(RunUntil([&] { return expired; }, 100s));
    return std::chrono::round<std::chrono::seconds>(executor.Now() - begun);
  };
  EXPECT_EQ(expiry(0), 4s);
  EXPECT_EQ(expiry(base::kLowestRate / 2), 8s);
  EXPECT_EQ(expiry(base::kLowestRate), 64s);
  EXPECT_EQ(expiry(1000 * base::kLowestRate), 64s);
}

TEST_F(SlowLineTest, OnlyALargeMessageWithRequiredCopiesGoesToTheNearestPeerFirst) {
  Node& sender = AddNode("fast");
  auto [far, near] = AddOrderedPair();
  world.network().SetLink(far->host, sender.host, {.latency_min = 20ms, .latency_max = 20ms});
  sender.comm->Send(Text("hello"), {far->remote(), near->remote()});
  const std::vector<Node*> receivers = {&AddNode("undialled"), far, near};
  const auto first_copies = [&](std::size_t bytes, std::size_t required) {
    RunFor(5s);
    for (Node* node : receivers) node->received.clear();
    sending_ = sender.comm->SendWithAck(*wire::DecodeMessage(TextOfSize(bytes).payload()), 3s, required,
                                        {receivers[0]->remote(), far->remote(), near->remote()},
                                        [](const std::vector<AckResult>&) {});
    RunFor(900ms);
    std::string copies;
    for (const Node* node : receivers) copies += std::to_string(node->received.size());
    return copies;
  };
  EXPECT_EQ(first_copies(70'000, 1), "001");
  EXPECT_EQ(first_copies(70'000, 0), "111");
  EXPECT_EQ(first_copies(60'000, 1), "111");
}

TEST_F(SlowLineTest, TheFirstCopyHasALongerHeadStartOnlyWhileItMoves) {
  for (const bool moves : {true, false}) {
    Node& first = AddReceiver();
    Node& second = AddNode("second" + std::to_string(nodes.size()));
    if (!moves) {
      first.host.StopReading();
      sender_.comm->Send(Taking(4), {first.remote()});
      sender_.comm->Send(Taking(4), {first.remote()});
      RunFor(10s);
    }
    SendWithAck(5 * kRate, {first.remote(), second.remote()});
    RunFor(moves ? 1900ms : 900ms);
    EXPECT_FALSE(sender_.comm->Peer(second.pki_id())) << moves;
    RunFor(200ms);
    EXPECT_TRUE(sender_.comm->Peer(second.pki_id())) << moves;
    RunFor(20s);
  }
}

TEST_F(SlowLineTest, APostponedCancellationEndsWithTheArrival) {
  Node& receiver = AddReceiver();
  receiver.arrivals[0]->Respond(Taking(1));
  SendWithAck(100, {receiver.remote()});
  RunFor(500ms);
  sender_.comm->CancelArrival(receiver.pki_id());
  EXPECT_FALSE(IsAcknowledged());
  RunFor(1s);
  EXPECT_EQ(sender_.StreamEnds("outgoing", "closed"), 0U);
}

TEST_F(SlowLineTest, AnArrivalOnAnIncomingStreamIsCancelledToo) {
  Node& other = AddNode("other");
  other.comm->Send(Taking(20), {sender_.remote()});
  RunFor(1s);
  SendWithAck(100, {other.remote()});
  sender_.comm->CancelArrival(other.pki_id());
  RunFor(5s);
  EXPECT_EQ(sender_.StreamEnds("incoming", "closed"), 1U);
}

TEST_F(SlowLineTest, AnAnswerWaitsBehindATransferOnAnOldStream) {
  Node& receiver = AddReceiver();
  receiver.comm->Send(Text("request"), {sender_.remote()});
  RunFor(30min);
  sender_.arrivals.at(0)->Respond(Taking(6));
  sender_.arrivals.at(0)->Respond(Text("second"));
  EXPECT_TRUE(RunUntil([&] { return receiver.received.back() == "second"; }));
}

}  // namespace
}  // namespace grapevine::comm
