// Reads keys in the order of their base64 text, in which a Fabric peer with CouchDB writes hashes into a snapshot.
#pragma once

#include <cstddef>
#include <functional>

#include "base/bytes.h"
#include "base/result.h"
#include "state/state_reader.h"

namespace grapevine::committer {

// So many hashed keys take about 8 MB while they are sorted.
inline constexpr std::size_t kMaxSortedKeys = 30'000;

// Visits all keys of a namespace until `visit` fails, and holds at most `max_sorted` of them at a time. It scans
// several times, so `state` must not change meanwhile. It blocks on the disk, on any thread.
base::Result<void> ScanInTextOrder(
    const state::StateReader& state, base::ByteView name_space,
    const std::function<base::Result<void>(base::ByteView key, const state::StoredValue& value)>& visit,
    std::size_t max_sorted = kMaxSortedKeys);

}  // namespace grapevine::committer
