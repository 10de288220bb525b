// A copy of tests/data/fabric-folder, the data folder of a Fabric peer, and a node that takes it over.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "database/leveldb_index.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/fabric_import.h"
#include "datafolder/takeover/linked_blocks.h"
#include "ledger/block_files.h"
#include "runtime/peer_world.h"
#include "support/kept_log.h"
#include "support/paths.h"

namespace grapevine::runtime {

// The real files, with a record of the use of block files, a disk that can be full, and a process that can die.
class WatchedImportFiles final : public base::FileSystem {
 public:
  using Opened = base::Result<std::unique_ptr<base::File>>;

  Opened OpenForAppend(const std::string& path) override {
    if (IsDead()) return Dead();
    auto file = real_.OpenForAppend(path);
    if (!file || full_at.empty() || !path.contains(full_at)) return file;
    return std::make_unique<FullFile>();
  }
  Opened OpenForRead(const std::string& path) override {
    if (path.contains("blockfile_")) read.insert(std::filesystem::path(path).stem());
    return real_.OpenForRead(path);
  }
  base::Result<void> Rename(const std::string& from, const std::string& to) override {
    if (IsDead()) return Dead();
    if (to.contains("blockfile_")) ++copied;
    return real_.Rename(from, to);
  }
  base::Result<void> Remove(const std::string& path) override { return IsDead() ? Dead() : real_.Remove(path); }
  base::Result<std::vector<std::string>> List(const std::string& folder) override { return real_.List(folder); }
  base::Result<void> MakeFolder(const std::string& folder) override { return real_.MakeFolder(folder); }
  base::Result<void> SyncFolder(const std::string& folder) override { return real_.SyncFolder(folder); }
  base::Result<std::unique_ptr<base::FolderLock>> LockFolder(const std::string& folder) override {
    return real_.LockFolder(folder);
  }

  std::set<std::string> read;               // the names of block files
  std::size_t copied = 0;                   // how many block files were put in place
  std::string full_at;                      // writes fail for paths that contain this
  std::optional<std::size_t> changes_left;  // No file changes after so many, as if the process was killed.

 private:
  bool IsDead() {
    if (changes_left == 0U) return true;
    if (changes_left) --*changes_left;
    return false;
  }
  static std::unexpected<base::Error> Dead() { return base::Fail(base::ErrorCode::kIo, "killed"); }

  struct FullFile final : base::File {
    base::Result<std::uint64_t> Size() const override { return 0; }
    base::Result<std::string> ReadAt(std::uint64_t, std::size_t) const override { return ""; }
    base::Result<void> Append(base::ByteView) override { return Sync(); }
    base::Result<void> Truncate(std::uint64_t) override { return {}; }
    base::Result<void> Sync() override { return base::Fail(base::ErrorCode::kIo, "No space left on device"); }
  };

  PosixFileSystem real_;
};

class FabricImportWorld : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kHeight = 8;
  static constexpr std::uint64_t kImportedSets = 14;

  FabricImportWorld() {
    std::filesystem::copy(grapevine::testing::TestData() / "fabric-folder", from_,
                          std::filesystem::copy_options::recursive);
  }

  base::Result<datafolder::FabricImport> Import(std::function<bool()> stop_asked = {}) {
    return datafolder::ImportFabricFolder(
        files_, from_.string(), to_.string(), "Org1MSP",
        {.log = log_.logger(), .stop_asked = std::move(stop_asked), .progress_interval = {}});
  }
  std::string ErrorOfImport() {
    const auto done = Import();
    return done ? "" : done.error().message;
  }
  // All files of the Fabric peer, with their content.
  std::map<std::string, std::string> Original() const {
    std::map<std::string, std::string> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(from_)) {
      std::ifstream file(entry.path(), std::ios::binary);
      files[entry.path().string()] = entry.is_directory() ? "" : std::string(std::istreambuf_iterator<char>(file), {});
    }
    return files;
  }

  static std::string BlockFile(const std::filesystem::path& folder, std::uint64_t number) {
    return ledger::BlockFilePath(datafolder::ChainsFolder(folder) + "/mychannel", number);
  }
  // Returns the records of the Fabric peer's only block file.
  std::vector<std::string> Records() {
    ledger::RecordReader reader(world_.files.OpenForRead(BlockFile(from_, 0)).value(), 0, 1U << 20);
    std::vector<std::string> records;
    while (records.size() < kHeight) records.emplace_back(reader.Next().value().record);
    return records;
  }
  // Spreads the Fabric peer's blocks over four files.
  void SplitBlocks() {
    const std::vector<std::string> records = Records();
    for (std::size_t i = 0; i < kHeight; i += 2) std::ofstream(BlockFile(from_, i / 2)) << records[i] << records[i + 1];
  }
  // Puts a value into a database of the Fabric peer, or deletes it.
  void Change(const char* database, const std::string& key, std::optional<std::string> value) {
    ASSERT_TRUE(LevelDbIndex::Open(from_ / "ledgersData" / database).value()->Write({{{key, std::move(value)}}}, true));
  }
  // Runs the node and gives it these blocks. Returns whether it comes to hold so many private sets, and miss the
  // others.
  bool NodeHolds(std::uint64_t sets, const std::vector<std::string>& blocks = {}) {
    auto peer = world_.Start(world_.Options(0, 0, "data"));
    for (std::size_t i = 0; i < blocks.size(); ++i) world_.Offer(*peer, kHeight - blocks.size() + i, blocks[i]);
    const auto& data = *peer->FindChannel("mychannel")->private_data();
    const auto is_complete = [&] {
      std::uint64_t held = 0;
      for (const auto& [collection, use] : data.collections()) held += use.held;
      return data.gathered_to() == kHeight && held == sets && data.health().missing() == kImportedSets - sets;
    };
    const bool holds = world_.AdvanceUntil(is_complete);
    peer.reset();
    return world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline) && holds;
  }
  // Leaves the node's folder as earlier releases did, with links to the Fabric peer's complete block files.
  void ImportWithLinks() {
    SplitBlocks();
    ASSERT_EQ(ErrorOfImport(), "");
    for (std::uint64_t file = 0; file < 3; ++file) {
      std::filesystem::remove(BlockFile(to_, file));
      std::filesystem::create_hard_link(BlockFile(from_, file), BlockFile(to_, file));
    }
    ASSERT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->OpenLedger("mychannel"));
  }
  base::Result<void> CopyLinks() { return datafolder::CopyLinkedBlocks(files_, to_, {.log = log_.logger()}); }

  test::PeerWorld world_;
  WatchedImportFiles files_;
  grapevine::testing::KeptLog log_;
  const std::filesystem::path from_ = world_.folder / "fabric";
  const std::filesystem::path to_ = world_.folder / "data";
};

}  // namespace grapevine::runtime
