// A channel as the data folder has it, read by a job and taken up on the executor.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/result.h"
#include "ledger/ledger.h"
#include "msp/channel_config.h"
#include "storage/data_folder.h"

namespace grapevine::runtime {

struct StoredChannel {
  ledger::OpenedLedger ledger;
  // The configuration of the snapshot with which the ledger begins. It is ignored if a later block has one.
  std::optional<base::Result<msp::ChannelConfigPtr>> snapshot_config;

  // Neither a block nor a snapshot: it was never joined completely.
  bool is_empty() const { return ledger.store->height() == ledger.store->first_block() && !snapshot_config; }
  // The newest one; kCorrupt if there is none. See msp::ChannelConfig for `relatives`.
  base::Result<msp::ChannelConfigPtr> ReadConfig(msp::ChannelConfig::Relatives relatives) const;
};

// Opens the ledger of a channel, or makes one that begins with `start`. Takes minutes if many blocks are to be indexed;
// any thread. kCancelled if `stop` asks for it; DataFolder and ledger::BlockStore have the other errors.
base::Result<StoredChannel> OpenStoredChannel(DataFolder& data, const std::string& name, ledger::ChainStart start,
                                              const std::stop_token& stop);

}  // namespace grapevine::runtime
