// Peers with little memory, each with a real gateway, Endorser service and endorser around a scripted chaincode.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "chaincode/definition.h"
#include "chaincode/given_stream.h"
#include "chaincode/launcher.h"
#include "endorsement/admission.h"
#include "services/endorse_world.h"
#include "services/query_world.h"
#include "simulation/simulated_disk.h"

namespace grapevine::services {
namespace {

constexpr std::size_t kSmallPeersPool = std::size_t{16} << 20;
constexpr std::size_t kStoredValueBytes = 3'000'000;

// A peer of one organisation. Its chaincode writes as many bytes as its argument says, or else returns a stored value.
struct SmallPeer final : chaincode::Launcher, endorsement::PrivateSetSink {
  using Message = chaincode::Message;

  SmallPeer(QueryWorld& in, std::size_t index)
      : world(in), organization(in.network.organizations()[index]), member(in.network.peer(index, 0)) {
    process.on_message = [this](const Message& message) { Execute(message); };
    endorser.AddChannel("mychannel", world.chain);
    members.members.push_back(AsMember());
    members.members[0].is_self = true;
    gateway.AddChannel("mychannel", world.chain, &members, {.state = &world.chain});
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
            .chaincodes = {LifecycleOfNode(), {"basic", "1", {}}}};
  }

  void Execute(Message message) {
    process.heard.clear();
    const auto say = [&](Message::Type type, const std::string& payload) {
      message.set_type(type);
      message.set_payload(payload);
      message.clear_proposal();
      process.Send(message);
    };
    if (message.type() == Message::RESPONSE || message.type() == Message::ERROR) {
      const std::uint64_t status = message.type() == Message::RESPONSE ? 200 : 500;
      return say(Message::COMPLETED, wire::FieldWriter().Integer(1, status).Bytes(3, message.payload()).Take());
    }
    if (message.type() != Message::TRANSACTION) return;
    ++executions;
    const std::size_t bytes = std::stoul(std::string(ledger::BytesField(message.payload(), 1)));
    say(bytes == 0 ? Message::GET_STATE : Message::PUT_STATE,
        wire::FieldWriter().Bytes(1, "key").Bytes(2, std::string(bytes, 'w')).Take());
  }
  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return host.executor().After({}, [this, package_id, launched = std::move(launched)]() mutable {
      process.Register(package_id);
      launched(process.MakeStream());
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

  std::unique_ptr<ClientCall> Call(const std::string& method, std::size_t written,
                                   const std::vector<std::string>& named = {}, std::size_t padding = 0) {
    ::gateway::EndorseRequest request;
    request.set_channel_id("mychannel");
    for (const std::string& name : named) request.add_endorsing_organizations(name);
    protos::SignedProposal& proposal = *request.mutable_proposed_transaction();
    std::vector<std::string> arguments = {std::to_string(written)};
    if (padding > 0) arguments.emplace_back(padding, 'p');
    proposal.set_proposal_bytes(world.ProposalOf(
        {.chaincode = "basic", .arguments = arguments, .nonce = member.msp_id + std::to_string(++calls)}, world.user));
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
  chaincode::testing::GivenChaincode process{host.executor()};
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
                                  .private_sets = *this},
                                 {.time_window = {}, .implicit_collections = {}, .max_reads = 2}};
  ProposalService service{host.environment(), host.server(), identity, {.admission = &admission}, &endorser};
  GivenMembers members;
  Gateway gateway{host.environment(),
                  {.server = host.server(), .transport = host.transport(), .queries = &service},
                  identity,
                  {.admission = &admission}};
  std::unique_ptr<base::Connection> connection;
  int calls = 0;
  int executions = 0;
};

class FullGateways : public ::testing::Test {
 protected:
  FullGateways() {
    DefineChaincode(world_.chain, "basic", 1, ReferenceTo("/Channel/Application/Endorsement"));
    WriteKey(world_.chain, "_lifecycle", "namespaces/fields/basic/EndorsementInfo",
             wire::FieldWriter().Element(2, "").Take());
    WriteKey(world_.chain, "basic", "key", std::string(kStoredValueBytes, 'v'));
    Approve("Org1MSP");
    Approve("Org2MSP");
    first_.members.members.push_back(second_.AsMember());
    second_.members.members.push_back(first_.AsMember());
  }

  void Approve(const std::string& organization) {
    chaincode::Parameters parameters;
    parameters.validation.set_validation_plugin("vscc");
    parameters.validation.set_validation_parameter(ReferenceTo("/Channel/Application/Endorsement"));
    const auto write = [&](const std::string& key, const std::string& value) {
      WriteKey(world_.chain, state::HashedNamespace("_lifecycle", "_implicit_org_" + organization),
               crypto::Sha256(key).ToString(), crypto::Sha256(value).ToString());
      return base::Result<void>();
    };
    const auto read = [](const std::string&) { return std::optional<std::string>(); };
    EXPECT_TRUE(chaincode::WriteApproval(read, write, "basic", 1, parameters, ""));
  }
  // The time is shorter than any timeout that would break a deadlock.
  bool AwaitEnds(const std::vector<std::unique_ptr<ClientCall>>& calls) {
    const auto has_ended = [](const auto& call) { return call->end().has_value(); };
    return world_.world.scheduler().RunUntil([&] { return std::ranges::all_of(calls, has_ended); }, 20s);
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
      for (SmallPeer* peer : {&first_, &second_}) calls.push_back(peer->Call("Endorse", kWritten, named));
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

TEST_F(FullGateways, AReadWithoutMemoryIsRepeatedAndItsClientSeesNoError) {
  std::vector<std::unique_ptr<ClientCall>> calls(8);
  for (auto& call : calls) call = first_.Call("Evaluate", 0);
  ASSERT_TRUE(AwaitEnds(calls));
  for (const auto& call : calls) {
    EXPECT_EQ(call->Parsed<::gateway::EvaluateResponse>().result().payload().size(), kStoredValueBytes);
  }
  EXPECT_GT(first_.executions, 8);
  EXPECT_EQ(first_.executions, 8 + first_.Metric("grapevine_admission_repeated_executions"));
}

TEST_F(FullGateways, ACallBeyondTheLimitIsRefusedWithIt) {
  constexpr std::size_t kBytes = kSmallPeersPool / 2 + 1;
  std::vector<std::unique_ptr<ClientCall>> calls;
  calls.push_back(first_.Call("Endorse", 1, {"Org1MSP"}, kBytes));
  calls.push_back(first_.Call("Endorse", kBytes, {"Org1MSP"}));
  ASSERT_TRUE(AwaitEnds(calls));
  const auto names_limit = ::testing::HasSubstr("limit for one call is 32 MB");
  EXPECT_EQ(calls[0]->code(), base::StatusCode::kResourceExhausted);
  EXPECT_THAT(calls[0]->end()->message, names_limit);
  EXPECT_THAT(ErrorDetailsOf(*calls[1]->end()), ::testing::ElementsAre(names_limit));
  EXPECT_EQ(first_.executions, 1);
}

}  // namespace
}  // namespace grapevine::services
