#include "datafolder/takeover/restored_blocks.h"

#include <vector>

#include "datafolder/data_folder.h"
#include "os/folder_draft.h"

namespace grapevine::datafolder {

base::Result<void> AdoptRestoredBlocks(base::FileSystem& files, const std::string& shared_folder,
                                       const std::string& data_folder, const base::Logger& log) {
  // The import handles a Fabric peer's folder, and reports an error of reading it.
  const auto fabric = files.List(shared_folder + "/ledgersData/ledgerProvider");
  if (fabric || fabric.error().code != base::ErrorCode::kNotFound) return {};
  const std::string chains = ChainsFolder(shared_folder);
  auto channels = files.List(chains).value_or(std::vector<std::string>());
  std::erase_if(channels, [](const std::string& name) { return !IsChannelName(name); });
  if (channels.empty()) return {};
  GRAPEVINE_ASSIGN(const auto& data, DataFolder::Open(files, data_folder));
  const bool has_private_store = runtime::IsTaken(shared_folder + "/ledgersData/pvtdataStore");
  for (const std::string& channel : channels) {
    const std::string restored = chains + "/" + channel;
    if (data->HasLedger(channel)) {
      log.Warn("channel {}: the blocks in '{}' are not used, because this peer has its own in '{}'", channel, restored,
               data->LedgerFolder(channel));
    } else if (has_private_store) {
      log.Warn(
          "channel {}: the blocks in '{}' are not used, because the Fabric peer's list of channels is missing: restore "
          "ledgersData/ledgerProvider, too",
          channel, restored);
    } else {
      GRAPEVINE_TRY(data->AdoptLedger(channel, restored));
      log.Info("channel {}: the restored blocks in '{}' are moved to '{}'", channel, restored,
               data->LedgerFolder(channel));
    }
  }
  return files.SyncFolder(chains);
}

}  // namespace grapevine::datafolder
