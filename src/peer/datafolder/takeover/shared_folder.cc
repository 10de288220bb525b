#include "datafolder/takeover/shared_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <vector>

#include "database/leveldb_index.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_private_format.h"
#include "datafolder/takeover/ledger_continuation.h"
#include "datafolder/takeover/take_over_check.h"
#include "datafolder/takeover/way_back.h"
#include "privatestore/store/index_walk.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kFabricDeletionsPerWrite = 10'000;

Result<void> EraseFabricKeys(const std::string& path, const std::string& channel) {
  GRAPEVINE_ASSIGN(const auto& database, runtime::LevelDbIndex::Open(path, runtime::LevelDbIndex::Damage::kAsFabric));
  const std::string prefix = channel + '\0';
  base::IndexBatch batch;
  auto done = privatestore::WalkKeys(*database, prefix, [&](base::ByteView rest) -> Result<void> {
    batch.Delete(prefix + std::string(rest));
    if (batch.changes.size() < kFabricDeletionsPerWrite) return {};
    return database->Write(std::exchange(batch, {}), false);
  });
  if (done) done = database->Write(batch, true);
  return done ? database->Erase(prefix, channel + '\1') : done;
}

// Erases the private data of an unjoined channel from the files of a Fabric peer. That peer may never start again, and
// its own deletion would leave the values in its files. Call it after UnjoinFabricPeer, while neither peer runs. It
// adds to `warnings` where values may remain, with the remedy. An interrupted call can be repeated. Blocks on the disk.
void EraseFabricPrivateData(const std::string& folder, const std::string& channel, std::vector<std::string>& warnings) {
  for (const char* const name : {kFabricSetsPath, kFabricStatePath, kFabricRedoLogsPath}) {
    if (!MayHaveFabricDatabase(folder + name)) continue;
    if (const auto erased = EraseFabricKeys(folder + name, channel); !erased) {
      warnings.push_back(fmt::format(
          "'{0}{1}' may still have private values of the channel ({2}): correct that and repeat this command, or "
          "remove '{0}/ledgersData' if you no longer need the Fabric peer's other channels",
          folder, name, erased.error().message));
    }
  }
  if (UsesCouchDb(folder)) {
    warnings.emplace_back(
        "the Fabric peer's CouchDB may still have private values of the channel: start that peer once, which deletes "
        "them");
  }
}

// Lists the Fabric peer's channels by its block files, and continues their ledgers. It fails with `cause` at the first
// take-over, which needs that peer's databases.
Result<std::vector<ImportedLedger>> ImportOnlyBlocks(base::FileSystem& files, const std::string& folder,
                                                     const base::Error& cause, const ImportControl& control) {
  GRAPEVINE_ASSIGN(const auto& data, DataFolder::Open(files, OwnPartOf(folder)));
  const bool has_run = files.OpenForRead(OwnPartOf(folder) + "/grapevine/incarnation").has_value();
  if (!has_run) return std::unexpected(cause);
  std::vector<ImportedLedger> ledgers;
  for (const std::string& channel : files.List(ChainsFolder(folder)).value_or(std::vector<std::string>())) {
    if (!IsChannelName(channel)) continue;
    if (!data->HasLedger(channel)) {
      control.log.Warn("channel {}: not taken over from the Fabric peer, whose databases cannot be read", channel);
      continue;
    }
    const std::uint64_t height = HeightOfFabricBlocks(files, ChainsFolder(folder) + "/" + channel);
    GRAPEVINE_TRY(
        ContinueLedger(files, folder, {.channel = channel, .obstacle = {}, .height = height}, *data, control));
    // The entries of its transient store were not imported, so the channel must not count as taken over.
    ledgers.push_back({.channel = channel, .height = height, .left_out = cause.message, .private_height = height});
  }
  return ledgers;
}

bool MayBeUnreadableFile(const base::Error& error) {
  return error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kNotFound ||
         (error.code == ErrorCode::kIo && !IsFullDisk(error));
}

}  // namespace

std::string ChaincodeFolder(const std::string& data_folder, const std::string& shared_folder, const std::string& name) {
  std::error_code error;
  std::string own = data_folder + "/" + name;
  if (fs::exists(own, error)) return own;
  if (!shared_folder.empty()) return shared_folder + "/" + name;
  // A peer that has ended the sharing has no other way to these folders on a volume without links.
  const fs::path folder = fs::path(own).lexically_normal().parent_path();
  const fs::path beside = folder.parent_path() / name;
  return folder == OwnPartOf(folder.parent_path()) && fs::exists(beside, error) ? beside.string() : own;
}

Result<std::unique_ptr<SharedFolder>> SharedFolder::TakeOver(base::FileSystem& files, const std::string& folder,
                                                             const std::string& organization, base::Logger log,
                                                             const std::function<bool()>& stop_asked,
                                                             const std::string& snapshots_folder, bool compress) {
  const ImportControl control{
      .log = log, .stop_asked = stop_asked, .snapshots_folder = snapshots_folder, .compress = compress};
  std::unique_ptr<SharedFolder> shared(new SharedFolder(files, folder, std::move(log)));
  Result<void> done = shared->Lock();
  if (done) done = shared->ShareChaincodes();
  if (done) done = shared->Import(organization, control);
  if (done) done = shared->PrepareWayBack(stop_asked);
  if (!done) return base::Wrap(done.error(), "cannot take over '{}'", folder);
  return shared;
}

Result<bool> SharedFolder::Unjoin(base::FileSystem& files, const std::string& folder, const std::string& channel,
                                  std::vector<std::string>& warnings) {
  SharedFolder shared(files, folder, {});
  Result<void> done = shared.Lock();
  if (done) done = RemoveWayBack(folder, channel);
  if (!done) return base::Wrap(done.error(), "cannot change '{}'", folder);
  auto had_it = UnjoinFabricPeer(folder, channel);
  if (had_it && IsChannelName(channel)) EraseFabricPrivateData(folder, channel, warnings);
  return had_it;
}

SharedFolder::SharedFolder(base::FileSystem& files, std::string folder, base::Logger log)
    : files_(files), folder_(std::move(folder)), log_(std::move(log)) {}

SharedFolder::~SharedFolder() {
  way_back_.reset();
  if (against_fabric_ >= 0) close(against_fabric_);
}

Result<void> SharedFolder::Lock() {
  const std::string place = folder_ + "/ledgersData/fileLock";
  GRAPEVINE_TRY(files_.MakeFolder(place));
  against_fabric_ = open((place + "/LOCK").c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, DEFFILEMODE);
  if (against_fabric_ < 0) return Fail(ErrorCode::kIo, "cannot open '{}/LOCK': {}", place, std::strerror(errno));
  const auto lock_out_fabric = [&]() -> Result<void> {
    if (flock(against_fabric_, LOCK_SH | LOCK_NB) == 0) return {};
    return Fail(ErrorCode::kUnavailable, "a Fabric peer runs there: stop it first");
  };
  GRAPEVINE_TRY(lock_out_fabric());
  auto lock = files_.LockFolder(place);
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(ErrorCode::kUnavailable, "another Grapevine peer runs there: stop it first");
  }
  if (!lock) return std::unexpected(lock.error());
  against_nodes_ = std::move(*lock);
  // A Fabric peer takes its lock by opening this folder as a database, which must be whole unless the folder is empty.
  std::error_code error;
  if (fs::exists(place + "/CURRENT", error)) return {};
  // LevelDB locks the same file with fcntl, which conflicts with flock on NFS and SMB.
  flock(against_fabric_, LOCK_UN);
  GRAPEVINE_TRY(runtime::LevelDbIndex::Open(place));
  return lock_out_fabric();
}

Result<void> SharedFolder::ShareChaincodes() {
  GRAPEVINE_TRY(files_.MakeFolder(OwnPartOf(folder_)));
  for (const char* const name : {"/lifecycle", "/externalbuilder"}) {
    GRAPEVINE_TRY(files_.MakeFolder(folder_ + name));
    // The link serves a node that is later given only its own part. ChaincodeFolder does without it.
    std::error_code ignored;
    fs::create_directory_symlink(std::string("..") + name, OwnPartOf(folder_) + name, ignored);
  }
  return {};
}

Result<void> SharedFolder::Import(const std::string& organization, const ImportControl& control) {
  std::vector<ImportedLedger> ledgers;
  if (std::error_code error; fs::exists(folder_ + "/ledgersData/ledgerProvider", error) || error) {
    auto done = ImportFabricFolder(files_, folder_, OwnPartOf(folder_), organization, control);
    // The damage may be in the node's own databases, which are repaired when they are opened again.
    if (!done && done.error().code == ErrorCode::kCorrupt) {
      done = ImportFabricFolder(files_, folder_, OwnPartOf(folder_), organization, control);
    }
    if (!done && MayBeUnreadableFile(done.error())) return ImportDespite(done.error(), control);
    if (!done) return std::unexpected(done.error());
    ledgers = std::move(done->ledgers);
  }
  for (const ImportedLedger& ledger : ledgers) {
    if (ledger.left_out.empty()) {
      log_.Info("channel {}: taken over from the Fabric peer, {} blocks and {} sets of private data", ledger.channel,
                ledger.height, ledger.private_sets);
    } else if (!ledger.was_here && !ledger.is_leaving) {
      log_.Warn("channel {}: not taken over from the Fabric peer: {}", ledger.channel, ledger.left_out);
    }
  }
  return OpenWayBack(std::move(ledgers));
}

Result<void> SharedFolder::ImportDespite(const base::Error& cause, const ImportControl& control) {
  GRAPEVINE_ASSIGN(auto&& ledgers, ImportOnlyBlocks(files_, folder_, cause, control));
  auto opened = OpenWayBack(std::move(ledgers));
  if (opened) way_back_->NoteDamage(cause);
  return opened;
}

Result<void> SharedFolder::OpenWayBack(std::vector<ImportedLedger> ledgers) {
  GRAPEVINE_ASSIGN(way_back_, WayBack::Open(files_, folder_, std::move(ledgers), log_));
  return {};
}

Result<void> SharedFolder::PrepareWayBack(const std::function<bool()>& stop_asked) {
  GRAPEVINE_ASSIGN(const auto& data, DataFolder::Open(files_, OwnPartOf(folder_)));
  auto prepared = way_back_->Prepare(*data, stop_asked);
  // The call after one that has met damage repairs the store of private data.
  return !prepared && prepared.error().code == ErrorCode::kCorrupt ? way_back_->Prepare(*data, stop_asked) : prepared;
}

Result<void> SharedFolder::GiveBack() {
  if (!is_attached_) {
    GRAPEVINE_TRY(PrepareWayBack({}));
  }
  return way_back_->Report();
}

}  // namespace grapevine::datafolder
