// The two serialised forms of a block, common.Block of the network and the record of block files, and the rules of the
// chain (docs/protocol/ledger.md#block-files).
//
// Pure functions, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/block.h"

namespace grapevine::ledger {

using msp::BlockView;
using msp::IsConfigBlock;
using msp::ParseBlock;

// These are the header hashes of a block and of the one before it.
struct BlockHashes {
  std::string own;
  std::string previous;
};
// Takes them from a serialised common.Block, or passes the error on.
base::Result<BlockHashes> HashesOf(const base::Result<base::Bytes>& block);

// Slot of the metadata.
inline constexpr std::size_t kTransactionsFilterSlot = 2;

// The canonical serialised form, as Go writes a block that it has read from a file.
std::string SerializeBlock(const BlockView& block);
// These give the size and the bytes of that form, for a message that contains the block.
std::size_t SerializedSize(const BlockView& block);
void AppendSerialized(std::string& out, const BlockView& block);

// record = varint(BodySize) body.
std::size_t BodySize(const BlockView& block);
std::size_t RecordSize(const BlockView& block);
// Position of the first transaction's length within the record.
std::size_t TransactionsOffset(const BlockView& block);
void AppendRecord(std::string& out, const BlockView& block);

enum class BodyState { kComplete, kTruncated, kMalformed };

// What could be read of a record's body.
struct DecodedBody {
  BodyState state = BodyState::kMalformed;
  BlockView block;  // when kTruncated: the parts before the end of the input
  bool has_number = false;
  bool has_hashes = false;
  const char* problem = "";  // when not complete
};
DecodedBody DecodeBody(base::ByteView body);

// The rules of the chain: number, previous hash (empty in block 0) and data hash. kInvalid names what differs.
base::Result<void> CheckLink(const BlockView& block, std::uint64_t number, base::ByteView previous_hash);
// This one is for a caller that has computed block.DataHash() already.
base::Result<void> CheckLink(const BlockView& block, std::uint64_t number, base::ByteView previous_hash,
                             const crypto::Digest& data_hash);

// Number of the newest configuration block up to this one: its own if it is one, else what its orderer states. kInvalid
// if it states none or a later one.
base::Result<std::uint64_t> LastConfigNumber(const BlockView& block);

// Stored in slot 2 for a transaction that nobody has validated (Fabric's NOT_VALIDATED).
inline constexpr char kNotValidated = static_cast<char>(254);

// What a node that does not validate stores (docs/protocol/ledger.md#metadata): slot 2 must have one code per
// transaction, since the index and Go tools read it; received codes of the right length stay. All other slots, the
// signed slot 0 above all, stay as they are. `filter` is storage for the codes and must outlive `block`.
void FillTransactionsFilter(BlockView& block, std::string& filter);

}  // namespace grapevine::ledger
