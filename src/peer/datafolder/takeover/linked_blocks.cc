#include "datafolder/takeover/linked_blocks.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "base/error_cause.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/import_step.h"
#include "ledger/block_files.h"
#include "ledger/block_store.h"
#include "ledger/sealed_files.h"
#include "os/copy_file.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::Result;

namespace {

// The copies leave at least this much of the disk for new blocks.
constexpr std::uintmax_t kSpaceLeftByCopies = std::uintmax_t{256} << 20;

std::uintmax_t NamesOfFile(const std::string& path) {
  std::error_code error;
  const std::uintmax_t names = fs::hard_link_count(path, error);
  return error ? 1 : names;
}

// A backup by `cp -al` adds a name to every file of the folder, also to the mark, which an import never links.
std::vector<std::uint64_t> FindLinkedFiles(base::FileSystem& files, const std::string& folder) {
  const std::uintmax_t usual = NamesOfFile(folder + "/" + ledger::kUnvalidatedMark);
  auto numbers = ledger::ListBlockFiles(files, folder).value_or(std::vector<std::uint64_t>());
  std::erase_if(numbers, [&](std::uint64_t file) { return NamesOfFile(ledger::BlockFilePath(folder, file)) <= usual; });
  return numbers;
}

class LinkCopier {
 public:
  LinkCopier(base::FileSystem& files, DataFolder& data, const std::string& channel, const ImportControl& control)
      : files_(files), data_(data), channel_(channel), folder_(data.LedgerFolder(channel)), control_(control) {}

  Result<void> Copy(const std::vector<std::uint64_t>& linked) {
    const runtime::CopyMethod method =
        HasSpaceFor(linked) ? runtime::CopyMethod::kAny : runtime::CopyMethod::kReflinkOnly;
    ImportStep step(control_, channel_, "replacing links to a Fabric peer's block files by copies, file");
    for (std::size_t i = 0; i < linked.size(); ++i) {
      GRAPEVINE_TRY(step.Reach(i + 1, linked.size()));
      const std::string path = ledger::BlockFilePath(folder_, linked[i]);
      GRAPEVINE_ASSIGN(const auto& is_whole, CheckFile(linked[i]));
      if (!is_whole) continue;
      // The node appends to its last file, which would change the Fabric peer's.
      const bool is_last = !ledger::OpenBlockFile(files_, ledger::BlockFilePath(folder_, linked[i] + 1));
      auto copied = runtime::CopyFile(files_, path, path, is_last ? runtime::CopyMethod::kAny : method);
      if (!copied && copied.error().code == base::ErrorCode::kUnavailable) {
        return WithCause(
            base::ErrorCause::kFullDisk,
            base::Fail(base::ErrorCode::kIo, "No space left on the disk for copies of {} files", linked.size() - i));
      }
      if (!copied) return copied;
    }
    return files_.SyncFolder(folder_);
  }

 private:
  bool HasSpaceFor(const std::vector<std::uint64_t>& linked) const {
    std::error_code error;
    std::uintmax_t needed = kSpaceLeftByCopies;
    for (const std::uint64_t file : linked) {
      const std::uintmax_t size = fs::file_size(ledger::BlockFilePath(folder_, file), error);
      if (!error) needed += size;
    }
    return fs::space(folder_, error).available >= needed;
  }

  Result<ledger::RecordReader> Open(std::uint64_t file) const {
    GRAPEVINE_ASSIGN(auto&& opened, ledger::OpenBlockFile(files_, ledger::BlockFilePath(folder_, file)));
    return ledger::RecordReader(std::move(opened), 0, ledger::BlockFilesLimits().max_record_bytes);
  }

  std::optional<std::uint64_t> FirstBlockIn(std::uint64_t file) const {
    auto reader = Open(file);
    if (!reader) return std::nullopt;
    const auto record = reader->Next();
    if (!record || record->state != ledger::ReadState::kRecord) return std::nullopt;
    return record->block.header.number;
  }

  // Returns whether the file reaches up to the next one. A file that the Fabric peer has truncated and filled again has
  // its blocks at other offsets, because the signatures of orderers differ in length: the index is then dropped.
  Result<bool> CheckFile(std::uint64_t file) {
    GRAPEVINE_ASSIGN(auto&& reader, Open(file));
    const ledger::BlockIndex index = data_.block_index(channel_);
    std::uint64_t end = 0;
    bool has_moved = false;
    while (true) {
      GRAPEVINE_ASSIGN(const auto& record, reader.Next());
      if (record.state != ledger::ReadState::kRecord) break;
      end = record.block.header.number + 1;
      GRAPEVINE_ASSIGN(const auto& place, index.FindBlock(record.block.header.number));
      has_moved = has_moved || (place && *place != ledger::RecordLocation{file, record.offset});
    }
    if (const auto next = FirstBlockIn(file + 1); next && *next != end) {
      control_.log.Error(
          "channel {}: '{}' has the blocks below {}, but the next file begins with block {}. An earlier release linked "
          "this file to a Fabric peer's, whose `peer node reset` or `rollback` has cut it. Stop this peer, and either "
          "let that Fabric peer catch up, or remove the block files with higher numbers and run `grapevine node "
          "rebuild-dbs`: this peer then fetches those blocks again, and keeps its private data",
          channel_, ledger::BlockFilePath(folder_, file), end, *next);
      return false;
    }
    if (!has_moved) return true;
    const auto dropped = data_.ForgetIndex(channel_);
    return dropped ? Result<bool>(true) : std::unexpected(dropped.error());
  }

  base::FileSystem& files_;
  DataFolder& data_;
  const std::string channel_;
  const std::string folder_;
  const ImportControl& control_;
};

}  // namespace

Result<void> CopyLinkedBlocks(base::FileSystem& files, const std::string& data_folder, const ImportControl& control) {
  const std::string chains = ChainsFolder(data_folder);
  std::unique_ptr<DataFolder> data;
  for (const std::string& channel : files.List(chains).value_or(std::vector<std::string>())) {
    if (!IsChannelName(channel)) continue;
    const std::vector<std::uint64_t> linked = FindLinkedFiles(files, chains + "/" + channel);
    if (linked.empty()) continue;
    if (data == nullptr) {
      GRAPEVINE_ASSIGN(data, DataFolder::Open(files, data_folder));
    }
    auto copied = LinkCopier(files, *data, channel, control).Copy(linked);
    if (copied) continue;
    if (copied.error().code == base::ErrorCode::kCancelled) return copied;
    control.log.Warn(
        "channel {}: block files are still links to a Fabric peer's, whose `peer node reset` and `rollback` would cut "
        "them; the next start tries again to copy them: {}",
        channel, copied.error().message);
  }
  return {};
}

}  // namespace grapevine::datafolder
