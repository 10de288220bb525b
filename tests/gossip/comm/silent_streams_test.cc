// Streams that are open and may lead nowhere (docs/protocol/connections.md#silent-streams).
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "comm/harness.h"

namespace grapevine::comm {
namespace {

// The node has opened a stream to a member, which answers questions and pushes while it runs.
class SilentStreamsTest : public CommTest {
 protected:
  SilentStreamsTest() {
    node_.handles.push_back(node_.comm->RedialAfterResets([this](const wire::PkiId&) { return member_.endpoint; }));
    node_.handles.push_back(node_.comm->CheckSilentStreams([](const wire::PkiId&) { return Text("question"); }));
    sibling_.handles.push_back(
        sibling_.comm->RedialAfterResets([this](const wire::PkiId&) { return node_.host.endpoint(); }));
    answers_ = sibling_.comm->Accept("answers", [](const ReceivedMessage&) { return true; });
    answers_.ReceiveAll([this](const ReceivedMessagePtr& message) {
      if (Describe(message->message()) == "question") return message->Respond(Text("answer"));
      if (acknowledges_) message->Ack("");
    });
  }

  void Push(std::size_t bytes = 100) {
    outcome_.reset();
    push_ = node_.comm->SendWithAck(
        *wire::DecodeMessage(TextOfSize(bytes).payload()), 3s, 1, {member_},
        [this](const std::vector<AckResult>& all) { outcome_ = all.at(0).outcome.has_value(); });
  }
  bool Succeeds() {
    return RunUntil([this] { return outcome_.has_value(); }, 5min) && *outcome_;
  }
  void Connect() {
    Push();
    ASSERT_TRUE(Succeeds());
    RunFor(5s);
  }
  // Lets a played peer be the member, and returns the stream that the node has opened to it.
  PlayedStream& ConnectToPlayed(std::size_t credit = 1000) {
    played_.Serve(true, credit);
    member_ = played_.remote();
    node_.comm->Send(Text("hello"), {member_});
    RunFor(5s);
    return *played_.accepted.at(0);
  }
  std::uint64_t Closed() const {
    return node_.StreamEnds("outgoing", "silent") + node_.StreamEnds("incoming", "silent");
  }
  std::ptrdiff_t Questions() const { return std::ranges::count(sibling_.received, "question"); }
  PeerState State() const { return node_.StateOf(*member_.pki_id); }

  Node& node_ = AddNode("node");
  Node& sibling_ = AddNode("sibling");
  PlayedPeer& played_ = AddPlayedOrdered(node_, /*smaller=*/false);
  RemotePeer member_ = sibling_.remote();
  AcceptedMessages answers_;
  bool acknowledges_ = true;
  std::optional<bool> outcome_;
  base::Handle push_;
};

TEST_F(SilentStreamsTest, APushIsRepeatedOnTheNewStreamOfAPeerThatHasMoved) {
  for (const std::size_t bytes : {100U, 1'000'000U}) {
    played_.accepted.clear();
    RunFor(1min);
    played_.services.clear();
    PlayedStream& old = ConnectToPlayed(/*credit=*/2);
    Push(bytes);
    Push(bytes);
    const auto fresh = played_.Open(node_.host);
    ASSERT_TRUE(RunUntil([&] { return fresh->Texts().size() == 1; }, 2100ms)) << bytes;
    EXPECT_FALSE(old.ended || old.half_closed);
    EXPECT_FALSE(State().is_suspect);
    const std::uint64_t nonce = wire::DecodeMessage(wire::Envelope::Decode(fresh->messages.back())->payload())->nonce;
    fresh->stream->Send(wire::UnsignedEnvelope(wire::NewMessage(wire::Acknowledgement{}, {}, nonce)).encoded());
    EXPECT_TRUE(Succeeds());
    node_.comm->CloseConn(played_.pki_id());
  }
}

// Other peers can forward a member's alive messages for long, while a proxy has lost the stream to that member.
TEST_F(SilentStreamsTest, AnOverdueMembersStreamIsCheckedOnlyOnceTcpWouldHaveEndedIt) {
  PlayedStream& stream = ConnectToPlayed();
  RunFor(25s);
  node_.comm->CheckStreams(played_.pki_id(), 40s);
  RunFor(11s);
  EXPECT_EQ(stream.Texts(), (std::vector<std::string>{"hello"}));
  node_.comm->CheckStreams(played_.pki_id(), 40s);
  RunFor(5s);
  EXPECT_EQ(stream.Texts(), (std::vector<std::string>{"hello", "question"}));
  EXPECT_EQ(Closed(), 1U);
}

TEST_F(SilentStreamsTest, AnOldStreamIsAskedAtOnceAndClosedIfItDoesNotAnswer) {
  PlayedStream& old = ConnectToPlayed();
  const auto fresh = played_.Open(node_.host);
  RunFor(100ms);
  EXPECT_EQ(old.Texts(), (std::vector<std::string>{"hello", "question"}));
  RunFor(2500ms);
  EXPECT_EQ(Closed(), 0U);
  RunFor(1s);
  EXPECT_TRUE(old.half_closed);
  EXPECT_FALSE(fresh->ended);
  EXPECT_EQ(played_.accepted.size(), 1U);
}

TEST_F(SilentStreamsTest, AnOldStreamThatAnswersLateIsUsedAgain) {
  PlayedStream& old = ConnectToPlayed();
  const auto fresh = played_.Open(node_.host);
  RunFor(2s);
  node_.comm->Send(Text("meanwhile"), {member_});
  old.stream->Send(Text("answer").encoded());
  RunFor(1min);
  node_.comm->Send(Text("afterwards"), {member_});
  RunFor(1s);
  EXPECT_EQ(fresh->Texts(), std::vector<std::string>{"meanwhile"});
  EXPECT_EQ(old.Texts().back(), "afterwards");
  EXPECT_EQ(Closed(), 0U);
}

TEST_F(SilentStreamsTest, AShortStreamEndsNothing) {
  PlayedStream& old = ConnectToPlayed();
  played_.Open(node_.host)->stream->HalfClose();
  RunFor(100ms);
  old.stream->Send(Text("answer").encoded());
  RunFor(1min);
  EXPECT_TRUE(State().outgoing);
  EXPECT_EQ(played_.accepted.size(), 1U);
}

TEST_F(SilentStreamsTest, AnOldIncomingStreamThatDoesNotAnswerEndsWithAnError) {
  const auto old = played_.Open(node_.host);
  const auto fresh = played_.Open(node_.host);
  RunFor(5s);
  EXPECT_FALSE(old->ended.value().ok());
  EXPECT_FALSE(fresh->ended);
}

TEST_F(SilentStreamsTest, APeerThatAnswersButDoesNotAcknowledgeKeepsItsStreamAndGetsOneCopy) {
  Connect();
  EXPECT_EQ(Questions(), 0);
  acknowledges_ = false;
  Push();
  EXPECT_FALSE(Succeeds());
  RunFor(1min);
  EXPECT_EQ(Questions(), 1);
  EXPECT_EQ(sibling_.received.size(), 3U);
  EXPECT_EQ(Closed(), 0U);
}

TEST_F(SilentStreamsTest, AForgottenConnectionIsReplacedWithinSixSeconds) {
  Connect();
  world.network().ForgetConnections(node_.host);
  Push();
  RunFor(2100ms);
  EXPECT_TRUE(State().is_suspect);
  RunFor(1s);
  Push();
  EXPECT_TRUE(Succeeds());
  EXPECT_EQ(Closed(), 1U);
  EXPECT_TRUE(node_.presumed_dead.empty());
}

TEST_F(SilentStreamsTest, APeerThatIsCutOffIsDeadOnlyAfterTheExpirationTimeout) {
  Connect();
  world.network().Partition({&sibling_.host}, false);
  Push();
  RunFor(28s);
  EXPECT_TRUE(node_.presumed_dead.empty());
  EXPECT_TRUE(State().is_suspect);
  EXPECT_FALSE(State().is_reset);
  RunFor(5s);
  EXPECT_EQ(node_.presumed_dead, std::vector{sibling_.pki_id()});
}

TEST_F(SilentStreamsTest, ASlowTransferIsNotCut) {
  world.network().AddSite({&node_.host}, {.upload = 5'000});
  Connect();
  for (const std::size_t bytes : {50'000U, 400'000U}) {
    node_.comm->Send(TextOfSize(bytes), {member_});
    acknowledges_ = false;
    Push();
    RunFor(2min);
  }
  EXPECT_EQ(Closed(), 0U);
  EXPECT_EQ(std::ssize(sibling_.received) - Questions(), 5);
}

TEST_F(SilentStreamsTest, APushWhoseStreamIsResetWaitsForTheProxyToReturn) {
  Connect();
  acknowledges_ = false;
  Push();
  RunFor(10ms);
  sibling_.host.SetListening(false);
  node_.host.SetListening(false);
  world.network().ResetConnections(node_.host, sibling_.host);
  RunFor(1500ms);
  acknowledges_ = true;
  sibling_.host.SetListening(true);
  EXPECT_TRUE(Succeeds());
  EXPECT_TRUE(node_.presumed_dead.empty());
}

TEST_F(SilentStreamsTest, APushThatEndsEveryStreamIsSentThreeTimesAndKillsNoMember) {
  ConnectToPlayed();
  Push();
  std::size_t copies = 0;
  for (int i = 0; i < 300; ++i) {
    RunFor(10ms);
    PlayedStream& last = *played_.accepted.back();
    if (last.stream == nullptr || last.Texts().empty()) continue;
    last.stream.reset();
    ++copies;
  }
  EXPECT_EQ(copies, 3U);
  EXPECT_TRUE(node_.presumed_dead.empty());
}

}  // namespace
}  // namespace grapevine::comm
