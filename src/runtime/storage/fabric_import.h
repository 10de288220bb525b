// Takes over what a stopped Fabric peer has: its channels with their blocks, its private data and its chaincode
// packages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::runtime {

struct ImportedLedger {
  std::string channel;
  std::uint64_t height = 0;
  std::uint64_t private_sets = 0;
  std::string left_out;     // why it was not taken over, and what to do; empty: it was
  bool was_here = false;    // the node had the channel, and has only got private data that is newer than its own
  bool is_leaving = false;  // the Fabric peer deletes it when it starts
};

struct FabricImport {
  std::vector<ImportedLedger> ledgers;
  std::vector<std::string> packages;  // names of their files
};

// `from` stays as it was. `to` is the peer.fileSystemPath of a node that does not run, and may have other channels.
// Private data is as if it had been pushed to the node: it keeps what the blocks confirm and its organisation has a
// right to, once it judges them. A channel is there with its private data or not at all, and a second call goes on.
// Takes as long as reading the blocks up to the last one with private data.
base::Result<FabricImport> ImportFabricFolder(base::FileSystem& files, const std::string& from, const std::string& to,
                                              const std::string& organization);

}  // namespace grapevine::runtime
