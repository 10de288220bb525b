// Checks that a client may write to a channel or read its blocks (docs/protocol/ordering.md#broadcast).
//
// The functions verify signatures, so they run on workers.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "msp/block_verifier.h"
#include "msp/channel_config.h"
#include "ordering/channel_rules.h"
#include "ordering/message.h"

namespace grapevine::ordering {

// The identities of senders under one configuration, kept so that each certificate is examined only once.
using KnownSenders = msp::BlockSigners;

// Checks the size of a message, the expiry of its sender's certificate and the policy Writers, in this order.
Checked<void> CheckWriter(const ChannelRules& rules, const Message& message, base::WallTime now, KnownSenders& known);
// Checks a message that is no configuration update: its type, maintenance mode, and then what CheckWriter does.
Checked<void> CheckTransaction(const ChannelRules& rules, const Message& message, base::WallTime now,
                               KnownSenders& known);

// Evaluates the policy Readers on a request to Deliver, and returns when the reader's certificate expires.
base::Result<base::WallTime> CheckReader(const msp::ChannelConfig& config, const msp::SignedData& request);

}  // namespace grapevine::ordering
