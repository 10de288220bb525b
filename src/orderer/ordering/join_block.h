// Checks the block with which an orderer begins a channel (docs/protocol/ordering.md#joining).
//
// The functions examine certificates, so they run on workers.
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "msp/block.h"
#include "ordering/channel_rules.h"
#include "ordering/signing.h"

namespace grapevine::ordering {

// Returns the rules of an intact configuration block of an application channel, and kInvalid for anything else.
base::Result<ChannelRulesPtr> ReadJoinBlock(const msp::Block& block);

// Fails with kInvalid unless this node alone can order the channel. The consenter must have the key of
// `tls_certificate`, which is PEM; that is not checked if it is empty.
base::Result<void> CheckMayOrder(const ChannelRules& rules, const SigningIdentity& orderer,
                                 base::ByteView tls_certificate);

}  // namespace grapevine::ordering
