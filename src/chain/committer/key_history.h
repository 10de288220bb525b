// What became of a key of the world state, from its first value on.
#pragma once

#include <cstddef>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/validated_blocks.h"
#include "validation/key_change.h"

namespace grapevine::committer {

// The limits of one answer. Older changes are left out.
struct KeyHistoryLimits {
  std::size_t max_changes = 1000;
  std::size_t max_value_bytes = 16UL << 20;
};

// Blocks on the disk. kUnavailable while the state is not open.
base::Result<validation::KeyHistory> ReadKeyHistory(const StateView& state, base::ByteView chaincode,
                                                    base::ByteView key, const KeyHistoryLimits& limits = {});

}  // namespace grapevine::committer
