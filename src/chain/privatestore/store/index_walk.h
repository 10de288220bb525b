// Goes through the keys of an index that changes meanwhile. Internal to the library.
#pragma once

#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::privatestore {

// Visits each key that begins with `prefix`, in their order, until there is an error. `rest` is what follows the
// prefix. `visit` may use the index and change it: keys that it adds need not be visited. Blocks on the disk.
base::Result<void> WalkKeys(const base::KeyValueIndex& index, const std::string& prefix,
                            const std::function<base::Result<void>(base::ByteView rest)>& visit);

// Returns the first block from `first` on, among the keys that have a place after `prefix`.
base::Result<std::optional<std::uint64_t>> FindFirstBlock(const base::KeyValueIndex& index, const std::string& prefix,
                                                          std::uint64_t first);
// Visits the keys that have a place in this block after `prefix`. `rest` follows the place. `visit` must not use the
// index.
base::Result<void> ScanBlock(
    const base::KeyValueIndex& index, const std::string& prefix, std::uint64_t block,
    const std::function<void(const SetPlace& place, base::ByteView rest, base::ByteView value)>& visit);

}  // namespace grapevine::privatestore
