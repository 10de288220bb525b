// Connections to other peers: whose they are.
#include "services/gateway/peer_connections.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/unseen_call.h"
#include "services/gateway/peer_trust.h"
#include "simulation/world.h"
#include "testnet/network.h"

namespace grapevine::services {
namespace {

using namespace std::chrono_literals;

struct ConnectedWorld {
  ConnectedWorld() {
    serving = other.server().ServeUnary("/method", [](std::unique_ptr<base::UnaryCall> call) { call->Respond({}); });
  }

  // "answered", or why not.
  std::string Ask(const std::string& organization = "Org2MSP") {
    std::string result;
    const base::Handle call = peers.Call(
        {.organization = organization, .endpoint = other.endpoint()}, {.method = "/method", .message = {}},
        [&](const PeerConnections::Answer& answer) { result = answer ? "answered" : answer.error().message; });
    world.scheduler().RunFor(1s);
    return result;
  }

  simulation::World world{1};
  simulation::Host& own = world.AddHost("own");
  simulation::Host& other = world.AddHost("other");
  std::string trusted = "Org2MSP";
  int checks = 0;
  base::Handle serving;
  PeerConnections peers{own.environment(),
                        own.transport(),
                        {.dial_timeout = 3s, .idle_timeout = 5min, .check_interval = 10s, .long_dial_timeout = 30s},
                        [this](const std::string& organization, const base::PeerInfo&) -> base::Result<void> {
                          ++checks;
                          if (organization == trusted) return {};
                          return base::Fail(base::ErrorCode::kDenied, "not of {}", organization);
                        }};
};

TEST(PeerConnections, AreThoseOfTheOrganisationThatIsAsked) {
  ConnectedWorld world;
  EXPECT_EQ(world.Ask(), "answered");
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.Ask("Org1MSP"), "not of Org1MSP") << "though there is a connection to the same place";
    EXPECT_EQ(world.Ask(), "answered");
  }
}

TEST(PeerConnections, ATlsCertificateMustComeFromTheOrganisationThatIsAsked) {
  const testnet::Network network({.peers = 1});
  const testnet::Network namesake({.seed = 2, .organizations = 1, .peers = 1});
  const auto authority = msp::Certificate::FromPem(network.organizations()[0].tls_ca.certificate).value();
  const auto is_trusted = [&](const testnet::Member& peer) {
    base::PeerInfo info;
    info.secure = true;
    info.certificate = base::Bytes::Copy(msp::Certificate::FromPem(peer.tls_certificate).value()->der());
    return CheckIssuer(info, {authority}).has_value();
  };
  for (int round = 0; round < 2; ++round) {
    EXPECT_FALSE(is_trusted(network.peer(1, 0)));
    EXPECT_FALSE(is_trusted(namesake.peer(0, 0))) << "its CA has the same name, but another key";
    EXPECT_TRUE(is_trusted(network.peer(0, 0)));
  }
  for (const bool has_tls : {false, true}) {
    base::PeerInfo without_certificate;
    without_certificate.secure = has_tls;
    EXPECT_EQ(CheckIssuer(without_certificate, {authority}).has_value(), !has_tls);
  }
}

// As after a configuration that replaces the organisation's CAs. A busy connection is never made anew.
TEST(PeerConnections, EndWhenTheirPeerIsNoLongerTrusted) {
  ConnectedWorld world;
  for (int i = 0; i < 30; ++i) EXPECT_EQ(world.Ask(), "answered");
  EXPECT_EQ(world.checks, 3) << "a trusted connection stays open, and is checked every 10 s";
  const std::size_t connections = world.world.network().connections();
  world.trusted = "another";
  for (int i = 0; i < 10; ++i) world.Ask();
  EXPECT_EQ(world.Ask(), "not of Org2MSP");
  EXPECT_EQ(world.world.network().connections(), connections - 1);
  world.trusted = "Org2MSP";
  EXPECT_EQ(world.Ask(), "answered");
}

// A proposal may have private data, so the connection that replaces a retired one is checked before it gets any.
TEST(PeerConnections, AreCheckedAgainWhenTheyAreRetired) {
  ConnectedWorld world;
  int calls = 0;
  world.serving.Reset();
  world.serving = world.other.server().ServeUnary("/method", [&](std::unique_ptr<base::UnaryCall> call) {
    if (++calls == 3) world.trusted = "another";
    call->Respond(
        {.status = calls % 2 == 1 ? base::UnseenStatus(base::Unseen::kRetired, "") : base::Status(), .response = {}});
  });
  EXPECT_EQ(world.Ask(), "answered");
  EXPECT_FALSE(world.peers.IsAvoided({.organization = "Org2MSP", .endpoint = world.other.endpoint()}));
  EXPECT_EQ(world.Ask(), "not of Org2MSP");
  EXPECT_EQ(calls, 3);
}

TEST(PeerConnections, ADialOutlastsACallerThatGivesUp) {
  ConnectedWorld world;
  world.world.network().SetDefaultLink({.latency_min = 300ms, .latency_max = 300ms});
  EXPECT_EQ(world.Ask(), "");
  world.world.scheduler().RunFor(2s);
  EXPECT_EQ(world.Ask(), "answered");
}

TEST(PeerConnections, ADialThatHasTimedOutGoesOnForLaterCalls) {
  ConnectedWorld world;
  world.world.network().SetDefaultLink({.latency_min = 2s, .latency_max = 2s});
  EXPECT_EQ(world.Ask(), "");
  world.world.scheduler().RunFor(20s);
  world.world.network().SetDefaultLink({.latency_min = 400ms, .latency_max = 400ms});
  world.world.scheduler().RunFor(2s);  // A probe may still be on its way at the former latency.
  EXPECT_EQ(world.Ask(), "answered") << "a new connection would take 2.4 s";
}

}  // namespace
}  // namespace grapevine::services
