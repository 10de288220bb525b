// The services work with a JudgedChannel, a JudgedState and a StateView that a released program implements.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/definition.h"
#include "compat/released_classes.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "services/discovery_world.h"
#include "services/endorse_world.h"
#include "services/queries/channel_queries.h"
#include "services/queries/channel_query.h"
#include "services/queries/proposal.h"
#include "services/queries/state_query.h"
#include "services/query_world.h"

namespace grapevine::services::compat_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns a chain with the blocks and keys that the world has now. The caller removes it from the services in time.
std::unique_ptr<ReleasedChain> CopyChain(EventWorld& world) {
  auto chain = std::make_unique<ReleasedChain>(world.peer.executor());
  for (std::uint64_t number = 0; number < world.chain.height(); ++number) {
    chain->Add(world.chain.block(number).ToString());
  }
  chain->state.memory = world.chain.state.memory;
  return chain;
}

// A peer that answers queries about a ReleasedChain. `chain` has the same blocks, and is not served.
struct OwnChannelWorld : QueryWorld {
  OwnChannelWorld() { endorser->AddChannel("mychannel", *own, own.get()); }
  ~OwnChannelWorld() { endorser.reset(); }

  std::unique_ptr<ReleasedChain> own = CopyChain(*this);
};

// Returns a call of each function of qscc and cscc that follows from a block.
std::vector<Question> BlockQuestions(const base::Bytes& block) {
  const ledger::BlockView view = ledger::ParseBlock(block).value();
  const std::string id(ledger::TransactionId(view.transactions[0]));
  return {{.arguments = {"GetChainInfo", "mychannel"}},
          {.arguments = {"GetBlockByNumber", "mychannel", std::to_string(view.header.number)}},
          {.arguments = {"GetBlockByHash", "mychannel", view.header.Hash().ToString()}},
          {.arguments = {"GetBlockByTxID", "mychannel", id}},
          {.arguments = {"GetTransactionByID", "mychannel", id}},
          {.chaincode = "cscc", .arguments = {"GetConfigBlock", "mychannel"}},
          {.chaincode = "cscc", .arguments = {"GetChannelConfig", "mychannel"}}};
}

TEST(OwnChannel, AnswersAboutBlocksAsThePeersOwnChannelDoes) {
  QueryWorld world;
  const auto own = CopyChain(world);
  for (const Question& question : BlockQuestions(world.chain.block(2))) {
    SCOPED_TRACE(question.arguments[0]);
    world.endorser->AddChannel("mychannel", world.chain);
    const std::string expected = world.Result(question.chaincode, question.arguments);
    for (JudgedState* const state : {static_cast<JudgedState*>(own.get()), static_cast<JudgedState*>(nullptr)}) {
      world.endorser->AddChannel("mychannel", *own, state);
      EXPECT_EQ(world.Result(question.chaincode, question.arguments), expected);
    }
  }
  EXPECT_THAT(world.Failure("qscc", {"GetBlockByNumber", "mychannel", "99"}), HasSubstr("no such block number [99]"));
  EXPECT_THAT(world.Failure("qscc", {"GetBlockByTxID", "mychannel", "x"}), HasSubstr("no such transaction ID [x]"));
  world.endorser.reset();
}

TEST(OwnChannel, TheStepsOfAChannelQueryGiveThePeersAnswer) {
  OwnChannelWorld world;
  for (const Question& question : BlockQuestions(world.chain.block(2))) {
    SCOPED_TRACE(question.arguments[0]);
    const ChannelQuery& query = *FindChannelQuery(question.chaincode, question.arguments[0]);
    const std::string argument = query.has_argument ? question.arguments[2] : "";
    std::optional<base::Bytes> block;
    const base::Handle read = ReadChosenBlock(*world.own, query.choose(*world.own, argument).value(),
                                              [&](const base::Result<base::Bytes>& result) { block = result.value(); });
    ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return block.has_value(); }, 1s));
    const std::string expected = world.Result(question.chaincode, question.arguments);
    EXPECT_EQ(query.answer(*world.own, argument, *block), expected);
    EXPECT_EQ(query.answer(argument, *block), expected) << "as release 562cbc2 calls it";
    if (query.answer_by_state != nullptr) {
      EXPECT_EQ(query.answer_by_state(world.own->state), expected);
    }
  }
  const ChannelQuery& by_number = *FindChannelQuery("qscc", "GetBlockByNumber");
  EXPECT_EQ(DescribeFailure(by_number, "99", by_number.choose(*world.own, "99").error()),
            world.Failure("qscc", {"GetBlockByNumber", "mychannel", "99"}));
  EXPECT_EQ(FindChannelQuery("cscc", "GetChainInfo"), nullptr);
}

TEST(OwnChannel, AnIdThatItsBlocksHaveIsRefused) {
  OwnChannelWorld world;
  const Question question{.arguments = {"GetChainInfo", "mychannel"}};
  EXPECT_TRUE(world.Send(question).status.ok());
  common::ChannelHeader header = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", {});
  header.set_tx_id(testnet::MakeTransactionId(question.nonce, world.user.SerializedIdentity()));
  const std::string transaction = testnet::MakeEnvelope(header, {}, "", nullptr);
  ledger::BlockView block;
  block.has_header = true;
  block.header.number = world.own->height();
  block.transactions = {transaction};
  world.own->Add(WithReleasedCodes(ledger::SerializeBlock(block)));
  EXPECT_THAT(world.Send(question).status.message, HasSubstr("duplicate transaction"));
}

TEST(OwnChannel, AChannelThatHoldsOnlyASnapshotTellsItsHeight) {
  OwnChannelWorld world;
  world.own->beginning = world.own->height();
  const std::string info = world.Result("qscc", {"GetChainInfo", "mychannel"});
  EXPECT_EQ(info, wire::FieldWriter().Integer(1, 4).Element(4, wire::FieldWriter().Integer(1, 3).Take()).Take());
  EXPECT_EQ(FindChannelQuery("qscc", "GetChainInfo")->answer_without_blocks(*world.own), info);
}

TEST(OwnChannel, BlocksAreServedWhileItsStateFails) {
  struct ClosedState final : JudgedState {
    explicit ClosedState(base::Executor& on) : executor(on) {}
    base::Handle ReadState(StateJob, Done<base::Bytes> done) override {
      return executor.After({}, [done = std::move(done)]() mutable {
        done(base::Fail(base::ErrorCode::kUnavailable, "closed by the test"));
      });
    }
    base::Executor& executor;
  };
  OwnChannelWorld world;
  ClosedState closed(world.peer.executor());
  world.endorser->AddChannel("mychannel", *world.own, &closed);
  EXPECT_EQ(world.Result("qscc", {"GetBlockByNumber", "mychannel", "1"}), world.chain.block(1).ToString());
  EXPECT_EQ(world.Failure("_state", {"Get", "basic", "a"}), "closed by the test");
}

TEST(OwnChannel, ItsViewAnswersForValuesAndHistory) {
  OwnChannelWorld world;
  state::BlockChanges changes;
  changes.updates["basic"].keys["a"] = {.version = {}, .value = "value of a", .metadata = {}};
  world.own->state.Apply(changes);
  world.own->state.history = {
      .changes = {{.version = {.block = 4, .transaction = 2}, .transaction_id = "t1", .seconds = {}, .value = "old"}},
      .is_complete = false};
  EXPECT_EQ(world.Result("_state", {"Get", "basic", "a"}), "value of a");
  const std::string history = world.Result("_state", {"GetHistory", "basic", "a"});
  EXPECT_EQ(history, R"({"history":[{"block":4,"deleted":false,"id":"t1","transaction":2,"value":"old"}],)"
                     R"("historyComplete":false})");

  // A copy reads its own keys, not those of the original.
  const ReleasedState copy = world.own->state;
  world.own->state = ReleasedState();
  const std::vector<std::string> arguments = {"basic", "a"};
  EXPECT_EQ(FindStateQuery("_state", "GetHistory")->answer({.state = copy, .arguments = arguments}), history);
  EXPECT_EQ(FindStateQuery("_state", "Get")->answer({.state = world.own->state, .arguments = arguments}), "");
}

TEST(OwnChannel, ItsViewAnswersForLifecycle) {
  OwnChannelWorld world;
  auto& values = world.own->state.private_data;
  const auto read = [](const std::string&) -> base::Result<std::optional<std::string>> { return std::nullopt; };
  const auto write = [&](const std::string& key, const std::string& value) {
    values[key] = value;
    return base::Result<void>();
  };
  ASSERT_TRUE(chaincode::WriteApproval(read, write, "basic", 12, {}, "basic:abc"));
  const Question question{.chaincode = "_lifecycle", .arguments = {"QueryApprovedChaincodeDefinitions", ""}};
  ::lifecycle::QueryApprovedChaincodeDefinitionsResult all;
  ASSERT_TRUE(all.ParseFromString(world.Ask(question, world.admin).response().payload()));
  ASSERT_EQ(all.approved_chaincode_definitions_size(), 1);
  EXPECT_EQ(all.approved_chaincode_definitions(0).sequence(), 12);
  EXPECT_EQ(all.approved_chaincode_definitions(0).source().local_package().package_id(), "basic:abc");
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(world.Ask(question).response().message(), HasSubstr("ACL")) << "only administrators may ask";
  }

  const std::string unknown = wire::FieldWriter().Bytes(1, "unknown").Take();
  EXPECT_EQ(
      world.Ask({.chaincode = "_lifecycle", .arguments = {"QueryChaincodeDefinition", unknown}}).response().status(),
      404);
  const Question installed{.channel = "", .chaincode = "_lifecycle", .arguments = {"QueryInstalledChaincodes", ""}};
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.Ask(installed, world.admin).response().status(), 200);
    EXPECT_THAT(world.Ask(installed).response().message(), HasSubstr("access denied"));
  }
}

TEST(OwnChannel, AQueryEndsWhenTheChannelIsRemoved) {
  OwnChannelWorld world;
  ChannelQueries original(world.peer.environment(), world.local->msp, "qscc");
  original.AddChannel("mychannel", *world.own);
  ChannelQueries qscc = original;
  protos::SignedProposal message;
  message.set_proposal_bytes(world.ProposalOf({.arguments = {"GetBlockByNumber", "mychannel", "2"}}, world.user));
  message.set_signature(world.user.key.Sign(message.proposal_bytes()));
  std::optional<protos::Response> response;
  const base::Handle call = qscc.Invoke(endorsement::ParseProposal(base::Bytes(message.SerializeAsString())).value(),
                                        [&](protos::Response answer) { response = std::move(answer); });
  qscc.RemoveChannel("mychannel");
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return response.has_value(); }, 5s));
  EXPECT_THAT(response->message(), HasSubstr("the peer leaves the channel"));
  EXPECT_EQ(world.own->reads(), 0U);
}

TEST(OwnChannel, DiscoveryReadsItsState) {
  DiscoveryWorld world;
  world.Define("newer", 1, DiscoveryWorld::Reference("/Channel/Application/Endorsement"));
  const auto own = CopyChain(world);
  for (Member& member : world.members.members) member.chaincodes = {{"newer", "1", {}}};
  world.discoverer->AddChannel("mychannel", *own, *own, world.members);
  discovery::Query query;
  query.set_channel("mychannel");
  query.mutable_cc_query()->add_interests()->add_chaincodes()->set_name("newer");
  EXPECT_EQ(world.Ask(query).cc_query_res().content_size(), 1);
  own->state.memory = {};
  EXPECT_TRUE(world.Ask(query).has_error());
  world.discoverer.reset();
}

TEST(OwnChannel, TheGatewayPlansEndorsementsByItsState) {
  EndorseWorld world;
  world.AddEndorser(1, 0);
  const auto majority = CopyChain(world);
  DefineChaincode(world.chain, "basic", 1, SignedByMembersOf({"Org1MSP", "Org2MSP"}));
  world.gateway->RemoveChannel("mychannel");
  world.gateway->AddChannel("mychannel", *majority, &world.members, {.state = majority.get()});
  EXPECT_THAT(world.Endorse(), ::testing::UnorderedElementsAre("own", "peer0.org2"));
  world.gateway->RemoveChannel("mychannel");
}

// It has only the two functions that endorsement::Channel had.
struct OwnEndorsedChannel final : endorsement::Channel {
  OwnEndorsedChannel(base::Executor& on, msp::ChannelConfigPtr with) : executor(on), configuration(std::move(with)) {}
  msp::ChannelConfigPtr config() const override { return configuration; }
  base::Handle OpenState(UseState use, base::Task done) override {
    use(snapshot);
    return executor.After({}, std::move(done));
  }

  base::Executor& executor;
  msp::ChannelConfigPtr configuration;
  std::shared_ptr<endorsement::testing::ReleasedSnapshot> snapshot =
      std::make_shared<endorsement::testing::ReleasedSnapshot>();
};

TEST(OwnChannel, TheEndorserSimulatesOnItsSnapshot) {
  QueryWorld world;
  OwnEndorsedChannel channel(world.peer.executor(), world.chain.config());
  channel.snapshot->values["namespaces/metadata/basic"].value =
      wire::FieldWriter().Bytes(1, "ChaincodeDefinition").Take();
  channel.snapshot->values["namespaces/fields/basic/Sequence"].value = wire::FieldWriter().Integer(1, 7).Take();
  endorsement::Endorser endorser(
      world.peer.environment(), {},
      endorsement::QueryParts{
          .msp = world.local->msp, .identity = world.local->serialized_identity, .crypto = *world.crypto});
  ChannelQueries qscc(world.peer.environment(), world.local->msp, "qscc");
  qscc.AddChannel("mychannel", world.chain);
  endorser.AddSystemChaincode("qscc", qscc);
  endorser.AddChannel("mychannel", channel);
  const auto process = [&](const Question& question) {
    protos::SignedProposal message;
    message.set_proposal_bytes(world.ProposalOf(question, world.user));
    message.set_signature(world.user.key.Sign(message.proposal_bytes()));
    std::optional<base::UnaryResult> result;
    const base::Handle call = endorser.Process(base::Bytes(message.SerializeAsString()),
                                               [&](base::UnaryResult answer) { result = std::move(answer); });
    EXPECT_TRUE(world.world.scheduler().RunUntil([&] { return result.has_value(); }, 5s));
    protos::ProposalResponse answer;
    EXPECT_TRUE(answer.ParseFromString(result.value().response.ToString()));
    EXPECT_TRUE(answer.has_endorsement()) << result->status.message << answer.response().message();
    return answer.response().payload();
  };
  ::lifecycle::QueryChaincodeDefinitionResult definition;
  ASSERT_TRUE(definition.ParseFromString(
      process({.chaincode = "_lifecycle",
               .arguments = {"QueryChaincodeDefinition", wire::FieldWriter().Bytes(1, "basic").Take()}})));
  EXPECT_EQ(definition.sequence(), 7);
  EXPECT_EQ(process({.arguments = {"GetBlockByNumber", "mychannel", "2"}}), world.chain.block(2).ToString());
}

// The address sanitizer finds a service that uses the destroyed endorser.
TEST(ReleasedService, MayBeDestroyedAfterItsEndorser) {
  QueryWorld world;
  auto endorser = std::make_unique<endorsement::Endorser>(
      world.peer.environment(), endorsement::EndorserConfig(),
      endorsement::QueryParts{
          .msp = world.local->msp, .identity = world.local->serialized_identity, .crypto = *world.crypto});
  world.endorser.reset();
  world.endorser = std::make_unique<Endorser>(
      world.peer.environment(), world.peer.server(),
      EndorserIdentity{.msp = world.local->msp, .identity = world.local->serialized_identity, .crypto = *world.crypto},
      EndorserConfig(), endorser.get());
  world.endorser->AddChannel("mychannel", world.chain);
  EXPECT_EQ(world.Result("qscc", {"GetBlockByNumber", "mychannel", "2"}), world.chain.block(2).ToString());
  endorser.reset();
  world.endorser.reset();
}

TEST(ReleasedProposal, NeedsNoSignature) {
  QueryWorld world;
  protos::SignedProposal message;
  message.set_proposal_bytes(world.ProposalOf({.arguments = {"GetChainInfo", "mychannel"}}, world.user));
  const Proposal proposal = ParseProposal(message.SerializeAsString()).value();
  EXPECT_THAT(proposal.arguments, ElementsAre("GetChainInfo", "mychannel"));
  EXPECT_EQ(proposal.request.data.ToString(), message.proposal_bytes());
  EXPECT_EQ(proposal.request.signature.size(), 0U);
  message.set_signature("signature");
  EXPECT_EQ(ParseProposal(message.SerializeAsString())->request.signature.ToString(), "signature");
}

}  // namespace
}  // namespace grapevine::services::compat_test
