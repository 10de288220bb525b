// Queries of collections answer from the indexes as they do by a scan, and read what they return.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/damage_mark.h"
#include "base/error_cause.h"
#include "committer/private_cursor.h"
#include "database/rocksdb_index.h"
#include "endorsement/rich_query.h"
#include "endorsement/state_queries.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/store/compaction.h"
#include "privatestore/store/removed_sets.h"
#include "query/find.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"
#include "support/private_sets.h"
#include "support/scratch_folder.h"
#include "support/seeds.h"

namespace grapevine::endorsement::testing {
namespace {

// Counts the records that are read. It can also write as releases without indexes did.
class CountedPrivateStore final : public base::KeyValueIndex {
 public:
  using Visit = std::function<bool(base::ByteView, base::ByteView)>;

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override {
    ++records;
    return real->Get(key);
  }
  base::Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  base::Result<void> ScanFrom(base::ByteView prefix, base::ByteView start, const Visit& visit) const override {
    return real->ScanFrom(prefix, start, Counting(visit));
  }
  base::Result<void> ScanBackward(base::ByteView first, base::ByteView end, const Visit& visit) const override {
    return real->ScanBackward(first, end, Counting(visit));
  }
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override {
    if (!is_earlier_release) return real->Write(batch, sync);
    base::IndexBatch earlier;
    for (auto [key, value] : batch.changes) {
      const char kind = key.at(key.find('\0') + 1);
      if (kind == privatestore::kUseKind) value->resize(value->size() - 2);  // The last field is the new one.
      if (!base::ByteView("noqv").contains(kind)) earlier.changes.emplace_back(key, value);
    }
    return real->Write(earlier, sync);
  }

  std::unique_ptr<base::KeyValueIndex> real;
  mutable std::size_t records = 0;
  bool is_earlier_release = false;

 private:
  Visit Counting(const Visit& visit) const {
    return [this, &visit](base::ByteView key, base::ByteView value) {
      ++records;
      return visit(key, value);
    };
  }
};

struct UnindexedHeldState final : privatestore::HeldState {
  using HeldState::HeldState;
  base::Result<std::shared_ptr<committer::PrivateCursor>> OpenPrivate(base::ByteView, base::ByteView,
                                                                      const query::IndexRange&) const override {
    return nullptr;
  }
};

class PrivateQueryTest : public ::testing::Test {
 protected:
  using Values = std::map<std::string, std::string>;  // An empty value deletes its key.
  using Rows = std::vector<std::string>;
  enum class Fate { kValid, kInvalid, kMissing };

  PrivateQueryTest() { Begin(disk_.OpenIndex("private").value()); }

  void Begin(std::unique_ptr<base::KeyValueIndex> real) {
    index_.real = std::move(real);
    state_->store.Open().value();
    state_->store.Clear().value();
    height_ = 0;
    Restart();
  }
  void Restart() {
    store_.Reload();
    store_.Load().value();
  }

  void Hold(std::uint64_t block, const Values& values, std::uint64_t expires_with = 0) {
    std::vector<grapevine::testing::PrivateWrite> writes;
    for (const auto& [key, value] : values) writes.push_back({key, value, value.empty()});
    const std::string rwset = grapevine::testing::WriteSet(writes);
    store_.Hold({block, 0, "cc", "own"}, rwset, {privatestore::NamedKeyHashes(rwset), expires_with}, false).value();
    store_.Sync().value();
  }
  void Miss(const Values& values) {
    for (const auto& [key, value] : values) {
      const auto key_hash = crypto::Sha256(key);
      const auto value_hash = crypto::Sha256(value);
      const state::KeyWrite write{.key = key_hash.view(), .value = value_hash.view(), .is_delete = value.empty()};
      store_.IndexEarlierValues({height_, 0, "cc", "own"}, {&write}).value();
    }
    store_.Sync().value();
  }
  void Commit(const Values& values, Fate fate = Fate::kValid, std::uint64_t expires_with = 0) {
    std::vector<state::BlockChanges> block(1);
    block[0].number = height_;
    block[0].codes = std::string(1, fate == Fate::kInvalid ? '\x0b' : '\0');
    for (const auto& [key, value] : fate == Fate::kInvalid ? Values() : values) {
      block[0].updates["cc"].collections["own"].Set(
          crypto::Sha256(key).ToString(),
          {.version = {height_, 0}, .value = value.empty() ? "" : crypto::Sha256(value).ToString(), .metadata = {}});
    }
    state_->store.Write(block, true).value();
    fate == Fate::kMissing ? Miss(values) : Hold(height_, values, expires_with);
    ++height_;
  }
  void Purge(const std::string& key) {
    Commit({{key, ""}});
    store_.Purge({"cc", "own"}, crypto::Sha256(key).view(), height_ - 1, 0).value();
  }
  // Gives the keys from `first` up to `end` a document, or deletes them.
  void Fill(int first, int end, const std::string& owner) {
    for (; first < end; first += 10) {
      Values values;
      for (int i = first; i < first + 10; ++i)
        values[fmt::format("k{:04}", i)] = owner.empty() ? "" : fmt::format(R"({{"owner":"{}"}})", owner);
      Commit(values);
    }
  }

  committer::ValidatedBlocks Freeze() {
    return committer::ValidatedBlocks(ledger::BlockReader(state_disk_, *state_->index, {}), state_, 0)
        .AtOneMoment()
        .value();
  }
  base::Result<privatestore::IndexWork> Step() {
    return store_.UpdateIndexes(Freeze(), &wanted_, readers_->Oldest(height_));
  }
  void Settle() {
    for (bool has_more = true; has_more;) has_more = Step().value().has_more;
  }

  // `text` is a rich query, or the first key of a range.
  Rows Ask(const std::shared_ptr<const committer::StateView>& state, const std::string& text, std::size_t max) {
    Simulation simulation(state, "tx");
    const auto source =
        text.starts_with('{')
            ? RichQueryOf(simulation,
                          {.chaincode = "cc", .collection = "own", .text = text, .bookmark = {}, .indexes = indexes_},
                          max)
                  .value()
            : PrivateRangeOf(*state, state::StateDatabase::kLevelDb, "cc", "own", text, end_, max);
    Rows rows;
    index_.records = parts_ = 0;
    while (rows.size() < max) {
      while (!source->Prepare().value()) ++parts_;
      const auto row = source->Next().value();
      if (!row) break;
      rows.emplace_back(*row);
      if (after_first_row_) std::exchange(after_first_row_, nullptr)();
    }
    return rows;
  }
  Rows ScanWith(const committer::ValidatedBlocks& frozen, const std::string& start,
                const privatestore::ScanLimits& limits) {
    Rows rows;
    const auto add = [&](base::ByteView key, base::ByteView value) {
      rows.push_back(fmt::format("{}={}", key, value));
      return true;
    };
    privatestore::CommittedValues(reader_, frozen).Scan("cc", "own", start, end_, add, limits).value();
    return rows;
  }
  // Expects the same rows with and without indexes, and returns their number. The counts are those with indexes.
  std::size_t AskBothWays(const committer::ValidatedBlocks& frozen, const std::string& text, std::size_t max) {
    const Rows scanned = Ask(std::make_shared<UnindexedHeldState>(frozen, reader_), text, max);
    if (!text.starts_with('{')) {
      EXPECT_EQ(ScanWith(frozen, text, {.max_keys = 0, .max_bytes = 20'000}), ScanWith(frozen, text, {})) << text;
    }
    EXPECT_EQ(Ask(std::make_shared<privatestore::HeldState>(frozen, reader_), text, max), scanned) << text;
    return scanned.size();
  }
  bool HasIndex(const committer::ValidatedBlocks& frozen, std::vector<std::string> columns = {}) const {
    const privatestore::HeldState state(frozen, reader_);
    return state.OpenPrivate("cc", "own", {.columns = std::move(columns), .first = {}, .end = "z"}).value() != nullptr;
  }
  std::size_t Entries(char kind = privatestore::kEntryKind) {
    index_.records = 0;
    index_.Scan(std::string("channel") + '\0' + kind, [](auto, auto) { return true; }).value();
    return index_.records;
  }

  test::ScratchFolder folder_;
  simulation::SimulatedDisk disk_;
  simulation::SimulatedDisk state_disk_;
  std::shared_ptr<committer::OpenState> state_ =
      std::make_shared<committer::OpenState>(state_disk_.OpenIndex("state").value());
  CountedPrivateStore index_;
  privatestore::CommittedStore store_{index_, "channel"};
  std::shared_ptr<privatestore::ReaderHeights> readers_ = std::make_shared<privatestore::ReaderHeights>();
  privatestore::CommittedReader reader_{index_, "channel", readers_};
  std::vector<query::Index> indexes_{query::ParseIndex(R"({"index":{"fields":["owner"]}})").value()};
  std::vector<privatestore::IndexedCollection> wanted_{{{"cc", "own"}, {"owner"}}};
  std::uint64_t height_ = 0;
  std::string end_;
  std::size_t parts_ = 0;
  std::function<void()> after_first_row_;
};

TEST_F(PrivateQueryTest, TenTimesTheKeysAndDeletionsCostNoMoreRecords) {
  std::map<int, std::vector<std::size_t>> records;
  for (const int keys : {60, 600}) {
    Begin(runtime::RocksDbIndex::Open(folder_.path() / std::to_string(keys)).value());
    Fill(0, keys, "ann");
    Settle();
    Fill(0, keys / 3, "");
    Fill(keys / 3, keys - 10, "tom");
    Settle();
    for (const char* text : {"k", R"({"selector":{"owner":"ann"}})", R"({"selector":{},"sort":[{"owner":"desc"}]})"}) {
      EXPECT_EQ(AskBothWays(Freeze(), text, 10), 10U);
      EXPECT_LT(records[keys].emplace_back(index_.records), 30U) << text;
    }
  }
  EXPECT_EQ(records[60], records[600]);
}

TEST_F(PrivateQueryTest, LongSearchesReadEachRecordOnceAndInParts) {
  Fill(0, 2000, "ann");
  EXPECT_EQ(AskBothWays(Freeze(), R"({"selector":{"size":1}})", 10), 0U);
  EXPECT_LT(index_.records, 2300U);
  EXPECT_GT(parts_, 0U);
  Fill(0, 1990, "");
  EXPECT_EQ(AskBothWays(Freeze(), "k", 100), 10U);
  EXPECT_GT(parts_, 0U) << "a range can be cancelled between its parts";
}

TEST_F(PrivateQueryTest, AnOldIndexStandsInUntilOnePassHasBuiltTheNewOnes) {
  Fill(0, 200, "ann");
  Commit({{"large", std::string(300'000, 'x')}});  // The first part ends here.
  Fill(200, 210, "tom");
  Settle();
  wanted_ = {{.collection = {"cc", ""}}};
  Restart();
  Settle();
  EXPECT_TRUE(HasIndex(Freeze(), {"owner"})) << "the next package is not known yet";
  indexes_[0].columns = {"owner", "_id"};
  wanted_ = {{{"cc", "own"}, {"owner", "_id"}}, {{"cc", "own"}, {"_id"}}};
  Step().value();
  Restart();
  EXPECT_FALSE(HasIndex(Freeze(), {"owner", "_id"}));
  EXPECT_EQ(AskBothWays(Freeze(), R"({"selector":{"owner":"tom"}})", 100), 10U);
  EXPECT_LT(index_.records, 50U);
  Step().value();
  EXPECT_TRUE(HasIndex(Freeze(), {"owner", "_id"}) && HasIndex(Freeze(), {"_id"}));
  Settle();
  EXPECT_FALSE(HasIndex(Freeze(), {"owner"}));
}

TEST_F(PrivateQueryTest, AQueryOutlivesTheIndexThatItReads) {
  for (int i = 0; i < 20; ++i) Fill(10 * i, 10 * i + 10, fmt::format("o{}", i % 7));
  const std::vector<std::string> narrow = {"owner"};
  const std::vector<std::string> wide = {"owner", "_id"};
  for (const auto& chosen : {narrow, wide}) {
    for (const auto& successor : {wide, {"size"}}) {
      indexes_[0].columns = chosen;
      wanted_[0].columns = narrow;
      Settle();
      const std::string text = R"({"selector":{},"sort":[{"owner":"desc"}],"skip":3})";
      const Rows rows = Ask(std::make_shared<UnindexedHeldState>(Freeze(), reader_), text, 1000);
      wanted_[0].columns = successor;
      after_first_row_ = [this] { Settle(); };
      EXPECT_EQ(Ask(std::make_shared<privatestore::HeldState>(Freeze(), reader_), text, 1000), rows);
      EXPECT_FALSE(HasIndex(Freeze(), narrow));
    }
  }
}

TEST_F(PrivateQueryTest, AContinuedQueryThatCannotGoOnFailsAsAPrivateOne) {
  Fill(0, 600, "ann");
  Settle();
  const auto state = std::make_shared<privatestore::HeldState>(Freeze(), reader_);
  Simulation simulation(state, "tx");
  StateQueries queries(1000, 1U << 20U);
  const auto finish = [&](base::Result<QueryAnswer> answer) {
    while (answer && !*answer) answer = queries.Continue();
    return answer;
  };
  const RichQuery rich{.chaincode = "cc",
                       .collection = "own",
                       .text = R"({"selector":{"owner":"ann"}})",
                       .bookmark = {},
                       .indexes = indexes_};
  ASSERT_TRUE(finish(queries.Open(PrivateRangeOf(*state, state::StateDatabase::kLevelDb, "cc", "own", "", "z", 1000))));
  ASSERT_TRUE(finish(queries.Open(RichQueryOf(simulation, rich, 1000).value())));
  base::IndexBatch damage;
  damage.Put(std::string(base::kDamageMark), "new");
  ASSERT_TRUE(index_.real->Write(damage, true));
  for (const char* id : {"1", "2"}) {
    auto answer = finish(queries.Next(id));
    while (answer) answer = finish(queries.Next(id));
    EXPECT_EQ(answer.error().cause, base::ErrorCause::kPrivateQuery) << answer.error().message;
  }
}

TEST_F(PrivateQueryTest, EntriesStayAsLongAsAnOlderStateIsRead) {
  Fill(0, 20, "ann");
  const auto older = Freeze();
  std::optional pinned = reader_.PinnedAt(height_);
  Fill(0, 10, "");
  Settle();
  EXPECT_TRUE(HasIndex(older));
  EXPECT_EQ(AskBothWays(older, "k", 100), 20U);
  pinned.reset();
  Settle();
  EXPECT_EQ(Entries(), 2 * 10U);
  EXPECT_EQ(AskBothWays(older, "k", 100), 20U) << "a state that is being rebuilt is scanned";
}

TEST_F(PrivateQueryTest, AnOlderStateKeepsItsRowsAndTheirOrderAcrossPurges) {
  store_.SetRemovedSets(readers_->removed());
  Fill(0, 30, "tom");
  Fill(20, 50, "ann");
  Settle();
  const auto older = Freeze();
  const auto pinned = reader_.PinnedAt(height_);
  const auto state = std::make_shared<privatestore::HeldState>(older, pinned);
  std::map<std::string, Rows> answers;
  for (const char* text :
       {"k0004", R"({"selector":{"owner":"ann"}})", R"({"selector":{},"sort":[{"owner":"desc"}]})"}) {
    answers[text] = Ask(state, text, 100);
  }
  const auto open = state->OpenPrivate("cc", "own", {.columns = {}, .first = {}, .end = {}}).value();
  for (int i = 0; i < 50; i += 3) Purge(fmt::format("k{:04}", i));
  Settle();
  for (const auto& [text, rows] : answers) {
    EXPECT_EQ(Ask(state, text, 100), rows) << text;
    EXPECT_EQ(AskBothWays(older, text, 100), rows.size()) << text;
  }
  int count = 0;
  for (query::Effort effort; open->Next(effort).value();) ++count;
  EXPECT_EQ(count, 50);
  EXPECT_EQ(AskBothWays(Freeze(), "", 100), 33U);
  readers_->removed()->SetOldestReader(height_);
  EXPECT_FALSE(state->ReadPrivate("cc", "own", "k0000").value()) << "the values have left the memory";
}

TEST_F(PrivateQueryTest, AnOlderStateFailsInsteadOfLosingRowsIfTooMuchIsRemoved) {
  store_.SetRemovedSets(readers_->removed());
  Fill(0, 10, "ann");
  const privatestore::HeldState older(Freeze(), reader_.PinnedAt(height_));
  Purge("k0000");
  store_.KeepForReaders({0, 0, "cc", "other"}, std::string(privatestore::RemovedSets::kMaxBytes, 'x'), height_);
  EXPECT_FALSE(older.ScanPrivate("cc", "own", "", "", [](auto, auto) { return true; }));
  EXPECT_TRUE(older.ReadPrivate("cc", "own", "k0001").value());
  EXPECT_EQ(AskBothWays(Freeze(), "", 100), 9U);
}

TEST_F(PrivateQueryTest, AValueOutlivesAChangeOfItsMetadata) {
  Commit({{"key", "value"}});
  Commit({{"key", "other"}}, Fate::kInvalid);
  Commit({{"key", "value"}}, Fate::kMissing);  // The version changes, and no set has the value for it.
  Settle();
  EXPECT_EQ(AskBothWays(Freeze(), "", 10), 1U);
}

TEST_F(PrivateQueryTest, AnEarlierSetAnswersForAMissingOneWithTheSameValue) {
  const std::string value = R"({"owner":"ann"})";
  for (const bool is_pruning_late : {false, true}) {
    Begin(disk_.OpenIndex(fmt::to_string(is_pruning_late)).value());
    Commit({{"deleted", value}, {"replaced", value}}, Fate::kValid, 10);
    Commit({{"invalid", value}}, Fate::kInvalid, 10);
    std::optional pinned = reader_.PinnedAt(is_pruning_late ? height_ : UINT64_MAX);
    Commit({{"deleted", ""}, {"replaced", R"({"owner":"tom"})"}}, Fate::kValid, 10);
    Settle();
    EXPECT_EQ(Entries(), is_pruning_late ? 8U : 2U);
    Commit({{"deleted", value}, {"replaced", value}, {"invalid", value}}, Fate::kMissing);
    pinned.reset();
    Settle();
    for (const char* text : {"", R"({"selector":{"owner":"ann"}})"}) EXPECT_EQ(AskBothWays(Freeze(), text, 10), 3U);
    store_.Expire(10, 100).value();
    EXPECT_EQ(Entries() + Entries(privatestore::kPrunedKind), 0U);
  }
}

TEST_F(PrivateQueryTest, AKeyWithAMissingValueIsOmittedByEachKindOfQuery) {
  Fill(0, 40, "ann");
  Settle();
  const Values late = {{"k0000", R"({"owner":"ann","age":1})"}};
  Commit(late, Fate::kMissing);
  Settle();
  const auto expect_rows = [&](std::size_t rows) {
    for (const char* text :
         {"", R"({"selector":{"owner":"ann"}})", R"({"selector":{"owner":{"$gt":""}},"sort":["owner"]})"})
      EXPECT_EQ(AskBothWays(Freeze(), text, 100), rows) << text;
  };
  expect_rows(39);
  Hold(height_ - 1, late);
  Settle();
  expect_rows(40);
}

TEST_F(PrivateQueryTest, TenTimesTheVersionsOfAKeyWithAMissingSetCostNoMoreRecords) {
  std::map<int, std::size_t> records;
  for (const int versions : {40, 400}) {
    Begin(disk_.OpenIndex(std::to_string(versions)).value());
    for (int i = 0; i < versions; ++i) Commit({{"key", std::to_string(i)}});
    Settle();
    const auto read = [&](const std::string& missing) {
      Commit({{"key", missing}}, Fate::kMissing);
      index_.records = 0;
      auto found = privatestore::HeldState(Freeze(), reader_).ReadPrivate("cc", "own", "key").value().value();
      records[versions] += index_.records;
      return found;
    };
    EXPECT_EQ(read("new").version.block, static_cast<std::uint64_t>(versions - 1));
    EXPECT_EQ(read("0").value, "0");
  }
  EXPECT_EQ(records[40], records[400]);
}

TEST_F(PrivateQueryTest, AStoreOfAnEarlierReleaseIsIndexedDespiteACrashOrAFullDiskAtAnyWrite) {
  base::Random random(1);
  for (const bool crashes : {false, true}) {
    bool has_failed = true;
    for (std::uint64_t write = 1; has_failed; ++write) {
      const std::string name = fmt::format("private-{}-{}", crashes, write);
      SCOPED_TRACE(name);
      Begin(disk_.OpenIndex(name).value());
      index_.is_earlier_release = true;
      Fill(0, 20, "ann");
      Commit({{"large", std::string(300'000, 'x')}});  // The first part ends here.
      Fill(10, 30, "tom");
      index_.is_earlier_release = false;
      EXPECT_FALSE(HasIndex(Freeze()));
      Restart();
      crashes ? disk_.CrashAt(disk_.operations() + write) : disk_.FailAt(disk_.operations() + write);
      auto work = Step();
      while (work && work->has_more) work = Step();
      has_failed = !work;
      disk_.CrashAt(0);
      disk_.FailAt(0);
      if (crashes) {
        disk_.Crash();
        disk_.Restart(simulation::Unsynced::kKept, random);
        index_.real = disk_.OpenIndex(name).value();
      }
      Restart();
      EXPECT_EQ(AskBothWays(Freeze(), "", 100), 31U);
      Settle();
      EXPECT_TRUE(HasIndex(Freeze()) && HasIndex(Freeze(), {"owner"}));
      EXPECT_EQ(Entries(), 31U + 30U);
      EXPECT_TRUE(has_failed || write > 5);
    }
  }
}

TEST_F(PrivateQueryTest, AScanBeyondItsLimitsTakesMorePassesForTheSameRows) {
  Fill(0, 40, "ann");
  Fill(0, 10, "");
  Commit({{"k0020", "invalid"}}, Fate::kInvalid);
  Commit({{"k0021", "missing"}}, Fate::kMissing);
  Commit({{"k0022", std::string(2000, 'x')}, {"a", "before the range"}});
  index_.records = 0;
  const Rows rows = ScanWith(Freeze(), "k", {});
  const std::size_t records = index_.records;
  EXPECT_EQ(rows.size(), 29U);
  for (const std::size_t max_keys : {5U, 100U}) {
    index_.records = 0;
    EXPECT_EQ(ScanWith(Freeze(), "k", {.max_keys = max_keys, .max_bytes = 1000}), rows);
    EXPECT_GT(index_.records, 3 * records);
  }
}

TEST_F(PrivateQueryTest, AScanWithoutAnIndexIsAnnouncedSoThatItCanWaitForItsTurn) {
  Fill(0, 10, "ann");
  const auto state = std::make_shared<UnindexedHeldState>(Freeze(), reader_);
  Simulation simulation(state, "tx");
  const RichQuery rich{
      .chaincode = "cc", .collection = "own", .text = R"({"selector":{}})", .bookmark = {}, .indexes = indexes_};
  for (const bool is_rich : {false, true}) {
    StateQueries queries(100, 100'000);
    index_.records = 0;
    EXPECT_FALSE(queries
                     .Open(is_rich ? RichQueryOf(simulation, rich, 100).value()
                                   : PrivateRangeOf(*state, state::StateDatabase::kLevelDb, "cc", "own", "", "", 100))
                     .value());
    EXPECT_TRUE(queries.IsAboutToScan());
    EXPECT_EQ(index_.records, 0U);
    EXPECT_TRUE(queries.Continue().value());
    EXPECT_FALSE(queries.IsAboutToScan());
  }
}

TEST_F(PrivateQueryTest, PurgedAndExpiredKeysLeaveTheFiles) {
  Begin(runtime::RocksDbIndex::Open(folder_.path()).value());
  const auto is_in_a_file = [&](const std::string& text) {
    return std::ranges::any_of(std::filesystem::directory_iterator(folder_.path()), [&](const auto& file) {
      std::ifstream in(file.path());
      return std::string(std::istreambuf_iterator<char>(in), {}).contains(text);
    });
  };
  const std::string purged = "Zq8-w3Xv_0pLk7Tn";
  const std::string expired = "Hy5+r9Bd=2mCf4Js";
  Commit({{purged, R"({"owner":"ann"})"}, {"kept", "value"}});
  Commit({{expired, R"({"owner":"tom"})"}}, Fate::kValid, 2);
  Settle();
  // An entry that is the first key of a table gets into the manifest.
  const auto flush = [&] { index_.real->Compact("a", "z").value(); };
  base::IndexBatch entries;
  index_
      .Scan("",
            [&](base::ByteView key, base::ByteView value) {
              if (key.contains(purged)) entries.Put(std::string(key), std::string(value));
              return true;
            })
      .value();
  flush();
  index_.Write(entries, false).value();
  flush();
  ASSERT_TRUE(is_in_a_file(purged) && is_in_a_file(expired));
  Purge(purged);
  store_.Expire(2, 100).value();
  EXPECT_EQ(Entries(), 1U);
  const privatestore::StoreChanges changes = store_.TakeChanges();
  EXPECT_EQ(changes.index_garbage.ranges.size(), 4U);
  simulation::World world(1);
  privatestore::Compaction compaction(world.AddHost("peer").environment(), *index_.real, "channel");
  compaction.Add(privatestore::Removal::kOther, {}, changes.index_garbage);
  ASSERT_FALSE(changes.garbage.empty());
  for (const privatestore::BlockRange& blocks : changes.garbage)
    compaction.Add(privatestore::Removal::kOther, {blocks}, {});
  world.scheduler().RunFor(std::chrono::minutes(1));
  index_.real.reset();  // RocksDB's threads have then deleted the replaced files.
  EXPECT_FALSE(is_in_a_file(purged));
  EXPECT_FALSE(is_in_a_file(expired));
}

TEST_F(PrivateQueryTest, AnswersAreThoseOfAScanInRandomHistories) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(3)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    Begin(disk_.OpenIndex(std::to_string(seed)).value());
    const auto key = [&] {
      std::string text(1 + random.Below(3), '\0');
      for (char& letter : text) letter = "\0\1a"[random.Below(3)];
      return text;
    };
    const auto owner = [&] { return std::string(random.Chance(1, 6) ? 520 : 0, 'b') + "abC"[random.Below(3)]; };
    std::map<std::uint64_t, Values> missing;
    int indexed = 0;
    Fill(0, 10, "a");
    for (int step = 0; step < 100 && !HasFailure(); ++step) {
      const auto before = Freeze();
      const auto pinned = reader_.PinnedAt(height_ + random.Below(2));
      Values values;
      while (values.size() < 4)
        values[key()] = random.Chance(1, 4) ? "" : fmt::format(R"({{"owner":"{}","step":{}}})", owner(), step % 2);
      const auto fate = random.Chance(2, 3) ? Fate::kValid : static_cast<Fate>(random.Below(3));
      index_.is_earlier_release = random.Chance(1, 30);
      if (fate == Fate::kMissing) missing[height_] = values;
      Commit(values, fate);
      if (random.Chance(1, 10)) Purge(key());
      if (std::exchange(index_.is_earlier_release, false) || random.Chance(1, 10)) Restart();
      if (random.Chance(1, 8)) {
        for (const auto& [block, late] : std::exchange(missing, {})) Hold(block, late);
      }
      wanted_[0].columns = {random.Chance(1, 20) ? "step" : "owner"};
      Step().value();
      const auto frozen = random.Chance(1, 2) ? before : Freeze();
      indexed += HasIndex(frozen, {"owner"}) ? 1 : 0;
      end_ = random.Chance(1, 2) ? key() : "";
      const std::string sort = random.Chance(1, 2) ? "asc" : "desc";
      for (const std::string& text :
           {key(), fmt::format(R"({{"selector":{{"owner":"{}"}}}})", owner()),
            fmt::format(R"({{"selector":{{"owner":{{"$lte":"{}"}}}},"sort":[{{"owner":"{}"}}]}})", owner(), sort)}) {
        AskBothWays(frozen, text, 1 + random.Below(40));
      }
    }
    EXPECT_GT(indexed, 10);
    for (const auto& [block, late] : missing) Hold(block, late);
    wanted_[0].columns = {"owner"};
    Settle();
    end_.clear();
    const std::size_t keys = AskBothWays(Freeze(), "", 1000);
    EXPECT_EQ(Entries(), 2 * keys);
  }
}

}  // namespace
}  // namespace grapevine::endorsement::testing
