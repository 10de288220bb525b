// Parses the JSON files in which a snapshot describes itself.
#include "committer/snapshot_info.h"

#include <gtest/gtest.h>

namespace grapevine::committer {
namespace {

TEST(SnapshotInfoTest, DeepNestingIsRefusedWithoutOverflowingTheStack) {
  const SnapshotInfo info;
  ASSERT_TRUE(ParseSnapshotInfo(SignableText(info), AdditionalText(info)));
  const std::string nested = R"({"x":)" + std::string(200'000, '[') + std::string(200'000, ']') + R"(,"y":1})";
  EXPECT_FALSE(ParseSnapshotInfo(nested, nested));
}

}  // namespace
}  // namespace grapevine::committer
