// KeyChanges holds what a map would.
#include "state/key_changes.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "base/random.h"

namespace grapevine::state {
namespace {

using ChangeModel = std::map<std::string, StoredValue>;

void ExpectSameChanges(const KeyChanges& changes, const ChangeModel& model, const std::string& start) {
  auto expected = model.lower_bound(start);
  for (const ChangedKey& change : changes.From(start)) {
    ASSERT_NE(expected, model.end());
    EXPECT_EQ(change.key, expected->first);
    EXPECT_EQ(change.Stored(), (expected++)->second);
  }
  EXPECT_EQ(expected, model.end());
  const auto found = changes.Find(start);
  ASSERT_EQ(found.has_value(), model.contains(start));
  EXPECT_TRUE(!found || found->Stored() == model.at(start));
}

TEST(KeyChangesTest, SetsAndMergesInAnyOrderGiveTheLastValueOfEachKey) {
  base::Random random(1);
  // The sizes lie on both sides of the longest one that takes one byte.
  const auto text = [&] { return std::string(random.Below(5) * 64, static_cast<char>(random.Below(16) * 17)); };
  for (int round = 0; round < 20; ++round) {
    KeyChanges changes;
    ChangeModel model;
    for (int merge = 0; merge < 10; ++merge) {
      KeyChanges later;
      for (std::uint64_t left = random.Below(12); left > 0; --left) {
        const std::string key = text();
        model[key] = {{UINT64_MAX >> random.Below(64), random.Below(300)}, text(), text()};
        later.Set(key, model[key]);
      }
      changes.Merge(std::move(later));
      ExpectSameChanges(changes, model, text());
    }
    const KeyChanges copy = changes;
    changes = {};
    ExpectSameChanges(copy, model, "");
  }
}

}  // namespace
}  // namespace grapevine::state
