// What becomes of waiting messages when streams stall and end (docs/protocol/connections.md#several-streams).
#include "comm/harness.h"

namespace grapevine::comm {
namespace {

// The node hands one message at a time to a stream, so one unsent message makes all others wait in the queue.
class StreamRulesTest : public CommTest {
 protected:
  StreamRulesTest() { Begin(); }

  // Replaces the node and the peer by new ones.
  void Begin(CommConfig config = {}) {
    config.stream_window_messages = 1;
    node_ = &AddNode("node" + std::to_string(nodes.size()), kOrg1, config);
    peer_ = &AddPlayed("peer" + std::to_string(nodes.size()));
    peer_->Serve(true);
    endpoint_ = peer_->host.endpoint();
  }

  void Send(const wire::Envelope& message) {
    node_->comm->Send(message, peer_->pki_id(), endpoint_);
    RunFor(20ms);
  }

  ReceivedMessagePtr RequestOn(PlayedStream& stream) {
    node_->arrivals.clear();
    stream.stream->Send(Text("request").encoded());
    RunFor(10ms);
    return node_->arrivals.at(0);
  }

  PlayedStream& Open(std::size_t credit = 1000) {
    return *opened_.emplace_back(peer_->Open(node_->host, true, credit));
  }

  // Opens a stream that the peer does not read and whose window is full. `request_` has come on it.
  PlayedStream& OpenStalled() {
    PlayedStream& stream = Open(1);
    request_ = RequestOn(stream);
    request_->Respond(TextOfSize(70'000));
    RunFor(10ms);
    return stream;
  }

  // Returns the first letters of the texts that the peer has read on all its streams, sorted.
  std::string Delivered() const {
    std::string texts;
    for (const auto* streams : {&opened_, &std::as_const(peer_->accepted)}) {
      for (const auto& stream : *streams) {
        for (const std::string& text : stream->Texts()) texts += text.front();
      }
    }
    std::ranges::sort(texts);
    return texts;
  }

  Node* node_ = nullptr;
  PlayedPeer* peer_ = nullptr;
  base::Endpoint endpoint_;
  ReceivedMessagePtr request_;
  std::vector<std::unique_ptr<PlayedStream>> opened_;
};

TEST_F(StreamRulesTest, WaitingMessagesTakeTheNextStreamHoweverTheirOwnEnds) {
  for (const std::string end : {"broken", "half_closed", "undecodable"}) {
    for (const std::string next : {"open", "dialled", "none"}) {
      for (const std::string texts : {"u", "uw"}) {  // One is unsent, and the other waits in the queue.
        SCOPED_TRACE(end + " " + next + " " + texts);
        opened_.clear();
        Begin();
        if (next != "dialled") endpoint_.clear();
        if (next == "open") Open();
        PlayedStream& stalled = OpenStalled();
        for (const char text : texts) Send(Text({text}));
        EXPECT_EQ(node_->StateOf(peer_->pki_id()).queued, texts.size() - 1);
        if (end == "broken") stalled.stream.reset();
        if (end == "half_closed") stalled.stream->HalfClose();
        if (end == "undecodable") {
          stalled.stream->Send(base::Bytes("\xff"));
          stalled.stream->Send(Text("ignored").encoded());
        }
        RunFor(100ms);
        EXPECT_EQ(node_->StreamEnds("incoming", end), 1U);
        if (next != "none" && end != "undecodable") {
          EXPECT_EQ(Delivered(), end == "broken" ? texts : texts.substr(1));
        }
        RunFor(1s);
        EXPECT_EQ(Delivered(), next == "none" ? "" : texts);
        EXPECT_EQ(node_->received.size(), 1U);
        EXPECT_EQ(node_->comm->Peers().size(), next == "none" ? 0U : 1U);
        EXPECT_EQ(node_->Dropped("sent", "no_stream"), next == "none" && end == "broken" ? texts.size() : 0U);
      }
    }
  }
}

TEST_F(StreamRulesTest, QueuedAnswersKeepTheirStreamsAndAStalledOneDelaysNoOther) {
  Send(Text("a"));
  PlayedStream& outgoing = *peer_->accepted.at(0);
  PlayedStream& stalled = OpenStalled();
  for (const char* text : {"x", "y"}) request_->Respond(Text(text));
  RequestOn(outgoing)->Respond(Text("b"));
  RunFor(10ms);
  EXPECT_EQ(Delivered(), "ab");
  stalled.stream->Read(10);
  RunFor(10ms);
  EXPECT_EQ(outgoing.Texts().size(), 2U);
  EXPECT_EQ(stalled.Texts().size(), 3U);
}

TEST_F(StreamRulesTest, OnlyASmallAnswerOutlivesItsStream) {
  Open();
  for (const std::size_t size : {kLargeMessageBytes - 1, kLargeMessageBytes}) {
    PlayedStream& stalled = OpenStalled();
    const auto is_released = std::make_shared<bool>();
    request_->Respond(TextOfSize(size), base::Handle([is_released] { *is_released = true; }));
    RunFor(10ms);
    EXPECT_FALSE(*is_released);
    stalled.stream.reset();
    RunFor(100ms);
    EXPECT_TRUE(*is_released);
    EXPECT_EQ(Delivered(), "x");
  }
  EXPECT_EQ(node_->Dropped("sent", "no_stream"), 1U);
}

TEST_F(StreamRulesTest, AnAnswerNeverDialsButWaitsForADial) {
  OpenStalled();
  Send(Text("closed"));
  node_->comm->CloseConn(peer_->pki_id());
  EXPECT_EQ(node_->Dropped("sent", "closed"), 1U);
  request_->Respond(Text("dropped"));
  EXPECT_EQ(node_->Dropped("sent", "no_stream"), 1U);
  node_->comm->Send(Text("a"), peer_->pki_id(), "");  // The endpoint is known.
  request_->Respond(Text("b"));
  RunFor(2s);
  EXPECT_EQ(Delivered(), "ab");
}

TEST_F(StreamRulesTest, EachAnswerWaitsForItsOwnTimeoutAndAFullQueueRefusesMore) {
  Begin({.send_buffer = 1});
  OpenStalled();
  Send(Text("unsent"));
  for (int i = 0; i < 3; ++i) {
    request_->Respond(Text("waits"));
    RunFor(600ms);
  }
  EXPECT_EQ(node_->Dropped("sent", "queue_full"), 1U);
  for (std::size_t expired = 0; expired <= 2; ++expired) {
    EXPECT_EQ(node_->Dropped("sent", "deadline"), expired);
    RunFor(600ms);
  }
}

TEST_F(StreamRulesTest, OnlyPushedBlocksAreDroppedAsKnown) {
  EXPECT_EQ(node_->comm->DropQueuedBlocks(peer_->pki_id(), "channel", 2), 0U);
  OpenStalled();
  Send(Text("unsent"));
  Send(Text("pushed"));
  Send(wire::UnsignedEnvelope(wire::NewMessage(wire::StateResponse(), "channel")));
  request_->Respond(Text("requested"));
  EXPECT_EQ(node_->comm->DropQueuedBlocks(peer_->pki_id(), "channel", 2), 1U);
}

TEST_F(StreamRulesTest, APeerHasFewClosingStreamsAndLosesNoMessageToThatBound) {
  Begin({.close_linger = 1min});
  for (char text = '1'; text <= '9'; ++text) {
    EXPECT_EQ(Delivered(), "");
    PlayedStream& stalled = OpenStalled();
    Send(Text({text}));
    stalled.stream->HalfClose();
    RunFor(100ms);
  }
  EXPECT_EQ(Delivered(), "1");
  opened_[4]->stream.reset();
  RunFor(100ms);
  EXPECT_EQ(Delivered(), "15");
  RunFor(1min);
  EXPECT_EQ(Delivered(), "123456789");
}

TEST_F(StreamRulesTest, R5WaitsForTheEndOfATransferInEitherDirection) {
  peer_ = &AddPlayedOrdered(*node_, /*smaller=*/true);
  peer_->Serve(true);
  endpoint_ = peer_->host.endpoint();
  world.network().AddSite({&node_->host}, {.download = 50'000, .upload = 50'000});
  Send(Text("first"));
  RunFor(11s);
  PlayedStream& winner = Open();
  const auto trims_after_evidence = [&] {
    RunFor(1s);
    winner.stream->Send(Text("evidence").encoded());
    RunFor(10s);
    return node_->StreamEnds("outgoing", "trimmed");
  };
  Send(TextOfSize(400'000));
  EXPECT_EQ(trims_after_evidence(), 0U);
  peer_->accepted.at(0)->stream->Send(TextOfSize(400'000).encoded());
  EXPECT_EQ(trims_after_evidence(), 0U);
  EXPECT_GT(node_->StateOf(peer_->pki_id()).received_bytes, 400'000U);
  EXPECT_EQ(trims_after_evidence(), 1U);
}

TEST_F(StreamRulesTest, R6HoldsForADialToAnotherPkiId) {
  const Node& predecessor = AddNode("predecessor");
  predecessor.comm->Send(Text("hello"), {node_->remote()});
  node_->comm->Send(Text("a"), {peer_->remote()});
  RunFor(100ms);
  predecessor.comm->CloseConn(node_->pki_id());
  RunFor(100ms);
  node_->comm->CloseConn(peer_->pki_id());
  node_->comm->Send(Text("b"), predecessor.pki_id(), endpoint_);
  RunFor(900ms);
  EXPECT_EQ(Delivered(), "a");
  EXPECT_TRUE(node_->StateOf(peer_->pki_id()).dialling);
  RunFor(200ms);
  EXPECT_EQ(Delivered(), "ab");
}

TEST_F(StreamRulesTest, R7CountsOnlyShortStreamsInARow) {
  peer_->services.clear();
  peer_->Serve(true, /*credit=*/1);
  for (int i = 0; i < 20; ++i) Send(TextOfSize(70'000));  // The node has something to send throughout.
  for (const base::Duration life : {0s, 0s, 0s, 2s, 0s, 0s, 0s, 0s}) {
    EXPECT_TRUE(node_->presumed_dead.empty());
    RunFor(life);
    peer_->accepted.clear();
    RunFor(300ms);
  }
  EXPECT_EQ(node_->presumed_dead.size(), 1U);
}

TEST_F(StreamRulesTest, MessagesThatNoSubscriberGetsDoNotUseUpTheReceiveBuffer) {
  Begin({.receive_buffer = 1});
  PlayedStream& stream = Open();
  stream.stream->Send(wire::UnsignedEnvelope(wire::NewMessage(wire::Acknowledgement())).encoded());
  stream.stream->Send(wire::UnsignedEnvelope(wire::NewMessage(wire::Empty())).encoded());
  RequestOn(stream)->Respond(TextOfSize(1000));
  RunFor(10ms);
  EXPECT_EQ(node_->Count("bytes_received", {{"type", "data_msg"}}), Text("request").encoded().size());
  EXPECT_EQ(node_->Count("bytes_sent", {{"type", "data_msg"}}), 1000U);
}

TEST_F(StreamRulesTest, ASlowSubscriberLosesMessagesOnlyUntilItHasSpaceAgain) {
  AcceptedMessages slow = node_->comm->Accept("slow", [](const ReceivedMessage&) { return true; }, 1);
  PlayedStream& stream = Open();
  const auto taken_after = [&](const std::string& texts, base::Duration pause) {
    for (const char text : texts) stream.stream->Send(Text({text}).encoded());
    RunFor(pause);
    std::string taken;
    while (const auto message = slow.TryReceive()) {
      taken += Describe((*message)->message());
      RunFor(1ms);
    }
    return taken;
  };
  EXPECT_EQ(taken_after("ab", 11s), "a");
  EXPECT_EQ(taken_after("cde", 11s), "c");
  EXPECT_EQ(taken_after("fgh", 9s), "fgh");
  EXPECT_EQ(taken_after("i", 11s), "i");
  EXPECT_EQ(node_->Dropped("received", "subscriber_full"), 3U);
}

TEST_F(StreamRulesTest, ABoundedNumberOfEndedStreamsWaitsForASlowSubscriber) {
  Begin({.publish_patience = 0s});
  AcceptedMessages slow = node_->comm->Accept("slow", [](const ReceivedMessage&) { return true; }, 1);
  const auto taken_after = [&](std::size_t streams) {
    for (std::size_t i = 0; i < streams; ++i) {
      PlayedStream& stream = Open();
      RequestOn(stream);
      stream.stream->HalfClose();
    }
    RunFor(1min);
    std::size_t taken = 0;
    for (; slow.TryReceive(); ++taken) RunFor(1ms);
    return taken;
  };
  EXPECT_EQ(taken_after(258), 257U);
  EXPECT_EQ(taken_after(3), 3U);
  EXPECT_EQ(node_->Dropped("received", "draining"), 1U);
}

}  // namespace
}  // namespace grapevine::comm
