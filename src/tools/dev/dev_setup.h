// What happens before the nodes of a development network start: its plan is settled, and it gets ports and a folder.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/files.h"
#include "dev/chaincode_choice.h"
#include "dev/dev_layout.h"
#include "dev/dev_ports.h"
#include "dev/running_networks.h"
#include "project/configtx.h"

namespace grapevine::tools {

class ForkSource;

struct ForkWishes {
  // It is called only if blocks must be fetched, so a kept fork starts without access to the real network.
  std::function<base::Result<ClientProfile>()> choose_peer{};
  std::string channel{};                 // empty: the peer's only one, or its only one among the project's
  std::optional<std::uint64_t> block{};  // nothing: the newest
  bool with_private_data = false;
};

// What the developer leaves open is as the plan's file says. Without a file it is as the folder's chain has it, or else
// as in Fabric's test network.
struct DevWishes {
  std::string file{};  // empty: grapevine-dev.yaml in `folder`, else in the working folder, if there is one
  // Empty: that of the file, else the working folder if it is called test-network, else a temporary one.
  std::string folder{};
  std::vector<std::string> channels{};
  std::vector<std::string> msp_ids{};
  std::optional<std::size_t> organizations{};
  std::optional<std::uint16_t> first_port{};  // 0: any that are free
  bool wants_couchdb = false;
  std::string snapshot{};  // the folder of one; empty: none
  bool is_fresh = false;   // the folder's chain is removed
  ChaincodeArguments chaincodes{};
  std::string listen_address{};  // empty: loopback
  std::vector<std::string> hosts{};
  std::optional<ForkWishes> fork{};
};

// Holds ports and folder against other networks.
struct DevSetup {
  DevPlan plan;  // complete; the paths that it only reads are absolute
  DevLayout layout;
  project::Configtx configtx;
  bool is_kept = false;          // the folder stays when the network ends
  bool is_continued = false;     // the nodes have the channels already
  std::string snapshot_channel;  // This channel gets the state of --state or --fork.
  std::vector<std::string> warnings;
  std::unique_ptr<NetworkEntry> entry;  // `dev stop` waits for its end, which follows that of the ports and the lock
  std::unique_ptr<PortReservation> ports;
  std::unique_ptr<base::FolderLock> lock;
};

// Blocks on the disk. Errors name the remedy, and leave the chain in the folder as it is. `fork` is needed if the
// wishes have one, and plans it unless the folder has it already.
base::Result<DevSetup> SetUp(base::FileSystem& files, const DevWishes& wishes, ForkSource* fork = nullptr);

}  // namespace grapevine::tools
