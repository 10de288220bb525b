// How a simulation counts its read-write set. Fabric 3.1.6 counts the same sizes.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "endorsement/given_state.h"
#include "endorsement/simulation.h"
#include "endorsement/state_queries.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement::testing {
namespace {

class SetSizeTest : public ::testing::Test {
 protected:
  using Steps = std::function<void(Simulation&)>;

  // The steps ignore every error, as a chaincode may.
  std::string Outcome(std::int64_t limit, const Steps& steps) const {
    Simulation simulation(state_, "tx", limit);
    steps(simulation);
    const auto results = simulation.Finish();
    return results ? "ok" : results.error().message;
  }
  void ExpectSize(std::int64_t size, const Steps& steps) const {
    SCOPED_TRACE(size);
    EXPECT_EQ(Outcome(size, steps), "ok");
    EXPECT_THAT(Outcome(size - 1, steps),
                ::testing::HasSubstr(fmt::format(
                    "size {} exceeds the maximum allowed size {} of ledger.state.maxRWSetSize", size, size - 1)));
  }
  // Returns steps that read a range over so many keys of four letters.
  Steps RangeOver(std::uint64_t keys) {
    state_->values.clear();
    for (std::uint64_t i = 0; i < keys; ++i) state_->values[fmt::format("k{:03}", i)] = {{1, i}, "value", ""};
    return [](Simulation& simulation) {
      const auto rows = RangeOf(simulation, state::StateDatabase::kLevelDb, "cc", "a", "zz");
      while (rows->Next().value_or(std::nullopt)) {
      }
    };
  }

  std::shared_ptr<GivenState> state_ = std::make_shared<GivenState>();
};

TEST_F(SetSizeTest, EachKindOfEntryCountsAsInFabric) {
  ExpectSize(387, [](Simulation& s) { (void)s.Get("cc", "key"); });
  ExpectSize(520, [](Simulation& s) { (void)s.Put("cc", "key", "value"); });
  ExpectSize(515, [](Simulation& s) { (void)s.Put("cc", "key", ""); });
  ExpectSize(652, [](Simulation& s) { (void)s.PutMetadata("cc", "key", "name", "value"); });
  ExpectSize(419, [](Simulation& s) { (void)s.GetPrivate("cc", "own", "key"); });
  ExpectSize(419, [](Simulation& s) { (void)s.GetPrivateHash("cc", "own", "key"); });
  ExpectSize(587, [](Simulation& s) { (void)s.PutPrivate("cc", "own", "key", "value"); });
  ExpectSize(550, [](Simulation& s) { (void)s.PurgePrivate("cc", "own", "key"); });
  ExpectSize(687, [](Simulation& s) { (void)s.PutPrivateMetadata("cc", "own", "key", "name", "value"); });
}

TEST_F(SetSizeTest, AKeyCountsOnceInEachNamespace) {
  ExpectSize(387 + 2 * 520, [](Simulation& s) {
    for (int i = 0; i < 3; ++i) {
      (void)s.Get("cc", "key");
      (void)s.Put("cc", "key", std::string(i == 0 ? 100 : 5, 'x'));
    }
    (void)s.Put("other", "key", "value");
  });
}

TEST_F(SetSizeTest, AWriteCountsTheMetadataThatItsKeyHas) {
  const std::string entry = wire::FieldWriter().Bytes(1, "name").Bytes(2, "value").Take();
  state_->values["key"] = {{1, 0}, "old", wire::FieldWriter().Bytes(2, entry).Take()};
  ExpectSize(657, [](Simulation& s) { (void)s.Put("cc", "key", "value"); });
}

TEST_F(SetSizeTest, RowsCountUntilTheyAreSummarised) {
  ExpectSize(515, RangeOver(0));
  ExpectSize(515 + 50 * 132, RangeOver(50));
  const Steps range = RangeOver(120);
  ExpectSize(515 + 51 * 132, range);
  // The last 18 rows count during the write, and a summary of three hashes replaces them at the end.
  ExpectSize(515 + 18 * 132 + 10'513, [&](Simulation& s) {
    range(s);
    (void)s.Put("cc", "k", std::string(10'000, 'x'));
  });
  const Steps whole_groups = RangeOver(102);
  ExpectSize(515 + 72 + 10'513, [&](Simulation& s) {
    whole_groups(s);
    (void)s.Put("cc", "k", std::string(10'000, 'x'));
  });
}

TEST_F(SetSizeTest, NothingIsRecordedOnceTheLimitIsExceeded) {
  const Steps steps = [](Simulation& s) {
    const bool fits = s.Put("cc", "key", std::string(1000, 'x')).has_value();
    EXPECT_EQ(s.Put("cc", "key", "value").has_value(), fits);
    EXPECT_EQ(s.Get("cc", "key").has_value(), fits);
    EXPECT_EQ(RangeOf(s, state::StateDatabase::kLevelDb, "cc", "", "")->Next().has_value(), fits);
  };
  EXPECT_THAT(Outcome(1000, steps), ::testing::HasSubstr("size 1515 exceeds"));
  for (const std::int64_t no_limit : {0, -1}) EXPECT_EQ(Outcome(no_limit, steps), "ok");
}

}  // namespace
}  // namespace grapevine::endorsement::testing
