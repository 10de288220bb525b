#include "datafolder/takeover/fabric_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

#include "database/leveldb_index.h"
#include "datafolder/takeover/fabric_missing_data.h"
#include "datafolder/takeover/mirror_batch.h"
#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "ledger/chain_start.h"
#include "ledger/sealed_files.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "os/copy_file.h"
#include "os/remove_folder.h"
#include "privatestore/store/index_walk.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr char kLedgerKind = 's';        // channel -> LedgerMetadata
constexpr char kLastBlockKind = '\x01';  // -> the number of the last block, as a varint
constexpr const char* kFormatKey = "f";
constexpr const char* kLedgersFormat = "2.0";  // releases 2.0 to 3.1 have it
constexpr const char* kLedgersPath = "/ledgersData/ledgerProvider";
constexpr const char* kTransientPath = "/transientstore";
constexpr const char* kBookkeeperPath = "/ledgersData/bookkeeper";
constexpr const char* kRequestsDatabase = "/2";  // follows the channel's name in the bookkeeper's keys
constexpr char kRequestKind = 's';               // block -> nothing
constexpr const char* kSnapshotMark = "bootstrappingSnapshot.info";

enum LedgerStatus : std::uint8_t { kLedgerActive, kLedgerPaused, kLedgerJoining, kLedgerLeaving };

// Returns the last value of field 1, which is the status in a LedgerMetadata.
std::uint64_t FirstNumberIn(ByteView message) {
  std::uint64_t number = 0;
  for (wire::FieldReader reader(message); reader.Next();) {
    if (reader.field().IsVarint(1)) number = reader.field().integer;
  }
  return number;
}

// Writes one value durably into a database, which is made if it is not there.
Result<void> PutInto(const std::string& database, std::string key, std::string value) {
  GRAPEVINE_ASSIGN(const auto& index, runtime::LevelDbIndex::Open(database, runtime::LevelDbIndex::Damage::kAsFabric));
  base::IndexBatch batch;
  batch.Put(std::move(key), std::move(value));
  return index->Write(batch, true);
}

// Returns the sizes of a database's manifests and of the files that name the current one.
std::map<std::string, std::uintmax_t> ManifestsOf(base::FileSystem& files, const std::string& database) {
  std::map<std::string, std::uintmax_t> sizes;
  for (const std::string& name : files.List(database).value_or(std::vector<std::string>())) {
    std::error_code error;
    if (name.starts_with("MANIFEST") || name.starts_with("CURRENT"))
      sizes[name] = fs::file_size(database + "/" + name, error);
  }
  return sizes;
}

// Damaged blocks count too, unlike in HeightOfFabricBlocks.
Result<bool> HasMoreThanGenesisBlock(base::FileSystem& files, const std::string& folder, std::size_t genesis_bytes) {
  const auto numbers = ledger::ListPresentBlockFiles(files, folder);
  if (!numbers && numbers.error().code != ErrorCode::kNotFound) return std::unexpected(numbers.error());
  if (!numbers || numbers->empty()) return false;
  if (numbers->back() > 0) return true;
  auto file = files.OpenForRead(ledger::BlockFilePath(folder, 0));
  GRAPEVINE_ASSIGN(const auto& size, file ? (*file)->Size() : std::unexpected(file.error()));
  ledger::RecordReader reader(std::move(*file), 0, ledger::BlockFilesLimits().max_record_bytes);
  GRAPEVINE_ASSIGN(const auto& first, reader.Next());
  return size > std::max(first.record.size(), genesis_bytes);
}

}  // namespace

// Reads only the last file that has a complete block.
std::uint64_t HeightOfFabricBlocks(base::FileSystem& files, const std::string& folder) {
  const auto numbers = ledger::ListBlockFiles(files, folder).value_or(std::vector<std::uint64_t>());
  for (auto number = numbers.rbegin(); number != numbers.rend(); ++number) {
    auto file = files.OpenForRead(ledger::BlockFilePath(folder, *number));
    if (!file) return 0;
    ledger::RecordReader reader(std::move(*file), 0, ledger::BlockFilesLimits().max_record_bytes);
    std::uint64_t height = 0;
    for (auto next = reader.Next(); next && next->state == ledger::ReadState::kRecord; next = reader.Next()) {
      height = next->block.header.number + 1;
    }
    if (height > 0) return height;
  }
  return ledger::ReadChainStart(files, folder).value_or(ledger::ChainStart()).first_block;
}

Result<void> VisitFabricBlocks(base::FileSystem& files, const std::string& path,
                               const std::function<bool(const ledger::BlockView&)>& visit) {
  GRAPEVINE_ASSIGN(auto&& file, ledger::OpenSettledBlockFile(files, path));
  ledger::RecordReader reader(std::move(file), 0, ledger::BlockFilesLimits().max_record_bytes,
                              ledger::RecordReader::kSingleBytes);
  for (;;) {
    GRAPEVINE_ASSIGN(const auto& next, reader.Next());
    if (next.state == ledger::ReadState::kMalformed) {
      return Fail(ErrorCode::kCorrupt, "'{}' is damaged: {}", path, next.problem);
    }
    if (next.state != ledger::ReadState::kRecord || !visit(next.block)) return {};
  }
}

Result<std::string> LastFabricTransaction(base::FileSystem& files, const std::string& folder,
                                          const std::string& channel) {
  const std::string blocks = folder + "/ledgersData/chains/chains/" + channel;
  GRAPEVINE_ASSIGN(auto&& numbers, ledger::ListBlockFiles(files, blocks));
  std::string id;
  for (; !numbers.empty() && id.empty(); numbers.pop_back()) {
    const auto read = VisitFabricBlocks(files, ledger::BlockFilePath(blocks, numbers.back()), [&](const auto& block) {
      const std::size_t valid = ledger::TransactionCodes(block).value_or("").rfind('\0');
      if (valid != ByteView::npos) id = ledger::TransactionId(block.transactions[valid]);
      return true;
    });
    if (!read) return std::unexpected(read.error());
  }
  return id;
}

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
  std::unique_ptr<FabricFolder> opened(new FabricFolder(files, std::move(folder), scratch, lock));
  if (flock(lock, LOCK_SH | LOCK_NB) != 0) {
    return Fail(ErrorCode::kUnavailable, "the Fabric peer of '{}' is running: stop it first", opened->folder_);
  }
  GRAPEVINE_ASSIGN(opened->ledgers_, opened->OpenCopy(kLedgersPath));
  GRAPEVINE_ASSIGN(opened->private_data_, opened->OpenCopy(kFabricSetsPath));
  for (auto [path, database] :
       {std::pair(kTransientPath, &opened->uncommitted_), std::pair(kBookkeeperPath, &opened->bookkeeper_)}) {
    auto copy = opened->OpenCopy(path);
    if (!copy && copy.error().code != ErrorCode::kNotFound) return std::unexpected(copy.error());
    if (copy) *database = std::move(*copy);
  }
  return opened;
}

Result<std::unique_ptr<FabricFolder>> FabricFolder::OpenRunning(base::FileSystem& files, std::string folder,
                                                                const std::string& scratch) {
  if (const auto listed = files.List(folder + kLedgersPath); !listed) {
    return Fail(ErrorCode::kInvalid, "'{}' is not the data folder of a Fabric peer, or cannot be read: {}", folder,
                listed.error().message);
  }
  std::unique_ptr<FabricFolder> opened(new FabricFolder(files, std::move(folder), scratch, -1));
  for (auto [path, database] :
       {std::pair(kLedgersPath, &opened->ledgers_), std::pair(kFabricSetsPath, &opened->private_data_)}) {
    GRAPEVINE_ASSIGN(*database, opened->OpenCopy(path));
  }
  return opened;
}

Result<bool> FabricFolder::HasChannels(base::FileSystem& files, std::string folder, const std::string& scratch) {
  GRAPEVINE_ASSIGN(const auto& ledgers, FabricFolder(files, std::move(folder), scratch, -1).OpenCopy(kLedgersPath));
  bool has_channels = false;
  const auto scanned = ledgers->Scan(ByteView(&kLedgerKind, 1), [&](ByteView, ByteView) {
    has_channels = true;
    return false;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return has_channels;
}

Result<const base::KeyValueIndex*> FabricFolder::OpenState() const {
  if (state_ != nullptr) return state_.get();
  const auto names = files_.List(folder_ + kFabricStatePath);
  if (!names && names.error().code == ErrorCode::kNotFound) return nullptr;
  GRAPEVINE_ASSIGN(state_, OpenCopy(kFabricStatePath));
  return state_.get();
}

FabricFolder::~FabricFolder() {
  if (lock_ >= 0) close(lock_);
}

// A database removes a log or table only after it has extended its manifest. So the copy is whole if that has not
// grown.
Result<std::unique_ptr<base::KeyValueIndex>> FabricFolder::OpenCopy(const std::string& name) const {
  constexpr int kMaxAttempts = 100;
  const std::string from = folder_ + name;
  const std::string to = scratch_ + name;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    const auto before = ManifestsOf(files_, from);
    auto copied = CopyDatabase(from, to);
    if (ManifestsOf(files_, from) == before) {
      if (!copied) return std::unexpected(copied.error());
      auto copy = runtime::LevelDbIndex::Open(to, runtime::LevelDbIndex::Damage::kAsFabric);
      if (!copy) return base::Wrap(copy.error(), "a copy of '{}' does not open", from);
      return std::move(*copy);
    }
    GRAPEVINE_TRY(runtime::RemoveFolder(to));
  }
  return Fail(ErrorCode::kUnavailable, "'{}' changes too fast to be read: try again under less load", from);
}

Result<void> FabricFolder::CopyDatabase(const std::string& from, const std::string& to) const {
  GRAPEVINE_ASSIGN(const auto& names, files_.List(from));
  GRAPEVINE_TRY(files_.MakeFolder(to));
  for (const std::string& file : names) {
    if (file == "LOCK" || file == "LOG") continue;
    const bool is_table = file.ends_with(".ldb") || file.ends_with(".sst");
    std::error_code error;
    if (is_table) fs::create_symlink(fs::absolute(from + "/" + file, error), to + "/" + file, error);
    if (is_table && !error) continue;
    GRAPEVINE_TRY(runtime::CopyFile(files_, from + "/" + file, to + "/" + file));
  }
  return {};
}

Result<std::vector<std::string>> FabricFolder::Channels() const {
  std::vector<std::string> channels;
  const auto scanned = ledgers_->Scan(ByteView(&kLedgerKind, 1), [&](ByteView key, ByteView metadata) {
    if (FirstNumberIn(metadata) < kLedgerJoining) channels.emplace_back(key.substr(1));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return channels;
}

Result<std::vector<FabricLedger>> FabricFolder::Ledgers() const {
  std::vector<FabricLedger> ledgers;
  auto scanned = ledgers_->Scan(ByteView(&kLedgerKind, 1), [&](ByteView key, ByteView metadata) {
    std::string channel(key.substr(1));
    std::string obstacle = ObstacleOf(channel, metadata);
    ledgers.push_back({.channel = std::move(channel),
                       .obstacle = std::move(obstacle),
                       .is_leaving = FirstNumberIn(metadata) >= kLedgerJoining,
                       .is_paused = FirstNumberIn(metadata) == kLedgerPaused});
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  for (FabricLedger& ledger : ledgers) {
    GRAPEVINE_ASSIGN(const auto& last, private_data_->Get(ledger.channel + '\0' + kLastBlockKind));
    if (last) ledger.private_height = FirstNumberIn("\x08" + *last) + 1;  // with a tag, a varint is a message
    ledger.height = HeightOfFabricBlocks(files_, BlocksOf(ledger.channel));
    GRAPEVINE_ASSIGN(ledger.missing_sets, ReadMissingSets(*private_data_, ledger.channel));
  }
  return ledgers;
}

Result<void> FabricFolder::ForEachUncommittedSet(const std::string& channel, const VisitPushedSet& visit) const {
  if (uncommitted_ == nullptr) return {};
  GRAPEVINE_ASSIGN(const auto& has_none,
                   HasOnlyMirrorEntries(*uncommitted_, channel, LastOpeningOf(folder_ + kTransientPath)));
  return has_none ? Result<void>() : ForEachTransientSet(*uncommitted_, channel, visit);
}

Result<void> FabricFolder::ForEachMirroredSet(const std::string& channel, const VisitPushedSet& visit) const {
  if (uncommitted_ == nullptr) return {};
  const std::string prefix = MirrorKey(channel, MirrorRecord::kPending);
  return privatestore::WalkKeys(*uncommitted_, prefix, [&](ByteView id) -> Result<void> {
    GRAPEVINE_ASSIGN(const auto& record, uncommitted_->Get(prefix + std::string(id)));
    const auto entry = TransientEntry::Decode(record.value_or(""));
    if (!entry) return {};
    GRAPEVINE_ASSIGN(const auto& sets, ReadTransientEntry(*uncommitted_, channel, *entry));
    return sets.empty() ? Result<void>() : visit(sets.front());  // The Fabric peer may have committed it.
  });
}

std::string FabricFolder::ObstacleOf(const std::string& channel, ByteView metadata) const {
  const std::uint64_t status = FirstNumberIn(metadata);
  if (status != kLedgerActive && status != kLedgerPaused) return "the peer was joining or leaving it: join it";
  std::error_code error;
  if (!fs::exists(BlocksOf(channel) + "/" + kSnapshotMark, error)) return {};
  return "it begins with a snapshot, of which the Fabric peer has kept no files";
}

Result<void> FabricFolder::ForEachPrivateSet(const std::string& channel,
                                             const std::function<Result<void>(const FabricPrivateSet&)>& visit,
                                             std::uint64_t first_block) const {
  const std::string prefix = FabricSetsPrefix(channel);
  Result<void> visited;
  std::string start = prefix;
  ledger::AppendOrderPreserving(start, first_block);
  auto scanned = private_data_->ScanFrom(prefix, start, [&](ByteView key, ByteView value) {
    const auto set = ParseFabricSet(channel, key, value);
    visited = set ? visit(*set) : std::unexpected(set.error());
    return visited.has_value();
  });
  return scanned ? visited : scanned;
}

Result<std::optional<std::string>> FabricFolder::FindPrivateSet(const std::string& channel,
                                                                const privatestore::SetPlace& place) const {
  const std::string key = FabricSetKey(channel, place);
  auto value = private_data_->Get(key);
  if (value && !*value && uncommitted_ != nullptr) {
    const ReadMirroredBlock no_blocks;
    return MirrorBatch(*uncommitted_, channel, no_blocks).Read(MirrorRecord::kCommitted, privatestore::PlaceKey(place));
  }
  if (!value || !*value) return value;
  const auto set = ParseFabricSet(channel, key, **value);
  return set ? std::optional<std::string>(set->rwset) : std::nullopt;
}

Result<std::set<std::uint64_t>> FabricFolder::SnapshotRequests(const std::string& channel) const {
  if (!bookkeeper_) return Fail(ErrorCode::kNotFound, "there is no '{}{}'", folder_, kBookkeeperPath);
  const std::string prefix = channel + kRequestsDatabase + '\0' + kRequestKind;
  std::set<std::uint64_t> blocks;
  const auto scanned = bookkeeper_->Scan(prefix, [&](ByteView key, ByteView) {
    key.remove_prefix(prefix.size());
    if (const auto block = ledger::TakeOrderPreserving(key)) blocks.insert(*block);
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return blocks;
}

Result<std::vector<std::string>> FabricFolder::CopyPackages(const std::string& to) const {
  const std::string from = folder_ + "/lifecycle/chaincodes";
  auto names = files_.List(from);
  if (!names && names.error().code == ErrorCode::kNotFound) return std::vector<std::string>();
  if (!names) return names;
  GRAPEVINE_TRY(files_.MakeFolder(to));
  std::vector<std::string> copied;
  for (const std::string& name : *names) {
    std::error_code error;
    if (!name.ends_with(".tar.gz") || fs::exists(to + "/" + name, error)) continue;
    GRAPEVINE_TRY(runtime::CopyFile(files_, from + "/" + name, to + "/" + name));
    copied.push_back(name);
  }
  GRAPEVINE_TRY(files_.SyncFolder(to));
  return copied;
}

// The peer makes indexes and state from the block when it starts. The channel counts only after the last step.
Result<void> JoinFabricPeer(base::FileSystem& files, const std::string& folder, const std::string& channel,
                            ByteView genesis) {
  GRAPEVINE_ASSIGN(auto&& block, ledger::ParseBlock(genesis));
  const std::string all_valid(block.transactions.size(), '\0');
  block.metadata.resize(std::max(block.metadata.size(), ledger::kTransactionsFilterSlot + 1));
  block.metadata[ledger::kTransactionsFilterSlot] = all_valid;
  std::string record;
  ledger::AppendRecord(record, block);
  const std::string blocks = folder + "/ledgersData/chains/chains/" + channel;
  GRAPEVINE_ASSIGN(const auto& has_blocks, HasMoreThanGenesisBlock(files, blocks, record.size()));
  if (has_blocks || HeightOfFabricBlocks(files, blocks) > 1) {
    return Fail(ErrorCode::kInvalid, "'{}' has blocks that it does not list; restore its ledgersData, or remove them",
                blocks);
  }
  Result<void> done = files.MakeFolder(blocks);
  if (done) done = ledger::WriteFileOnce(files, blocks, fs::path(ledger::BlockFilePath(blocks, 0)).filename(), record);
  if (done) done = PutInto(folder + kFabricSetsPath, channel + '\0' + kLastBlockKind, std::string(1, '\0'));
  if (done) done = PutInto(folder + kLedgersPath, kFormatKey, kLedgersFormat);
  if (done) done = PutInto(folder + kLedgersPath, kLedgerKind + channel, "");
  return done;
}

Result<bool> UnjoinFabricPeer(const std::string& folder, const std::string& channel) {
  std::error_code error;
  if (!fs::exists(folder + kLedgersPath, error) && !error) return false;
  GRAPEVINE_ASSIGN(const auto& ledgers,
                   runtime::LevelDbIndex::Open(folder + kLedgersPath, runtime::LevelDbIndex::Damage::kAsFabric));
  GRAPEVINE_ASSIGN(const auto& metadata, ledgers->Get(kLedgerKind + channel));
  if (!metadata || FirstNumberIn(*metadata) == kLedgerLeaving) return false;
  base::IndexBatch batch;
  batch.Put(kLedgerKind + channel, *metadata + wire::FieldWriter().Integer(1, kLedgerLeaving).Take());
  GRAPEVINE_TRY(ledgers->Write(batch, true));
  return true;
}

}  // namespace grapevine::datafolder
