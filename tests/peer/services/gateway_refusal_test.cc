// The gateway gives a client no answer that undoes an endorser's refusal of a query.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/grpc_methods.h"
#include "services/endorse_world.h"
#include "services/gateway/prepared_transaction.h"
#include "testnet/results.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using endorsement::QueryRefusal;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Returns the payload of a transaction that has used a collection.
std::string PrivatePayload(bool writes = false) {
  testnet::Results results;
  results["_lifecycle"].reads["namespaces/fields/basic/Collections"] = std::nullopt;
  if (writes) results["basic"].writes["key"] = "value";
  return GivenAnswers::PayloadOf(testnet::Encode(results));
}

// Any one organisation's endorsement is enough. Other peers run Fabric, unless AddGrapevine adds them.
struct RefusalWorld : EndorseWorld {
  RefusalWorld() { DefineChaincode(chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"})); }

  OtherEndorser& AddGrapevine(std::size_t organization, std::size_t index) {
    OtherEndorser& added = AddEndorser(organization, index);
    members.members.back().chaincodes.push_back(LifecycleOfNode());
    return added;
  }
  void UseCollection(bool writes = false) {
    own.answers.payload = PrivatePayload(writes);
    for (const auto& other : others) other->answers.payload = own.answers.payload;
  }
  void LackChaincodeHere() { members.members[0].chaincodes = {LifecycleOfNode()}; }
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
  OtherEndorser& sibling = world.AddGrapevine(0, 1);
  world.own.answers.Refuse(QueryRefusal::kShortHistory);
  EXPECT_EQ(world.Evaluate(), "result of peer1.org1");
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  sibling.answers.Refuse(QueryRefusal::kShortHistory);
  world.ExpectFailure(StatusCode::kFailedPrecondition, "refused by own");
  EXPECT_THAT(other.answers.asked, IsEmpty());
}

TEST(GatewayRefusal, AShortHistoryGoesOnlyToAFabricSiblingThatSaysItHasAllBlocks) {
  for (const bool is_ahead : {false, true}) {
    RefusalWorld world;
    OtherEndorser& sibling = world.AddEndorser(0, 1);
    if (is_ahead) ++world.members.members.back().height;
    world.own.answers.Refuse(QueryRefusal::kShortHistory);
    world.ExpectFailure(StatusCode::kFailedPrecondition, "refused by own");
    sibling.height = world.chain.height();
    sibling.is_from_snapshot = true;
    world.ExpectFailure(StatusCode::kFailedPrecondition, "refused by own");
    EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org1MSP"}))->code(), StatusCode::kFailedPrecondition);
    EXPECT_THAT(sibling.answers.asked, IsEmpty());
    sibling.is_from_snapshot = false;
    EXPECT_EQ(world.Evaluate(), "result of peer1.org1");
    EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  }
}

TEST(GatewayRefusal, AFabricPeerFromASnapshotConfirmsAWholeHistory) {
  RefusalWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"}, 2));
  world.AddEndorser(0, 1).height = world.chain.height();
  world.AddEndorser(1, 0).is_from_snapshot = true;
  world.own.answers.Refuse(QueryRefusal::kShortHistory);
  EXPECT_THAT(world.Endorse(), ::testing::UnorderedElementsAre("peer1.org1", "peer0.org2"));
}

TEST(GatewayRefusal, AQueryOverTheLimitGoesToNoFabricSiblingThatIsAhead) {
  RefusalWorld world;
  const OtherEndorser& sibling = world.AddEndorser(0, 1);
  ++world.members.members.back().height;
  world.own.answers.Refuse(QueryRefusal::kOverLimit);
  world.ExpectFailure(StatusCode::kFailedPrecondition, "refused by own");
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org1MSP"}))->code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(sibling.answers.asked, IsEmpty());
}

TEST(GatewayRefusal, AFabricSiblingThatIsAheadEndorsesButDoesNotEvaluate) {
  RefusalWorld world;
  world.AddEndorser(0, 1);
  ++world.members.members.back().height;
  EXPECT_EQ(world.Evaluate(), "result of own");
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  world.own.answers.status = 500;
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1")) << "the chaincode's error may come from the older state";
}

TEST(GatewayRefusal, AFabricSiblingAnswersOnlyPublicCallsForAPeerThatIsBehind) {
  RefusalWorld world;
  world.chain.SetStanding(std::nullopt, /*is_serving=*/false);
  OtherEndorser& sibling = world.AddEndorser(0, 1);
  ++world.members.members.back().height;
  EXPECT_EQ(world.Evaluate(), "result of peer1.org1");
  EXPECT_THAT(world.own.answers.asked, IsEmpty());
  world.UseCollection(/*writes=*/true);
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  world.UseCollection();
  EXPECT_EQ(world.Evaluate(), "result of own");
  EXPECT_EQ(world.Evaluate({"Org1MSP"}), "result of own");
  EXPECT_THAT(world.Endorse(), ElementsAre("own"));
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org1MSP"})), ElementsAre("own"));
  sibling.answers.status = 500;
  EXPECT_EQ(world.Evaluate(), "result of own") << "a chaincode may report a missing row as its error";
}

TEST(GatewayRefusal, ARefusedPrivateQueryGoesToNoFabricSibling) {
  RefusalWorld world;
  const OtherEndorser& sibling = world.AddEndorser(0, 1);
  world.UseCollection();
  world.own.answers.status = 500;
  world.own.answers.message = std::string(endorsement::kRefusedQuery) + "collection 'prices'";
  world.ExpectFailure(StatusCode::kUnavailable, "collection 'prices'");
  EXPECT_THAT(sibling.answers.asked, IsEmpty());
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org1MSP"}))->code(), StatusCode::kUnavailable);
}

TEST(GatewayRefusal, AFabricSiblingsPrivateAnswerPassesIfNoGrapevinePeerRunsTheChaincode) {
  RefusalWorld world;
  world.LackChaincodeHere();
  world.AddEndorser(1, 0);
  OtherEndorser& sibling = world.AddEndorser(0, 1);
  world.UseCollection();
  EXPECT_EQ(world.Evaluate(), "result of peer1.org1");
  sibling.answers.failure = {.code = StatusCode::kUnknown, .message = "access denied", .details = {}};
  EXPECT_EQ(world.Ask("Evaluate", world.EndorseRequest())->code(), StatusCode::kFailedPrecondition);
}

TEST(GatewayRefusal, AnotherOrganisationsPrivateAnswerPassesOnlyIfTheClientNamesIt) {
  RefusalWorld world;
  world.LackChaincodeHere();
  const OtherEndorser& first = world.AddGrapevine(1, 0);
  const OtherEndorser& second = world.AddGrapevine(1, 1);
  EXPECT_THAT(world.Evaluate(), HasSubstr("result of peer"));
  world.UseCollection();
  world.ExpectFailure(StatusCode::kUnavailable, "name a member of the collection");
  EXPECT_EQ(first.answers.asked.size() + second.answers.asked.size(), 3U) << "each call asks one peer";
  EXPECT_THAT(world.Evaluate({"Org2MSP"}), HasSubstr("result of peer"));
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org2MSP"})), ::testing::SizeIs(1));

  const FabricPeer& bare = world.AddFabricPeer("bare", 9);
  world.members.members.back().chaincodes.clear();
  EXPECT_THAT(world.Evaluate(), HasSubstr("name a member of the collection"));
  EXPECT_THAT(bare.asked, IsEmpty()) << "its gateway would ask the other organisation";
}

TEST(GatewayRefusal, AFabricSiblingsGatewayGivesNoPrivateEndorsementOfAnotherOrganisation) {
  RefusalWorld world;
  world.LackChaincodeHere();
  std::string payload = PrivatePayload();
  world.AddFabricPeer("fabric", world.chain.height()).answer = [&](std::unique_ptr<base::UnaryCall> call) {
    call->Respond({.status = {}, .response = base::Bytes(PrepareResponse({}, payload, {}))});
  };
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kOk) << "the sibling runs the chaincode";
  world.members.members.back().chaincodes.clear();
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest())->end().value().message, HasSubstr("name a member"));
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org2MSP"}))->code(), StatusCode::kOk);
  payload = PrivatePayload(/*writes=*/true);
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kOk);
}

TEST(GatewayRefusal, AGrapevineSiblingEndorsesWhereThisPeerLacksTheChaincode) {
  RefusalWorld world;
  world.LackChaincodeHere();
  const FabricPeer& fabric = world.AddFabricPeer("fabric", world.chain.height() - 1);
  world.AddGrapevine(0, 1);
  world.UseCollection();
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  EXPECT_THAT(fabric.asked, IsEmpty());
}

TEST(GatewayRefusal, OtherOrganisationsConfirmAPrivateAnswerForThePolicy) {
  RefusalWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"}, 2));
  world.AddEndorser(1, 0);
  world.UseCollection();
  EXPECT_THAT(world.Endorse(), ::testing::UnorderedElementsAre("own", "peer0.org2"));
}

TEST(GatewayRefusal, ANewLedgerAsksOnlyASiblingThatHasTheChainsFirstEnd) {
  RefusalWorld world;
  OtherEndorser& sibling = world.AddEndorser(0, 1);
  sibling.height = world.members.members.back().height = world.chain.height() + 5;
  world.chain.SetStanding(committer::FirstCatchUp{.end = world.chain.height() + 9}, /*is_serving=*/false);
  world.own.answers.failure = {.code = StatusCode::kUnavailable, .message = "it has 2 of 11 blocks", .details = {}};
  const auto refused = world.CallFor(std::chrono::seconds(5), "Evaluate", world.EndorseRequest());
  EXPECT_EQ(refused->code(), StatusCode::kUnavailable);
  EXPECT_EQ(refused->end().value().message, "it has 2 of 11 blocks");
  EXPECT_THAT(sibling.answers.asked, IsEmpty());
  sibling.height = world.chain.height() + 9;
  world.chain.SetStanding(committer::FirstCatchUp(), /*is_serving=*/false);
  const auto early = world.CallFor(std::chrono::seconds(1), "Evaluate", world.EndorseRequest());
  EXPECT_THAT(sibling.answers.asked, IsEmpty()) << "the end is not known yet";
  world.chain.SetStanding(committer::FirstCatchUp{.end = world.chain.height() + 9}, /*is_serving=*/false);
  world.Settle();
  EXPECT_EQ(early->code(), StatusCode::kOk);
}

TEST(GatewayRefusal, ANewLedgerPassesAnEndorsementOnOnce) {
  RefusalWorld world;
  world.chain.SetStanding(committer::FirstCatchUp{.end = world.chain.height() + 9}, /*is_serving=*/false);
  world.own.answers.failure = {.code = StatusCode::kUnavailable, .message = "it has 2 of 11 blocks", .details = {}};
  world.ExpectFailure(StatusCode::kUnavailable, "it has 2 of 11 blocks");

  FabricPeer& sibling = world.AddFabricPeer("sibling", world.chain.height() + 9);
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  base::Metadata headers;
  sibling.answer = [&](std::unique_ptr<base::UnaryCall> call) {
    headers = call->metadata();
    call->Respond({.status = {}, .response = base::Bytes("endorsed")});
  };
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest())->messages(), ElementsAre("endorsed"));
  const ClientCall returned(world.connection->Open(methods::kEndorse, {.metadata = headers}),
                            base::Bytes(world.EndorseRequest()), 1);
  world.Settle();
  EXPECT_EQ(returned.code(), StatusCode::kUnavailable);
  EXPECT_THAT(sibling.asked, ElementsAre("Endorse"));
  sibling.host.Crash(simulation::CrashKind::kProcess);
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kUnavailable);
}

}  // namespace
}  // namespace grapevine::services
