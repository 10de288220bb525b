#include "datafolder/takeover/fabric_snapshots.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "committer/snapshot_reader.h"
#include "datafolder/data_folder.h"
#include "ledger/block_files.h"
#include "ledger/chain_start.h"

namespace grapevine::datafolder {

namespace {

// Sets the snapshot's place in the block files. Returns false if they do not continue it.
bool LocateSnapshot(base::FileSystem& files, const std::string& blocks, FabricSnapshot& snapshot) {
  const auto start = ledger::ReadChainStart(files, blocks);
  const auto numbers = ledger::ListBlockFiles(files, blocks);
  if (!start || !numbers) return false;
  snapshot.first = {numbers->empty() ? 0 : numbers->front(), 0};
  snapshot.chain_start = *start;
  const std::uint64_t last = snapshot.info.last_block;
  if (last < start->first_block) {
    snapshot.next = snapshot.first;
    return *start == ledger::ChainStart{last + 1, snapshot.info.last_block_hash};
  }
  for (const std::uint64_t number : *numbers | std::views::reverse) {
    auto file = files.OpenForRead(ledger::BlockFilePath(blocks, number));
    if (!file) return false;
    ledger::RecordReader reader(std::move(*file), 0, ledger::BlockFilesLimits().max_record_bytes,
                                ledger::RecordReader::kSingleBytes);
    for (auto next = reader.Next(); next && next->state == ledger::ReadState::kRecord; next = reader.Next()) {
      if (next->block.header.number > last) break;
      if (next->block.header.number < last) continue;
      snapshot.next = {number, reader.offset()};
      snapshot.record_bytes = next->record.size();
      return next->block.header.Hash().view() == snapshot.info.last_block_hash;
    }
  }
  return false;
}

}  // namespace

bool BeginsWithSnapshot(base::FileSystem& files, const std::string& fabric_folder, const std::string& channel) {
  const auto start = ledger::ReadChainStart(files, ChainsFolder(fabric_folder) + "/" + channel);
  return !start || start->first_block > 0;
}

base::Result<FabricSnapshot> FindFabricSnapshot(base::FileSystem& files, const std::string& fabric_folder,
                                                const std::string& channel, const std::string& snapshots_folder) {
  std::vector<FabricSnapshot> found;
  std::string folder;
  for (const std::string& root : {fabric_folder + "/snapshots", snapshots_folder}) {
    if (root.empty()) continue;
    folder = root + "/completed/" + channel;
    for (const std::string& name : files.List(folder).value_or(std::vector<std::string>())) {
      auto info = committer::ReadSnapshotInfo({.files = &files, .folder = folder + "/" + name});
      if (info && info->channel == channel) found.push_back({folder + "/" + name, std::move(*info), {}, 0});
    }
  }
  std::ranges::sort(found, {}, [](const FabricSnapshot& snapshot) { return snapshot.info.last_block; });
  for (FabricSnapshot& snapshot : found) {
    if (LocateSnapshot(files, ChainsFolder(fabric_folder) + "/" + channel, snapshot)) return std::move(snapshot);
  }
  return base::Fail(base::ErrorCode::kNotFound,
                    "it begins with a snapshot, and '{}' has none that its blocks continue: have the Fabric peer make "
                    "one with `peer snapshot submitrequest -c {} -b 0`, or once this peer runs, `grapevine channel "
                    "join --snapshot FOLDER`",
                    folder, channel);
}

}  // namespace grapevine::datafolder
