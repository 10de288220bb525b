// Writes the public or the hashed state of a snapshot (docs/protocol/state.md#snapshots).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "committer/snapshot_files.h"
#include "state/state_reader.h"

namespace grapevine::committer {

// Takes the values namespace by namespace. One thread; all calls block on the disk.
class StatePairWriter {
 public:
  StatePairWriter(base::FileSystem& files, const std::string& folder, const std::string& name)
      : pair_(files, folder, name) {}

  base::Result<void> Add(base::ByteView name_space, base::ByteView key, const state::StoredValue& value);
  // Adds the hashes of both files by name.
  base::Result<void> Finish(std::map<std::string, std::string>& hashes);

 private:
  SnapshotPairWriter pair_;
  std::vector<std::pair<std::string, std::uint64_t>> rows_;  // each namespace, and the number of its keys
};

}  // namespace grapevine::committer
