// Endorse where the peer runs the chaincode: who else is asked, and what the client gets to sign.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "msp/msp_config.pb.h"
#include "peer/collection.pb.h"
#include "services/endorse_world.h"
#include "testnet/certificate.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

TEST(GatewayEndorse, ASingleOrganisationNeedsNobodyElse) {
  EndorseWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"}));
  OtherEndorser& colleague = world.AddEndorser(0, 1);
  OtherEndorser& stranger = world.AddEndorser(1, 0);
  EXPECT_THAT(world.Endorse(), ElementsAre("own"));
  EXPECT_THAT(colleague.answers.asked, IsEmpty());
  EXPECT_THAT(stranger.answers.asked, IsEmpty());
}

TEST(GatewayEndorse, ALargeTransactionIsAssembledLikeASmallOne) {
  EndorseWorld world;
  const std::string payload = GivenAnswers::PayloadOf(std::string(200'000, 'x'));
  world.own.answers.payload = payload;
  world.AddEndorser(1, 0).answers.payload = payload;
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  ASSERT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
  EXPECT_TRUE(call->Parsed<::gateway::EndorseResponse>().prepared_transaction().payload().contains(payload));
}

TEST(GatewayEndorse, WhatTheClientSigns) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  const std::string request = world.EndorseRequest();
  const auto call = world.Ask("Endorse", request);
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
  const auto envelope = call->Parsed<::gateway::EndorseResponse>().prepared_transaction();
  EXPECT_EQ(envelope.signature(), "");

  ::gateway::EndorseRequest asked;
  protos::Proposal proposal;
  common::Payload payload;
  protos::Transaction transaction;
  protos::ChaincodeActionPayload action;
  ASSERT_TRUE(asked.ParseFromString(request));
  ASSERT_TRUE(proposal.ParseFromString(asked.proposed_transaction().proposal_bytes()));
  ASSERT_TRUE(payload.ParseFromString(envelope.payload()));
  ASSERT_TRUE(transaction.ParseFromString(payload.data()));
  ASSERT_TRUE(action.ParseFromString(transaction.actions(0).payload()));
  EXPECT_EQ(payload.header().SerializeAsString(), proposal.header());
  EXPECT_EQ(transaction.actions(0).header(), payload.header().signature_header());
  EXPECT_EQ(action.action().proposal_response_payload(), GivenAnswers::PayloadOf());
  // As validators compute it.
  EXPECT_EQ(crypto::Sha256({payload.header().channel_header(), payload.header().signature_header(),
                            action.chaincode_proposal_payload()}),
            endorsement::ParseProposal(base::Bytes(asked.proposed_transaction().SerializeAsString()))->hash);
}

TEST(GatewayEndorse, AnotherPeerInThePlaceOfOneThatFails) {
  EndorseWorld world;
  OtherEndorser& first = world.AddEndorser(1, 0);
  OtherEndorser& second = world.AddEndorser(1, 1);
  first.answers.status = 500;
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer1.org2"));
  first.answers.status = 200;
  second.host.Crash(simulation::CrashKind::kProcess);
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer0.org2"));
  first.answers.status = 500;
  first.answers.message = "no such asset";
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->message, HasSubstr("failed to collect enough transaction endorsements"));
  EXPECT_THAT(call->end()->details, HasSubstr("no such asset"));
  EXPECT_THAT(call->end()->details, HasSubstr("peer0.org2:7051"));
}

TEST(GatewayEndorse, AColleagueIfThisPeerCannotEndorse) {
  EndorseWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP"}));
  OtherEndorser& colleague = world.AddEndorser(0, 1);
  world.own.answers.status = 500;
  world.own.answers.message = "the chaincode is broken";
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  colleague.answers.failure = {.code = StatusCode::kUnknown, .message = "no", .details = {}};
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->message, HasSubstr("failed to endorse transaction"));
  EXPECT_THAT(call->end()->details, HasSubstr("the chaincode is broken"));
}

TEST(GatewayEndorse, AColleagueFirstWhileThisPeerIsBehind) {
  EndorseWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP"}));
  world.AddEndorser(0, 1);
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  world.members.members.back().height = world.chain.height() + 5;
  EXPECT_THAT(world.Endorse(), ElementsAre("peer1.org1"));
  EXPECT_THAT(world.own.answers.asked, IsEmpty());
}

TEST(GatewayEndorse, AllEndorseTheSame) {
  EndorseWorld world;
  OtherEndorser& first = world.AddEndorser(1, 0);
  first.answers.payload = GivenAnswers::PayloadOf("\x08\x01");
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->details, HasSubstr("ProposalResponsePayloads do not match"));
  EXPECT_THAT(world.log.With("WARN"),
              ElementsAre(::testing::AllOf(HasSubstr("do not match between peer:7051 and peer0.org2"),
                                           HasSubstr("for chaincode 'basic'"), HasSubstr("order or encoding"))));
  world.AddEndorser(1, 1);
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer1.org2"));
}

std::string PayloadReadingBlock(std::uint64_t block) {
  const std::string version = wire::FieldWriter().Integer(1, block).Take();
  const std::string read = wire::FieldWriter().Bytes(1, "key").Bytes(2, version).Take();
  const std::string keys = wire::FieldWriter().Bytes(1, read).Take();
  const std::string name_space = wire::FieldWriter().Bytes(1, "basic").Bytes(2, keys).Take();
  return GivenAnswers::PayloadOf(wire::FieldWriter().Bytes(2, name_space).Take());
}

TEST(GatewayEndorse, ASpareThatHasReadAnOlderStateIsAskedOnceMoreWhileAnEndorserIsSilent) {
  for (const bool catches_up : {true, false}) {
    EndorseWorld world;
    OtherEndorser& silent = world.AddEndorser(1, 0);
    world.own.answers.payload = silent.answers.payload = PayloadReadingBlock(5);
    EXPECT_THAT(world.Endorse(), SizeIs(2));
    OtherEndorser& spare = world.AddEndorser(1, 1);
    spare.answers.payload = PayloadReadingBlock(4);
    world.world.network().Partition({&silent.host}, /*open=*/false);
    world.world.scheduler().RunFor(3s);
    const auto call = world.CallFor(100ms, "Endorse", world.EndorseRequest());
    if (catches_up) spare.answers.payload = PayloadReadingBlock(5);
    world.world.scheduler().RunFor(3s);
    EXPECT_THAT(spare.answers.asked, SizeIs(2));
    ASSERT_EQ(call->end().has_value(), catches_up);
    if (!catches_up) continue;
    EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer1.org2"));
  }
}

TEST(GatewayEndorse, ASilentEndorserIsAwaitedIfItsSpareHasReadAnOlderState) {
  for (const std::uint64_t spares_block : {4U, 6U}) {
    EndorseWorld world;
    OtherEndorser& silent = world.AddEndorser(1, 0);
    world.own.answers.payload = silent.answers.payload = PayloadReadingBlock(5);
    EXPECT_THAT(world.Endorse(), SizeIs(2));
    world.AddEndorser(1, 1).answers.payload = PayloadReadingBlock(spares_block);
    world.world.network().Partition({&silent.host}, /*open=*/false);
    world.world.scheduler().RunFor(3s);
    const auto call = world.CallFor(1s, "Endorse", world.EndorseRequest());
    world.world.network().Partition({&silent.host}, /*open=*/true);
    world.world.scheduler().RunFor(8s);
    EXPECT_EQ(call->code(), spares_block < 5 ? StatusCode::kOk : StatusCode::kAborted);
  }
}

TEST(GatewayEndorse, AfterAMismatchNoCallWaitsForASilentEndorser) {
  EndorseWorld world;
  OtherEndorser& silent = world.AddEndorser(1, 0);
  EXPECT_THAT(world.Endorse(), SizeIs(2));
  OtherEndorser& spare = world.AddEndorser(1, 1);
  spare.answers.payload = GivenAnswers::PayloadOf("\x08\x01");
  world.world.network().Partition({&silent.host}, /*open=*/false);
  world.world.scheduler().RunFor(3s);
  const auto call = world.CallFor(100ms, "Endorse", world.EndorseRequest());
  ASSERT_TRUE(call->end());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->details, ::testing::AllOf(HasSubstr("do not match"), HasSubstr("it is silent")));
  world.world.network().Partition({&silent.host}, /*open=*/true);
  world.world.scheduler().RunFor(20s);
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer0.org2"));
}

TEST(GatewayEndorse, KeysWithPoliciesOfTheirOwn) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  protos::ChaincodeCall& call = *world.own.answers.interest.add_chaincodes();
  call.set_name("basic");
  call.set_disregard_namespace_policy(true);
  call.add_key_policies(MembersOf({"Org1MSP"}).SerializeAsString());
  EXPECT_THAT(world.Endorse(), ElementsAre("own"));
  EXPECT_THAT(other.answers.asked, IsEmpty());
  *call.mutable_key_policies(0) = MembersOf({"Org2MSP"}).SerializeAsString();
  EXPECT_THAT(world.Endorse(), ElementsAre("peer0.org2"));
  call.mutable_key_policies(0)->clear();  // it was removed
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer0.org2"));
}

// Its policy counts, whatever it touches.
TEST(GatewayEndorse, AChaincodeThatOnlyCallsAnother) {
  EndorseWorld world;
  DefineChaincode(world.chain, "called", 1, SignedByMembersOf({"Org1MSP"}));
  world.own.answers.interest.add_chaincodes()->set_name("called");
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(call->code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(call->end()->message, HasSubstr("no combination of peers can be derived"));
  world.AddEndorser(1, 0);
  for (Member& member : world.members.members) member.chaincodes.push_back({"called", "1", {}});
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer0.org2"));
}

// Peers tell of a new definition each few seconds only.
TEST(GatewayEndorse, AChaincodeThatHasJustBeenUpgraded) {
  EndorseWorld world;
  DefineChaincode(world.chain, "basic", 2, SignedByMembersOf({"Org1MSP"}));
  EXPECT_THAT(world.Endorse(), ElementsAre("own"));
}

// No peer has advertised it yet.
struct NewChaincodeWorld : EndorseWorld {
  NewChaincodeWorld() {
    AddEndorser(1, 0);
    for (Member& member : members.members) member.chaincodes = {LifecycleOfNode()};
  }
};

TEST(GatewayEndorse, AChaincodeWorksRightAfterItsFirstCommit) {
  NewChaincodeWorld world;
  for (const std::string& request :
       {world.EndorseRequest(), world.EndorseRequest({}, "secret"), world.EndorseRequest({"Org1MSP", "Org2MSP"})}) {
    EXPECT_THAT(world.Endorse(request), UnorderedElementsAre("own", "peer0.org2"));
  }
  const auto evaluated = world.Ask("Evaluate", world.ProposalRequest());
  EXPECT_EQ(evaluated->Parsed<::gateway::EvaluateResponse>().result().payload(), "result of own");
  world.own.answers.status = 500;
  world.own.answers.message = "the asset exists";
  for (const auto& [method, code] : {std::pair("Endorse", StatusCode::kAborted), {"Evaluate", StatusCode::kUnknown}}) {
    const auto refused = world.Ask(method, world.EndorseRequest());
    EXPECT_EQ(refused->code(), code);
    EXPECT_THAT(refused->end()->details, HasSubstr("the asset exists"));
  }
}

TEST(GatewayEndorse, AChaincodeThatPeersReallyLackIsReportedWithTheirReasons) {
  NewChaincodeWorld world;
  const auto expect_refusal = [&](const char* method, const std::string& request, StatusCode code, const char* text) {
    const auto call = world.Ask(method, request);
    EXPECT_EQ(call->code(), code) << text;
    EXPECT_THAT(call->end()->message, HasSubstr(text));
    EXPECT_THAT(call->end()->details, HasSubstr("chaincode is not installed")) << text;
  };
  world.others[0]->answers.LackChaincode();
  expect_refusal("Endorse", world.EndorseRequest(), StatusCode::kFailedPrecondition, "no combination of peers");
  expect_refusal("Endorse", world.EndorseRequest({"Org2MSP"}), StatusCode::kUnavailable, "for org(s): Org2MSP");
  world.own.answers.LackChaincode();
  world.others[0]->answers.asked.clear();
  expect_refusal("Endorse", world.EndorseRequest(), StatusCode::kFailedPrecondition, "no peer in channel mychannel");
  expect_refusal("Endorse", world.EndorseRequest({}, "secret"), StatusCode::kFailedPrecondition, "transient data");
  expect_refusal("Evaluate", world.ProposalRequest(), StatusCode::kFailedPrecondition, "no peers available");
  EXPECT_TRUE(world.others[0]->answers.asked.empty());
}

// A collection of chaincode "basic", and results that write a value into it, or only a key's metadata.
void AddCollection(EndorseWorld& world, const std::vector<std::string>& members, bool only_metadata = false) {
  protos::CollectionConfigPackage package;
  auto& collection = *package.add_config()->mutable_static_collection_config();
  collection.set_name("secrets");
  *collection.mutable_member_orgs_policy()->mutable_signature_policy() = MembersOf(members);
  DefineChaincode(world.chain, "basic", 1, ReferenceTo("/Channel/Application/Endorsement"),
                  package.SerializeAsString());
  const auto bytes = [](std::uint32_t field, const std::string& content) {
    return wire::FieldWriter().Bytes(field, content).Take();
  };
  const std::string key = bytes(1, std::string(32, 'k'));
  const std::string write = only_metadata ? bytes(3, key) : bytes(2, key + bytes(3, std::string(32, 'v')));
  const std::string hashed = bytes(1, "secrets") + bytes(2, write) + bytes(3, std::string(32, 'h'));
  // The namespaces before and after that of "basic" have no such collection.
  const std::string payload = GivenAnswers::PayloadOf(
      bytes(2, bytes(1, "_lifecycle")) + bytes(2, bytes(1, "basic") + bytes(3, hashed)) + bytes(2, bytes(1, "called")));
  world.own.answers.payload = payload;
  for (const auto& other : world.others) other->answers.payload = payload;
}

TEST(GatewayEndorse, TransientDataGoesToMembersOfItsCollectionsOnly) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  AddCollection(world, {"Org1MSP"});
  for (int round = 0; round < 2; ++round) {
    // Whatever the interest says, which leaves out collections whose keys have policies of their own.
    const auto refused = world.Ask("Endorse", world.EndorseRequest({}, "password"));
    EXPECT_EQ(refused->code(), StatusCode::kFailedPrecondition);
    EXPECT_THAT(refused->end()->message, HasSubstr("retry specifying trusted endorsing organizations"));
    EXPECT_THAT(other.answers.asked, IsEmpty());
  }
  EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer0.org2")) << "without any";

  AddCollection(world, {"Org1MSP", "Org2MSP"});
  const auto call = world.Ask("Endorse", world.EndorseRequest({}, "password"));
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
  EXPECT_THAT(other.answers.asked.back(), HasSubstr("password"));
  ASSERT_THAT(call->messages(), SizeIs(1));
  EXPECT_THAT(call->messages()[0], Not(HasSubstr("password")));
}

TEST(GatewayEndorse, AWriteOfPrivateMetadataAlsoKeepsTransientDataAmongMembers) {
  EndorseWorld world;
  const OtherEndorser& other = world.AddEndorser(1, 0);
  AddCollection(world, {"Org1MSP"}, /*only_metadata=*/true);
  const auto refused = world.Ask("Endorse", world.EndorseRequest({}, "password"));
  EXPECT_THAT(refused->end().value().message, HasSubstr("[secrets]; retry specifying trusted endorsing organizations"));
  EXPECT_THAT(other.answers.asked, IsEmpty());
}

TEST(GatewayEndorse, TransientDataStaysIfNobodyHereHasTheChaincode) {
  EndorseWorld world;
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  OtherEndorser& other = world.AddEndorser(1, 0);
  world.own.answers.LackChaincode();
  for (int round = 0; round < 2; ++round) {
    const auto refused = world.Ask("Endorse", world.EndorseRequest({}, "password"));
    EXPECT_EQ(refused->code(), StatusCode::kFailedPrecondition);
    EXPECT_THAT(refused->end()->message, HasSubstr("retry specifying endorsing organization(s)"));
    EXPECT_THAT(other.answers.asked, IsEmpty());
  }
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org2MSP"}));
  EXPECT_THAT(world.Endorse(), ElementsAre("peer0.org2")) << "without any";
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org2MSP"}, "password")), ElementsAre("peer0.org2"));
}

TEST(GatewayEndorse, OnePeerOfEachNamedOrganisation) {
  EndorseWorld world;
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP"}));
  world.AddEndorser(0, 1);
  OtherEndorser& first = world.AddEndorser(1, 0);
  world.AddEndorser(1, 1);
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org1MSP", "Org2MSP", "Org1MSP"})), SizeIs(2));
  first.answers.status = 500;
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org2MSP"})), ElementsAre("peer1.org2"));
  const auto call = world.Ask("Endorse", world.EndorseRequest({"Org1MSP", "Org3MSP", "Org4MSP"}));
  EXPECT_EQ(call->code(), StatusCode::kUnavailable);
  EXPECT_EQ(call->end()->message, "failed to find any endorsing peers for org(s): Org3MSP, Org4MSP");
}

TEST(GatewayEndorse, WhoeverTakesTooLongIsReplaced) {
  EndorseWorld world({.endorsement_timeout = 2s});
  world.AddEndorser(1, 0).answers.is_silent = true;
  world.AddEndorser(1, 1);
  for (int i = 0; i < 5; ++i) EXPECT_THAT(world.Endorse(), UnorderedElementsAre("own", "peer1.org2"));
  world.others[1]->answers.is_silent = true;
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->details, HasSubstr("the call's deadline passed"));
  EXPECT_EQ(world.own.running, 0);
}

TEST(GatewayEndorse, OwnChaincodesHaveTheTimeThatTheirOwnLimitsGiveThem) {
  EndorseWorld world({.endorsement_timeout = 2s});
  world.AddEndorser(1, 0);
  world.own.answers.is_silent = true;
  const auto call = world.Call("Endorse", world.EndorseRequest());
  world.world.scheduler().RunFor(10min);
  EXPECT_FALSE(call->end());
  EXPECT_EQ(world.own.running, 1);
}

TEST(GatewayEndorse, NothingIsLeftRunningWhenTheClientIsGone) {
  EndorseWorld world;
  world.own.answers.is_silent = true;
  const auto late =
      std::make_unique<ClientCall>(world.connection->Open("/gateway.Gateway/Endorse", {.metadata = {}, .timeout = 2s}),
                                   base::Bytes(world.EndorseRequest()), 1);
  auto gone = world.Call("Endorse", world.EndorseRequest());
  world.world.scheduler().RunFor(1s);
  EXPECT_EQ(world.own.running, 2);
  gone.reset();
  world.world.scheduler().RunFor(500ms);
  EXPECT_EQ(world.own.running, 1);
  world.Settle();
  EXPECT_EQ(late->code(), StatusCode::kDeadlineExceeded);
  EXPECT_EQ(world.own.running, 0);
}

TEST(GatewayEndorse, AChannelThatIsLeft) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  other.answers.is_silent = true;
  const auto call = world.Call("Endorse", world.EndorseRequest());
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return !other.waiting.empty(); }, 5s));
  world.channels.Close("mychannel");
  other.waiting[0]->Respond(other.answers.Answer());
  world.Settle();
  EXPECT_EQ(call->code(), StatusCode::kUnavailable);
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kFailedPrecondition);
}

// The endorsement of a peer that is revoked meanwhile would make the transaction invalid.
TEST(GatewayEndorse, AConfigurationThatChangesMeanwhile) {
  EndorseWorld world;
  OtherEndorser& revoked = world.AddEndorser(1, 0);
  revoked.answers.is_silent = true;
  const auto call = world.Call("Endorse", world.EndorseRequest());
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return !revoked.waiting.empty(); }, 5s));
  world.AddEndorser(1, 1);
  const testnet::Organization& organization = world.network.organizations()[1];
  const std::string list = testnet::IssueRevocationList(organization.ca.issuer, {world.network.peer(1, 0).serial},
                                                        world.network.config().not_before + 24h);
  world.Configure({"Application", "Org2MSP"}, "MSP", testnet::MspValue(organization, {list}));
  revoked.waiting[0]->Respond(revoked.answers.Answer());
  world.Settle();
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer1.org2"));
}

// What is asked may be private.
TEST(GatewayEndorse, AnImpostorOfAnotherOrganizationIsNotAsked) {
  EndorseWorld world;
  OtherEndorser& impostor = world.AddEndorser(0, 1);
  world.members.members.back().organization = "Org2MSP";
  world.members.members.back().identity = world.network.peer(1, 0).SerializedIdentity();
  const auto call = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->details, HasSubstr("no TLS certificate of its organisation"));
  EXPECT_THAT(impostor.answers.asked, IsEmpty());
}

TEST(GatewayEndorse, PassedOnWhereTheChaincodeDoesNotRun) {
  EndorseWorld world;
  FabricPeer& fabric = world.AddFabricPeer("fabric", world.chain.height());
  EXPECT_EQ(world.Ask("Endorse", world.ProposalRequest("other"))->messages(),
            std::vector<std::string>{"answer of fabric"});
  // It has just ended.
  world.own.answers.failure = {.code = StatusCode::kUnimplemented, .message = "ask another peer", .details = {}};
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest())->messages(), ElementsAre("answer of fabric"));
  EXPECT_THAT(fabric.asked, ElementsAre("Endorse", "Endorse"));
}

TEST(GatewayEndorse, APeerThatHasJustStartedWaitsToSeeOtherOrganisations) {
  EndorseWorld world({.warm_up = 1min});
  const auto call = world.Call("Endorse", world.EndorseRequest());
  world.world.scheduler().RunFor(3s);
  world.AddEndorser(1, 0);
  world.world.scheduler().RunFor(1s);
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
}

TEST(GatewayEndorse, TheLastEndorserIsAwaitedUnlessItRefusesTheConnection) {
  EndorseWorld world({.long_dial_timeout = 2min});
  simulation::Host& other = world.AddEndorser(1, 0).host;
  const auto call_for = [&](base::Duration time) {
    auto call = world.Call("Endorse", world.EndorseRequest());
    world.world.scheduler().RunFor(time);
    return call;
  };
  other.SetListening(false);
  EXPECT_EQ(call_for(4s)->code(), StatusCode::kAborted);
  other.SetListening(true);
  world.world.network().Partition({&other}, false);
  EXPECT_EQ(call_for(34s)->code(), StatusCode::kAborted);
  const auto call = call_for(8s);
  world.world.network().Partition({&other}, true);
  world.world.scheduler().RunFor(4s);
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
}

TEST(GatewayEndorse, APeerThatSeesNoOtherOrganisationSaysSo) {
  EndorseWorld world({.warm_up = 1min});
  const auto early = world.Call("Endorse", world.EndorseRequest());
  world.world.scheduler().RunFor(9s);
  EXPECT_EQ(early->code(), StatusCode::kUnavailable);
  EXPECT_THAT(early->end()->message, HasSubstr("has just started"));
  world.world.scheduler().RunFor(1min);
  const auto late = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(late->code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(late->end()->message, HasSubstr("sees no other organisation: `grapevine node status` says why"));
}

TEST(GatewayEndorse, TheLogNamesEndorsersThatFailAndWhyThereAreNone) {
  EndorseWorld world;
  EXPECT_THAT(world.Endorse(), IsEmpty());
  EXPECT_THAT(world.log.With("found no endorsers"),
              ElementsAre(HasSubstr("names 'Org2MSP.peer', which none of these is")));
  OtherEndorser& other = world.AddEndorser(1, 0);
  other.answers.status = 500;
  other.answers.message = "the asset is gone";
  EXPECT_THAT(world.Endorse(), IsEmpty());
  EXPECT_THAT(world.log.With("of Org2MSP has not endorsed"),
              ElementsAre(HasSubstr("response 500, a message of 17 bytes")));
}

TEST(GatewayEndorse, APolicyThatNobodyCanSatisfyIsExplained) {
  const auto refusal = [](const std::string& policy) {
    EndorseWorld world;
    world.AddEndorser(1, 0);
    DefineChaincode(world.chain, "basic", 1, policy);
    return world.Ask("Endorse", world.EndorseRequest())->end()->message;
  };
  EXPECT_THAT(refusal(SignedByMembersOf({"Org1", "Org2"}, 2)),
              HasSubstr("names 'Org1', 'Org2', but the MSP ids of the channel are OrdererMSP, Org1MSP, Org2MSP"));
  EXPECT_THAT(refusal(ReferenceTo("/Channel/Application/Nope")), HasSubstr("no policy /Channel/Application/Nope"));
  EXPECT_THAT(refusal(ReferenceTo("/Channel/Application/Admins")), HasSubstr("names 'Org1MSP.admin', 'Org2MSP.admin'"));
  EXPECT_THAT(refusal(SignedByMembersOf({"Org2MSP", "Org2MSP"}, 2)),
              HasSubstr("more endorsements than these can give"));
}

TEST(GatewayEndorse, CallsShareOneListOfALargeChannelUntilItIsOld) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  EXPECT_THAT(world.Endorse(), SizeIs(2));  // It makes the connections.
  for (int i = 0; i < 2000; ++i) {
    const std::string endpoint = "far" + std::to_string(i) + ":7051";
    world.members.members.push_back(
        {.organization = "Org2MSP", .identity = {}, .endpoint = endpoint, .external_endpoint = endpoint});
  }
  world.members.listings = 0;
  const auto endorse = [&](const std::vector<std::string>& organizations) {
    const auto call = world.Call("Endorse", world.EndorseRequest(organizations));
    EXPECT_TRUE(world.world.scheduler().RunUntil([&] { return call->end().has_value(); }, 1s));
    return EndorseWorld::EndorsersOf(*call);
  };
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(endorse({}), UnorderedElementsAre("own", "peer0.org2"));
    EXPECT_THAT(endorse({"Org1MSP"}), ElementsAre("own"));
  }
  EXPECT_EQ(world.members.listings, 1);
  world.members.members.resize(1);
  world.world.scheduler().RunFor(200ms);
  EXPECT_THAT(endorse({}), IsEmpty());
}

TEST(GatewayEndorse, TransientDataStaysHereIfTheWrittenCollectionsAreUnknown) {
  EndorseWorld world;
  const OtherEndorser& other = world.AddEndorser(1, 0);
  for (const std::string& payload :
       {std::string("\xff"), std::string("\x12\x01\xff"), GivenAnswers::PayloadOf("\xff")}) {
    world.own.answers.payload = payload;
    EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({}, "password"))->code(), StatusCode::kFailedPrecondition);
  }
  AddCollection(world, {"Org1MSP"});
  world.own.answers.interest.add_chaincodes()->set_name("undefined");
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest({}, "password"))->end().value().message,
              HasSubstr("no combination of peers"));
  EXPECT_THAT(other.answers.asked, IsEmpty());
}

TEST(GatewayEndorse, OnlyTransientDataOfACollectionWaitsForChangedCollections) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  world.chain.new_collections_height = world.chain.height() + 1;
  EXPECT_EQ(world.CallFor(1s, "Endorse", world.EndorseRequest({}, "password"))->code(), StatusCode::kOk);
  other.answers.asked.clear();
  world.own.answers.interest.add_chaincodes()->add_collection_names("read");
  EXPECT_EQ(world.CallFor(6s, "Endorse", world.EndorseRequest({}, "password"))->code(), StatusCode::kUnavailable);
  world.own.answers.interest.Clear();
  AddCollection(world, {"Org1MSP", "Org2MSP"});
  world.chain.new_collections_height = world.chain.height() + 1;
  EXPECT_EQ(world.CallFor(6s, "Endorse", world.EndorseRequest({}, "password"))->code(), StatusCode::kUnavailable);
  EXPECT_THAT(other.answers.asked, IsEmpty());
  EXPECT_THAT(world.Endorse(), SizeIs(2));
  const auto secret = world.CallFor(1s, "Endorse", world.EndorseRequest({}, "password"));
  world.chain.stored_height = world.chain.height() + 1;
  const auto behind = world.CallFor(500ms, "Endorse", world.EndorseRequest());
  EXPECT_FALSE(behind->end()) << "every endorsement waits for a block that is being committed";
  world.AddBlock();
  world.Settle();
  EXPECT_THAT(EndorseWorld::EndorsersOf(*secret), SizeIs(2));
  EXPECT_THAT(EndorseWorld::EndorsersOf(*behind), SizeIs(2));
}

TEST(GatewayEndorse, APeerWithADisputedStateChoosesNoEndorsers) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  world.chain.disputed_block = 2;
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kUnavailable);
  EXPECT_THAT(world.own.answers.asked, IsEmpty());
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org2MSP"})), ElementsAre("peer0.org2"));
  world.AddFabricPeer("fabric", world.chain.height());
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest())->messages(), ElementsAre("answer of fabric"));
}

TEST(GatewayEndorse, OnlyPeersThatCanHelpAreAskedAndEachOnlyOnce) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  world.members.members.back().height += 9;
  const OtherEndorser& without = world.AddEndorser(1, 1);
  world.members.members.back().chaincodes.clear();
  EXPECT_THAT(world.Endorse(), SizeIs(2));
  EXPECT_THAT(world.own.answers.asked, SizeIs(1));
  world.own.answers.status = 404;
  EXPECT_THAT(ErrorDetailsOf(world.Ask("Endorse", world.EndorseRequest())->end().value()),
              ElementsAre(HasSubstr("peer:7051 Org1MSP")));
  EXPECT_THAT(other.answers.asked, SizeIs(1)) << "the own organisation endorses first";
  other.answers.status = 404;
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest({"Org2MSP"}))->end().value().message,
              HasSubstr("failed to collect enough"));
  EXPECT_THAT(without.answers.asked, IsEmpty());
}

TEST(GatewayEndorse, ASuccessWithoutAnEndorsementOrAPayloadDoesNotCount) {
  EndorseWorld world;
  OtherEndorser& other = world.AddEndorser(1, 0);
  for (const bool has_payload : {false, true}) {
    other.answers.payload = has_payload ? GivenAnswers::PayloadOf() : "";
    other.answers.signs = !has_payload;
    const auto call = world.Ask("Endorse", world.EndorseRequest({"Org2MSP"}));
    EXPECT_THAT(ErrorDetailsOf(call->end().value()), ElementsAre(HasSubstr("has not endorsed")));
  }
}

TEST(GatewayEndorse, AnUnansweredDialIsReportedOnceAndDoesNotDelayARejection) {
  EndorseWorld world({.long_dial_timeout = 10s});
  world.world.network().Partition({&world.AddEndorser(1, 0).host}, false);
  EXPECT_THAT(ErrorDetailsOf(world.CallFor(20s, "Endorse", world.EndorseRequest())->end().value()),
              ElementsAre(HasSubstr("peer0.org2")));
  world.world.network().Partition({&world.AddEndorser(0, 1).host}, false);
  world.own.answers.status = 404;
  EXPECT_EQ(world.CallFor(4s, "Endorse", world.EndorseRequest())->code(), StatusCode::kAborted);
}

TEST(GatewayEndorse, TheWaitForOtherOrganisationsBeginsWithTheFirstChannelAndKeepsTheDeadline) {
  EndorseWorld world({.warm_up = 1min});
  world.channels.Close("mychannel");
  world.world.scheduler().RunFor(2min);
  world.channels.Open("mychannel", world.chain);
  const ClientCall urgent(world.connection->Open("/gateway.Gateway/Endorse", {.metadata = {}, .timeout = 2s}),
                          base::Bytes(world.EndorseRequest()), 1);
  const auto patient = world.Ask("Endorse", world.EndorseRequest());
  EXPECT_EQ(urgent.code(), StatusCode::kUnavailable);
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org2MSP", "Org2MSP"}, 2));
  world.AddEndorser(1, 0);
  world.world.scheduler().RunFor(1s);
  EXPECT_EQ(patient->code(), StatusCode::kFailedPrecondition) << "all organisations are seen";
  world.members.members.pop_back();
  world.world.scheduler().RunFor(2min);
  ValidatedChain second(world.peer.environment());
  second.Add(world.chain.block(0).ToString());
  world.channels.Open("second", second);
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kFailedPrecondition);
  world.channels.Close("second");
}

TEST(GatewayEndorse, AnEndorsersTlsCaMayBeAnIntermediateButMustBeInAChannel) {
  EndorseWorld world;
  const OtherEndorser& other = world.AddEndorser(1, 0);
  world.members.members.back().organization = "RemovedMSP";
  EXPECT_THAT(world.Ask("Endorse", world.EndorseRequest({"RemovedMSP"}))->end().value().details,
              HasSubstr("is in no channel"));
  EXPECT_THAT(other.answers.asked, IsEmpty());

  world.members.members.back().organization = "Org2MSP";
  testnet::Organization organization = world.network.organizations()[1];
  const testnet::Issuer intermediate =
      std::exchange(organization.tls_ca, world.network.orderer_organization().tls_ca).issuer;
  const testnet::NetworkConfig& network = world.network.config();
  ::msp::FabricMSPConfig addition;
  addition.add_tls_intermediate_certs(testnet::IssueCertificate({.kind = testnet::CertificateKind::kAuthority,
                                                                 .subject = intermediate.name,
                                                                 .serial = "1",
                                                                 .not_before = network.not_before,
                                                                 .not_after = network.not_before + network.lifetime,
                                                                 .dns_names = {},
                                                                 .ip_addresses = {}},
                                                                intermediate.key, organization.tls_ca.issuer));
  ::msp::MSPConfig value;
  ASSERT_TRUE(value.ParseFromString(testnet::MspValue(organization, {})));
  value.mutable_config()->append(addition.SerializeAsString());
  world.Configure({"Application", "Org2MSP"}, "MSP", value.SerializeAsString());
  EXPECT_THAT(world.Endorse(), SizeIs(2));
}

TEST(GatewayEndorse, AnUnadvertisedChaincodeThatWorksIsNotBlamedForALaterFailure) {
  EndorseWorld world;
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  world.AddEndorser(1, 0).answers.failure = {.code = StatusCode::kUnavailable, .message = "it stops", .details = {}};
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({}, "password"))->code(), StatusCode::kAborted);
}

}  // namespace
}  // namespace grapevine::services
