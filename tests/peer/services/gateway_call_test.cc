// Tests the rules that all methods of the gateway share: refusals, limits, error details and the end of a call.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/endorse_world.h"
#include "services/gateway/endorser_answer.h"
#include "services/gateway/error_details.h"
#include "services/gateway/gateway_observer.h"
#include "services/gateway/refusal_pace.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Every call stays open in this world, because neither the chaincode nor the orderer answers.
struct OpenCallsWorld : EndorseWorld {
  explicit OpenCallsWorld(const GatewayConfig& config = {}) : EndorseWorld(config) {
    own.answers.is_silent = orderer.is_silent = true;
  }

  GivenOrderer& orderer = AddOrderer();
  const std::map<std::string, std::string> requests = {{"Evaluate", ProposalRequest()},
                                                       {"Endorse", ProposalRequest()},
                                                       {"Submit", SubmitRequest()},
                                                       {"CommitStatus", StatusRequest("t")},
                                                       {"ChaincodeEvents", EventsRequest()}};
};

TEST(GatewayCalls, AMalformedOrIncompleteRequestIsAnInvalidArgument) {
  OpenCallsWorld world;
  const auto refusal = [&](const std::string& method, const std::string& request) {
    const auto call = world.Ask(method, request);
    EXPECT_EQ(call->code(), StatusCode::kInvalidArgument) << method;
    return call->end().value().message;
  };
  for (const auto& [method, request] : world.requests) {
    EXPECT_THAT(refusal(method, request + "\xff"), HasSubstr("malformed"));
  }
  for (const char* method : {"CommitStatus", "ChaincodeEvents"}) {
    EXPECT_THAT(refusal(method, wire::FieldWriter().Bytes(1, "\xff").Take()), HasSubstr("malformed"));
    // Both requests need their first three fields.
    for (const auto& [first, second] : {std::pair(1U, 2U), {1U, 3U}, {2U, 3U}}) {
      const std::string request = wire::FieldWriter().Bytes(first, "a").Bytes(second, "b").Take();
      EXPECT_THAT(refusal(method, wire::FieldWriter().Bytes(1, request).Take()), HasSubstr("needs a"));
    }
  }
  Listener without_request(world.connection->Open("/gateway.Gateway/Evaluate", {}), 1);
  without_request.stream().HalfClose();
  world.Settle();
  EXPECT_THAT(without_request.heard(), ElementsAre(HasSubstr("INVALID_ARGUMENT")));
}

TEST(GatewayCalls, LeavingAChannelEndsOnlyItsOwnCalls) {
  OpenCallsWorld world;
  const Listener without_request(world.connection->Open("/gateway.Gateway/Evaluate", {}), 1);
  std::map<std::string, std::unique_ptr<ClientCall>> calls;
  for (const auto& [method, request] : world.requests) calls[method] = world.CallFor(100ms, method, request);
  ValidatedChain other(world.peer.environment());
  other.Add(world.chain.block(0).ToString());
  world.channels.Open("other", other);
  world.channels.Close("other");
  world.world.scheduler().RunFor(1s);
  for (const auto& [method, call] : calls) EXPECT_FALSE(call->end()) << method;
  world.channels.Close("mychannel");
  world.gateway->Stop();
  world.Settle();
  for (const auto& [method, call] : calls) {
    EXPECT_EQ(call->code(), StatusCode::kUnavailable) << method;
    EXPECT_THAT(call->end().value().message, HasSubstr("leaves the channel")) << method;
  }
}

TEST(GatewayCalls, ACallAboveItsLimitIsRefusedAndHasNoEffect) {
  OpenCallsWorld world({.max_calls = 1, .max_waiting = 1, .max_event_streams = 1});
  const auto effects = [&] {
    return world.own.answers.asked.size() + world.orderer.envelopes.size() + world.chain.reads();
  };
  for (const auto& [method, request] : world.requests) {
    auto first = world.CallFor(100ms, method, request);
    const std::size_t before = effects();
    EXPECT_EQ(world.CallFor(100ms, method, request)->code(), StatusCode::kResourceExhausted) << method;
    EXPECT_EQ(effects(), before) << method;
    EXPECT_FALSE(first->end()) << method;
    first.reset();
    world.Settle();
  }
}

TEST(GatewayCalls, ADelayedRefusalComesBeforeTheClientsDeadline) {
  OpenCallsWorld world({.max_waiting = 1});
  const auto first = world.CallFor(100ms, "Submit", world.SubmitRequest());
  std::vector<std::unique_ptr<ClientCall>> storm(RefusalPace::kBurst + 100);
  for (auto& call : storm) call = world.Call("Submit", "");
  const ClientCall urgent(world.connection->Open("/gateway.Gateway/Submit", {.metadata = {}, .timeout = 50ms}), {}, 1);
  world.world.scheduler().RunFor(60ms);
  EXPECT_EQ(urgent.code(), StatusCode::kResourceExhausted);
  EXPECT_FALSE(storm.back()->end());
  world.Settle();
  EXPECT_EQ(storm.back()->code(), StatusCode::kResourceExhausted);
}

TEST(GatewayCalls, AClientThatDoesNotReadToTheEndFreesItsPlaceAndIsCutOff) {
  constexpr std::size_t kEvents = 6;  // They exceed the stream's window.
  GatewayWorld world({.max_event_streams = 1, .max_unsent_bytes = SIZE_MAX});
  const auto stalled = world.Call("ChaincodeEvents", world.EventsRequest(), nullptr, /*credit=*/0);
  world.Settle();
  for (std::size_t i = 0; i < kEvents; ++i) world.AddTransactions({{.id = "t", .event = std::string(70'000, 'x')}});
  world.Settle();
  world.channels.Close("mychannel");
  EXPECT_EQ(world.CallFor(1min, "ChaincodeEvents", world.EventsRequest())->code(), StatusCode::kPermissionDenied);
  stalled->stream().Read(kEvents);
  world.Settle();
  EXPECT_TRUE(stalled->end());
  EXPECT_LT(stalled->messages().size(), kEvents);
}

TEST(GatewayCalls, AnObserverLearnsOnceHowEachCallEnds) {
  struct : GatewayObserver {
    Ended Begin(std::string_view, const base::Bytes&) override {
      return [this](const base::Status& status) { codes.push_back(status.code); };
    }
    std::vector<StatusCode> codes;
  } observer;
  OpenCallsWorld world({.observer = &observer});
  world.Ask("Submit", "");
  world.Ask("Evaluate", world.ProposalRequest());
  world.Settle();
  EXPECT_THAT(observer.codes, ElementsAre(StatusCode::kInvalidArgument, StatusCode::kCancelled));
}

TEST(GatewayCalls, ErrorDetailsNameEachPeerAndIncludeItsOwnDetails) {
  const base::Status inner =
      WithDetails(StatusCode::kUnavailable, "no endorser", {{"far:1", "Org2MSP", {.message = "\xff", .details = {}}}});
  const base::Status outer = WithDetails(StatusCode::kAborted, "failed", {{"near:1", "Org1MSP", inner}});
  EXPECT_THAT(ErrorDetailsOf(outer), ElementsAre("near:1 Org1MSP no endorser", "far:1 Org2MSP (not text)"));
  EXPECT_EQ(ledger::BytesField(outer.details, 2), "failed");
}

TEST(GatewayCalls, OnlyAChaincodesRefusalOrTheOwnPeersIsFinal) {
  const std::tuple<base::UnaryResult, StatusCode, bool> cases[] = {
      {GivenAnswers{.name = "a", .status = 199}.Answer(), StatusCode::kUnknown, true},
      {GivenAnswers{.name = "a", .status = 399}.Answer(), StatusCode::kOk, false},
      {GivenAnswers{.name = "a", .payload = "", .status = 400}.Answer(), StatusCode::kUnknown, true},
      {GivenAnswers{.name = "a", .payload = "", .status = 500}.Answer(), StatusCode::kAborted, false},
      {{.status = {}, .response = base::Bytes("\xff")}, StatusCode::kUnavailable, false}};
  for (const auto& [result, code, is_final] : cases) {
    const EndorserAnswer answer = Understand(result, /*is_own=*/false);
    EXPECT_EQ(std::pair(answer.status.code, answer.is_final), std::pair(code, is_final)) << answer.status.message;
  }
  const base::UnaryResult denied{.status = {StatusCode::kUnknown, "access denied", {}}, .response = {}};
  for (const bool is_own : {false, true}) EXPECT_EQ(Understand(denied, is_own).is_final, is_own);
}

}  // namespace
}  // namespace grapevine::services
