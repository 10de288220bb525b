// How many processors this process can keep busy.
#pragma once

#include <optional>
#include <string>

namespace grapevine::runtime {

// Returns the processors of the affinity mask, or the CPU quota if that is less; at least 1. Reads files; any thread.
unsigned UsableProcessors();

// Returns the smallest CPU quota, rounded up, of the control groups (version 1 or 2) that `memberships` names and of
// their parents; nothing if they have none. `memberships` is a file like /proc/self/cgroup, and `mounts` a folder like
// /sys/fs/cgroup.
std::optional<unsigned> ReadProcessorQuota(const std::string& memberships, const std::string& mounts);

}  // namespace grapevine::runtime
