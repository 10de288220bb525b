// Queries that the world state answers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "endorsement/admission.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "peer/configuration.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "services/query_world.h"
#include "support/paths.h"
#include "validation/golden_folder.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;

void Put(GivenState& state, const std::string& chaincode, const std::string& key, const std::string& value) {
  state::BlockChanges changes;
  changes.updates[chaincode].keys.Set(key, {.version = {.block = 3, .transaction = 1}, .value = value, .metadata = {}});
  state.Apply(changes);
}

struct StateWorld : QueryWorld {
  StateWorld() {
    for (const char* key : {"a", "b", "c"}) Put(chain.state, "basic", key, std::string("value of ") + key);
    Put(chain.state, "basic", "raw", "\xff\x01");
  }
  json Read(const std::vector<std::string>& arguments) { return json::parse(Result("_state", arguments)); }
};

TEST(StateQueries, AValueIsGivenAsItIs) {
  StateWorld world;
  EXPECT_EQ(world.Result("_state", {"Get", "basic", "a"}), "value of a");
  EXPECT_EQ(world.Result("_state", {"Get", "basic", "raw"}), "\xff\x01");
  EXPECT_EQ(world.Result("_state", {"Get", "basic", "nothing"}), "");
}

TEST(StateQueries, ARangeInParts) {
  StateWorld world;
  const json all = world.Read({"GetRange", "basic", "", ""});
  ASSERT_EQ(all["entries"].size(), 4U);
  EXPECT_EQ(all["entries"][0], (json{{"key", "a"}, {"value", "value of a"}, {"block", 3}, {"transaction", 1}}));
  EXPECT_EQ(all["entries"][3]["valueBase64"], "/wE=");
  EXPECT_FALSE(all.contains("next"));

  const json first = world.Read({"GetRange", "basic", "a", "c", "1"});
  ASSERT_EQ(first["entries"].size(), 1U);
  EXPECT_EQ(first["next"], "b");
  const json second = world.Read({"GetRange", "basic", "b", "c", "1"});
  EXPECT_EQ(second["entries"][0]["key"], "b");
  EXPECT_FALSE(second.contains("next"));
}

TEST(StateQueries, TheHistoryOfAKey) {
  StateWorld world;
  const auto add = [&](const std::string& id, const std::string& value) {
    ::kvrwset::KVRWSet writes;
    ::kvrwset::KVWrite& write = *writes.add_writes();
    write.set_key("a");
    write.set_value(value);
    write.set_is_delete(value.empty());
    // The rwset.TxReadWriteSet is built first, then the messages of a transaction around it.
    std::string data = wire::FieldWriter().Bytes(1, "basic").Bytes(2, writes.SerializeAsString()).Take();
    for (const std::uint32_t field : {2U, 1U, 2U, 1U, 2U, 2U, 1U}) data = wire::FieldWriter().Bytes(field, data).Take();
    common::ChannelHeader header =
        testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", base::WallTime(5s));
    header.set_tx_id(id);
    const std::string transaction = testnet::MakeEnvelope(header, {}, data, nullptr);
    ledger::BlockView block;
    block.has_header = true;
    block.header.number = world.chain.height();
    block.transactions = {transaction};
    world.chain.Add(Validated(ledger::SerializeBlock(block)));
  };
  add("t1", "old");
  add("t2", "");
  world.chain.state.history = {{.block = 5, .transaction = 0}, {.block = 4, .transaction = 0}};
  world.chain.BeginAt(2);
  EXPECT_EQ(world.Read({"GetHistory", "basic", "a"}), json::parse(R"({"history": [
              {"block": 5, "transaction": 0, "id": "t2", "seconds": 5, "deleted": true},
              {"block": 4, "transaction": 0, "id": "t1", "seconds": 5, "deleted": false, "value": "old"}],
              "historyComplete": false})"));
}

TEST(StateQueries, AnAnswerBeyondItsCallsMemoryIsBuiltAgainAndWhole) {
  const std::string value(700'000, 'x');
  for (const bool is_short : {false, true}) {
    StateWorld world;
    endorsement::Admission admission(world.peer.executor(), world.peer.metrics(),
                                     {.memory_bytes = is_short ? 2U << 20 : 64U << 20});
    world.Serve({.admission = &admission});
    for (const char* key : {"k1", "k2", "k3"}) Put(world.chain.state, "large", key, value);
    const std::size_t reads = world.chain.reads();
    EXPECT_TRUE(world.Result("_state", {"Get", "large", "k1"}) == value);
    EXPECT_EQ(world.chain.reads() - reads, 3U) << "the transaction id, and the value twice";
    EXPECT_TRUE(world.Result("_state", {"Get", "large", "k2"}) == value);
    EXPECT_EQ(world.chain.reads() - reads, 5U) << "the client's next call begins with that memory";
    const json range = world.Read({"GetRange", "large", "", ""});
    ASSERT_EQ(range["entries"].size(), 3U);
    EXPECT_TRUE(range["entries"][2]["value"] == value);
    EXPECT_FALSE(range.contains("next"));
    world.endorser.reset();
  }
}

TEST(StateQueries, FewAnswersAreBuiltAtATime) {
  constexpr std::size_t kCalls = 6;
  StateWorld world;
  world.Serve({.max_reads = 2});
  const auto check = [&](const Question& question, std::size_t at_a_time) {
    SCOPED_TRACE(question.arguments[0]);
    protos::SignedProposal proposal;
    proposal.set_proposal_bytes(world.ProposalOf(question, world.user));
    proposal.set_signature(world.user.key.Sign(proposal.proposal_bytes()));
    std::size_t answered = 0;
    const auto count = [&](const base::UnaryResult& result) {
      protos::ProposalResponse answer;
      if (answer.ParseFromString(result.response.ToString()) && answer.response().status() == 200) ++answered;
    };
    // A call without a channel in its header reads nothing before its query, and the others look their id up.
    const std::size_t reads = world.chain.reads() + (question.channel.empty() ? 0 : kCalls);
    std::vector<base::Handle> calls;
    for (std::size_t i = 0; i < kCalls; ++i) {
      calls.push_back(world.connection->Unary("/protos.Endorser/ProcessProposal",
                                              base::Bytes(proposal.SerializeAsString()), {}, count));
    }
    if (!question.channel.empty()) {
      world.peer.workers().Stall(base::WorkKind::kQuery, 1s);
      world.world.scheduler().RunFor(500ms);
    }
    world.peer.workers().Stall(base::WorkKind::kQuery, 2s);
    world.world.scheduler().RunFor(1s);
    EXPECT_EQ(world.chain.reads() - reads, at_a_time);
    world.Settle();
    EXPECT_EQ(answered, kCalls);
  };
  check({.chaincode = "_state", .arguments = {"Get", "basic", "a"}}, 2);
  check({.chaincode = "_state", .arguments = {"GetRange", "basic", "", ""}}, 2);
  check({.chaincode = "_state", .arguments = {"GetHistory", "basic", "a"}}, 2);
  check({.channel = "", .arguments = {"GetBlockByNumber", "mychannel", "1"}}, 2);
  check({.channel = "", .arguments = {"GetChainInfo", "mychannel"}}, kCalls);
}

TEST(StateQueries, WhoeverMayReadBlocksMayAsk) {
  StateWorld world;
  EXPECT_THAT(world.Failure("_state", {"Get", "basic"}), HasSubstr("takes 2 arguments, not 1"));
  EXPECT_THAT(world.Failure("_state", {"GetRange", "basic", "", "", "many"}), HasSubstr("'many' is not a number"));
  protos::ACLs acls;
  (*acls.mutable_acls())["event/Block"].set_policy_ref("Admins");
  world.Configure({"Application"}, "ACLs", acls.SerializeAsString());
  EXPECT_THAT(world.Failure("_state", {"Get", "basic", "a"}), HasSubstr("ACL"));
}

TEST(StateQueries, NoChaincodeIsInstalled) {
  QueryWorld world;
  const Question question{.channel = "", .chaincode = "_lifecycle", .arguments = {"QueryInstalledChaincodes", ""}};
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.Ask(question, world.admin).response().status(), 200);
    EXPECT_THAT(world.Ask(question).response().message(), HasSubstr("is not an admin"));
  }
}

TEST(StateQueries, AnUnknownChaincode) {
  QueryWorld world;
  ::lifecycle::QueryChaincodeDefinitionArgs arguments;
  arguments.set_name("nobody");
  const protos::ProposalResponse answer =
      world.Ask({.chaincode = "_lifecycle", .arguments = {"QueryChaincodeDefinition", arguments.SerializeAsString()}},
                world.admin);
  EXPECT_EQ(answer.response().status(), 404);
  EXPECT_EQ(answer.response().message(), "namespace nobody is not defined");
}

// Definitions and approvals that Fabric peers have written.
class Lifecycle {
 public:
  // The first `height` blocks of the chain.
  explicit Lifecycle(std::size_t height) {
    state::MemoryState validated;
    const validation::testing::GoldenFolder golden(::grapevine::testing::TestData() / "validation" / "policies");
    validation::testing::TransactionIds ids;
    validation::ChainValidator validator(validated, golden.database(), ids.Finder(), {});
    for (std::size_t i = 0; i < height; ++i) {
      const auto changes = validator.Validate(golden.blocks()[i]);
      EXPECT_TRUE(changes);
      validated.Apply(*changes);
      world_.chain.state.Apply(*changes);
      ids.Add(golden.blocks()[i]);
    }
  }

  QueryWorld& world() { return world_; }
  template <typename Answer>
  Answer Ask(const char* function, const std::string& argument) {
    Answer parsed;
    EXPECT_TRUE(parsed.ParseFromString(world_.Result("_lifecycle", {function, argument})));
    return parsed;
  }
  ::lifecycle::QueryChaincodeDefinitionResult Definition(const std::string& name) {
    ::lifecycle::QueryChaincodeDefinitionArgs arguments;
    arguments.set_name(name);
    return Ask<::lifecycle::QueryChaincodeDefinitionResult>("QueryChaincodeDefinition", arguments.SerializeAsString());
  }
  ::lifecycle::CheckCommitReadinessResult Check(const ::lifecycle::CheckCommitReadinessArgs& proposed) {
    return Ask<::lifecycle::CheckCommitReadinessResult>("CheckCommitReadiness", proposed.SerializeAsString());
  }

 private:
  QueryWorld world_;
};

constexpr std::size_t kApproved = 2;  // by Org1MSP and Org2MSP
constexpr std::size_t kCommitted = 3;

TEST(LifecycleQueries, WhoHasApprovedADefinition) {
  Lifecycle lifecycle(kCommitted);
  const auto definition = lifecycle.Definition("or");
  EXPECT_EQ(definition.sequence(), 1);
  EXPECT_EQ(definition.endorsement_plugin(), "escc");
  EXPECT_EQ(definition.validation_plugin(), "vscc");
  EXPECT_TRUE(definition.approvals().at("Org1MSP"));
  EXPECT_TRUE(definition.approvals().at("Org2MSP"));
  const auto all = lifecycle.Ask<::lifecycle::QueryChaincodeDefinitionsResult>("QueryChaincodeDefinitions", "");
  EXPECT_GT(all.chaincode_definitions_size(), 5);
  std::size_t without = 0;
  for (const auto& chaincode : all.chaincode_definitions()) {
    EXPECT_TRUE(chaincode.has_collections()) << chaincode.name() << ": tools print that there are none";
    without += chaincode.collections().empty() ? 1 : 0;
  }
  EXPECT_GT(without, 0U);
  const std::string listed = lifecycle.world().Result("lscc", {"GetChaincodes"});
  for (const auto& chaincode : all.chaincode_definitions()) {
    EXPECT_THAT(listed, HasSubstr(wire::FieldWriter().Bytes(1, chaincode.name()).Bytes(2, chaincode.version()).Take()));
  }
}

TEST(LifecycleQueries, WhetherADefinitionCanBeCommitted) {
  const auto committed = Lifecycle(kCommitted).Definition("or");
  ::lifecycle::CheckCommitReadinessArgs proposed;
  proposed.set_name("or");
  proposed.set_sequence(1);
  proposed.set_version(committed.version());
  proposed.set_validation_parameter(committed.validation_parameter());
  proposed.set_collections(committed.collections());
  proposed.set_init_required(committed.init_required());
  Lifecycle lifecycle(kApproved);
  const auto ready = lifecycle.Check(proposed);  // the plugins are the default ones
  EXPECT_TRUE(ready.approvals().at("Org1MSP"));
  EXPECT_TRUE(ready.approvals().at("Org2MSP"));

  proposed.set_version("another");
  const auto other = lifecycle.Check(proposed);
  EXPECT_FALSE(other.approvals().at("Org1MSP"));
  ASSERT_EQ(other.mismatches().at("Org1MSP").items_size(), 1);
  EXPECT_EQ(other.mismatches().at("Org1MSP").items(0), "EndorsementInfo");
}

// As the organisation's peers have written it into their own collection.
TEST(LifecycleQueries, WhatTheOwnOrganizationHasApproved) {
  QueryWorld world;
  auto& values = world.chain.state.private_data;
  const auto approve = [&](const std::string& name, std::int64_t sequence, const std::string& package_id) {
    chaincode::Parameters parameters;
    parameters.endorsement.set_version("1.0");
    const auto read = [&](const std::string& key) -> base::Result<std::optional<std::string>> {
      const auto found = values.find(key);
      return found == values.end() ? std::nullopt : std::optional(found->second);
    };
    const auto write = [&](const std::string& key, const std::string& value) {
      values[key] = value;
      state::BlockChanges changes;
      changes.updates["_lifecycle"].collections["_implicit_org_Org1MSP"].Set(
          crypto::Sha256(key).ToString(), {{}, crypto::Sha256(value).ToString(), {}});
      world.chain.state.Apply(changes);
      return base::Result<void>();
    };
    ASSERT_TRUE(chaincode::WriteApproval(read, write, name, sequence, parameters, package_id));
  };
  approve("basic", 1, "basic:abc");
  ::lifecycle::QueryApprovedChaincodeDefinitionArgs arguments;
  arguments.set_name("basic");
  const Question question{.chaincode = "_lifecycle",
                          .arguments = {"QueryApprovedChaincodeDefinition", arguments.SerializeAsString()}};
  ::lifecycle::QueryApprovedChaincodeDefinitionResult result;
  ASSERT_TRUE(result.ParseFromString(world.Ask(question, world.admin).response().payload()));
  EXPECT_EQ(result.sequence(), 1);
  EXPECT_EQ(result.version(), "1.0");
  EXPECT_EQ(result.source().local_package().package_id(), "basic:abc");
  EXPECT_THAT(world.Ask(question).response().message(), HasSubstr("ACL")) << "for administrators";

  // All of them, as peer lifecycle chaincode queryapproved asks since 3.1 if no name is given.
  approve("basic", 12, "");
  approve("marbles", 3, "");
  const Question for_all{.chaincode = "_lifecycle", .arguments = {"QueryApprovedChaincodeDefinitions", ""}};
  ::lifecycle::QueryApprovedChaincodeDefinitionsResult all;
  ASSERT_TRUE(all.ParseFromString(world.Ask(for_all, world.admin).response().payload()));
  ASSERT_EQ(all.approved_chaincode_definitions_size(), 3);
  EXPECT_EQ(all.approved_chaincode_definitions(0).name(), "basic");
  EXPECT_EQ(all.approved_chaincode_definitions(0).version(), "1.0");
  EXPECT_EQ(all.approved_chaincode_definitions(0).source().local_package().package_id(), "basic:abc");
  EXPECT_EQ(all.approved_chaincode_definitions(1).sequence(), 12);
  EXPECT_TRUE(all.approved_chaincode_definitions(2).source().has_unavailable());
  EXPECT_THAT(world.Ask(for_all).response().message(), HasSubstr("ACL"));
}

}  // namespace
}  // namespace grapevine::services
