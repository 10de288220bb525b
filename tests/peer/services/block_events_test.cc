// The peer's Deliver services: what they serve, to whom, and how they end.
#include "services/events/block_events.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "delivery/run_source.h"
#include "ledger/block_run.h"
#include "peer/configuration.pb.h"
#include "services/event_world.h"
#include "services/events/block_responses.h"
#include "testnet/certificate.h"

namespace grapevine::services {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Heard = std::vector<std::string>;

std::string AclValue(const std::string& resource, const std::string& policy) {
  protos::ACLs acls;
  (*acls.mutable_acls())[resource].set_policy_ref(policy);
  return acls.SerializeAsString();
}

TEST(BlockEvents, BlocksAreWholeWithTheirCodes) {
  EventWorld world;
  const auto listener = world.Listen(kBlocks, From(Oldest(), Specified(3)));
  world.Settle();
  EXPECT_THAT(listener->heard(), ElementsAre("block 0", "block 1", "block 2", "block 3", "SUCCESS"));
  for (std::uint64_t number = 0; number < 4; ++number) {
    EXPECT_EQ(listener->responses()[number].block().SerializeAsString(), world.chain.block(number).ToString());
  }
}

TEST(BlockEvents, FilteredBlocksSayWhatBecameOfTransactions) {
  EventWorld world;
  world.chain.Add(Validated(world.blocks.Next({.transactions = 3}), 11));
  const auto listener = world.Listen(kFilteredBlocks, From(Newest(), Forever()));
  world.Settle();
  ASSERT_THAT(listener->heard(), ElementsAre("filtered 4"));
  const protos::FilteredBlock& block = listener->responses()[0].filtered_block();
  ASSERT_EQ(block.filtered_transactions_size(), 3);
  EXPECT_EQ(block.filtered_transactions(2).tx_validation_code(), 11);
  EXPECT_EQ(block.filtered_transactions(2).txid().size(), 64U);
}

struct Case {
  const char* name;
  std::function<void(Ask&)> change;
  Heard blocks;
  Heard filtered;
};

// Both methods answer alike, and always end with gRPC's OK.
TEST(BlockEvents, Statuses) {
  EventWorld world;
  const std::vector<Case> cases = {
      {"newest", [](Ask&) {}, {"block 3", "SUCCESS"}, {"filtered 3", "SUCCESS"}},
      {"headers", [](Ask& ask) { ask.headers_only = true; }, {"header 3", "SUCCESS"}, {"filtered 3", "SUCCESS"}},
      {"clock", [](Ask& ask) { ask.clock_offset = 20min; }, {"BAD_REQUEST", "end OK"}, {"BAD_REQUEST", "end OK"}},
      {"binding", [](Ask& ask) { ask.tls_cert_hash = "x"; }, {"BAD_REQUEST", "end OK"}, {"BAD_REQUEST", "end OK"}},
      {"channel", [](Ask& ask) { ask.channel = "other"; }, {"NOT_FOUND", "end OK"}, {"NOT_FOUND", "end OK"}},
      {"no start", [](Ask& ask) { ask.has_start = false; }, {"BAD_REQUEST", "end OK"}, {"BAD_REQUEST", "end OK"}},
      {"no stop", [](Ask& ask) { ask.has_stop = false; }, {"BAD_REQUEST", "end OK"}, {"BAD_REQUEST", "end OK"}},
      {"start without type", [](Ask& ask) { ask.start = {}; }, {"NOT_FOUND", "end OK"}, {"NOT_FOUND", "end OK"}},
      {"start above", [](Ask& ask) { ask.start = Specified(5); }, {"NOT_FOUND", "end OK"}, {"NOT_FOUND", "end OK"}},
      {"next commit", [](Ask& ask) { ask.start = NextCommit(), ask.stop = Forever(); }, {}, {}},
      {"stop without type", [](Ask& ask) { ask.stop = {}; }, {"BAD_REQUEST", "end OK"}, {"BAD_REQUEST", "end OK"}},
      {"not ready",
       [](Ask& ask) {
         ask.stop = Specified(4);
         ask.behavior = orderer::SeekInfo::FAIL_IF_NOT_READY;
       },
       {"block 3", "NOT_FOUND", "end OK"},
       {"filtered 3", "NOT_FOUND", "end OK"}},
  };
  for (const Case& one : cases) {
    Ask ask = From(Newest(), Newest());
    one.change(ask);
    EXPECT_EQ(world.Answer(kBlocks, ask), one.blocks) << one.name;
    EXPECT_EQ(world.Answer(kFilteredBlocks, ask), one.filtered) << one.name;
  }
}

TEST(BlockEvents, WhoIsNoReaderOfTheChannelIsRefused) {
  EventWorld world;
  const Ask ask = From(Newest(), Newest());
  testnet::NetworkConfig elsewhere;
  elsewhere.seed = 2;
  const testnet::Network others(elsewhere);  // the same names, other authorities
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(world.Answer(kBlocks, world.Request(ask, others.organizations()[0].users[1])),
                ElementsAre("FORBIDDEN", "end OK"));
    EXPECT_THAT(world.Answer(kBlocks, world.Request(ask, world.network.organizations()[1].users[1])),
                ElementsAre("block 3", "SUCCESS"));
    // Signed by somebody else than it says.
    const auto payload = delivery::SeekPayload(ask, world.user.SerializedIdentity(), world.peer.executor().WallNow(),
                                               world.connection->peer().local_certificate);
    EXPECT_THAT(world.Answer(kBlocks, SignedRequest(payload, world.admin)), ElementsAre("FORBIDDEN", "end OK"));
  }
}

TEST(BlockEvents, TheChannelsAclsSayWhoMayRead) {
  EventWorld world;
  const Ask ask = From(Newest(), Newest());
  const Heard denied = {"FORBIDDEN", "end OK"};
  for (const char* policy : {"Admins", "/Channel/Application/Admins"}) {
    world.Configure({"Application"}, "ACLs", AclValue("event/Block", policy));
    EXPECT_EQ(world.Answer(kBlocks, ask), denied) << policy;
    EXPECT_EQ(world.Answer(kFilteredBlocks, ask).back(), "SUCCESS") << policy;
  }
  world.Configure({"Application"}, "ACLs", AclValue("event/FilteredBlock", "NoSuchPolicy"));
  EXPECT_EQ(world.Answer(kBlocks, ask).back(), "SUCCESS");
  EXPECT_EQ(world.Answer(kFilteredBlocks, ask), denied);
  world.Configure({"Application"}, "ACLs", AclValue("event/FilteredBlock", ""));
  EXPECT_EQ(world.Answer(kFilteredBlocks, ask).back(), "SUCCESS");
}

// The configuration that revokes a listener is the first thing that it does not get.
TEST(BlockEvents, ARevokedListenerIsToldInPlaceOfTheNextBlock) {
  EventWorld world;
  const auto revoked = world.Listen(kBlocks, From(Newest(), Forever()));
  const auto filtered = world.Listen(kFilteredBlocks, From(Newest(), Forever()));
  const auto other = world.Listen(kBlocks, world.Request(From(Newest(), Forever()), world.admin));
  world.Settle();
  const testnet::Organization& organization = world.network.organizations()[0];
  const std::string list = testnet::IssueRevocationList(organization.ca.issuer, {world.user.serial},
                                                        world.network.config().not_before + 24h);
  world.Configure({"Application", "Org1MSP"}, "MSP", testnet::MspValue(organization, {list}));
  world.Settle();
  EXPECT_THAT(revoked->heard(), ElementsAre("block 3", "FORBIDDEN", "end OK"));
  EXPECT_THAT(filtered->heard(), ElementsAre("filtered 3", "FORBIDDEN", "end OK"));
  EXPECT_THAT(other->heard(), ElementsAre("block 3", "block 4"));
}

// As `peer channel fetch` does it.
TEST(BlockEvents, AClientThatEndsItsSideIsServed) {
  EventWorld world;
  const auto listener = world.Listen(kBlocks, From(Newest(), Specified(4)));
  listener->stream().HalfClose();
  world.Settle();
  world.AddBlock();
  world.Settle();
  EXPECT_THAT(listener->heard(), ElementsAre("block 3", "block 4", "SUCCESS", "end OK"));
}

TEST(BlockEvents, AChannelThatIsLeft) {
  EventWorld world;
  const auto waiting = world.Listen(kBlocks, From(Newest(), Forever()));
  const auto idle = world.Listen(kFilteredBlocks, From(Newest(), Newest()));
  world.Settle();
  const auto reading = world.Listen(kBlocks, From(Oldest(), Forever()));
  world.world.scheduler().RunUntil([&] { return !reading->heard().empty(); }, 5s);
  world.channels.Close("mychannel");
  world.Settle();
  EXPECT_THAT(waiting->heard(), ElementsAre("block 3", "NOT_FOUND", "end OK"));
  EXPECT_THAT(idle->heard(), ElementsAre("filtered 3", "SUCCESS"));
  EXPECT_EQ(reading->heard().back(), "end OK");
  EXPECT_THAT(world.Answer(kBlocks, From(Newest(), Newest())), ElementsAre("NOT_FOUND", "end OK"));
  const std::size_t reads = world.chain.reads();
  world.channels.Open("mychannel", world.chain);
  EXPECT_THAT(world.Answer(kBlocks, From(Newest(), Newest())), ElementsAre("block 3", "SUCCESS"));
  EXPECT_EQ(world.chain.reads(), reads + 1) << "nothing is kept of a channel that was left";
}

TEST(BlockEvents, AShutdownIsAnnounced) {
  EventWorld world;
  const auto waiting = world.Listen(kFilteredBlocks, From(Newest(), Forever()));
  const auto idle = world.Listen(kBlocks, From(Newest(), Newest()));
  world.Settle();
  world.service->Stop();
  world.Settle();
  EXPECT_THAT(waiting->heard(), ElementsAre("filtered 3", "SERVICE_UNAVAILABLE", "end OK"));
  EXPECT_THAT(idle->heard(), ElementsAre("block 3", "SUCCESS", "SERVICE_UNAVAILABLE", "end OK"));
  EXPECT_THAT(world.Answer(kBlocks, From(Newest(), Newest())), ElementsAre("SERVICE_UNAVAILABLE", "end OK"));
}

// Those at the head share one read, whenever their turn comes.
TEST(BlockEvents, ABlockIsReadOnceForAllListeners) {
  EventWorld world;
  std::vector<std::unique_ptr<Listener>> listeners;
  for (int i = 0; i < 100; ++i) {
    listeners.push_back(world.Listen(kBlocks, From(NextCommit(), Forever())));
    listeners.push_back(world.Listen(kFilteredBlocks, From(NextCommit(), Forever())));
  }
  world.Settle();
  for (const int blocks : {1, 4, 4, 4, 4, 3}) {
    world.chain.Group([&] {
      for (int i = 0; i < blocks; ++i) world.AddBlock();
    });
    world.world.scheduler().RunFor(10ms);
  }
  world.Settle();
  EXPECT_EQ(world.chain.reads(), 12U) << "the blocks have come in six groups, and are sent in two forms";
  for (const auto& listener : listeners) EXPECT_EQ(listener->heard().size(), 20U);
}

// What is kept for those who come later makes place for what is newer, and goes with its channel.
TEST(BlockEvents, TheNewestResponsesAreKept) {
  EventWorld world;
  const std::size_t one_and_a_half = world.chain.block(1).size() * 3 / 2;
  BlockResponses responses(world.peer.environment(), one_and_a_half);
  const auto reads_for = [&](std::uint64_t number) {
    const std::size_t before = world.chain.reads();
    const base::Handle read =
        responses.ReadRun("mychannel", RunsOf(world.chain), {.first = number, .last = number}, ResponseForm::kBlock,
                          [](const auto& response) { EXPECT_TRUE(response); });
    world.Settle();
    return world.chain.reads() - before;
  };
  for (int i = 0; i < 2; ++i) {
    for (const std::uint64_t number : {1, 2, 3}) {
      EXPECT_EQ(reads_for(number), 1U) << number;
      EXPECT_EQ(reads_for(number), 0U) << number;
    }
    responses.Forget("mychannel");
  }
}

TEST(BlockEvents, AReplayTakesOneJobForEachRunWhichIsKeptOnlyForOtherReaders) {
  EventWorld world;
  for (int i = 0; i < 96; ++i) world.AddBlock();
  std::size_t bytes = 0;
  for (std::uint64_t number = 0; number < 100; ++number) bytes += world.chain.block(number).size();
  const std::size_t runs = bytes / ledger::kRunBytes + 1;
  ASSERT_GT(runs, 1U);
  EXPECT_EQ(world.Answer(kBlocks, From(Oldest(), Newest())).size(), 101U);
  EXPECT_EQ(world.chain.reads(), runs);
  const auto other = world.Listen(kBlocks, From(NextCommit(), Forever()));
  world.Settle();
  // The later replays begin and end within runs.
  for (const auto& [first, last] : {std::pair{10U, 12U}, {0U, 99U}, {7U, 90U}}) {
    Heard expected;
    for (unsigned number = first; number <= last; ++number) expected.push_back(fmt::format("block {}", number));
    expected.emplace_back("SUCCESS");
    EXPECT_EQ(world.Answer(kBlocks, From(Specified(first), Specified(last))), expected);
  }
  EXPECT_GT(world.chain.reads(), 2 * runs);
  EXPECT_LE(world.chain.reads(), 2 * runs + 2);
}

TEST(BlockEvents, ARunEndsBeforeADisputedBlock) {
  EventWorld world;
  const auto other = world.Listen(kBlocks, From(NextCommit(), Forever()));
  world.Settle();
  world.chain.disputed_block = 2;
  for (const bool is_kept : {false, true}) {
    EXPECT_THAT(world.Answer(kBlocks, From(Oldest(), Forever())),
                ElementsAre("block 0", "block 1", "SERVICE_UNAVAILABLE", "end OK"))
        << is_kept;
  }
}

TEST(BlockEvents, AStalledReaderHoldsOneRunOrFewBlocksIfMemoryIsShort) {
  for (const bool is_short : {false, true}) {
    EventWorld world({.max_client_unsent_bytes = is_short ? 100'000UL : 64UL << 20});
    for (int i = 0; i < 200; ++i) world.AddBlock();
    const auto stalled = world.Listen(kBlocks, world.Request(From(Specified(1), Newest())), 0);
    world.Settle();
    const std::uint64_t sent = world.peer.metrics().CounterValue(
        "deliver_blocks_sent", {{"channel", "mychannel"}, {"filtered", "false"}, {"data_type", "block"}});
    // The client's window takes 64 KiB.
    const std::size_t run = ledger::kRunBytes / world.chain.block(1).size() + 1;
    EXPECT_GT(sent, 0U);
    EXPECT_LE(sent, is_short ? run / 2 : run);
    stalled->stream().Read(Listener::kReadAll);
    world.Settle();
    EXPECT_EQ(stalled->heard().size(), 204U);
  }
}

TEST(BlockEvents, ASlowReaderHoldsUpNobody) {
  EventWorld world;
  const auto slow = world.Listen(kBlocks, world.Request(From(Oldest(), Forever())), 1);
  const auto quick = world.Listen(kBlocks, From(Oldest(), Forever()));
  for (int i = 0; i < 50; ++i) world.AddBlock({.value_bytes = 20000});
  world.Settle();
  EXPECT_THAT(slow->heard(), ElementsAre("block 0"));
  EXPECT_EQ(quick->heard().size(), 54U);
  slow->stream().Read(Listener::kReadAll);
  world.Settle();
  EXPECT_EQ(slow->heard(), quick->heard());
}

}  // namespace
}  // namespace grapevine::services
