// What an operator reads of clients that do not get in.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/client.h"
#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

TEST(RefusedClientTest, ThePeerLogsWhyTlsLetsSomebodyNotIn) {
  test::PeerWorld world;
  const auto peer = world.Start(world.Options(0, 0, "peer"));
  const auto trust = rpc::TlsTrust::FromPem({world.network.organizations()[0].tls_ca.certificate}).value();
  rpc::ClientOptions options;
  options.tls = rpc::TlsClientConfig{.identity = [] { return nullptr; }, .trust = [trust] { return trust; }};
  rpc::GrpcTransport transport(world.manual_time, world.workers, options);
  const auto dial = transport.Dial(peer->endpoint(), test::kDeadline, [](const auto&) {});
  ASSERT_TRUE(world.loop.RunUntil([&] { return !world.log.lines.empty(); }, test::kDeadline));
  EXPECT_THAT(world.log.lines[0], ::testing::MatchesRegex("refused a connection from 127\\.0\\.0\\.1:[0-9]+: "
                                                          "TLS handshake: .*did not return a certificate.*"));
}

TEST(RefusedClientTest, ThePeerLogsThatItWasItsOwnCertificateWhichTheClientRefused) {
  test::PeerWorld world;
  const auto peer = world.Start(world.Options(0, 0, "peer"));
  const auto trust = rpc::TlsTrust::FromPem({world.network.organizations()[0].tls_ca.certificate}).value();
  rpc::ClientOptions options;
  options.tls = rpc::TlsClientConfig{
      .identity = [] { return nullptr; }, .trust = [trust] { return trust; }, .server_name = "other.example.com"};
  rpc::GrpcTransport transport(world.manual_time, world.workers, options);
  const auto dial = transport.Dial(peer->endpoint(), test::kDeadline, [](const auto&) {});
  ASSERT_TRUE(world.loop.RunUntil([&] { return !world.log.lines.empty(); }, test::kDeadline));
  EXPECT_THAT(world.log.lines[0], ::testing::HasSubstr("the client does not accept this server's certificate"));
}

}  // namespace
}  // namespace grapevine::runtime
