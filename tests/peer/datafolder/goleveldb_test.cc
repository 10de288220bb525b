// Databases that Grapevine and Fabric open in turns, with the real goleveldb (tests/oracles/README.md).
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <leveldb/env.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "crypto/hash.h"
#include "database/leveldb_index.h"
#include "database/storage_memory.h"
#include "datafolder/takeover/mirror_batch.h"
#include "datafolder/takeover/shared_folder.h"
#include "os/posix_files.h"
#include "support/paths.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;

class GoLevelDbTest : public ::testing::Test {
 protected:
  using Content = std::map<std::string, std::string>;  // It has keys and hashes as the oracle prints them.

  ~GoLevelDbTest() override { StorageMemory::Set(memory_); }

  void SetUp() override {
    static const int kStatus =
        std::system(fmt::format("cd '{}' && GO111MODULE=on GOFLAGS= CGO_ENABLED=0 go build -buildvcs=false -o '{}'",
                                (testing::SourceFolder() / "tests/oracles/goleveldb").string(), oracle_)
                        .c_str());
    constexpr int kNoSuchCommand = 127;
    if (WEXITSTATUS(kStatus) == kNoSuchCommand) GTEST_SKIP() << "Go is not installed";
    ASSERT_EQ(kStatus, 0);
    Open(scratch_.path() / "first");  // The shared cache keeps the size with which it is made.
    StorageMemory::Set(std::size_t{1} << 20);
  }

  static std::unique_ptr<LevelDbIndex> Open(const fs::path& folder) {
    return LevelDbIndex::Open(folder, LevelDbIndex::Damage::kAsFabric).value();
  }

  static Content ContentOf(const LevelDbIndex& index) {
    Content content;
    EXPECT_TRUE(index.Scan("", [&](base::ByteView key, base::ByteView value) {
      return content.emplace("x" + base::ToHex(key), base::ToHex(crypto::Sha256(value).view())).second;
    }));
    return content;
  }

  // Returns what goleveldb finds after it has written so many batches.
  Content FabricTurn(const fs::path& folder, int batches = 0) const {
    const std::string output = scratch_.path() / "output";
    EXPECT_EQ(std::system(fmt::format("'{}' '{}' {} >'{}'", oracle_, folder.string(), batches, output).c_str()), 0);
    Content content;
    std::ifstream lines(output);
    for (std::string key, hash; lines >> key >> hash;) content[key] = hash;
    return content;
  }

  // Long keys make records of the manifest that span its blocks.
  void WriteBatches(LevelDbIndex& index, int batches) {
    for (int i = 0; i < batches; ++i) {
      const auto key = [&] { return std::to_string(random_.Below(1000)); };
      base::IndexBatch batch;
      batch.Put(key(), std::to_string(++written_));
      batch.Put(key() + std::string(random_.Below(20'000), 'k'), std::string(10'000, 'v'));
      batch.Delete(key());
      ASSERT_TRUE(index.Write(batch, false));
    }
  }

  // Copies the files as a kill between two jobs of LevelDB's background thread leaves them.
  fs::path CopyAsKilled() const {
    fs::path copy = scratch_.path() / "killed";
    fs::remove_all(copy);
    using Job = std::packaged_task<void()>;
    auto job = std::make_unique<Job>([from = folder_, copy] { fs::copy(from, copy); });
    auto copied = job->get_future();
    leveldb::Env::Default()->Schedule([](void* own) { (*std::unique_ptr<Job>(static_cast<Job*>(own)))(); },
                                      job.release());
    copied.get();
    return copy;
  }

  const std::size_t memory_ = StorageMemory::total_bytes();
  const std::string oracle_ = testing::BuildFolder() / "tests/oracles/bin/goleveldb_oracle";
  const test::ScratchFolder scratch_;
  const fs::path folder_ = scratch_.path() / "database";
  base::Random random_{1};
  int written_ = 0;
};

TEST_F(GoLevelDbTest, FabricFindsEveryBatchAfterAKill) {
  const auto index = Open(folder_);
  for (int round = 0; round < 8; ++round) {
    WriteBatches(*index, 19);
    const Content written = ContentOf(*index);
    ASSERT_TRUE(FabricTurn(CopyAsKilled()) == written) << round;
    ASSERT_TRUE(ContentOf(*Open(CopyAsKilled())) == written) << round;
  }
}

TEST_F(GoLevelDbTest, BothWriteMoreThanTheirBuffersHoldInTurns) {
  for (int turn = 0; turn < 2; ++turn) {
    Content written = FabricTurn(folder_, 200 + turn);
    ASSERT_GT(written.size(), 100U);
    auto index = Open(folder_);
    ASSERT_TRUE(ContentOf(*index) == written) << turn;
    ASSERT_TRUE(index->Erase("3!", "4!"));
    WriteBatches(*index, 70);
    written = ContentOf(*index);
    index.reset();
    ASSERT_TRUE(FabricTurn(folder_) == written) << turn;
  }
}

TEST_F(GoLevelDbTest, AManifestOfAKilledStartOfFabricDoesNotComeBack) {
  FabricTurn(folder_);
  std::string manifest;
  std::ifstream(folder_ / "CURRENT") >> manifest;
  fs::copy(folder_ / manifest, folder_ / "MANIFEST-000005");
  std::ofstream(folder_ / "CURRENT.5") << "MANIFEST-000005\n";
  auto index = Open(folder_);
  WriteBatches(*index, 50);
  const Content written = ContentOf(*index);
  index.reset();
  EXPECT_TRUE(FabricTurn(folder_) == written);
}

TEST_F(GoLevelDbTest, EveryOpeningHasANewName) {
  std::set<std::string> names{""};
  for (const bool is_fabric : {false, false, true, true, false, true}) {
    if (is_fabric) FabricTurn(folder_);
    if (!is_fabric) Open(folder_);
    EXPECT_TRUE(names.insert(datafolder::LastOpeningOf(folder_)).second);
  }
}

TEST_F(GoLevelDbTest, FabricOpensEveryDatabaseThatATakeOverMakes) {
  PosixFileSystem files;
  fs::copy(testing::TestData() / "fabric-folder", folder_, fs::copy_options::recursive);
  ASSERT_TRUE(datafolder::SharedFolder::TakeOver(files, folder_, "Org1MSP", {}));
  fs::remove_all(folder_ / "ledgersData");
  ASSERT_TRUE(datafolder::SharedFolder::TakeOver(files, folder_, "Org1MSP", {}));
  for (const std::string name : {"ledgersData/fileLock", "ledgersData/ledgerProvider", "ledgersData/pvtdataStore",
                                 "transientstore", "grapevine-node/ledgersData/chains/index"}) {
    const test::ScratchFolder copy;
    fs::copy(folder_ / name, copy.path());
    const Content written = ContentOf(*Open(copy.path()));
    EXPECT_EQ(written.empty(), name.ends_with("fileLock")) << name;
    EXPECT_EQ(FabricTurn(folder_ / name), written) << name;
  }
}

}  // namespace
}  // namespace grapevine::runtime
