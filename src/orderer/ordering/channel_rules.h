// A channel's configuration as an orderer needs it (docs/protocol/ordering.md#checks-of-a-configuration).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "common/configtx.pb.h"
#include "msp/channel_config.h"
#include "ordering/block_cutter.h"
#include "ordering/signing.h"

namespace grapevine::ordering {

// The rules are immutable and shared, and any thread may use them.
struct ChannelRules {
  ::common::Config tree;
  msp::ChannelConfigPtr config;  // Even its tree lacks the application's capabilities, which concern only peers.
  BatchSize batch_size;
  bool checks_expiry = false;           // whether the certificates of senders may not have expired
  std::vector<std::string> consenters;  // the TLS server certificate of each, as PEM
};
using ChannelRulesPtr = std::shared_ptr<const ChannelRules>;

// Fails with kInvalid if the configuration is illegal in itself. MSPs that `previous` has are not set up again.
base::Result<ChannelRulesPtr> MakeRules(const std::string& channel, ::common::Config tree,
                                        const ChannelRules* previous = nullptr);
// Reads the rules from a serialised configuration block.
base::Result<ChannelRulesPtr> RulesOfBlock(base::ByteView block);

// Fails with kInvalid unless the channel has exactly one consenter, of a type that peers of every version follow.
base::Result<void> CheckSingleConsenter(const ChannelRules& rules);
// Fails with kInvalid if peers would refuse the blocks that `orderer` signs.
base::Result<void> CheckMaySignBlocks(const ChannelRules& rules, const SigningIdentity& orderer);

}  // namespace grapevine::ordering
