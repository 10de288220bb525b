#include "runtime/storage/fabric_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "runtime/platform/leveldb_index.h"
#include "wire/field_reader.h"

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr char kLedgerKind = 's';         // channel -> LedgerMetadata
constexpr char kPrivateSetKind = '\x02';  // block, transaction, chaincode, collection -> CollectionPvtReadWriteSet
constexpr const char* kSnapshotMark = "bootstrappingSnapshot.info";

std::unexpected<base::Error> CannotCopy(const fs::path& from, const std::error_code& error) {
  return Fail(ErrorCode::kIo, "cannot copy '{}': {}", from.string(), error.message());
}

// A file that nobody writes to any more may be one file with two names.
Result<void> CopyFile(base::FileSystem& files, const fs::path& from, const fs::path& to, bool is_final) {
  std::error_code error;
  if (is_final) {
    fs::create_hard_link(from, to, error);
    if (!error) return {};
    error.clear();  // another disk
  }
  fs::copy_file(from, to, error);
  if (!error) fs::permissions(to, fs::perms::owner_read | fs::perms::owner_write, fs::perm_options::add, error);
  if (error) return CannotCopy(from, error);
  auto copy = files.OpenForAppend(to.string());
  return copy ? (*copy)->Sync() : std::unexpected(copy.error());
}

std::optional<FabricPrivateSet> ParsePrivateSet(ByteView key, ByteView value) {
  FabricPrivateSet set;
  const auto block = ledger::TakeOrderPreserving(key);
  const auto transaction = ledger::TakeOrderPreserving(key);
  const std::size_t end = key.find('\0');
  if (!block || !transaction || end == ByteView::npos) return std::nullopt;
  set.block = *block;
  set.transaction = *transaction;
  set.chaincode = key.substr(0, end);
  set.collection = key.substr(end + 1);
  wire::FieldReader reader(value);
  while (reader.Next()) {
    if (reader.field().IsBytes(2)) set.rwset = reader.field().bytes;
  }
  return reader.malformed() ? std::nullopt : std::optional(std::move(set));
}

}  // namespace

Result<std::unique_ptr<FabricFolder>> FabricFolder::Open(base::FileSystem& files, std::string folder,
                                                         const std::string& scratch) {
  const std::string lock_path = folder + "/ledgersData/fileLock/LOCK";
  const int lock = open(lock_path.c_str(), O_RDONLY | O_CLOEXEC);
  if (lock < 0) {
    return Fail(ErrorCode::kInvalid,
                "'{}' is not the data folder of a Fabric peer, or cannot be read: '{}': {}. Name the folder that was "
                "its peer.fileSystemPath",
                folder, lock_path, std::error_code(errno, std::generic_category()).message());
  }
  std::unique_ptr<FabricFolder> opened(new FabricFolder(files, std::move(folder), lock));
  if (flock(lock, LOCK_SH | LOCK_NB) != 0) {
    return Fail(ErrorCode::kUnavailable, "the Fabric peer of '{}' is running: stop it first", opened->folder_);
  }
  auto ledgers = opened->OpenCopy("ledgerProvider", scratch);
  if (!ledgers) return std::unexpected(ledgers.error());
  opened->ledgers_ = std::move(*ledgers);
  auto private_data = opened->OpenCopy("pvtdataStore", scratch);
  if (!private_data) return std::unexpected(private_data.error());
  opened->private_data_ = std::move(*private_data);
  return opened;
}

FabricFolder::~FabricFolder() { close(lock_); }

Result<std::unique_ptr<base::KeyValueIndex>> FabricFolder::OpenCopy(const std::string& name,
                                                                    const std::string& scratch) const {
  const std::string from = folder_ + "/ledgersData/" + name;
  const std::string to = scratch + "/" + name;
  const auto names = files_.List(from);
  if (!names) return std::unexpected(names.error());
  if (auto made = files_.MakeFolder(to); !made) return std::unexpected(made.error());
  for (const std::string& file : *names) {
    if (file == "LOCK" || file == "LOG") continue;
    const bool is_table = file.ends_with(".ldb") || file.ends_with(".sst");
    if (auto copied = CopyFile(files_, from + "/" + file, to + "/" + file, is_table); !copied) {
      return std::unexpected(copied.error());
    }
  }
  return LevelDbIndex::Open(to, LevelDbIndex::Damage::kReport);
}

Result<std::vector<FabricLedger>> FabricFolder::Ledgers() const {
  std::vector<FabricLedger> ledgers;
  auto scanned = ledgers_->Scan(ByteView(&kLedgerKind, 1), [&](ByteView key, ByteView metadata) {
    std::string channel(key.substr(1));
    std::string obstacle = ObstacleOf(channel, metadata);
    ledgers.push_back({.channel = std::move(channel), .obstacle = std::move(obstacle)});
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return ledgers;
}

std::string FabricFolder::ObstacleOf(const std::string& channel, ByteView metadata) const {
  enum Status : std::uint8_t { kActive, kPaused, kJoining, kLeaving };
  std::uint64_t status = kActive;
  for (wire::FieldReader reader(metadata); reader.Next();) {
    if (reader.field().IsVarint(1)) status = reader.field().integer;
  }
  if (status == kPaused) return "the peer had paused it: `peer node resume` first, or join it";
  if (status != kActive) return "the peer was joining or leaving it: join it";
  std::error_code error;
  if (!fs::exists(BlocksOf(channel) + "/" + kSnapshotMark, error)) return {};
  return "it begins with a snapshot, of which the peer has kept no files: once the node runs, `grapevine channel join "
         "--snapshot " +
         NewestSnapshotOf(channel) + "`";
}

// One that the peer has made, or a word in its place.
std::string FabricFolder::NewestSnapshotOf(const std::string& channel) const {
  const std::string folder = folder_ + "/snapshots/completed/" + channel;
  const auto names = files_.List(folder);
  if (!names || names->empty()) return "FOLDER";
  // The folders' names are block numbers.
  const auto by_number = [](const std::string& name) { return std::pair(name.size(), name); };
  return folder + "/" + *std::ranges::max_element(*names, {}, by_number);
}

Result<void> FabricFolder::CopyBlocks(const std::string& channel, const std::string& to) const {
  const auto numbers = ledger::ListBlockFiles(files_, BlocksOf(channel));
  if (!numbers) return std::unexpected(numbers.error());
  for (const std::uint64_t number : *numbers) {
    const bool is_final = number != numbers->back();
    auto copied =
        CopyFile(files_, ledger::BlockFilePath(BlocksOf(channel), number), ledger::BlockFilePath(to, number), is_final);
    if (!copied) return copied;
  }
  return files_.SyncFolder(to);
}

Result<void> FabricFolder::ForEachPrivateSet(const std::string& channel,
                                             const std::function<Result<void>(const FabricPrivateSet&)>& visit) const {
  const std::string prefix = channel + '\0' + kPrivateSetKind;
  Result<void> visited;
  auto scanned = private_data_->Scan(prefix, [&](ByteView key, ByteView value) {
    const auto set = ParsePrivateSet(key.substr(prefix.size()), value);
    if (!set) {
      visited = Fail(ErrorCode::kCorrupt, "'{}/ledgersData/pvtdataStore' has a record that does not decode: {}",
                     folder_, base::ToHex(key));
    } else {
      visited = visit(*set);
    }
    return visited.has_value();
  });
  return scanned ? visited : scanned;
}

Result<std::vector<std::string>> FabricFolder::CopyPackages(const std::string& to) const {
  const std::string from = folder_ + "/lifecycle/chaincodes";
  auto names = files_.List(from);
  if (!names && names.error().code == ErrorCode::kNotFound) return std::vector<std::string>();
  if (!names) return names;
  if (auto made = files_.MakeFolder(to); !made) return std::unexpected(made.error());
  std::vector<std::string> copied;
  for (const std::string& name : *names) {
    std::error_code error;
    if (!name.ends_with(".tar.gz") || fs::exists(to + "/" + name, error)) continue;
    const std::string draft = to + "/" + name + ".unfinished";
    fs::remove(draft, error);
    if (auto done = CopyFile(files_, from + "/" + name, draft, false); !done) return std::unexpected(done.error());
    if (auto renamed = files_.Rename(draft, to + "/" + name); !renamed) return std::unexpected(renamed.error());
    copied.push_back(name);
  }
  if (auto synced = files_.SyncFolder(to); !synced) return std::unexpected(synced.error());
  return copied;
}

}  // namespace grapevine::runtime
