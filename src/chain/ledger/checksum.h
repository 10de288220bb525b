// The checksums with which stored blocks are checked. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "ledger/block.h"

namespace grapevine::ledger {

// Returns the CRC-32C (RFC 3720), by the processor's instruction if it has one.
std::uint32_t Crc32c(base::ByteView bytes);

struct BlockChecksums {
  std::uint32_t block = 0;  // This covers header, transactions and metadata.
  std::vector<std::uint32_t> transactions;
};
BlockChecksums ChecksumsOf(const BlockView& block);

}  // namespace grapevine::ledger
