// Envelopes on their way through a node to the real orderers.
#include "services/relay/orderer_broadcast.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "common/configuration.pb.h"
#include "services/relay_world.h"

namespace grapevine::services {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Gt;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

TEST(OrdererBroadcast, AnEnvelopeReachesOneOrdererAsItIs) {
  RelayWorld world;
  const std::string envelope = world.Envelope(world.user);
  EXPECT_THAT(world.Answer(envelope), ElementsAre("SUCCESS"));
  ASSERT_EQ(world.Taken(), 1U);
  for (const auto& orderer : world.orderers) EXPECT_THAT(orderer->envelopes, Each(envelope));
}

// As the command line does it, and load generators.
TEST(OrdererBroadcast, AStreamTakesOneAfterTheOther) {
  RelayWorld world;
  const auto sender = world.Send(world.Envelope(world.user));
  for (int i = 0; i < 4; ++i) sender->stream().Send(base::Bytes(world.Envelope(world.user)));
  sender->stream().HalfClose();
  world.Run();
  EXPECT_THAT(sender->heard(), ElementsAre("SUCCESS", "SUCCESS", "SUCCESS", "SUCCESS", "SUCCESS", "end OK"));
  EXPECT_EQ(world.Taken(), 5U);
}

TEST(OrdererBroadcast, EnvelopesSpreadOverTheOrderersOnConnectionsThatStay) {
  RelayWorld world;
  int dials = 0;
  world.dialer.Observe([&](const delivery::OrdererAddress&) { ++dials; });
  for (int i = 0; i < 60; ++i) {
    const auto sender = world.Send(world.Envelope(world.user));
    world.Run(1s);
    ASSERT_THAT(sender->heard(), ElementsAre("SUCCESS"));
  }
  EXPECT_EQ(dials, 3);
  for (const auto& orderer : world.orderers) EXPECT_THAT(orderer->envelopes.size(), Gt(5U));
}

TEST(OrdererBroadcast, TheNextOrdererIsAskedAfterAFailure) {
  RelayWorld world;
  world.orderers[0]->status = common::SERVICE_UNAVAILABLE;
  world.orderers[1]->is_silent = true;
  for (int i = 0; i < 10; ++i) EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS"));
  EXPECT_EQ(world.orderers[2]->envelopes.size(), 10U);
}

// While an orderer is down it delays only the envelopes of one second.
TEST(OrdererBroadcast, WhoHasFailedIsTheLastChoiceForAWhile) {
  RelayWorld world;
  world.orderer_hosts[0]->Crash(simulation::CrashKind::kMachine);
  std::vector<int> delayed;
  std::vector<std::unique_ptr<Sender>> senders;
  for (int i = 0; i < 40; ++i) {
    senders.push_back(world.Send(world.Envelope(world.user)));
    world.Run(500ms);
    if (senders.back()->heard().empty()) delayed.push_back(i);
  }
  world.Run();
  for (const auto& sender : senders) EXPECT_THAT(sender->heard(), ElementsAre("SUCCESS"));
  ASSERT_FALSE(delayed.empty());
  EXPECT_LE(delayed.back() - delayed.front(), 2);
}

// The orderers answer probes, and every client gives up after 2 s.
TEST(OrdererBroadcast, AnOrdererThatHoldsEnvelopesGoesLastUnlessAllDo) {
  RelayWorld world;
  const auto send = [&](int count) {
    for (int i = 0; i < count; ++i) {
      const auto sender = world.Send(world.Envelope(world.user));
      world.Run(2s);
    }
  };
  for (const auto& orderer : world.orderers) orderer->is_silent = true;
  for (std::size_t round = 1; round <= 8; ++round) {
    send(3);
    for (const auto& orderer : world.orderers) EXPECT_EQ(orderer->envelopes.size(), round);
    world.Run(10s);
  }
  send(21);
  for (const auto& orderer : world.orderers) EXPECT_THAT(orderer->envelopes.size(), Gt(10U));
  EXPECT_EQ(world.Taken(), 45U);
}

TEST(OrdererBroadcast, ARefusalIsFinal) {
  RelayWorld world;
  for (const auto& orderer : world.orderers) {
    orderer->status = common::BAD_REQUEST;
    orderer->info = "no good";
  }
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("BAD_REQUEST: no good", "end OK"));
  EXPECT_EQ(world.Taken(), 1U);
}

// The answers are those of Fabric 3, and of Fabric 2 with and without a system channel.
TEST(OrdererBroadcast, AnOrdererWithoutTheChannelIsPassedOverUnlessAllLackIt) {
  const std::pair<common::Status, std::string> answers[] = {
      {common::BAD_REQUEST, "channel does not exist"},
      {common::NOT_FOUND, "channel does not exist"},
      {common::BAD_REQUEST, "channel creation request not allowed because the orderer system channel is not defined"}};
  for (const auto& [status, info] : answers) {
    RelayWorld world;
    for (const auto& orderer : world.orderers) {
      orderer->status = status;
      orderer->info = info;
    }
    EXPECT_THAT(world.Answer(world.Envelope(world.user)),
                ElementsAre(common::Status_Name(status) + ": " + info, "end OK"));
    EXPECT_EQ(world.Taken(), 3U);
    world.orderers[1]->status = common::SUCCESS;
    world.orderers[1]->info = "";
    for (int i = 0; i < 10; ++i) EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS"));
    world.orderers[1]->status = common::SERVICE_UNAVAILABLE;
    for (int i = 0; i < 10; ++i) {
      EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SERVICE_UNAVAILABLE"), "end OK"));
    }
  }
}

// Another orderer may do better than this node: never 4xx.
TEST(OrdererBroadcast, OwnFailures) {
  RelayWorld world;
  EXPECT_THAT(world.Answer(world.Envelope(world.user, "other")),
              ElementsAre(StartsWith("SERVICE_UNAVAILABLE: this peer is not in the channel"), "end OK"));
  for (const auto& orderer : world.orderers) orderer->status = common::INTERNAL_SERVER_ERROR;
  EXPECT_THAT(world.Answer(world.Envelope(world.user)),
              ElementsAre(AllOf(StartsWith("SERVICE_UNAVAILABLE: no orderer"), HasSubstr("status 500")), "end OK"));
  EXPECT_EQ(world.Taken(), 3U);
  for (simulation::Host* host : world.orderer_hosts) host->Crash(simulation::CrashKind::kProcess);
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SERVICE_UNAVAILABLE"), "end OK"));
  world.ledger.service.orderers.clear();
  EXPECT_THAT(world.Answer(world.Envelope(world.user)),
              ElementsAre(HasSubstr("the channel's configuration names no orderer"), "end OK"));
}

// Else every envelope would cost its gateway the time of a dial.
TEST(OrdererBroadcast, ANodeWithoutOrderersSaysSoAtOnce) {
  RelayWorld world;
  for (simulation::Host* host : world.orderer_hosts) host->Crash(simulation::CrashKind::kMachine);
  world.ledger.Supply(false);
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SERVICE_UNAVAILABLE"), "end OK"));
  const auto second = world.Send(world.Envelope(world.user));
  world.Run(1s);
  EXPECT_THAT(second->heard(), ElementsAre(HasSubstr("at the moment"), "end OK"));
  world.ledger.Supply(true);
  const auto third = world.Send(world.Envelope(world.user));
  world.Run(1s);
  EXPECT_THAT(third->heard(), IsEmpty());
}

TEST(OrdererBroadcast, WhoMayNotWriteIsRefusedHere) {
  RelayWorld world;
  testnet::NetworkConfig elsewhere;
  elsewhere.seed = 2;
  const testnet::Network others(elsewhere);
  for (const unsigned round : {0U, 1U}) {
    EXPECT_THAT(world.Answer(world.Envelope(others.organizations()[0].users[1])),
                ElementsAre(StartsWith("FORBIDDEN"), "end OK"));
    std::string forged = world.Envelope(world.user);
    forged.back() = static_cast<char>(forged.back() ^ 1);
    EXPECT_THAT(world.Answer(forged), ElementsAre(StartsWith("FORBIDDEN"), "end OK"));
    EXPECT_THAT(world.Answer("no envelope"), ElementsAre(StartsWith("BAD_REQUEST"), "end OK"));
    EXPECT_THAT(world.Answer(world.Envelope(world.network.peer(0, 0))), ElementsAre(StartsWith("FORBIDDEN"), "end OK"))
        << "peers are readers, but not writers";
    EXPECT_EQ(world.Taken(), round);
    EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SUCCESS")));
  }
}

TEST(OrdererBroadcast, AByzantineServiceNeedsAQuorum) {
  RelayWorld world(4);
  world.ledger.service.is_byzantine = true;
  world.orderers[0]->status = common::BAD_REQUEST;
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS"));
  EXPECT_EQ(world.Taken(), 4U);
  // It has the envelope from another orderer.
  world.orderers[1]->status = common::SERVICE_UNAVAILABLE;
  world.orderers[1]->info = "failed to submit request: request already exists";
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS"));
  world.orderers[1]->info = "no leader";
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SERVICE_UNAVAILABLE"), "end OK"));
  world.orderers[1]->status = common::BAD_REQUEST;
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("BAD_REQUEST"), "end OK"));
}

TEST(OrdererBroadcast, TheQuorumCountsConsenters) {
  RelayWorld world(4);
  OrderingService& service = world.ledger.service;
  service.is_byzantine = true;
  common::Orderers consenters;
  for (std::uint32_t id = 1; id <= 4; ++id) {
    consenters.add_consenter_mapping()->set_id(id);
    service.orderers.push_back({.endpoint = "unreachable:" + std::to_string(id), .tls_authorities = {}});
  }
  world.chain.Add(Validated(
      world.blocks.NextConfig({{.group = {"Orderer"}, .key = "Orderers", .value = consenters.SerializeAsString()}})));
  world.orderers[0]->status = common::SERVICE_UNAVAILABLE;
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS"));

  simulation::HostOptions options;
  options.tls.server_certificate = world.orderer_hosts[3]->server_certificate();
  GivenOrderer alias(world.world.AddHost("alias", options));
  service.orderers[1] = alias.address();
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SERVICE_UNAVAILABLE"), "end OK"))
      << "two addresses of one consenter are one vote";
  service.orderers = {alias.address()};
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS")) << "it may be a load balancer";
}

// With orderers that do not answer.
void ServeWith(const OrdererBroadcastConfig& config, RelayWorld& world) {
  world.broadcast.reset();
  world.broadcast = std::make_unique<OrdererBroadcast>(world.node.environment(), world.node.server(), world.dialer,
                                                       world.channels, config);
  for (const auto& orderer : world.orderers) orderer->is_silent = true;
}

TEST(OrdererBroadcast, OneClientDoesNotKeepTheOthersOut) {
  RelayWorld world;
  OrdererBroadcastConfig config;
  config.max_streams = 10;
  ServeWith(config, world);
  std::vector<std::unique_ptr<Sender>> senders;
  for (int i = 0; i < 10; ++i) senders.push_back(world.Send(world.Envelope(world.user)));
  world.Run(1s);
  EXPECT_THAT(senders[8]->heard(), IsEmpty());
  EXPECT_THAT(senders[9]->heard(), ElementsAre("end RESOURCE_EXHAUSTED"));
  const auto other = world.Dial(world.world.AddHost("other"));
  const auto sender = world.Send(world.Envelope(world.user), other.get());
  world.Run(1s);
  EXPECT_THAT(sender->heard(), IsEmpty());
}

TEST(OrdererBroadcast, EnvelopesThatWaitTakeBoundedMemory) {
  RelayWorld world;
  OrdererBroadcastConfig config;
  config.max_pending_bytes = 1;
  ServeWith(config, world);
  const auto first = world.Send(world.Envelope(world.user));
  const auto second = world.Send(world.Envelope(world.user));
  world.Run(1s);
  EXPECT_THAT(first->heard(), IsEmpty());
  EXPECT_THAT(second->heard(), ElementsAre(StartsWith("SERVICE_UNAVAILABLE: too many envelopes wait"), "end OK"));
}

// Of five orderers four: with three, two quorums might share none but the one that lies.
TEST(OrdererBroadcast, TheQuorumIsRoundedUp) {
  RelayWorld world(5);
  world.ledger.service.is_byzantine = true;
  world.orderers[0]->status = common::SERVICE_UNAVAILABLE;
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre("SUCCESS"));
  world.orderers[1]->status = common::SERVICE_UNAVAILABLE;
  EXPECT_THAT(world.Answer(world.Envelope(world.user)), ElementsAre(StartsWith("SERVICE_UNAVAILABLE"), "end OK"));
}

// The time of a connection without use is over while its orderer still thinks about the next envelope.
TEST(OrdererBroadcast, AConnectionInUseIsNotClosed) {
  RelayWorld world(1);
  OrdererBroadcastConfig config;
  config.links.idle_timeout = 5s;
  ServeWith(config, world);
  world.orderers[0]->is_silent = false;
  const auto first = world.Send(world.Envelope(world.user));
  world.Run(3s);
  EXPECT_THAT(first->heard(), ElementsAre("SUCCESS"));
  world.orderers[0]->delay = 4s;
  const auto second = world.Send(world.Envelope(world.user));
  world.Run(10s);
  EXPECT_THAT(second->heard(), ElementsAre("SUCCESS"));
}

TEST(OrdererBroadcast, TheOrderersOrganisationMayWriteToo) {
  RelayWorld world;
  EXPECT_THAT(world.Answer(world.Envelope(world.network.orderer_organization().admin())), ElementsAre("SUCCESS"));
}

}  // namespace
}  // namespace grapevine::services
