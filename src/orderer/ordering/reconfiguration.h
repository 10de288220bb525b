// Turns a client's configuration update into the transaction that puts it in force, or refuses it
// (docs/protocol/ordering.md#configuration-updates).
#pragma once

#include "base/bytes.h"
#include "base/executor.h"
#include "ordering/channel_rules.h"
#include "ordering/message.h"
#include "ordering/signing.h"

namespace grapevine::ordering {

struct Reconfiguration {
  base::Bytes transaction;  // a serialised common.Envelope of type CONFIG, which gets a block of its own
  ChannelRulesPtr rules;    // take effect once that block is written
};

// `message` is of type CONFIG_UPDATE. The function verifies and makes signatures, so it runs on a worker.
Checked<Reconfiguration> Reconfigure(const ChannelRules& current, const Message& message, base::WallTime now,
                                     const SigningIdentity& orderer, base::ByteView nonce);

}  // namespace grapevine::ordering
