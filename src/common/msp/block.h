// A block taken apart in place, as the rules about signatures and configurations need it.
//
// Pure functions, any thread. Everything borrows from the serialised block.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "crypto/hash.h"

namespace grapevine::msp {

// More transactions or metadata items than this are refused: bookkeeping per item must not become an attack.
inline constexpr std::size_t kMaxBlockItems = 1 << 20;

struct BlockHeader {
  std::uint64_t number = 0;
  base::ByteView previous_hash;
  base::ByteView data_hash;

  // DER, what header hashes and signatures cover.
  std::string Encode() const;
  // The next block's previous_hash.
  crypto::Digest Hash() const;
};

struct BlockView {
  bool has_header = false;
  BlockHeader header;
  std::vector<base::ByteView> transactions;  // each a serialised common.Envelope
  std::vector<base::ByteView> metadata;      // slot 0: signatures, 1: last configuration (old)

  // Hashes all transactions, concatenated without separators.
  crypto::Digest DataHash() const;
};

// Decodes a serialised common.Block; presence of its parts is checked by the rules that need them.
base::Result<BlockView> ParseBlock(base::ByteView serialized);

// A serialised common.Block on its way, taken apart once, when it comes in. Any bytes make a block, which may be
// malformed. A value: copies share everything. Immutable, any thread.
class Block {
 public:
  Block() : Block(base::Bytes()) {}
  Block(base::Bytes serialized);                           // NOLINT(google-explicit-constructor)
  operator const base::Bytes&() const { return bytes(); }  // NOLINT(google-explicit-constructor)

  const base::Bytes& bytes() const { return content_->bytes; }
  std::size_t size() const { return bytes().size(); }
  // Borrows from the bytes; not set: why it is no block.
  const base::Result<BlockView>& view() const { return content_->view; }
  // The raw hash of the header; empty if there is no header.
  const std::string& hash() const { return content_->hash; }
  bool is_config() const { return content_->is_config; }
  // Returns view()->DataHash(). Once that has proved to be what the header states, the block and its copies do not hash
  // their transactions again. Precondition: the view is set.
  crypto::Digest DataHash() const;

  friend bool operator==(const Block& a, const Block& b) { return a.content_ == b.content_ || a.bytes() == b.bytes(); }

 private:
  struct Content {
    base::Bytes bytes;
    base::Result<BlockView> view;
    std::string hash;
    bool is_config = false;
    mutable std::atomic<bool> states_its_data_hash = false;
  };
  std::shared_ptr<const Content> content_;
};

// What a transaction's headers say.
struct TransactionInfo {
  std::int32_t type = 0;  // common.HeaderType
  std::string channel_id;
  std::string id;  // configuration transactions may have none
};

// Envelope -> payload -> channel header. kInvalid names the part that is missing or malformed.
base::Result<TransactionInfo> InspectTransaction(base::ByteView envelope);
// The data of a transaction's payload.
base::Result<base::ByteView> TransactionData(base::ByteView envelope);

// Exactly one transaction, of type CONFIG.
bool IsConfigBlock(const BlockView& block);

// The number of the configuration that was in force when the block was made, as its orderer states it: in slot 0, or in
// slot 1 (orderers before 1.4.1).
base::Result<std::uint64_t> LastConfigIndex(const BlockView& block);

// A common.Metadata, slot 0 of the metadata.
struct BlockMetadata {
  struct Signature {
    base::ByteView signature_header;
    base::ByteView signature;
    base::ByteView identifier_header;
  };
  base::ByteView value;
  std::vector<Signature> signatures;
};
base::Result<BlockMetadata> ParseBlockMetadata(base::ByteView serialized);

}  // namespace grapevine::msp
