// Erases the private data of an unjoined channel from the files of a Fabric peer. That peer may never start again, and
// its own deletion would leave the values in its files.
#pragma once

#include <string>
#include <vector>

namespace grapevine::runtime {

// Call it after UnjoinFabricPeer, while neither peer runs. It adds to `warnings` where values may remain, with the
// remedy. An interrupted call can be repeated. Blocks on the disk.
void EraseFabricPrivateData(const std::string& folder, const std::string& channel, std::vector<std::string>& warnings);

}  // namespace grapevine::runtime
