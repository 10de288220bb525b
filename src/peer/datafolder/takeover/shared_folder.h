// A data folder that a node and a Fabric peer use in turns (docs/reference/data-folder.md#beside-a-fabric-peer). The
// Fabric peer has it as always, and the node has a subfolder.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/log.h"
#include "base/result.h"
#include "datafolder/takeover/fabric_import.h"

namespace grapevine::runtime {
struct RealPeerHooks;
}

namespace grapevine::datafolder {

class WayBack;

// Returns the node's data folder within a shared one.
inline std::string OwnPartOf(const std::string& shared_folder) { return shared_folder + "/grapevine-node"; }

// Returns the path of `lifecycle` or `externalbuilder` for a node. Its data folder links to those of the shared one,
// unless the volume has no symbolic links. `shared_folder` is empty if nothing is shared.
std::string ChaincodeFolder(const std::string& data_folder, const std::string& shared_folder, const std::string& name);

// Keeps the Fabric peer and other nodes from starting while it lives. The node's own part must not be open during a
// call. All calls block on the disk; one thread.
class SharedFolder {
 public:
  // Brings into the node's part what the Fabric peer has and the node lacks: channels with their blocks, and private
  // data. Gives the Fabric peer what it lacks in turn. Packages and what builders made of them are common. `files` and
  // the log's sink must outlive it. kUnavailable while the Fabric peer or another node runs there, kCancelled once
  // `stop_asked` returns true. ImportControl explains the last two arguments.
  static base::Result<std::unique_ptr<SharedFolder>> TakeOver(base::FileSystem& files, const std::string& folder,
                                                              const std::string& organization, base::Logger log,
                                                              const std::function<bool()>& stop_asked = {},
                                                              const std::string& snapshots_folder = {},
                                                              bool compress = false);
  // Has the Fabric peer delete a channel when it starts, and erases its private data from that peer's files. Returns
  // whether that peer had the channel. Adds to `warnings` where private values may remain, with the remedy.
  // kUnavailable while either program runs there.
  static base::Result<bool> Unjoin(base::FileSystem& files, const std::string& folder, const std::string& channel,
                                   std::vector<std::string>& warnings);
  ~SharedFolder();
  SharedFolder(const SharedFolder&) = delete;
  SharedFolder& operator=(const SharedFolder&) = delete;

  // Sets the hooks with which one peer gives the Fabric peer each channel and private set as it gets them, so that
  // nothing is lost if the process is killed. This object must outlive that peer.
  void Attach(runtime::RealPeerHooks& hooks);

  // Logs for each channel whether the Fabric peer finds everything, and fails if it does not. Without Attach it first
  // copies what has come since TakeOver. Call it once, as the last thing.
  base::Result<void> GiveBack();

 private:
  SharedFolder(base::FileSystem& files, std::string folder, base::Logger log);
  base::Result<void> Lock();
  base::Result<void> ShareChaincodes();
  base::Result<void> Import(const std::string& organization, const ImportControl& control);
  base::Result<void> ImportDespite(const base::Error& cause, const ImportControl& control);
  base::Result<void> OpenWayBack(std::vector<ImportedLedger> ledgers);
  base::Result<void> PrepareWayBack(const std::function<bool()>& stop_asked);

  base::FileSystem& files_;
  const std::string folder_;
  const base::Logger log_;
  std::unique_ptr<base::FolderLock> against_nodes_;
  int against_fabric_ = -1;  // descriptor of the file that a running Fabric peer locks
  std::unique_ptr<WayBack> way_back_;
  bool is_attached_ = false;
};

}  // namespace grapevine::datafolder
