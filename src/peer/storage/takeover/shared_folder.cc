#include "storage/takeover/shared_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <vector>

#include "database/leveldb_index.h"
#include "storage/data_folder.h"
#include "storage/takeover/fabric_folder.h"
#include "storage/takeover/way_back.h"

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

std::string ChaincodeFolder(const std::string& data_folder, const std::string& shared_folder, const std::string& name) {
  std::error_code error;
  const bool is_own = shared_folder.empty() || fs::exists(data_folder + "/" + name, error);
  return (is_own ? data_folder : shared_folder) + "/" + name;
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

Result<bool> SharedFolder::Unjoin(base::FileSystem& files, const std::string& folder, const std::string& channel) {
  SharedFolder shared(files, folder, {});
  Result<void> done = shared.Lock();
  if (done) done = RemoveWayBack(folder, channel);
  if (!done) return base::Wrap(done.error(), "cannot change '{}'", folder);
  return UnjoinFabricPeer(folder, channel);
}

SharedFolder::SharedFolder(base::FileSystem& files, std::string folder, base::Logger log)
    : files_(files), folder_(std::move(folder)), log_(std::move(log)) {}

SharedFolder::~SharedFolder() {
  way_back_.reset();
  if (against_fabric_ >= 0) close(against_fabric_);
}

Result<void> SharedFolder::Lock() {
  const std::string place = folder_ + "/ledgersData/fileLock";
  if (auto made = files_.MakeFolder(place); !made) return made;
  against_fabric_ = open((place + "/LOCK").c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, DEFFILEMODE);
  if (against_fabric_ < 0) return Fail(ErrorCode::kIo, "cannot open '{}/LOCK': {}", place, std::strerror(errno));
  const auto lock_out_fabric = [&]() -> Result<void> {
    if (flock(against_fabric_, LOCK_SH | LOCK_NB) == 0) return {};
    return Fail(ErrorCode::kUnavailable, "a Fabric peer runs there: stop it first");
  };
  if (auto locked = lock_out_fabric(); !locked) return locked;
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
  if (const auto database = LevelDbIndex::Open(place); !database) return std::unexpected(database.error());
  return lock_out_fabric();
}

Result<void> SharedFolder::ShareChaincodes() {
  if (auto made = files_.MakeFolder(OwnPartOf(folder_)); !made) return made;
  for (const char* const name : {"/lifecycle", "/externalbuilder"}) {
    if (auto made = files_.MakeFolder(folder_ + name); !made) return made;
    // The link serves a node that is later given only its own part. ChaincodeFolder does without it.
    std::error_code ignored;
    fs::create_directory_symlink(std::string("..") + name, OwnPartOf(folder_) + name, ignored);
  }
  return {};
}

Result<void> SharedFolder::Import(const std::string& organization, const ImportControl& control) {
  std::vector<ImportedLedger> ledgers;
  if (std::error_code error; fs::exists(folder_ + "/ledgersData/ledgerProvider", error)) {
    auto done = ImportFabricFolder(files_, folder_, OwnPartOf(folder_), organization, control);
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
  auto way_back = WayBack::Open(files_, folder_, std::move(ledgers), log_);
  if (!way_back) return std::unexpected(way_back.error());
  way_back_ = std::move(*way_back);
  return {};
}

Result<void> SharedFolder::PrepareWayBack(const std::function<bool()>& stop_asked) {
  const auto data = DataFolder::Open(files_, OwnPartOf(folder_));
  return data ? way_back_->Prepare(**data, stop_asked) : std::unexpected(data.error());
}

Result<void> SharedFolder::GiveBack() {
  if (!is_attached_) {
    if (auto prepared = PrepareWayBack({}); !prepared) return prepared;
  }
  return way_back_->Report();
}

}  // namespace grapevine::runtime
