#include "runtime/platform/leveldb_index.h"

#include <gtest/gtest.h>

#include <filesystem>

namespace grapevine::runtime {
namespace {

std::string ReadAll(const base::KeyValueIndex& index) {
  std::string all;
  EXPECT_TRUE(index.Scan("", [&](base::ByteView key, base::ByteView value) {
    all += std::string(key) + "=" + std::string(value) + " ";
    return true;
  }));
  return all;
}

TEST(LevelDbIndex, SnapshotsStayAsTheyWere) {
  const std::filesystem::path folder = std::filesystem::path(::testing::TempDir()) / "leveldb_index_test";
  std::filesystem::remove_all(folder);
  {
    const auto index = LevelDbIndex::Open(folder).value();
    base::IndexBatch first;
    first.Put("a", "1");
    first.Put("b", "1");
    ASSERT_TRUE(index->Write(first, true));
    const auto snapshot = index->TakeSnapshot().value();
    base::IndexBatch second;
    second.Put("a", "2");
    second.Delete("b");
    second.Put("c", "2");
    ASSERT_TRUE(index->Write(second, true));
    EXPECT_EQ(ReadAll(*snapshot), "a=1 b=1 ");
    EXPECT_EQ(snapshot->Get("b").value(), "1");
    EXPECT_EQ(ReadAll(*index), "a=2 c=2 ");
    EXPECT_FALSE(snapshot->Write(first, true));
  }
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace grapevine::runtime
