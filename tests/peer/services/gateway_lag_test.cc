// A client reads its own writes, and waits no longer than that needs, while an endorser or the gateway's peer lags.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/refused_query.h"
#include "services/endorse_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

// The client knows of a commit that the other peer lacks until CatchUp.
struct LaggingEndorserWorld : EndorseWorld {
  explicit LaggingEndorserWorld(bool is_sibling = false) : other(is_sibling ? AddEndorser(0, 1) : AddEndorser(1, 0)) {
    AddTransactions({{.id = "written"}});
    EXPECT_EQ(Ask("CommitStatus", StatusRequest("written"))->code(), StatusCode::kOk);
    own.delay = 100ms;  // The other peer answers first.
  }

  void CatchUp() {
    ASSERT_TRUE(world.scheduler().RunUntil([&] { return question != nullptr; }, 1s));
    other.answers.payload = own.answers.payload;
    other.answers.status = 200;
    question->Respond({});
    Settle();
  }

  OtherEndorser& other;
  std::unique_ptr<base::UnaryCall> question;
  base::Handle statuses = other.host.server().ServeUnary(
      "/gateway.Gateway/CommitStatus", [this](std::unique_ptr<base::UnaryCall> call) { question = std::move(call); });
};

TEST(GatewayLag, ALaggingEndorserWithTheSameResultDelaysNothing) {
  LaggingEndorserWorld world;
  for (const std::string& request : {world.EndorseRequest(), world.EndorseRequest({"Org1MSP", "Org2MSP"})}) {
    const auto call = world.Call("Endorse", request);
    world.world.scheduler().RunFor(200ms);
    EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
  }
  EXPECT_THAT(world.other.answers.asked, SizeIs(2));
}

TEST(GatewayLag, ALaggingEndorserWithAnotherResultIsAskedAgainWhenItHasCaughtUp) {
  for (const auto& organizations : {std::vector<std::string>{}, {"Org1MSP", "Org2MSP"}}) {
    for (const int status : {200, 404}) {
      LaggingEndorserWorld world;
      world.other.answers.payload = GivenAnswers::PayloadOf("\x08\x01");
      world.other.answers.status = status;
      const auto call = world.Call("Endorse", world.EndorseRequest(organizations));
      world.CatchUp();
      EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("own", "peer0.org2"));
      EXPECT_THAT(world.log.With("WARN"), IsEmpty());
    }
  }
}

TEST(GatewayLag, AnEndorserThatNeverCatchesUpIsAskedOnlyTwice) {
  LaggingEndorserWorld world;
  world.other.answers.payload = GivenAnswers::PayloadOf("\x08\x01");
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kAborted);
  EXPECT_THAT(world.other.answers.asked, SizeIs(2));
}

TEST(GatewayLag, TheOnlyEndorserCatchesUpFirst) {
  LaggingEndorserWorld world;
  const auto call = world.Call("Endorse", world.EndorseRequest({"Org2MSP"}));
  world.world.scheduler().RunFor(1s);
  EXPECT_THAT(world.other.answers.asked, IsEmpty());
  world.CatchUp();
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), ElementsAre("peer0.org2"));
  world.question.reset();
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org2MSP"})), SizeIs(1));
  EXPECT_EQ(world.question, nullptr) << "it is known to be up to date";
}

TEST(GatewayLag, ASiblingThatLacksAShownBlockDoesNotStandInForThisPeer) {
  for (const char* method : {"Evaluate", "Endorse"}) {
    for (const bool is_grapevine : {true, false}) {
      SCOPED_TRACE(std::string(method) + (is_grapevine ? " at Grapevine" : " at Fabric"));
      LaggingEndorserWorld world(/*is_sibling=*/true);
      DefineChaincode(world.chain, "basic", 2, SignedByMembersOf({"Org1MSP"}));
      if (is_grapevine) world.members.members.back().chaincodes.push_back(LifecycleOfNode());
      world.members.members.back().height = world.chain.height();
      world.AddTransactions({{.id = "seen in an event"}});
      world.own.answers.failure = {.code = StatusCode::kUnavailable, .message = "its store fails", .details = {}};
      const auto call = world.CallFor(8s, method, world.EndorseRequest());
      ASSERT_TRUE(call->end());
      EXPECT_THAT(call->messages(), IsEmpty());
      EXPECT_THAT(world.other.answers.asked, IsEmpty());
      ASSERT_NE(world.question, nullptr);
      EXPECT_TRUE(world.question->request().ToString().contains("seen in an event"));
    }
  }
}

TEST(GatewayLag, OnlyACurrentSiblingEndorsesWhatTheChaincodeHasRejectedHere) {
  LaggingEndorserWorld world(/*is_sibling=*/true);
  world.own.answers.status = 404;
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org1MSP"}))->code(), StatusCode::kAborted);
  EXPECT_THAT(world.other.answers.asked, IsEmpty());
  world.question.reset();
  const auto call = world.Call("Endorse", world.EndorseRequest({"Org1MSP"}));
  world.world.scheduler().RunFor(300ms);
  EXPECT_EQ(call->code(), StatusCode::kAborted) << "it is waited for only briefly";
  world.CatchUp();
  EXPECT_THAT(world.Endorse(world.EndorseRequest({"Org1MSP"})), ElementsAre("peer1.org1"));
}

TEST(GatewayLag, OnlyACurrentSiblingAnswersAQueryThatWasRefusedHere) {
  for (const char* method : {"Evaluate", "Endorse"}) {
    SCOPED_TRACE(method);
    LaggingEndorserWorld world(/*is_sibling=*/true);
    world.members.members.back().chaincodes.push_back(LifecycleOfNode());
    world.own.answers.status = 500;
    world.own.answers.message = std::string(endorsement::kRefusedQuery) + "collection 'prices'";
    const std::string request = world.EndorseRequest({"Org1MSP"});
    const auto refused = world.CallFor(3s, method, request);
    ASSERT_EQ(refused->code(), StatusCode::kUnavailable);
    EXPECT_EQ(refused->end()->message, world.own.answers.message);
    EXPECT_THAT(world.other.answers.asked, IsEmpty());

    world.question.reset();
    const auto soon = world.Call(method, request);
    world.CatchUp();
    world.world.scheduler().RunFor(200ms);
    EXPECT_EQ(soon->code(), StatusCode::kOk) << "it has caught up, but has not announced that";

    world.question.reset();
    world.AddTransactions({{.id = "seen in an event"}});
    const auto patient = world.Call(method, request);
    world.world.scheduler().RunFor(1s);
    EXPECT_THAT(world.other.answers.asked, SizeIs(1));
    world.CatchUp();
    EXPECT_EQ(patient->code(), StatusCode::kOk) << "it was only a second behind";
  }
}

TEST(GatewayLag, AfterARefusedQueryTwoOlderResultsDoNotConfirmEachOther) {
  LaggingEndorserWorld world(/*is_sibling=*/true);
  world.AddEndorser(1, 0);
  --world.members.members.back().height;
  world.own.answers.status = 500;
  world.own.answers.message = std::string(endorsement::kRefusedQuery) + "collection 'prices'";
  EXPECT_EQ(world.CallFor(8s, "Endorse", world.EndorseRequest({"Org1MSP", "Org2MSP"}))->code(),
            StatusCode::kUnavailable);
}

TEST(GatewayLag, ALaggingPeerCostsOneWaitUntilItHasCaughtUp) {
  for (const bool is_announced : {false, true}) {
    LaggingEndorserWorld world;
    const auto waits = [&] {
      const auto call = world.Call("Evaluate", world.EndorseRequest({"Org2MSP"}));
      world.world.scheduler().RunFor(200ms);
      return !call->end();
    };
    const auto commit = [&](const std::string& id) {
      world.AddTransactions({{.id = id}});
      EXPECT_THAT(world.Ask("CommitStatus", world.StatusRequest(id))->messages(), SizeIs(1));
    };
    EXPECT_TRUE(waits());
    commit("second");
    EXPECT_FALSE(waits()) << "the first question has outlasted its call";
    const auto probe = std::move(world.question);
    EXPECT_FALSE(waits());
    EXPECT_EQ(world.question, nullptr) << "one question is open at a time";
    if (is_announced) {
      world.members.members.back().height = world.chain.height();
    } else {
      probe->Respond({});
    }
    commit("third");
    EXPECT_TRUE(waits());
  }
}

TEST(GatewayLag, AfterARejectionASiblingNeedsAlsoCommitsWhoseStatusNobodyHasAskedFor) {
  LaggingEndorserWorld world(/*is_sibling=*/true);
  world.own.answers.status = 404;
  const auto first = world.Call("Endorse", world.EndorseRequest({"Org1MSP"}));
  world.CatchUp();
  ASSERT_EQ(first->code(), StatusCode::kOk);

  world.AddTransactions({{.id = "seen in an event"}});
  constexpr int kDuplicateId = 9;
  world.AddTransactions({{.id = "written", .code = kDuplicateId}});
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest({"Org1MSP"}))->code(), StatusCode::kAborted);
  EXPECT_TRUE(world.question->request().ToString().contains("seen in an event"));
  EXPECT_THAT(world.other.answers.asked, SizeIs(1));
}

// This peer reaches no orderer. Its sibling has submitted a transaction, and has it in the next block.
struct CutOffGatewayWorld : EndorseWorld {
  CutOffGatewayWorld() {
    EXPECT_THAT(Ask("Submit", SubmitRequest())->messages(), ElementsAre("answer of fabric"));
    sibling.answer = [this](std::unique_ptr<base::UnaryCall> call) {
      ::gateway::CommitStatusResponse status;
      status.set_block_number(block);
      call->Respond({.status = {}, .response = base::Bytes(status.SerializeAsString())});
    };
  }

  std::uint64_t block = chain.height();
  FabricPeer& sibling = AddFabricPeer("fabric", block);
  OtherEndorser endorser{sibling.host};
};

TEST(GatewayLag, TheSiblingThatSubmitsGivesTheStatusAndLaterReadsAreAsNew) {
  CutOffGatewayWorld world;
  const auto status = world.Ask("CommitStatus", world.StatusRequest("t"));
  EXPECT_EQ(status->Parsed<::gateway::CommitStatusResponse>().block_number(), world.block);
  EXPECT_THAT(world.Ask("Evaluate", world.ProposalRequest())->messages(),
              ElementsAre(::testing::HasSubstr("result of fabric")));

  world.sibling.host.Crash(simulation::CrashKind::kProcess);
  world.AddFabricPeer("cut-off", world.block).answer =
      Failing({.code = StatusCode::kDeadlineExceeded, .message = "no such transaction yet", .details = {}});
  const auto refused = world.Call("Evaluate", world.ProposalRequest());
  world.world.scheduler().RunFor(20s);
  EXPECT_EQ(refused->code(), StatusCode::kUnavailable);
  EXPECT_THAT(world.fabric.back()->asked, ElementsAre("CommitStatus"));

  const auto waiting = world.Call("Endorse", world.EndorseRequest({"Org1MSP"}));
  world.world.scheduler().RunFor(1s);
  EXPECT_THAT(world.own.answers.asked, IsEmpty());
  world.AddTransactions({{.id = "t"}});
  world.Settle();
  EXPECT_THAT(EndorseWorld::EndorsersOf(*waiting), ElementsAre("own"));
}

TEST(GatewayLag, AnotherPeerGetsOnlyTheStatusesThatThisPeerHasItself) {
  CutOffGatewayWorld world;
  ::gateway::SignedCommitStatusRequest signed_request;
  ::gateway::CommitStatusRequest request;
  ASSERT_TRUE(signed_request.ParseFromString(world.StatusRequest("t")));
  ASSERT_TRUE(request.ParseFromString(signed_request.request()));
  world.AddFabricPeer("asking", world.block, /*organization=*/1);
  world.members.members.back().identity = base::Bytes(request.identity());
  world.Settle();
  const auto status = world.Call("CommitStatus", signed_request.SerializeAsString());
  world.world.scheduler().RunFor(10s);
  EXPECT_FALSE(status->end());
  world.AddTransactions({{.id = "t"}});
  world.Settle();
  EXPECT_THAT(status->messages(), SizeIs(1));
}

TEST(GatewayLag, APeerThatStillGetsBlocksGivesTheStatusItself) {
  CutOffGatewayWorld world;
  const auto status = world.Call("CommitStatus", world.StatusRequest("t"));
  world.world.scheduler().RunFor(1s);
  EXPECT_FALSE(status->end());
  world.AddTransactions({{.id = "t"}});
  world.world.scheduler().RunFor(100ms);
  EXPECT_THAT(status->messages(), SizeIs(1));
}

TEST(GatewayLag, ASiblingIsAskedForFewStatusesAtATimeAndAgainAfterAFailure) {
  CutOffGatewayWorld world;
  std::vector<std::unique_ptr<base::UnaryCall>> held;
  const auto answer = std::exchange(world.sibling.answer, [&](auto call) { held.push_back(std::move(call)); });
  const std::string request = world.StatusRequest("t");
  std::vector<std::unique_ptr<ClientCall>> calls;
  while (calls.size() < 110) calls.push_back(world.Call("CommitStatus", request));
  world.Settle();
  EXPECT_THAT(held, SizeIs(90));
  world.sibling.answer = answer;
  held.clear();
  world.world.scheduler().RunFor(10s);
  EXPECT_TRUE(std::ranges::all_of(calls, [](const auto& call) { return call->messages().size() == 1; }));
}

TEST(GatewayLag, AnEndorserThatIsCurrentOrUnavailableIsNotAskedAgain) {
  LaggingEndorserWorld world;
  world.other.answers.failure = {.code = StatusCode::kUnavailable, .message = "the peer stops", .details = {}};
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kAborted);
  world.other.answers.failure = {};
  world.other.answers.status = 404;
  world.members.members.back().height = world.chain.height();
  EXPECT_EQ(world.Ask("Endorse", world.EndorseRequest())->code(), StatusCode::kAborted);
  EXPECT_THAT(world.other.answers.asked, SizeIs(2));
}

TEST(GatewayLag, ConcurrentCallsEachWaitForALaggingPeerAndThenFail) {
  LaggingEndorserWorld world;
  const auto first = world.CallFor(100ms, "Endorse", world.EndorseRequest({"Org2MSP"}));
  const auto first_question = std::move(world.question);
  const auto second = world.Ask("Endorse", world.EndorseRequest({"Org2MSP"}));
  EXPECT_EQ(first->code(), StatusCode::kAborted);
  EXPECT_EQ(second->code(), StatusCode::kAborted);
}

TEST(GatewayLag, APeerThatRefusesStatusQuestionsMustTellItsHeight) {
  LaggingEndorserWorld world;
  world.statuses.Reset();
  const std::string request = world.EndorseRequest({"Org2MSP"});
  const auto refused = world.Ask("Evaluate", request);
  EXPECT_THAT(ErrorDetailsOf(refused->end().value()), ElementsAre(::testing::HasSubstr("ACLs")));

  world.other.height = world.chain.height() - 1;
  const auto call = world.CallFor(1s, "Evaluate", request);
  EXPECT_THAT(world.other.answers.asked, IsEmpty());
  world.other.height = world.chain.height();
  world.world.scheduler().RunFor(100ms);
  EXPECT_EQ(call->code(), StatusCode::kOk);
}

TEST(GatewayLag, APeerMustTellItsHeightIfNoRecentValidTransactionIsKnown) {
  constexpr int kConflict = 11;
  for (const std::string_view cause : {"conflicts", "snapshot", "disk"}) {
    SCOPED_TRACE(cause);
    EndorseWorld world;
    OtherEndorser& other = world.AddEndorser(1, 0);
    other.height = world.chain.height();
    world.AddTransactions({{.id = "written"}});
    for (int i = 0; cause == "conflicts" && i < 20; ++i) world.AddTransactions({{.id = "late", .code = kConflict}});
    if (cause == "snapshot") world.chain.BeginAt(world.chain.height());
    world.chain.is_unreadable = cause == "disk";
    EXPECT_EQ(world.Ask("Evaluate", world.EndorseRequest({"Org2MSP"}))->code(), StatusCode::kUnavailable);
    EXPECT_THAT(other.answers.asked, IsEmpty());
    other.height = world.chain.height();
    EXPECT_EQ(world.Ask("Evaluate", world.EndorseRequest({"Org2MSP"}))->code(), StatusCode::kOk);
  }
}

TEST(GatewayLag, APeerThatHasRestartedMustProveItsHeightAgain) {
  for (const bool is_announced : {false, true}) {
    LaggingEndorserWorld world;
    const std::string request = world.EndorseRequest({"Org2MSP"});
    const auto first = world.Call("Evaluate", request);
    world.CatchUp();
    ASSERT_EQ(first->code(), StatusCode::kOk);
    if (is_announced) world.members.members.back().height = world.chain.height();

    ++world.members.members.back().incarnation;
    world.Settle();
    EXPECT_EQ(world.CallFor(5s, "Evaluate", request)->code(), StatusCode::kUnavailable);
    world.question.reset();
    const auto later = world.Call("Evaluate", request);
    world.CatchUp();
    EXPECT_EQ(later->code(), StatusCode::kOk);
  }
}

TEST(GatewayLag, NoPeerIsAskedForTheStatusOfAConfigurationUpdate) {
  LaggingEndorserWorld world;
  world.chain.Add(Validated(world.blocks.genesis()));
  world.other.height = world.chain.height();
  EXPECT_EQ(world.CallFor(1s, "Evaluate", world.EndorseRequest({"Org2MSP"}))->code(), StatusCode::kOk);
  EXPECT_EQ(world.question, nullptr);
}

TEST(GatewayLag, AnOverduePeerThatHasCaughtUpAnswersAllConcurrentCalls) {
  LaggingEndorserWorld world;
  const std::string request = world.EndorseRequest({"Org2MSP"});
  ASSERT_EQ(world.CallFor(5s, "Evaluate", request)->code(), StatusCode::kUnavailable);
  world.question.reset();
  const auto first = world.Call("Evaluate", request);
  const auto second = world.CallFor(50ms, "Evaluate", request);
  world.CatchUp();
  EXPECT_EQ(first->code(), StatusCode::kOk);
  EXPECT_EQ(second->code(), StatusCode::kOk);
}

TEST(GatewayLag, NoSiblingsGatewayGetsACallThatItWouldPassOnToALaggingPeer) {
  for (const char* method : {"Evaluate", "Endorse"}) {
    for (const bool is_named : {true, false}) {
      SCOPED_TRACE(std::string(method) + (is_named ? " for Org2MSP" : " without the chaincode"));
      LaggingEndorserWorld world;
      world.members.members[0].chaincodes = {LifecycleOfNode()};
      const FabricPeer& sibling = world.AddFabricPeer("sibling", world.chain.height());
      if (!is_named) world.members.members.back().chaincodes.clear();
      const auto call =
          world.CallFor(8s, method, is_named ? world.EndorseRequest({"Org2MSP"}) : world.EndorseRequest());
      EXPECT_NE(call->code(), StatusCode::kOk);
      EXPECT_THAT(sibling.asked, IsEmpty());
    }
  }
}

TEST(GatewayLag, ASiblingsFailureIsNeverTakenForAStatus) {
  CutOffGatewayWorld world;
  const auto answer = std::exchange(world.sibling.answer, Failing({StatusCode::kUnavailable, "the peer stops", {}}));
  const auto status = world.Ask("CommitStatus", world.StatusRequest("t"));
  world.sibling.answer = [](std::unique_ptr<base::UnaryCall> call) { call->Respond({{}, base::Bytes("\xff")}); };
  world.Settle();
  world.sibling.answer = answer;
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());  // No call goes to a Grapevine gateway.
  world.Settle();
  EXPECT_FALSE(status->end());
  world.members.members.back().chaincodes.pop_back();
  world.Settle();
  EXPECT_EQ(status->Parsed<::gateway::CommitStatusResponse>().block_number(), world.block);
}

TEST(GatewayLag, AnotherOrganisationIsNotAskedForAStatusAfterASiblingsFailure) {
  CutOffGatewayWorld world;
  const FabricPeer& foreign = world.AddFabricPeer("foreign", world.block + 5, /*organization=*/1);
  const auto answer = std::exchange(world.sibling.answer, Failing({StatusCode::kUnavailable, "the peer stops", {}}));
  const auto status = world.Ask("CommitStatus", world.StatusRequest("t"));
  world.sibling.answer = answer;
  world.world.scheduler().RunFor(10s);
  EXPECT_THAT(foreign.asked, IsEmpty());
  EXPECT_THAT(status->messages(), SizeIs(1));
}

TEST(GatewayLag, APeerThatKnowsThatItIsCutOffDelaysNoFurtherCall) {
  CutOffGatewayWorld world;
  world.Ask("CommitStatus", world.StatusRequest("t"));
  EXPECT_EQ(world.CallFor(100ms, "CommitStatus", world.StatusRequest("u"))->code(), StatusCode::kOk);
  EXPECT_THAT(world.CallFor(100ms, "Evaluate", world.ProposalRequest())->messages(),
              ElementsAre(::testing::HasSubstr("result of fabric")));
  EXPECT_THAT(world.sibling.asked, ElementsAre("Submit", "CommitStatus", "CommitStatus"));
}

TEST(GatewayLag, ACutOffPeerExecutesOnceWhenItHasTheReportedBlock) {
  CutOffGatewayWorld world;
  ++world.block;
  world.Ask("CommitStatus", world.StatusRequest("t"));
  world.members.members.pop_back();
  world.own.delay = 3s;
  const auto call = world.CallFor(100ms, "Evaluate", world.ProposalRequest());
  for (const std::size_t executions : {0U, 1U, 1U}) {
    world.AddTransactions({});
    world.world.scheduler().RunFor(100ms);
    EXPECT_THAT(world.own.answers.asked, SizeIs(executions));
  }
  world.Settle();
  EXPECT_EQ(call->code(), StatusCode::kOk);
}

TEST(GatewayLag, ACurrentEndorserIsAskedFirstSoThatALaggingOneDelaysNothing) {
  LaggingEndorserWorld world(/*is_sibling=*/true);
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  world.members.members.back().chaincodes.push_back(LifecycleOfNode());
  world.AddEndorser(1, 0);
  const std::string request = world.EndorseRequest({"Org1MSP", "Org2MSP"});
  for (int i = 0; i < 5; ++i) EXPECT_EQ(world.CallFor(200ms, "Endorse", request)->code(), StatusCode::kOk);
}

TEST(GatewayLag, LaggingEndorsersDoNotVouchForEachOtherWhenTheCurrentOneFails) {
  LaggingEndorserWorld world;
  world.AddEndorser(0, 1);
  --world.members.members.back().height;
  world.own.answers.failure = {.code = StatusCode::kUnavailable, .message = "it stops", .details = {}};
  const auto call = world.CallFor(1s, "Endorse", world.EndorseRequest({"Org1MSP", "Org2MSP"}));
  EXPECT_FALSE(call->end());
  world.CatchUp();
  EXPECT_THAT(EndorseWorld::EndorsersOf(*call), UnorderedElementsAre("peer1.org1", "peer0.org2"));
}

}  // namespace
}  // namespace grapevine::services
