// How administrators join channels by the system chaincode cscc.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>

#include "services/given_control.h"
#include "services/query_world.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct ChangeWorld : QueryWorld {
  ChangeWorld() {
    channels.Close("mychannel");
    endorser.reset();
    endorser = std::make_unique<ProposalService>(peer.environment(), peer.server(), channels,
                                                 EndorserIdentity{.msp = local->msp,
                                                                  .identity = local->serialized_identity,
                                                                  .crypto = *crypto,
                                                                  .sign = msp::SignerOf(*local)},
                                                 ProposalServiceConfig{}, nullptr, &control);
  }
  // As `peer channel ...` asks.
  static Question Change(std::vector<std::string> arguments) {
    return {.channel = "", .chaincode = "cscc", .arguments = std::move(arguments), .type = common::CONFIG};
  }
  // What the client hears once the peer has done `result`.
  protos::Response AnswerTo(std::vector<std::string> arguments, base::Result<void> result) {
    peer.executor().Post([this, result = std::move(result)]() mutable { Finish(std::move(result)); });
    return Ask(Change(std::move(arguments)), admin).response();
  }
  void Finish(base::Result<void> result) {
    if (control.answer) return std::exchange(control.answer, nullptr)(std::move(result));
    peer.executor().After(1ms, [this, result = std::move(result)]() mutable { Finish(std::move(result)); }).Detach();
  }

  GivenControl control;
  const std::string genesis = blocks.genesis();
};

TEST(ServedChannelChangeTest, AdministratorsJoinByABlock) {
  ChangeWorld world;
  EXPECT_EQ(world.AnswerTo({"JoinChain", world.genesis}, {}).status(), 200);
  EXPECT_EQ(world.control.joined_by, base::Bytes(world.genesis));
  const protos::Response failed =
      world.AnswerTo({"JoinChain", world.genesis}, base::Fail(base::ErrorCode::kIo, "the disk is full"));
  EXPECT_EQ(failed.status(), 500);
  EXPECT_EQ(failed.message(), "the disk is full");
}

TEST(ServedChannelChangeTest, WhatCannotBeJoinedIsRefusedInFabricsWords) {
  ChangeWorld world;
  const auto failure = [&](std::vector<std::string> arguments, const testnet::Member& signer) {
    return world.Ask(ChangeWorld::Change(std::move(arguments)), signer).response().message();
  };
  world.control.channels = {"mychannel", "other"};
  EXPECT_EQ(failure({"JoinChain", world.genesis}, world.admin),
            "cannot create ledger from genesis block: ledger [mychannel] already exists with state [ACTIVE]");
  EXPECT_THAT(failure({"JoinChain", "garbage"}, world.admin), HasSubstr("Failed to reconstruct the genesis block"));
  EXPECT_EQ(failure({"JoinChain"}, world.admin), "Incorrect number of arguments, 1");
  EXPECT_EQ(failure({"JoinChainBySnapshot", ""}, world.admin),
            "Cannot join the channel, no snapshot directory provided");
  for (const std::vector<std::string>& arguments : std::vector<std::vector<std::string>>{
           {"JoinChain", world.genesis}, {"JoinChainBySnapshot", "/tmp/x"}, {"JoinBySnapshotStatus"}}) {
    EXPECT_THAT(failure(arguments, world.user), HasSubstr("access denied for [" + arguments[0]));
    EXPECT_THAT(failure(arguments, world.user), HasSubstr("The identity is not an admin under this MSP [Org1MSP]"));
  }
  EXPECT_TRUE(world.control.joined_by.empty());
  EXPECT_TRUE(world.control.snapshot.empty());
}

TEST(ServedChannelChangeTest, OneSnapshotAtATimeIsJoinedBy) {
  ChangeWorld world;
  const auto status = [&] {
    return world.Ask(ChangeWorld::Change({"JoinBySnapshotStatus"}), world.admin).response().payload();
  };
  EXPECT_EQ(status(), "");
  EXPECT_EQ(world.AnswerTo({"JoinChainBySnapshot", "/snapshots/5"}, {}).status(), 200);
  EXPECT_EQ(status(), wire::FieldWriter().Integer(1, 1).Bytes(2, "/snapshots/5").Take());
  EXPECT_THAT(world.Ask(ChangeWorld::Change({"JoinChainBySnapshot", "/snapshots/6"}), world.admin).response().message(),
              HasSubstr("a ledger is being created from a snapshot at /snapshots/5"));
}

// Also those of which nothing is validated yet, which are asked again later.
TEST(ServedChannelChangeTest, AllChannelsOfThePeerAreListed) {
  ChangeWorld world;
  world.control.channels = {"mychannel", "second"};
  protos::ChannelQueryResponse channels;
  ASSERT_TRUE(channels.ParseFromString(world.Ask(ChangeWorld::Change({"GetChannels"})).response().payload()));
  ASSERT_EQ(channels.channels_size(), 2);
  EXPECT_EQ(channels.channels(1).channel_id(), "second");
  const Question info{.channel = "", .arguments = {"GetChainInfo", "second"}};
  EXPECT_EQ(world.Send(info).status.code, base::StatusCode::kUnavailable);
  world.control.channels = {"mychannel"};
  EXPECT_EQ(world.Ask(info).response().message(), "Invalid chain ID, second");
}

TEST(ServedChannelChangeTest, NothingIsEndorsedWhileLedgersAreIncomplete) {
  ChangeWorld world;
  world.channels.Open("mychannel", world.chain);
  world.control.incomplete = true;
  const Question info{.arguments = {"GetChainInfo", "mychannel"}};
  EXPECT_EQ(world.Send(info).status.message, "endorse requests are blocked while ledgers are being rebuilt");
  world.control.incomplete = false;
  EXPECT_EQ(world.Ask(info).response().status(), 200);
}

TEST(ServedChannelChangeTest, AnAdministratorOfAnotherOrganisationJoinsNothing) {
  ChangeWorld world;
  world.channels.Open("mychannel", world.chain);  // Its members pass the check of the creator.
  const Question join{.chaincode = "cscc", .arguments = {"JoinChain", world.genesis}};
  EXPECT_THAT(world.Ask(join, world.network.organizations()[1].admin()).response().message(),
              HasSubstr("expected MSP ID Org1MSP, received Org2MSP"));
  EXPECT_TRUE(world.control.joined_by.empty());
}

}  // namespace
}  // namespace grapevine::services
