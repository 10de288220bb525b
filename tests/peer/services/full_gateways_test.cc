// Peers with little memory, each with a real gateway, Endorser service and endorser around a scripted chaincode.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaincode/definition.h"
#include "chaincode/launcher.h"
#include "endorsement/admission.h"
#include "services/endorse_world.h"
#include "services/query_world.h"
#include "services/scripted_chaincode.h"
#include "simulation/simulated_disk.h"

namespace grapevine::services {
namespace {

constexpr std::size_t kSmallPeersPool = std::size_t{16} << 20;
constexpr std::size_t kStoredValueBytes = 3'000'000;

// A peer of one organisation.
struct SmallPeer final : chaincode::Launcher, endorsement::PrivateSetSink {
  SmallPeer(QueryWorld& in, std::size_t index)
      : world(in), organization(in.network.organizations()[index]), member(in.network.peer(index, 0)) {
    members.members.push_back(AsMember());
    members.members[0].is_self = true;
    const base::Handle dial = world.application.transport().Dial(
        host.endpoint(), 3s, [this](auto dialled) { connection = std::move(dialled.value()); });
    EXPECT_TRUE(world.world.scheduler().RunUntil([this] { return connection != nullptr; }, 3s));
  }

  simulation::Host& AddHost() {
    simulation::HostOptions options;
    options.tls.server_certificate = msp::Certificate::FromPem(member.tls_certificate).value()->der();
    return world.world.AddHost(member.name.substr(0, member.name.find(".example")), options);
  }
  Member AsMember() const {
    return {.organization = member.msp_id,
            .identity = member.SerializedIdentity(),
            .endpoint = host.endpoint(),
            .external_endpoint = {},
            .height = world.chain.height(),
            .chaincodes = {LifecycleOfNode(), {"basic", "1", {}}, {"other", "1", {}}}};
  }

  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return host.executor().After({}, [this, package_id, launched = std::move(launched)]() mutable {
      launched((package_id.starts_with("basic") ? basic : other).Launch(package_id));
    });
  }
  base::Result<std::optional<base::Handle>> AwaitSets(const std::string&, const endorsement::NeededSets&,
                                                      Awaited) override {
    return std::nullopt;
  }
  base::Handle Distribute(const std::string&, const std::string&, std::uint64_t,
                          std::vector<endorsement::DistributedSet>,
                          std::move_only_function<void(base::Result<void>)>) override {
    return {};
  }

  std::unique_ptr<ClientCall> Call(const std::string& method, const std::string& script,
                                   const std::vector<std::string>& named = {}, std::size_t padding = 0,
                                   const std::string& chaincode = "basic") {
    ::gateway::EndorseRequest request;
    request.set_channel_id("mychannel");
    for (const std::string& name : named) request.add_endorsing_organizations(name);
    protos::SignedProposal& proposal = *request.mutable_proposed_transaction();
    std::vector<std::string> arguments = {script};
    if (padding > 0) arguments.emplace_back(padding, 'p');
    proposal.set_proposal_bytes(world.ProposalOf(
        {.chaincode = chaincode, .arguments = arguments, .nonce = member.msp_id + std::to_string(++calls)},
        world.user));
    proposal.set_signature(world.user.key.Sign(proposal.proposal_bytes()));
    return std::make_unique<ClientCall>(connection->Open("/gateway.Gateway/" + method, {}),
                                        base::Bytes(request.SerializeAsString()), 1);
  }
  auto Metric(const char* name) { return host.metrics().Snapshot().at(name); }

  QueryWorld& world;
  const testnet::Organization& organization;
  const testnet::Member& member;
  simulation::Host& host = AddHost();
  msp::LocalMsp local = msp::LoadLocalMsp(testnet::LocalMspFolder(organization, member), member.msp_id,
                                          msp::MspVersion::kV1_4_3, host.executor().WallNow())
                            .value();
  msp::MspMessageCrypto crypto{host.environment(), local};
  ScriptedChaincode basic{host.executor()};
  ScriptedChaincode other{host.executor()};
  simulation::SimulatedDisk disk;
  chaincode::Chaincodes chaincodes{host.environment(), *this};
  chaincode::InstalledPackages packages{
      host.environment(), disk, "packages", chaincode::PackageList().InDevelopment(), {}};
  endorsement::Admission admission{
      host.executor(), host.metrics(), {.memory_bytes = kSmallPeersPool, .largest_call_bytes = 2 * kSmallPeersPool}};
  EndorserIdentity identity{.msp = local.msp, .identity = local.serialized_identity, .crypto = crypto};
  endorsement::Endorser endorser{host.environment(),
                                 {.msp = local.msp,
                                  .identity = local.serialized_identity,
                                  .sign = msp::SignerOf(local),
                                  .chaincodes = chaincodes,
                                  .packages = packages,
                                  .private_sets = *this,
                                  .channels = world.channels},
                                 {.time_window = {}, .implicit_collections = {}, .max_reads = 2}};
  ProposalService service{host.environment(),        host.server(), world.channels, identity,
                          {.admission = &admission}, &endorser};
  GivenMembers members;
  Gateway gateway{host.environment(),
                  {.server = host.server(),
                   .transport = host.transport(),
                   .channels = world.channels,
                   .members = members,
                   .queries = &service},
                  identity,
                  {.admission = &admission}};
  std::unique_ptr<base::Connection> connection;
  int calls = 0;
};

class FullGateways : public ::testing::Test {
 protected:
  FullGateways() {
    for (const std::string name : {"basic", "other"}) {
      DefineChaincode(world_.chain, name, 1, ReferenceTo("/Channel/Application/Endorsement"));
      WriteKey(world_.chain, "_lifecycle", "namespaces/fields/" + name + "/EndorsementInfo",
               wire::FieldWriter().Element(2, "").Take());
      WriteKey(world_.chain, name, "key", std::string(kStoredValueBytes, 'v'));
      Approve("Org1MSP", name);
      Approve("Org2MSP", name);
    }
    first_.members.members.push_back(second_.AsMember());
    second_.members.members.push_back(first_.AsMember());
  }

  void Approve(const std::string& organization, const std::string& name) {
    chaincode::Parameters parameters;
    parameters.validation.set_validation_plugin("vscc");
    parameters.validation.set_validation_parameter(ReferenceTo("/Channel/Application/Endorsement"));
    const auto write = [&](const std::string& key, const std::string& value) {
      WriteKey(world_.chain, state::HashedNamespace("_lifecycle", "_implicit_org_" + organization),
               crypto::Sha256(key).ToString(), crypto::Sha256(value).ToString());
      return base::Result<void>();
    };
    const auto read = [](const std::string&) { return std::optional<std::string>(); };
    EXPECT_TRUE(chaincode::WriteApproval(read, write, name, 1, parameters, ""));
  }
  // The time is shorter than any timeout that would break a deadlock.
  bool AwaitEnds(const std::vector<std::unique_ptr<ClientCall>>& calls) {
    const auto has_ended = [](const auto& call) { return call->end().has_value(); };
    return world_.world.scheduler().RunUntil([&] { return std::ranges::all_of(calls, has_ended); }, 20s);
  }
  std::vector<std::unique_ptr<ClientCall>> Evaluate(std::size_t count, const std::string& script) {
    std::vector<std::unique_ptr<ClientCall>> calls(count);
    for (auto& call : calls) call = first_.Call("Evaluate", script);
    return calls;
  }
  // A result has the last answer that the chaincode got, and so the stored value.
  void ExpectValues(const std::vector<std::unique_ptr<ClientCall>>& calls) {
    ASSERT_TRUE(AwaitEnds(calls));
    for (const auto& call : calls) {
      ASSERT_EQ(call->code(), base::StatusCode::kOk) << call->end()->message;
      const std::string result = call->Parsed<::gateway::EvaluateResponse>().result().payload();
      EXPECT_TRUE(result.contains(std::string(kStoredValueBytes, 'v'))) << result.size();
    }
  }
  bool AwaitDelayedRead() {
    return world_.world.scheduler().RunUntil([this] { return first_.Metric("grapevine_admission_delayed_reads") > 0; },
                                             5s);
  }
  void ExpectNoFailedRequest() {
    EXPECT_THAT(first_.basic.errors, ::testing::IsEmpty());
    EXPECT_THAT(first_.other.errors, ::testing::IsEmpty());
  }

  QueryWorld world_;
  SmallPeer first_{world_, 0};
  SmallPeer second_{world_, 1};
};

TEST_F(FullGateways, EndorseForEachOther) {
  constexpr std::size_t kWritten = 6'000'000;  // Even a call that only awaits the other peer exceeds the pool.
  for (const auto& named : std::vector<std::vector<std::string>>{{}, {"Org1MSP", "Org2MSP"}}) {
    std::vector<std::unique_ptr<ClientCall>> calls;
    for (int i = 0; i < 5; ++i) {
      for (SmallPeer* peer : {&first_, &second_})
        calls.push_back(peer->Call("Endorse", "w" + std::to_string(kWritten), named));
    }
    ASSERT_TRUE(AwaitEnds(calls));
    for (const auto& call : calls) {
      ASSERT_EQ(call->code(), base::StatusCode::kOk) << ::testing::PrintToString(ErrorDetailsOf(*call->end()));
      EXPECT_EQ(EndorseWorld::EndorsersOf(*call).size(), 2U);
      EXPECT_GT(call->messages()[0].size(), kWritten) << "an execution that has lost its write must not be endorsed";
    }
  }
  EXPECT_GT(first_.Metric("grapevine_admission_repeated_executions"), 0);
}

TEST_F(FullGateways, ReadsWaitUntilTheirChaincodeHasTakenEarlierAnswers) {
  ExpectValues(Evaluate(8, "get"));
  ExpectNoFailedRequest();
  EXPECT_EQ(first_.basic.most_unsent_bytes, kStoredValueBytes);
  EXPECT_EQ(first_.basic.executions, 8);
}

TEST_F(FullGateways, QueriesWaitBetweenTheirParts) {
  ExpectValues(Evaluate(8, "range"));
  ExpectNoFailedRequest();
  EXPECT_GT(first_.Metric("grapevine_admission_delayed_reads"), 0);
  EXPECT_LT(first_.basic.most_unsent_bytes, 2 * kStoredValueBytes);
}

TEST_F(FullGateways, AnExecutionWhoseWritesAreDroppedStillGetsItsAnswers) {
  ExpectValues(Evaluate(4, "w2000000 get range call"));
  ExpectNoFailedRequest();
  EXPECT_GT(first_.Metric("grapevine_admission_repeated_executions"), 0);
}

TEST_F(FullGateways, ChaincodesWithFewThreadsCallEachOther) {
  first_.basic.threads = 4;
  first_.other.threads = 2;
  auto calls = Evaluate(6, "get call");
  for (int i = 0; i < 3; ++i) calls.push_back(first_.Call("Evaluate", "get", {}, 0, "other"));
  ExpectValues(calls);
  ExpectNoFailedRequest();
  EXPECT_EQ(first_.other.most_unsent_bytes, kStoredValueBytes);
}

TEST_F(FullGateways, AnExecutionThatSleepsAfterItsReadHoldsUpNoOther) {
  const auto calls = Evaluate(8, "get sleep w1");
  ASSERT_TRUE(AwaitEnds(calls));
  for (const auto& call : calls) EXPECT_EQ(call->code(), base::StatusCode::kOk);
  ExpectNoFailedRequest();
}

TEST_F(FullGateways, AWaitingReadIsAnsweredAfterItsCallerHasLeft) {
  auto calls = Evaluate(4, "get get");
  ASSERT_TRUE(AwaitDelayedRead());
  calls.clear();
  ExpectValues(Evaluate(2, "get"));
  EXPECT_TRUE(world_.world.scheduler().RunUntil([this] { return first_.basic.is_idle(); }, 5s));
  ExpectNoFailedRequest();
}

TEST_F(FullGateways, AStoppedChaincodeHoldsUpOnlyItsOwnReadsUntilTheyTimeOut) {
  const auto late = Evaluate(4, "get");
  ASSERT_TRUE(AwaitDelayedRead());
  first_.basic.Stop();
  std::vector<std::unique_ptr<ClientCall>> others(3);
  for (auto& call : others) call = first_.Call("Evaluate", "get", {}, 0, "other");
  ExpectValues(others);
  world_.world.scheduler().RunFor(chaincode::ChaincodeConfig().execute_timeout);
  ASSERT_TRUE(AwaitEnds(late));
  first_.basic.Resume();
  ExpectValues(Evaluate(3, "get"));
  EXPECT_THAT(first_.basic.errors, ::testing::Each(::testing::EndsWith("no ledger context")));
}

TEST_F(FullGateways, AValueBeyondTheLimitFailsItsCallWithIt) {
  WriteKey(world_.chain, "basic", "key", std::string(kSmallPeersPool / 2 + 1, 'v'));
  for (const char* script : {"get", "range"}) {
    std::vector<std::unique_ptr<ClientCall>> calls;
    calls.push_back(first_.Call("Endorse", script, {"Org1MSP"}));
    ASSERT_TRUE(AwaitEnds(calls));
    EXPECT_THAT(ErrorDetailsOf(*calls[0]->end()),
                ::testing::ElementsAre(::testing::HasSubstr("limit for one call is 32 MB")));
  }
  EXPECT_EQ(first_.basic.executions, 2);
}

TEST_F(FullGateways, ACallBeyondTheLimitIsRefusedWithIt) {
  constexpr std::size_t kBytes = kSmallPeersPool / 2 + 1;
  std::vector<std::unique_ptr<ClientCall>> calls;
  calls.push_back(first_.Call("Endorse", "w1", {"Org1MSP"}, kBytes));
  calls.push_back(first_.Call("Endorse", "w" + std::to_string(kBytes), {"Org1MSP"}));
  ASSERT_TRUE(AwaitEnds(calls));
  const auto names_limit = ::testing::HasSubstr("limit for one call is 32 MB");
  EXPECT_EQ(calls[0]->code(), base::StatusCode::kResourceExhausted);
  EXPECT_THAT(calls[0]->end()->message, names_limit);
  EXPECT_THAT(ErrorDetailsOf(*calls[1]->end()), ::testing::ElementsAre(names_limit));
  EXPECT_EQ(first_.basic.executions, 1);
}

}  // namespace
}  // namespace grapevine::services
