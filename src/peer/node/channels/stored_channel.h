// A channel as the disk has it, read by a job and taken up on the executor.
#pragma once

#include <functional>
#include <optional>

#include "base/result.h"
#include "ledger/ledger.h"
#include "msp/channel_config.h"

namespace grapevine::node {

struct StoredChannel {
  ledger::OpenedLedger ledger;
  // The configuration of the snapshot with which the ledger begins. It is ignored if a later block has one.
  std::optional<base::Result<msp::ChannelConfigPtr>> snapshot_config;
  // This is set if the stored configuration updates could not all be checked (see ChannelSetup::check_configs).
  std::function<base::Result<void>(const ledger::BlockStore&)> check_configs{};

  // Neither a block nor a snapshot: it was never joined completely.
  bool is_empty() const { return ledger.store->height() == ledger.store->first_block() && !snapshot_config; }
  // The newest one; kCorrupt if there is none. See msp::ChannelConfig for `relatives`.
  base::Result<msp::ChannelConfigPtr> ReadConfig(msp::ChannelConfig::Relatives relatives) const {
    if (ledger.config_block) return msp::ChannelConfig::FromBlock(ledger.config_block->block, relatives);
    if (snapshot_config) return *snapshot_config;
    return base::Fail(base::ErrorCode::kCorrupt, "its ledger has no configuration block");
  }
};

}  // namespace grapevine::node
