// Dials of a name with several addresses, some of which are silent, and handshakes of a suspended process.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <string>
#include <vector>

#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"
#include "rpc/socket.h"

namespace grapevine::rpc {
namespace {

// Listens with room for one connection, which waits there for ever: all others get no answer.
class SilentListener {
 public:
  explicit SilentListener(const SocketAddress& address)
      : listener_(socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    if (bind(listener_.descriptor(), address.raw(), address.size) != 0 || listen(listener_.descriptor(), 0) != 0)
      return;
    waiting_ = StartConnect(address).value_or(Socket());
    pollfd full{.fd = listener_.descriptor(), .events = POLLIN, .revents = 0};
    is_silent_ = waiting_.is_open() && poll(&full, 1, -1) == 1;
  }
  bool is_silent() const { return is_silent_; }

 private:
  Socket listener_;
  Socket waiting_;
  bool is_silent_ = false;
};

// An endpoint without a host is this machine, which has an address by IPv6 and one by IPv4.
class DialTest : public RpcFixture {
 protected:
  void SetUp() override {
    const auto addresses = AddressesOf("0");
    ASSERT_EQ(addresses.size(), 2U);
    ServerOptions options = PlainServer();
    options.listen_address = addresses.back().ToString();
    auto server = GrpcServer::Listen(loop_, options);
    if (!server) GTEST_SKIP() << "this machine has only one address: " << server.error().message;
    server_ = std::move(*server);
    port_ = std::to_string(PortOf(server_->address()));
    first_ = AddressesOf(port_).front();
  }

  static std::vector<SocketAddress> AddressesOf(const std::string& port) {
    return ParseNumeric({.host = "", .port = port}).value();
  }
  std::unique_ptr<base::Transport> ImpatientTransport() {
    ClientOptions options = PlainClient();
    options.address_patience = 10ms;
    return Transport(options);
  }

  std::unique_ptr<GrpcServer> server_;
  std::string port_;
  SocketAddress first_;
};

TEST_F(DialTest, ASilentAddressDoesNotHideTheOthers) {
  const SilentListener silent(first_);
  ASSERT_TRUE(silent.is_silent());
  const TestService service(*server_);
  const auto transport = ImpatientTransport();
  const auto connection = Dial(*transport, ":" + port_);
  ASSERT_NE(connection, nullptr);
  ExpectEcho(*connection);
}

TEST_F(DialTest, TheErrorNamesTheSilentAddress) {
  const SilentListener silent(first_);
  const SocketAddress other = AddressesOf(port_).back();
  server_.reset();
  const SilentListener also_silent(other);
  ASSERT_TRUE(silent.is_silent() && also_silent.is_silent());
  rpc_loop_ = &manual_time_;
  const auto transport = ImpatientTransport();
  base::Result<std::unique_ptr<base::Connection>> outcome;
  const auto dial = transport->Dial(":" + port_, 200ms, [&](auto result) { outcome = std::move(result); });
  manual_time_.Advance(200ms);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, base::ErrorCode::kTimeout);
  EXPECT_THAT(outcome.error().message, ::testing::HasSubstr("connect to " + first_.ToString() + ": no answer"));
}

class SuspendedHandshakeTest : public RpcFixture {
 protected:
  SuspendedHandshakeTest() { rpc_loop_ = &manual_time_; }
  void Suspend() {
    manual_time_.Suspend(6s);
    manual_time_.Advance(0s);
  }
};

TEST_F(SuspendedHandshakeTest, ADialGetsItsTimeAgainOnce) {
  const Socket silent = rpc::Listen("127.0.0.1:0").value();
  const auto transport = Transport(PlainClient());
  bool has_ended = false;
  const auto dial = transport->Dial(LocalAddress(silent).ToString(), 3s, [&](const auto&) { has_ended = true; });
  Suspend();
  manual_time_.Advance(3s - 1ms);
  EXPECT_FALSE(has_ended);
  Suspend();
  EXPECT_TRUE(has_ended);
}

TEST_F(SuspendedHandshakeTest, AClientGetsItsTimeAgainOnce) {
  const auto server = Listen(PlainServer());
  const auto client = RawPeer::Connect(loop_, PortOf(server->address()));
  ASSERT_TRUE(Wait([&] { return server->unauthenticated() == 1; }, "the connection"));
  Suspend();
  manual_time_.Advance(ServerOptions().handshake_timeout - 1ms);
  EXPECT_EQ(server->unauthenticated(), 1U);
  Suspend();
  EXPECT_EQ(server->unauthenticated(), 0U);
}

}  // namespace
}  // namespace grapevine::rpc
