#include "database/leveldb_index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "support/scratch_folder.h"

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

// Opening a database turns its log into a table, which is written through a buffer.
TEST(LevelDbIndex, TablesAreWhole) {
  const test::ScratchFolder scratch;
  const std::filesystem::path folder = scratch.path() / "leveldb_index_tables_test";
  std::filesystem::remove_all(folder);
  base::IndexBatch batch;
  std::string expected;
  for (int key = 100'000; key < 130'000; ++key) {
    const std::string value = std::to_string(key * 7919);
    batch.Put(std::to_string(key), value);
    expected += std::to_string(key) + "=" + value + " ";
  }
  ASSERT_TRUE(LevelDbIndex::Open(folder).value()->Write(batch, true));
  for (int opening = 0; opening < 2; ++opening) {
    EXPECT_TRUE(ReadAll(*LevelDbIndex::Open(folder, LevelDbIndex::Damage::kReport).value()) == expected);
  }
  EXPECT_TRUE(std::ranges::any_of(std::filesystem::directory_iterator(folder),
                                  [](const auto& file) { return file.path().extension() == ".ldb"; }));
  std::filesystem::remove_all(folder);
}

TEST(LevelDbIndex, SnapshotsStayAsTheyWere) {
  const test::ScratchFolder scratch;
  const std::filesystem::path folder = scratch.path() / "leveldb_index_test";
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
