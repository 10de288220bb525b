#include "datafolder/stored_channel.h"

#include <utility>

#include "base/error_cause.h"
#include "committer/snapshot_reader.h"
#include "committer/stored_configs.h"

namespace grapevine::datafolder {

using base::Result;

Result<StoredChannel> OpenStoredChannel(DataFolder& data, const std::string& name, ledger::ChainStart start,
                                        const std::stop_token& stop) {
  return OpenStoredChannelUntil(data, name, std::move(start), [&stop] { return stop.stop_requested(); });
}

Result<StoredChannel> OpenStoredChannelUntil(DataFolder& data, const std::string& name, ledger::ChainStart start,
                                             const ledger::StopAsked& stop_asked) {
  if (data.IsPaused(name)) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "ledger [{0}] already exists with state [INACTIVE]: stop the peer, and resume the channel by "
                      "`grapevine node resume -c {0}`",
                      name);
  }
  const bool joins_by_block = start.first_block > 0;
  GRAPEVINE_ASSIGN(auto&& ledger, data.OpenLedger(name, std::move(start), stop_asked));
  StoredChannel stored{.ledger = std::move(ledger), .snapshot_config = {}};
  if (stored.ledger.config_block) {
    auto check = [newest = stored.ledger.config_block->block,
                  snapshot = data.FindSnapshot(name)](const ledger::BlockStore& store) {
      return committer::CheckStoredConfigs(store, newest, snapshot);
    };
    const auto checked = check(*stored.ledger.store);
    if (!checked && checked.error().cause == base::ErrorCause::kRefusedUpdate) return std::unexpected(checked.error());
    // A damaged ledger must open, because only a running channel repairs its blocks.
    if (!checked) stored.check_configs = std::move(check);
    return stored;
  }
  // A join may find the world state of an earlier ledger.
  GRAPEVINE_ASSIGN(const auto& snapshot, joins_by_block ? data.FindSnapshot(name) : data.FindNeededSnapshot(name));
  if (snapshot) stored.snapshot_config = committer::ReadSnapshotConfig(*snapshot, name);
  return stored;
}

}  // namespace grapevine::datafolder
