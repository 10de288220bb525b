// Which calls a gateway refuses, delays and finishes when it has too many.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "endorsement/admission.h"
#include "services/endorse_world.h"
#include "services/gateway/refusal_pace.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using LoadCalls = std::vector<std::unique_ptr<ClientCall>>;

// Its gateway has admission control, with memory for four calls of unknown size.
struct LoadedWorld : EndorseWorld {
  explicit LoadedWorld(GatewayConfig config) {
    config.admission = &admission;
    gateway.reset();
    gateway = std::make_unique<Gateway>(
        peer.environment(),
        GatewayParts{.server = peer.server(),
                     .transport = peer.transport(),
                     .channels = channels,
                     .members = members,
                     .queries = &own,
                     .orderers = &dialer,
                     .find_orderers = [this](const std::string&) { return ordering_service; }},
        EndorserIdentity{.msp = local->msp, .identity = local->serialized_identity, .crypto = *crypto}, config);
  }
  ~LoadedWorld() { gateway.reset(); }

  LoadCalls CallMany(std::size_t count, const std::string& method, const std::string& request) {
    LoadCalls calls;
    while (calls.size() < count) calls.push_back(Call(method, request));
    return calls;
  }
  void RunFor(base::Duration time) { world.scheduler().RunFor(time); }

  endorsement::Admission admission{
      peer.executor(), peer.metrics(), {.memory_bytes = 6 * endorsement::CallMemory::kSmallCall}};
};

std::ptrdiff_t CountEnded(const LoadCalls& calls, StatusCode code) {
  return std::ranges::count_if(calls, [&](const auto& call) { return call->end() && call->code() == code; });
}

TEST(GatewayLoad, OnlyNewWorkIsRefused) {
  LoadedWorld world({.max_calls = 10});
  world.AddOrderer();
  world.own.answers.is_silent = true;
  const LoadCalls evaluations = world.CallMany(20, "Evaluate", world.ProposalRequest());
  const LoadCalls submissions = world.CallMany(50, "Submit", world.SubmitRequest(100));
  world.RunFor(500ms);
  EXPECT_EQ(CountEnded(evaluations, StatusCode::kResourceExhausted), 11);
  EXPECT_EQ(CountEnded(submissions, StatusCode::kOk), 50);
  EXPECT_EQ(world.own.running, 4) << "the others wait for memory";
}

TEST(GatewayLoad, ACallIsNotBegunAfterItsDeadline) {
  LoadedWorld world({});
  world.own.answers.is_silent = true;
  LoadCalls first = world.CallMany(4, "Evaluate", world.ProposalRequest());
  const ClientCall late(world.connection->Open("/gateway.Gateway/Evaluate", {.metadata = {}, .timeout = 100ms}),
                        base::Bytes(world.ProposalRequest()), 1);
  const LoadCalls patient = world.CallMany(1, "Evaluate", world.ProposalRequest());
  world.RunFor(200ms);
  EXPECT_EQ(late.code(), StatusCode::kDeadlineExceeded);
  world.own.answers.is_silent = false;
  first.clear();
  world.RunFor(200ms);
  EXPECT_EQ(CountEnded(patient, StatusCode::kOk), 1);
  EXPECT_EQ(world.own.answers.asked.size(), 5U);
  EXPECT_EQ(world.peer.metrics().Snapshot().at("grapevine_admission_memory_bytes"), 0);
}

TEST(GatewayLoad, CallsThatWaitHearThatThePeerStops) {
  LoadedWorld world({});
  world.own.answers.is_silent = true;
  const LoadCalls calls = world.CallMany(10, "Evaluate", world.ProposalRequest());
  world.RunFor(100ms);
  world.gateway->Stop();
  world.RunFor(5s);
  EXPECT_EQ(CountEnded(calls, StatusCode::kUnavailable), 10);
  EXPECT_EQ(world.own.answers.asked.size(), 4U);
}

TEST(GatewayLoad, ACallThatWaitsForAnotherPeerHoldsOnlyWhatItUses) {
  constexpr std::size_t kBytes = 200'000;
  LoadedWorld world({});
  world.AddEndorser(1, 0).answers.is_silent = true;
  const std::string value(kBytes, 'x');
  const auto planned = world.Call("Endorse", world.EndorseRequest({}, value));
  const auto named = world.Call("Endorse", world.EndorseRequest({"Org1MSP", "Org2MSP"}, value));
  const auto evaluation = world.Call("Evaluate", world.EndorseRequest({"Org2MSP"}, value));
  world.RunFor(2s);
  EXPECT_NEAR(static_cast<double>(world.peer.metrics().Snapshot().at("grapevine_admission_memory_bytes")), 3 * kBytes,
              20'000);
}

TEST(GatewayLoad, SmallCallsPassEndorsementsThatWaitForAHungPeer) {
  LoadedWorld world({});
  world.AddEndorser(1, 0).answers.is_silent = true;
  const LoadCalls hung =
      world.CallMany(30, "Endorse", world.EndorseRequest({"Org1MSP", "Org2MSP"}, std::string(400'000, 'x')));
  world.RunFor(20s);
  ASSERT_LT(world.own.answers.asked.size(), hung.size()) << "the memory is used up";
  const LoadCalls reads = world.CallMany(10, "Evaluate", world.ProposalRequest());
  const LoadCalls writes = world.CallMany(1, "Endorse", world.EndorseRequest({"Org1MSP"}));
  world.RunFor(50ms);
  EXPECT_EQ(CountEnded(reads, StatusCode::kOk), 10);
  EXPECT_EQ(CountEnded(writes, StatusCode::kOk), 1);
}

TEST(GatewayLoad, EnvelopesWaitForABusyOrdererWithoutUsingUpItsTime) {
  LoadedWorld world({});
  GivenOrderer& orderer = world.AddOrderer();
  orderer.delay = 8s;
  const LoadCalls calls = world.CallMany(10, "Submit", world.SubmitRequest(std::size_t{2} << 20));
  world.RunFor(7s);
  EXPECT_EQ(orderer.envelopes.size(), 4U);
  world.RunFor(30s);
  EXPECT_EQ(CountEnded(calls, StatusCode::kOk), 10);
  EXPECT_EQ(orderer.envelopes.size(), 10U);
}

TEST(GatewayLoad, EnvelopesThatWaitForASilentOrdererFailWithTheFirst) {
  LoadedWorld world({});
  GivenOrderer& orderer = world.AddOrderer();
  orderer.is_silent = true;
  const LoadCalls calls = world.CallMany(10, "Submit", world.SubmitRequest(std::size_t{2} << 20));
  world.RunFor(35s);
  EXPECT_EQ(CountEnded(calls, StatusCode::kUnavailable), 10);
  EXPECT_EQ(orderer.envelopes.size(), 4U);
  orderer.is_silent = false;
  EXPECT_EQ(world.Ask("Submit", world.SubmitRequest(100))->code(), StatusCode::kOk);
}

TEST(GatewayLoad, RefusalsAreSpreadOutOnlyInAStorm) {
  RefusalPace pace;
  base::SteadyTime now{1h};
  for (int i = 0; i < RefusalPace::kBurst; ++i) ASSERT_EQ(pace.NextDelay(now, 100), 0s);
  EXPECT_EQ(pace.NextDelay(now, RefusalPace::kLargestRequest + 1), 0s);
  for (base::Duration delay = 1ms; delay <= RefusalPace::kLongestDelay; delay += 1ms) {
    ASSERT_EQ(pace.NextDelay(now, 100), delay);
  }
  EXPECT_EQ(pace.NextDelay(now, 100), 0s) << "no more calls are kept";
  now += 6s;
  EXPECT_EQ(pace.NextDelay(now, 100), 0s);
}

}  // namespace
}  // namespace grapevine::services
