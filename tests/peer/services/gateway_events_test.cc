// ChaincodeEvents: which, from where on, and for how long.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/known_creators.h"
#include "peer/configuration.pb.h"
#include "services/gateway/endorser_answer.h"
#include "services/gateway_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::gateway::ChaincodeEventsRequest;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// "4: a b" is a message of block 4 with the payloads a and b.
std::vector<std::string> HeardEvents(const ClientCall& call) {
  std::vector<std::string> heard;
  for (std::size_t i = 0; i < call.messages().size(); ++i) {
    const auto response = call.Parsed<::gateway::ChaincodeEventsResponse>(i);
    std::string text = std::to_string(response.block_number()) + ":";
    for (const auto& event : response.events()) text += " " + event.payload();
    heard.push_back(std::move(text));
  }
  return heard;
}

auto FromBlock(std::uint64_t number, const std::string& after = {}) {
  return [number, after](ChaincodeEventsRequest& request) {
    request.mutable_start_position()->mutable_specified()->set_number(number);
    request.set_after_transaction_id(after);
  };
}

// Blocks 4 to 6; t2 and t4 have no event.
void AddEvents(GatewayWorld& world) {
  world.AddTransactions({{.id = "t1", .event = "one"}, {.id = "t2"}, {.id = "t3", .event = "three"}});
  world.AddTransactions({{.id = "t4"}});
  world.AddTransactions({{.id = "t5", .event = "five"}});
}

TEST(GatewayChaincodeEvents, OfValidTransactionsInOrder) {
  GatewayWorld world;
  const auto call = world.Call("ChaincodeEvents", world.EventsRequest());
  world.Settle();
  world.AddTransactions({{.id = "t1", .event = "one"},
                         {.id = "t2", .code = 11, .event = "invalid"},
                         {.id = "t3", .event = "other", .chaincode = "marbles"},
                         {.id = "t4", .event = "nameless", .event_name = ""},
                         {.id = "t5", .event = "two"}});
  world.AddTransactions({{.id = "t6"}});
  world.AddTransactions({{.id = "t7", .event = "three"}});
  world.Settle();
  EXPECT_THAT(HeardEvents(*call), ElementsAre("4: one two", "6: three"));
  EXPECT_FALSE(call->end());
  const auto event = call->Parsed<::gateway::ChaincodeEventsResponse>().events(0);
  EXPECT_EQ(event.chaincode_id() + event.tx_id() + event.event_name(), "basict1event");
}

TEST(GatewayChaincodeEvents, Starts) {
  GatewayWorld world;
  AddEvents(world);
  const auto hear = [&](const auto& change) {
    const auto call = world.Ask("ChaincodeEvents", world.EventsRequest(change));
    EXPECT_FALSE(call->end());
    return HeardEvents(*call);
  };
  EXPECT_THAT(hear(FromBlock(0)), ElementsAre("4: one three", "6: five"));
  EXPECT_THAT(hear(FromBlock(5)), ElementsAre("6: five"));
  EXPECT_THAT(hear(FromBlock(50)), IsEmpty());
  EXPECT_THAT(hear(FromBlock(4, "t1")), ElementsAre("4: three", "6: five"));
  EXPECT_THAT(hear(FromBlock(4, "t2")), ElementsAre("4: three", "6: five"));
  EXPECT_THAT(hear(FromBlock(5, "t4")), ElementsAre("6: five"));
  EXPECT_THAT(hear(FromBlock(6, "t5")), IsEmpty());
  EXPECT_THAT(hear(FromBlock(4, "unknown")), ElementsAre("4: one three", "6: five"));
  const auto next = [](ChaincodeEventsRequest& request) { request.mutable_start_position()->mutable_next_commit(); };
  EXPECT_THAT(hear(next), IsEmpty());
  const auto oldest = [](ChaincodeEventsRequest& request) { request.mutable_start_position()->mutable_oldest(); };
  EXPECT_EQ(world.Ask("ChaincodeEvents", world.EventsRequest(oldest))->code(), StatusCode::kInvalidArgument);
}

// Fabric's gateways say the same.
TEST(GatewayChaincodeEvents, BlocksBeforeTheSnapshotAreGone) {
  GatewayWorld world;
  world.chain.BeginAt(2);
  EXPECT_EQ(world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(1)))->code(), StatusCode::kAborted);
  EXPECT_FALSE(world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(2)))->end());
}

// Each run takes one event, notes it and goes away.
TEST(GatewayChaincodeEvents, APeerThatIsBehindTheCheckpointRepeatsNothing) {
  constexpr int kDuplicateId = 9;
  GatewayWorld world;
  const auto call = world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(4, "t1")));
  AddEvents(world);
  world.AddTransactions({{.id = "t6", .event = "six"}, {.id = "t1", .code = kDuplicateId}});
  world.Settle();
  EXPECT_THAT(HeardEvents(*call), ElementsAre("4: three", "6: five", "7: six"));
}

TEST(GatewayChaincodeEvents, RestartsWithACheckpointLoseAndDoubleNothing) {
  GatewayWorld world;
  std::vector<std::string> payloads;
  for (int block = 0; block < 5; ++block) {
    std::vector<MadeTransaction> transactions;
    for (int i = 0; i < 4; ++i) {
      const std::string name = std::to_string(block) + "." + std::to_string(i);
      const bool has_event = (block + i) % 3 != 0;
      transactions.push_back({.id = name, .event = has_event ? name : ""});
      if (has_event) payloads.push_back(name);
    }
    world.AddTransactions(transactions);
  }
  std::vector<std::string> heard;
  std::uint64_t block = 4;
  std::string transaction;
  for (std::size_t i = 0; i < payloads.size(); ++i) {
    const auto call = world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(block, transaction)));
    const auto response = call->Parsed<::gateway::ChaincodeEventsResponse>();
    block = response.block_number();
    transaction = response.events(0).tx_id();
    heard.push_back(response.events(0).payload());
  }
  EXPECT_EQ(heard, payloads);
}

TEST(GatewayChaincodeEvents, ListenersAtTheHeadShareOneRead) {
  GatewayWorld world;
  std::vector<std::unique_ptr<ClientCall>> calls;
  for (int i = 0; i < 20; ++i) calls.push_back(world.Call("ChaincodeEvents", world.EventsRequest()));
  world.Settle();
  const std::size_t reads = world.chain.reads();
  world.chain.Group([&] { AddEvents(world); });
  world.Settle();
  for (const auto& call : calls) EXPECT_THAT(HeardEvents(*call), ElementsAre("4: one three", "6: five"));
  EXPECT_EQ(world.chain.reads(), reads + 1) << "the three blocks are one run";
  calls.clear();
  world.Settle();
  EXPECT_FALSE(world.ReadsNextBlock());
}

TEST(GatewayChaincodeEvents, ARunEndsBeforeADisputedBlock) {
  GatewayWorld world;
  AddEvents(world);
  world.chain.disputed_block = 6;
  const auto call = world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(0)));
  EXPECT_THAT(HeardEvents(*call), ElementsAre("4: one three"));
  EXPECT_EQ(call->code(), StatusCode::kUnavailable);
}

TEST(GatewayChaincodeEvents, ASlowReaderGetsAllOfThemLater) {
  for (const GatewayConfig& config :
       {GatewayConfig{.max_unsent = 3, .max_unsent_bytes = SIZE_MAX}, GatewayConfig{.max_unsent = SIZE_MAX}}) {
    GatewayWorld world(config);
    // More than the network takes of a stream that nobody reads.
    const std::string payload(100000, 'x');
    for (int i = 0; i < 30; ++i) world.AddTransactions({{.id = "t" + std::to_string(i), .event = payload}});
    const auto call = world.Call("ChaincodeEvents", world.EventsRequest(FromBlock(0)), nullptr, 0);
    world.Settle();
    EXPECT_LT(world.chain.reads(), 15U);
    call->stream().Read(100);
    world.Settle();
    EXPECT_EQ(call->messages().size(), 30U);
  }
}

TEST(GatewayChaincodeEvents, AccessThatEndsMeanwhile) {
  GatewayWorld world;
  const auto call = world.Call("ChaincodeEvents", world.EventsRequest());
  world.Settle();
  protos::ACLs acls;
  (*acls.mutable_acls())["gateway/ChaincodeEvents"].set_policy_ref("Admins");
  world.Configure({"Application"}, "ACLs", acls.SerializeAsString());
  world.AddTransactions({{.id = "t", .event = "secret"}});
  world.Settle();
  EXPECT_THAT(call->messages(), IsEmpty());
  EXPECT_EQ(call->code(), StatusCode::kPermissionDenied);
  // Both methods share the cache of clients.
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t"))->code(), StatusCode::kOk);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(0)))->code(), StatusCode::kPermissionDenied);
  }
}

// A client counts as revoked as soon as the configuration says so.
TEST(KnownCreators, AreForgottenWithTheirConfiguration) {
  EventWorld world;
  const std::string client = world.user.SerializedIdentity().ToString();
  endorsement::KnownCreators known;
  known.Remember(world.chain.config(), client, world.chain.config()->msp_manager().Deserialize(client).value());
  EXPECT_NE(known.Find(world.chain.config(), client).identity, nullptr);
  world.Configure({"Orderer"}, "BatchSize", testnet::BatchSizeValue(20));
  EXPECT_EQ(known.Find(world.chain.config(), client).identity, nullptr);
}

TEST(KnownCreators, KeepAFrequentClientAmongManyRareOnes) {
  EventWorld world;
  const auto config = world.chain.config();
  const auto identity = config->msp_manager().Deserialize(world.user.SerializedIdentity()).value();
  endorsement::KnownCreators known;
  known.Remember(config, "frequent", identity);
  for (int i = 0; i < 10'000; ++i) {
    known.Remember(config, std::to_string(i), identity);
    if (i % 100 != 0) continue;
    ASSERT_NE(known.Find(config, "frequent").identity, nullptr) << i;
  }
  EXPECT_EQ(known.Find(config, "0").identity, nullptr);
}

TEST(GatewayChaincodeEvents, EachOfManyListenersHearsThem) {
  GatewayWorld world({.max_calls = 10, .max_waiting = 5000});
  std::vector<std::unique_ptr<ClientCall>> calls;
  for (int i = 0; i < 150; ++i) calls.push_back(world.Call("ChaincodeEvents", world.EventsRequest()));
  world.Settle();
  world.AddTransactions({{.id = "t1", .event = "one"}});
  world.Settle();
  EXPECT_EQ(std::ranges::count_if(calls, [](const auto& call) { return call->messages().size() == 1; }), 150);
}

TEST(EndorserAnswer, AnotherPeerIsAskedIfTheOwnOneIsFull) {
  const EndorserAnswer answer =
      Understand(base::UnaryResult{.status = {.code = StatusCode::kResourceExhausted, .message = "full", .details = {}},
                                   .response = {}},
                 true);
  EXPECT_EQ(answer.status.code, StatusCode::kUnavailable);
  EXPECT_FALSE(answer.is_final);
}

TEST(GatewayChaincodeEvents, LikeBlocksAndCommitStatusTheyAreForTheReadersOfTheApplication) {
  GatewayWorld world;
  const testnet::Member& reader = world.network.peer(1, 0);  // Peers are not among the writers.
  for (const testnet::Member* client : {&reader, &world.network.orderer_organization().admin()}) {
    SCOPED_TRACE(client->name);
    for (const char* method : {kBlocks, kFilteredBlocks}) {
      EXPECT_THAT(world.Answer(method, world.Request(From(Oldest(), Oldest()), *client)),
                  ::testing::Contains(std::string(client == &reader ? "SUCCESS" : "FORBIDDEN")));
    }
    ::gateway::SignedChaincodeEventsRequest request;
    ASSERT_TRUE(request.ParseFromString(world.EventsRequest(
        [&](ChaincodeEventsRequest& asked) { asked.set_identity(client->SerializedIdentity().ToString()); })));
    request.set_signature(client->key.Sign(request.request()));
    const auto events = world.Ask("ChaincodeEvents", request.SerializeAsString());
    const auto status = world.Ask("CommitStatus", world.StatusRequest(client->name, *client));
    world.AddTransactions({{.id = client->name, .event = "event"}});
    world.Settle();
    for (const ClientCall* call : {events.get(), status.get()}) {
      EXPECT_EQ(call->messages().size(), client == &reader ? 1U : 0U);
      EXPECT_EQ(call->end().value_or(base::Status()).code,
                client == &reader ? StatusCode::kOk : StatusCode::kPermissionDenied);
    }
  }
}

TEST(GatewayChaincodeEvents, ACheckpointInABlockThatIsNotCachedOverridesTheStart) {
  GatewayWorld world;
  AddEvents(world);
  EXPECT_THAT(HeardEvents(*world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(6, "t2")))),
              ElementsAre("4: three", "6: five"));
  for (int i = 0; i < 20; ++i) world.AddTransactions({});
  world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(7)));
  world.chain.is_unreadable = true;
  EXPECT_THAT(world.Ask("ChaincodeEvents", world.EventsRequest(FromBlock(4)))->messages(), IsEmpty())
      << "the cache is bounded";
}

TEST(GatewayChaincodeEvents, AClientThatLosesAccessDuringItsCheckGetsNoEvents) {
  GatewayWorld world;
  AddEvents(world);
  world.Settle();
  const std::uint64_t jobs = world.peer.workers().submitted();
  const auto call = world.Call("ChaincodeEvents", world.EventsRequest(FromBlock(4)));
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return world.peer.workers().submitted() > jobs; }, 1s));
  world.Restrict("gateway/ChaincodeEvents");  // A worker is checking the client by the old configuration.
  world.Settle();
  EXPECT_THAT(call->messages(), IsEmpty());
  EXPECT_EQ(call->code(), StatusCode::kPermissionDenied);
}

TEST(GatewayChaincodeEvents, AClientThatLosesAccessDuringAReadDoesNotGetThatBlock) {
  GatewayWorld world;
  AddEvents(world);
  const auto call = world.Call("ChaincodeEvents", world.EventsRequest(FromBlock(4)));
  world.AwaitRead();
  world.Restrict("gateway/ChaincodeEvents");
  world.Settle();
  EXPECT_THAT(call->messages(), IsEmpty());
  EXPECT_EQ(call->code(), StatusCode::kPermissionDenied);
}

}  // namespace
}  // namespace grapevine::services
