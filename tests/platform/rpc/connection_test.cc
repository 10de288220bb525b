// Connections under load and at their end, against a peer that reads as fast or as late as the test wants.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "rpc/http2_frames.h"
#include "rpc/listen_address.h"
#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

using base::Bytes;
using base::Status;
using base::Stream;

// What an honest client starts with, and no flow control to speak of.
std::string HelloWithoutWindows() {
  const std::string initial_window = std::string("\0\4", 2) + Number(0x7fffffff);
  return std::string(kPreface) + Encode({kSettings, kNoFlags, 0, initial_window}) +
         Encode({kWindowUpdate, kNoFlags, 0, Number(0x7fffffff - 65535)});
}

// Sends `total` bytes in messages of 64 KiB, then finishes; notes how many left in one turn of the loop.
class Pourer final : public base::StreamHandler {
 public:
  static constexpr std::size_t kMessage = 64UL << 10;

  Pourer(std::unique_ptr<Stream> stream, std::size_t total, const std::size_t& turn)
      : stream_(std::move(stream)), left_(total / kMessage), turn_(turn) {
    stream_->SetHandler(*this);
    for (int i = 0; i < 4; ++i) Pour();
  }
  std::size_t most_in_a_turn() const { return most_; }
  bool ended() const { return ended_; }

 private:
  void Pour() {
    if (left_ == 0) return;
    stream_->Send(Bytes(std::string(kMessage, 'p')));
    if (--left_ == 0) stream_->Finish({});
  }
  void OnMessage(Bytes /*message*/) override {}
  void OnSent(std::size_t count) override {
    if (std::exchange(seen_turn_, turn_) != turn_) in_turn_ = 0;
    in_turn_ += count * kMessage;
    most_ = std::max(most_, in_turn_);
    for (std::size_t i = 0; i < count; ++i) Pour();
  }
  void OnHalfClose() override {}
  void OnEnd(const Status& /*status*/) override { ended_ = true; }

  std::unique_ptr<Stream> stream_;
  std::size_t left_;
  const std::size_t& turn_;
  std::size_t seen_turn_ = 0;
  std::size_t in_turn_ = 0;
  std::size_t most_ = 0;
  bool ended_ = false;
};

class ConnectionTest : public RpcFixture {
 protected:
  void Serve(std::size_t total, int receive_buffer = 0) {
    server_ = Listen(PlainServer());
    service_ = server_->ServeStream("/test/Pour", [this, total](std::unique_ptr<Stream> stream) {
      pourer_ = std::make_unique<Pourer>(std::move(stream), total, turn_);
    });
    CountTurns();
    client_ = ConnectTo(PortOf(server_->address()), receive_buffer);
    fcntl(client_, F_SETFL, 0);  // blocking
  }
  ~ConnectionTest() override { close(client_); }

  void Say(const std::string& bytes) const {
    ASSERT_EQ(send(client_, bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  }
  // Reads until the server closes.
  std::string ReadToTheEnd() const {
    std::string all;
    std::string part(256UL << 10, '\0');
    for (;;) {
      const auto size = recv(client_, part.data(), part.size(), 0);
      if (size <= 0) return all;
      all.append(part.data(), static_cast<std::size_t>(size));
    }
  }
  void CountTurns() {
    ++turn_;
    loop_.Post([this] { CountTurns(); });
  }

  std::unique_ptr<GrpcServer> server_;
  base::Handle service_;
  std::unique_ptr<Pourer> pourer_;
  std::size_t turn_ = 0;
  int client_ = -1;
};

// A stream that always has more to say, to a client that always reads, leaves their turns to others.
TEST_F(ConnectionTest, EndlessOutputLeavesTurnsToOthers) {
  Serve(64UL << 20);
  Say(HelloWithoutWindows() + OpenStream(1, "/test/Pour"));
  std::jthread reader([this] { ReadToTheEnd(); });
  EXPECT_TRUE(Wait([&] { return pourer_ && pourer_->ended(); }, "everything to be sent"));
  server_.reset();
  EXPECT_LE(pourer_->most_in_a_turn(), 768UL << 10);
}

// What the client says after the server's last word must not make TCP drop that word.
TEST_F(ConnectionTest, GracefulShutdownLosesNothingThatIsOnItsWay) {
  // The server's kernel takes all of this, and the client's has room for half at most.
  constexpr std::size_t kTotal = Pourer::kMessage;
  Serve(kTotal, /*receive_buffer=*/16 << 10);
  Say(HelloWithoutWindows() + OpenStream(1, "/test/Pour"));
  ASSERT_TRUE(Wait([&] { return pourer_ && pourer_->ended(); }, "everything to be taken by the kernel"));
  bool drained = false;
  server_->Shutdown(30s, [&] { drained = true; });
  const std::size_t before = turn_;
  ASSERT_TRUE(Wait([&] { return turn_ > before + 10; }, "the farewell"));
  Say(Encode({kPing, kNoFlags, 0, "12345678"}));
  std::string received;
  std::jthread reader([&] { received = ReadToTheEnd(); });
  ASSERT_TRUE(Wait([&] { return drained; }, "the end of the connection"));
  reader.join();
  std::size_t data = 0;
  bool trailers = false;
  for (const Frame& frame : TakeFrames(received)) {
    if (frame.type == kData) data += frame.payload.size();
    if (frame.type == kHeaders && (frame.flags & kEndStream) != 0) trailers = true;
  }
  EXPECT_EQ(data, kTotal + 5 * (kTotal / Pourer::kMessage));
  EXPECT_TRUE(trailers);
}

TEST_F(RpcFixture, ClosedConnectionsMakePlaceForOthers) {
  ServerOptions options = PlainServer();
  options.max_connections = 2;
  const auto server = Listen(std::move(options));
  const auto transport = Transport(PlainClient());
  const auto kept = Dial(*transport, server->address());
  auto other = Dial(*transport, server->address());
  EXPECT_FALSE(TryDialOnce(PlainClient(), server->address()));
  for (int i = 0; i < 5; ++i) {
    other.reset();
    other = Dial(*transport, server->address());
    ASSERT_NE(other, nullptr);
  }
}

// fabric-gateway has one connection for thousands of calls that wait for a commit or for events.
TEST_F(RpcFixture, OneConnectionHasRoomForAllCallsOfAnApplication) {
  constexpr std::size_t kCalls = 25'000;
  const auto server = Listen(PlainServer());
  const TestService service(*server);
  const auto transport = Transport(PlainClient());
  const auto connection = Dial(*transport, server->address());
  std::vector<std::unique_ptr<StreamProbe>> waiting;
  for (std::size_t i = 0; i < kCalls; ++i) waiting.push_back(Open(*connection, "/oracle.Test/Wait"));
  ExpectEcho(*connection);
  EXPECT_EQ(service.open_streams(), kCalls);
}

// HTTP/2 numbers the calls of a connection, and has no more than 2^30 numbers.
TEST_F(RpcFixture, AConnectionEndsInGoodOrderAfterTheLastCallThatItHasANumberFor) {
  const auto server = Listen(PlainServer());
  const TestService service(*server);
  ClientOptions options = PlainClient();
  options.limits.max_calls = 2;
  const auto transport = Transport(options);
  const auto connection = Dial(*transport, server->address());
  bool is_over = false;
  connection->OnClosed([&](const Status&) { is_over = true; });
  auto waiting = Open(*connection, "/oracle.Test/Wait");
  ExpectEcho(*connection);
  EXPECT_EQ(Unary(*connection, "/oracle.Test/Echo", Bytes("one too many")).status.code, base::StatusCode::kUnavailable);
  EXPECT_FALSE(is_over) << "a call goes on";
  waiting.reset();
  EXPECT_TRUE(Wait([&] { return is_over; }, "the end of the connection"));
}

// Names, labels and codes are those of Fabric's peers.
TEST_F(RpcFixture, CallsAndConnectionsAreCounted) {
  ServerOptions options = PlainServer();
  options.unary_methods = {"/oracle.Test/Fail"};
  const auto server = Listen(options);
  const TestService service(*server);
  const auto transport = Transport(PlainClient());
  auto connection = Dial(*transport, server->address());
  const auto count = [&](const std::string& name, const std::string& method, const std::string& code = {}) {
    base::Labels labels = {{"service", "oracle_Test"}, {"method", method}};
    if (!code.empty()) labels.emplace_back("code", code);
    return server_metrics_.CounterValue("grpc_server_" + name, labels);
  };
  for (int i = 0; i < 2; ++i) Unary(*connection, "/oracle.Test/UnaryEcho", base::Bytes("hi"));
  Unary(*connection, "/oracle.Test/Fail", base::Bytes("hi"));
  EXPECT_EQ(count("unary_requests_received", "UnaryEcho"), 2U);
  EXPECT_EQ(count("unary_requests_completed", "UnaryEcho", "OK"), 2U);
  EXPECT_EQ(count("unary_requests_completed", "Fail", "FailedPrecondition"), 1U) << "though it is served as a stream";
  const base::Labels echo = {{"service", "oracle_Test"}, {"method", "UnaryEcho"}, {"code", "OK"}};
  EXPECT_EQ(server_metrics_.histograms().at("grpc_server_unary_request_duration").members.at(echo)->count(), 2U);

  auto stream = Open(*connection, "/oracle.Test/Echo");
  stream->ReadAll();
  stream->SendPatterns(3, 10, /*half_close=*/false);
  ASSERT_TRUE(Wait([&] { return stream->received() == 3; }, "the answers"));
  EXPECT_EQ(count("stream_requests_received", "Echo"), 1U);
  EXPECT_EQ(count("stream_messages_received", "Echo"), 3U);
  EXPECT_EQ(count("stream_messages_sent", "Echo"), 3U);
  EXPECT_EQ(ServerCount("grpc_server_stream_requests_completed"), 0U);
  stream.reset();
  ASSERT_TRUE(Wait([&] { return count("stream_requests_completed", "Echo", "Canceled") == 1; }, "the end of it"));

  EXPECT_EQ(ServerCount("grpc_comm_conn_opened"), 1U);
  EXPECT_EQ(ServerCount("grpc_comm_conn_closed"), 0U);
  connection.reset();
  EXPECT_TRUE(Wait([&] { return ServerCount("grpc_comm_conn_closed") == 1; }, "the end of the connection"));
}

TEST_F(RpcFixture, ALongStatusAfterAMessageIsShortened) {
  auto server = Listen(PlainServer());
  auto service = server->ServeStream("/test/Long", [](std::unique_ptr<Stream> stream) {
    stream->Send(Bytes("first"));
    stream->Finish({.code = base::StatusCode::kAborted, .message = std::string(70000, 'x'), .details = {}});
  });
  auto transport = Transport(PlainClient());
  auto connection = Dial(*transport, server->address());
  auto stream = Open(*connection, "/test/Long");
  stream->ReadAll();
  ASSERT_TRUE(Wait([&] { return stream->end().has_value(); }, "the end of the stream"));
  EXPECT_EQ(stream->end()->code, base::StatusCode::kAborted);
  EXPECT_TRUE(stream->end()->message.starts_with(std::string(50000, 'x')));
}

TEST(ListenAddress, IsTheFirstOfIpv4) {
  const auto of = [](const char* host) { return ParseNumeric({.host = host, .port = "7051"}).value().front(); };
  EXPECT_EQ(ChooseListenAddress({of("::1"), of("127.0.0.1"), of("127.0.0.2")}).ToString(), "127.0.0.1:7051");
  EXPECT_EQ(ChooseListenAddress({of("::1"), of("::2")}).ToString(), "[::1]:7051");
}

}  // namespace
}  // namespace grapevine::rpc
