// Goes through the keys of an index that changes meanwhile. Internal to the library.
#pragma once

#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"

namespace grapevine::privatedata {

// Visits each key that begins with `prefix`, in their order, until there is an error. `rest` is what follows the
// prefix. `visit` may use the index and change it: keys that it adds need not be visited. Blocks on the disk.
base::Result<void> WalkKeys(const base::KeyValueIndex& index, const std::string& prefix,
                            const std::function<base::Result<void>(base::ByteView rest)>& visit);

}  // namespace grapevine::privatedata
