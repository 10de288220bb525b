// CommitStatus: known at once, waited for, refused.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/configtx.pb.h"
#include "ledger/transaction_id.h"
#include "services/gateway/block_outcome.h"
#include "services/gateway_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::HasSubstr;
using ::testing::Pair;

constexpr int kMvccConflict = 11;
constexpr int kDuplicate = 9;

// Code and block number.
std::pair<int, std::uint64_t> StatusOf(const ClientCall& call) {
  EXPECT_EQ(call.code(), StatusCode::kOk) << call.end().value().message;
  const auto response = call.Parsed<::gateway::CommitStatusResponse>();
  return {response.result(), response.block_number()};
}

TEST(GatewayCommitStatus, OfWhatIsCommitted) {
  GatewayWorld world;
  world.AddTransactions({{.id = "good"}, {.id = "late", .code = kMvccConflict}});
  EXPECT_THAT(StatusOf(*world.Ask("CommitStatus", world.StatusRequest("good"))), Pair(0, 4));
  EXPECT_THAT(StatusOf(*world.Ask("CommitStatus", world.StatusRequest("late"))), Pair(kMvccConflict, 4));
}

TEST(GatewayCommitStatus, WaitsAndReadsEachBlockOnceForAll) {
  GatewayWorld world;
  std::vector<std::unique_ptr<ClientCall>> calls;
  for (int i = 0; i < 20; ++i) {
    calls.push_back(world.Call("CommitStatus", world.StatusRequest("t" + std::to_string(i % 10))));
  }
  world.Settle();
  const std::size_t reads = world.chain.reads();
  world.AddTransactions({{.id = "other"}});
  world.Settle();
  for (const auto& call : calls) EXPECT_FALSE(call->end());
  std::vector<MadeTransaction> transactions;
  for (int i = 0; i < 10; ++i) transactions.push_back({.id = "t" + std::to_string(i), .code = i % 2 * kMvccConflict});
  world.AddTransactions(transactions);
  world.Settle();
  for (int i = 0; i < 20; ++i) EXPECT_THAT(StatusOf(*calls[i]), Pair(i % 2 * kMvccConflict, 5));
  EXPECT_EQ(world.chain.reads(), reads + 2);
  EXPECT_FALSE(world.ReadsNextBlock());
}

TEST(GatewayCommitStatus, TheFirstUseOfAnIdCounts) {
  GatewayWorld world;
  world.AddTransactions({{.id = "twice", .code = kMvccConflict}});
  const auto call = world.Call("CommitStatus", world.StatusRequest("twice"));
  world.AddTransactions({{.id = "twice", .code = kDuplicate}});
  world.Settle();
  EXPECT_THAT(StatusOf(*call), Pair(kMvccConflict, 4));
  EXPECT_THAT(StatusOf(*world.Ask("CommitStatus", world.StatusRequest("twice"))), Pair(kMvccConflict, 4));
}

TEST(GatewayCommitStatus, ADuplicateInACachedBlockDoesNotHideTheValidTransaction) {
  GatewayWorld world;
  world.AddTransactions({{.id = "twice"}});
  // Only the block for which a client waits is cached.
  const auto waiting = world.Call("CommitStatus", world.StatusRequest("other"));
  world.Settle();
  world.AddTransactions({{.id = "twice", .code = kDuplicate}, {.id = "other"}});
  world.Settle();
  EXPECT_THAT(StatusOf(*waiting), Pair(0, 5));
  EXPECT_THAT(StatusOf(*world.Ask("CommitStatus", world.StatusRequest("twice"))), Pair(0, 4));
}

// Whenever the block comes, between the request and its answer.
TEST(GatewayCommitStatus, NoBlockIsMissed) {
  for (int delay = 0; delay < 60; ++delay) {
    GatewayWorld world;
    const auto call = world.Call("CommitStatus", world.StatusRequest("t"));
    world.world.scheduler().RunFor(std::chrono::microseconds(50) * delay);
    world.AddTransactions({{.id = "t", .code = delay % 2 * kMvccConflict}});
    world.Settle();
    EXPECT_THAT(StatusOf(*call), Pair(delay % 2 * kMvccConflict, 4)) << "delay " << delay;
  }
}

// As ledgers index them: those without an id in their header have the one that follows from it.
TEST(GatewayCommitStatus, EveryTransactionHasTheIdOfTheLedger) {
  GatewayWorld world;
  world.Configure({"Orderer"}, "BatchSize", testnet::BatchSizeValue(7));
  for (const std::uint64_t number : {0U, 1U, 4U}) {
    const base::Bytes& block = world.chain.block(number);
    const auto outcome = ReadOutcome(block).value();
    const auto view = ledger::ParseBlock(block).value();
    EXPECT_TRUE(outcome->transactions.contains(ledger::TransactionId(view.transactions[0]))) << "block " << number;
  }
}

TEST(GatewayCommitStatus, WhoeverMayNotReadTheChannel) {
  GatewayWorld world;
  world.AddTransactions({{.id = "t"}});
  EXPECT_EQ(world.Ask("CommitStatus", "\xff")->code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest(""))->code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t", world.user, "other"))->code(),
            StatusCode::kPermissionDenied);
  world.Restrict("gateway/CommitStatus");
  world.Settle();
  for (int round = 0; round < 2; ++round) {
    const auto refused = world.Ask("CommitStatus", world.StatusRequest("t"));
    EXPECT_EQ(refused->code(), StatusCode::kPermissionDenied);
    EXPECT_THAT(refused->end()->message, HasSubstr("/Channel/Application/Org1MSP/Admins"));
    EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t", world.admin))->code(), StatusCode::kOk);
  }
}

TEST(GatewayCommitStatus, AKnownClientIsStillChecked) {
  GatewayWorld world;
  world.AddTransactions({{.id = "t"}});
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t"))->code(), StatusCode::kOk);
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t"))->code(), StatusCode::kOk);
  gateway::SignedCommitStatusRequest forged;
  ASSERT_TRUE(forged.ParseFromString(world.StatusRequest("t")));
  forged.set_signature(world.admin.key.Sign(forged.request()));
  EXPECT_EQ(world.Ask("CommitStatus", forged.SerializeAsString())->code(), StatusCode::kPermissionDenied);
  world.Restrict("gateway/CommitStatus");
  world.Settle();
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t"))->code(), StatusCode::kPermissionDenied);
}

TEST(GatewayCommitStatus, AccessThatEndsMeanwhile) {
  GatewayWorld world;
  const auto call = world.Call("CommitStatus", world.StatusRequest("t"));
  world.Settle();
  world.Restrict("gateway/CommitStatus");
  world.AddTransactions({{.id = "t"}});
  world.Settle();
  EXPECT_EQ(call->code(), StatusCode::kPermissionDenied);
}

TEST(GatewayCommitStatus, AnIdentityThatHasExpired) {
  GatewayWorld world;
  world.AddTransactions({{.id = "t"}});
  world.peer.executor().SetWallOffset(world.network.config().lifetime + 24h);
  for (int round = 0; round < 2; ++round) {
    const auto refused = world.Ask("CommitStatus", world.StatusRequest("t"));
    EXPECT_EQ(refused->code(), StatusCode::kPermissionDenied);
  }
}

TEST(GatewayCommitStatus, AClientThatGoesLeavesNothing) {
  GatewayWorld world;
  auto call = world.Call("CommitStatus", world.StatusRequest("t"));
  world.Settle();
  EXPECT_TRUE(world.ReadsNextBlock());
  call.reset();
  world.Settle();
  EXPECT_FALSE(world.ReadsNextBlock());
}

TEST(GatewayCommitStatus, OneClientDoesNotUseUpAllPlaces) {
  GatewayWorld world({.max_calls = 10, .max_waiting = 20});
  std::vector<std::unique_ptr<ClientCall>> calls;
  for (int i = 0; i < 25; ++i) {
    calls.push_back(world.Call("CommitStatus", world.StatusRequest("t" + std::to_string(i))));
    world.Settle();
  }
  const auto is_refused = [](const auto& call) {
    return call->end() && call->code() == StatusCode::kResourceExhausted;
  };
  EXPECT_EQ(std::ranges::count_if(calls, is_refused), 7);
  const auto other = world.Dial(world.world.AddHost("other"));
  const auto call = world.Call("CommitStatus", world.StatusRequest("t0"), other.get());
  world.AddTransactions({{.id = "t0"}});
  world.Settle();
  EXPECT_THAT(StatusOf(*call), Pair(0, 4));
}

// As an application does that has lost its connection. The others do not wait for it.
TEST(GatewayCommitStatus, ThousandsBeginToWaitAtOnce) {
  GatewayWorld world({.max_calls = 10, .max_waiting = 5000});
  std::vector<std::unique_ptr<ClientCall>> calls;
  for (int i = 0; i < 4000; ++i) calls.push_back(world.Call("CommitStatus", world.StatusRequest("t")));
  world.Settle();
  EXPECT_EQ(std::ranges::count_if(calls, [](const auto& call) { return call->end().has_value(); }), 0);
  world.AddTransactions({{.id = "t"}});
  world.Settle();
  for (const auto& call : calls) EXPECT_THAT(StatusOf(*call), Pair(0, 4));
}

TEST(GatewayCommitStatus, AChannelThatIsLeftAndAPeerThatStops) {
  GatewayWorld world;
  const auto left = world.Call("CommitStatus", world.StatusRequest("t"));
  world.Settle();
  world.channels.Close("mychannel");
  world.Settle();
  EXPECT_EQ(left->code(), StatusCode::kUnavailable);
  world.channels.Open("mychannel", world.chain);
  const auto stopped = world.Call("CommitStatus", world.StatusRequest("t"));
  world.Settle();
  world.gateway->Stop();
  world.Settle();
  EXPECT_EQ(stopped->code(), StatusCode::kUnavailable);
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t"))->code(), StatusCode::kUnavailable);
}

TEST(GatewayCommitStatus, AChangedAclRefusesOnlyTheClientsThatItExcludes) {
  GatewayWorld world;
  const auto admitted = world.Ask("CommitStatus", world.StatusRequest("t", world.admin));
  world.Restrict("gateway/CommitStatus");
  EXPECT_EQ(world.Ask("CommitStatus", world.StatusRequest("t"))->code(), StatusCode::kPermissionDenied)
      << "a refusal that waited for the commit would reveal it";
  world.AddTransactions({{.id = "t"}});
  world.Settle();
  EXPECT_THAT(StatusOf(*admitted), Pair(0, 5));
  const std::size_t reads = world.chain.reads();
  EXPECT_THAT(StatusOf(*world.Ask("CommitStatus", world.StatusRequest("t", world.admin))), Pair(0, 5));
  EXPECT_EQ(world.chain.reads(), reads) << "the newest block is cached";
}

TEST(GatewayCommitStatus, AnUnreadableOrDisputedBlockSendsEveryClientToAnotherPeer) {
  for (const bool is_disputed : {false, true}) {
    GatewayWorld world;
    const auto first = world.Ask("CommitStatus", world.StatusRequest("t"));
    const auto second = world.Ask("CommitStatus", world.StatusRequest("u"));
    const auto events = world.Ask("ChaincodeEvents", world.EventsRequest());
    world.chain.is_unreadable = !is_disputed;
    if (is_disputed) world.chain.disputed_block = world.chain.height();
    world.AddTransactions({{.id = "t"}, {.id = "u", .event = "payload"}});
    world.Settle();
    const auto late = world.Ask("CommitStatus", world.StatusRequest("t"));
    const auto resumed =
        world.Ask("ChaincodeEvents", world.EventsRequest([](auto& request) { request.set_after_transaction_id("t"); }));
    for (const ClientCall* call : {first.get(), second.get(), events.get(), late.get(), resumed.get()}) {
      EXPECT_EQ(call->code(), StatusCode::kUnavailable) << is_disputed;
      EXPECT_TRUE(call->messages().empty()) << is_disputed;
    }
  }
}

TEST(GatewayCommitStatus, AStoredBlockGivesTheStatusOnlyWhenItIsValidated) {
  GatewayWorld world;
  const std::string block = world.blocks.Next({});
  const auto call = world.Ask(
      "CommitStatus", world.StatusRequest(ledger::TransactionId(ledger::ParseBlock(block).value().transactions.at(0))));
  world.chain.BlockStored(4, base::Bytes(block));
  world.Settle();
  EXPECT_FALSE(call->end());
  world.chain.Add(Validated(block, kMvccConflict));
  world.Settle();
  EXPECT_THAT(StatusOf(*call), Pair(kMvccConflict, 4));
  EXPECT_FALSE(ReadOutcome("\xff"));
  EXPECT_FALSE(ReadOutcomeWithCodes("\xff", ""));
  EXPECT_FALSE(ReadOutcomeWithCodes(block, ""));
}

}  // namespace
}  // namespace grapevine::services
