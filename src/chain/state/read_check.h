// Whether what a transaction has read is still so: MVCC (docs/protocol/state.md#conflicts).
//
// Pure functions, any thread.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "state/read_write_set.h"
#include "state/state_reader.h"
#include "state/update_batch.h"

namespace grapevine::state {

// Validation codes that come from the state (peer.TxValidationCode).
inline constexpr std::uint8_t kValid = 0;
inline constexpr std::uint8_t kMvccReadConflict = 11;
inline constexpr std::uint8_t kPhantomReadConflict = 12;
inline constexpr std::uint8_t kInvalidWriteSet = 24;

// `state` is that before the block, `batch` what earlier valid transactions of the block change. The first failure
// decides. kInvalid: the protocol does not define the outcome.
base::Result<std::uint8_t> CheckReads(const ReadWriteSet& set, const StateReader& state, const UpdateBatch& batch);

}  // namespace grapevine::state
