#include "datafolder/takeover/take_over_check.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <limits>
#include <map>
#include <system_error>

#include "base/error_cause.h"
#include "datafolder/data_folder.h"
#include "datafolder/left_out_channels.h"
#include "datafolder/takeover/channel_copy.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_snapshots.h"
#include "ledger/sealed_files.h"
#include "node/applications/channel_needs.h"
#include "privatestore/sets/set_keys.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;

namespace {

// A Fabric peer with CouchDB has its world state elsewhere.
constexpr double kLeastLedgerPerBlockByte = 1.25;

bool FindFileSystem(fs::path folder, struct statfs& found) {
  while (statfs(folder.empty() ? "." : folder.c_str(), &found) != 0) {
    if (errno != ENOENT || !folder.has_relative_path()) return false;
    folder = folder.parent_path();
  }
  return true;
}

// Estimates what sealing saves of the last `bytes` of a channel. One more file than the newest is plain during a copy.
std::uint64_t EstimateSavingInCopy(base::FileSystem& files, const std::string& folder, std::uint64_t bytes) {
  constexpr std::uint64_t kFileBytes = ledger::BlockFilesLimits().max_file_bytes;
  if (bytes <= kFileBytes) return 0;
  const double part =
      static_cast<double>(bytes - kFileBytes) / static_cast<double>(std::max(bytes, BytesBelow(folder)));
  return static_cast<std::uint64_t>(part * static_cast<double>(ledger::EstimateSealingSaving(files, folder)));
}

bool MayReflink(const std::string& folder) {
  struct statfs found{};
  if (!FindFileSystem(folder, found)) return false;
  const auto type = static_cast<std::uint32_t>(found.f_type);
  return type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC;
}

}  // namespace

std::string DiskNeed::ToString() const {
  constexpr std::uint64_t kMegabyte = 1'000'000;
  return fmt::format("about {} MB of disk space, and {} MB are free", (bytes + kMegabyte - 1) / kMegabyte,
                     free_bytes / kMegabyte);
}

std::uint64_t BytesBelow(const std::string& folder) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    std::error_code no_size;
    const std::uintmax_t size = entry->file_size(no_size);
    if (!no_size) bytes += size;
  }
  return bytes;
}

std::uint64_t FreeBytesFor(const std::string& folder) {
  struct statfs found{};
  if (!FindFileSystem(folder, found) || found.f_blocks == 0) return std::numeric_limits<std::uint64_t>::max();
  return found.f_bavail * static_cast<std::uint64_t>(found.f_frsize);
}

bool IsFullDisk(const base::Error& error) { return base::LacksDiskSpace(error); }

DiskNeed EstimateDiskNeed(base::FileSystem& files, const std::string& from, const std::string& to,
                          const std::vector<std::string>& channels, const std::string& snapshots_folder,
                          bool compress) {
  std::uint64_t blocks = 0;
  std::uint64_t snapshots = 0;
  std::uint64_t saving = 0;
  for (const std::string& channel : channels) {
    const std::uint64_t to_copy = BlockBytesToCopy(files, from, to, channel);
    blocks += to_copy;
    if (compress) saving += EstimateSavingInCopy(files, ChainsFolder(from) + "/" + channel, to_copy);
    if (!BeginsWithSnapshot(files, from, channel) || HasChannelCopy(files, to, channel)) continue;
    const auto snapshot = FindFabricSnapshot(files, from, channel, snapshots_folder);
    if (snapshot) snapshots += BytesBelow(snapshot->folder);
  }
  // A snapshot is copied, and the world state that is made of it takes about as much again.
  double ledgers = static_cast<double>(blocks) * kLeastLedgerPerBlockByte + static_cast<double>(snapshots);
  if (blocks > 0) {
    const auto all_blocks = static_cast<double>(std::max(blocks, BytesBelow(ChainsFolder(from))));
    const double ratio = static_cast<double>(BytesBelow(from + "/ledgersData")) / all_blocks;
    ledgers = std::max(ledgers, static_cast<double>(blocks) * ratio);
  }
  const std::uint64_t bytes = static_cast<std::uint64_t>(ledgers) + snapshots;
  return {.bytes = bytes - saving,
          .least_bytes = bytes - (MayReflink(to) && !compress ? blocks : saving),
          .free_bytes = FreeBytesFor(to)};
}

config::ConfigFindings CheckTakeOver(base::FileSystem& files, const config::Configuration& configuration) {
  using config::Severity;
  const std::string& from = configuration.shared_folder;
  const std::string& to = configuration.data_folder;
  config::ConfigFindings findings;
  if (from.empty()) return findings;
  const auto add = [&](Severity severity, std::string rule, std::string remedy) {
    findings.push_back({severity, "peer.fileSystemPath", from, std::move(rule), std::move(remedy)});
  };
  std::vector<std::string> channels;
  for (const std::string& channel : files.List(ChainsFolder(from)).value_or(std::vector<std::string>())) {
    if (!IsChannelName(channel) || files.List(ChainsFolder(to) + "/" + channel)) continue;
    if (BeginsWithSnapshot(files, from, channel)) {
      if (LeftOutRecords(files, to).IsDismissed(channel).value_or(false)) continue;
      const auto snapshot = FindFabricSnapshot(files, from, channel, configuration.snapshots_folder);
      if (!snapshot) {
        add(Severity::kWarning, fmt::format("channel {} will be left out", channel), snapshot.error().message);
        continue;
      }
      add(Severity::kNote,
          fmt::format("channel {} is taken over from the snapshot '{}', with the blocks from {} on", channel,
                      snapshot->folder, snapshot->chain_start.first_block),
          "keep that snapshot until the take-over has copied it");
    }
    channels.push_back(channel);
  }
  if (channels.empty()) return findings;
  const DiskNeed need =
      EstimateDiskNeed(files, from, to, channels, configuration.snapshots_folder, configuration.blocks.compress);
  const std::string rule = fmt::format("taking over {} needs {}", fmt::join(channels, ", "), need.ToString());
  if (need.free_bytes >= need.bytes) {
    add(Severity::kNote, rule, "`grapevine node prepare` does most of the work while the Fabric peer runs");
  } else if (need.free_bytes >= need.least_bytes) {
    add(Severity::kWarning, rule, "enlarge the volume, unless its file system has reflinks");
  } else {
    add(Severity::kError, rule, "enlarge the volume, or import into a folder on another one");
  }
  return findings;
}

config::ConfigFindings CheckMissingPrivateData(base::FileSystem& files, const config::Configuration& configuration,
                                               const base::Result<std::string>& scratch) {
  const std::string& from = configuration.shared_folder;
  config::ConfigFindings findings;
  const bool has_run = files.OpenForRead(configuration.data_folder + "/grapevine/incarnation").has_value();
  const bool has_channels =
      !from.empty() && !files.List(ChainsFolder(from)).value_or(std::vector<std::string>()).empty();
  if (!has_channels || (has_run && !IsFabricPeerRunning(from))) return findings;
  const auto folder = scratch ? FabricFolder::OpenRunning(files, from, *scratch) : std::unexpected(scratch.error());
  const auto ledgers = folder ? (*folder)->Ledgers() : std::unexpected(folder.error());
  if (!ledgers) {
    return {{config::Severity::kNote, "peer.fileSystemPath", from,
             "the Fabric peer's private data was not checked: " + ledgers.error().message,
             "`grapevine node prepare` checks it"}};
  }
  for (const FabricLedger& ledger : *ledgers) {
    std::map<privatestore::CollectionName, std::size_t> counts;
    for (const privatestore::SetPlace& place : ledger.missing_sets) ++counts[CollectionOf(place)];
    for (const auto& [name, count] : counts) {
      findings.push_back({config::Severity::kWarning, "peer.fileSystemPath", from,
                          fmt::format("channel {}: the Fabric peer lacks {} private write sets of collection '{}' of "
                                      "chaincode '{}', so queries of that collection will be refused if they have a "
                                      "current value",
                                      ledger.channel, count, name.second, name.first),
                          node::kRemedyBeforeTakeOver});
    }
  }
  return findings;
}

bool IsFabricPeerRunning(const std::string& folder) {
  const int lock = open((folder + "/ledgersData/fileLock/LOCK").c_str(), O_RDONLY | O_CLOEXEC);
  if (lock < 0) return false;
  const bool is_running = flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  close(lock);
  return is_running;
}

}  // namespace grapevine::datafolder
