// Work on one value must not cost the whole set that has it.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "privatestore/faulty_store.h"
#include "privatestore/gathering/gatherer.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/reading/value_cursor.h"
#include "privatestore/sets/set_proof.h"
#include "support/private_sets.h"

namespace grapevine::privatestore {
namespace {

using testing::kChaincode;
using testing::kCollection;

// The parameter is about the size of a value.
class LargeSetsTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::uint64_t kBlockToLive = 5;

  // Block 1 has a set of at least 10 kB.
  LargeSetsTest() {
    chain_.Define(kChaincode, 0, testing::ConfigsFor({testing::kOrg1}, kCollection, kBlockToLive));
    std::vector<testing::PrivateWrite> writes;
    for (int i = 10; i < 50; ++i) writes.push_back({fmt::format("key{}", i), ValueOf(i)});
    Commit(writes);
  }
  static std::string ValueOf(int i) { return fmt::format(R"({{"size":{},"text":"{:{}}"}})", i, i, GetParam()); }

  void Commit(const std::vector<testing::PrivateWrite>& writes) {
    const std::uint64_t block = chain_.height();
    const std::string id = std::to_string(block);
    const std::vector<PushedSet> sets{
        {.name = {id, kChaincode, kCollection},
         .rwset = base::Bytes(testing::WriteSet(writes)),
         .collection_configs = base::Bytes(testing::ConfigsFor({testing::kOrg1}, kCollection)),
         .sender = {}}};
    EXPECT_TRUE(pushed_.Add(sets).front());
    chain_.AddUnsigned({testing::PrivateTransaction(id, {{kCollection, writes}})});
    for (const testing::PrivateWrite& write : writes) {
      chain_.SetKey(kChaincode, kCollection,
                    {crypto::Sha256(write.key).ToString(), crypto::Sha256(write.value).ToString(), block, 0});
    }
    Work();
  }
  void Work() {
    state_ = chain_.View(chain_.height());
    const std::vector<IndexedCollection> indexes{{{kChaincode, kCollection}, {"size"}}};
    for (bool more = true; more;) {
      more = gatherer_.Gather(*state_, {}).value().more ||
             store_.UpdateIndexes(*state_, &indexes, chain_.height()).value().has_more;
    }
  }
  // Returns the bytes that a read, a range and a query of the first value take.
  std::size_t ReadFirstValue() {
    index_.bytes_read = 0;
    EXPECT_EQ(CommittedValues(store_, *state_).Find(kChaincode, kCollection, "key10").value().value().value,
              ValueOf(10));
    for (const auto& columns : {std::vector<std::string>(), {"size"}}) {
      ValueCursor cursor(store_, *state_, {kChaincode, kCollection}, {.columns = columns, .first = "", .end = "\xff"});
      query::Effort effort;
      EXPECT_TRUE(cursor.Open().value());
      EXPECT_EQ(cursor.Next(effort).value().value().value, ValueOf(10));
    }
    return index_.bytes_read;
  }
  std::ptrdiff_t CountCopies(int i) const {
    return std::ranges::count_if(index_.records,
                                 [&](const auto& record) { return record.second.contains(ValueOf(i)); });
  }

  FaultyIndex index_;
  PlayedChain chain_{::common::Block().SerializeAsString()};
  std::unique_ptr<committer::StateView> state_;
  TransientStore pushed_{index_, "mychannel", {}};
  Gatherer gatherer_{index_, "mychannel", testing::kOrg1, pushed_, {}};
  CommittedStore& store_ = gatherer_.store();
};

INSTANTIATE_TEST_SUITE_P(CarriedOrCopied, LargeSetsTest, ::testing::Values(230, kMaxCarriedBytes));

using CopiedValuesTest = LargeSetsTest;
INSTANTIATE_TEST_SUITE_P(Copied, CopiedValuesTest, ::testing::Values(kMaxCarriedBytes));

TEST_P(LargeSetsTest, OneValueIsReadAndReplacedWithoutItsSet) {
  EXPECT_LT(ReadFirstValue(), 1300 + (3 * GetParam()));
  index_.bytes_read = 0;
  Commit({{"key20", "new"}});
  EXPECT_LT(index_.bytes_read, 2000U);
  EXPECT_EQ(CountCopies(20), 1) << "only the set keeps a replaced value";
}

TEST_P(LargeSetsTest, PurgesAndExpiryRemoveEveryCopyAndTellTheirCause) {
  EXPECT_EQ(store_.TakeChanges().removal, Removal::kNone);
  Commit({{.key = "key20", .is_delete = true, .is_purge = true}});
  EXPECT_EQ(CountCopies(20), 0);
  EXPECT_EQ(store_.TakeChanges().removal, Removal::kPurge);
  EXPECT_LT(ReadFirstValue(), 1300 + (3 * GetParam()));
  while (chain_.height() <= kBlockToLive + 2) Commit({{"other", "1"}});
  EXPECT_EQ(CountCopies(10), 0);
  EXPECT_EQ(store_.TakeChanges().removal, Removal::kExpiry);
  Commit({{.key = "key10", .is_delete = true, .is_purge = true}});
  EXPECT_EQ(store_.TakeChanges().removal, Removal::kPurge) << "the expired value may still be on the disk";
}

TEST_P(LargeSetsTest, APurgeReachesAnIndexThatIsBeingRemoved) {
  ASSERT_TRUE(store_.Mend([](const SetPlace&) { return 0; }, store_.progress().value()));
  ASSERT_TRUE(store_.Purge({kChaincode, kCollection}, crypto::Sha256("key20").view(), 2, 0));
  EXPECT_EQ(CountCopies(20), 0);
}

TEST_P(LargeSetsTest, APurgeInAForeignCollectionErasesNothing) {
  ASSERT_TRUE(store_.Purge({kChaincode, "foreign"}, crypto::Sha256("key20").view(), 2, 0));
  EXPECT_EQ(store_.TakeChanges().removal, Removal::kNone);
}

TEST_P(LargeSetsTest, AWrongCopyIsNeverReturned) {
  for (auto& [key, value] : index_.records) {
    if (key[sizeof("mychannel")] == kEntryKind) value.back() = '?';
  }
  EXPECT_GT(ReadFirstValue(), 10'000U);
}

TEST_P(LargeSetsTest, ARangeHasEachCurrentValueWithoutReadingTheSet) {
  Commit({{"key20", ValueOf(20)}, {"key41", ValueOf(41)}});
  index_.bytes_read = 0;
  ValueCursor cursor(store_, *state_, {kChaincode, kCollection}, {.columns = {}, .first = "", .end = ""});
  ASSERT_TRUE(cursor.Open().value());
  query::Effort effort;
  for (int i = 10; i < 50; ++i) EXPECT_EQ(cursor.Next(effort).value().value().value, ValueOf(i));
  EXPECT_FALSE(cursor.Next(effort).value());
  EXPECT_LT(index_.bytes_read, 3700 + (10 * GetParam()));
}

TEST_P(CopiedValuesTest, TheCopiesOfASetLieTogetherWhateverTheirKeys) {
  std::vector<testing::PrivateWrite> writes;
  for (int i = 10; i < 50; ++i) writes.push_back({fmt::format("key{}+", i), std::string(kMaxCarriedBytes + 1, '+')});
  Commit(writes);
  std::string sets;
  for (const auto& [key, value] : index_.records) {
    if (key[sizeof("mychannel")] == kEntryKind && value.size() > kMaxCarriedBytes) sets += value.back();
  }
  EXPECT_EQ(sets, std::string(40, '}') + std::string(40, '+'));
}

TEST_P(CopiedValuesTest, CopiesSurviveARestartUnlessAnEarlierReleaseHasBegunToRemoveThem) {
  gatherer_.Reload();
  Work();
  EXPECT_EQ(CountCopies(10), 2);
  const std::string prefix("mychannel", sizeof("mychannel"));
  ValueCatalog catalog = ReadValueCatalog(index_, prefix).value().value();
  const auto copies = std::ranges::find(catalog.indexes, CopiesIndex(), &ValueCatalog::Index::name);
  ASSERT_NE(copies, catalog.indexes.end());
  EXPECT_EQ(copies->sort_version, "") << "this makes an earlier release remove the index";
  copies->phase = ValueCatalog::Phase::kRemoving;
  index_.records[prefix + kCatalogKind] = EncodeValueCatalog(catalog);
  gatherer_.Reload();
  Work();
  EXPECT_EQ(CountCopies(10), 1);
  EXPECT_GT(ReadFirstValue(), 10'000U);
}

TEST(SubtractSetTest, DoesNotDependOnTheOrderOfTheKeys) {
  const auto set_of = [](std::string_view keys) {
    std::string set;
    for (const char key : keys) set += testing::WriteSet({{std::string(1, key), "1"}});
    return set;
  };
  for (const char* others : {"bdx", "xdb", "dxbb"}) {
    EXPECT_EQ(SubtractSet(set_of("abcd"), set_of(others)), set_of("ac"));
    EXPECT_EQ(SubtractSet(set_of("dcbba"), set_of(others)), set_of("ca"));
  }
}

}  // namespace
}  // namespace grapevine::privatestore
