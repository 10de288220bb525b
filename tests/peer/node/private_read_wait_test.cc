// Chaincodes read the last whole state while private data is late. If that is gone, reads that need the data wait.
#include <gtest/gtest.h>

#include "base/damage_mark.h"
#include "node/private_data_node.h"
#include "state/read_write_set.h"

namespace grapevine::node {
namespace {

TEST(WholeStates, ReadsGetTheOlderStateAlsoIfLaterBlocksPurgeItsValues) {
  PrivateDataNode node(testing::kCollection);
  node.HoldValidation();  // All blocks are validated as one group.
  node.Write({{"a", "1"}, {"b", "secret"}, {"c", "1"}});
  const auto late = node.Order({{"a", "2"}});
  node.Write({{"c", "2"}});
  node.Purge("b");
  node.ReleaseValidation();
  node.RunFor(50s);
  EXPECT_FALSE(node.IsStored("secret"));
  EXPECT_EQ(node.Ask({"read:a", "read:b", "read:c", "range"}), "1, secret, 1, 3 rows");
  node.Push(late);
  EXPECT_EQ(node.Ask({"read:a", "read:b", "read:c", "range"}), "2, none, 2, 2 rows");
}

TEST(WholeStates, AChaincodeCannotIgnoreTheRefusalOfFurtherRows) {
  PrivateDataNode node(testing::kCollection);
  std::vector<testing::PrivateWrite> writes(300);
  for (std::size_t i = 0; i < writes.size(); ++i) writes[i] = {"k" + std::to_string(i), "1"};
  node.Write(writes);
  node.RunFor(10s);
  EXPECT_EQ(node.Ask({"range"}), "100 rows");
  const auto call = node.Begin({"range", "pause", "next"});
  base::IndexBatch damage;
  damage.Put(std::string(base::kDamageMark), "new");
  ASSERT_TRUE(node.private_index().Write(damage, true));
  node.RunFor(2s);
  EXPECT_EQ(PrivateDataNode::ResultOf(call), "refused");
}

TEST(WholeStates, TheWaitsOfManyBlocksOverlap) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"key", "old"}});
  for (int i = 0; i < 70; ++i) node.Store(node.blocks.Invoke({ServingNode::PrivateWrite("lost")}));
  node.RunFor(50s);
  EXPECT_EQ(node.Ask({"range", "read:key"}), "1 rows, old");
  node.RunFor(11s);
  EXPECT_EQ(node.channel().committer()->shown_height(), node.height());
  EXPECT_EQ(node.Ask({"range", "read:key"}), "refused");
}

TEST(WholeStates, AWaitingPeerGivesTheDataOfLaterBlocks) {
  PrivateDataNode node(testing::kCollection);
  node.Order({{"lost", "1"}});
  const auto later = node.Order({{"key", "2"}});
  node.Push(later);
  node.Send(node.endorser, wire::PrivateDataRequest{{testing::DigestOf(later.tx_id, node.height() - 1, 0)}});
  node.RunFor(1s);
  EXPECT_TRUE(node.channel().is_held_for_private_data());
  EXPECT_EQ(node.endorser.sets, std::vector{later.rwset.ToString()});
}

TEST(WholeStates, NoBlockWaitsForPurgedInvalidOrForeignData) {
  PrivateDataNode node(testing::kCollection);
  node.Order({{"lost", "1"}});
  node.Purge("lost");
  testnet::Invocation invalid = ServingNode::PrivateWrite("invalid");
  invalid.chaincode = "undefined";
  node.Store(node.blocks.Invoke({invalid}));
  node.RunFor(100ms);
  EXPECT_EQ(node.channel().status().missing_private_data, 1U);
  EXPECT_FALSE(node.channel().is_held_for_private_data());
  node.Rejoin();
  EXPECT_EQ(node.Ask({"range"}), "0 rows");
  PrivateDataNode outsider("_implicit_org_Org2MSP");
  outsider.Order({{"foreign", "1"}});
  EXPECT_EQ(outsider.channel().committer()->shown_height(), outsider.height());
}

TEST(WholeStates, ALostApprovalDelaysItsBlockForOneRound) {
  PrivateDataNode node(testing::kCollection);
  const auto valid = [&] { return node.channel().committer()->status().codes.transactions["VALID"]; };
  const std::uint64_t before = valid();
  node.Store(node.blocks.Invoke(
      {ServingNode::HashedWrites("_lifecycle", "_implicit_org_Org1MSP", {{.key = "key", .value = "lost"}})}));
  node.RunFor(3s);
  ASSERT_EQ(valid(), before + 1);
  EXPECT_EQ(node.channel().status().missing_private_data, 1U);
  EXPECT_FALSE(node.channel().is_held_for_private_data());
}

// Stores a definition of the chaincode "other" with these collections.
void DefineOtherCollections(PrivateDataNode& node, const std::string& collections) {
  testnet::Invocation invocation = testnet::CommitDefinition("other", {}, collections);
  testnet::Results results;
  results["_lifecycle"].writes["namespaces/fields/other/Collections"] =
      wire::FieldWriter().Bytes(2, collections).Take();
  invocation.results = testnet::Encode(results);
  node.Store(node.blocks.Invoke({invocation}));
  node.RunFor(100ms);
}

TEST(WholeStates, AChangeOfCollectionsThatRevokesNothingWaitsLikeAnyBlock) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"key", "old"}});
  const auto late = node.Order({{"key", "new"}});
  DefineOtherCollections(node, testing::ConfigsFor({"Org2MSP"}, "a", 0, /*member_only_read=*/true));
  DefineOtherCollections(node,
                         testing::ConfigsFor({"Org1MSP", "Org2MSP"}, "a") + testing::ConfigsFor({"Org1MSP"}, "b"));
  node.HoldValidation();
  node.Store(node.blocks.Invoke({testnet::CommitDefinition(testing::kChaincode, {}, "")}));  // It has a read conflict.
  const auto early = node.Begin({"read:key", "range"});
  node.RunFor(1500ms);
  EXPECT_EQ(node.ResultOf(early), "waits");
  node.ReleaseValidation();
  node.RunFor(1s);
  EXPECT_EQ(node.ResultOf(early), "old, 1 rows");
  EXPECT_EQ(node.Ask({"read:key", "range"}), "old, 1 rows");
  node.Push(late);
  EXPECT_EQ(node.Ask({"read:key"}), "new");
}

// Stores an approved definition whose collection only these organisations may read.
void DefineReaders(PrivateDataNode& node, const std::string& name, const std::vector<std::string>& readers,
                   bool member_only_read = true) {
  const std::string collections = testing::ConfigsFor(readers, node.collection, 0, member_only_read);
  node.Approve(name, collections);
  testnet::Invocation invocation = testnet::CommitDefinition(name, {}, collections);
  testnet::Results results;  // It reads nothing, so that it can replace an earlier definition.
  const auto parsed = state::ParseReadWriteSet(invocation.results).value();
  for (const state::NamespaceSet& name_space : parsed.namespaces) {
    for (const state::KeyWrite& write : name_space.writes) {
      results[std::string(name_space.name)].writes[std::string(write.key)] = write.value;
    }
  }
  invocation.results = testnet::Encode(results);
  node.Store(node.blocks.Invoke({invocation}));
  node.RunFor(2s);
}

ServingNode::Call BeginAsSecondOrganization(PrivateDataNode& node, const std::vector<std::string>& steps) {
  ServingNode::Call call = node.Propose(testing::kChaincode, steps, node.network.organizations()[1].users[1]);
  node.RunFor(100ms);
  return call;
}

TEST(ChangedCollections, OnlyACallThatTouchesOneWaitsAndItUsesTheNewDefinition) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"key", "secret"}});
  for (const bool is_member : {false, true}) {
    node.HoldValidation();
    DefineReaders(node, testing::kChaincode, {"Org1MSP", is_member ? "Org2MSP" : "Org3MSP"});
    EXPECT_EQ(node.Ask({"get"}), "done");
    const auto in_vain = BeginAsSecondOrganization(node, {"read:key"});
    node.RunFor(4s);
    const auto waiting = BeginAsSecondOrganization(node, {"read:key", "range"});
    const auto slow = BeginAsSecondOrganization(node, {"pause", "pause", "read:key"});
    node.RunFor(1s);
    EXPECT_EQ(node.ResultOf(in_vain), "UNAVAILABLE");
    EXPECT_EQ(node.ResultOf(waiting), "waits");
    node.ReleaseValidation();
    node.RunFor(4s);
    EXPECT_EQ(node.ResultOf(waiting), is_member ? "secret, 1 rows" : "error, error");
    EXPECT_EQ(node.ResultOf(slow), is_member ? "secret" : "error");
  }
}

TEST(ChangedCollections, AnOutsiderRefusesAQueryUnlessNeitherItNorTheCallerHasEverBeenAMember) {
  PrivateDataNode node("club");
  const auto admit = [&](const std::vector<std::string>& members) {
    DefineReaders(node, testing::kChaincode, members, /*member_only_read=*/false);
  };
  const auto ask_as_second = [&] { return node.ResultOf(BeginAsSecondOrganization(node, {"in:club", "range"})); };
  admit({"Org2MSP"});
  EXPECT_EQ(ask_as_second(), "0 rows") << "the collection is empty";
  node.Order({{"key", "value"}});
  node.RunFor(1s);
  EXPECT_EQ(ask_as_second(), "refused");
  EXPECT_EQ(node.Ask({"range"}), "0 rows");
  admit({"Org3MSP"});
  EXPECT_EQ(ask_as_second(), "refused") << "the caller is a former member";
  EXPECT_EQ(node.Ask({"range"}), "0 rows");
  admit({"Org1MSP"});
  admit({"Org3MSP"});
  EXPECT_EQ(node.Ask({"range"}), "refused") << "the peer is a former member";
}

TEST(ChangedCollections, ACalledChaincodeDoesNotServeARemovedMember) {
  PrivateDataNode node(testing::kCollection);
  DefineReaders(node, "another", {"Org1MSP", "Org2MSP"});
  const auto result_has = [&](const ServingNode::Call& call, const char* text) {
    return node.ResultOf(call).contains(text);
  };
  EXPECT_TRUE(result_has(BeginAsSecondOrganization(node, {"call:another range"}), "0 rows"));
  node.HoldValidation();
  DefineReaders(node, "another", {"Org1MSP"});
  EXPECT_TRUE(result_has(BeginAsSecondOrganization(node, {"range", "call:another get"}), "done"));
  const auto waiting = BeginAsSecondOrganization(node, {"call:another range"});
  const auto slow = BeginAsSecondOrganization(node, {"pause", "call:another range"});
  EXPECT_EQ(node.ResultOf(waiting), "waits");
  node.ReleaseValidation();
  node.RunFor(3s);
  EXPECT_TRUE(result_has(waiting, "error"));
  EXPECT_TRUE(result_has(slow, "error")) << "the block was shown before the chaincode was called";
}

TEST(WholeStates, ReadsGetTheOlderStateAfterRestartsAndRebuilds) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"a", "1"}, {"b", "1"}});
  const auto first = node.Order({{"a", "2"}});
  node.RunFor(2s);
  const auto second = node.Order({{"b", "2"}, {"c", "2"}});
  node.Write({{"a", "3"}});
  const auto expect_always = [&](const std::string& answer) {
    for (const std::string cause : {"restart", "rebuild", "restart", "both"}) {
      if (cause != "restart") node.channel().committer()->Rebuild("a test");
      if (cause != "rebuild") node.Rejoin();
      if (cause == "rebuild") node.RunFor(1s);
      const auto call = node.Begin({"read:a", "read:b", "range"});
      node.RunFor(2s);
      EXPECT_EQ(node.ResultOf(call), answer) << cause;
      EXPECT_EQ(node.channel().committer()->height(), node.height());
    }
  };
  expect_always("1, 1, 2 rows");
  node.Push(first);
  expect_always("2, 1, 2 rows");
  node.Push(second);
  expect_always("3, 2, 3 rows");
}

TEST(WholeStates, AfterARestartNoListLacksAValueThatAWaitingBlockPurges) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"a", "1"}, {"b", "secret"}});
  const auto late = node.Order({{"a", "2"}});
  node.Purge("b");
  node.RunFor(2s);
  node.Rejoin();
  node.RunFor(2s);
  EXPECT_EQ(node.Ask({"read:a", "in:brief", "range"}), "1, 0 rows");
  EXPECT_EQ(node.Ask({"range"}), "refused");
  node.Push(late);
  EXPECT_EQ(node.Ask({"read:a", "range"}), "2, 1 rows");
}

TEST(WholeStates, NoListIsShortAfterARevocation) {
  for (const std::string cause : {"fewer members", "only members read"}) {
    SCOPED_TRACE(cause);
    PrivateDataNode node(testing::kCollection);
    DefineOtherCollections(node, testing::ConfigsFor({"Org1MSP", "Org2MSP"}, "a"));
    const auto late = node.Order({{"key", "1"}});
    node.RunFor(2s);
    if (cause == "fewer members") {
      DefineOtherCollections(node, testing::ConfigsFor({"Org1MSP"}, "a"));
    } else {
      DefineOtherCollections(node, testing::ConfigsFor({"Org1MSP", "Org2MSP"}, "a", 0, /*member_only_read=*/true));
    }
    node.RunFor(2s);
    EXPECT_EQ(node.channel().committer()->shown().height, node.height());
    const auto range = node.Begin({"range"});
    node.RunFor(20s);
    node.Push(late);
    EXPECT_EQ(node.ResultOf(range), "1 rows");
  }
}

TEST(PrivateReadWait, AfterAnEarlyRestartOnlyReadsThatMayNeedTheLateValueWaitForIt) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"old", "1"}});
  const auto other = node.Order({{"other", "2"}});
  const auto late = node.Order({{"late", "3"}});
  node.Rejoin();
  const auto key = node.Begin({"read:old", "read:late"});
  const auto range = node.Begin({"range"});
  EXPECT_EQ(node.Ask({"read:old", "read:absent", "in:brief", "range"}), "1, none, 0 rows");
  node.Order({{"newer", "4"}});
  node.RunFor(4s);
  EXPECT_EQ(node.ResultOf(key), "waits");
  node.Push(late);
  EXPECT_EQ(node.ResultOf(key), "1, 3");
  EXPECT_EQ(node.ResultOf(range), "waits");
  node.Push(other);
  EXPECT_EQ(node.ResultOf(range), "3 rows");
}

TEST(PrivateReadWait, AKeyWithANewPolicyWaitsForTheEarlierSetWithItsValue) {
  PrivateDataNode node(testing::kCollection);
  const auto late = node.Order({{"key", "value"}});
  node.Write({}, {"key"});
  node.Rejoin();
  const auto read = node.Begin({"read:key"});
  node.Push(late);
  EXPECT_EQ(node.ResultOf(read), "value");
}

TEST(PrivateReadWait, WithoutAThresholdALostValueDelaysReadsOnceAndBriefly) {
  PrivateDataNode node(testing::kCollection, 0s);
  node.Write({{"old", "1"}});
  node.Order({{"lost", "2"}});
  const auto read = node.Begin({"range", "read:lost"});
  node.RunFor(1s);
  EXPECT_EQ(node.ResultOf(read), "refused");
  EXPECT_EQ(node.Ask({"read:old", "read:lost"}), "1, error");
}

TEST(PrivateReadWait, ReadsWaitAfterAnEarlyRestartUntilTheThreshold) {
  PrivateDataNode node(testing::kCollection, 5s);
  node.Order({{"lost", "1"}});
  node.Rejoin();
  const auto read = node.Begin({"read:lost", "range"});
  node.RunFor(4s);
  EXPECT_EQ(node.ResultOf(read), "waits");
  node.RunFor(2s);
  EXPECT_EQ(node.ResultOf(read), "refused");
}

TEST(PrivateReadWait, TheWaitEndsWhenTheLateValueExpires) {
  PrivateDataNode node("brief");
  node.Order({{"lost", "1"}});
  node.AddBlocks(4);
  EXPECT_EQ(node.Ask({"range"}), "0 rows");
}

TEST(PrivateReadWait, AFailingStoreRefusesOnlyTheReadsThatNeedNewBlocks) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"old", "1"}});
  node.private_disk.SetReadOnly(true);
  node.Order({{"new", "2"}});
  EXPECT_EQ(node.Ask({"read:old"}), "1");
  const auto read = node.Begin({"read:new"});
  node.RunFor(2s);
  EXPECT_EQ(node.ResultOf(read), "UNAVAILABLE");
}

}  // namespace
}  // namespace grapevine::node
