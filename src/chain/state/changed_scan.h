// A range of the committed state as it looks with changes that are not committed yet.
#pragma once

#include <functional>

#include "base/bytes.h"
#include "base/result.h"
#include "state/state_reader.h"
#include "state/update_batch.h"

namespace grapevine::state {

// Scans `state` like StateReader::Scan, with `changes` of the same namespace (null: none) in place of what is
// committed.
base::Result<void> ScanChanged(const StateReader& state, const KeyChanges* changes, base::ByteView name_space,
                               base::ByteView start, base::ByteView end,
                               const std::function<bool(base::ByteView key, const StoredValue&)>& visit);

}  // namespace grapevine::state
