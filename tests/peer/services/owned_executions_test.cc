// When an execution begins and ends, with a real gateway, Endorser service and endorser around a scripted chaincode.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/definition.h"
#include "chaincode/given_stream.h"
#include "chaincode/launcher.h"
#include "endorsement/admission.h"
#include "services/endorse_world.h"
#include "simulation/simulated_disk.h"

namespace grapevine::services {
namespace {

using base::StatusCode;

// Shows the state of a chain, and may have stored more blocks than that.
struct CommittingChannel final : committer::ChannelView {
  CommittingChannel(const base::Environment& environment, ValidatedChain& shown)
      : ChannelView(environment, {.state = [&shown] { return shown.State(); },
                                  .current_height = [this](std::uint64_t) { return stored; },
                                  .answers_while_behind = [](std::uint64_t) { return true; }}),
        chain(shown),
        stored(shown.height()) {
    Validate();
  }
  void Validate() { Advance({.height = stored, .config = chain.config()}); }

  ValidatedChain& chain;
  std::uint64_t stored;
};

// All its calls have the same transaction id.
struct ScriptedWorld final : EndorseWorld, chaincode::Launcher, endorsement::PrivateSetSink {
  using Message = chaincode::Message;
  struct OpenCall {
    base::UnaryResult result;
    base::Handle pending;
  };

  explicit ScriptedWorld(std::size_t places = 10) {
    Approve();
    WriteKey(chain, "basic", "key", "old");
    gateway.reset();
    gateway = std::make_unique<Gateway>(peer.environment(),
                                        GatewayParts{.server = peer.server(),
                                                     .transport = peer.transport(),
                                                     .channels = channels,
                                                     .members = members,
                                                     .queries = &service},
                                        identity, GatewayConfig{.max_calls = places, .admission = &admission});
  }
  ~ScriptedWorld() override { gateway.reset(); }

  void Approve() {
    chaincode::Parameters parameters;
    parameters.validation.set_validation_plugin("vscc");
    parameters.validation.set_validation_parameter(ReferenceTo("/Channel/Application/Endorsement"));
    WriteKey(chain, "_lifecycle", "namespaces/fields/basic/EndorsementInfo", wire::FieldWriter().Element(2, "").Take());
    const auto write = [this](const std::string& key, const std::string& value) {
      WriteKey(chain, state::HashedNamespace("_lifecycle", "_implicit_org_Org1MSP"), crypto::Sha256(key).ToString(),
               crypto::Sha256(value).ToString());
      return base::Result<void>();
    };
    const auto read = [](const std::string&) { return std::optional<std::string>(); };
    EXPECT_TRUE(chaincode::WriteApproval(read, write, "basic", 1, parameters, ""));
  }
  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return peer.executor().After(launch_time, [this, package_id, launched = std::move(launched)]() mutable {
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
                          std::move_only_function<void(base::Result<void>)> done) override {
    ++distributions;
    return peer.executor().After({}, [done = std::move(done)]() mutable { done({}); });
  }

  void Run(base::Duration time = 100ms) { world.scheduler().RunFor(time); }
  std::unique_ptr<OpenCall> Begin(const std::string& method, const std::vector<std::string>& named = {"Org1MSP"}) {
    ::gateway::EndorseRequest request;
    EXPECT_TRUE(request.ParseFromString(EndorseRequest(named)));
    const bool is_direct = method == "ProcessProposal";
    auto call = std::make_unique<OpenCall>();
    call->pending = connection->Unary(
        (is_direct ? "/protos.Endorser/" : "/gateway.Gateway/") + method,
        base::Bytes(is_direct ? request.proposed_transaction().SerializeAsString() : request.SerializeAsString()),
        {.metadata = headers}, [&kept = call->result](base::UnaryResult result) { kept = std::move(result); });
    Run();
    return call;
  }
  void BeginAndLeave(const std::string& method) {
    Begin(method);
    Run();
  }
  void Say(Message::Type type, const std::string& payload) {
    Message message = process.heard.at(process.heard.size() - 1);
    message.set_type(type);
    message.set_payload(payload);
    process.Send(message);
    Run();
  }
  // Lets the chaincode read a key, and end with what it has got. Returns that.
  std::string ReadAndComplete() {
    Say(Message::GET_STATE, wire::FieldWriter().Bytes(1, "key").Take());
    std::string value = process.heard.back().payload();
    Say(Message::COMPLETED, wire::FieldWriter().Integer(1, 200).Bytes(3, "read " + value).Take());
    return value;
  }
  std::ptrdiff_t executions() const { return std::ranges::count(process.heard, Message::TRANSACTION, &Message::type); }
  std::int64_t memory() { return peer.metrics().GetGauge("grapevine_admission_memory_bytes", "").value(); }

  base::Duration launch_time{};
  base::Metadata headers;
  int distributions = 0;
  chaincode::testing::GivenChaincode process{peer.executor()};
  simulation::SimulatedDisk disk;
  chaincode::Chaincodes chaincodes{peer.environment(), *this};
  chaincode::InstalledPackages packages{
      peer.environment(), disk, "packages", chaincode::PackageList().InDevelopment(), {}};
  CommittingChannel channel{peer.environment(), chain};
  GivenChannels endorsed{"mychannel", channel};
  endorsement::Admission admission{peer.executor(), peer.metrics(), {}};
  EndorserIdentity identity{.msp = local->msp, .identity = local->serialized_identity, .crypto = *crypto};
  endorsement::Endorser endorser{peer.environment(),
                                 {.msp = local->msp,
                                  .identity = local->serialized_identity,
                                  .sign = msp::SignerOf(*local),
                                  .chaincodes = chaincodes,
                                  .packages = packages,
                                  .private_sets = *this,
                                  .channels = endorsed},
                                 {.time_window = {}, .implicit_collections = {}}};
  ProposalService service{peer.environment(), peer.server(), endorsed, identity, {.admission = &admission}, &endorser};
};

TEST(OwnedExecutions, AnEvaluationNeitherStoresNorSignsPrivateWrites) {
  ScriptedWorld world;
  const auto write = [&](const std::string& method) {
    const auto call = world.Begin(method);
    world.Say(chaincode::Message::PUT_STATE,
              wire::FieldWriter().Bytes(1, "key").Bytes(2, "secret").Bytes(3, "_implicit_org_Org1MSP").Take());
    world.Say(chaincode::Message::COMPLETED, wire::FieldWriter().Integer(1, 200).Bytes(3, "written").Take());
    EXPECT_THAT(call->result.response.ToString(), ::testing::HasSubstr("written")) << call->result.status.message;
    return call->result.response.ToString();
  };
  const auto is_signed = [&] {
    protos::ProposalResponse answer;
    EXPECT_TRUE(answer.ParseFromString(write("ProcessProposal")) && !answer.payload().empty());
    return !answer.endorsement().signature().empty();
  };
  EXPECT_TRUE(is_signed());
  EXPECT_EQ(world.distributions, 1);
  write("Evaluate");
  world.headers = {{endorsement::kEvaluationHeader, "1"}};
  EXPECT_FALSE(is_signed());
  EXPECT_EQ(world.distributions, 1);
}

TEST(OwnedExecutions, TheGatewayMarksOnlyEvaluationsForOtherEndorsers) {
  EndorseWorld world;
  world.members.members[0].chaincodes = {LifecycleOfNode()};
  OtherEndorser& other = world.AddEndorser(1, 0);
  other.answers.is_silent = true;
  for (const std::string method : {"Evaluate", "Endorse"}) {
    world.Ask(method, world.EndorseRequest({"Org2MSP"}));
    ASSERT_EQ(other.waiting.size(), 1U) << method;
    const auto is_mark = [](const auto& header) { return header.first == endorsement::kEvaluationHeader; };
    EXPECT_EQ(std::ranges::any_of(other.waiting[0]->metadata(), is_mark), method == "Evaluate");
    other.waiting.clear();
  }
}

TEST(OwnedExecutions, AnExecutionOutlivesItsCallAndARepeatIsThenExecutedAnew) {
  ScriptedWorld world;
  for (const std::string first : {"Evaluate", "Endorse", "ProcessProposal"}) {
    for (const std::string second : {"Evaluate", "Endorse", "ProcessProposal"}) {
      SCOPED_TRACE(::testing::Message() << first << ", then " << second);
      world.process.heard.clear();
      WriteKey(world.chain, "basic", "key", "old");
      world.BeginAndLeave(first);
      world.BeginAndLeave(second);
      const auto repeat = world.Begin(second);
      ASSERT_EQ(world.executions(), 1);
      EXPECT_EQ(world.ReadAndComplete(), "old");
      WriteKey(world.chain, "basic", "key", "new");
      EXPECT_EQ(world.ReadAndComplete(), "new");
      EXPECT_THAT(repeat->result.response.ToString(), ::testing::HasSubstr("read new"));
      EXPECT_EQ(world.executions(), 2) << "a repeat whose client has left is not executed";
      EXPECT_EQ(world.memory(), 0);
    }
  }
}

TEST(OwnedExecutions, AnExecutionKeepsItsClientsShareHoweverItEnds) {
  const std::vector<std::function<void(ScriptedWorld&)>> ends = {
      [](auto& world) { world.ReadAndComplete(); }, [](auto& world) { world.Run(30s); },
      [](auto& world) { world.process.HangUp(); }, [](auto& world) { world.endorsed.Close("mychannel"); }};
  for (const auto& end : ends) {
    ScriptedWorld world(/*places=*/1);
    world.BeginAndLeave("Evaluate");
    EXPECT_EQ(world.Begin("Evaluate")->result.status.code, StatusCode::kResourceExhausted);
    EXPECT_GT(world.memory(), 0);
    end(world);
    world.Run();
    EXPECT_EQ(world.memory(), 0);
    EXPECT_NE(world.Begin("Evaluate")->result.status.code, StatusCode::kResourceExhausted);
  }
}

TEST(OwnedExecutions, AnExecutionOutlivesAnotherEndorsersFailureAndTheGateway) {
  ScriptedWorld world(/*places=*/1);
  OtherEndorser& other = world.AddEndorser(1, 0);
  other.answers.is_silent = true;
  const auto call = world.Begin("Endorse", {"Org1MSP", "Org2MSP"});
  other.waiting.clear();
  world.Run();
  EXPECT_EQ(call->result.status.code, StatusCode::kAborted);
  EXPECT_EQ(world.Begin("Evaluate")->result.status.code, StatusCode::kResourceExhausted);
  world.gateway.reset();
  EXPECT_EQ(world.ReadAndComplete(), "old");
  EXPECT_EQ(world.memory(), 0);
}

TEST(OwnedExecutions, ACallThatEndsBeforeTheLaunchLeavesNothing) {
  ScriptedWorld world;
  world.launch_time = 5s;
  world.BeginAndLeave("Evaluate");
  EXPECT_EQ(world.memory(), 0);
  world.Run(6s);
  EXPECT_TRUE(world.process.is_open());
  EXPECT_EQ(world.executions(), 0);
}

TEST(OwnedExecutions, AnEvaluationDoesNotWaitForAStoredBlock) {
  ScriptedWorld world;
  ++world.channel.stored;
  const auto call = world.Begin("Evaluate");
  EXPECT_EQ(world.executions(), 1);
}

}  // namespace
}  // namespace grapevine::services
