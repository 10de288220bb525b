// Proposals for chaincodes, where a peer executes some.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "chaincode/launcher.h"
#include "endorsement/chaincode_call.h"
#include "endorsement/state_requests.h"
#include "peer/chaincode_shim.pb.h"
#include "peer/collection.pb.h"
#include "services/defined_chaincodes.h"
#include "services/given_control.h"
#include "services/query_world.h"
#include "simulation/simulated_disk.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

class NoChaincodes final : public chaincode::Launcher {
 public:
  base::Handle Launch(const std::string&, Launched) override { return {}; }
};

class NoPeers final : public endorsement::PrivateSetSink {
 public:
  base::Result<std::optional<base::Handle>> AwaitSets(const std::string&, const endorsement::NeededSets&,
                                                      Awaited) override {
    return std::nullopt;
  }
  base::Handle Distribute(const std::string&, const std::string&, std::uint64_t,
                          std::vector<endorsement::DistributedSet>,
                          std::move_only_function<void(base::Result<void>)>) override {
    return {};
  }
};

struct ExecutingWorld : QueryWorld {
  explicit ExecutingWorld(const ProposalServiceConfig& config = {}, ChannelControl* control = nullptr) {
    endorser.reset();  // there is one for each server
    endorser = std::make_unique<ProposalService>(peer.environment(), peer.server(), channels,
                                                 EndorserIdentity{.msp = local->msp,
                                                                  .identity = local->serialized_identity,
                                                                  .crypto = *crypto,
                                                                  .sign = msp::SignerOf(*local)},
                                                 config, &executor, control);
  }
  ~ExecutingWorld() { endorser.reset(); }  // before the executor, which it borrows

  NoChaincodes launcher;
  NoPeers peers;
  simulation::SimulatedDisk disk;
  chaincode::Chaincodes chaincodes{peer.environment(), launcher};
  chaincode::InstalledPackages packages{peer.environment(), disk, "packages", {}, {}};
  endorsement::Endorser executor{peer.environment(),
                                 {.msp = local->msp,
                                  .identity = local->serialized_identity,
                                  .sign = msp::SignerOf(*local),
                                  .chaincodes = chaincodes,
                                  .packages = packages,
                                  .private_sets = peers,
                                  .channels = channels}};
};

TEST(ExecutedChaincodes, AreAskedAndNotPassedOn) {
  ExecutingWorld world;
  const protos::ProposalResponse answer = world.Ask({.chaincode = "basic", .arguments = {"put"}});
  EXPECT_EQ(answer.response().status(), 500);
  EXPECT_THAT(answer.response().message(), ::testing::HasSubstr("chaincode basic not found"));
}

// Libraries turn to another peer after an error of gRPC only.
TEST(ExecutedChaincodes, AChannelThatIsStillBeingOpenedIsNotUnknown) {
  GivenControl control;
  control.channels = {"mychannel", "opening"};
  ExecutingWorld world({}, &control);
  const base::UnaryResult answer =
      world.Send({.channel = "opening", .chaincode = "_lifecycle", .arguments = {"QueryChaincodeDefinitions", ""}});
  EXPECT_EQ(answer.status.code, base::StatusCode::kUnavailable);
  EXPECT_THAT(answer.status.message, ::testing::HasSubstr("channel 'opening' is not served here yet"));
  EXPECT_EQ(world.Ask({.channel = "other", .chaincode = "basic", .arguments = {"put"}}).response().message(),
            "channel 'other' not found");
}

TEST(ExecutedChaincodes, QueriesOfTheLedgerAreAnsweredHere) {
  ExecutingWorld world;
  EXPECT_EQ(world.Result("qscc", {"GetBlockByNumber", "mychannel", "2"}), world.chain.block(2).ToString());
}

// Go's decoder refuses a number of more than 64 bits, and protobuf's reads on to the second name.
TEST(ExecutedChaincodes, AHeaderThatReadsInTwoWaysIsRefused) {
  ExecutingWorld world;
  world.Result("qscc", {"GetChainInfo", "mychannel"});  // the creator is known from now on
  const auto send_with = [&](const auto& change) {
    protos::Proposal proposal;
    common::Header header;
    EXPECT_TRUE(proposal.ParseFromString(world.ProposalOf({.arguments = {"GetChainInfo", "mychannel"}}, world.user)));
    EXPECT_TRUE(header.ParseFromString(proposal.header()));
    change(*header.mutable_channel_header());
    proposal.set_header(header.SerializeAsString());
    return world.Send(proposal.SerializeAsString(), world.user).status;
  };
  const std::string too_long = wire::FieldWriter().Integer(15, UINT64_MAX).Take().substr(0, 10) + '\x7f';
  protos::ChaincodeHeaderExtension other;
  other.mutable_chaincode_id()->set_name("basic");
  for (const std::string& field :
       {wire::FieldWriter().Element(7, other.SerializeAsString()).Take(), wire::FieldWriter().Element(4, "").Take()}) {
    const base::Status status = send_with([&](std::string& channel_header) { channel_header += too_long + field; });
    EXPECT_EQ(status.code, base::StatusCode::kUnknown);
    EXPECT_THAT(status.message, ::testing::HasSubstr("error unmarshalling ChannelHeader"));
  }
}

TEST(ExecutedChaincodes, OfAFloodEachProposalIsAnsweredOrRefusedWithTheLimit) {
  ExecutingWorld world({.max_calls = 100});
  int answered = 0;
  int refused = 0;
  std::vector<base::Handle> calls;
  for (int i = 0; i < 1000; ++i) {
    const std::string proposal =
        world.ProposalOf({.chaincode = "basic", .arguments = {"put"}, .nonce = std::to_string(i)}, world.user);
    protos::SignedProposal signed_proposal;
    signed_proposal.set_proposal_bytes(proposal);
    signed_proposal.set_signature(world.user.key.Sign(proposal));
    calls.push_back(world.connection->Unary(
        "/protos.Endorser/ProcessProposal", base::Bytes(signed_proposal.SerializeAsString()), {},
        [&](const base::UnaryResult& result) {
          if (result.status.ok()) {
            ++answered;
            return;
          }
          EXPECT_EQ(result.status.code, base::StatusCode::kResourceExhausted);
          EXPECT_THAT(result.status.message, ::testing::HasSubstr("exceeding concurrency limit (100)"));
          ++refused;
        }));
  }
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return answered + refused == 1000; }, std::chrono::minutes(1)));
  EXPECT_GE(answered, 90);
  EXPECT_GT(refused, 0);
  EXPECT_THAT(world.log.With("too many proposals at a time"), ::testing::SizeIs(refused));
  EXPECT_EQ(world.Ask({.chaincode = "basic", .arguments = {"put"}}).response().status(), 500);  // places are free again
}

TEST(ExecutedChaincodes, NamesThatClientsInventDoNotFillTheMetrics) {
  ExecutingWorld world;
  const std::string long_name(100'000, 'x');
  world.Ask({.channel = "", .chaincode = long_name, .arguments = {"put"}});
  for (int i = 0; i < 50; ++i) world.Ask({.channel = "", .chaincode = "cc" + std::to_string(i), .arguments = {"put"}});
  world.Ask({.channel = "", .chaincode = "_lifecycle", .arguments = {"QueryInstalledChaincodes", ""}});
  const auto answered = [&](const std::string& chaincode) {
    return world.peer.metrics()
        .GetTimeHistogram("endorser_proposal_duration", "",
                          {{"channel", ""}, {"chaincode", chaincode}, {"success", "false"}})
        .count();
  };
  EXPECT_EQ(answered("cc0"), 1U) << "a mistyped name is shown";
  EXPECT_EQ(answered("unknown"), 46U);
  EXPECT_EQ(answered(long_name), 0U);
  EXPECT_EQ(answered("_lifecycle"), 1U);
}

// Whose clients have a limit of their own.
TEST(ExecutedChaincodes, TheGatewayIsNoClientAmongOthers) {
  ExecutingWorld world({.max_calls = 10});
  std::vector<base::StatusCode> answers;
  std::vector<base::Handle> calls;
  for (int i = 0; i < 50; ++i) {
    calls.push_back(
        world.endorser->Ask(base::Bytes("nonsense"), /*is_evaluation=*/false, {},
                            [&](const base::UnaryResult& result) { answers.push_back(result.status.code); }));
  }
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return answers.size() == 50; }, std::chrono::minutes(1)));
  EXPECT_EQ(std::ranges::count(answers, base::StatusCode::kResourceExhausted), 0);
}

TEST(ExecutedChaincodes, GiveUpWithTheService) {
  ExecutingWorld world;
  const auto call = world.connection->Unary("/protos.Endorser/ProcessProposal", base::Bytes("nonsense"), {},
                                            [](const base::UnaryResult&) {});
  world.world.scheduler().RunFor(std::chrono::milliseconds(1));
  world.endorser.reset();
  world.world.scheduler().RunFor(std::chrono::seconds(1));
}

class ProposalAccess : public ::testing::Test, public ExecutingWorld {
 protected:
  // Sends a request as this client, and returns the error, if any.
  using Attempt = std::function<std::string(const testnet::Member&)>;

  // A refusal must be repeated, also after the administrator was admitted.
  void ExpectRefused(const testnet::Member& client, const Attempt& attempt, const std::string& refusal) {
    for (const testnet::Member* caller : {&client, &client, &admin, &client}) {
      const std::string error = attempt(*caller);
      EXPECT_EQ(error.contains(refusal), caller == &client) << caller->name << ": " << error;
    }
  }
  Attempt Proposing(const Question& question) {
    return [this, question](const testnet::Member& client) {
      const base::UnaryResult result = Send(ProposalOf(question, client), client);
      protos::ProposalResponse answer;
      EXPECT_TRUE(answer.ParseFromString(result.response.ToString()));
      return result.status.message + answer.response().message();
    };
  }
  std::shared_ptr<endorsement::Scope> ScopeOf(const testnet::Member& client, const msp::ChannelConfigPtr& config) {
    std::shared_ptr<endorsement::Simulation> simulation;
    const base::Handle opening = chain.OpenState(
        [&](const auto& state) { simulation = std::make_shared<endorsement::Simulation>(state.value(), "tx"); }, [] {});
    Settle();
    auto scope = std::make_shared<endorsement::Scope>(peer.environment().workers, config, simulation);
    scope->signers = {config->msp_manager().Deserialize(client.SerializedIdentity()).value()};
    return scope;
  }
  // A chaincode that runs under `config` calls `target`. The channel "other" has the newest configuration.
  Attempt Calling(const std::string& target, const msp::ChannelConfigPtr& config,
                  const endorsement::EndorserConfig& settings = {}) {
    return [this, target, config, settings](const testnet::Member& client) {
      GivenChannels called("other", chain);
      const endorsement::EndorserContext context{.environment = peer.environment(),
                                                 .parts = {.msp = local->msp, .identity = {}},
                                                 .config = settings,
                                                 .channels = called};
      const auto proposal = std::make_shared<endorsement::Proposal>();
      proposal->request = {.data = base::Bytes("data"),
                           .identity = client.SerializedIdentity(),
                           .signature = base::Bytes(client.key.Sign("data"))};
      protos::ChaincodeSpec spec;
      spec.mutable_chaincode_id()->set_name(target);
      for (const char* argument : {"QueryApprovedChaincodeDefinitions", ""}) spec.mutable_input()->add_args(argument);
      std::optional<std::string> text;
      endorsement::ChaincodeCall call(context, proposal, ScopeOf(client, config),
                                      [&](const auto& answer) { text = answer ? *answer : answer.error().message; });
      call.Start(spec.SerializeAsString());
      Settle();
      return text.value();
    };
  }

  const testnet::Member& reader_ = network.peer(0, 0);  // Peers are not among the writers.
  const testnet::Member& foreign_admin_ = network.organizations()[1].admin();
};

TEST_F(ProposalAccess, ACachedClientGainsNoRights) {
  const Attempt invoke = Proposing({.chaincode = "basic", .arguments = {"put"}});
  EXPECT_EQ(Proposing({.arguments = {"GetChainInfo", "mychannel"}})(reader_), "");
  ExpectRefused(reader_, invoke, "/Channel/Application/Writers");
  testnet::Member forged = admin;
  forged.key = user.key;
  ExpectRefused(forged, invoke, "access denied");
}

TEST_F(ProposalAccess, ACachedClientIsRefusedForAWrongClockAndAfterItsExpiry) {
  const Question info{.arguments = {"GetChainInfo", "mychannel"}};
  Question late = info;
  late.clock_offset = -1h;
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(Proposing(info)(user), "");
    EXPECT_THAT(Proposing(late)(user), ::testing::HasSubstr("incorrect timestamp"));
  }
  peer.executor().SetWallOffset(network.config().lifetime + 24h);
  for (const testnet::Member* client : {&user, &admin, &user, &admin}) {
    EXPECT_EQ(Proposing(info)(*client), "proposal client identity expired") << client->name;
  }
}

TEST_F(ProposalAccess, EachFunctionChecksItsAclEveryTime) {
  const auto check = [&](const std::string& resource, const Question& question) {
    SCOPED_TRACE(resource + " for " + question.arguments[0]);
    Restrict("another/Resource");
    EXPECT_THAT(Proposing(question)(user), ::testing::Not(::testing::HasSubstr("policy")));
    Restrict(resource);
    ExpectRefused(user, Proposing(question), "policy [Org1MSP/Admins]");
  };
  check("peer/Propose", {.chaincode = "basic", .arguments = {"put"}});
  for (const std::string name :
       {"GetChainInfo", "GetBlockByNumber", "GetBlockByHash", "GetBlockByTxID", "GetTransactionByID"}) {
    check("qscc/" + name, {.arguments = {name, "mychannel", "1"}});
  }
  for (const std::string name : {"GetConfigBlock", "GetChannelConfig"}) {
    check("cscc/" + name, {.channel = "", .chaincode = "cscc", .arguments = {name, "mychannel"}});
  }
  for (const std::string name :
       {"CommitChaincodeDefinition", "CheckCommitReadiness", "QueryChaincodeDefinition", "QueryChaincodeDefinitions"}) {
    check("_lifecycle/" + name, {.chaincode = "_lifecycle", .arguments = {name, ""}});
  }
  for (const char* name : {"getchaincodes", "GetChaincodes"}) {
    check("lscc/GetInstantiatedChaincodes", {.chaincode = "lscc", .arguments = {name}});
  }
  check("event/Block", {.chaincode = "_state", .arguments = {"Get", "basic", "a"}});
  check("event/Block", {.chaincode = "_state", .arguments = {"GetHistory", "basic", "a"}});
  check("event/Block", {.chaincode = "_state", .arguments = {"GetRange", "basic", "a", "z"}});
}

TEST_F(ProposalAccess, PackagesAndApprovalsAreForAdministratorsOfThePeer) {
  for (const char* name : {"InstallChaincode", "GetInstalledChaincodePackage", "QueryInstalledChaincode",
                           "QueryInstalledChaincodes", "ApproveChaincodeDefinitionForMyOrg",
                           "QueryApprovedChaincodeDefinition", "QueryApprovedChaincodeDefinitions"}) {
    SCOPED_TRACE(name);
    const Attempt call = Proposing({.chaincode = "_lifecycle", .arguments = {name, ""}});
    ExpectRefused(user, call, "failed ACL check");
    ExpectRefused(foreign_admin_, call, "failed ACL check");
  }
}

TEST_F(ProposalAccess, AChaincodeCallsOthersWithTheRightsOfItsClient) {
  const msp::ChannelConfigPtr unrestricted = chain.config();
  ExpectRefused(user, Calling("_lifecycle", unrestricted), "failed ACL check");
  ExpectRefused(reader_, Calling("basic/other", unrestricted), "/Channel/Application/Writers");
  Restrict("peer/ChaincodeToChaincode");
  ExpectRefused(user, Calling("basic", chain.config()), "policy [Org1MSP/Admins]");
  ExpectRefused(user, Calling("basic/other", unrestricted), "policy [Org1MSP/Admins]");
}

TEST_F(ProposalAccess, AChaincodeCannotCallADisabledSystemChaincode) {
  endorsement::EndorserConfig settings;
  settings.system_chaincodes.lifecycle = false;
  EXPECT_EQ(Calling("_lifecycle", chain.config(), settings)(admin),
            "execute failed: could not launch chaincode _lifecycle.syscc: chaincode.system disables it on this peer");
}

TEST_F(ProposalAccess, AChaincodeGetsNoHistoryIfThatIsDisabled) {
  const std::string request = wire::FieldWriter().Bytes(1, "key").Take();
  for (const bool is_enabled : {true, false}) {
    const auto scope = ScopeOf(user, chain.config());
    endorsement::EndorserConfig config;
    config.answers_history = is_enabled;
    endorsement::StateRequests requests(
        scope->simulation, {.chaincode = "basic", .indexes = {}, .config = scope->config, .signers = scope->signers},
        config);
    const auto answer =
        requests.Answer({.type = protos::ChaincodeMessage::GET_HISTORY_FOR_KEY, .message = {}, .payload = request});
    EXPECT_EQ(answer ? "" : answer.error().message, is_enabled ? "" : "history database is not enabled");
  }
}

// The recorded endorsements cover the other requests about collections.
TEST_F(ProposalAccess, RichQueriesAndBatchesCheckTheMembersOfACollection) {
  protos::CollectionConfigPackage collections;
  auto& prices = *collections.add_config()->mutable_static_collection_config();
  prices.set_name("prices");
  prices.set_member_only_read(true);
  prices.set_member_only_write(true);
  *prices.mutable_member_orgs_policy()->mutable_signature_policy() = MembersOf({"Org1MSP"});
  DefineChaincode(chain, "basic", 1, SignedByMembersOf({"Org1MSP"}), collections.SerializeAsString());
  const auto check = [&](protos::ChaincodeMessage::Type type, const std::string& payload, const char* refusal) {
    const Attempt request = [&](const testnet::Member& client) {
      const auto scope = ScopeOf(client, chain.config());
      const endorsement::EndorserConfig config;
      endorsement::StateRequests requests(
          scope->simulation, {.chaincode = "basic", .indexes = {}, .config = scope->config, .signers = scope->signers},
          config);
      const auto answer = requests.Answer({.type = type, .message = {}, .payload = payload});
      return answer ? "" : answer.error().message;
    };
    ExpectRefused(foreign_admin_, request, refusal);
  };
  const std::string read = wire::FieldWriter().Bytes(1, "key or query").Bytes(2, "prices").Take();
  check(protos::ChaincodeMessage::GET_QUERY_RESULT, read, "read access");
  check(protos::ChaincodeMessage::GET_STATE_MULTIPLE, read, "read access");
  protos::WriteBatchState batch;
  auto& write = *batch.add_rec();
  write.set_type(protos::ChaincodeMessage::PUT_STATE);
  write.set_collection("prices");
  write.set_key("key");
  check(protos::ChaincodeMessage::WRITE_BATCH_STATE, batch.SerializeAsString(), "write access");
}

TEST_F(ProposalAccess, AReaderCommitsNoDefinition) {
  const Attempt commit = Proposing({.chaincode = "_lifecycle", .arguments = {"CommitChaincodeDefinition", ""}});
  ExpectRefused(reader_, commit, "/Channel/Application/Writers");
}

TEST_F(ProposalAccess, TheLedgerAndThePublicStateAreForReaders) {
  for (const Question& question : {Question{.arguments = {"GetBlockByNumber", "mychannel", "1"}},
                                   Question{.chaincode = "_state", .arguments = {"Get", "basic", "a"}}}) {
    EXPECT_EQ(Proposing(question)(reader_), "") << question.chaincode;
    ExpectRefused(network.orderer_organization().admin(), Proposing(question), "/Channel/Application/Readers");
  }
}

TEST_F(ProposalAccess, AnAclMayAdmitAClientThatIsNoWriter) {
  const Attempt invoke = Proposing({.chaincode = "basic", .arguments = {"put"}});
  ExpectRefused(reader_, invoke, "/Channel/Application/Writers");
  protos::ACLs acls;
  (*acls.mutable_acls())["peer/Propose"].set_policy_ref("Readers");
  Configure({"Application"}, "ACLs", acls.SerializeAsString());
  EXPECT_THAT(invoke(reader_), ::testing::HasSubstr("chaincode basic not found"));
}

}  // namespace
}  // namespace grapevine::services
