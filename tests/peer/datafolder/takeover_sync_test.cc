// A take-over syncs every file before a rename records progress, so that a power cut loses nothing that was recorded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "datafolder/takeover/channel_copy.h"
#include "ledger/block_files.h"
#include "os/posix_files.h"
#include "support/paths.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

// Uses the real files, and fails the test if one is renamed while any has unsynced data.
class SyncCheckingFiles final : public base::FileSystem {
 public:
  using Opened = base::Result<std::unique_ptr<base::File>>;

  Opened OpenForAppend(const std::string& path) override {
    Opened file = real_.OpenForAppend(path);
    if (!file) return file;
    return std::make_unique<File>(std::move(*file), path, unsynced);
  }
  base::Result<void> Rename(const std::string& from, const std::string& to) override {
    EXPECT_THAT(unsynced, ::testing::IsEmpty()) << "before the rename to " << to;
    return real_.Rename(from, to);
  }
  Opened OpenForRead(const std::string& path) override { return real_.OpenForRead(path); }
  base::Result<void> Remove(const std::string& path) override { return real_.Remove(path); }
  base::Result<std::vector<std::string>> List(const std::string& folder) override { return real_.List(folder); }
  base::Result<void> MakeFolder(const std::string& folder) override { return real_.MakeFolder(folder); }
  base::Result<void> SyncFolder(const std::string& folder) override { return real_.SyncFolder(folder); }
  base::Result<std::unique_ptr<base::FolderLock>> LockFolder(const std::string& folder) override {
    return real_.LockFolder(folder);
  }

  std::set<std::string> unsynced;

 private:
  struct File final : base::File {
    File(std::unique_ptr<base::File> opened, std::string name, std::set<std::string>& all)
        : real(std::move(opened)), path(std::move(name)), unsynced(all) {}
    base::Result<std::uint64_t> Size() const override { return real->Size(); }
    base::Result<std::string> ReadAt(std::uint64_t at, std::size_t size) const override {
      return real->ReadAt(at, size);
    }
    base::Result<void> Truncate(std::uint64_t size) override { return real->Truncate(size); }
    base::Result<void> Append(base::ByteView data) override {
      unsynced.insert(path);
      return real->Append(data);
    }
    base::Result<void> Sync() override {
      unsynced.erase(path);
      return real->Sync();
    }

    std::unique_ptr<base::File> real;
    std::string path;
    std::set<std::string>& unsynced;
  };

  PosixFileSystem real_;
};

TEST(TakeOverSyncTest, ACopyThatGrowsAndIsAdoptedLeavesNothingUnsynced) {
  const test::ScratchFolder folder;
  const auto original = grapevine::testing::TestData() / "fabric-folder";
  const std::string from = folder.path() / "fabric";
  const std::string to = folder.path() / "data";
  const auto block_file = [](const std::string& root, std::uint64_t number) {
    return ledger::BlockFilePath(datafolder::ChainsFolder(root) + "/mychannel", number);
  };
  std::filesystem::copy(original, from, std::filesystem::copy_options::recursive);
  std::filesystem::remove(block_file(from, 0));
  SyncCheckingFiles files;
  ledger::RecordReader reader(files.OpenForRead(block_file(original, 0)).value(), 0, 1U << 20);
  auto data = datafolder::DataFolder::Open(files, to).value();
  // The copies continue a file that is still the last one, and a file that the Fabric peer has completed meanwhile.
  for (std::uint64_t height = 1; height <= 8; ++height) {
    std::ofstream(block_file(from, height / 6), std::ios::app) << reader.Next().value().record;
    if (height % 2 == 1) continue;
    EXPECT_EQ(datafolder::UpdateChannelCopy(files, from, *data, "mychannel", {}).value().height, height);
    EXPECT_THAT(files.unsynced, ::testing::IsEmpty());
  }
  data.reset();
  ASSERT_TRUE(datafolder::ImportFabricFolder(files, from, to, "Org1MSP"));
  EXPECT_THAT(files.unsynced, ::testing::IsEmpty());
}

}  // namespace
}  // namespace grapevine::runtime
