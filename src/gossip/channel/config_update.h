// The steps that follow a channel's configuration block, for the peer and for a member without a ledger. Call
// TrustConfig and then ReconfigureGossip, on gossip's executor.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "channel/config.h"
#include "msp/channel_config.h"
#include "msp/msp_message_crypto.h"

namespace grapevine::channel {

class GossipService;

// Replaces a channel's TLS authorities with these PEM texts.
using SetTlsAuthorities = std::function<base::Result<void>(const std::vector<std::string>&)>;

// Makes TLS and `crypto`, which may be null, follow the configuration of the channel `name`. An error changes nothing.
base::Result<void> TrustConfig(const std::string& name, const msp::ChannelConfigPtr& config,
                               const SetTlsAuthorities& set_authorities, msp::MspMessageCrypto* crypto);

// Returns the configuration's sequence, its application organisations and their anchor peers.
JoinMessage JoinMessageOf(const msp::ChannelConfig& config);

// Applies the organisations and anchor peers, and purges the identities that are no longer valid.
void ReconfigureGossip(GossipService& gossip, const std::string& name, const JoinMessage& join);

}  // namespace grapevine::channel
