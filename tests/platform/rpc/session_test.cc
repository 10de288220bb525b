// The session alone, without a socket: what no connection shows reliably.
#include "rpc/session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "rpc/http2_frames.h"
#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

// Time that stands still until a test moves it; nothing that was to happen later does.
class StoppedClock final : public base::Executor {
 public:
  void Post(base::Task /*task*/) override {}
  base::Handle After(base::Duration /*delay*/, base::Task /*task*/) override { return {}; }
  base::SteadyTime Now() const override { return now; }
  base::WallTime WallNow() const override { return {}; }

  base::SteadyTime now{1h};
};

class SessionTest : public RpcFixture, public SessionEvents {
 protected:
  void OnOutput() override {}
  void OnAnswer() override { was_measured_in_vain_ = session_->is_measured_in_vain(); }
  void OnSettings() override {}
  void OnRequest(std::shared_ptr<StreamCore> stream) override {
    busy_ = session_->busy();
    stream_ = std::move(stream);
  }

  // What was given back to the client to send in all streams together, since the last call.
  std::uint32_t ConnectionWindowUpdates() {
    std::string out;
    EXPECT_TRUE(session_->Produce(out, 1 << 20).has_value());
    session_->Flushed();
    std::uint32_t bytes = 0;
    for (const Frame& frame : TakeFrames(out)) {
      if (frame.type != kWindowUpdate || frame.stream != 0) continue;
      for (std::size_t i = 0, shift = 24; i < 4; ++i, shift -= 8) {
        bytes += std::uint32_t{static_cast<unsigned char>(frame.payload[i])} << shift;
      }
    }
    return bytes;
  }

  static SessionSettings Settings() {
    SessionSettings settings;
    settings.side = StreamCore::Side::kServer;
    settings.limits.finish_linger = 10ms;
    return settings;
  }

  // A session on this clock, with a client that has said hello.
  void StartOn(StoppedClock& clock, const SessionSettings& settings) {
    session_ = std::make_unique<Session>(clock, settings, std::make_shared<base::PeerInfo>(), *this, metrics_);
    ASSERT_TRUE(session_->Receive(Hello()).has_value());
  }

  RpcMetrics metrics_{nullptr};
  std::shared_ptr<StreamCore> stream_;
  bool busy_ = false;
  bool was_measured_in_vain_ = false;
  std::unique_ptr<Session> session_ =
      std::make_unique<Session>(loop_, Settings(), std::make_shared<base::PeerInfo>(), *this, metrics_);
};

// HttpConnection::Close asks: nghttp2 must not write inside its own callbacks.
TEST_F(SessionTest, IsBusyInsideReceive) {
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  ASSERT_NE(stream_, nullptr);
  EXPECT_TRUE(busy_);
  EXPECT_FALSE(session_->busy());
}

TEST_F(SessionTest, AnswersEachPing) {
  const std::string pings = Encode({kPing, kNoFlags, 0, "12345678"}) + Encode({kPing, kNoFlags, 0, "abcdefgh"});
  ASSERT_TRUE(session_->Receive(Hello() + pings).has_value());
  std::string out;
  ASSERT_TRUE(session_->Produce(out, 1 << 20).has_value());
  std::vector<std::string> answers;
  for (const Frame& frame : TakeFrames(out)) {
    if (frame.type == kPing) answers.push_back(frame.payload);
  }
  EXPECT_THAT(answers, ::testing::ElementsAre("12345678", "abcdefgh"));
}

TEST_F(SessionTest, OnlyAPingAfterALittleDataMayWaitForTheNextCall) {
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  const auto may_wait_after = [&](std::size_t bytes) {
    if (bytes > 0) stream_->Send(base::Bytes(std::string(bytes, 'x')));
    ConnectionWindowUpdates();
    EXPECT_TRUE(session_->Receive(Encode({kPing, kNoFlags, 0, "12345678"})).has_value());
    return was_measured_in_vain_;
  };
  EXPECT_TRUE(may_wait_after(1000));
  EXPECT_FALSE(may_wait_after(0)) << "this is a keepalive";
  EXPECT_FALSE(may_wait_after(40'000)) << "the remote may enlarge its window";
  EXPECT_TRUE(may_wait_after(1000));
}

// A client that reads nothing does not keep what finished streams have to say to it.
TEST_F(SessionTest, FinishedStreamOfAClientThatDoesNotReadFreesItsMessages) {
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  stream_->Send(base::Bytes(std::string(1000, 'x')));
  stream_->Finish({});
  stream_->LetGo();
  EXPECT_EQ(stream_->queued_bytes(), 1005U);
  EXPECT_TRUE(Wait([&] { return stream_->queued_bytes() == 0; }, "the messages to be dropped"));
}

// An announced length is refused when it is read, before its content comes or takes memory.
TEST_F(SessionTest, ReceiveLimitRefusesByTheLengthAlone) {
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  StreamProbe probe(MakeStream(stream_));
  probe.stream().SetReceiveLimit(1000);
  probe.ReadAll();
  const std::string allowed = Message(std::string(1000, 'x'));
  ASSERT_TRUE(session_->Receive(Encode({kData, kNoFlags, 1, allowed})).has_value());
  EXPECT_EQ(probe.received(), 1U);
  EXPECT_FALSE(probe.end().has_value());
  ASSERT_TRUE(
      session_->Receive(Encode({kData, kNoFlags, 1, Message(std::string(1001, 'x')).substr(0, 5)})).has_value());
  ASSERT_TRUE(probe.end().has_value());
  EXPECT_EQ(probe.end()->code, base::StatusCode::kResourceExhausted);
  EXPECT_EQ(probe.end()->message, "received message is larger than the limit of 1000 bytes");
}

TEST_F(SessionTest, ReceiveLimitIsAtMostThatOfTheTransport) {
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  StreamProbe probe(MakeStream(stream_));
  probe.stream().SetReceiveLimit(base::Stream::kTransportLimit);
  probe.ReadAll();
  ASSERT_TRUE(session_->Receive(Encode({kData, kNoFlags, 1, std::string("\0\xff\xff\xff\xff", 5)})).has_value());
  ASSERT_TRUE(probe.end().has_value());
  EXPECT_EQ(probe.end()->message, "received message is larger than the limit of 104857600 bytes");
}

// What nobody reads any more slows the connection's other streams down no longer.
TEST_F(SessionTest, UnreadBytesOfEndedStreamsDoNotCount) {
  SessionSettings settings = Settings();
  settings.limits.max_buffered_bytes = 10'000;
  settings.limits.connection_window_bytes = 64U << 10;
  session_ = std::make_unique<Session>(loop_, settings, std::make_shared<base::PeerInfo>(), *this, metrics_);
  const std::string data = Message(std::string(15'000, 'x'));
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  const auto unread = stream_;
  ASSERT_TRUE(session_->Receive(Encode({kData, kNoFlags, 1, data})).has_value());
  (void)ConnectionWindowUpdates();
  ASSERT_TRUE(session_->Receive(Encode({kRstStream, kNoFlags, 1, Number(8)})).has_value());
  ASSERT_TRUE(session_->Receive(OpenStream(3, "/test/Method")).has_value());
  StreamProbe probe(MakeStream(stream_));
  probe.ReadAll();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(session_->Receive(Encode({kData, kNoFlags, 3, data})).has_value());
  EXPECT_EQ(probe.received(), 3U);
  EXPECT_GT(ConnectionWindowUpdates(), 0U);
}

// Until a stream has delivered a second message the remote may send no more ahead of the consumer than the initial
// window: what somebody who has not authenticated can make a node hold.
TEST_F(SessionTest, WindowGrowsWithTheSecondMessage) {
  const auto window_updates = [&] {
    std::string out;
    EXPECT_TRUE(session_->Produce(out, 1 << 20).has_value());
    session_->Flushed();
    std::uint32_t of_stream = 0;
    for (const Frame& frame : TakeFrames(out)) {
      if (frame.type != kWindowUpdate || frame.stream != 1) continue;
      for (std::size_t i = 0, shift = 24; i < 4; ++i, shift -= 8) {
        of_stream += std::uint32_t{static_cast<unsigned char>(frame.payload[i])} << shift;
      }
    }
    return of_stream;
  };
  const std::string acknowledgement = Encode({kSettings, kAck, 0, ""});
  ASSERT_TRUE(session_->Receive(Hello() + acknowledgement + OpenStream(1, "/test/Method")).has_value());
  StreamProbe probe(MakeStream(stream_));
  probe.ReadAll();
  const std::string message = Encode({kData, kNoFlags, 1, Message("short")});
  ASSERT_TRUE(session_->Receive(message).has_value());
  EXPECT_EQ(window_updates(), 0U);
  ASSERT_TRUE(session_->Receive(message).has_value());
  EXPECT_EQ(window_updates(), SessionLimits{}.stream_window_bytes - SessionLimits{}.initial_window_bytes);
  ASSERT_TRUE(session_->Receive(message).has_value());
  EXPECT_EQ(window_updates(), 0U);
}

// An application that waits for thousands of transactions gives all of them up at once when their time is over.
TEST_F(SessionTest, OnlyResetsOfYoungCallsCauseAPause) {
  constexpr std::uint32_t kCalls = 3000;
  StoppedClock clock;
  SessionSettings settings = Settings();
  settings.limits.reset_burst = 1000;
  settings.limits.resets_per_second = 500;
  StartOn(clock, settings);
  std::uint32_t next = 1;
  const auto cancel_after = [&](base::Duration age) {
    std::string resets;
    for (std::uint32_t i = 0; i < kCalls; ++i, next += 2) {
      EXPECT_TRUE(session_->Receive(OpenStream(next, "/test/Method")));
      resets += Encode({kRstStream, kNoFlags, next, Number(8)});
    }
    clock.now += age;
    EXPECT_TRUE(session_->Receive(resets));
    return session_->receive_pause();
  };
  EXPECT_EQ(cancel_after(1min), 0s);
  EXPECT_EQ(cancel_after(0s), 4s);
  clock.now += 1h;
  EXPECT_EQ(session_->receive_pause(), 0s);
  EXPECT_EQ(cancel_after(0s), 4s) << "a quiet hour earns no more than one burst";
}

TEST_F(SessionTest, AClientThatReadsNoAnswersIsNotReadEither) {
  SessionSettings settings = Settings();
  settings.limits.max_queued_frames = 10;
  StoppedClock clock;
  StartOn(clock, settings);
  for (std::uint32_t id = 1; id < 25; id += 2) {
    ASSERT_TRUE(session_->Receive(OpenStream(id, "/test/Method")));
    stream_->Finish({});
  }
  EXPECT_TRUE(session_->is_backlogged());
  (void)ConnectionWindowUpdates();
  EXPECT_FALSE(session_->is_backlogged());
}

// Newer releases of gRPC's C library announce 16 KiB, and refuse some of what exceeds 8 KiB.
TEST_F(SessionTest, AStatusFitsTheAnnouncedHeaderList) {
  for (const auto& [announced, most] : {std::pair{1000U, 1000U}, {16384U, 8192U}, {1U << 30, 60U << 10}}) {
    StoppedClock clock;
    StartOn(clock, Settings());
    ASSERT_TRUE(session_->Receive(Encode({kSettings, kNoFlags, 0, std::string("\0\6", 2) + Number(announced)}) +
                                  OpenStream(1, "/test/Method")));
    // Huffman's code does not make this character shorter.
    stream_->Finish({.code = base::StatusCode::kUnknown, .message = std::string(100'000, '~'), .details = {}});
    std::string out;
    ASSERT_TRUE(session_->Produce(out, 1 << 20));
    EXPECT_LT(out.size(), most);
    EXPECT_GT(out.size(), most * 3 / 4);
    session_.reset();
  }
}

TEST_F(SessionTest, HeadersOfOpenCallsHaveABound) {
  StoppedClock clock;
  SessionSettings settings = Settings();
  settings.limits.max_kept_header_bytes = 5000;
  StartOn(clock, settings);
  const auto open = [&](std::uint32_t stream) {
    stream_.reset();
    const HeaderFields fields = Request("/test/Method", {{"x-token", std::string(2000, 't')}});
    EXPECT_TRUE(session_->Receive(Encode({kHeaders, kEndHeaders, stream, HeaderBlockOf(fields)})).has_value());
    return stream_ != nullptr;
  };
  EXPECT_TRUE(open(1));
  EXPECT_TRUE(open(3));
  EXPECT_FALSE(open(5));
  ASSERT_TRUE(session_->Receive(Encode({kRstStream, kNoFlags, 1, Number(8)})).has_value());
  EXPECT_TRUE(open(7));
}

// The bytes come back when a stream is reset, when it is finished, and when its connection ends.
TEST_F(SessionTest, UnfinishedMessagesAreBoundedAndGivenBack) {
  constexpr std::size_t kPart = 16'000;
  SessionSettings settings = Settings();
  settings.memory = std::make_shared<RequestMemory::Account>(std::make_shared<RequestMemory>(0), "host");
  StoppedClock clock;
  StartOn(clock, settings);
  std::vector<std::unique_ptr<StreamProbe>> probes;
  std::uint32_t next = 1;
  const auto fill = [&] {
    for (std::size_t taken = 0; taken < 100; ++taken, next += 2) {
      EXPECT_TRUE(session_->Receive(OpenStream(next, "/test/Method")));
      probes.push_back(std::make_unique<StreamProbe>(MakeStream(stream_)));
      probes.back()->ReadAll();
      EXPECT_TRUE(session_->Receive(
          Encode({kData, kNoFlags, next, Message(std::string(kPart + 1, 'x')).substr(0, kPart + 5)})));
      if (!probes.back()->end()) continue;
      EXPECT_EQ(probes.back()->end()->code, base::StatusCode::kResourceExhausted);
      next += 2;
      return taken;
    }
    return std::size_t{100};
  };
  EXPECT_EQ(fill(), RequestMemory::kGrantedBytes / kPart);
  ASSERT_TRUE(session_->Receive(Encode({kRstStream, kNoFlags, 1, Number(8)})));
  probes[1]->stream().Finish({});
  probes[2]->Cancel();
  EXPECT_EQ(fill(), 3U);
  session_.reset();
  EXPECT_TRUE(settings.memory->Take(RequestMemory::kGrantedBytes));
}

TEST_F(SessionTest, AnAnswerAboveTheSendLimitNeverEndsWithOk) {
  SessionSettings settings = Settings();
  settings.limits.max_send_message_bytes = 1000;
  session_ = std::make_unique<Session>(loop_, settings, std::make_shared<base::PeerInfo>(), *this, metrics_);
  ASSERT_TRUE(session_->Receive(Hello() + OpenStream(1, "/test/Method")).has_value());
  stream_->Send(base::Bytes(std::string(1001, 'x')));
  stream_->Send(base::Bytes("the next message must not take its place"));
  stream_->Finish({});
  EXPECT_EQ(stream_->queued_bytes(), 0U);
  EXPECT_EQ(stream_->finish().value().code, base::StatusCode::kResourceExhausted);
  EXPECT_EQ(stream_->finish().value().message, "message of 1001 bytes to send is larger than the limit of 1000 bytes");
}

}  // namespace
}  // namespace grapevine::rpc
