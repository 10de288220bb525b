// What a gateway remembers of a channel and its peers, and for how long that is true.
#include <gtest/gtest.h>

#include "services/discovery/member_identities.h"
#include "services/event_world.h"
#include "services/gateway/channel_members.h"
#include "services/gateway/peer_progress.h"
#include "services/gateway/settled_height.h"

namespace grapevine::services {
namespace {

Member PeerAt(const std::string& endpoint, std::uint64_t height) {
  return {.organization = "Org1MSP",
          .identity = base::Bytes("identity of " + endpoint),
          .endpoint = endpoint,
          .external_endpoint = {},
          .height = height};
}

TEST(PeerProgress, WhatAPeerHasAnsweredCountsUntilAClientKnowsMore) {
  PeerProgress progress;
  const Member peer = PeerAt("a:1", 5);
  EXPECT_FALSE(progress.IsBehind(peer)) << "nobody has been told of anything";
  progress.Told("first", {.block = 9});
  EXPECT_TRUE(progress.IsBehind(peer));
  progress.Confirmed("a:1", 10);
  EXPECT_FALSE(progress.IsBehind(peer));
  EXPECT_TRUE(progress.IsBehind(PeerAt("b:1", 9)));
  progress.Told("earlier", {.block = 3});
  EXPECT_EQ(progress.transaction(), "first");
  EXPECT_FALSE(progress.IsBehind(peer));
  progress.Told("second", {.block = 10});
  EXPECT_TRUE(progress.IsBehind(peer));
  EXPECT_EQ(progress.transaction(), "second");
}

TEST(RecentMembers, TenTimesTheMembersCostNoMoreRankingInASecondOfCalls) {
  simulation::World world(1);
  base::Executor& executor = world.AddHost("peer").executor();
  for (const std::size_t size : {50U, 500U}) {
    RecentMembers recent;
    std::size_t ranked = 0;
    const auto list = [&] { return MemberList{.self = {}, .others = std::vector<Member>(size)}; };
    const auto rank = [&](const std::shared_ptr<const MemberList>& members) {
      ranked += members->others.size();
      return ChannelPeers{.list = members};
    };
    for (int call = 0; call < 1000; ++call) {
      recent.Get(executor, "basic", list, rank);
      world.scheduler().RunFor(1ms);
    }
    EXPECT_EQ(ranked, 10'000U) << size;
  }
}

TEST(SettledHeight, IsThatOfAWhileAgo) {
  EventWorld world;  // four blocks
  SettledHeight settled(world.peer.executor(), world.chain);
  world.AddBlock();
  EXPECT_EQ(settled.Get(), 4U);
  world.world.scheduler().RunFor(11s);
  EXPECT_EQ(settled.Get(), 4U);
  world.AddBlock();
  world.world.scheduler().RunFor(11s);
  EXPECT_EQ(settled.Get(), 5U) << "the first look is ten seconds old";
}

// Nobody asks at night; in the morning all peers have the blocks of the night.
TEST(SettledHeight, AfterALongSilenceItIsThePresentOne) {
  EventWorld world;
  SettledHeight settled(world.peer.executor(), world.chain);
  world.AddBlock();
  world.AddBlock();
  world.world.scheduler().RunFor(8h);
  EXPECT_EQ(settled.Get(), 6U);
}

// The same identity may be another's, or nobody's, under the next configuration.
TEST(MemberIdentities, AreThoseOfOneConfiguration) {
  EventWorld world;
  const msp::ChannelConfigPtr before = world.chain.config();
  const msp::IdentityPtr identity = before->msp_manager().Deserialize(world.user.SerializedIdentity()).value();
  MemberIdentities identities;
  identities.Remember({{.member = PeerAt("a:1", 1), .identity = identity}, {.member = PeerAt("b:1", 1)}}, before);
  const auto is_known = [&](const std::string& endpoint) {
    return identities.Recognize({PeerAt(endpoint, 7)}, world.chain.config())[0].identity != nullptr;
  };
  EXPECT_TRUE(is_known("a:1"));
  EXPECT_FALSE(is_known("b:1"));
  world.AddBlock();
  EXPECT_TRUE(is_known("a:1"));
  world.Configure({"Orderer"}, "BatchSize", testnet::BatchSizeValue(20));
  ASSERT_NE(world.chain.config(), before);
  EXPECT_FALSE(is_known("a:1"));
}

}  // namespace
}  // namespace grapevine::services
