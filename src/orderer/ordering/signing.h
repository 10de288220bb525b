// What an orderer signs: blocks and configuration transactions (docs/protocol/ordering.md#blocks).
//
// The functions may run on any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/random.h"
#include "base/result.h"
#include "msp/signer.h"

namespace grapevine::ordering {

// The identity with which an orderer signs.
struct SigningIdentity {
  base::Bytes serialized;  // a msp.SerializedIdentity
  msp::Signer sign;
};

// Returns the 24 bytes that make one signature header differ from all others.
std::string MakeNonce(base::Random& random);

// Where a block stands in its chain.
struct BlockPosition {
  std::uint64_t number = 0;
  std::string previous_hash;
  std::uint64_t last_config = 0;  // the newest configuration block, which may be this one
};

// Returns the serialised common.Block that holds `envelopes`. It fails only if signing does.
base::Result<base::Bytes> MakeBlock(const BlockPosition& position, std::span<const base::ByteView> envelopes,
                                    const SigningIdentity& orderer, base::ByteView nonce);

// Returns the serialised common.Envelope of type CONFIG around a serialised common.ConfigEnvelope.
base::Result<std::string> MakeConfigTransaction(const std::string& channel, base::ByteView config_envelope,
                                                base::WallTime now, const SigningIdentity& orderer,
                                                base::ByteView nonce);

}  // namespace grapevine::ordering
