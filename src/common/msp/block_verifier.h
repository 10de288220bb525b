// Whether a block is genuine: of this channel, signed as its configuration asks (docs/protocol/identities.md#blocks).
//
// Pure functions over immutable configurations: run them on workers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/block.h"
#include "msp/channel_config.h"

namespace grapevine::msp {

// The deserialised identities that have signed a channel's blocks so far: each certificate is parsed and its chain
// checked once, not for every block. It belongs to one configuration. A value: copies share the identities, and each
// job has a copy of its own.
class BlockSigners {
 public:
  // Deserialises like MspManager::Deserialize. Remembers the first kMaxKnown of usual size; consenters are fewer.
  base::Result<IdentityPtr> Deserialize(const MspManager& manager, const base::Bytes& identity);

 private:
  static constexpr std::size_t kMaxKnown = 64;

  std::map<base::Bytes, IdentityPtr> known_;
};

// `block` is a serialised common.Block that is claimed to be number `number` of the channel of `config`. kInvalid:
// malformed or inconsistent; kDenied: not signed as the policy asks. A configuration block after that of `config` must
// also pass CheckConfigTransaction, which has its own errors.
base::Result<void> VerifyBlock(const ChannelConfig& config, std::uint64_t number, base::ByteView block);
base::Result<void> VerifyBlock(const ChannelConfig& config, std::uint64_t number, base::ByteView block,
                               BlockSigners& signers);
base::Result<void> VerifyBlock(const ChannelConfig& config, std::uint64_t number, const BlockView& block,
                               BlockSigners& signers);
// This one is for a caller that has computed block.DataHash() already.
base::Result<void> VerifyBlock(const ChannelConfig& config, std::uint64_t number, const BlockView& block,
                               const crypto::Digest& data_hash, BlockSigners& signers);

// Header and metadata only, for a block without data.
base::Result<void> VerifyBlockAttestation(const ChannelConfig& config, base::ByteView block);
base::Result<void> VerifyBlockAttestation(const ChannelConfig& config, base::ByteView block, BlockSigners& signers);

// The element of a block's data is an envelope with payload and signature in its one canonical encoding, unknown fields
// only behind them. Otherwise two peers could hold different bytes for one transaction id.
base::Result<void> CheckTransactionIsWellFormed(base::ByteView envelope);

}  // namespace grapevine::msp
