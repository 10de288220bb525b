#include "ordering/ordering_service.h"

#include <gmock/gmock.h>

#include <map>

#include "msp/block_verifier.h"
#include "ordering/form.h"
#include "ordering/ordering_world.h"
#include "ordering/test_channel.h"

namespace grapevine::ordering {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Ordering : public ::testing::Test, public OrderingWorld {
 public:
  Ordering()
      : OrderingWorld({.identity = TestChannel::IdentityOf(TestChannel::orderer()),
                       .tls_certificate = TestChannel::orderer().tls_certificate},
                      TestChannel::now()) {}

  void Begin() {
    ASSERT_TRUE(Start());
    ASSERT_EQ(Join(channel.blocks.genesis()), kChannel);
  }
  // Hands the envelopes over in one event, and returns their answers.
  std::vector<Answer> OrderTogether(const std::vector<std::string>& envelopes) {
    std::vector<Answer> answers(envelopes.size(), {.status = Status::kNotFound, .info = "no answer"});
    for (std::size_t i = 0; i < envelopes.size(); ++i) {
      service->Order(base::Bytes(envelopes[i]), [&answers, i](Answer answer) { answers[i] = std::move(answer); });
    }
    Settle();
    return answers;
  }
  std::vector<std::string> Transactions(std::size_t count) {
    std::vector<std::string> made;
    while (made.size() < count) made.push_back(channel.Transaction());
    return made;
  }
  // Verifies each block behind the first as a peer does, and returns how many messages each holds.
  std::vector<std::size_t> BlockSizes(std::uint64_t first = 0) {
    std::vector<std::size_t> sizes;
    msp::Block previous(base::Bytes(Block(first)));
    msp::ChannelConfigPtr in_force = msp::ChannelConfig::FromBlock(previous.bytes()).value();
    std::uint64_t last_config = first;
    for (std::uint64_t number = first + 1; number < height(); ++number) {
      const msp::Block block(base::Bytes(Block(number)));
      EXPECT_TRUE(msp::VerifyBlock(*in_force, number, block.bytes()));
      EXPECT_EQ(block.view()->header.previous_hash, previous.hash());
      if (block.is_config()) {
        in_force = msp::ChannelConfig::FromBlock(block.bytes()).value();
        last_config = number;
      }
      EXPECT_EQ(msp::LastConfigIndex(*block.view()), last_config);
      sizes.push_back(block.view()->transactions.size());
      previous = block;
    }
    return sizes;
  }
  base::HttpResponse Remove(const std::string& name = kChannel) {
    return Ask({.method = "DELETE", .path = "/participation/v1/channels/" + name});
  }

  TestChannel channel;
};

TEST_F(Ordering, ATransactionIsAnsweredAndDeliveredWithoutWaitingForOthers) {
  Begin();
  const auto reader = Send(kDeliverMethod, {channel.Seek(1)});
  Settle();
  const auto writer = Send(kBroadcastMethod, {channel.Transaction()});
  ASSERT_TRUE(world.scheduler().RunUntil([&] { return !writer->received.empty(); }, 10ms));
  EXPECT_EQ(height(), 2U);
  ASSERT_TRUE(world.scheduler().RunUntil([&] { return !reader->received.empty(); }, 1ms));
  EXPECT_THAT(writer->Answers(), ElementsAre(Answer{}));
  EXPECT_THAT(BlockSizes(), ElementsAre(1));
}

TEST_F(Ordering, TransactionsThatArriveMeanwhileShareBlocksUpToTheBatchSize) {
  Begin();
  std::vector<std::string> envelopes = Transactions(15);
  envelopes[12].back() ^= 1;
  std::vector<Answer> answers = OrderTogether(envelopes);
  EXPECT_EQ(answers[12].status, Status::kForbidden);
  answers.erase(answers.begin() + 12);
  EXPECT_THAT(answers, Each(Answer{}));
  EXPECT_THAT(BlockSizes(), ElementsAre(1, 10, 3));
  EXPECT_EQ(
      host.metrics().CounterValue("broadcast_processed_count",
                                  {{"channel", kChannel}, {"status", "SUCCESS"}, {"type", "ENDORSER_TRANSACTION"}}),
      14U);
}

TEST_F(Ordering, MessagesBehindAnUpdateAreOrderedUnderItAlsoAfterARestart) {
  Begin();
  std::vector<std::string> envelopes = Transactions(8);
  envelopes[3] = channel.BatchSizeUpdate(2);
  EXPECT_THAT(OrderTogether(envelopes), Each(Answer{}));
  const std::string newest = Block(height() - 1);
  ASSERT_TRUE(Start());
  EXPECT_EQ(Block(height() - 1), newest);
  EXPECT_THAT(OrderTogether(Transactions(4)), Each(Answer{}));
  EXPECT_THAT(BlockSizes(), ElementsAre(1, 2, 1, 2, 2, 1, 2, 1));
}

TEST_F(Ordering, AKnownClientLosesItsAccessWithTheUpdateThatExcludesIt) {
  const testnet::Organization& own = TestChannel::network().organizations().front();
  const testnet::Member& unaffected = TestChannel::network().organizations().back().users.back();
  const std::string revoked =
      testnet::IssueRevocationList(own.ca.issuer, {TestChannel::user().serial}, TestChannel::now());
  const testnet::Network other{{.seed = 2, .organizations = 1, .peers = 1}};
  const std::map<std::string, std::string> msps = {{"revocation", testnet::MspValue(own, {revoked})},
                                                   {"another root", testnet::MspValue(other.organizations().front())}};
  for (const auto& [change, value] : msps) {
    SCOPED_TRACE(change);
    TestChannel fresh;
    Begin();
    const auto reader = Send(kDeliverMethod, {fresh.Seek(1)});
    EXPECT_EQ(Broadcast(fresh.Transaction()), Answer{});
    EXPECT_THAT(OrderTogether({fresh.MspUpdate(value), fresh.Transaction(), fresh.TransactionOf(unaffected)}),
                ElementsAre(Answer{}, Field(&Answer::status, Status::kForbidden), Answer{}));
    EXPECT_THAT(reader->received, ElementsAre(::testing::_, delivery::StatusResponse(Status::kForbidden)));
    ASSERT_TRUE(Start());
    EXPECT_EQ(Broadcast(fresh.Transaction()).status, Status::kForbidden);
    ASSERT_EQ(Remove().status, 204U);
  }
}

TEST_F(Ordering, ARefusedClientGetsAccessWithTheUpdateThatIncludesIt) {
  Begin();
  const testnet::Network other{{.seed = 2, .organizations = 1, .peers = 1}};
  const testnet::Organization& successor = other.organizations().front();
  const auto send = [&] { return Broadcast(channel.TransactionOf(successor.users.back())).status; };
  EXPECT_EQ(send(), Status::kForbidden);
  EXPECT_EQ(Broadcast(channel.MspUpdate(testnet::MspValue(successor))), Answer{});
  EXPECT_EQ(send(), Status::kSuccess);
}

TEST_F(Ordering, ARefusedClientIsRefusedAgainAfterAnotherWasAdmitted) {
  Begin();
  const testnet::Network other{{.seed = 2, .organizations = 1, .peers = 1}};
  testnet::Member forged = TestChannel::user();
  forged.key = TestChannel::orderer().key;
  const testnet::Member& only_reads = TestChannel::network().peer(0, 0);
  for (int round = 0; round < 2; ++round) {
    for (const testnet::Member& refused : {forged, other.organizations().front().users.back()}) {
      const auto reader = Send(kDeliverMethod, {channel.Seek(0, TestChannel::now(), refused)});
      EXPECT_EQ(Broadcast(channel.TransactionOf(refused)).status, Status::kForbidden);
      EXPECT_THAT(reader->received, ElementsAre(delivery::StatusResponse(Status::kForbidden)));
    }
    const auto reader = Send(kDeliverMethod, {channel.Seek(0, TestChannel::now(), only_reads)});
    EXPECT_EQ(Broadcast(channel.TransactionOf(only_reads)).status, Status::kForbidden);
    EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
    EXPECT_EQ(reader->received.size(), height());
  }
}

TEST_F(Ordering, ChannelsWithSimilarNamesAreConfiguredAndRemovedSeparately) {
  Begin();
  for (const std::string name : {"my", "mychannel2", "mychannel.remove"}) {
    SCOPED_TRACE(name);
    TestChannel other(name);
    ASSERT_EQ(Join(other.blocks.genesis()), name);
    EXPECT_EQ(Broadcast(other.BatchSizeUpdate(1)), Answer{});
    EXPECT_THAT(OrderTogether(Transactions(3)), Each(Answer{}));
    EXPECT_EQ(Broadcast(other.Transaction()), Answer{});
    EXPECT_EQ(service->Find(name)->height(), 3U);
    EXPECT_EQ(Remove(name).status, 204U);
    EXPECT_EQ(Broadcast(other.Transaction()).info, "channel does not exist");
  }
  EXPECT_THAT(service->Channels(), ElementsAre(kChannel));
  EXPECT_THAT(BlockSizes(), ElementsAre(1, 2, 1, 2, 1, 2));
}

TEST_F(Ordering, WithABlockTimeEachBatchWaitsSoLongFromItsFirstMessage) {
  config.chain.block_time = 2s;
  Begin();
  for (const std::uint64_t before : {1U, 2U}) {
    EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
    world.scheduler().RunFor(1500ms);
    EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
    EXPECT_EQ(height(), before);
    Settle();
    EXPECT_EQ(height(), before + 1);
    world.scheduler().RunFor(1h);
  }
  EXPECT_THAT(BlockSizes(), ElementsAre(2, 2));
}

TEST_F(Ordering, HeldTransactionsAreAnsweredAndWaitForACutOrTheirBound) {
  bool is_hurried = false;
  config.chain.is_held = [] { return true; };
  config.chain.is_hurried = [&] { return is_hurried; };
  config.chain.max_held_messages = 15;
  Begin();
  EXPECT_THAT(OrderTogether(Transactions(12)), Each(Answer{}));
  world.scheduler().RunFor(1h);
  EXPECT_EQ(height(), 1U);
  service->Find(kChannel)->Cut();
  EXPECT_EQ(service->Find(kChannel)->cut_height(), 2U);
  EXPECT_THAT(OrderTogether(Transactions(16)), Each(Answer{}));
  is_hurried = true;
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  EXPECT_THAT(BlockSizes(), ElementsAre(12, 15, 2));
}

TEST_F(Ordering, AHoldOutlastsTheBlockTime) {
  bool is_held = false;
  config.chain.block_time = 2s;
  config.chain.is_held = [&] { return is_held; };
  Begin();
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  is_held = true;
  world.scheduler().RunFor(1h);
  EXPECT_EQ(service->Find(kChannel)->pending(), 1U);
  is_held = false;
  service->Find(kChannel)->Cut();
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  world.scheduler().RunFor(2s);
  EXPECT_THAT(BlockSizes(), ElementsAre(1, 1));
}

TEST_F(Ordering, AClientThatHasClosedItsSideGetsAllAnswersAndTheEnd) {
  Begin();
  const auto call = Send(kBroadcastMethod, Transactions(3));
  call->stream->HalfClose();
  Settle();
  EXPECT_THAT(call->Answers(), ElementsAre(Answer{}, Answer{}, Answer{}));
  EXPECT_EQ(call->end, base::Status{});
}

TEST_F(Ordering, AnEnvelopeIsStoredInTheEncodingThatPeersAccept) {
  Begin();
  const std::string usual = channel.Transaction();
  auto signature = Decoded<::common::Envelope>(usual);
  auto payload = signature;
  signature.clear_payload();
  payload.clear_signature();
  EXPECT_EQ(Broadcast(signature.SerializeAsString() + payload.SerializeAsString()), Answer{});
  const std::string block = Block(1);
  EXPECT_THAT(msp::ParseBlock(block)->transactions, ElementsAre(usual));
}

TEST_F(Ordering, TheQueueRefusesWhatIsBeyondItsBoundsAndEmptiesAgain) {
  for (const ChainConfig& bounds : {ChainConfig{.max_waiting_messages = 2},
                                    ChainConfig{.max_waiting_bytes = channel.Transaction().size() * 5 / 2}}) {
    config.chain = bounds;
    Begin();
    for (int round = 0; round < 2; ++round) {
      const std::vector<Answer> answers = OrderTogether(Transactions(3));
      EXPECT_EQ(answers[1], Answer{});
      EXPECT_EQ(answers[2].status, Status::kServiceUnavailable);
    }
    EXPECT_EQ(Broadcast(channel.Transaction(100'000)), Answer{});
    EXPECT_EQ(Remove().status, 204U);
  }
}

TEST_F(Ordering, AFullDiskRefusesBroadcastsUntilThereIsRoom) {
  Begin();
  const auto reader = Send(kDeliverMethod, {channel.Seek(0)});
  disk.SetCapacity(0);
  const Answer kept = Broadcast(channel.Transaction());
  EXPECT_EQ(kept.status, Status::kServiceUnavailable);
  EXPECT_THAT(kept.info, HasSubstr("free space on its disk, and this message will be written"));
  world.scheduler().RunFor(1min);
  EXPECT_THAT(Broadcast(channel.Transaction()).info, HasSubstr("free space on its disk, and send this message again"));
  EXPECT_EQ(reader->received.size(), 1U);

  disk.SetCapacity(1UL << 30);
  world.scheduler().RunFor(2s);
  EXPECT_EQ(reader->received.size(), 2U);
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  EXPECT_THAT(BlockSizes(), ElementsAre(1, 1));
}

TEST_F(Ordering, AnUpdateTakesEffectOnceWhereverItsWriteFails) {
  Begin();
  for (std::uint32_t failing = 1; failing <= 6; ++failing) {
    disk.FailAt(disk.operations() + (failing + 1) / 2, failing % 2 == 0);
    EXPECT_EQ(Broadcast(channel.BatchSizeUpdate(failing + 1)).status, Status::kServiceUnavailable);
    EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
    EXPECT_EQ(service->Find(kChannel)->config_sequence(), failing);
  }
  EXPECT_EQ(BlockSizes().size(), 12U);
}

// Whatever was answered with success is there after the power has come back, and nothing is there in part.
TEST_F(Ordering, APowerFailureAtAnyMomentLeavesAChannelWholeOrGone) {
  for (std::uint64_t operation = 1;; ++operation) {
    SCOPED_TRACE(operation);
    ASSERT_TRUE(Start());
    disk.CrashAt(disk.operations() + operation);
    const bool joined = Join(channel.blocks.genesis()) == kChannel;
    const bool ordered = Broadcast(channel.Transaction()).ok();
    const bool is_removal_begun = !disk.crashed();
    if (is_removal_begun && Remove().status == 204 && !disk.crashed()) break;
    Stop();
    disk.Restart(simulation::Unsynced::kScrambled, world.random());
    const auto started = Start();
    ASSERT_TRUE(started) << started.error().message;
    if (service->Channels().empty()) {
      EXPECT_TRUE(!joined || is_removal_begun);
      continue;
    }
    EXPECT_GE(BlockSizes().size(), ordered ? 1U : 0U);
    ASSERT_EQ(Remove().status, 204U);
  }
}

TEST_F(Ordering, TheDataFolderHasTheDocumentedLayout) {
  Begin();
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  Stop();
  EXPECT_TRUE(disk.OpenForRead("orderer/chains/mychannel/blockfile_000000"));
  disk.RemoveIndex("index");
  ASSERT_TRUE(Start());
  EXPECT_THAT(BlockSizes(), ElementsAre(1));

  ASSERT_TRUE(disk.MakeFolder("orderer/pendingops/remove"));
  ASSERT_TRUE(disk.OpenForAppend("orderer/pendingops/remove/mychannel.remove"));
  ASSERT_TRUE(Start());
  EXPECT_THAT(service->Channels(), IsEmpty());
  EXPECT_THAT(disk.List("orderer/pendingops/remove").value(), IsEmpty());
}

TEST_F(Ordering, AConfigurationThatUsesMoreThanItsCapabilitiesAllowIsIllegal) {
  const auto refusal = [&](const auto& change) {
    ::common::Config tree = RulesOfBlock(channel.blocks.genesis()).value()->tree;
    change(*tree.mutable_channel_group());
    const auto rules = MakeRules(kChannel, std::move(tree));
    return rules ? "" : rules.error().message;
  };
  EXPECT_THAT(refusal([](auto& root) { root.mutable_groups()->at("Orderer").mutable_values()->erase("Capabilities"); }),
              HasSubstr("without orderer support"));
  EXPECT_THAT(refusal([](auto& root) {
                auto& values = *root.mutable_groups()->at("Application").mutable_values();
                values.erase("Capabilities");
                values["ACLs"].set_mod_policy("Admins");
              }),
              HasSubstr("ACLs may not be specified"));
  EXPECT_THAT(refusal([](auto& root) {
                root.mutable_values()->erase("Capabilities");
                root.mutable_values()->erase("OrdererAddresses");
              }),
              HasSubstr("Must set some OrdererAddresses"));
}

TEST_F(Ordering, ARemovedChannelEndsItsStreamsAndBeginsAgainFromNothing) {
  Begin();
  const auto reader = Send(kDeliverMethod, {channel.Seek(1)});
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  host.workers().Stall(base::WorkKind::kDisk, 1s);
  const auto writing = Send(kBroadcastMethod, {channel.Transaction()});
  const auto waiting = Send(kBroadcastMethod, {channel.Transaction()});
  Settle();
  bool removed = false;
  service->Remove(kChannel, [&](const auto& outcome) { removed = outcome.has_value(); });
  EXPECT_EQ(Join(channel.blocks.genesis()), "cannot join: channel pending removal");
  EXPECT_EQ(Remove().status, 409U);
  world.scheduler().RunFor(2s);
  EXPECT_TRUE(removed);
  EXPECT_TRUE(reader->end);
  EXPECT_EQ(writing->Answers().at(0).status, Status::kServiceUnavailable);
  EXPECT_EQ(waiting->Answers().at(0).status, Status::kServiceUnavailable);

  EXPECT_EQ(Join(channel.blocks.genesis()), kChannel);
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  EXPECT_THAT(BlockSizes(), ElementsAre(1));
}

TEST_F(Ordering, AChainCanBeginWithALaterConfigurationBlockButNotThroughTheApi) {
  ASSERT_TRUE(Start());
  channel.blocks.Next();
  const std::string second =
      channel.blocks.NextConfig({{.group = {"Orderer"}, .key = "BatchSize", .value = testnet::BatchSizeValue(5)}});
  EXPECT_THAT(Ask(Upload("POST", {{"config-block", second}})).body, HasSubstr("join with block 0"));
  ASSERT_EQ(Join(second), kChannel);
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  ASSERT_TRUE(Start());
  EXPECT_EQ(Broadcast(channel.Transaction()), Answer{});
  EXPECT_THAT(BlockSizes(2), ElementsAre(1, 1));
  EXPECT_EQ(Ask({.method = "GET", .path = "/participation/v1/channels/mychannel/blocks/oldest"}).body, second);
  EXPECT_EQ(Ask({.method = "GET", .path = "/participation/v1/channels/mychannel/blocks/1"}).status, 404U);
  const auto too_early = Send(kDeliverMethod, {channel.Seek(1)});
  Settle();
  EXPECT_THAT(too_early->received, ElementsAre(delivery::StatusResponse(Status::kNotFound)));
}

TEST_F(Ordering, AChannelThatThisNodeCannotOrderAloneIsRefused) {
  ASSERT_TRUE(Start());
  const testnet::Network three{{.organizations = 1, .peers = 1, .orderers = 3}};
  EXPECT_THAT(Join(testnet::BlockMaker(three, testnet::LoopbackChannel(three, 17050)).genesis()),
              HasSubstr("3 consenters, but this orderer is one node for development"));
  config.tls_certificate = TestChannel::user().tls_certificate;
  ASSERT_TRUE(Start());
  EXPECT_THAT(Join(channel.blocks.genesis()), HasSubstr("another TLS key than this orderer"));
  config = {.identity = TestChannel::IdentityOf(TestChannel::user())};
  ASSERT_TRUE(Start());
  EXPECT_THAT(Join(channel.blocks.genesis()), HasSubstr("peers would refuse this orderer's blocks"));
  EXPECT_THAT(service->Channels(), IsEmpty());
}

TEST_F(Ordering, AnUpdateThatWouldShutTheOrdererOutIsRefused) {
  Begin();
  testnet::Organization other = testnet::Network({.seed = 2, .organizations = 1, .peers = 1}).orderer_organization();
  other.tls_ca = TestChannel::network().orderer_organization().tls_ca;
  const auto group = RulesOfBlock(channel.blocks.genesis()).value()->config->orderer_organizations().begin()->first;
  channel.blocks.NextConfig({{.group = {"Orderer", group}, .key = "MSP", .value = testnet::MspValue(other)}});
  EXPECT_THAT(Broadcast(channel.blocks.last_update()).info, HasSubstr("peers would refuse this orderer's blocks"));
}

TEST_F(Ordering, TheApiTakesAnUpdateOnceAndNoTransaction) {
  Begin();
  const std::string update = channel.BatchSizeUpdate(2);
  const base::HttpResponse accepted = Ask(Upload("PUT", {{"config-update-envelope", update}}));
  EXPECT_EQ(accepted.status, 201U);
  EXPECT_THAT(accepted.body, HasSubstr("\"height\":2"));
  EXPECT_EQ(Ask(Upload("PUT", {{"config-update-envelope", update}})).status, 400U);
  EXPECT_EQ(Ask(Upload("PUT", {{"config-update-envelope", channel.Transaction()}})).status, 400U);
  EXPECT_EQ(Remove().status, 204U);
  EXPECT_EQ(Ask(Upload("PUT", {{"config-update-envelope", update}})).status, 404U);
}

TEST(Form, IsReadAsAnyClientWritesIt) {
  EXPECT_EQ(FormBoundary("Multipart/Form-Data; charset=utf-8; BOUNDARY=\"a=b\""), "a=b");
  EXPECT_FALSE(FormBoundary("multipart/form-data"));
  const std::string body =
      "preamble\r\n--b \r\ncontent-type: x\r\ncontent-disposition:form-data; filename=\"f\"; name=one\r\n\r\n"
      "\r\nx--b\r\n\r\n--b--\r\nepilogue";
  const auto parts = ParseForm(body, "b").value();
  ASSERT_EQ(parts.size(), 1U);
  EXPECT_EQ(parts[0].name, "one");
  EXPECT_EQ(parts[0].content, "\r\nx--b\r\n");
  for (std::size_t size = 0; size < body.find("--b--") + 5; ++size) EXPECT_FALSE(ParseForm(body.substr(0, size), "b"));
}

}  // namespace
}  // namespace grapevine::ordering
