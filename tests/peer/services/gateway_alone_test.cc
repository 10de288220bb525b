// A node as the only peer of its organisation, and among other nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/refused_query.h"
#include "services/endorse_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string ResultOf(const ClientCall& call) {
  return call.messages().empty() ? "" : call.Parsed<::gateway::EvaluateResponse>().result().payload();
}

TEST(GatewayAlone, EverythingThatAnApplicationNeeds) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  const GivenOrderer& orderer = world.AddOrderer();
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of own");
  const auto endorsed = world.Ask("Endorse", world.EndorseRequest());
  const common::Envelope transaction = endorsed->Parsed<::gateway::EndorseResponse>().prepared_transaction();
  ::gateway::SubmitRequest request;
  request.set_channel_id("mychannel");
  *request.mutable_prepared_transaction() = transaction;
  request.mutable_prepared_transaction()->set_signature(world.user.key.Sign(transaction.payload()));
  EXPECT_EQ(world.Ask("Submit", request.SerializeAsString())->code(), StatusCode::kOk);
  ASSERT_EQ(orderer.envelopes.size(), 1U);
  common::Envelope ordered;
  ASSERT_TRUE(ordered.ParseFromString(orderer.envelopes[0]));
  EXPECT_EQ(ordered.payload(), transaction.payload());
  EXPECT_EQ(ordered.signature(), request.prepared_transaction().signature());
  const auto events = world.Call("ChaincodeEvents", world.EventsRequest());
  const auto status = world.Call("CommitStatus", world.StatusRequest("t"));
  world.Settle();
  world.AddTransactions({{.id = "t", .event = "payload"}});
  world.Settle();
  EXPECT_EQ(status->Parsed<::gateway::CommitStatusResponse>().block_number(), 4U);
  EXPECT_EQ(events->Parsed<::gateway::ChaincodeEventsResponse>().events_size(), 1);
}

TEST(GatewayAlone, WhatTheOrderingServiceSays) {
  EndorseWorld world;
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->end()->message,
            "no orderers could successfully process transaction");
  GivenOrderer& orderer = world.AddOrderer();
  orderer.status = common::BAD_REQUEST;
  orderer.info = "no good";
  const auto refused = world.Ask("Submit", world.SubmitRequest());
  EXPECT_EQ(refused->code(), StatusCode::kAborted);
  EXPECT_EQ(refused->end()->message, "received unsuccessful response from orderer: status=BAD_REQUEST, info=no good");
  orderer.status = common::SERVICE_UNAVAILABLE;
  const auto failed = world.Ask("Submit", world.SubmitRequest());
  EXPECT_EQ(failed->code(), StatusCode::kUnavailable);
  EXPECT_THAT(failed->end()->details, HasSubstr("orderer:7051: status 503, no good"));
}

TEST(GatewayAlone, AnOrdererThatHeldTheEnvelopeForAStoppedLeaderIsAskedOnceMore) {
  for (const auto later : {common::SUCCESS, common::SERVICE_UNAVAILABLE}) {
    EndorseWorld world;
    GivenOrderer& orderer = world.AddOrderer();
    orderer.status = common::SERVICE_UNAVAILABLE;
    orderer.delay = std::chrono::seconds(7);
    const auto call = world.Call("Submit", world.SubmitRequest());
    world.world.scheduler().RunFor(std::chrono::seconds(8));
    orderer.status = later;
    world.world.scheduler().RunFor(std::chrono::seconds(30));
    EXPECT_EQ(call->code(), later == common::SUCCESS ? StatusCode::kOk : StatusCode::kUnavailable);
    EXPECT_EQ(orderer.envelopes.size(), 2U);
  }
}

TEST(GatewayAlone, AnOrdererHasTheBroadcastTimeoutToAnswer) {
  const auto submit = [](std::chrono::seconds timeout) {
    EndorseWorld world({.broadcast_timeout = timeout});
    world.AddOrderer().delay = std::chrono::seconds(15);
    const auto call = world.Call("Submit", world.SubmitRequest());
    world.world.scheduler().RunFor(std::chrono::seconds(20));
    return call->code();
  };
  EXPECT_EQ(submit(std::chrono::seconds(16)), StatusCode::kOk);
  EXPECT_EQ(submit(std::chrono::seconds(14)), StatusCode::kUnavailable);
}

TEST(GatewayAlone, ACommittedTransactionOfAWriterIsNotOrderedAgain) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  world.AddTransactions({{.id = "valid"}, {.id = "invalid", .code = 11}});
  const auto submit = [&](const std::string& id, const testnet::Member& signer) {
    return world.Ask("Submit", world.SubmitRequest(signer, id))->code();
  };
  EXPECT_EQ(submit("valid", world.user), StatusCode::kOk);
  EXPECT_EQ(submit("invalid", world.user), StatusCode::kOk);
  EXPECT_THAT(orderer.envelopes, IsEmpty());

  orderer.status = common::FORBIDDEN;
  EXPECT_EQ(submit("new", world.user), StatusCode::kAborted);
  EXPECT_EQ(submit("valid", world.network.peer(0, 1)), StatusCode::kPermissionDenied) << "a peer is no writer";
  EXPECT_EQ(orderer.envelopes.size(), 1U);
}

// A Fabric peer reaches the ordering service, this one does not: one client waits for it, the next ones do not.
TEST(GatewayAlone, TransactionsThatAnotherPeerSubmits) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  orderer.is_silent = true;
  FabricPeer& fabric = world.AddFabricPeer("fabric", 4);
  const auto first = world.Call("Submit", world.SubmitRequest());
  world.world.scheduler().RunFor(std::chrono::seconds(33));
  EXPECT_THAT(first->messages(), ElementsAre("answer of fabric"));
  EXPECT_THAT(world.Ask("Submit", world.SubmitRequest())->messages(), ElementsAre("answer of fabric"));
  EXPECT_EQ(orderer.envelopes.size(), 1U);
  orderer.is_silent = false;
  fabric.answer = Failing({.code = StatusCode::kUnavailable, .message = "no orderers", .details = {}});
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kOk);
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kOk);
  EXPECT_EQ(fabric.asked.size(), 3U) << "it is reached again";
}

TEST(GatewayAlone, TheDetourThroughASiblingEndsWhenAnOrdererIsBack) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  const FabricPeer& fabric = world.AddFabricPeer("fabric", 4);
  const auto submit = [&] {
    const auto call = world.Call("Submit", world.SubmitRequest());
    world.world.scheduler().RunFor(std::chrono::seconds(15));
    EXPECT_EQ(call->code(), StatusCode::kOk);
  };
  orderer.host().SetListening(false);
  for (int i = 0; i < 3; ++i) submit();
  orderer.host().SetListening(true);
  for (int i = 0; i < 3; ++i) submit();
  EXPECT_EQ(fabric.asked.size(), 4U);
  EXPECT_EQ(orderer.envelopes.size(), 2U);
}

// Returns how often the Fabric peer is asked while 300 kB go to the orderer at this rate.
std::size_t DetoursOfAnUpload(std::uint64_t rate) {
  EndorseWorld world;
  world.world.network().SetLink(world.peer, world.AddOrderer().host(), {.bytes_per_second = rate});
  const FabricPeer& fabric = world.AddFabricPeer("fabric", 4);
  const auto call = world.Call("Submit", world.SubmitRequest(300'000));
  world.world.scheduler().RunFor(std::chrono::seconds(20));
  EXPECT_EQ(call->code(), StatusCode::kOk);
  return fabric.asked.size();
}

TEST(GatewayAlone, AnUploadThatAdvancesIsNeitherCutNorRepeated) { EXPECT_EQ(DetoursOfAnUpload(25'000), 0U); }

TEST(GatewayAlone, AnOrdererThatReadsTooSlowlyIsNotWaitedFor) { EXPECT_EQ(DetoursOfAnUpload(1000), 1U); }

TEST(GatewayAlone, AnEnvelopeThatAnOrdererHasIsNotSubmittedAgain) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  orderer.delay = std::chrono::seconds(4);
  FabricPeer& fabric = world.AddFabricPeer("fabric", 4);
  fabric.answer = Failing({.code = StatusCode::kUnavailable, .message = "no orderers", .details = {}});
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kOk);
  EXPECT_EQ(fabric.asked.size(), 0U);
  orderer.status = common::SERVICE_UNAVAILABLE;
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kUnavailable);
  EXPECT_EQ(orderer.envelopes.size(), 2U);
}

TEST(GatewayAlone, EvaluateAsksOthersIfThisPeerCannotAnswer) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  world.own.answers.status = 404;
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kUnknown) << "the chaincode says so";
  EXPECT_THAT(other.answers.asked, IsEmpty());
  world.own.answers.status = 500;
  world.own.answers.payload.clear();
  world.own.answers.message = "the chaincode has ended";
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of peer0.org2");
  // Whoever has transient data lets nobody else see it.
  const auto secret = world.Ask("Evaluate", world.EndorseRequest({}, "password"));
  EXPECT_EQ(secret->code(), StatusCode::kAborted);
  EXPECT_EQ(secret->end()->message, "failed to evaluate transaction, see attached details for more info");
  EXPECT_THAT(secret->end()->details, HasSubstr("the chaincode has ended"));
  EXPECT_EQ(other.answers.asked.size(), 1U);
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.EndorseRequest({"Org2MSP"}, "password"))), "result of peer0.org2");
}

TEST(GatewayAlone, EvaluateAsksTheOrganisationThatTheClientNames) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.EndorseRequest({"Org2MSP"}))), "result of peer0.org2");
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.EndorseRequest({"Org1MSP", "Org2MSP"}))), "result of own");
  EXPECT_EQ(world.Ask("Evaluate", world.EndorseRequest({"Org3MSP"}))->code(), StatusCode::kFailedPrecondition);
}

TEST(GatewayAlone, HeightsChooseTheEvaluatorOnlyWithinTheOrganisation) {
  EndorseWorld world;
  const OtherEndorser& other = world.AddEndorser(1, 0);
  world.members.members.back().height += 9;
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of own");
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.EndorseRequest({"Org2MSP", "Org1MSP"}))), "result of own");
  OtherEndorser& sibling = world.AddEndorser(0, 1);
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  ++world.members.members.back().height;
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of peer1.org1");
  sibling.answers.LackChaincode();
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of own");
  EXPECT_THAT(other.answers.asked, IsEmpty());
  world.own.answers.LackChaincode();
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of peer0.org2");
}

TEST(GatewayAlone, AnUnreachableSiblingThatIsAheadDoesNotDelayTheNextEvaluation) {
  EndorseWorld world;
  world.AddEndorser(0, 1).host.Crash(simulation::CrashKind::kMachine);
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  ++world.members.members.back().height;
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of own");
  const auto call = world.Call("Evaluate", world.ProposalRequest());
  world.world.scheduler().RunFor(100ms);
  ASSERT_TRUE(call->end());
  EXPECT_EQ(ResultOf(*call), "result of own");
}

// A peer outside a collection would answer a range over it with no rows.
TEST(GatewayAlone, AnEvaluationThatThisPeerRefusesStaysInTheOrganisation) {
  EndorseWorld world;
  const OtherEndorser& other = world.AddEndorser(1, 0);
  world.own.answers.LackChaincode();
  world.own.answers.message = "error sending: timeout expired while executing transaction";
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kAborted);
  world.own.answers.failure = {.code = StatusCode::kUnavailable, .message = "it is being rebuilt", .details = {}};
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kUnavailable);
  EXPECT_THAT(other.answers.asked, IsEmpty());
  const FabricPeer& fabric = world.AddFabricPeer("fabric", 9);
  world.members.members.back().chaincodes.clear();
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kUnavailable);
  EXPECT_THAT(fabric.asked, IsEmpty()) << "without the chaincode it would ask another organisation";
  const OtherEndorser able(world.AddFabricPeer("able", world.chain.height()).host);
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of able");
}

TEST(GatewayAlone, ASiblingsRefusalKeepsAnEvaluationInTheOrganisationIfItConcernsPrivateData) {
  EndorseWorld world;
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  world.AddEndorser(1, 0);
  OtherEndorser& sibling = world.AddEndorser(0, 1);
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  sibling.answers.failure = {.code = StatusCode::kUnavailable, .message = "private data is late", .details = {}};
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kUnavailable);
  sibling.answers.failure.message = "the peer stops";
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of peer0.org2");
}

void RefuseQueries(GivenAnswers& answers) {
  answers.status = 500;
  answers.message = std::string(endorsement::kRefusedQuery) + "collection 'prices'";
}

TEST(GatewayAlone, ARefusedQueryGoesToASiblingAndOtherwiseGetsUnavailable) {
  for (const bool is_executed_here : {true, false}) {
    EndorseWorld world;
    DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP"}));
    if (!is_executed_here) world.members.members[0].chaincodes = {LifecycleOfNode()};
    RefuseQueries(world.own.answers);
    const OtherEndorser& stranger = world.AddEndorser(1, 0);
    OtherEndorser& sibling = world.AddEndorser(0, 1);
    world.members.members.back().chaincodes.push_back(LifecycleOfNode());
    EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of peer1.org1");
    EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
    RefuseQueries(sibling.answers);
    for (const char* method : {"Evaluate", "Endorse"}) {
      const auto call = world.Ask(method, world.ProposalRequest());
      EXPECT_EQ(call->code(), StatusCode::kUnavailable) << method;
      EXPECT_EQ(call->end()->message, sibling.answers.message) << method;
    }
    EXPECT_THAT(stranger.answers.asked, IsEmpty());
  }
}

TEST(GatewayAlone, AnotherOrganisationsRefusedQueryDoesNotGoToAThirdOne) {
  EndorseWorld world;
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  const OtherEndorser& stranger = world.AddEndorser(1, 0);
  world.members.members.back().organization = "Org3MSP";
  RefuseQueries(world.AddEndorser(1, 1).answers);
  ++world.members.members.back().height;
  for (const char* method : {"Evaluate", "Endorse"}) {
    const auto call = world.Ask(method, world.ProposalRequest());
    EXPECT_EQ(call->code(), StatusCode::kUnavailable) << method;
    EXPECT_THAT(call->end()->details, ::testing::Not(HasSubstr(stranger.host.name()))) << method;
  }
}

TEST(GatewayAlone, NamedOrganisationsAnswerForSystemChaincodes) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  ++world.members.members.back().height;
  for (const char* chaincode : {"qscc", "cscc", "_lifecycle", "lscc", "_state"}) {
    const auto ask = [&](const std::vector<std::string>& organizations) {
      return world.Ask("Evaluate", world.ProposalRequest(chaincode, "mychannel", organizations));
    };
    EXPECT_EQ(ResultOf(*ask({"Org2MSP"})), "result of peer0.org2") << chaincode;
    EXPECT_EQ(ResultOf(*ask({"Org2MSP", "Org1MSP"})), "result of own") << chaincode;
    EXPECT_EQ(ask({"Org3MSP"})->code(), StatusCode::kFailedPrecondition) << chaincode;
  }
}

// Each would pass the call on to the other for ever: a node is asked as an endorser, never by its gateway.
TEST(GatewayAlone, NodesDoNotPassCallsToEachOther) {
  EndorseWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP"}));
  OtherEndorser& node = world.AddEndorser(0, 1);
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  std::vector<std::string> calls;
  std::vector<base::Handle> gateway;
  for (const char* method : {"/gateway.Gateway/Evaluate", "/gateway.Gateway/Endorse", "/gateway.Gateway/Submit"}) {
    gateway.push_back(node.host.server().ServeUnary(
        method, [&calls, method](std::unique_ptr<base::UnaryCall>) { calls.emplace_back(method); }));
  }
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest())), "result of peer1.org1");
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kUnavailable);
  world.members.members.back().chaincodes = {LifecycleOfNode()};
  world.own.answers.LackChaincode();
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kFailedPrecondition);
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(calls, IsEmpty());
}

TEST(GatewayAlone, AfterAStalledUploadASiblingSubmitsForFiveMinutes) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  world.AddFabricPeer("fabric", 4);
  world.world.network().SetLink(world.peer, orderer.host(), {.bytes_per_second = 1000});
  EXPECT_THAT(world.CallFor(7s, "Submit", world.SubmitRequest(100'000))->messages(), ElementsAre("answer of fabric"));
  world.world.network().SetLink(world.peer, orderer.host(), {});
  for (int minute = 0; minute < 5; ++minute) {
    EXPECT_THAT(world.CallFor(1min, "Submit", world.SubmitRequest())->messages(), ElementsAre("answer of fabric"));
  }
  EXPECT_THAT(world.Ask("Submit", world.SubmitRequest())->messages(), ElementsAre(""));
}

TEST(GatewayAlone, AStalledUploadIsRepeatedIfNoSiblingSubmits) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  const base::Status failure{.code = StatusCode::kUnavailable, .message = "no orderers", .details = {}};
  world.AddFabricPeer("fabric", 4).answer = [&](std::unique_ptr<base::UnaryCall> call) {
    world.world.network().SetLink(world.peer, orderer.host(), {});
    Failing(failure)(std::move(call));
  };
  world.world.network().SetLink(world.peer, orderer.host(), {.bytes_per_second = 1000});
  EXPECT_EQ(world.CallFor(20s, "Submit", world.SubmitRequest(7000))->code(), StatusCode::kOk);
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kOk);
  EXPECT_THAT(world.fabric[0]->asked, ElementsAre("Submit")) << "a success ends the detour";
}

TEST(GatewayAlone, AfterAnOrderersFailureASiblingSubmitsForTenSeconds) {
  EndorseWorld world;
  GivenOrderer& orderer = world.AddOrderer();
  const FabricPeer& fabric = world.AddFabricPeer("fabric", 4);
  orderer.status = common::SERVICE_UNAVAILABLE;
  for (const char* answer : {"answer of fabric", "answer of fabric", ""}) {
    EXPECT_THAT(world.CallFor(6s, "Submit", world.SubmitRequest())->messages(), ElementsAre(answer));
    orderer.status = common::SUCCESS;
  }
  world.Ask("Evaluate", world.ProposalRequest("other"));
  world.Ask("CommitStatus", world.StatusRequest("t"));
  EXPECT_THAT(fabric.asked, ElementsAre("Submit", "Submit", "Evaluate")) << "it is no longer asked for statuses";
}

TEST(GatewayAlone, AFabricSiblingGetsNoSystemQueryThatItCannotAnswer) {
  EndorseWorld world;
  const FabricPeer& fabric = world.AddFabricPeer("fabric", 9);
  world.AddEndorser(1, 0);
  EXPECT_EQ(ResultOf(*world.Ask("Evaluate", world.ProposalRequest("qscc", "mychannel", {"Org2MSP"}))),
            "result of peer0.org2");
  world.own.answers.LackChaincode();
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest("_state"))->code(), StatusCode::kAborted);
  EXPECT_THAT(fabric.asked, IsEmpty());
}

TEST(GatewayAlone, APeerThatHasNotAnnouncedItselfStillEndorses) {
  EndorseWorld world;
  world.members.members.clear();
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org1MSP"})), ElementsAre("own"));
}

TEST(GatewayAlone, TheHighestOfSeveralSiblingsThatAreAheadEvaluates) {
  EndorseWorld world;
  world.chain.SetStanding(std::nullopt, /*is_serving=*/false);
  for (const std::uint64_t height : {4U, 5U, 9U, 6U}) {
    world.others.push_back(
        std::make_unique<OtherEndorser>(world.AddFabricPeer("at" + std::to_string(height), height).host));
  }
  const std::string request = world.ProposalRequest();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(ResultOf(*world.Ask("Evaluate", request)), "result of at9");
}

}  // namespace
}  // namespace grapevine::services
