// Takes over what a stopped Fabric peer has: its channels with their blocks, its private data and its chaincode
// packages.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/files.h"
#include "base/log.h"
#include "base/result.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::datafolder {

struct ImportedLedger {
  std::string channel;
  std::uint64_t height = 0;  // the height of the Fabric peer's blocks
  std::uint64_t private_sets = 0;
  std::string left_out;     // why it was not taken over, and what to do; empty: it was
  bool was_here = false;    // the node had the channel, and has only got what is newer than its own
  bool is_leaving = false;  // the Fabric peer deletes it when it starts
  // The Fabric peer's private store has committed the blocks below this height, which may exceed `height`.
  std::uint64_t private_height = 0;
  bool is_paused = false;                              // the Fabric peer has paused it
  std::vector<privatestore::SetPlace> missing_sets{};  // The Fabric peer has a right to these sets, and lacks them.
};

// Lets the caller follow and end an import that takes long. Both are used on the calling thread.
struct ImportControl {
  base::Logger log{};
  // Is called between steps. Once it returns true the import fails with kCancelled, and the next one continues it.
  std::function<bool()> stop_asked{};
  base::Duration progress_interval = std::chrono::seconds(5);  // the time between two lines about one step
  base::Duration first_progress{};                             // the time before the first line about a step
  std::stop_token stop{};          // It ends the copying of a snapshot, during which `stop_asked` is not called.
  std::string snapshots_folder{};  // ledger.snapshots.rootDir of the Fabric peer, if it is not the default
  bool compress = false;           // Full block files are sealed as soon as they are copied.
};

struct FabricImport {
  std::vector<ImportedLedger> ledgers;
  std::vector<std::string> packages;  // names of their files
};

// `from` stays as it was, and shares no file with `to` afterwards. `to` is the peer.fileSystemPath of a node that does
// not run, and may have other channels. The node checks the private data against the blocks when it validates them. A
// channel is there with its private data or not at all. A call continues a stopped one or a preparation, and adds the
// blocks, private data and snapshot requests that are new since the last. The time is that of copying what is new.
base::Result<FabricImport> ImportFabricFolder(base::FileSystem& files, const std::string& from, const std::string& to,
                                              const std::string& organization, const ImportControl& control = {});

}  // namespace grapevine::datafolder
