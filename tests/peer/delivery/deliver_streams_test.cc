// What clients may cost the Deliver methods of a service together: streams and memory.
#include "delivery/deliver_streams.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "delivery/deliver_service_world.h"
#include "delivery/send_budget.h"

namespace grapevine::delivery {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A second client with a certificate of its own.
struct TwoClients : ServiceWorld {
  explicit TwoClients(DeliverServiceConfig config, std::size_t blocks = 5) : ServiceWorld(config, blocks) {
    dial = other.transport().Dial(server.endpoint(), 3s, [this](base::Result<std::unique_ptr<base::Connection>> made) {
      second = std::move(made.value());
    });
    world.scheduler().RunUntil([this] { return second != nullptr; }, 3s);
  }
  std::unique_ptr<Client> OpenSecond() {
    return std::make_unique<Client>(second->Open("/orderer.AtomicBroadcast/Deliver", {}));
  }
  base::Bytes RequestOfSecond(Ask ask) {
    ask.tls_cert_hash = crypto::Sha256(second->peer().local_certificate).ToString();
    return Request(ask);
  }

  simulation::Host& other = world.AddHost("other");
  std::unique_ptr<base::Connection> second;
};

TEST(DeliverStreams, OneClientCannotKeepOthersOut) {
  DeliverServiceConfig config;
  config.max_streams = 4;
  TwoClients world(config);
  std::vector<std::unique_ptr<Client>> greedy;
  for (int i = 0; i < 5; ++i) greedy.push_back(world.Open());
  world.Settle();
  EXPECT_THAT(greedy[4]->heard(), ElementsAre("end RESOURCE_EXHAUSTED"));  // its own streams are not displaced
  std::vector<std::unique_ptr<Client>> modest;
  for (int i = 0; i < 3; ++i) modest.push_back(world.OpenSecond());
  world.Settle();
  // Each has its half; the newest ones had to go.
  EXPECT_THAT(greedy[0]->heard(), IsEmpty());
  EXPECT_THAT(greedy[1]->heard(), IsEmpty());
  EXPECT_THAT(greedy[2]->heard(), ElementsAre("end RESOURCE_EXHAUSTED"));
  EXPECT_THAT(greedy[3]->heard(), ElementsAre("end RESOURCE_EXHAUSTED"));
  EXPECT_THAT(modest[1]->heard(), IsEmpty());
  EXPECT_THAT(modest[2]->heard(), ElementsAre("end RESOURCE_EXHAUSTED"));
  EXPECT_EQ(world.Refused("too_many_of_one_client", "stream"), 2U);
  EXPECT_EQ(world.Refused("too_many", "stream"), 2U);
}

TEST(DeliverStreams, AnOrganisationWithManyCertificatesCannotKeepOthersOut) {
  DeliverServiceConfig config;
  config.max_streams = 4;
  TwoClients world(config);
  std::vector<std::unique_ptr<base::Connection>> connections;
  std::vector<std::unique_ptr<Client>> greedy;
  const auto open_with_new_certificate = [&] {
    simulation::HostOptions options;
    options.tls.root_authority = "greedy";
    simulation::Host& host = world.world.AddHost("greedy" + std::to_string(greedy.size()), options);
    const base::Handle dial = host.transport().Dial(world.server.endpoint(), 3s,
                                                    [&](auto made) { connections.push_back(std::move(made.value())); });
    world.world.scheduler().RunUntil([&] { return connections.size() > greedy.size(); }, 3s);
    greedy.push_back(std::make_unique<Client>(connections.back()->Open("/orderer.AtomicBroadcast/Deliver", {})));
    world.Settle();
  };
  for (int i = 0; i < 4; ++i) open_with_new_certificate();
  const auto first = world.OpenSecond();
  const auto second = world.OpenSecond();
  world.Settle();
  open_with_new_certificate();
  EXPECT_THAT(greedy.back()->heard(), ElementsAre("end RESOURCE_EXHAUSTED"));
  EXPECT_THAT(first->heard(), IsEmpty());
  EXPECT_THAT(second->heard(), IsEmpty());
  EXPECT_EQ(world.Refused("too_many_of_one_client", "stream"), 2U);
}

// Memory that a client's deaf streams hold is missing to that client alone, until they have to give it back.
TEST(DeliverStreams, WhoDoesNotReadGivesItsMemoryBack) {
  DeliverServiceConfig config;
  config.max_client_unsent_bytes = 400000;
  config.max_total_unsent_bytes = 1600000;
  TwoClients world(config, 0);
  for (int i = 0; i < 20; ++i) world.AddBlock({std::string(100000, 'x')});
  std::vector<std::unique_ptr<Client>> deaf;
  for (std::uint64_t i = 0; i < 10; ++i) {
    deaf.push_back(world.Open(0));
    deaf.back()->stream().Send(world.Request(From(Specified(i), Specified(19))));
  }
  world.Settle();
  EXPECT_LE(world.chain.reads(), 30U);
  const auto own = world.Open();
  own->stream().Send(world.Request(From(Oldest(), Newest())));
  const auto other = world.OpenSecond();
  other->stream().Send(world.RequestOfSecond(From(Oldest(), Newest())));
  world.world.scheduler().RunFor(3s);
  EXPECT_THAT(own->heard(), IsEmpty());
  EXPECT_EQ(other->heard().size(), 21U);
  EXPECT_EQ(world.Refused("stalled", "stream"), 0U);
  world.world.scheduler().RunFor(60s);
  EXPECT_EQ(own->heard().size(), 21U);
  EXPECT_GT(world.Refused("stalled", "stream"), 0U);
}

std::vector<std::unique_ptr<Client>> OpenStalled(TwoClients& world, std::uint64_t count) {
  std::vector<std::unique_ptr<Client>> stalled;
  for (std::uint64_t i = 0; i < count; ++i) {
    stalled.push_back(world.Open(0));
    stalled.back()->stream().Send(world.Request(From(Specified(i), Newest())));
  }
  world.world.scheduler().RunFor(1s);
  return stalled;
}

TEST(DeliverStreams, AReplayPassesStalledStreamsThatHaveUsedUpItsClientsShare) {
  TwoClients world({.max_client_unsent_bytes = 400'000, .max_total_unsent_bytes = 1'600'000}, 0);
  for (int i = 0; i < 20; ++i) world.AddBlock({std::string(100'000, 'x')});
  const auto stalled = OpenStalled(world, 6);
  const auto sound = world.Open();
  sound->stream().Send(world.Request(From(Oldest(), Newest())));
  world.world.scheduler().RunFor(1s);
  EXPECT_EQ(sound->heard().size(), 21U);
  EXPECT_EQ(world.Refused("stalled", "stream"), 0U);
}

TEST(DeliverStreams, AStreamThatIsKnownToReadPassesAnyNumberOfStalledOnes) {
  TwoClients world({.max_client_unsent_bytes = 400'000, .max_total_unsent_bytes = 1'600'000}, 0);
  for (int i = 0; i < 40; ++i) world.AddBlock({std::string(100'000, 'x')});
  const auto sound = world.Open();
  sound->stream().Send(world.Request(From(Oldest(), Specified(19))));
  world.Settle();
  const auto stalled = OpenStalled(world, 30);
  sound->stream().Send(world.Request(From(Specified(20), Newest())));
  world.world.scheduler().RunFor(1s);
  EXPECT_EQ(sound->heard().size(), 42U);
  EXPECT_EQ(world.Refused("stalled", "stream"), 0U);
}

// Ten readers of one buffer are no reason to stop.
TEST(DeliverStreams, WhatIsSharedCountsOnce) {
  SendBudget budget(100);
  const base::Bytes response(std::string(60, 'x'));
  for (int i = 0; i < 10; ++i) budget.Add(response);
  EXPECT_FALSE(budget.full());
  const base::Bytes other(std::string(60, 'x'));
  budget.Add(other);
  EXPECT_TRUE(budget.full());
  for (int i = 0; i < 9; ++i) budget.Remove(response);
  EXPECT_TRUE(budget.full());
  budget.Remove(response);
  EXPECT_FALSE(budget.full());
}

}  // namespace
}  // namespace grapevine::delivery
