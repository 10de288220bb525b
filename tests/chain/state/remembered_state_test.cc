#include "state/remembered_state.h"

#include <gtest/gtest.h>

#include <string>

#include "state/memory_state.h"

namespace grapevine::state {
namespace {

// A state in which key "k" has this value.
MemoryState StateWith(const std::string& value) {
  BlockChanges changes;
  changes.updates["cc"].keys.Set("k", {{1, 0}, value, {}});
  MemoryState state;
  state.Apply(changes);
  return state;
}

TEST(RememberedState, KeepsWhatWasReadUntilTheStateChanges) {
  MemoryState committed = StateWith("old");
  RememberedState remembered(committed);
  EXPECT_EQ(remembered.Get("cc", "k").value()->value, "old");
  EXPECT_FALSE(remembered.Get("cc", "other")->has_value());
  EXPECT_FALSE(remembered.Get("c", "ck")->has_value());

  committed = StateWith("new");
  EXPECT_EQ(remembered.Get("cc", "k").value()->value, "old");
  remembered.Forget();
  EXPECT_EQ(remembered.Get("cc", "k").value()->value, "new");
}

TEST(RememberedState, FindsTheFirstMetadataOfANamespaceOnceTheStateHasChanged) {
  MemoryState committed = StateWith("old");
  RememberedState remembered(committed);
  MemoryState pending(remembered);
  EXPECT_FALSE(pending.MayHaveMetadata("cc").value());

  BlockChanges changes;
  changes.updates["cc"].keys.Set("k", {{2, 0}, "new", "policy"});
  pending.Apply(changes);
  EXPECT_EQ(pending.MetadataOf("cc", "k").value(), "policy");
  committed.Apply(changes);
  remembered.Forget();
  EXPECT_EQ(MemoryState(remembered).MetadataOf("cc", "k").value(), "policy");
}

}  // namespace
}  // namespace grapevine::state
