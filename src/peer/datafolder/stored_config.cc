#include "datafolder/stored_config.h"

#include <cstdint>

#include "committer/snapshot_reader.h"
#include "datafolder/data_folder.h"
#include "datafolder/snapshot_ledger.h"
#include "datafolder/takeover/fabric_folder.h"
#include "ledger/block_files.h"

namespace grapevine::datafolder {

base::Result<std::string> ReadNewestConfigBlock(base::FileSystem& files, const std::string& ledger_folder) {
  constexpr std::uint64_t kAnyBlock = UINT64_MAX;
  GRAPEVINE_ASSIGN(const auto& numbers, ledger::ListBlockFiles(files, ledger_folder));
  std::string found;
  std::uint64_t wanted = kAnyBlock;
  for (auto number = numbers.rbegin(); number != numbers.rend() && found.empty(); ++number) {
    const auto visit = [&, last = wanted](const ledger::BlockView& block) {
      if (ledger::IsConfigBlock(block)) found = ledger::SerializeBlock(block);
      wanted = ledger::LastConfigNumber(block).value_or(kAnyBlock);
      return block.header.number < last;
    };
    GRAPEVINE_TRY(VisitFabricBlocks(files, ledger::BlockFilePath(ledger_folder, *number), visit));
  }
  return found;
}

base::Result<msp::ChannelConfigPtr> ReadStoredConfig(base::FileSystem& files, const std::string& data_folder,
                                                     const std::string& channel) {
  const std::string folder = ChainsFolder(data_folder) + "/" + channel;
  GRAPEVINE_ASSIGN(const auto& block, ReadNewestConfigBlock(files, folder));
  if (!block.empty()) return msp::ChannelConfig::FromBlock(block);
  return committer::ReadSnapshotConfig({.files = &files, .folder = SnapshotFolderOf(folder)}, channel);
}

}  // namespace grapevine::datafolder
