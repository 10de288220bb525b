// Whom the connections to orderers trust.
#include "runtime/orderer_dialer.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <optional>

#include "rpc/server.h"
#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

// The file's place is the operating system's affair; Go's programs look at this variable, too.
class SystemAuthorities {
 public:
  explicit SystemAuthorities(std::string path) : path_(std::move(path)) { setenv("SSL_CERT_FILE", path_.c_str(), 1); }
  ~SystemAuthorities() { unsetenv("SSL_CERT_FILE"); }
  void Become(const std::string& certificates) const { std::ofstream(path_) << certificates; }

 private:
  std::string path_;
};

// They are renewed while the peer runs.
TEST(OrdererDialerTest, TheSystemsAuthoritiesAreThoseOfTheMoment) {
  test::PeerWorld world;
  const testnet::Member& member = world.network.peer(0, 0);
  const auto identity = rpc::TlsIdentity::FromPem(member.tls_certificate, member.tls_key.PrivatePem()).value();
  rpc::ServerOptions options;
  options.tls = rpc::TlsServerConfig{.identity = [identity] { return identity; }, .client_trust = {}};
  const auto orderer = rpc::GrpcServer::Listen(world.manual_time, options).value();

  const SystemAuthorities system(world.folder / "ca-certificates.crt");
  OrdererDialer dialer(world.manual_time, world.workers, {});
  const auto connects_trusting = [&](std::size_t organization) {
    system.Become(world.network.organizations()[organization].tls_ca.certificate);
    std::optional<bool> connected;
    const auto dial = dialer.Dial({orderer->address(), {}}, test::kDeadline,
                                  [&](const auto& connection) { connected = connection.has_value(); });
    EXPECT_TRUE(world.loop.RunUntil([&] { return connected.has_value(); }, test::kDeadline));
    return connected == true;
  };
  EXPECT_FALSE(connects_trusting(1));
  EXPECT_TRUE(connects_trusting(0));
  EXPECT_FALSE(connects_trusting(1));
}

}  // namespace
}  // namespace grapevine::runtime
