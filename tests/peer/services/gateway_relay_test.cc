// Evaluate, Endorse and Submit: who is asked, in which order, and what comes back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "peer/endorser.pb.h"
#include "services/gateway_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::Gt;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

const base::Status kUnreachable{.code = StatusCode::kUnavailable, .message = "no orderers", .details = {}};

TEST(GatewayRelay, TheBestPeerFirst) {
  GatewayWorld world;
  world.AddFabricPeer("without", 9);
  world.members.members.back().chaincodes[0].name = "marbles";
  world.AddFabricPeer("behind", 3);
  world.AddFabricPeer("elsewhere", 9, 1);
  world.members.members.back().chaincodes.clear();
  world.AddFabricPeer("node", 9);
  world.members.members.back().chaincodes = {LifecycleOfNode()};
  world.AddFabricPeer("bare", 9);
  world.members.members.back().chaincodes.clear();
  world.AddFabricPeer("best", 4);
  const std::string request = world.ProposalRequest();
  for (const char* method : {"Evaluate", "Endorse"}) {
    EXPECT_THAT(world.Ask(method, request)->messages(), ElementsAre("answer of best")) << method;
  }
  EXPECT_THAT(world.fabric.back()->requests, ElementsAre(request, request));
  for (const auto& peer : world.fabric) peer->answer = Failing(kUnreachable);
  EXPECT_EQ(world.Ask("Evaluate", request)->code(), StatusCode::kUnavailable);
  EXPECT_THAT(world.fabric[1]->asked, ElementsAre("CommitStatus"));
  for (const std::size_t without_chaincode : {0U, 2U, 3U, 4U}) {
    EXPECT_THAT(world.fabric[without_chaincode]->asked, IsEmpty());
  }
}

TEST(GatewayRelay, AnySiblingGetsACallThatNoKnownPeerCanExecute) {
  GatewayWorld world;
  world.AddFabricPeer("bare", 9);
  world.members.members.back().chaincodes.clear();
  for (const char* method : {"Evaluate", "Endorse"}) {
    EXPECT_THAT(world.Ask(method, world.ProposalRequest())->messages(), ElementsAre("answer of bare")) << method;
  }
}

TEST(GatewayRelay, TheNextPeerWhenOneCannotBeReached) {
  GatewayWorld world;
  FabricPeer& dead = world.AddFabricPeer("dead", 9);
  FabricPeer& alone = world.AddFabricPeer("alone", 2);
  world.AddFabricPeer("good", 1);
  alone.answer = Failing(kUnreachable);
  dead.host.Crash(simulation::CrashKind::kMachine);
  const auto start = world.peer.executor().Now();
  const auto call = world.Call("Endorse", world.ProposalRequest());
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return call->end().has_value(); }, 10s));
  EXPECT_THAT(call->messages(), ElementsAre("answer of good"));
  EXPECT_GE(world.peer.executor().Now() - start, 3s);
  // From then on it is not waited for.
  const auto again = world.Call("Endorse", world.ProposalRequest());
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return again->end().has_value(); }, 1s));
  EXPECT_THAT(again->messages(), ElementsAre("answer of good"));
}

TEST(GatewayRelay, APeerThatDiesWhileItIsAsked) {
  GatewayWorld world;
  FabricPeer& dying = world.AddFabricPeer("dying", 9);
  world.AddFabricPeer("good", 1);
  std::vector<std::unique_ptr<base::UnaryCall>> asked;
  dying.answer = [&](std::unique_ptr<base::UnaryCall> call) { asked.push_back(std::move(call)); };
  const auto call = world.Call("Evaluate", world.ProposalRequest());
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return !asked.empty(); }, 5s));
  asked.clear();
  dying.methods.clear();
  dying.host.Crash(simulation::CrashKind::kProcess);
  world.Settle();
  EXPECT_EQ(call->code(), StatusCode::kInternal);  // what its last answer was
  const auto next = world.Ask("Evaluate", world.ProposalRequest());
  EXPECT_THAT(next->messages(), ElementsAre("answer of good"));
}

TEST(GatewayRelay, FailuresComeBackAsTheyAre) {
  GatewayWorld world;
  FabricPeer& peer = world.AddFabricPeer("fabric", 9);
  world.AddFabricPeer("other", 1);
  const base::Status failure{.code = StatusCode::kAborted, .message = "no such function", .details = "\x08\x0a"};
  peer.answer = Failing(failure);
  EXPECT_EQ(world.Ask("Endorse", world.ProposalRequest())->end(), failure);
  EXPECT_THAT(world.fabric.back()->asked, IsEmpty());
}

TEST(GatewayRelay, NobodyLeftToAsk) {
  GatewayWorld world;
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->end()->message,
            "no peers available to evaluate chaincode basic in channel mychannel");
  EXPECT_EQ(world.Ask("Endorse", world.ProposalRequest())->end()->message,
            "failed to find any endorsing peers for org(s): Org1MSP");
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kUnavailable);
  world.AddFabricPeer("fabric", 9).host.Crash(simulation::CrashKind::kMachine);
  const base::Status failure = *world.Ask("Submit", world.SubmitRequest())->end();
  EXPECT_EQ(failure.code, StatusCode::kUnavailable);
  EXPECT_EQ(failure.message, "no orderers could successfully process transaction");
  EXPECT_THAT(failure.details, HasSubstr("type.googleapis.com/gateway.ErrorDetail"));
  EXPECT_THAT(failure.details, HasSubstr("fabric:7051"));
}

// Clients try again after UNAVAILABLE, and look into the message.
TEST(GatewayRelay, WhatAllPeersRefuseComesBackAsTheBestOneSaysIt) {
  GatewayWorld world;
  const base::Status missing{.code = StatusCode::kUnavailable,
                             .message = "failed to find any endorsing peers for org(s): Org3MSP",
                             .details = "\x08\x0e"};
  world.AddFabricPeer("best", 9).answer = Failing(missing);
  world.AddFabricPeer("without-gateway", 5).methods.clear();
  world.AddFabricPeer("other", 4).answer = Failing(kUnreachable);
  world.AddFabricPeer("dead", 2).host.Crash(simulation::CrashKind::kMachine);
  const auto call = world.Ask("Endorse", world.ProposalRequest("basic", "mychannel", {"Org3MSP"}));
  EXPECT_EQ(call->end(), missing);
  EXPECT_THAT(world.fabric[2]->asked, ElementsAre("Endorse")) << "it could have known better";
}

TEST(GatewayRelay, AnUnknownChannel) {
  GatewayWorld world;
  const std::string request = world.ProposalRequest("basic", "other");
  EXPECT_EQ(world.Ask("Evaluate", request)->code(), StatusCode::kUnavailable);
  EXPECT_EQ(world.Ask("Endorse", request)->code(), StatusCode::kFailedPrecondition);
  const auto named = world.Ask("Endorse", world.ProposalRequest("basic", "other", {"Org1MSP", "Org2MSP"}));
  EXPECT_EQ(named->code(), StatusCode::kUnavailable);
  EXPECT_EQ(named->end()->message, "failed to find any endorsing peers for org(s): Org1MSP, Org2MSP");
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest("qscc", ""))->code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t", world.user, "other"))->code(),
            StatusCode::kPermissionDenied);

  world.opens_channels = true;  // as after a restart
  EXPECT_EQ(world.Ask("Endorse", request)->code(), StatusCode::kUnavailable);
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t", world.user, "other"))->code(), StatusCode::kUnavailable);
  world.channels.Close("mychannel");
  EXPECT_EQ(world.Ask("ChaincodeEvents", world.EventsRequest())->code(), StatusCode::kUnavailable);
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kUnavailable);
}

// Peers say how far they are each few seconds only: whoever is behind by so much shares the work all the same.
TEST(GatewayRelay, PeersThatAreUpToDateShareTheWork) {
  GatewayWorld world;
  const std::uint64_t height = world.chain.height();
  for (const char* name : {"one", "two", "three"}) world.AddFabricPeer(name, height);
  world.AddFabricPeer("behind", height - 2);
  const auto ask = [&] {
    std::vector<std::unique_ptr<ClientCall>> calls;
    for (const auto& peer : world.fabric) peer->asked.clear();
    for (int i = 0; i < 60; ++i) calls.push_back(world.Call("Evaluate", world.ProposalRequest()));
    world.Settle();
    std::vector<std::size_t> asked;
    for (const auto& peer : world.fabric) asked.push_back(peer->asked.size());
    return asked;
  };
  EXPECT_THAT(ask(), ElementsAre(Gt(5U), Gt(5U), Gt(5U), 0U));
  world.AddBlock();
  world.members.members[1].height = height + 1;  // the first to tell
  EXPECT_THAT(ask(), ElementsAre(Gt(5U), Gt(5U), Gt(5U), 0U));
}

TEST(GatewayRelay, BadRequestsAreNotPassedOn) {
  GatewayWorld world;
  world.AddFabricPeer("fabric", 9);
  ::gateway::SubmitRequest unsigned_request;
  unsigned_request.mutable_prepared_transaction()->set_payload("payload");
  const auto unsigned_call = world.Ask("Submit", unsigned_request.SerializeAsString());
  EXPECT_EQ(unsigned_call->code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(unsigned_call->end()->message, "prepared transaction must be signed");
  EXPECT_EQ(world.Ask("Evaluate", "\xff")->code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(world.Ask("Evaluate", "")->code(), StatusCode::kInvalidArgument);
  EXPECT_THAT(world.fabric[0]->asked, IsEmpty());
}

// What is passed on may be private.
TEST(GatewayRelay, ASubmitThatMayHaveArrivedIsNotReportedAsRefused) {
  GatewayWorld world;
  world.AddFabricPeer("first", 9).answer = Failing(kUnreachable);
  world.AddFabricPeer("second", 1).answer =
      Failing({.code = StatusCode::kFailedPrecondition, .message = "no such channel", .details = {}});
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->code(), StatusCode::kUnavailable);
  EXPECT_THAT(world.fabric.back()->asked, ::testing::SizeIs(1));
}

TEST(GatewayRelay, AnImpostorOfAnotherOrganizationIsNotAsked) {
  GatewayWorld world;
  FabricPeer& impostor = world.AddFabricPeer("impostor", 9, 1);
  world.members.members.back().organization = "Org1MSP";
  const auto call = world.Ask("Endorse", world.ProposalRequest());
  EXPECT_EQ(call->code(), StatusCode::kAborted);
  EXPECT_THAT(call->end()->details, HasSubstr("no TLS certificate of its organisation"));
  EXPECT_THAT(impostor.asked, IsEmpty());
}

TEST(GatewayRelay, ConnectionsAreSharedAndClosedWhenIdle) {
  GatewayWorld world({.idle_timeout = 1min});
  world.AddFabricPeer("fabric", 9);
  const std::size_t before = world.world.network().connections();
  for (int i = 0; i < 5; ++i) world.Ask("Evaluate", world.ProposalRequest());
  EXPECT_EQ(world.world.network().connections(), before + 1);
  world.world.scheduler().RunFor(2min);
  EXPECT_EQ(world.world.network().connections(), before);
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kOk);

  // The time without use is over while a peer still thinks about the next call.
  std::unique_ptr<base::UnaryCall> slow;
  world.fabric[0]->answer = [&](std::unique_ptr<base::UnaryCall> call) { slow = std::move(call); };
  world.world.scheduler().RunFor(50s);
  const auto last = world.Call("Evaluate", world.ProposalRequest());
  world.world.scheduler().RunFor(20s);
  ASSERT_NE(slow, nullptr);
  slow->Respond({});
  world.Settle();
  EXPECT_EQ(last->code(), StatusCode::kOk);
}

// The client knows of block 4, of which the peer has not spoken yet.
TEST(GatewayRelay, AClientReadsWhatItHasBeenToldOf) {
  GatewayWorld world;
  FabricPeer& peer = world.AddFabricPeer("fabric", 4);
  world.AddTransactions({{.id = "written"}});
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("written"))->code(), StatusCode::kOk);
  std::vector<std::unique_ptr<base::UnaryCall>> waiting;
  peer.answer = [&](std::unique_ptr<base::UnaryCall> call) { waiting.push_back(std::move(call)); };
  const auto call = world.Call("Evaluate", world.ProposalRequest());
  world.world.scheduler().RunFor(1s);
  ASSERT_THAT(peer.asked, ElementsAre("CommitStatus"));
  ::gateway::SignedCommitStatusRequest asked;
  ASSERT_TRUE(asked.ParseFromString(peer.requests[0]));
  EXPECT_TRUE(world.local->identity->Verify(asked.request(), asked.signature()));
  ::gateway::CommitStatusRequest question;
  ASSERT_TRUE(question.ParseFromString(asked.request()));
  EXPECT_EQ(question.channel_id(), "mychannel");
  EXPECT_EQ(question.identity(), world.local->serialized_identity.ToString());
  waiting[0]->Respond({});
  peer.answer = [](std::unique_ptr<base::UnaryCall> next) { next->Respond({.status = {}, .response = {}}); };
  world.Settle();
  EXPECT_EQ(call->code(), StatusCode::kOk);
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kOk);
  EXPECT_THAT(peer.asked, ElementsAre("CommitStatus", "Evaluate", "Evaluate"));
}

// Answers with what a test gives it.
class GivenQueries final : public LocalQueries {
 public:
  base::UnaryResult answer{};
  std::vector<std::string> asked{};
  simulation::Host* host = nullptr;

  base::Handle Ask(base::Bytes signed_proposal, bool, const std::weak_ptr<endorsement::AdmittedCall>&,
                   std::move_only_function<void(base::UnaryResult)> done) override {
    asked.push_back(signed_proposal.ToString());
    return host->executor().After({}, [this, done = std::move(done)]() mutable { done(answer); });
  }
};

TEST(GatewayRelay, WhatThisPeerKnowsItself) {
  GivenQueries queries;
  GatewayWorld world({}, &queries);
  queries.host = &world.peer;
  FabricPeer& fabric = world.AddFabricPeer("fabric", world.chain.height());
  protos::ProposalResponse response;
  response.mutable_response()->set_status(200);
  response.mutable_response()->set_payload("height");
  queries.answer.response = base::Bytes(response.SerializeAsString());
  const auto known = world.Ask("Evaluate", world.ProposalRequest("qscc"));
  EXPECT_EQ(known->Parsed<::gateway::EvaluateResponse>().result().payload(), "height");

  response.mutable_response()->set_status(500);
  response.mutable_response()->set_message("no such block");
  response.set_payload("payload");
  queries.answer.response = base::Bytes(response.SerializeAsString());
  const auto failed = world.Ask("Evaluate", world.ProposalRequest("qscc"));
  EXPECT_EQ(failed->code(), StatusCode::kUnknown);
  EXPECT_THAT(failed->end()->message, HasSubstr("chaincode response 500, no such block"));
  EXPECT_THAT(ErrorDetailsOf(*failed->end()), ElementsAre("peer:7051 Org1MSP chaincode response 500, no such block"));
  response.clear_payload();
  queries.answer.response = base::Bytes(response.SerializeAsString());
  EXPECT_THAT(world.Ask("Evaluate", world.ProposalRequest("qscc"))->messages(), ElementsAre("answer of fabric"))
      << "the chaincode has not answered";
  queries.answer.status = {.code = StatusCode::kUnknown, .message = "access denied", .details = {}};
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest("qscc"))->code(), StatusCode::kFailedPrecondition);
  EXPECT_EQ(fabric.asked.size(), 1U);

  queries.answer.status.code = StatusCode::kUnimplemented;
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest("_lifecycle"))->code(), StatusCode::kOk);
  EXPECT_EQ(world.Ask("Endorse", world.ProposalRequest("qscc"))->code(), StatusCode::kOk);
  EXPECT_EQ(world.Ask("Evaluate", world.ProposalRequest())->code(), StatusCode::kOk);
  EXPECT_EQ(queries.asked.size(), 5U);
  EXPECT_EQ(fabric.asked.size(), 4U);
}

// As Fabric's gateways do.
TEST(GatewayRelay, WhileItIsBehindOthersAnswerForSystemChaincodes) {
  GivenQueries queries;
  GatewayWorld world({}, &queries);
  queries.host = &world.peer;
  protos::ProposalResponse response;
  response.mutable_response()->set_status(200);
  response.mutable_response()->set_payload("here");
  queries.answer.response = base::Bytes(response.SerializeAsString());
  FabricPeer& ahead = world.AddFabricPeer("ahead", world.chain.height() + 5);
  world.AddFabricPeer("equal", world.chain.height());
  for (const char* chaincode : {"qscc", "cscc", "_lifecycle"}) {
    EXPECT_THAT(world.Ask("Evaluate", world.ProposalRequest(chaincode))->messages(), ElementsAre("answer of ahead"));
  }
  EXPECT_THAT(queries.asked, IsEmpty());
  // Which no other peer has, or not each release.
  for (const char* chaincode : {"_state", "lscc"}) {
    const auto answer = world.Ask("Evaluate", world.ProposalRequest(chaincode));
    EXPECT_EQ(answer->Parsed<::gateway::EvaluateResponse>().result().payload(), "here") << chaincode;
  }
  EXPECT_EQ(ahead.asked.size(), 3U);

  // An old answer is better than none.
  for (const auto& peer : world.fabric) peer->host.Crash(simulation::CrashKind::kProcess);
  for (int i = 0; i < 2; ++i) {
    const auto call = world.Call("Evaluate", world.ProposalRequest("qscc"));
    ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return call->end().has_value(); }, 10s));
    EXPECT_EQ(call->Parsed<::gateway::EvaluateResponse>().result().payload(), "here");
  }
}

TEST(GatewayRelay, AFailedPreconditionComesBackUnlessAnEnvelopeMayHaveArrived) {
  GatewayWorld world;
  const base::Status refusal{.code = StatusCode::kFailedPrecondition, .message = "no such channel", .details = {}};
  world.AddFabricPeer("second", 4).answer = Failing(refusal);
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest())->end(), refusal);
  world.AddFabricPeer("first", 9).answer = Failing(kUnreachable);
  EXPECT_EQ(world.Ask("Endorse", world.ProposalRequest())->end(), refusal);
}

TEST(GatewayRelay, ASiblingWithoutAGatewayIsReportedAsUnavailable) {
  GatewayWorld world;
  world.AddFabricPeer("old", 9).answer =
      Failing({.code = StatusCode::kUnimplemented, .message = "unknown service", .details = {}});
  world.AddFabricPeer("elsewhere", 9, 1);
  world.members.members.back().chaincodes.clear();
  world.AddFabricPeer("without-endpoint", 9);
  world.members.members.back().endpoint.clear();
  const auto call = world.Ask("Evaluate", world.ProposalRequest());
  EXPECT_EQ(call->code(), StatusCode::kUnavailable);
  EXPECT_THAT(ErrorDetailsOf(call->end().value()), ElementsAre("old:7051 Org1MSP unknown service"));
}

}  // namespace
}  // namespace grapevine::services
