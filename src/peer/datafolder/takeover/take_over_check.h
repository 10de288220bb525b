// Says beforehand what a take-over will leave out, and whether the disk has enough space. All functions only read, also
// while the Fabric peer runs, and block on the disk.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "config/configuration.h"
#include "config/finding.h"

namespace grapevine::datafolder {

// The sizes are estimated from the Fabric peer's files.
struct DiskNeed {
  std::uint64_t bytes = 0;
  std::uint64_t least_bytes = 0;  // It is smaller if the file system may copy blocks by reflinks.
  std::uint64_t free_bytes = 0;

  // Returns "about 12 MB of disk space, and 10 MB are free".
  std::string ToString() const;
};

// Estimates what is left to write for these channels of the Fabric peer's data folder `from`, in the data folder `to`.
// `snapshots_folder` is that of FindFabricSnapshot.
DiskNeed EstimateDiskNeed(base::FileSystem& files, const std::string& from, const std::string& to,
                          const std::vector<std::string>& channels, const std::string& snapshots_folder,
                          bool compress = false);
// Returns the size of all files below a folder. Files may vanish meanwhile.
std::uint64_t BytesBelow(const std::string& folder);
// Returns the free space for a folder that need not exist yet, or the greatest number if the system does not tell.
std::uint64_t FreeBytesFor(const std::string& folder);
// Returns whether the error is that of a full disk or quota.
bool IsFullDisk(const base::Error& error);

// Returns nothing unless the data folder is shared with a Fabric peer that has channels which are not taken over yet.
config::ConfigFindings CheckTakeOver(base::FileSystem& files, const config::Configuration& configuration);
// Warns of each collection of which the Fabric peer in a shared folder lacks private data, unless that peer has been
// replaced. `scratch` is an empty folder for the copies of its databases. The findings have names that other
// organisations chose.
config::ConfigFindings CheckMissingPrivateData(base::FileSystem& files, const config::Configuration& configuration,
                                               const base::Result<std::string>& scratch);
// Returns whether a Fabric peer holds the lock of this data folder. Otherwise it takes that lock for a moment.
bool IsFabricPeerRunning(const std::string& folder);

}  // namespace grapevine::datafolder
