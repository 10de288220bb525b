// How far ranges are read ahead, and which answers need no worker.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>
#include <string>
#include <vector>

#include "endorsement/given_state.h"
#include "endorsement/refused_query.h"
#include "endorsement/state_queries.h"
#include "ledger/varint.h"
#include "state/read_write_set.h"

namespace grapevine::endorsement::testing {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Le;

// Reads as a chaincode does, and returns the number of rows and the refusal that has ended them.
std::string ReadToItsEnd(StateQueries& queries, std::unique_ptr<RowSource> rows) {
  int count = 0;
  auto answer = queries.Open(std::move(rows));
  while (answer) {
    protos::QueryResponse response;
    EXPECT_TRUE(response.ParseFromString(answer->value_or("")));
    count += response.results_size();
    if (*answer && !response.has_more()) return fmt::format("{} rows", count);
    answer = *answer ? queries.Next(response.id()) : queries.Continue();
  }
  const QueryRefusal refusal = RefusalOf(answer.error());
  if (refusal == QueryRefusal::kNone) return answer.error().message;
  return fmt::format("{} rows, {}", count, refusal == QueryRefusal::kOverLimit ? "over the limit" : "short");
}

class RangeQueryTest : public ::testing::Test {
 protected:
  static std::string KeyAt(std::size_t number) { return fmt::format("k{:05}", number); }

  void Fill(std::size_t keys, std::size_t value_bytes = 10) {
    state_->values.clear();
    for (std::size_t i = 0; i < keys; ++i) {
      state_->values[KeyAt(i)] = {.version = {1, i}, .value = std::string(value_bytes, 'v'), .metadata = ""};
    }
  }

  // Takes so many answers, or all. Returns for each one whether it was said to need no disk.
  std::vector<bool> Ask(std::size_t answers) {
    keys_.clear();
    state_->scans.clear();
    std::vector<bool> in_memory = {false};
    auto answer = queries_.Open(RangeOf(simulation_, state::StateDatabase::kLevelDb, "cc", "", ""));
    for (;;) {
      EXPECT_TRUE(!in_memory.back() || answer.value()) << "an answer from memory has no parts";
      while (!answer.value()) answer = queries_.Continue();
      protos::QueryResponse response;
      EXPECT_TRUE(response.ParseFromString(answer.value().value()));
      for (const auto& row : response.results()) keys_.emplace_back(ledger::BytesField(row.content(), 2));
      if (!response.has_more() || in_memory.size() == answers) return in_memory;
      in_memory.push_back(queries_.HasNextInMemory(response.id()));
      const std::size_t scans = state_->scans.size();
      answer = queries_.Next(response.id());
      EXPECT_TRUE(!in_memory.back() || state_->scans.size() == scans) << "answer " << in_memory.size();
    }
  }

  void ExpectKeys(std::size_t count) const {
    ASSERT_EQ(keys_.size(), count);
    for (std::size_t i = 0; i < count; ++i) ASSERT_EQ(keys_[i], KeyAt(i));
  }

  static constexpr std::size_t kAll = 0;
  std::shared_ptr<GivenState> state_ = std::make_shared<GivenState>();
  Simulation simulation_{state_, "tx"};
  StateQueries queries_{100'000, std::size_t{100} << 20};
  std::vector<std::string> keys_;
};

TEST_F(RangeQueryTest, IsReadFurtherAheadTheLongerTheChaincodeReads) {
  simulation_.IgnoreReads();
  Fill(2000);
  Ask(1);
  EXPECT_THAT(state_->scans, ElementsAre(101));
  EXPECT_THAT(Ask(8), ElementsAre(false, false, true, false, true, true, true, false));
  EXPECT_THAT(state_->scans, ElementsAre(101, 200, 400, 400));
  ExpectKeys(800);
  EXPECT_FALSE(queries_.HasNextInMemory("no such query"));
}

TEST_F(RangeQueryTest, ALargeAnswerGrowsInParts) {
  Fill(10, 600'000);
  EXPECT_FALSE(queries_.Open(RangeOf(simulation_, state::StateDatabase::kLevelDb, "cc", "", "")).value());
  EXPECT_EQ(queries_.UnfinishedBytes() / 600'000, 2U);
  EXPECT_FALSE(queries_.Continue().value());
  EXPECT_EQ(queries_.UnfinishedBytes() / 600'000, 4U);
  Ask(kAll);
  ExpectKeys(10);
}

TEST_F(RangeQueryTest, FailsOnlyTheRequestForRowsBehindTheLimit) {
  for (const std::size_t limit : {5U, 100U, 101U, 200U, 250U}) {
    for (const std::size_t keys : {limit - 1, limit, limit + 1, 3 * limit}) {
      SCOPED_TRACE(fmt::format("{} keys, limit {}", keys, limit));
      Fill(keys);
      state_->private_values.clear();
      for (const auto& [key, stored] : state_->values) state_->private_values[key] = stored.value;
      StateQueries limited(limit, std::size_t{1} << 20);
      const std::string expected =
          keys > limit ? fmt::format("{} rows, over the limit", limit) : fmt::format("{} rows", keys);
      EXPECT_EQ(ReadToItsEnd(limited, RangeOf(simulation_, state::StateDatabase::kLevelDb, "cc", "", "")), expected);
      EXPECT_EQ(ReadToItsEnd(limited, PrivateRangeOf(*state_, state::StateDatabase::kLevelDb, "cc", "own", "", "",
                                                     limited.RowsNeeded())),
                expected);
    }
  }
}

TEST_F(RangeQueryTest, APageFailsOnlyIfTheLimitWouldEndIt) {
  Fill(9);
  StateQueries limited(5, std::size_t{1} << 20);
  const auto page = [&](std::size_t first, std::int32_t size) {
    const auto answer =
        limited.OpenPage(RangeOf(simulation_, state::StateDatabase::kLevelDb, "cc", KeyAt(first), "", size), size);
    return answer ? QueryRefusal::kNone : RefusalOf(answer.error());
  };
  EXPECT_EQ(page(0, 5), QueryRefusal::kNone);
  EXPECT_EQ(page(4, 1000), QueryRefusal::kNone);
  EXPECT_EQ(page(3, 6), QueryRefusal::kOverLimit);
  EXPECT_EQ(page(3, 0), QueryRefusal::kOverLimit);
}

TEST_F(RangeQueryTest, GivesEachRowOnceWhereverTheRangeEnds) {
  simulation_.IgnoreReads();
  for (const std::size_t keys : {0U, 1U, 100U, 101U, 102U, 200U, 201U, 300U, 301U, 302U, 700U, 701U, 702U}) {
    for (const std::size_t value_bytes : {10U, 2000U}) {
      SCOPED_TRACE(fmt::format("{} keys of {} bytes", keys, value_bytes));
      Fill(keys, value_bytes);
      Ask(kAll);
      ExpectKeys(keys);
      EXPECT_EQ(std::reduce(state_->scans.begin(), state_->scans.end()), keys);
    }
  }
}

TEST_F(RangeQueryTest, LargeValuesAreReadOnlyOneAnswerAhead) {
  Fill(500, 10'000);
  Ask(kAll);
  ExpectKeys(500);
  EXPECT_THAT(state_->scans, Each(Le(101U)));
}

// All endorsers sign how far the range was read, so rows that were only read ahead must not count.
TEST_F(RangeQueryTest, RecordsOnlyTheRowsOfItsAnswersAndTheNextOne) {
  Fill(2000);
  EXPECT_THAT(Ask(5), Each(false));
  const auto results = simulation_.Finish();
  const auto sets = state::ParseReadWriteSet(results.value().results);
  const auto& range = sets.value().namespaces.at(0).range_queries.at(0);
  EXPECT_EQ(range.end_key, KeyAt(500));
  EXPECT_FALSE(range.exhausted);
}

// Its key has a version in each block from `first` to 1000.
struct LongHistoryState final : committer::testing::EmptyState {
  base::Result<std::vector<state::Version>> VersionsOf(base::ByteView, base::ByteView, std::size_t max) const override {
    std::vector<state::Version> versions;
    for (std::uint64_t block = 1000; block > 0 && block >= first && versions.size() < max; --block)
      versions.push_back({block, 0});
    listed += versions.size();
    return versions;
  }
  base::Result<std::vector<validation::KeyChange>> ReadChanges(
      base::ByteView, base::ByteView, std::span<const state::Version> versions) const override {
    std::vector<validation::KeyChange> changes;
    for (const state::Version& version : versions)
      changes.emplace_back().transaction_id = std::to_string(version.block);
    return changes;
  }

  std::uint64_t first_block() const override { return first; }
  void Define(const std::string& name_space, const std::string& key, std::uint64_t block) {
    state::BlockChanges changes;
    changes.updates[name_space].keys.Set(key, {{block, 0}, "definition", {}});
    memory.Apply(changes);
  }

  std::uint64_t first = 0;
  mutable std::size_t listed = 0;
};

TEST(HistoryQuery, ListsVersionsInProportionToItsRows) {
  const LongHistoryState state;
  const auto rows = HistoryOf(state, "cc", "key", 100'000, /*accepts_short=*/false);
  for (std::size_t row = 0; row < 1000; ++row) {
    ASSERT_EQ(ledger::BytesField(rows->Next().value().value(), 1), std::to_string(1000 - row));
    ASSERT_LE(state.listed, 101 + 4 * row);
  }
  EXPECT_FALSE(rows->Next().value());
}

std::string ReadWholeHistory(const LongHistoryState& state, std::size_t limit = 5000, bool accepts_short = false) {
  StateQueries queries(limit, std::size_t{1} << 20);
  return ReadToItsEnd(queries, HistoryOf(state, "cc", "key", queries.RowsNeeded(), accepts_short));
}

TEST(HistoryQuery, FailsBehindTheLimit) {
  EXPECT_EQ(ReadWholeHistory({}, 1000), "1000 rows");
  EXPECT_EQ(ReadWholeHistory({}, 999), "999 rows, over the limit");
}

TEST(HistoryQuery, FailsAtASnapshotAfterTheRowsThatThePeerHas) {
  LongHistoryState state;
  state.Define("_lifecycle", "namespaces/metadata/cc", 7);
  for (const std::size_t rows : {0U, 1U, 100U, 101U, 250U}) {
    state.first = 1001 - rows;
    EXPECT_EQ(ReadWholeHistory(state), fmt::format("{} rows, short", rows));
    EXPECT_EQ(ReadWholeHistory(state, 5000, /*accepts_short=*/true), fmt::format("{} rows", rows));
  }
  EXPECT_EQ(ReadWholeHistory(state, 250), "250 rows, short");
}

TEST(HistoryQuery, IsWholeIfTheChaincodeWasFirstDefinedAfterTheSnapshot) {
  LongHistoryState state;
  state.first = 991;
  state.Define("_lifecycle", "namespaces/metadata/cc", 990);
  EXPECT_EQ(ReadWholeHistory(state), "10 rows, short");
  state.Define("_lifecycle", "namespaces/metadata/cc", 991);
  EXPECT_EQ(ReadWholeHistory(state), "10 rows");
  state.Define("lscc", "cc", 7);
  EXPECT_EQ(ReadWholeHistory(state), "10 rows, short");
}

}  // namespace
}  // namespace grapevine::endorsement::testing
