// Checks what other peers, listeners and chaincodes get from the private store, also while it changes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/damage_mark.h"
#include "privatedata/sharing/requested_sets.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/store_world.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;
using base::ByteView;
using base::Result;
using testing::DigestOf;
using ::testing::HasSubstr;
using testing::kChaincode;
using testing::kCollection;
using testing::PrivateTransaction;
using testing::WriteSet;

// Takes its keys, definitions and transactions from a played chain.
struct PlayedHeldState final : privatestore::HeldState {
  PlayedHeldState(const committer::ValidatedBlocks& blocks, const privatestore::CommittedReader& sets,
                  const privatestore::FaultyChain& played)
      : privatestore::HeldState(blocks, sets), chain(played) {}
  Result<std::optional<state::StoredValue>> Get(ByteView name_space, ByteView key) const override {
    return chain.Get(name_space, key);
  }
  Result<void> Scan(ByteView name_space, ByteView start, ByteView end,
                    const std::function<bool(ByteView, const state::StoredValue&)>& visit) const override {
    return chain.Scan(name_space, start, end, visit);
  }
  Result<std::string> CollectionsFor(ByteView chaincode, std::uint64_t block) const override {
    return chain.CollectionsFor(chaincode, block);
  }
  Result<base::Bytes> ReadEnvelope(const ledger::TransactionLocation& location) const override {
    return chain.ReadEnvelope(location);
  }

  const privatestore::FaultyChain& chain;
};

class StoreReadsTest : public privatestore::OpenStoreWorld {
 protected:
  StoreReadsTest() {
    reader_ = privatestore::CommittedReader(index_, "mychannel", heights_);
    EXPECT_TRUE(verdicts_->store.Open());
  }

  // Stores a set that no block names.
  void Plant(const privatestore::SetPlace& place, const Writes& writes) {
    const std::string rwset = WriteSet(writes);
    Edit([&](privatestore::CommittedStore& store) {
      EXPECT_TRUE(store.Hold(place, rwset, {privatestore::NamedKeyHashes(rwset)}, false));
    });
  }
  SetReaders Readers() {
    return {{index_, "mychannel"}, reader_, std::make_shared<privatestore::FaultyChain>(chain_, index_), 0, UINT64_MAX};
  }
  // Searches as the responder does.
  Result<std::string> Answer(const wire::PrivateDataDigest& digest, bool uses_block) {
    const SetReaders readers = Readers();
    const WantedSets wanted{digest};
    auto found = uses_block ? FoundSets() : FindSettledSets(readers, {&wanted, 1}, 1000);
    if (found && found->blocks == 0)
      found = FindSets(readers, wanted, chain_.View(chain_.height())->Read(digest.block).value_or(base::Bytes()));
    const auto read = found ? ReadFoundSets(readers, found->sets, 0, 1000) : std::unexpected(found.error());
    if (!read) return std::unexpected(read.error());
    std::string text;
    for (const wire::PrivateDataElement& element : read->elements) {
      for (const base::Bytes& rwset : element.rwsets) text += Text(rwset);
    }
    return text;
  }
  Result<std::string> Events(std::uint64_t block) {
    privatestore::FaultyChain chain(chain_, index_);
    const auto sets = privatestore::ReadVisibleSets(reader_.PinnedAt(chain.height()), chain, block,
                                                    [](const std::string&) { return true; });
    if (!sets) return std::unexpected(sets.error());
    std::string text;
    for (const auto& [index, bytes] : *sets) {
      ::rwset::TxPvtReadWriteSet transaction;
      transaction.ParseFromString(bytes);
      for (const auto& part : transaction.ns_pvt_rwset()) {
        text += part.namespace_() + ": ";
        for (const auto& set : part.collection_pvt_rwset()) text += Text(set.rwset());
      }
    }
    return text;
  }
  // Returns the rows of a range over the whole collection. All transactions count as valid.
  Result<std::string> Rows(std::size_t max = SIZE_MAX, const char* end = "") {
    for (std::vector<state::BlockChanges> block(1); validated_ < chain_.height(); ++validated_) {
      block[0].number = validated_;
      block[0].codes = std::string(1, '\0');
      EXPECT_TRUE(verdicts_->store.Write(block, false));
    }
    const privatestore::FaultyChain chain(chain_, index_);
    const PlayedHeldState state(
        committer::ValidatedBlocks(ledger_->reader(), verdicts_, chain.height(), chain.first_block()), reader_, chain);
    std::string rows;
    const auto scanned = state.ScanPrivate(kChaincode, kCollection, "", end, [&](ByteView key, ByteView value) {
      rows += fmt::format("{}{} ", key, value);
      return --max > 0;
    });
    return scanned ? Result<std::string>(rows) : std::unexpected(scanned.error());
  }
  // A read must give this answer or an error, whichever of its operations fails.
  void ExpectNoOtherAnswer(const std::string& answer, const std::function<Result<std::string>()>& read) {
    for (std::int64_t operation = 0, left = -1; left < 0; ++operation) {
      index_.left = operation;
      const Result<std::string> result = read();
      left = std::exchange(index_.left, -1);
      EXPECT_EQ(result.value_or(answer), answer) << "operation " << operation;
      EXPECT_TRUE(result || (left < 0 && ErrorOf(result).contains("injected"))) << ErrorOf(result);
    }
  }
  void WithAndWithoutIndex(const std::function<void()>& check) {
    check();
    auto catalog = index_.records.extract(Prefix(privatestore::kCatalogKind));
    SCOPED_TRACE("without an index");
    check();
    index_.records.insert(std::move(catalog));
  }
  void Want(const std::vector<privatestore::IndexedCollection>& indexes) {
    work_.indexes = std::make_shared<std::vector<privatestore::IndexedCollection>>(indexes);
  }
  std::string KeysBy(const char* column) { return KeysByCursor({{column}, "", "\xff\xff"}).value(); }

  std::shared_ptr<privatestore::ReaderHeights> heights_ = std::make_shared<privatestore::ReaderHeights>();
  std::shared_ptr<committer::OpenState> verdicts_ =
      std::make_shared<committer::OpenState>(std::make_unique<privatestore::FaultyIndex>());
  std::uint64_t validated_ = 0;
};

TEST_F(StoreReadsTest, ADigestGetsOnlyTheSetThatAllOfItsFieldsName) {
  Commit("old", {{"a", "0"}});
  Import(1, {{"a", "0"}});
  chain_.SetSnapshot(1);
  Restart();
  Push("first", {{"key", "1"}});
  chain_.AddUnsigned({testing::TransactionWith("first", "1"), testing::TransactionWith("second", "2")});
  Commit("missing", {{"b", "1"}});
  Push("waits", {{"c", "1"}});
  Push("first", {{"key", "1"}}).name.chaincode = "other";
  Settle();
  Push("new", {{"d", "1"}});
  Push("new", {{"d", "wrong"}});
  Settle();
  Commit("new", {{"d", "1"}});
  wire::PrivateDataDigest foreign = DigestOf("first", 2);
  foreign.chaincode = "other";
  const std::pair<wire::PrivateDataDigest, const char*> cases[] = {
      {DigestOf("", 1), "a0 "},        {DigestOf("old", 1), "a0 "},
      {DigestOf("", 1, 1), ""},        {DigestOf("", 2), "key1 "},
      {DigestOf("first", 2), "key1 "}, {DigestOf("second", 2), ""},
      {DigestOf("missing", 2), ""},    {DigestOf("waits", 2), ""},
      {DigestOf("missing", 3), ""},    {DigestOf("waits", 3, 1), "c1 "},
      {DigestOf("waits", 9), "c1 "},   {DigestOf("", 9), ""},
      {DigestOf("", 4), "d1 "},        {foreign, ""}};
  for (const auto& one : cases) {
    SCOPED_TRACE(fmt::format("'{}' in block {}", one.first.tx_id, one.first.block));
    for (const bool uses_block : {false, true})
      ExpectNoOtherAnswer(one.second, [&] { return Answer(one.first, uses_block); });
  }
}

TEST_F(StoreReadsTest, AnAnswerIsBoundedAndFinalOnlyIfNothingIsHidden) {
  for (const char* id : {"1", "2", "3"}) PushAndCommit(id, {{"a", id}});
  for (const char* value : {"1", "2"}) Push("waits", {{"a", value}});
  Settle();
  const std::size_t size = WriteSet({{"a", "1"}}).size();
  const std::vector<WantedSets> blocks{
      {DigestOf("1", 1), DigestOf("none", 1, 1)}, {DigestOf("", 2)}, {DigestOf("", 3)}};
  SetReaders readers = Readers();
  readers.waiting_from = 2;
  readers.collections_height = 4;
  const FoundSets committed = FindSettledSets(readers, blocks, 2 * size).value();
  EXPECT_EQ(committed.blocks, 2U);
  EXPECT_EQ(committed.final_blocks, std::set<std::uint64_t>{1});
  EXPECT_EQ(FindSets(readers, blocks[0], {}).value().final_blocks.size(), 1U);
  const FoundSets pushed = FindSets(readers, {DigestOf("waits", 9)}, {}).value();
  EXPECT_TRUE(pushed.final_blocks.empty());
  EXPECT_EQ(pushed.sets.at(0).pushed.value().bytes, size);
  EXPECT_EQ(ReadFoundSets(readers, pushed.sets, 0, 1000).value().elements.size(), 1U);
  for (const FoundSets& found : {committed, pushed}) {
    for (const std::size_t room : {size - 1, 2 * size - 1, 2 * size}) {
      const ReadSets read = ReadFoundSets(readers, found.sets, 0, room).value();
      EXPECT_EQ(read.is_cut, room < 2 * size);
      EXPECT_EQ(read.bytes, read.is_cut ? size : 2 * size);
    }
  }
  readers.chain = chain_.View(3);
  EXPECT_EQ(FindSettledSets(readers, blocks, 1000).value().blocks, 2U);

  index_.records.erase(Prefix(privatestore::kHeldKind) + privatestore::PlaceKey(At(1)));
  EXPECT_EQ(ReadFoundSets(readers, committed.sets, 0, 1000).value().elements.size(), 1U);
  index_.records[std::string(base::kDamageMark)] = "repaired";
  EXPECT_THAT(ErrorOf(ReadFoundSets(readers, committed.sets, 0, 1000)), HasSubstr("recovering"));
  EXPECT_EQ(Answer(DigestOf("", 2), false).value(), "");
  readers.chain = nullptr;
  EXPECT_EQ(FindSettledSets(readers, blocks, 1000).value().blocks, 0U);
  EXPECT_TRUE(FindSets(readers, blocks[1], chain_.View(4)->Read(2).value()).value().sets.empty());
}

TEST_F(StoreReadsTest, ASetIsWithheldFromItsExpiryOnEvenIfTheStoreLags) {
  Define(1);
  PushAndCommit("brief", {{"a", "1"}});
  Settle();
  AddEmptyBlocks(1);
  EXPECT_EQ(Answer(DigestOf(""), false).value() + Events(1).value(), "a1 marbles: a1 ");
  AddEmptyBlocks(1);
  EXPECT_EQ(Answer(DigestOf(""), false).value() + Events(1).value(), "");
}

TEST_F(StoreReadsTest, AListenerGetsTheDefinedCollectionsByChaincode) {
  PushAndCommit("first", {{"a", "1"}});
  Settle();
  Plant({1, 0, kChaincode, "_implicit_org_Org1MSP"}, {{"b", "1"}});
  Plant({1, 0, "supplychain", "_implicit_org_Org1MSP"}, {{"c", "1"}});
  Plant({1, 0, kChaincode, "undefined"}, {{"d", "1"}});
  ExpectNoOtherAnswer("marbles: b1 a1 supplychain: c1 ", [&] { return Events(1); });
}

TEST_F(StoreReadsTest, OnlyAnOutageGivesListenersExpiredValuesAndNeverPurgedOnes) {
  work_.removed = heights_->removed();
  Define(1);
  PushAndCommit("brief", {{"a", "1"}, {"b", "1"}, {"c", "1"}});
  Commit("missing", {{"d", "1"}});
  AddEmptyBlocks(2);
  Settle();
  Commit("purges", {Purge("b")});
  Settle();
  EXPECT_TRUE(reader_.ReadExpiredInOutage(1).value().empty());
  heights_->SetOutage(1);
  ExpectNoOtherAnswer("marbles: a1 c1 ", [&] { return Events(1); });
  EXPECT_EQ(Events(2).value(), "");
  work_.oldest_reader = chain_.height();
  Settle();
  EXPECT_TRUE(heights_->removed()->ExpiredIn(1).empty());
}

TEST_F(StoreReadsTest, NoFaultGivesARangeAPreviousValue) {
  reader_.guard()->accepts_every_loss = true;
  PushAndCommit("held", {{"a", "1"}, {"b", "1"}, {"c", "1"}, {"d", "1"}});
  Commit("partly held", {{"b", "2"}, {"c", "2"}});
  Settle();
  Receive(2, {{"c", "2"}});
  Settle();
  WithAndWithoutIndex([&] {
    ExpectNoOtherAnswer("a1 c2 d1 ", [&] { return Rows(); });
    EXPECT_EQ(Rows(1).value() + Rows(9, "d").value(), "a1 a1 c2 ");
  });
}

TEST_F(StoreReadsTest, ARecoveryDuringARangeNeverLeavesARowOut) {
  PushAndCommit("first", {{"a", "1"}});
  PushAndCommit("second", {{"b", "1"}});
  Settle();
  WithAndWithoutIndex([&] {
    const auto before = index_.records;
    index_.instead_of_fault = [&] {
      index_.records.erase(Prefix(privatestore::kHeldKind) + privatestore::PlaceKey(At(2)));
      index_.records[std::string(base::kDamageMark)] = "repaired";
    };
    for (std::int64_t operation = 0, left = -1; left < 0; ++operation) {
      index_.left = operation;
      EXPECT_EQ(Rows().value_or("a1 b1 "), "a1 b1 ") << "operation " << operation;
      left = std::exchange(index_.left, -1);
      index_.records = before;
    }
  });
}

TEST_F(StoreReadsTest, AnOlderStateHasItsRemovedValuesInOrderOrFails) {
  Writes held;
  Writes removed;
  std::string keys = "abcdefghijklmnopqrstuv";
  for (const char key : keys) (ByteView("acmtv").contains(key) ? removed : held).push_back({{key}, "1"});
  PushAndCommit("held", held);
  Settle();
  for (const auto& write : removed) SetKey(write.key, "1", 1);
  heights_->removed()->Keep(At(1), WriteSet(removed), 9);
  EXPECT_EQ(KeysByCursor({}).value(), keys);
  std::ranges::reverse(keys);
  EXPECT_EQ(KeysByCursor({{}, "", "", true}).value(), keys);
  EXPECT_EQ(KeysByCursor({{}, "a", "c"}).value() + KeysByCursor({{}, "b", "c"}).value(), "abb");
  WithAndWithoutIndex([&] { ExpectNoOtherAnswer("a1 b1 ", [&] { return Rows(9, "c"); }); });

  const privatestore::FaultyChain state(chain_, index_);
  privatestore::ValueCursor cursor(reader_, state, name_, {});
  ASSERT_TRUE(cursor.Open().value());
  EXPECT_EQ(cursor.Skip(21).value(), 21U);
  heights_->removed()->SetLost(name_, 9);
  query::Effort effort;
  EXPECT_FALSE(cursor.Next(effort));
  EXPECT_FALSE(privatestore::CommittedValues(reader_, state, 2).Find(kChaincode, kCollection, "a"));
  WithAndWithoutIndex([&] { EXPECT_THAT(ErrorOf(Rows()), HasSubstr("later blocks have removed")); });
}

TEST_F(StoreReadsTest, AValueBehindManyPoliciesIsFoundWhileTheIndexCannotTell) {
  PushAndCommit("value", {{"a", "1"}});
  Settle();
  Edit([&](privatestore::CommittedStore& store) {
    for (std::uint64_t block = 2; block < 40; ++block) store.Describe(At(block), {Hash("a")});
  });
  SetKey("a", "1", 39);
  const privatestore::FaultyChain state(chain_, index_);
  const auto read = [&]() -> Result<std::string> {
    const auto found = privatestore::CommittedValues(reader_, state, 40).Find(kChaincode, kCollection, "a");
    return found ? Result<std::string>(found->value_or(privatestore::KeyValue()).value)
                 : std::unexpected(found.error());
  };
  ExpectNoOtherAnswer("1", read);
  const auto before = index_.records;
  const std::pair<std::string, std::string> records[] = {
      {Prefix(privatestore::kCatalogKind), ""},
      {Prefix(privatestore::kCatalogKind),
       privatestore::EncodeValueCatalog({{{.phase = privatestore::ValueCatalog::Phase::kBuilding}}})},
      {Prefix(privatestore::kCatalogKind),
       privatestore::EncodeValueCatalog({{{.phase = privatestore::ValueCatalog::Phase::kComplete}}, 41})},
      {Prefix(privatestore::kUseKind) + privatestore::CollectionKey(name_), ""}};
  for (const auto& record : records) {
    index_.instead_of_fault = [&] {
      index_.records.erase(index_.records.lower_bound(Prefix(privatestore::kEntryKind)));
      index_.records[record.first] = record.second;
    };
    for (std::int64_t operation = 0; operation < 10; ++operation) {
      index_.records = before;
      index_.left = operation;
      EXPECT_EQ(read().value(), "1") << "operation " << operation;
    }
  }
}

TEST_F(StoreReadsTest, AnEqualValueOfAnotherCollectionIsNoRow) {
  Commit("missing", {{"a", "1"}});
  Settle();
  Plant({1, 0, kChaincode, "other"}, {{"a", "1"}});
  Plant({1, 0, "other", kCollection}, {{"a", "1"}});
  const auto visit = [](ByteView key, ByteView) {
    ADD_FAILURE() << key;
    return true;
  };
  EXPECT_TRUE(privatestore::CommittedValues(reader_, *chain_.View(2))
                  .Scan(kChaincode, kCollection, "", "", visit, {.max_keys = 0}));
}

TEST_F(StoreReadsTest, EachIndexHasOnlyTheLiveValuesOfItsCollectionInItsOwnOrder) {
  work_.oldest_reader = UINT64_MAX;
  const Writes documents{{"a", R"({"m":1,"n":2})"}, {"b", R"({"m":2,"n":1})"}};
  PushAndCommit("replaced", {{"a", R"({"m":3,"n":0})"}});
  PushAndCommit("current", documents);
  Settle();
  Plant({9, 0, kChaincode, "other"}, documents);
  Want({{name_, {"m"}}, {name_, {"n"}}, {{kChaincode, "empty"}, {"n"}}});
  Settle();
  EXPECT_THAT(news_, HasSubstr("collection 'prices' of chaincode 'marbles' on \"n\" is complete"));
  EXPECT_THAT(news_, HasSubstr("now at block 1"));
  EXPECT_FALSE(news_.contains("empty") || news_.contains("block 2") || news_.contains("private keys"));
  Plant({9, 1, kChaincode, "other"}, documents);
  Settle();
  EXPECT_EQ(KeysBy("m") + KeysBy("n"), "abba");
  EXPECT_EQ(Records(privatestore::kEntryKind), 3 * 2 + 2 * 2U);

  // A release with another collation has built one index.
  privatestore::ValueCatalog catalog =
      privatestore::ReadValueCatalog(index_, std::string("mychannel") + '\0').value().value();
  catalog.indexes.at(1).sort_version = "other";
  index_.records[Prefix(privatestore::kCatalogKind)] = privatestore::EncodeValueCatalog(catalog);
  EXPECT_EQ(KeysBy("m"), "unusable");
  Restart();
  EXPECT_FALSE(Job().index_garbage.ranges.empty());
  EXPECT_EQ(KeysBy("n"), "ba");
  Settle();
  EXPECT_EQ(KeysBy("m"), "ab");
  Commit("purges", {Purge("a")});
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 3 + 2 * 2U);
  EXPECT_EQ(Records(privatestore::kPrunedKind), 0U);
}

TEST_F(StoreReadsTest, ALargeIndexIsRemovedAndBuiltInPartsAndAnswersOnlyWhenComplete) {
  for (const char* id : {"a", "b"}) {
    Writes writes;
    for (const char* key : {"1", "2", "3"})
      writes.push_back({std::string(id) + key, std::string(privatestore::kBytesOfValuePart / 2, 'x')});
    PushAndCommit(id, writes);
  }
  Settle();
  // The entries get the size of copies, which are removed in the same way.
  for (auto& [key, value] : index_.records) {
    if (key.starts_with(Prefix(privatestore::kEntryKind))) value.resize(privatestore::kBytesOfValuePart / 2);
  }
  index_.records.erase(Prefix(privatestore::kCatalogKind));
  Restart();
  std::string entries;
  for (Job(); KeysByCursor({}).value() == "unusable" && HasMore(); Job())
    entries += std::to_string(Records(privatestore::kEntryKind));
  EXPECT_THAT(entries, ::testing::StartsWith("420"));
  EXPECT_THAT(entries, HasSubstr("03"));
  EXPECT_THAT(news_, HasSubstr("the index of private keys is complete"));
  ExpectNoOtherAnswer("a1", [&] { return KeysByCursor({{}, "a1", "a2"}); });

  const privatestore::FaultyChain state(chain_, index_);
  privatestore::ValueCursor cursor(reader_, state, name_, {});
  query::Effort part(privatestore::kBytesOfValuePart / 100);
  ASSERT_TRUE(cursor.Open().value() && cursor.Next(part).value());
  EXPECT_FALSE(cursor.Next(part).value()) << "one large value uses up this part";
  EXPECT_EQ(cursor.Skip(9).value(), 5U);
}

TEST_F(StoreReadsTest, PruningKeepsOnlyTheEntriesThatAStateMayNeed) {
  const Writes late{{"a", "1"}, {"b", "1"}};
  Commit("late", late);
  PushAndCommit("second", {{"b", "2"}, {"c", "2"}, {"d", "2"}});
  PushAndCommit("third", {{"c", "3"}, {"d", "3"}});
  Push("invalid", {{"x", "1"}, {"y", "1"}});
  chain_.AddUnsigned({PrivateTransaction("invalid", {{kCollection, {{"x", "1"}, {"y", "1"}}}})}, {0});
  work_.oldest_reader = 4;
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 7U);
  work_.oldest_reader = 5;
  Restart();
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 3U);
  EXPECT_TRUE(outcome_.index_garbage.ranges.empty()) << "so few are not worth a compaction";
  Receive(1, late);
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 4U);
  Commit("repeats a pruned value", {{"c", "2"}});
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 5U);
  EXPECT_EQ(Rows().value(), "a1 b2 c2 d3 ");
}

TEST_F(StoreReadsTest, AKeyWhoseLossIsAcceptedIsOmittedAndNeverOutdated) {
  reader_.guard()->organization = testing::kOrg1;
  PushAndCommit("held", {{"a", "1"}, {"b", "1"}, {"c", "1"}});
  Commit("missing", {{"a", "2"}, {"b", "2"}});
  Settle();
  EXPECT_THAT(ErrorOf(Rows()), HasSubstr("from block 2"));
  work_.accepted[name_] = 3;
  Settle();
  EXPECT_EQ(Rows().value(), "c1 ");

  const privatestore::HeldState without_store(committer::ValidatedBlocks(ledger_->reader(), verdicts_, 4));
  EXPECT_FALSE(without_store.ReadPrivate(kChaincode, kCollection, "a").value() ||
               without_store.OpenPrivate(kChaincode, kCollection, {}).value());
  EXPECT_TRUE(without_store.ScanPrivate(kChaincode, kCollection, "", "", nullptr));
}

TEST_F(StoreReadsTest, AQueryFindsAKeyByItsNewValueAndOnlyInCompleteIndexesOfItsCollection) {
  EXPECT_EQ(KeysBy("n"), "") << "an empty collection needs no index";
  Want({{name_, {"n"}}, {{kChaincode, "other"}, {"m"}}});
  for (const char* value : {R"({"n":1})", R"({"n":2})"}) PushAndCommit(value, {{"a", value}});
  PushAndCommit("large", {{"b", std::string(privatestore::kBytesOfValuePart, 'x')}});
  Job();
  const privatestore::FaultyChain state(chain_, index_);
  const privatestore::ValueCursor cursor(reader_, state, name_, {});
  EXPECT_TRUE(cursor.ListIndexes().value().empty());
  Want({{name_, {"n"}}, {name_, {"n", "n"}}});
  Settle();
  ExpectEachFaultReported([&] { return ErrorOf(cursor.ListIndexes()); });
  heights_->removed()->Keep(At(1), WriteSet({{"no field", "{}"}}), 9);
  EXPECT_EQ(KeysBy("n"), "a");
  EXPECT_EQ(KeysByCursor({{"n", "n"}, "", "\xff\xff"}).value(), "a") << "a later build begins with the first set";
  EXPECT_THAT(news_, HasSubstr("\"m\" is removed"));
  index_.records.erase(Prefix(privatestore::kCatalogKind));
  Want({});
  Restart();
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 3U);
}

TEST_F(StoreReadsTest, PruningLeavesTheSetsAboveAStateThatIsBeingRebuilt) {
  work_.oldest_reader = UINT64_MAX;
  PushAndCommit("first", {{"a", "1"}});
  Job();
  Plant(At(2), {{"a", "2"}, {"b", "2"}});
  Plant({0, 0, kChaincode, kCollection}, {{"a", "0"}});
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 3U);
  Commit("second", {{"a", "2"}, {"b", "2"}});
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 2U);
  EXPECT_EQ(Rows().value(), "a2 b2 ");
}

TEST_F(StoreReadsTest, PruningThatAReaderHasDelayedIsDoneInParts) {
  Writes writes;
  while (writes.size() * privatestore::kBytesOfValueRecord <= privatestore::kBytesOfValuePart)
    writes.push_back({std::to_string(writes.size()), "1"});
  Plant(At(0), writes);
  Plant({0, 1, kChaincode, kCollection}, {writes[0], {"last", "1"}});
  EXPECT_TRUE(Job().indexing.has_more);
  EXPECT_FALSE(Job().indexing.has_more);
  work_.oldest_reader = 1;
  for (const std::size_t left : {1U, 0U}) {
    EXPECT_EQ(Job().indexing.has_more, left > 0);
    EXPECT_EQ(Records(privatestore::kEntryKind), left);
  }
}

TEST_F(StoreReadsTest, ASetOfFewValuesHasNoCopiesAndARangeReadsItOnce) {
  const std::string value(3000, 'x');
  PushAndCommit("tx", {{"a", value}, {"b", value}, {"c", value}, {"d", value}});
  Settle();
  EXPECT_EQ(Records(privatestore::kEntryKind), 4U);
  index_.bytes_read = 0;
  EXPECT_EQ(KeysByCursor({}).value(), "abcd");
  EXPECT_EQ(index_.bytes_read / value.size(), 4U);
}

TEST_F(StoreReadsTest, PruningEndsAlikeAfterAnyFault) {
  for (const char* value : {"1", "2"}) PushAndCommit(value, {{"a", value}, {"b", value}});
  Settle();
  work_.oldest_reader = UINT64_MAX;
  SettleDespiteEachFault();
  EXPECT_EQ(Records(privatestore::kEntryKind), 2U);
}

}  // namespace
}  // namespace grapevine::privatedata
