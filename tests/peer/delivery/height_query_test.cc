// Asking orderers for the chain's height, and declared orderers as sources of blocks.
#include "delivery/height_query.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "delivery/deliver_client_world.h"
#include "delivery/orderer_endpoints.h"

namespace grapevine::delivery {
namespace {

base::Result<std::uint64_t> QueryHeight(DeliverClientWorld& world, bool is_byzantine) {
  std::optional<base::Result<std::uint64_t>> answer;
  const HeightQuery query(
      {world.host.environment(), world.dialer, world.crypto, kChannel, world.crypto.own_identity(), 3s},
      BlockSources(world.Sources(), {}), is_byzantine, [&](const auto& height) { answer = height; });
  EXPECT_TRUE(world.RunUntil([&] { return answer.has_value(); }, 10s));
  world.RunFor(1s);  // A finished query may live on.
  return answer.value_or(0);
}

TEST(HeightQueryTest, OneAnswerSufficesAndSilenceIsNone) {
  DeliverClientWorld world;
  world.chain.Order(9, 200);
  world.AddOrderer({.withholds_headers_from = 0});
  const auto silence = QueryHeight(world, false);
  ASSERT_FALSE(silence);
  EXPECT_THAT(silence.error().message, ::testing::HasSubstr("does not answer"));
  world.AddOrderer();
  world.AddOrderer();
  EXPECT_EQ(QueryHeight(world, false).value_or(0), 10U);
  EXPECT_EQ(world.orderers[1]->headers_sent() + world.orderers[2]->headers_sent(), 1U);
}

TEST(HeightQueryTest, AFaultyBftOrdererIsOutvoted) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    DeliverClientWorld world(seed);
    world.chain.Order(9, 200);
    simulation::OrderedChain longer(world.authority, kChannel);
    longer.Order(20, 200);
    world.AddOrderer({.lies = {{9, longer.block(seed % 2 == 0 ? 20 : 1)}}});
    for (int i = 0; i < 3; ++i) world.AddOrderer();
    EXPECT_EQ(QueryHeight(world, true).value_or(0), 10U) << "seed " << seed;
  }
}

TEST(DeclaredOrderers, DeliverWhenTheConfiguredAddressIsOutdated) {
  DeliverClientWorld world;
  world.chain.Order(9, 200);
  world.AddOrderer();
  OrdererSources sources = world.Sources();
  const std::vector<OrdererAddress> present = BlockSources(sources, {});
  sources.organizations["OrdererOrg"].addresses = {"former:7050"};
  world.Start(sources);
  EXPECT_FALSE(world.RunUntil([&] { return world.Complete(); }, 5min));
  sources.declared = present;
  world.client->SetSources(sources);
  EXPECT_TRUE(world.RunUntil([&] { return world.Complete(); }, 5s));
}

TEST(DeclaredOrderers, AddTheirAuthoritiesAndObeyOverrides) {
  OrdererSources sources;
  sources.organizations["OrdererOrg"] = {.addresses = {"a:1"}, .tls_authorities = {"old"}};
  sources.declared = {{"a:1", {"new"}}};
  EXPECT_THAT(BlockSources(sources, {}), ::testing::ElementsAre(OrdererAddress{"a:1", {"old", "new"}}));
  const OrdererAddress relay{"relay:1", {"own"}};
  EXPECT_THAT(BlockSources(sources, {{"a:1", relay}}), ::testing::ElementsAre(relay));
}

}  // namespace
}  // namespace grapevine::delivery
