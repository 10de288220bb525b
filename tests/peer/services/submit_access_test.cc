// Who may submit through the gateway.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "services/endorse_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class SubmitAccess : public ::testing::Test {
 protected:
  // Returns the message with which the request is denied.
  std::string DenialOf(const std::string& request) {
    const auto call = world_.Ask("Submit", request);
    EXPECT_EQ(call->code(), StatusCode::kPermissionDenied);
    return call->end().value().message;
  }
  // Returns the user's request after `change`.
  template <typename Change>
  std::string Changed(Change change) {
    ::gateway::SubmitRequest request;
    request.ParseFromString(world_.SubmitRequest());
    change(request);
    return request.SerializeAsString();
  }

  EndorseWorld world_;
  GivenOrderer& orderer_ = world_.AddOrderer();
  FabricPeer& sibling_ = world_.AddFabricPeer("fabric", 4);
};

TEST_F(SubmitAccess, OnlyAWritersEnvelopeLeavesThePeer) {
  EXPECT_THAT(DenialOf(world_.SubmitRequest(world_.network.peer(0, 1))),
              HasSubstr("gateway/Submit needs /Channel/Application/Writers"));
  EXPECT_THAT(DenialOf(Changed([&](auto& request) {
                request.mutable_prepared_transaction()->set_signature(world_.user.key.Sign("other"));
              })),
              HasSubstr("gateway/Submit needs"));
  EXPECT_THAT(DenialOf(Changed([](auto& request) { request.mutable_prepared_transaction()->set_payload("\xff"); })),
              HasSubstr("gateway/Submit needs"));
  EXPECT_THAT(DenialOf(world_.SubmitRequest(world_.user, "id", "other")), HasSubstr("no envelope of another channel"));
  EXPECT_THAT(DenialOf(Changed([](auto& request) { request.set_channel_id("other"); })), HasSubstr("is not served"));
  EXPECT_THAT(orderer_.envelopes, IsEmpty());
  EXPECT_THAT(sibling_.asked, IsEmpty());
}

TEST_F(SubmitAccess, TheChannelsAclAppliesAtOnceToAKnownClient) {
  EXPECT_EQ(world_.Ask("Submit", world_.SubmitRequest())->code(), StatusCode::kOk);
  world_.Restrict("gateway/Submit");
  EXPECT_THAT(DenialOf(world_.SubmitRequest()), HasSubstr("gateway/Submit needs /Channel/Application/Org1MSP/Admins"));
  const testnet::Member& admin = world_.network.organizations()[0].admin();
  EXPECT_EQ(world_.Ask("Submit", world_.SubmitRequest(admin))->code(), StatusCode::kOk);
  EXPECT_EQ(orderer_.envelopes.size(), 2U);
}

TEST_F(SubmitAccess, ExpiryIsLeftToTheOrderer) {
  world_.peer.SetWallOffset(2 * world_.network.config().lifetime);
  EXPECT_EQ(world_.Ask("Submit", world_.SubmitRequest())->code(), StatusCode::kOk);
  EXPECT_EQ(orderer_.envelopes.size(), 1U);
}

TEST_F(SubmitAccess, ASiblingsDenialDoesNotHideThatAnOrdererMayHaveTheEnvelope) {
  orderer_.status = common::SERVICE_UNAVAILABLE;
  sibling_.answer = Failing({.code = StatusCode::kPermissionDenied, .message = "no", .details = {}});
  EXPECT_EQ(world_.Ask("Submit", world_.SubmitRequest())->code(), StatusCode::kUnavailable);
  EXPECT_EQ(sibling_.asked.size(), 1U);
}

}  // namespace
}  // namespace grapevine::services
