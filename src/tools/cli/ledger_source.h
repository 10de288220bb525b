// Where `tx`, `state` and the reading commands of `channel` find a ledger: at a peer's admin socket, or as a user of
// any peer, chosen as for `explore` (docs/reference/client-commands.md#choosing-a-peer).
#pragma once

#include "cli/client_choice.h"
#include "cli/peer_choice.h"
#include "os/worker_pool.h"

namespace grapevine::tools {

struct LedgerTarget : NodeTarget {
  ClientArguments client;
};
void AddLedgerOptions(CLI::App& command, LedgerTarget& target);

// Serves one command on its thread. Calls block, and the first one connects.
class LedgerSource {
 public:
  explicit LedgerSource(LedgerTarget target);

  bool is_remote() const { return is_remote_; }
  const std::vector<std::string>& planned_channels() const { return local_.planned_channels; }
  // Returns the target with its channel, as ChooseChannel does.
  base::Result<NodeTarget> WithChannel();
  // Answers kAdminChannels, kAdminGetInfo, kAdminTransaction, kAdminState, kAdminKeys and kAdminQuery.
  base::Result<nlohmann::json> Call(const char* method, const nlohmann::json& request);
  // Returns the block of the chosen channel at a position of kAdminFetch.
  base::Result<base::Bytes> Fetch(const std::string& position);

  // These are for a remote peer. The reader is valid until Disconnect, after which the next call connects again.
  base::Result<RemoteBlocks> Blocks();
  void Disconnect() { peer_.reset(); }
  Waiter& waiter() { return waiter_; }

 private:
  base::Result<void> Connect();
  base::Result<nlohmann::json> CallAsUser(std::string_view method, const nlohmann::json& request);

  LedgerTarget target_;
  ChosenPeer local_;
  bool is_remote_ = false;
  runtime::EventLoop loop_;
  runtime::WorkerPool workers_{loop_, 1};
  Waiter waiter_{loop_};
  std::unique_ptr<PeerClient> peer_;
};

}  // namespace grapevine::tools
