// Rich queries that read a stored index answer as those that scan do, and read less.
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "committer/index_writer.h"
#include "database/leveldb_index.h"
#include "endorsement/rich_query.h"
#include "query/place.h"
#include "query/random_json.h"
#include "simulation/simulated_disk.h"
#include "state/state_keys.h"
#include "support/scratch_folder.h"
#include "support/seeds.h"

namespace grapevine::endorsement::testing {
namespace {

using query::testing::OneTextOf;
using query::testing::RandomJsonValue;

// A frozen state that counts the values that are read, and may hide its indexes.
class CountedState final : public committer::ValidatedBlocks {
 public:
  CountedState(const ValidatedBlocks& frozen, bool shows_indexes)
      : ValidatedBlocks(frozen), shows_indexes_(shows_indexes) {}

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override {
    ++looked_up;
    return ValidatedBlocks::Get(name_space, key);
  }
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView, const state::StoredValue&)>& visit) const override {
    has_scanned = true;
    return ValidatedBlocks::Scan(name_space, start, end, visit);
  }
  const committer::OpenState* frozen_state() const override {
    return shows_indexes_ ? ValidatedBlocks::frozen_state() : nullptr;
  }

  mutable std::size_t looked_up = 0;
  mutable bool has_scanned = false;

 private:
  bool shows_indexes_;
};

struct IndexedAnswer {
  std::vector<std::string> rows;  // An error is the last one.
  std::string bookmark;
  std::string read_set;
  std::size_t looked_up = 0;
  bool has_scanned = false;
};

class IndexedQueryTest : public ::testing::Test {
 protected:
  using Values = std::map<std::string, std::string>;  // An empty value deletes its key.

  IndexedQueryTest() { Open(disk_.OpenIndex("state").value()); }

  void Open(std::unique_ptr<base::KeyValueIndex> index) {
    state_ = std::make_shared<committer::OpenState>(std::move(index));
    state_->store.Open().value();
  }
  void Define(const std::vector<std::string>& definitions) {
    indexes_.clear();
    wanted_.clear();
    for (const std::string& definition : definitions) {
      indexes_.push_back(query::ParseIndex(definition).value());
      wanted_.push_back({.chaincode = "cc", .columns = indexes_.back().columns});
    }
  }
  void Build() {
    for (bool has_more = true; has_more;) has_more = committer::UpdateIndexes(*state_, wanted_, 4000).value().has_more;
  }

  // Writes one block for each element. An earlier release writes them without updating the indexes.
  base::Result<void> Commit(const std::vector<Values>& blocks, bool is_earlier_release = false) {
    const auto savepoint = state_->store.ReadSavepoint().value();
    std::vector<state::BlockChanges> changes(blocks.size());
    for (std::size_t i = 0; i < blocks.size(); ++i) {
      changes[i].number = (savepoint ? savepoint->block + 1 : 0) + i;
      for (const auto& [key, value] : blocks[i]) {
        changes[i].updates["cc"].keys.Set(key, {.version = {changes[i].number, 0}, .value = value, .metadata = {}});
        changes[i].updates["other"].keys.Set(key, {.version = {}, .value = R"({"a":1,"b":1})", .metadata = {}});
      }
    }
    if (is_earlier_release) return state_->store.Write(changes, true);
    return state_->store.Write(changes, true, committer::IndexChangesOf(*state_, changes).value());
  }

  committer::ValidatedBlocks Freeze() {
    const ledger::BlockReader no_blocks(disk_, *state_->index, {});
    return committer::ValidatedBlocks(no_blocks, state_, 0).AtOneMoment().value();
  }

  IndexedAnswer Ask(const committer::ValidatedBlocks& frozen, bool uses_indexes, const std::string& text,
                    std::size_t max, const std::string& bookmark = {}) const {
    const auto state = std::make_shared<CountedState>(frozen, uses_indexes);
    Simulation simulation(state, "tx");
    IndexedAnswer answer;
    auto rows = RichQueryOf(
        simulation, {.chaincode = "cc", .collection = {}, .text = text, .bookmark = bookmark, .indexes = indexes_},
        max);
    if (!rows) answer.rows.push_back(rows.error().message);
    while (rows && answer.rows.size() < max) {
      const auto is_prepared = (*rows)->Prepare();
      if (is_prepared && !*is_prepared) continue;
      const auto row = is_prepared ? (*rows)->Next().value() : is_prepared.error().message;
      if (row) answer.rows.emplace_back(*row);
      if (!row || !is_prepared) break;
    }
    if (rows) answer.bookmark = (*rows)->Bookmark().value();
    answer.read_set = simulation.Finish().value().results;
    answer.looked_up = state->looked_up;
    answer.has_scanned = state->has_scanned;
    return answer;
  }

  // Asks with and without indexes, expects the same, and returns the answer with them.
  IndexedAnswer AskBothWays(const committer::ValidatedBlocks& frozen, const std::string& text, std::size_t max,
                            const std::string& bookmark = {}) const {
    SCOPED_TRACE(fmt::format("{}, {} rows after '{}'", text, max, bookmark));
    IndexedAnswer indexed = Ask(frozen, true, text, max, bookmark);
    const IndexedAnswer scanned = Ask(frozen, false, text, max, bookmark);
    EXPECT_EQ(indexed.rows, scanned.rows);
    EXPECT_EQ(indexed.bookmark, scanned.bookmark);
    EXPECT_EQ(indexed.read_set, scanned.read_set);
    return indexed;
  }

  std::size_t StoredKeysOfIndexes() const {
    std::size_t count = 0;
    const std::string after_catalog = std::string(state::kQueryIndexKind) + '\0';
    const auto add = [&](base::ByteView, base::ByteView) { return ++count > 0; };
    state_->index->ScanFrom(state::kQueryIndexKind, after_catalog, add).value();
    return count;
  }

  // Commits 400 documents, 20 for each owner, and builds two indexes.
  void Fill() {
    Values values;
    for (int i = 0; i < 400; ++i) {
      values[fmt::format("k{:03}", i)] = fmt::format(R"({{"owner":"o{}","size":{}}})", i / 20, i < 200 ? 0 : 1000 - i);
    }
    Commit({values}).value();
    Define({R"({"index":{"fields":["owner"]}})", R"({"index":{"fields":["size"]}})"});
    Build();
  }

  test::ScratchFolder folder_;
  simulation::SimulatedDisk disk_;
  std::shared_ptr<committer::OpenState> state_;
  std::vector<query::Index> indexes_;
  std::vector<committer::IndexedFields> wanted_;
};

constexpr char kQueryOfOwner[] = R"({"selector":{"owner":"o7"}})";

TEST_F(IndexedQueryTest, ReadsOnlyTheRowsThatItReturns) {
  Open(runtime::LevelDbIndex::Open(folder_.path() / "state").value());
  Fill();
  const auto frozen = Freeze();
  for (const auto& [text, rows] :
       std::map<std::string, std::size_t>{{kQueryOfOwner, 20},
                                          {R"({"selector":{"owner":"o\u200b7"}})", 20},
                                          {R"({"selector":{"owner":{"$beginsWith":"o19"}}})", 20},
                                          {R"({"selector":{"size":{"$gt":0,"$lt":611}}})", 10},
                                          {R"({"selector":{"size":{"$gt":0}},"sort":[{"size":"desc"}]})", 200},
                                          {R"({"selector":{},"sort":[{"owner":"desc"}]})", 400},
                                          {R"({"selector":{},"sort":["size"]})", 400}}) {
    std::size_t found = 0;
    std::string bookmark;
    for (const std::size_t max : {7UL, 7UL, 1000UL}) {
      const IndexedAnswer answer = AskBothWays(frozen, text, max, bookmark);
      EXPECT_FALSE(answer.has_scanned) << text;
      EXPECT_EQ(answer.looked_up, answer.rows.size()) << text;
      found += answer.rows.size();
      bookmark = answer.bookmark;
    }
    EXPECT_EQ(found, rows) << text;
  }
}

TEST_F(IndexedQueryTest, ALongValueDoesNotMakeAPageReadTheWholeIndex) {
  Fill();
  const std::string beginning = R"({"owner":")" + std::string(600, 'a');
  Commit({{{"x", beginning + "c\"}"}, {"y", beginning + "b\"}"}}}).value();
  const IndexedAnswer answer = AskBothWays(Freeze(), R"({"selector":{},"sort":["owner"]})", 5);
  EXPECT_THAT(answer.rows.at(0), ::testing::HasSubstr("ab\""));
  EXPECT_LE(answer.looked_up, 10U);
}

TEST_F(IndexedQueryTest, ScansWhereAnIndexCouldChangeTheAnswer) {
  Fill();
  EXPECT_THAT(AskBothWays(Freeze(),
                          R"({"selector":{"$and":[{"id":{"$exists":false}},{"size":{"$mod":[0,0]}},{"size":-1}]}})", 5)
                  .rows,
              ::testing::ElementsAre(::testing::HasSubstr("badarith")));
  const query::Value nan{query::Number{.value = std::numeric_limits<double>::quiet_NaN()}};
  for (const query::Value::Array& values : {query::Value::Array{nan}, query::Value::Array()}) {
    const std::string bookmark = query::WriteBookmark({.values = values, .id = "k300", .is_in_index = true});
    EXPECT_EQ(AskBothWays(Freeze(), R"({"selector":{"size":{"$gt":0}}})", 5, bookmark).rows.size(), 5U);
  }
}

TEST_F(IndexedQueryTest, AnIndexThatMissedABlockIsNotUsedUntilItIsBuiltAgain) {
  Fill();
  const std::size_t stored = StoredKeysOfIndexes();
  Commit({{{"k000", R"({"owner":"o7","size":0})"}}}, /*is_earlier_release=*/true).value();
  Commit({{{"k001", R"({"owner":"o7","size":0})"}}}).value();
  EXPECT_TRUE(AskBothWays(Freeze(), kQueryOfOwner, 100).has_scanned);
  Build();
  const IndexedAnswer answer = AskBothWays(Freeze(), kQueryOfOwner, 100);
  EXPECT_FALSE(answer.has_scanned);
  EXPECT_EQ(answer.rows.size(), 22U);
  EXPECT_EQ(StoredKeysOfIndexes(), stored);
}

TEST_F(IndexedQueryTest, AnIndexOfAnotherReleaseOfIcuIsNotUsedUntilItIsBuiltAgain) {
  Fill();
  std::string catalog = state_->index->Get(state::kQueryIndexKind).value().value();
  catalog.at(catalog.find("ICU ") + 4) = '0';
  base::IndexBatch batch;
  batch.Put(std::string(state::kQueryIndexKind), catalog);
  state_->index->Write(batch, false).value();
  EXPECT_TRUE(AskBothWays(Freeze(), kQueryOfOwner, 100).has_scanned);
  Build();
  EXPECT_FALSE(AskBothWays(Freeze(), kQueryOfOwner, 100).has_scanned);
}

TEST_F(IndexedQueryTest, AnUpgradeKeepsTheIndexesOnTheSameFieldsAndRemovesTheOthers) {
  Fill();
  Define({R"({"index":{"fields":[{"owner":"desc"}]},"name":"renamed"})"});
  EXPECT_THAT(committer::UpdateIndexes(*state_, wanted_, 1).value().news,
              ::testing::ElementsAre(R"(the index of chaincode 'cc' on "size" is removed)"));
  EXPECT_FALSE(AskBothWays(Freeze(), kQueryOfOwner, 100).has_scanned);
  Build();
  EXPECT_EQ(StoredKeysOfIndexes(), 400U);
  Define({});
  Build();
  EXPECT_EQ(StoredKeysOfIndexes(), 0U);
}

TEST_F(IndexedQueryTest, NewIndexesAreBuiltInOnePassAndTheOldOnesGoOnlyThen) {
  Fill();
  Define({R"({"index":{"fields":["owner","size"]}})", R"({"index":{"fields":["size","owner"]}})"});
  using ::testing::EndsWith;
  const auto step = [&] { return committer::UpdateIndexes(*state_, wanted_, 20'000).value().news; };
  EXPECT_THAT(step(), ::testing::ElementsAre(EndsWith("is being built"), EndsWith("is being built")));
  std::vector<std::string> news;
  for (int part = 0; part < 20 && news.empty(); ++part) {
    EXPECT_FALSE(Ask(Freeze(), true, kQueryOfOwner, 100).has_scanned) << "no new index serves it, but an old one does";
    news = step();
  }
  EXPECT_THAT(news, ::testing::ElementsAre(EndsWith("is complete"), EndsWith("is complete"), EndsWith("is removed"),
                                           EndsWith("is removed")));
  Build();
  EXPECT_EQ(StoredKeysOfIndexes(), 800U);
}

TEST_F(IndexedQueryTest, OldIndexesStandInWithThePagesOfTheNewOnes) {
  Fill();
  const auto before = Freeze();
  Define({R"({"index":{"fields":["owner","size"]}})", R"({"index":{"fields":["size","owner"]},"ddoc":"size"})"});
  Build();
  for (const char* text : {R"({"selector":{"owner":"o7","size":0}})",  // The index on the size has 200 of these.
                           R"({"selector":{"owner":"o12","size":{"$gt":0}},"skip":1})",
                           R"({"selector":{"owner":{"$beginsWith":"o12"},"size":{"$gt":0}},"use_index":"size"})",
                           R"({"selector":{"size":{"$gte":0}},"sort":[{"owner":"desc"}]})",
                           R"({"selector":{"owner":{"$gt":"o11"},"size":{"$ne":1}},"sort":["owner"]})"}) {
    SCOPED_TRACE(text);
    std::string bookmark;
    for (int page = 0; page < 5; ++page) {
      const IndexedAnswer answer = Ask(before, true, text, 9, bookmark);
      const IndexedAnswer later = Ask(Freeze(), true, text, 9, bookmark);
      EXPECT_FALSE(answer.has_scanned);
      EXPECT_LE(answer.looked_up, 60U) << "two owners are sorted, and the rows are read again";
      EXPECT_TRUE(page > 0 || answer.rows.size() == 9);
      EXPECT_EQ(answer.rows, later.rows);
      EXPECT_EQ(answer.read_set, later.read_set);
      EXPECT_EQ(answer.bookmark, later.bookmark);
      bookmark = answer.bookmark;
    }
  }
}

TEST_F(IndexedQueryTest, ABookmarkOfTheReplacedIndexCausesNoScan) {
  Fill();
  const std::string text = R"({"selector":{"owner":{"$gt":""},"size":{"$ne":1}},"sort":["owner"]})";
  std::string bookmark = AskBothWays(Freeze(), text, 30).bookmark;
  for (const char* index : {R"({"index":{"fields":["owner","size"]}})", R"({"index":{"fields":["owner"]}})"}) {
    Define({index});
    EXPECT_FALSE(AskBothWays(Freeze(), text, 5, bookmark).has_scanned);
    Build();
    const IndexedAnswer answer = AskBothWays(Freeze(), text, 5, bookmark);
    EXPECT_FALSE(answer.has_scanned);
    EXPECT_EQ(answer.looked_up, 5U);
    bookmark = answer.bookmark;
  }
}

TEST_F(IndexedQueryTest, AStandInLeavesOutNoRow) {
  Commit({{{"k1", R"({"a":"x\uffffz","b":1})"}, {"k2", R"({"a":"\u0e40\u0e01","b":1})"}, {"k3", R"({"b":1})"}}})
      .value();
  Define({R"({"index":{"fields":["b","a"]}})"});
  Build();
  Define({R"({"index":{"fields":["b"]}})"});
  for (const char* test : {R"("$beginsWith":"x")", R"("$beginsWith":"\u0e40")", R"("$exists":false)"}) {
    EXPECT_EQ(AskBothWays(Freeze(), fmt::format(R"({{"selector":{{"b":1,"a":{{{}}}}}}})", test), 5).rows.size(), 1U);
  }
}

// ---- Random histories

class RandomIndexedQueryTest : public IndexedQueryTest {
 protected:
  std::string RandomKey() {
    return OneTextOf(random_, {"a", "A", "\u00e4", "a\u0308", "b", "\u200b"}) + std::to_string(random_.Below(8));
  }

  // Values come from a small set, so that documents and queries share them.
  const std::string& RandomValue() { return values_[random_.Below(values_.size())]; }

  Values RandomBlock(std::size_t keys) {
    Values block;
    while (block.size() < keys) {
      std::vector<std::string> members;
      for (const char* name : {"a", "b"}) {
        if (random_.Chance(7, 8)) members.push_back(fmt::format(R"("{}":{})", name, RandomValue()));
      }
      const std::string key = RandomKey();
      block[key] = random_.Chance(1, 6) ? OneTextOf(random_, {"", "", "no JSON"})
                                        : fmt::format("{{{}}}", fmt::join(members, ","));
    }
    return block;
  }

  void DefineRandomIndexes() {
    std::vector<std::string> definitions = {
        R"({"index":{"fields":["a"]}})",
        R"({"index":{"fields":["a","b"]}})",
        R"({"index":{"fields":["b","a"]}})",
        R"({"index":{"fields":["b","_id"]}})",
        R"({"index":{"fields":["_id","a"]}})",
        R"({"index":{"fields":["a.x"]}})",
        R"({"index":{"fields":["a","~version"]}})",
        R"({"index":{"fields":["a"],"partial_filter_selector":{"b":{"$gt":0}}},"ddoc":"p"})"};
    random_.Shuffle(definitions);
    definitions.resize(3);
    Define(definitions);
  }

  // Most queries suit one of the indexes.
  std::string RandomQuery() {
    const query::Index& index = indexes_[random_.Below(indexes_.size())];
    std::vector<std::string> conditions = {R"({"c":{"$exists":false}})"};
    std::vector<std::string> sort;
    const std::string direction = OneTextOf(random_, {"asc", "desc"});
    for (const std::string& column : index.columns) {
      sort.push_back(fmt::format(R"({{"{}":"{}"}})", column, direction));
      for (auto count = random_.Chance(1, 2) ? 1 : random_.Below(3); count > 0; --count) {
        const std::string op = OneTextOf(random_, {"$eq", "$eq", "$gt", "$gte", "$lt", "$lte", "$ne", "$beginsWith"});
        const std::string value = op == "$beginsWith" ? "\"a\""
                                  : column == "_id"   ? '"' + RandomKey() + '"'
                                                      : RandomValue();
        const std::string condition = fmt::format(R"({{"{}":{{"{}":{}}}}})", column, op, value);
        conditions.push_back(random_.Chance(1, 10) ? R"({"$not":)" + condition + "}" : condition);
      }
    }
    if (random_.Chance(1, 4)) {  // This lets an index with more columns stand in.
      const std::string op = OneTextOf(random_, {"$eq", "$gte", "$ne"});
      conditions.push_back(fmt::format(R"({{"b":{{"{}":{}}}}})", op, RandomValue()));
    }
    std::string text = fmt::format(R"({{"selector":{{"$and":[{}]}})", fmt::join(conditions, ","));
    if (random_.Chance(1, 2)) text += fmt::format(R"(,"sort":[{}])", fmt::join(sort, ","));
    if (random_.Chance(1, 5)) text += R"(,"skip":1)";
    if (random_.Chance(1, 2)) text += fmt::format(R"(,"use_index":"{}")", index.design);
    return text + "}";
  }

  // Changes the state in one of the ways in which a peer does. The disk may crash in the middle of that.
  void Change() {
    const bool crashes = random_.Chance(1, 8);
    if (crashes) disk_.CrashAt(disk_.operations() + 1);
    if (random_.Chance(1, 25)) DefineRandomIndexes();
    if (random_.Chance(1, 3)) {
      const std::vector<Values> blocks = {RandomBlock(4), RandomBlock(4)};
      EXPECT_EQ(Commit(blocks, /*is_earlier_release=*/random_.Chance(1, 20)).has_value(), !crashes);
    } else {
      EXPECT_TRUE(committer::UpdateIndexes(*state_, wanted_, 1 + random_.Below(16'000)) || crashes);
    }
    if (!crashes) return;
    disk_.CrashAt(0);
    disk_.Crash();
    disk_.Restart(simulation::Unsynced::kScrambled, random_);
    Open(disk_.OpenIndex("state").value());
  }

  // Asks for some pages, of which the first may follow a bookmark of another query. Returns the rows that indexes gave.
  std::size_t AskRandomly(const committer::ValidatedBlocks& frozen) {
    const std::string text = RandomQuery();
    const std::size_t max = random_.Chance(1, 4) ? 100 : 1 + random_.Below(6);
    if (random_.Chance(5, 6)) bookmark_.clear();
    std::size_t from_indexes = 0;
    for (int page = 0; page < 3; ++page) {
      const IndexedAnswer answer = AskBothWays(frozen, text, max, bookmark_);
      if (!answer.has_scanned && answer.looked_up > 0) from_indexes += answer.rows.size();
      if (!answer.rows.empty()) bookmark_ = answer.bookmark;
      if (answer.rows.size() < max) break;
    }
    return from_indexes;
  }

  base::Random random_{0};
  std::vector<std::string> values_;
  std::string bookmark_;
};

TEST_F(RandomIndexedQueryTest, AnswersAreThoseOfAScan) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(4)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    random_ = base::Random(seed);
    bookmark_.clear();
    values_ = {'"' + std::string(520, 'a') + "b\"", '"' + std::string(520, 'a') + "c\""};
    while (values_.size() < 12) values_.push_back(RandomJsonValue(random_));
    state_->store.Clear().value();
    Commit({RandomBlock(30)}).value();
    DefineRandomIndexes();
    std::size_t from_indexes = 0;
    for (int step = 0; step < 80 && !HasFailure(); ++step) {
      if (step % 20 == 19) Build();
      const auto before = Freeze();
      const auto opened = state_;
      Change();
      from_indexes += AskRandomly(state_ == opened && random_.Chance(1, 2) ? before : Freeze());
    }
    ASSERT_GT(from_indexes, 0U);
    Define({});
    Build();
    ASSERT_EQ(StoredKeysOfIndexes(), 0U);
  }
}

TEST_F(RandomIndexedQueryTest, AnswersOfStandInsAreThoseOfAScan) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(2)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    random_ = base::Random(seed);
    bookmark_.clear();
    values_ = {'"' + std::string(520, 'a') + "b\"", '"' + std::string(520, 'a') + "c\"", "1"};
    while (values_.size() < 5) values_.push_back(RandomJsonValue(random_));
    state_->store.Clear().value();
    Commit({RandomBlock(40)}).value();
    std::size_t from_indexes = 0;
    for (int step = 0; step < 100 && !HasFailure(); ++step) {
      DefineRandomIndexes();
      wanted_.resize(1 + random_.Below(2));
      if (step % 10 == 0) Build();
      from_indexes += AskRandomly(Freeze());
    }
    ASSERT_GT(from_indexes, 0U);
  }
}

}  // namespace
}  // namespace grapevine::endorsement::testing
