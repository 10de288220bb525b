// Private data of a collection lives for the blocks that its definition says, on every peer.
#include <gtest/gtest.h>

#include "state/block_step.h"
#include "state/memory_state.h"

namespace grapevine::state {
namespace {

class Expiry : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kBlocksToLive = 3;

  // The next block with one transaction that does this to p.
  std::uint8_t Next(const std::function<void(CollectionSet&)>& act) {
    ReadWriteSet set;
    set.namespaces.emplace_back().name = "cc";
    CollectionSet& collection = set.namespaces[0].collections.emplace_back();
    collection.name = "coll";
    act(collection);
    const CheckedBlock block{next_++, "hash", {{.code = kValid, .results = &set, .configuration = {}}}, "before"};
    const auto changes = ApplyBlock(block, state_, StateDatabase::kLevelDb, [](base::ByteView, base::ByteView) {
      return base::Result<std::uint64_t>(kBlocksToLive);
    });
    EXPECT_TRUE(changes);
    state_.Apply(*changes);
    return static_cast<std::uint8_t>(changes->codes[0]);
  }
  void SkipTo(std::uint64_t block) {
    while (next_ < block) Next([](CollectionSet&) {});
  }
  std::uint8_t ReadFrom(std::uint64_t block) {
    return Next([&](CollectionSet& set) { set.reads.push_back({"p", Version{block, 0}}); });
  }
  void Write() {
    Next([](CollectionSet& set) { set.writes.push_back({.key = "p", .value = "hash"}); });
  }
  bool Exists() const { return state_.Get(HashedNamespace("cc", "coll"), "p")->has_value(); }

 private:
  MemoryState state_;
  std::uint64_t next_ = 2;
};

TEST_F(Expiry, TheLastBlockStillSeesIt) {
  Write();
  SkipTo(6);
  EXPECT_EQ(ReadFrom(2), kValid);
  EXPECT_FALSE(Exists());
  EXPECT_EQ(ReadFrom(2), kMvccReadConflict);
}

TEST_F(Expiry, AWriteInTheLastBlockRenewsIt) {
  Write();
  SkipTo(6);
  Write();
  SkipTo(10);
  EXPECT_TRUE(Exists());
  SkipTo(11);
  EXPECT_FALSE(Exists());
}

TEST_F(Expiry, SoDoesAWriteOfMetadata) {
  Write();
  SkipTo(4);
  Next([](CollectionSet& set) { set.metadata_writes.push_back({"p", {{"n", "v", {}}}}); });
  SkipTo(8);
  EXPECT_TRUE(Exists());
  SkipTo(9);
  EXPECT_FALSE(Exists());
}

}  // namespace
}  // namespace grapevine::state
