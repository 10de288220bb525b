#include "privatestore/gathering/gatherer.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ledger/chain_start.h"
#include "msp/identities.pb.h"
#include "msp/serialized_identity.h"
#include "privatestore/played_chain.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/revisit.h"
#include "privatestore/store/value_entries.h"
#include "privatestore/taken_garbage.h"
#include "simulation/simulated_disk.h"
#include "support/private_sets.h"
#include "support/seeds.h"
#include "wire/field_writer.h"

namespace grapevine::privatestore {
namespace {

using testing::ConfigsFor;
using testing::kChaincode;
using testing::kCollection;
using testing::kOrg1;
using testing::kOrg2;
using testing::PrivateSet;
using testing::PrivateTransaction;
using testing::PrivateWrite;
using testing::WriteSet;

constexpr base::WallTime kNow{std::chrono::seconds(1'000'000)};

// The jobs of a node of Org1MSP, which the test does itself, on a disk that it can break.
class GathererTest : public ::testing::Test {
 protected:
  GathererTest() {
    Define(ConfigsFor({kOrg1}, kCollection));
    Open();
  }

  void Open(const PrivateDataLimits& limits = {}) {
    gatherer_.reset();
    index_ = disk_.OpenIndex("private_data").value();
    pushed_.emplace(*index_, "mychannel", PrivateDataLimits{});
    gatherer_.emplace(*index_, "mychannel", kOrg1, *pushed_, limits);
  }
  // For blocks from the next one on.
  void Define(const std::string& package) { chain_.Define(kChaincode, chain_.height() - 1, package); }
  void Push(const std::string& tx_id, const std::string& rwset, const std::string& collection = kCollection) {
    const std::vector<PushedSet> sets{{.name = {tx_id, kChaincode, collection},
                                       .rwset = base::Bytes(rwset),
                                       .collection_configs = base::Bytes(ConfigsFor({kOrg1}, collection)),
                                       .height = chain_.height(),
                                       .sender = {}}};
    EXPECT_TRUE(pushed_->Add(sets).front());
  }
  // Adds a set from a Fabric peer's store, which happens while the node is stopped.
  void Import(std::uint64_t block, const std::string& rwset, std::uint64_t transaction = 0) {
    base::IndexBatch batch;
    ImportedSets(*index_, "mychannel").Add({block, transaction, kChaincode, kCollection}, rwset, batch);
    EXPECT_TRUE(index_->Write(batch, true));
    gatherer_->Reload();
  }
  bool HasImportedSets() { return ImportedSets(*index_, "mychannel").FindBlock(0).value().has_value(); }
  // Everything that there is to do.
  Gathered Gather() {
    Gathered all;
    const auto view = chain_.View(chain_.height());
    for (bool more = true; more;) {
      auto gathered = gatherer_->Gather(*view, kNow);
      if (!gathered) {
        ADD_FAILURE() << gathered.error().message;
        return all;
      }
      std::ranges::move(gathered->missing, std::back_inserter(all.missing));
      all.wrong += gathered->wrong;
      all.has_foreign_sets = all.has_foreign_sets || gathered->has_foreign_sets;
      more = gathered->more;
    }
    return all;
  }
  bool Complete(const MissingSet& missing, const std::string& rwset) {
    const std::vector<ReceivedSet> sets{{.wanted = missing, .rwset = base::Bytes(rwset), .sender = {}}};
    return gatherer_->Complete(*chain_.View(chain_.height()), sets).value().front();
  }
  std::optional<std::string> Held(std::uint64_t block, std::uint64_t transaction = 0,
                                  const std::string& collection = kCollection) {
    return CommittedReader(*index_, "mychannel").Read({block, transaction, kChaincode, collection}).value();
  }
  std::vector<MissingSet> ListMissing() {
    return ListMissingSets(gatherer_->store(), *chain_.View(chain_.height()), std::nullopt, 100).value();
  }
  CollectionUse Use(const std::string& collection = kCollection) {
    const auto& uses = gatherer_->store().uses();
    const auto found = uses.find({kChaincode, collection});
    return found == uses.end() ? CollectionUse() : found->second;
  }
  bool IsAnywhere(const std::string& text) {
    bool found = false;
    EXPECT_TRUE(index_->Scan({}, [&](base::ByteView key, base::ByteView value) {
      found = found || key.contains(text) || value.contains(text);
      return true;
    }));
    return found;
  }

  simulation::SimulatedDisk disk_;
  PlayedChain chain_{::common::Block().SerializeAsString()};
  std::unique_ptr<base::KeyValueIndex> index_;
  std::optional<TransientStore> pushed_;
  std::optional<Gatherer> gatherer_;
};

std::string SerializedIdentity(const std::string& organization, const std::string& certificate) {
  ::msp::SerializedIdentity identity;
  identity.set_mspid(organization);
  identity.set_id_bytes(certificate);
  return identity.SerializeAsString();
}

TEST_F(GathererTest, ASetThatIsRestoredAfterItsPurgeLeavesTheDiskAgain) {
  const PrivateWrite write{"key", "secret"};
  const PrivateWrite purge{.key = "key", .is_delete = true, .is_purge = true};
  chain_.AddUnsigned({PrivateTransaction("write", {{kCollection, {write}}})});
  chain_.AddUnsigned({PrivateTransaction("purge", {{kCollection, {purge}}})});
  Gather();
  TakeGarbage(gatherer_->store());

  Push("write", WriteSet({write}));
  ASSERT_TRUE(RevisitBlocks(gatherer_->store(), 1));
  Gather();
  EXPECT_FALSE(IsAnywhere("secret"));
  EXPECT_EQ(TakeGarbage(gatherer_->store()), (BlockRange{1, 1}));
}

TEST_F(GathererTest, ARenewedValueSurvivesARepairAndExpiresOnce) {
  Define(ConfigsFor({kOrg1}, kCollection, 1));
  Gather();
  Push("tx", PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  chain_.SetKey(kChaincode, kCollection, {crypto::Sha256("key").ToString(), crypto::Sha256("price").ToString(), 2, 0});
  chain_.AddUnsigned({"sets the policy"});
  for (const std::uint64_t held : {1U, 0U}) {
    chain_.AddUnsigned({"something else"});
    if (held == 1) Gather();
    const GatherProgress progress = gatherer_->store().progress().value();
    ASSERT_TRUE(gatherer_->store().Mend([](const SetPlace&) { return std::uint64_t{3}; }, progress));
    Gather();
    EXPECT_EQ(Held(1).has_value(), held == 1);
    EXPECT_EQ(Use().held, held);
  }
  EXPECT_FALSE(IsAnywhere(crypto::Sha256("key").ToString()));
}

TEST_F(GathererTest, WhatWasPushedIsKeptWithItsBlock) {
  Push("tx", PrivateSet("price"));
  Push("tx", PrivateSet("another price"));  // by a wrong or hostile endorser
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  const Gathered gathered = Gather();
  EXPECT_TRUE(gathered.missing.empty());
  EXPECT_EQ(gathered.wrong, 1U);
  EXPECT_EQ(Held(1), PrivateSet("price"));
  EXPECT_EQ(pushed_->use(), StoreUse());
  EXPECT_EQ(Use(), (CollectionUse{.held = 1, .bytes = PrivateSet("price").size()}));
}

TEST_F(GathererTest, AnImportedSetWaitsForItsBlock) {
  Import(2, PrivateSet("price"));
  chain_.AddUnsigned({});
  Gather();
  EXPECT_TRUE(HasImportedSets());
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  EXPECT_TRUE(Gather().missing.empty());
  EXPECT_EQ(Held(2), PrivateSet("price"));
  EXPECT_FALSE(HasImportedSets());
}

TEST_F(GathererTest, TheRestOfAnImportedSetIsKeptBeforeItsPurgeIsKnown) {
  const PrivateWrite a{.key = "a", .value = "A"};
  const PrivateWrite b{.key = "b", .value = "B"};
  const std::vector<std::vector<PrivateWrite>> imports = {
      {b}, {{.key = "b", .value = "wrong"}}, {b, {.key = "c", .value = "C"}}, {b, b}, {}};
  std::vector<std::string> transactions;
  for (const auto& writes : imports) {
    Import(1, WriteSet(writes), transactions.size());
    transactions.push_back(PrivateTransaction(std::to_string(transactions.size()), {{kCollection, {a, b}}}));
  }
  Import(1, WriteSet({{.key = "b", .value = "of no transaction"}}), transactions.size());
  chain_.AddUnsigned(transactions);
  EXPECT_EQ(Gather().missing.size(), imports.size());
  for (const std::uint64_t transaction : {0U, 2U, 3U}) EXPECT_EQ(Held(1, transaction), WriteSet({b}));
  EXPECT_EQ(Use().held, 3U);
  EXPECT_FALSE(HasImportedSets());
  EXPECT_EQ(TakeGarbage(gatherer_->store()), (BlockRange{1, 1})) << "the refused sets must leave the disk";
  chain_.AddUnsigned(
      {PrivateTransaction("purge", {{kCollection, {{.key = "a", .is_delete = true, .is_purge = true}}}})});
  Gather();
  EXPECT_EQ(Use().missing, 2U);
}

TEST_F(GathererTest, ImportedSetsCompleteWhatWasMissingWithoutItsPurgedKeys) {
  const std::vector<PrivateWrite> writes = {{.key = "a", .value = "purged value"}, {.key = "b", .value = "B"}};
  const std::uint64_t blocks = 2 * PrivateDataLimits().max_gathered_blocks + 1;
  for (std::uint64_t i = 0; i < blocks; ++i) {
    chain_.AddUnsigned({PrivateTransaction(std::to_string(i), {{kCollection, writes}})});
  }
  chain_.AddUnsigned(
      {PrivateTransaction("purge", {{kCollection, {{.key = "a", .is_delete = true, .is_purge = true}}}})});
  Gather();
  EXPECT_EQ(Use().missing, blocks);
  for (std::uint64_t block = 1; block <= blocks; ++block) Import(block, WriteSet(writes));
  Gather();
  EXPECT_EQ(Use().missing, 0U);
  EXPECT_EQ(Held(blocks), WriteSet({writes[1]}));
  EXPECT_FALSE(IsAnywhere("purged value"));
}

TEST_F(GathererTest, AnImportedSetIsKeptBeforeTheDefinitionThatAdmitsTheOrganisation) {
  Define(ConfigsFor({kOrg2}, kCollection));
  Import(1, PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  Gather();
  EXPECT_EQ(Held(1), PrivateSet("price"));
}

TEST_F(GathererTest, PartsFromDifferentPeersGiveTheCommittedSet) {
  const std::vector<PrivateWrite> writes{{"a", "A"}, {"b", "B"}, {"c", "C"}};
  chain_.AddUnsigned({PrivateTransaction("tx", {{kCollection, writes}})});
  const MissingSet missing = Gather().missing.at(0);
  EXPECT_FALSE(Complete(missing, WriteSet({writes[2]})));
  EXPECT_EQ(gatherer_->TakePartial(), std::vector{missing.place});
  EXPECT_FALSE(Complete(missing, WriteSet({writes[0], {"b", "forged"}})));
  EXPECT_TRUE(gatherer_->TakePartial().empty());
  EXPECT_EQ(Held(1), WriteSet({writes[0], writes[2]}));
  EXPECT_EQ(Use().missing, 1U);
  EXPECT_TRUE(Complete(missing, WriteSet({writes[1]})));
  EXPECT_EQ(Held(1), WriteSet(writes));
  EXPECT_EQ(Use(), (CollectionUse{.held = 1, .bytes = WriteSet(writes).size()}));
}

TEST_F(GathererTest, WhatIsMissingIsNotedWithWhoCanHaveIt) {
  const std::string endorser = SerializedIdentity(kOrg1, "one");
  const std::string outsider = SerializedIdentity(kOrg2, "two");
  chain_.AddUnsigned(
      {PrivateTransaction("tx", {{kCollection, {{.key = "key", .value = "price"}}}}, {outsider, endorser})});
  const Gathered gathered = Gather();
  ASSERT_EQ(gathered.missing.size(), 1U);
  const MissingSet& missing = gathered.missing.front();
  EXPECT_EQ(missing.place, (SetPlace{1, 0, kChaincode, kCollection}));
  EXPECT_EQ(missing.tx_id, "tx");
  EXPECT_EQ(missing.organizations, std::vector<std::string>{kOrg1});
  EXPECT_EQ(missing.endorsers, std::vector{*msp::ComputePkiId(endorser)});

  Open();  // it is known after a restart
  EXPECT_TRUE(Gather().missing.empty());
  ASSERT_EQ(ListMissing().size(), 1U);
  EXPECT_EQ(ListMissing().front().hash, missing.hash);
  EXPECT_EQ(gatherer_->store().FindMissing(missing.place).value()->since, kNow);
  EXPECT_FALSE(Complete(missing, PrivateSet("another price")));
  EXPECT_TRUE(Complete(missing, PrivateSet("price")));
  EXPECT_TRUE(Complete(missing, PrivateSet("price")));  // late, and of no use
  EXPECT_EQ(Held(1), PrivateSet("price"));
  EXPECT_TRUE(ListMissing().empty());
  EXPECT_EQ(Use(), (CollectionUse{.held = 1, .bytes = PrivateSet("price").size()}));
}

TEST_F(GathererTest, WhatTheOrganisationHasNoRightToIsNotKept) {
  Define(ConfigsFor({kOrg2}, kCollection));
  Push("tx", PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  EXPECT_TRUE(Gather().missing.empty());
  EXPECT_EQ(Held(1), std::nullopt);
  EXPECT_EQ(pushed_->use().sets, 0U);
}

TEST_F(GathererTest, AnOrganisationsOwnCollectionNeedsNoDefinition) {
  const auto own = [](const std::string& organization) {
    return testing::PrivatePart{"_implicit_org_" + organization, {{.key = "key", .value = "own"}}};
  };
  chain_.AddUnsigned({PrivateTransaction("tx", {own(kOrg1), own(kOrg2)})});
  const Gathered gathered = Gather();
  ASSERT_EQ(gathered.missing.size(), 1U);
  EXPECT_EQ(gathered.missing.front().place.collection, "_implicit_org_Org1MSP");
}

TEST_F(GathererTest, PrivateDataOfInvalidTransactionsIsKeptToo) {
  Push("tx", PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")}, {0});
  Gather();
  EXPECT_EQ(Held(1), PrivateSet("price"));
}

TEST_F(GathererTest, ARepeatedTransactionHasTheSameData) {
  Push("tx", PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  Gather();
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")}, {0});
  EXPECT_TRUE(Gather().missing.empty());
  EXPECT_EQ(Held(2), PrivateSet("price"));
  Push("twice", PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("twice", "price"), testing::TransactionWith("twice", "price")}, {1});
  EXPECT_TRUE(Gather().missing.empty());
  EXPECT_EQ(Held(3, 0), PrivateSet("price"));
  EXPECT_EQ(Held(3, 1), PrivateSet("price"));
  EXPECT_EQ(pushed_->use(), StoreUse());
}

TEST_F(GathererTest, ADuplicateAfterThePurgeOfItsKeyIsNotMissingAndBringsNoValueBack) {
  const PrivateWrite purged{"key", "secret"};
  const PrivateWrite other{"other", "stays"};
  const std::string transaction = PrivateTransaction("write", {{kCollection, {purged, other}}});
  const PrivateWrite purge{.key = "key", .is_delete = true, .is_purge = true};
  Push("write", WriteSet({purged, other}));
  Push("purge", WriteSet({purge}));
  chain_.AddUnsigned({transaction});
  chain_.AddUnsigned({PrivateTransaction("purge", {{kCollection, {purge}}})});
  Gather();
  chain_.AddUnsigned({transaction}, {0});
  EXPECT_TRUE(Gather().missing.empty());
  EXPECT_EQ(Held(3), WriteSet({other}));

  Push("write", WriteSet({purged, other}));
  chain_.AddUnsigned({transaction}, {0});
  Gather();
  EXPECT_EQ(Held(4), WriteSet({other}));
  EXPECT_EQ(Use().missing, 0U);
}

TEST_F(GathererTest, ADuplicateInTheBlockOfItsTransactionAndOfAPurgeKeepsNoValue) {
  const std::vector<PrivateWrite> writes{{"key", "secret"}, {"other", "stays"}};
  const std::string transaction = PrivateTransaction("write", {{kCollection, writes}});
  const PrivateWrite purge{.key = "key", .is_delete = true, .is_purge = true};
  Push("write", WriteSet(writes));
  Push("purge", WriteSet({purge}));
  chain_.AddUnsigned({transaction, PrivateTransaction("purge", {{kCollection, {purge}}}), transaction}, {2});
  EXPECT_TRUE(Gather().missing.empty());
  EXPECT_EQ(Held(1, 2), WriteSet({writes[1]}));
  EXPECT_FALSE(IsAnywhere("secret"));
}

// Fabric's peers keep the value in a duplicate's set, and serve it.
TEST_F(GathererTest, AFetchedSetOfADuplicateBringsNoPurgedValueBack) {
  const std::vector<PrivateWrite> writes{{"key", "secret"}, {"other", "stays"}};
  const std::string transaction = PrivateTransaction("write", {{kCollection, writes}});
  const PrivateWrite purge{.key = "key", .is_delete = true, .is_purge = true};
  Push("purge", WriteSet({purge}));
  chain_.AddUnsigned({transaction, PrivateTransaction("purge", {{kCollection, {purge}}}), transaction}, {2});
  chain_.AddUnsigned({transaction}, {0});
  const std::vector<MissingSet> missing = Gather().missing;
  ASSERT_EQ(missing.size(), 3U);
  for (const MissingSet& set : missing) {
    EXPECT_TRUE(Complete(set, WriteSet(writes)));
    EXPECT_EQ(Held(set.place.block, set.place.transaction), WriteSet({writes[1]}));
  }
  EXPECT_FALSE(IsAnywhere("secret"));
}

// Within a block, an invalid transaction does not make a later one with its id a duplicate.
TEST_F(GathererTest, AValidRepeatAfterAPurgeInTheSameBlockKeepsItsValue) {
  const PrivateWrite write{"key", "current"};
  const std::string transaction = PrivateTransaction("write", {{kCollection, {write}}});
  const PrivateWrite purge{.key = "key", .is_delete = true, .is_purge = true};
  Push("write", WriteSet({write}));
  Push("purge", WriteSet({purge}));
  chain_.AddUnsigned({transaction, PrivateTransaction("purge", {{kCollection, {purge}}}), transaction}, {0});
  Gather();
  ASSERT_EQ(Held(1, 2), WriteSet({write}));

  Push("write", WriteSet({write}));
  ASSERT_TRUE(gatherer_->LookAgain(*chain_.View(chain_.height()), "write", kNow));
  EXPECT_EQ(Held(1, 2), WriteSet({write}));
}

TEST_F(GathererTest, WhatIsPushedAfterTheCommitIsUsed) {
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  EXPECT_EQ(Gather().missing.size(), 1U);
  Push("tx", PrivateSet("price"));
  ASSERT_TRUE(gatherer_->LookAgain(*chain_.View(chain_.height()), "tx", kNow));
  EXPECT_EQ(Held(1), PrivateSet("price"));
  EXPECT_TRUE(ListMissing().empty());
  EXPECT_EQ(pushed_->use().sets, 0U);
}

// Its block may not have been looked at: then more of it may be missing.
TEST_F(GathererTest, APushForAnOldBlockTellsWhatElseThatLacks) {
  for (int i = 0; i < 20; ++i) {
    const std::string name = std::to_string(i);
    chain_.AddUnsigned({testing::TransactionWith("tx" + name, "price"), testing::TransactionWith("other" + name, "p")});
  }
  ASSERT_TRUE(gatherer_->Gather(*chain_.View(chain_.height()), kNow));  // begins with the oldest ones
  Push("tx19", PrivateSet("price"));
  Push("tx19", PrivateSet("another price"));
  const auto looked = gatherer_->LookAgain(*chain_.View(chain_.height()), "tx19", kNow + std::chrono::hours(1));
  ASSERT_TRUE(looked);
  EXPECT_EQ(looked->wrong, 1U);
  ASSERT_EQ(looked->missing.size(), 1U) << "it must be asked for";
  const SetPlace& place = looked->missing.front().place;
  EXPECT_EQ(place, (SetPlace{20, 1, kChaincode, kCollection}));
  EXPECT_EQ(gatherer_->store().FindMissing(place).value()->since, kNow + std::chrono::hours(1));
}

TEST_F(GathererTest, OnAnExistingChainTheNewestBlocksComeFirst) {
  constexpr std::size_t kBlocks = 20;
  for (std::size_t i = 0; i < kBlocks; ++i)
    chain_.AddUnsigned({testing::TransactionWith("tx" + std::to_string(i), "price")});
  ASSERT_TRUE(gatherer_->Gather(*chain_.View(chain_.height() - 2), kNow));  // the first time
  Push("tx19", PrivateSet("price"));
  ASSERT_TRUE(gatherer_->Gather(*chain_.View(chain_.height()), kNow));
  EXPECT_EQ(Held(kBlocks), PrivateSet("price"));
  Gather();
  EXPECT_EQ(ListMissing().size(), kBlocks - 1);
  EXPECT_EQ(ListMissing().front().place.block, kBlocks - 1);
}

TEST_F(GathererTest, ALedgerMayBeginWithALaterBlock) {
  for (int i = 0; i < 10; ++i) chain_.AddUnsigned({testing::TransactionWith("tx" + std::to_string(i), "price")});
  chain_.SetFirstBlock(8);
  EXPECT_EQ(Gather().missing.size(), 3U);
}

// The channel was left, and joined again by a later snapshot.
TEST_F(GathererTest, GoesOnWithALedgerThatBeginsBehindTheLastOne) {
  chain_.AddUnsigned({testing::TransactionWith("tx1", "price")});
  EXPECT_EQ(Gather().missing.size(), 1U);
  for (int i = 0; i < 9; ++i) chain_.AddUnsigned({testing::TransactionWith("later" + std::to_string(i), "price")});
  chain_.SetFirstBlock(8);
  EXPECT_EQ(Gather().missing.size(), 3U);
}

// A ledger that begins with a snapshot: the world state names keys whose blocks were never here.
class SnapshotSetsTest : public GathererTest {
 protected:
  SnapshotSetsTest() {
    for (int i = 0; i < 9; ++i) chain_.AddUnsigned({});
    chain_.SetFirstBlock(8);
    Open({.max_snapshot_keys = 1});
    Write("a", "one", 3, 1);
    Write("b", "two", 3, 1);
    Write("c", "three", 5, 0);
    Write("d", "four", 9, 0);  // by a block that is here
  }
  void Write(const std::string& key, const std::string& value, std::uint64_t block, std::uint64_t transaction) {
    chain_.SetKey(kChaincode, kCollection,
                  {.key_hash = crypto::Sha256(key).ToString(),
                   .value_hash = crypto::Sha256(value).ToString(),
                   .block = block,
                   .transaction = transaction});
  }
  // Keeps a snapshot in which blocks 2, 4 and 6 wrote "a", "c" and "d". Its last `cut` bytes are lost.
  void KeepSnapshot(std::size_t cut = 0) {
    const auto sized = [](const std::string& text) { return static_cast<char>(text.size()) + text; };
    const auto record = [&](const char* key, const char* value, char block) {
      return sized(wire::FieldWriter()
                       .Bytes(1, crypto::Sha256(key).view())
                       .Bytes(2, crypto::Sha256(value).view())
                       .Bytes(4, std::string{1, block, 0})
                       .Take());
    };
    const std::string data = "\1" + record("a", "outdated", 2) + record("c", "three", 4) + record("d", "four", 6);
    const std::string rows = "\1\1" + sized(state::HashedNamespace(kChaincode, kCollection)) + "\3";
    ASSERT_TRUE(disk_.MakeFolder("kept"));
    ASSERT_TRUE(ledger::WriteFileOnce(disk_, "kept", "private_state_hashes.data", data.substr(0, data.size() - cut)));
    ASSERT_TRUE(ledger::WriteFileOnce(disk_, "kept", "private_state_hashes.metadata", rows));
    const auto whole = std::make_shared<committer::OpenState>(disk_.OpenIndex("state").value());
    whole->beginning = committer::SnapshotInfo();
    whole->beginning_files = committer::SnapshotSource{.files = &disk_, .folder = "kept"};
    chain_.SetFrozenState(std::make_shared<committer::OpenState>(whole, whole->index->TakeSnapshot().value()));
    Write("a", "one", 9, 0);
    Write("c", "three", 9, 0);
  }
  std::vector<std::uint64_t> MissingBlocks() {
    std::vector<std::uint64_t> blocks;
    for (const MissingSet& set : ListMissing()) blocks.push_back(set.place.block);
    return blocks;
  }
  // Commits a private value in this block. The world state will not have its key.
  std::string CommitAt(std::uint64_t block, const std::string& tx_id) {
    const std::vector<PrivateWrite> writes{{.key = tx_id, .value = "only copy"}};
    while (chain_.height() < block) chain_.AddUnsigned({});
    Gather();
    Push(tx_id, WriteSet(writes));
    chain_.AddUnsigned({PrivateTransaction(tx_id, {{kCollection, writes}})});
    Gather();
    return WriteSet(writes);
  }
  void RejoinByLaterSnapshot() {
    while (chain_.height() < 20) chain_.AddUnsigned({});
    chain_.SetSnapshot(19);
    Open();
    Gather();
  }
};

TEST_F(SnapshotSetsTest, AsksForValuesWhosePoliciesWereSetBeforeTheScanAlsoAfterARestart) {
  KeepSnapshot();
  while (MissingBlocks().size() < 2) ASSERT_TRUE(gatherer_->Gather(*chain_.View(chain_.height()), kNow).value().more);
  Open({.max_snapshot_keys = 1});
  Gather();
  ASSERT_EQ(MissingBlocks(), (std::vector<std::uint64_t>{6, 4, 2}));
  const std::string set = WriteSet({{.key = "d", .value = "four"}});
  EXPECT_TRUE(Complete(ListMissing().front(), set));
  EXPECT_EQ(Held(6), set);
}

TEST_F(SnapshotSetsTest, TheFirstTransactionsOfASnapshotAreRememberedToRecogniseALaterOne) {
  KeepSnapshot();
  std::string ids = "\1";
  for (int id = 100; id < 200; ++id) ids += "\3" + std::to_string(id);
  ASSERT_TRUE(ledger::WriteFileOnce(disk_, "kept", "txids.data", ids));
  Gather();
  EXPECT_EQ(gatherer_->store().ListSamples(UINT64_MAX).value().size(), 64U);
}

TEST_F(SnapshotSetsTest, ADamagedSnapshotDoesNotStopTheStore) {
  KeepSnapshot(1);
  Gather();
  EXPECT_EQ(MissingBlocks(), (std::vector<std::uint64_t>{4, 3, 2}));
}

TEST_F(SnapshotSetsTest, ALaterSnapshotRemovesOnlyWhatMayHaveBeenPurged) {
  const std::vector<PrivateWrite> kept{
      {.key = "same", .value = "1"}, {.key = "policy", .value = "2"}, {.key = "history", .value = "3"}};
  std::vector<PrivateWrite> all = kept;
  all.push_back({.key = "secret key", .value = "secret"});
  all.push_back({.key = "again", .value = "secret"});
  Gather();
  Push("tx", WriteSet(all));
  chain_.AddUnsigned({PrivateTransaction("tx", {{kCollection, all}})});
  chain_.AddUnsigned({PrivateTransaction("next", {{kCollection, {{.key = "history", .value = "new"}}}})});
  Gather();
  ASSERT_EQ(Held(10), WriteSet(all));
  Write("same", "1", 10, 0);
  Write("history", "new", 11, 0);
  Write("policy", "2", 12, 0);
  Write("again", "new", 12, 1);
  RejoinByLaterSnapshot();
  EXPECT_EQ(Held(10), WriteSet(kept));
  EXPECT_FALSE(IsAnywhere("secret"));
  EXPECT_EQ(TakeGarbage(gatherer_->store()), (BlockRange{0, 12}));
}

TEST_F(SnapshotSetsTest, AnotherNetworksSnapshotIsReportedAndRemovesNothing) {
  const std::string set = CommitAt(10, "first");
  chain_.ForgetTransaction("first");
  while (chain_.height() < 20) chain_.AddUnsigned({});
  chain_.SetSnapshot(19);
  Open();
  EXPECT_TRUE(Gather().has_foreign_sets);
  EXPECT_EQ(Held(10), std::nullopt);
  EXPECT_TRUE(IsAnywhere(set));
}

// The chain of an embedding program may implement neither `beginning` nor `HasTransaction`.
TEST_F(SnapshotSetsTest, AChainThatDoesNotDescribeItsSnapshotKeepsItsStoreInUse) {
  const std::string set = CommitAt(10, "first");
  chain_.ForgetTransaction("first");
  while (chain_.height() < 20) chain_.AddUnsigned({});
  chain_.SetFirstBlock(20);
  Open();
  Gather();
  EXPECT_EQ(Held(10), set);
  EXPECT_EQ(gatherer_->store().progress()->next, chain_.height());
}

// An orderer that is restored from an old backup continues the chain with other transactions.
TEST_F(SnapshotSetsTest, ASnapshotThatSharesOnlyOlderTransactionsRemovesNothing) {
  const std::string first = CommitAt(10, "first");
  const std::string second = CommitAt(17, "second");
  chain_.ForgetTransaction("second");
  RejoinByLaterSnapshot();
  EXPECT_TRUE(IsAnywhere(first) && IsAnywhere(second));
  EXPECT_EQ(Held(17), std::nullopt);
}

TEST_F(SnapshotSetsTest, ASetThatAnEarlierLedgerMissedArrivesWithoutItsPurgedKey) {
  const PrivateWrite kept{.key = "same", .value = "1"};
  chain_.AddUnsigned({PrivateTransaction("tx", {{kCollection, {kept, {.key = "purged", .value = "2"}}}})});
  Gather();
  Write("same", "1", 10, 0);
  RejoinByLaterSnapshot();
  EXPECT_TRUE(Complete(ListMissing().front(), WriteSet({kept})));
  EXPECT_EQ(Held(10), WriteSet({kept}));
}

TEST_F(SnapshotSetsTest, WhatTheWorldStateNamesIsAskedFor) {
  const Gathered gathered = Gather();
  ASSERT_EQ(gathered.missing.size(), 2U) << "each set once, in however many parts its keys are found";
  const std::vector<MissingSet> missing = ListMissing();
  ASSERT_EQ(missing.size(), 2U);
  EXPECT_EQ(missing[0].place, (SetPlace{5, 0, kChaincode, kCollection}));
  EXPECT_EQ(missing[1].place, (SetPlace{3, 1, kChaincode, kCollection}));
  EXPECT_EQ(missing[1].tx_id, "");
  EXPECT_EQ(missing[1].organizations, std::vector<std::string>{kOrg1});

  EXPECT_FALSE(Complete(missing[1], WriteSet({{.key = "a", .value = "one"}, {.key = "b", .value = "wrong"}})));
  EXPECT_FALSE(Complete(missing[1], WriteSet({{.key = "a", .value = "one"}})));
  const std::string set = WriteSet({{.key = "a", .value = "one"}, {.key = "b", .value = "two"}});
  EXPECT_TRUE(Complete(missing[1], WriteSet({{.key = "a", .value = "one"},
                                             {.key = "b", .value = "two"},
                                             {.key = "e", .value = "written again since"}})));
  EXPECT_EQ(Held(3, 1), set);
  EXPECT_EQ(Use(), (CollectionUse{.held = 1, .bytes = set.size(), .missing = 1}));
  Open({.max_snapshot_keys = 1});
  EXPECT_TRUE(Gather().missing.empty());
}

TEST_F(SnapshotSetsTest, ImportedSetsAreCheckedAgainstTheWorldState) {
  const std::string right = WriteSet({{.key = "c", .value = "three"}});
  Import(3, WriteSet({{.key = "a", .value = "one"}, {.key = "b", .value = "wrong"}}), 1);
  Import(5, right);
  Gather();
  EXPECT_EQ(Held(5), right);
  EXPECT_EQ(Use().missing, 1U);
  EXPECT_FALSE(HasImportedSets());
}

TEST_F(SnapshotSetsTest, AKeyThatWasWrittenAgainStaysForOtherPeersOfTheSnapshot) {
  Gather();
  Write("c", "new", 9, 0);
  EXPECT_TRUE(Complete(ListMissing().front(), WriteSet({{.key = "c", .value = "three"}})));
  EXPECT_EQ(Held(5), WriteSet({{.key = "c", .value = "three"}}));
}

TEST_F(SnapshotSetsTest, AValueStaysIfOnlyItsPolicyWasSetSince) {
  Gather();
  Write("c", "three", 9, 0);
  const std::string set = WriteSet({{.key = "c", .value = "three"}});
  EXPECT_TRUE(Complete(ListMissing().front(), set));
  EXPECT_EQ(Held(5), set);
}

TEST_F(SnapshotSetsTest, AnImportedValueStaysIfOnlyItsPolicyWasSetSince) {
  Import(2, WriteSet({{.key = "d", .value = "outdated"}}));
  Import(4, WriteSet({{.key = "c", .value = "outdated"}, {.key = "d", .value = "four"}}));
  Gather();
  const std::string rest = WriteSet({{.key = "d", .value = "four"}});
  EXPECT_EQ(Held(4), rest);
  EXPECT_EQ(Use(), (CollectionUse{.held = 1, .bytes = rest.size(), .missing = 2}));
}

// It set who has to endorse changes of the key.
TEST_F(SnapshotSetsTest, TheNewestTransactionMayHaveWrittenMetadataOnly) {
  Gather();
  const auto set_with = [](const std::string& writes) {  // a KVMetadataWrite behind them
    return writes + wire::FieldWriter().Bytes(4, wire::FieldWriter().Bytes(1, "c").Take()).Take();
  };
  const MissingSet missing = ListMissing().front();
  EXPECT_FALSE(Complete(missing, set_with(WriteSet({{.key = "c", .value = "wrong"}}))));
  EXPECT_FALSE(Complete(missing, set_with({}))) << "the key cannot be read";
  Write("c", "written again", 9, 0);
  EXPECT_FALSE(Complete(missing, set_with({}))) << "nothing proves that the set has no value";
  Write("c", "three", 5, 0);
  Import(4, WriteSet({{.key = "c", .value = "three"}}));
  Gather();
  EXPECT_TRUE(Complete(missing, set_with({})));
  EXPECT_EQ(ListMissing().size(), 1U);
}

TEST_F(GathererTest, WhoIsAdmittedLaterGetsWhatIsOlder) {
  Define(ConfigsFor({kOrg2}, kCollection));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  EXPECT_TRUE(Gather().missing.empty());
  const std::string package = ConfigsFor({kOrg1, kOrg2}, kCollection);
  chain_.Define(kChaincode, chain_.height(), package);
  chain_.AddUnsigned({PrivateTransaction(
      "upgrade", {}, {}, {{"_lifecycle", "namespaces/fields/" + std::string(kChaincode) + "/Collections", package}})});
  const Gathered gathered = Gather();
  ASSERT_EQ(gathered.missing.size(), 1U);
  EXPECT_EQ(gathered.missing.front().place.block, 1U);
  EXPECT_EQ(gathered.missing.front().organizations, (std::vector<std::string>{kOrg2, kOrg1}));
}

TEST_F(GathererTest, AnAdmissionCountsWhenAnotherTransactionFollowsInItsBlock) {
  Define(ConfigsFor({kOrg2}, kCollection));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  ASSERT_TRUE(Gather().missing.empty());
  const std::string package = ConfigsFor({kOrg1, kOrg2}, kCollection);
  const std::string key = "namespaces/fields/" + std::string(kChaincode) + "/Collections";
  chain_.Define(kChaincode, chain_.height(), package);
  chain_.AddUnsigned({PrivateTransaction("upgrade", {}, {}, {{"_lifecycle", key, package}}),
                      PrivateTransaction("later", {}, {}, {{"other", "key", "value"}})});
  EXPECT_EQ(Gather().missing.size(), 1U);
}

TEST_F(GathererTest, WhatHasExpiredIsGoneForGood) {
  Define(ConfigsFor({kOrg1}, kCollection, 2));
  Push("tx1", PrivateSet("secret"));
  chain_.AddUnsigned({testing::TransactionWith("tx1", "secret"), testing::TransactionWith("tx2", "missing")});
  Gather();
  for (int i = 0; i < 2; ++i) {  // it is there for two more blocks
    chain_.AddUnsigned({});
    Gather();
    EXPECT_EQ(Held(1), PrivateSet("secret"));
    EXPECT_EQ(ListMissing().size(), 1U);
  }
  const MissingSet missing = ListMissing().front();
  chain_.AddUnsigned({});
  Gather();
  EXPECT_FALSE(IsAnywhere("secret"));
  EXPECT_TRUE(ListMissing().empty());
  EXPECT_EQ(Use(), (CollectionUse{.expired = 2}));
  EXPECT_EQ(TakeGarbage(gatherer_->store()), (BlockRange{1, 1}));

  Push("tx1", PrivateSet("secret"));
  ASSERT_TRUE(gatherer_->LookAgain(*chain_.View(chain_.height()), "tx1", kNow));
  EXPECT_TRUE(Complete(missing, PrivateSet("missing")));
  EXPECT_FALSE(IsAnywhere("secret"));
  EXPECT_FALSE(IsAnywhere("missing"));
}

std::string Purge(const std::string& tx_id, const std::string& key) {
  return PrivateTransaction(tx_id, {{kCollection, {{.key = key, .is_delete = true, .is_purge = true}}}});
}

TEST_F(GathererTest, APurgedKeyLeavesEverySetThatNamesIt) {
  const std::vector<PrivateWrite> both{{.key = "a", .value = "first"}, {.key = "b", .value = "second"}};
  const std::vector<PrivateWrite> rest{{.key = "b", .value = "second"}};
  Push("tx1", WriteSet(both));
  chain_.AddUnsigned({PrivateTransaction("tx1", {{kCollection, both}}),
                      PrivateTransaction("tx2", {{kCollection, both}}),
                      PrivateTransaction("tx3", {{kCollection, {{.key = "a", .value = "first"}}}})});
  Gather();
  EXPECT_EQ(ListMissing().size(), 2U);
  Push("purge", WriteSet({{.key = "a", .is_delete = true}}));
  chain_.AddUnsigned({Purge("purge", "a")});
  Gather();
  EXPECT_FALSE(IsAnywhere("first"));
  EXPECT_EQ(Held(1, 0), WriteSet(rest));
  ASSERT_EQ(ListMissing().size(), 1U) << "nothing would be left of the third set";
  EXPECT_EQ(Use().purged, 1U);
  const std::vector<PurgedValue> purged = gatherer_->store().TakeChanges().purged;
  ASSERT_EQ(purged.size(), 2U) << "where it was written, and where it was purged";
  EXPECT_EQ(purged[0].place.block, 1U);
  EXPECT_EQ(purged[0].key, "a");

  // Others have purged it too, or not yet.
  const MissingSet missing = ListMissing().front();
  EXPECT_FALSE(Complete(missing, WriteSet({{.key = "b", .value = "forged"}})));
  EXPECT_TRUE(Complete(missing, WriteSet(rest)));
  EXPECT_EQ(Held(1, 1), WriteSet(rest));
  Push("tx1", WriteSet(both));
  ASSERT_TRUE(gatherer_->LookAgain(*chain_.View(chain_.height()), "tx1", kNow));
  EXPECT_FALSE(IsAnywhere("first"));

  // What is written afterwards stays.
  Push("tx4", WriteSet(both));
  chain_.AddUnsigned({PrivateTransaction("tx4", {{kCollection, both}})});
  Gather();
  EXPECT_EQ(Held(3), WriteSet(both));
}

TEST_F(GathererTest, ATransactionThatRepeatsTheHashOfASetMakesNoCopyOfIt) {
  const std::vector<PrivateWrite> writes{{"key", "secret"}};
  const std::vector<PrivateWrite> others{{"other", "value"}};
  std::string repeated = PrivateTransaction("tx", {{kCollection, others}});
  repeated.replace(repeated.find(crypto::Sha256(WriteSet(others)).view()), 32, crypto::Sha256(WriteSet(writes)).view());
  Push("tx", WriteSet(writes));
  chain_.AddUnsigned({PrivateTransaction("tx", {{kCollection, writes}}), repeated}, {1});
  chain_.AddUnsigned({Purge("purge", "key")});
  Gather();
  EXPECT_FALSE(IsAnywhere("secret"));
}

TEST_F(GathererTest, APartOfASetCannotCarryUnprovedBytes) {
  chain_.AddUnsigned({PrivateTransaction("tx", {{kCollection, {{"a", "A"}, {"b", "B"}}}})});
  const MissingSet missing = Gather().missing.at(0);
  for (const std::uint32_t field : {3U, 9U}) {
    const std::string write = wire::FieldWriter().Bytes(1, "a").Bytes(field, "smuggled").Bytes(3, "A").Take();
    EXPECT_FALSE(Complete(missing, wire::FieldWriter().Bytes(3, write).Take()));
  }
  EXPECT_FALSE(IsAnywhere("smuggled"));
}

TEST_F(GathererTest, AnInvalidTransactionPurgesNothing) {
  Push("tx", PrivateSet("price"));
  chain_.AddUnsigned({testing::TransactionWith("tx", "price")});
  chain_.AddUnsigned({Purge("purge", "key")}, {0});
  Gather();
  EXPECT_EQ(Held(1), PrivateSet("price"));
}

TEST_F(GathererTest, WithoutAReadablePolicyNobodyHasARight) {
  for (const std::string& package : {std::string("\x0a\xff not a package"), std::string(), ConfigsFor({}, kCollection),
                                     ConfigsFor({kOrg1}, "another collection")}) {
    Define(package);
    chain_.AddUnsigned({testing::TransactionWith("tx" + std::to_string(chain_.height()), "price")});
    EXPECT_TRUE(Gather().missing.empty());
  }
  EXPECT_TRUE(gatherer_->store().uses().empty());
}

TEST_F(GathererTest, NamesAreWhateverTheyAre) {
  const std::string names[] = {"",    "_implicit_org_", std::string("zero\0byte", 9), "line\nfeed",
                               "a/b", "\u202e",         std::string(3000, 'x')};
  std::string package;
  std::vector<testing::PrivatePart> parts;
  for (const std::string& name : names) {
    package += ConfigsFor({kOrg1}, name);
    parts.push_back({name, {{.key = "key", .value = "value"}}});
  }
  Define(package);
  chain_.AddUnsigned({PrivateTransaction("tx", parts)});
  Gather();
  for (const MissingSet& missing : ListMissing()) EXPECT_TRUE(Complete(missing, PrivateSet("value")));
  std::size_t held = 0;
  for (const std::string& name : names) held += Held(1, 0, name).has_value() ? 1 : 0;
  EXPECT_EQ(held, std::size(names) - 1) << "the second name is that of no organisation's collection";
}

TEST_F(GathererTest, AChaincodeMayHaveManyCollections) {
  constexpr std::size_t kCollections = 500;
  std::string package;
  std::vector<testing::PrivatePart> parts;
  for (std::size_t i = 0; i < kCollections; ++i) {
    package += ConfigsFor({i % 2 == 0 ? kOrg1 : kOrg2}, std::to_string(i));
    parts.push_back({std::to_string(i), {{.key = "key", .value = "value"}}});
  }
  Define(package);
  chain_.AddUnsigned({PrivateTransaction("tx", parts)});
  EXPECT_EQ(Gather().missing.size(), kCollections / 2);
}

// Whatever the machine loses, the outcome is the same once everything has been done again.
TEST_F(GathererTest, ACrashAtAnyWriteChangesNothing) {
  Define(ConfigsFor({kOrg1}, kCollection, 3));
  for (int i = 0; i < 6; ++i) {
    const std::string tx_id = "tx" + std::to_string(i);
    const std::vector<PrivateWrite> writes{{.key = "a", .value = "a" + tx_id}, {.key = "b", .value = "b" + tx_id}};
    std::vector<std::string> transactions{PrivateTransaction(tx_id, {{kCollection, writes}})};
    if (i == 2) transactions.push_back(Purge("purge", "a"));
    chain_.AddUnsigned(transactions);
  }
  const auto outcome = [&] {
    std::map<std::string, std::string> content;
    EXPECT_TRUE(index_->Scan({}, [&](base::ByteView key, base::ByteView value) {
      if (!key.ends_with(kProgressKind)) content.emplace(key, value);
      return true;
    }));
    return content;
  };
  const auto push_all = [&] {
    for (int i = 0; i < 6; i += 2) {
      const std::string tx_id = "tx" + std::to_string(i);
      Push(tx_id, WriteSet({{.key = "a", .value = "a" + tx_id}, {.key = "b", .value = "b" + tx_id}}));
    }
  };
  push_all();
  const std::uint64_t first = disk_.operations();
  Gather();
  const std::uint64_t last = disk_.operations();
  const auto expected = outcome();
  ASSERT_GT(last, first + 5);
  base::Random random(1);
  for (std::uint64_t operation = 1; operation <= last - first; ++operation) {
    SCOPED_TRACE(operation);
    for (const simulation::Unsynced fate : {simulation::Unsynced::kLost, simulation::Unsynced::kScrambled}) {
      gatherer_.reset();
      pushed_.reset();
      index_.reset();
      disk_.RemoveIndex("private_data");
      Open();
      push_all();
      disk_.CrashAt(disk_.operations() + operation);
      const auto view = chain_.View(chain_.height());
      while (true) {
        const auto gathered = gatherer_->Gather(*view, kNow);
        if (!gathered || !gathered->more) break;
      }
      ASSERT_TRUE(disk_.crashed());
      disk_.Restart(fate, random);
      Open();
      Gather();
      EXPECT_EQ(outcome(), expected);
    }
  }
}

TEST_F(GathererTest, AMissingSetRestoresThePrunedEntryOfItsValue) {
  const std::vector<PrivateWrite> writes{{"key", "value"}};
  Push("held", WriteSet(writes));
  chain_.AddUnsigned({PrivateTransaction("held", {{kCollection, writes}})});
  Gather();
  const std::string channel = std::string("mychannel") + '\0';
  const std::string entry =
      ValueEntryStart(ValueEntryPrefix(channel, {.collection = {kChaincode, kCollection}}), "key") + VersionKey(1, 0);
  base::IndexBatch pruning;
  pruning.Delete(entry);
  pruning.Put(PrunedValueKey(channel, {1, 0, kChaincode, kCollection}, {"key", "value"}) + VersionKey(1, 0), "");
  pruning.Put(channel + kCatalogKind,
              EncodeValueCatalog({.indexes = {{.phase = ValueCatalog::Phase::kComplete}}, .min_height = 2}));
  ASSERT_TRUE(index_->Write(pruning, true));
  gatherer_->Reload();
  chain_.AddUnsigned({PrivateTransaction("missing", {{kCollection, writes}})});
  EXPECT_EQ(Gather().missing.size(), 1U);
  EXPECT_TRUE(index_->Get(entry).value());
}

TEST_F(GathererTest, ANewStoreDoesNotPassBlocksWhoseImportedSetsStillWait) {
  for (int i = 0; i < 20; ++i) chain_.AddUnsigned({testing::TransactionWith("tx" + std::to_string(i), "price")});
  for (std::uint64_t block = 1; block <= 20; ++block) Import(block, PrivateSet("price"));
  ASSERT_TRUE(gatherer_->Gather(*chain_.View(chain_.height()), kNow));
  const std::uint64_t next = gatherer_->store().progress().value().next;
  EXPECT_LT(next, chain_.height());
  EXPECT_EQ(Held(next - 1), PrivateSet("price"));
}

}  // namespace
}  // namespace grapevine::privatestore
