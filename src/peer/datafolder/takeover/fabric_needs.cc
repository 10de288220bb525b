#include "datafolder/takeover/fabric_needs.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "committer/snapshot_reader.h"
#include "datafolder/data_folder.h"
#include "datafolder/stored_config.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_snapshots.h"
#include "ledger/block_files.h"
#include "ledger/transaction_codes.h"
#include "state/memory_state.h"
#include "validation/chaincode_definitions.h"
#include "validation/transaction.h"

namespace grapevine::datafolder {
namespace {

// Returns what the valid transactions of a block write to the namespaces of the two lifecycles.
state::BlockChanges LifecycleChangesOf(const ledger::BlockView& block) {
  const auto copy = [](const std::vector<state::KeyWrite>& writes, state::KeyChanges& to) {
    for (const state::KeyWrite& write : writes) {
      to.Set({.key = write.key, .value = write.is_delete ? "" : write.value});
    }
  };
  state::BlockChanges changes;
  const base::ByteView codes = ledger::TransactionCodes(block).value_or("");
  for (std::size_t i = 0; i < codes.size(); ++i) {
    if (static_cast<validation::Code>(codes[i]) != validation::Code::kValid) continue;
    const validation::Transaction transaction = validation::ParseTransaction(block.transactions[i]);
    if (!transaction.results) continue;
    for (const state::NamespaceSet& set : transaction.results->namespaces) {
      if (set.name != validation::kLifecycleNamespace && set.name != validation::kLegacyNamespace) continue;
      state::NamespaceChanges& to = changes.updates[std::string(set.name)];
      copy(set.writes, to.keys);
      for (const state::CollectionSet& one : set.collections) copy(one.writes, to.collections[std::string(one.name)]);
    }
  }
  return changes;
}

}  // namespace

base::Result<node::ChannelNeeds> ReadFabricNeeds(base::FileSystem& files, const config::Configuration& configuration,
                                                 const std::string& from, const std::string& channel,
                                                 bool with_chaincodes) {
  const std::string folder = ChainsFolder(from) + "/" + channel;
  GRAPEVINE_ASSIGN(const auto& block, ReadNewestConfigBlock(files, folder));
  if (block.empty()) {
    GRAPEVINE_ASSIGN(const auto& snapshot, FindFabricSnapshot(files, from, channel, configuration.snapshots_folder));
    auto config = committer::ReadSnapshotConfig({.files = &files, .folder = snapshot.folder}, channel);
    if (!config && config.error().code != base::ErrorCode::kInvalid) return std::unexpected(config.error());
    return node::ChannelNeeds{.config = std::move(config)};
  }
  auto config = msp::ChannelConfig::FromBlock(block);
  if (!config || !with_chaincodes) return node::ChannelNeeds{.config = std::move(config)};
  state::MemoryState lifecycles;
  GRAPEVINE_ASSIGN(const auto& numbers, ledger::ListBlockFiles(files, folder));
  for (const std::uint64_t number : numbers) {
    const auto read =
        VisitFabricBlocks(files, ledger::BlockFilePath(folder, number), [&](const ledger::BlockView& next) {
          lifecycles.Apply(LifecycleChangesOf(next));
          return true;
        });
    if (!read) return std::unexpected(read.error());
  }
  return node::ReadChannelNeeds(lifecycles, std::move(*config), configuration.organization);
}

}  // namespace grapevine::datafolder
