// The ledgers of an orderer's channels, in the layout of Fabric's orderer (docs/protocol/ordering.md#what-is-stored).
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "ledger/ledger.h"
#include "msp/block.h"

namespace grapevine::ordering {

// This is a value that jobs copy. All methods block on the disk, and only one at a time may work on a channel. After a
// crash a channel is there whole or not at all. The file system and the index must outlive it and its ledgers.
class LedgerFolder {
 public:
  LedgerFolder(base::FileSystem& files, base::KeyValueIndex& index, std::string folder)
      : files_(&files), index_(&index), folder_(std::move(folder)) {}

  // Finishes interrupted removals and opens the ledgers of all channels. An interrupted join has made no channel.
  base::Result<std::vector<ledger::OpenedLedger>> OpenAll() const;
  // Makes a ledger that begins with the configuration block `first`. Precondition: the channel has no open ledger.
  base::Result<ledger::OpenedLedger> Create(const std::string& channel, const msp::Block& first) const;
  // Deletes the channel's blocks. Precondition: its ledger is closed.
  base::Result<void> Remove(const std::string& channel) const;

 private:
  std::string ChainsFolder() const { return folder_ + "/chains"; }
  std::string RemovalsFolder() const { return folder_ + "/pendingops/remove"; }
  base::Result<std::vector<std::string>> NamesIn(const std::string& folder) const;
  base::Result<void> Erase(const std::string& channel) const;
  ledger::BlockStoreConfig StoreOf(const std::string& channel) const;

  base::FileSystem* files_;
  base::KeyValueIndex* index_;
  std::string folder_;
};

}  // namespace grapevine::ordering
