// Finds the control groups whose limits hold for this process.
#pragma once

#include <string>
#include <vector>

namespace grapevine::runtime {

struct ControlGroupFiles {
  std::string memberships = "/proc/self/cgroup";
  std::string mounts = "/proc/self/mountinfo";
};

// Returns the folders of the process's group and of its parents, as far as they are mounted: those of version 1 that
// have `controller`, such as "cpu", and those of version 2. Reads files; any thread.
std::vector<std::string> FindControlGroups(const std::string& controller, const ControlGroupFiles& files = {});

}  // namespace grapevine::runtime
