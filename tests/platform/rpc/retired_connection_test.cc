// A client channel over real connections that their servers retire.
#include <gmock/gmock.h>

#include <deque>

#include "base/client_channel.h"
#include "launching/service_dialer.h"
#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;

// The channel's first connection goes to a server that the test retires, and all later ones to the oracle.
class ChannelAgainst : public OracleTest {
 protected:
  void OpenChannel(ClientOptions first_options, const base::Endpoint& first) {
    StartServer();
    first_transport_ = Transport(std::move(first_options));
    transport_ = Transport(SecureClient());
    channel_ = std::make_unique<base::ClientChannel>(
        loop_,
        [this, first](base::Duration timeout, base::ClientChannel::Dialled done) {
          return ++dials_ == 1 ? first_transport_->Dial(first, timeout, std::move(done))
                               : transport_->Dial(oracle_address_, timeout, std::move(done));
        },
        base::ClientChannelOptions{.dial_timeout = kPatience});
  }
  void BeginWithOracle() {
    StartServer();
    first_oracle_ = std::move(oracle_);
    OpenChannel(SecureClient(), base::Endpoint(oracle_address_));
  }
  // The first server says only what the test says. It has got the request of one call, on stream 1.
  void BeginWithRawServer(const std::string& settings = {}) {
    OpenChannel(PlainClient(), fmt::format("127.0.0.1:{}", listener_.port()));
    Call("first");
    ASSERT_TRUE(Wait([&] { return raw_ != nullptr; }, "the client"));
    raw_->Send(Encode({kSettings, kNoFlags, 0, settings}));
    ASSERT_TRUE(Wait([&] { return raw_->Find(kData, 1) != nullptr; }, "the request"));
  }
  StreamProbe& Call(const std::string& text) {
    StreamProbe& call = calls_.emplace_back(channel_->Open("/oracle.Test/Echo", {}));
    call.stream().Send(base::Bytes(text));
    call.stream().HalfClose();
    if (text != "first") call.ReadAll();
    return call;
  }
  void ExpectAnswer(StreamProbe& call, const std::string& text) {
    call.ReadAll();
    ASSERT_TRUE(Wait([&] { return call.end().has_value(); }, "the end of the call"));
    EXPECT_EQ(*call.end(), base::Status{});
    EXPECT_THAT(call.messages(), ElementsAre(text));
  }
  static std::string GoAway(std::uint32_t last) { return Encode({kGoaway, kNoFlags, 0, Number(last) + Number(0)}); }
  static std::string Answer(std::uint32_t id) {
    return Encode(
               {kHeaders, kEndHeaders, id, HeaderBlockOf({{":status", "200"}, {"content-type", "application/grpc"}})}) +
           Encode({kData, kNoFlags, id, Message("raw")}) +
           Encode({kHeaders, kEndHeaders | kEndStream, id, HeaderBlockOf({{"grpc-status", "0"}})});
  }

  int dials_ = 0;
  std::unique_ptr<OracleProcess> first_oracle_;
  std::unique_ptr<RawPeer> raw_;
  RawListener listener_{loop_, [this](int descriptor) {
                          raw_ = std::make_unique<RawPeer>(loop_, descriptor);
                          raw_->SkipPreface();
                        }};
  std::unique_ptr<base::Transport> first_transport_;
  std::unique_ptr<base::ClientChannel> channel_;
  std::deque<StreamProbe> calls_;
};
INSTANTIATE_TEST_SUITE_P(Grpc, ChannelAgainst, ::testing::Values("cpp", "go"), OracleName);

// Both libraries send two GOAWAYs, with a ping between them.
TEST_P(ChannelAgainst, OpenCallsFinishAndNewOnesTakeANewConnection) {
  BeginWithOracle();
  const auto open = Open(*channel_, "/oracle.Test/HeldSink");
  open->ReadAll();
  ASSERT_TRUE(Wait([&] { return open->received() == 1; }, "the first message"));
  first_oracle_->Command("graceful");
  while (dials_ == 1 && !HasFailure()) {
    const base::Status status = Unary(*channel_, "/oracle.Test/Echo", {}).status;
    // The C++ library cancels the calls that it gets while it shuts down.
    EXPECT_TRUE(status.ok() || (!go() && status.code == StatusCode::kCancelled)) << status.message;
  }
  ExpectEcho(*channel_);
  open->SendPatterns(100, 1000, /*half_close=*/true);
  first_oracle_->Command("resume");
  ASSERT_TRUE(Wait([&] { return open->end() && first_oracle_->Event("drained"); }, "the end of the first server"));
  EXPECT_EQ(*open->end(), base::Status{});
  EXPECT_THAT(open->messages(), ElementsAre("", "100 100000"));
  EXPECT_EQ(dials_, 2);
  EXPECT_EQ(ClientCount("rpc_refused"), 0U);
}

TEST_P(ChannelAgainst, ACallThatTheServerMayHaveSeenIsNotRepeated) {
  BeginWithOracle();
  ExpectEcho(*channel_);
  const auto call = Open(*channel_, "/oracle.Test/Sink");
  call->SendPatterns(1, 10, /*half_close=*/false);
  ASSERT_TRUE(Wait([&] { return call->sent() == 1; }, "the message to leave"));
  first_oracle_->Kill();
  ASSERT_TRUE(Wait([&] { return call->end().has_value(); }, "the end of the call"));
  EXPECT_EQ(call->end()->code, StatusCode::kUnavailable);
  EXPECT_EQ(dials_, 1);
  ExpectEcho(*channel_);
}

TEST_P(ChannelAgainst, CallsAboveTheLastStreamAreRepeated) {
  ASSERT_NO_FATAL_FAILURE(BeginWithRawServer());
  StreamProbe& second = Call("second");
  ASSERT_TRUE(Wait([&] { return raw_->Find(kData, 3) != nullptr; }, "the second request"));
  raw_->Send(GoAway(0x7fffffff) + Encode({kPing, kNoFlags, 0, "12345678"}));
  ASSERT_TRUE(Wait([&] { return raw_->Find(kPing) != nullptr; }, "the answer to the ping"));
  ExpectAnswer(Call("third"), "third");
  EXPECT_FALSE(second.end()) << "the first GOAWAY leaves its fate open";
  raw_->Send(GoAway(1));
  ExpectAnswer(second, "second");
  raw_->Send(Answer(1));
  ExpectAnswer(calls_[0], "raw");
  EXPECT_EQ(dials_, 2);
}

TEST_P(ChannelAgainst, ARefusedStreamIsRepeated) {
  ASSERT_NO_FATAL_FAILURE(BeginWithRawServer());
  raw_->Send(Encode({kRstStream, kNoFlags, 1, Number(7)}));
  ASSERT_TRUE(Wait([&] { return raw_->Find(kData, 3) != nullptr; }, "the call on the same connection"));
  raw_->Send(GoAway(0x7fffffff) + Encode({kRstStream, kNoFlags, 3, Number(7)}));
  ExpectAnswer(calls_[0], "first");
}

const std::string kOneStreamAtATime = std::string("\0\3", 2) + Number(1);

TEST_P(ChannelAgainst, ACallThatWaitsForAFreeStreamMovesAtOnce) {
  ASSERT_NO_FATAL_FAILURE(BeginWithRawServer(kOneStreamAtATime));
  StreamProbe& queued = Call("queued");
  raw_->Send(GoAway(0x7fffffff));
  ExpectAnswer(queued, "queued");
  EXPECT_FALSE(calls_[0].end());
}

TEST_P(ChannelAgainst, OnlyACallThatWasNeverSentOutlivesABrokenConnection) {
  ASSERT_NO_FATAL_FAILURE(BeginWithRawServer(kOneStreamAtATime));
  StreamProbe& queued = Call("queued");
  raw_->Close();
  ExpectAnswer(queued, "queued");
  EXPECT_EQ(calls_[0].end().value().code, StatusCode::kUnavailable);
}

TEST_P(ChannelAgainst, AnAnswerThatIsReadLateOutlastsItsRetiredConnection) {
  ASSERT_NO_FATAL_FAILURE(BeginWithRawServer());
  const std::uint64_t before = ClientCount("rpc_received_bytes");
  const std::string last_words = GoAway(1) + Answer(1);
  raw_->Send(last_words);
  ASSERT_TRUE(Wait([&] { return ClientCount("rpc_received_bytes") >= before + last_words.size(); }, "the answer"));
  raw_->Close();
  ExpectAnswer(Call("second"), "second");
  ExpectAnswer(calls_[0], "raw");
  EXPECT_EQ(ClientCount("rpc_refused"), 0U);
}

TEST_P(ChannelAgainst, AStatusOfTheServerNeverMakesItRepeatACall) {
  ASSERT_NO_FATAL_FAILURE(BeginWithRawServer());
  raw_->Send(Encode({kHeaders, kEndHeaders | kEndStream, 1,
                     HeaderBlockOf({{":status", "200"}, {"grpc-status", "14"}, {"grpc-status-details-bin", "eAI"}})}));
  ASSERT_TRUE(Wait([&] { return calls_[0].end().has_value(); }, "the end of the call"));
  EXPECT_EQ(calls_[0].end()->code, StatusCode::kUnavailable);
}

// nginx does so to a connection that it accepts just before a reload.
TEST_F(RpcFixture, AChaincodeServiceIsReachedThoughItsFirstConnectionIsRetiredAtOnce) {
  std::deque<RawPeer> accepted;
  const RawListener listener(loop_, [&](int descriptor) {
    const std::string go_away = accepted.empty() ? Encode({kGoaway, kNoFlags, 0, Number(0) + Number(0)}) : "";
    accepted.emplace_back(loop_, descriptor).SkipPreface();
    accepted.back().Send(Encode({kSettings, kNoFlags, 0, ""}) + go_away);
  });
  runtime::ServiceDialer dialer(loop_, workers_, {});
  std::optional<StreamProbe> stream;
  auto dial =
      dialer.Dial({.address = fmt::format("127.0.0.1:{}", listener.port()), .dial_timeout = kPatience, .tls = {}},
                  [&](auto launched) { stream.emplace(std::move(launched.value())); });
  ASSERT_TRUE(Wait([&] { return stream.has_value(); }, "the first connection"));
  dial.Reset();
  Wait([&] { return stream->end() || (accepted.size() == 2 && accepted[1].Find(kHeaders) != nullptr); }, "the call");
  EXPECT_FALSE(stream->end());
}

}  // namespace
}  // namespace grapevine::rpc
