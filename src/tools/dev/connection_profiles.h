// The connection profiles of a development network, for applications with fabric-network and similar libraries.
#pragma once

#include "dev/dev_files.h"
#include "dev/dev_keys.h"

namespace grapevine::tools {

// Returns the test network's kind of profile for each organisation with peers, and Fablo's kind where the plan asks for
// it. Pure function.
DevFiles ConnectionProfiles(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys);

// Renews the certificates, paths and addresses in the plan's `profiles`, and writes a line about each file that has
// changed. It blocks on the disk, and the keys must have been written. An error names the file and the line.
base::Result<void> RenewProfiles(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys, std::ostream& out);

}  // namespace grapevine::tools
