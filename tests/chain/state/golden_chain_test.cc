// The recorded chains come out as Fabric's peers validated them: codes, commit hashes and the final state.
#include "state/golden_chain.h"

#include <gtest/gtest.h>

#include "state/block_step.h"
#include "state/memory_state.h"

namespace grapevine::state::testing {
namespace {

class GoldenStates : public ::testing::TestWithParam<const char*> {};

TEST_P(GoldenStates, ComeOutTheSame) {
  const GoldenChain chain(GetParam());
  MemoryState state;
  std::string commit_hash;
  for (const GoldenBlock& block : chain.blocks()) {
    SCOPED_TRACE("block " + std::to_string(block.view.header.number));
    const auto changes = ApplyBlock(block.Checked(commit_hash), state, chain.database(), BlockToLiveOf(state));
    ASSERT_TRUE(changes) << changes.error().message;
    EXPECT_EQ(base::ToHex(changes->codes), base::ToHex(block.codes));
    ASSERT_EQ(base::ToHex(changes->commit_hash), base::ToHex(block.commit_hash));
    commit_hash = changes->commit_hash;
    state.Apply(*changes);
  }
  chain.ExpectFinalState(state);
  std::set<std::string> namespaces;
  for (const auto& [name, keys] : state.namespaces()) {
    if (!std::ranges::all_of(keys.All(), &ChangedKey::is_deletion)) namespaces.insert(name);
  }
  EXPECT_EQ(namespaces, chain.FinalNamespaces());
}

INSTANTIATE_TEST_SUITE_P(All, GoldenStates,
                         ::testing::Values("policies", "state", "malformed", "legacy", "random", "couch", "large"),
                         [](const auto& chain) { return std::string(chain.param); });

}  // namespace
}  // namespace grapevine::state::testing
