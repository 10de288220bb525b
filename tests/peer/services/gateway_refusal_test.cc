// The gateway gives a client no answer that undoes an endorser's refusal of a query.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/endorse_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using endorsement::QueryRefusal;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Any one organisation's endorsement is enough. Other peers run Fabric, unless AddGrapevine adds them.
struct RefusalWorld : EndorseWorld {
  RefusalWorld() { DefineChaincode(chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"})); }

  OtherEndorser& AddGrapevine(std::size_t organization, std::size_t index) {
    OtherEndorser& added = AddEndorser(organization, index);
    members.members.back().chaincodes.push_back(LifecycleOfNode());
    return added;
  }
  // Returns the result, or the message of the failure.
  std::string Evaluate(const std::vector<std::string>& organizations = {}) {
    const auto call = Ask("Evaluate", EndorseRequest(organizations));
    if (call->messages().empty()) return call->end().value().message;
    return call->Parsed<::gateway::EvaluateResponse>().result().payload();
  }
  void ExpectFailure(StatusCode code, const std::string& message) {
    for (const char* method : {"Evaluate", "Endorse"}) {
      const auto call = Ask(method, EndorseRequest());
      ASSERT_EQ(call->code(), code) << method;
      EXPECT_THAT(call->end().value().message, HasSubstr(message)) << method;
    }
  }
};

TEST(GatewayRefusal, AQueryOverTheLimitGoesToNoOtherPeer) {
  RefusalWorld world;
  const OtherEndorser& sibling = world.AddEndorser(0, 1);
  const OtherEndorser& other = world.AddEndorser(1, 0);
  world.own.answers.Refuse(QueryRefusal::kOverLimit);
  world.ExpectFailure(StatusCode::kFailedPrecondition, "refused by own");
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org1MSP"}))->code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(sibling.answers.asked, IsEmpty());
  EXPECT_THAT(other.answers.asked, IsEmpty());
}

TEST(GatewayRefusal, ALowerLimitElsewhereFailsNoTransactionThatGrapevineHasEndorsed) {
  RefusalWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"}, 2));
  world.AddEndorser(1, 0);
  world.AddGrapevine(1, 1).answers.Refuse(QueryRefusal::kOverLimit);
  ++world.members.members.back().height;
  EXPECT_THAT(world.Endorse(), ::testing::UnorderedElementsAre("own", "peer0.org2"));
  EXPECT_THAT(world.others.back()->answers.asked, ::testing::SizeIs(1));
}

TEST(GatewayRefusal, AShortHistoryGoesToASiblingButToNoOtherOrganisation) {
  RefusalWorld world;
  const OtherEndorser& other = world.AddEndorser(1, 0);
  OtherEndorser& sibling = world.AddEndorser(0, 1);
  world.own.answers.Refuse(QueryRefusal::kShortHistory);
  EXPECT_EQ(world.Evaluate(), "result of peer1.org1");
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  sibling.answers.Refuse(QueryRefusal::kShortHistory);
  world.ExpectFailure(StatusCode::kFailedPrecondition, "refused by own");
  EXPECT_THAT(other.answers.asked, IsEmpty());
}

}  // namespace
}  // namespace grapevine::services
