// Many clients at once, and clients that take more than their share of a server.
#include <gmock/gmock.h>

#include <memory>
#include <string>
#include <vector>

#include "rpc/raw_peer.h"
#include "rpc/request_memory.h"
#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Crowd : public RpcFixture {
 protected:
  void Serve(ServerOptions options) {
    options.handshake_timeout = kPatience;
    options.overloaded = [this](const std::string& text) { told_.push_back(text); };
    server_ = Listen(std::move(options));
    service_ = std::make_unique<TestService>(*server_);
  }
  // Dials so many connections at once, and expects that none is refused or has to try again.
  void ExpectAllGetThrough(std::size_t clients) {
    const auto transport = Transport(SecureClient());
    std::vector<base::Result<std::unique_ptr<base::Connection>>> dialled;
    std::vector<base::Handle> dials;
    for (std::size_t i = 0; i < clients; ++i) {
      dials.push_back(transport->Dial(server_->address(), kPatience,
                                      [&](auto connection) { dialled.push_back(std::move(connection)); }));
    }
    ASSERT_TRUE(Wait([&] { return dialled.size() == clients && server_->connections() == clients; }, "all clients"));
    EXPECT_EQ(ServerCount("rpc_refused") + ServerCount("rpc_failed_handshakes"), 0U);
  }
  std::unique_ptr<RawPeer> ConnectSilently() { return RawPeer::Connect(loop_, PortOf(server_->address())); }

  std::vector<std::string> told_;
  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<TestService> service_;
};

TEST_F(Crowd, ClientsThatConnectAtOnceDoNotPushEachOtherOut) {
  ServerOptions options = SecureServer();
  options.max_unauthenticated = 8;
  options.handshake_patience = kPatience;
  Serve(options);
  ExpectAllGetThrough(100);
}

// This test is mainly for ThreadSanitizer: steps share certificates, roots and settings, and may be their last owners.
TEST_F(Crowd, HandshakesRunSideBySideWhileCertificatesAreReplaced) {
  constexpr std::size_t kClients = 24;
  runtime::WorkerPool pool(loop_, 4);
  auto identity = PeerIdentity(1, 0).source()();
  auto trust = PeerIdentity(1, 0).trust()();
  ServerOptions serving = SecureServer();
  serving.handshake_timeout = kPatience;
  serving.tls->identity = [&] { return identity; };
  serving.tls->client_trust = [&] { return trust; };
  serving.tls->workers = &pool;
  const auto server = Listen(std::move(serving));
  ClientOptions dialling = SecureClient();
  dialling.tls->workers = &pool;
  const auto transport = Transport(std::move(dialling));
  std::size_t connected = 0;
  std::vector<base::Handle> dials;
  const auto dial = [&] {
    dials.push_back(transport->Dial(server->address(), kPatience, [&](const auto& connection) {
      EXPECT_TRUE(connection.has_value());
      ++connected;
    }));
  };
  for (std::size_t i = 0; i < kClients / 2; ++i) dial();
  for (std::size_t wanted = 1; wanted <= kClients / 2; ++wanted) {
    ASSERT_TRUE(Wait([&] { return connected >= wanted; }, "the next client"));
    identity = PeerIdentity(1, 0).source()();
    trust = PeerIdentity(1, 0).trust()();
    dial();
  }
  // The server and the transport end while the later handshakes are under way.
}

TEST_F(Crowd, SilentConnectionsMakeRoomAgainAndAgain) {
  ServerOptions options = PlainServer();
  options.max_unauthenticated = 4;
  options.handshake_patience = 20ms;
  Serve(options);
  std::vector<std::unique_ptr<RawPeer>> silent;
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 10; ++i) silent.push_back(ConnectSilently());
    const auto transport = Transport(PlainClient());
    ExpectEcho(*Dial(*transport, server_->address()));
    EXPECT_LE(server_->unauthenticated(), 4U);
  }
  EXPECT_TRUE(Wait([&] { return silent.front()->closed(); }, "the oldest to be dropped"));
  EXPECT_EQ(server_metrics_.CounterValue("rpc_refused", {{"reason", "unauthenticated_connections"}}), told_.size());
  ASSERT_FALSE(told_.empty());
  EXPECT_THAT(told_.front(), HasSubstr("4 connections have not finished their handshake"));
}

TEST_F(Crowd, AServerThatIsFullSaysSo) {
  ServerOptions options = PlainServer();
  options.max_connections = 1;
  Serve(options);
  const auto transport = Transport(PlainClient());
  const auto connection = Dial(*transport, server_->address());
  ExpectEcho(*connection);
  const auto second = ConnectSilently();
  EXPECT_TRUE(Wait([&] { return second->closed(); }, "the refusal"));
  EXPECT_THAT(told_, ElementsAre(HasSubstr("1 are open, which is the limit")));
}

// The handler keeps each request until the test lets it go.
TEST_F(Crowd, RequestsCountUntilTheirWorkIsOver) {
  ServerOptions options = PlainServer();
  options.limits.max_receive_message_bytes = 1UL << 20;
  options.max_request_bytes = 4UL << 20;
  Serve(options);
  std::vector<std::unique_ptr<base::UnaryCall>> held;
  const base::Handle method = server_->ServeUnary("/test/Hold", [&](auto call) { held.push_back(std::move(call)); });
  const auto transport = Transport(PlainClient());
  const auto connection = Dial(*transport, server_->address());
  const base::Bytes request(std::string(1'000'000, 'x'));
  for (int round = 0; round < 3; ++round) {
    for (std::size_t calls = 1; calls <= 2; ++calls) {
      const base::Handle given_up = connection->Unary("/test/Hold", request, {}, [](const base::UnaryResult&) {});
      ASSERT_TRUE(Wait([&] { return held.size() == calls; }, "the request"));
    }
    EXPECT_EQ(Unary(*connection, "/test/Hold", request).status.code, base::StatusCode::kResourceExhausted);
    ExpectEcho(*connection);
    held.clear();
  }
  EXPECT_EQ(server_metrics_.CounterValue("rpc_refused", {{"reason", "request_bytes"}}), 3U);
}

TEST_F(Crowd, AMessageMustComeToItsEnd) {
  ServerOptions options = PlainServer();
  options.limits.message_timeout = 10ms;
  Serve(options);
  const auto peer = ConnectSilently();
  peer->Send(Hello() + OpenStream(1, "/oracle.Test/Sink") +
             Encode({kData, kNoFlags, 1, Message("hello").substr(0, 8)}));
  ASSERT_TRUE(Wait([&] { return !service_->ended().empty(); }, "the end of the stream"));
  EXPECT_EQ(service_->ended().back().code, base::StatusCode::kDeadlineExceeded);
}

TEST(RequestMemory, EachHostLeavesAsMuchAsItHolds) {
  constexpr std::size_t kPart = RequestMemory::kGrantedBytes;
  const auto memory = std::make_shared<RequestMemory>(16 * kPart);
  const auto take_all = [](RequestMemory::Account& account) {
    std::size_t parts = 0;
    while (account.Take(kPart)) ++parts;
    return parts;
  };
  RequestMemory::Account first(memory, "greedy");
  RequestMemory::Account second(memory, "greedy");
  RequestMemory::Account other(memory, "other");
  EXPECT_EQ(take_all(first), 1U + 8);
  EXPECT_EQ(take_all(second), 1U) << "only what each connection is granted";
  EXPECT_EQ(take_all(other), 1U + 4);
  first.GiveBack(9 * kPart);
  other.GiveBack(5 * kPart);
  EXPECT_EQ(take_all(second), 8U);
}

}  // namespace
}  // namespace grapevine::rpc
