// Reads what is left of a RocksDB database from its tables and logs, without its manifest.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::runtime {

using VisitSalvaged = std::function<base::Result<void>(std::string key, std::string value)>;

// Visits the keys whose newest intact change is a value, in ascending order. If a change is lost, the one before it
// counts. `paths` are the tables and logs, which are only read, and `synced` is the note of synced_sequence.h.
//
// An error of the disk or of `visit` ends the call, because a file that cannot be read now may be intact. It blocks on
// the disk, and holds the logs and one block of each table that overlaps the current key.
base::Result<void> SalvageRocksDb(const std::vector<std::string>& paths, std::uint64_t synced,
                                  const VisitSalvaged& visit);

}  // namespace grapevine::runtime
