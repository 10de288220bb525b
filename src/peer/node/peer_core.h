// The deterministic core of a peer: its channels, declarations and stores, the node, admission, readiness and draining.
// It reaches the outside only through interfaces, so `grapevine node start` and the simulator run this same class. Its
// host, runtime::RealPeer or simulation::NodePeer, provides the network, the identity, the disk and the chaincodes.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/server_control.h"
#include "config/configuration.h"
#include "node/applications/call_gate.h"
#include "node/channels/channel_table.h"
#include "node/channels/declarations.h"
#include "node/incarnation.h"
#include "node/serving/failed_check.h"
#include "node/stores/store_supervisor.h"

namespace grapevine::node {

class Drain;
class PeerReadiness;

// The facts about a peer's readiness that its node does not know.
struct HostCondition {
  std::vector<FailedCheck> faults{};             // These keep the peer from serving any channel.
  std::map<std::string, std::string> stopped{};  // the joined channels that do not run, each with the reason
  std::vector<std::string> opening{};            // the joined channels whose ledgers are being opened
  std::vector<FailedCheck> awaited{};            // the declared channels and packages that are still to come
};

// What a host provides for as long as it listens. It is borrowed.
struct CoreHost {
  base::Server& server;
  base::ServerControl& control;
  std::size_t processors = 2;
  bool tracks_readiness = true;  // Simulations of gossip alone do not.
  // This optional hook adds what only the host knows, such as an expired certificate.
  std::function<void(HostCondition&)> add_condition{};
  // This optional hook wraps the server on which the services for applications register.
  std::function<std::unique_ptr<base::Server>(base::Server&)> wrap_server{};
};

// Call SuperviseStores, OpenChannels, Listen, CreateNode, StartNode and Declare. The node can be replaced while clients
// stay connected, as for a renewed identity. To shut down, call BeginDrain and then Stop. Destroying it is like a
// crash. Use it only on the executor of `environment`.
class PeerCore {
 public:
  // `configuration` must outlive it.
  PeerCore(base::Environment environment, const config::Configuration& configuration);
  ~PeerCore();
  PeerCore(const PeerCore&) = delete;
  PeerCore& operator=(const PeerCore&) = delete;

  void SuperviseStores(StoreHost host);
  // Opens the channels that were joined earlier, as ChannelTable::Open does.
  base::Result<void> OpenChannels(std::shared_ptr<ChannelHost> host, bool in_background,
                                  ledger::LedgerConfig ledgers = {});
  // Undoes the previous two calls. There must be neither a node nor declarations.
  void CloseStores();

  // Answers on the host's server until the handle is destroyed, which must happen before the core is. That also
  // destroys the node and the declarations, while the ledgers stay open.
  base::Handle Listen(CoreHost host);
  bool is_listening() const { return host_.has_value(); }

  // Makes the node and its services. The channels must be open, and there must be no node yet.
  Incarnation& CreateNode(NodeSetup setup);
  // Starts the node and its channels. `crypto` is told of new configurations, and may be null.
  void StartNode(msp::MspMessageCrypto* crypto);
  // Begins to join and install what the configuration declares, unless that has begun already.
  void Declare(DeclarationHost host);
  void EndDeclarations() { declarations_.reset(); }
  // Stops answering applications, and tells event listeners to connect again.
  void StopServices();
  void DestroyNode();

  // Makes the peer unready, hands over its leadership, sends its clients elsewhere and lets their calls finish. `done`
  // runs once, as an event of its own. Call it once.
  void BeginDrain(base::Task done);
  bool is_draining() const { return drain_ != nullptr; }
  // Stops the node, closes the connections gracefully, and then calls `done`, which may destroy the core.
  void Stop(base::Task done);

  // The channels exist from OpenChannels until CloseStores.
  ChannelTable& channels() const { return *channels_; }
  // These return null while there is no such part.
  StoreSupervisor* stores() const { return stores_.get(); }
  const Declarations* declarations() const { return declarations_.get(); }
  Incarnation* node() const { return node_ && node_->is_running() ? node_.get() : nullptr; }
  PeerReadiness* readiness() const { return readiness_.get(); }

  // These gates can hold back proposals and gateway calls. The gateway's Endorse passes both.
  CallGate& gate() { return *gate_; }
  CallGate& endorse_gate() { return *endorse_gate_; }
  // Returns whether applications are calling.
  bool is_in_use() const;
  const config::Configuration& configuration() const { return configuration_; }
  HostCondition host_condition() const;

 private:
  void StopListening();
  bool opens_ledgers() const { return channels_ && !channels_->Opening().empty(); }
  ServiceSettings MakeServiceSettings(base::Transport& transport);
  // Returns whether it has given other peers a message that needs time to leave.
  bool AnnounceLeaving();

  const base::Environment environment_;
  const config::Configuration& configuration_;
  std::unique_ptr<StoreSupervisor> stores_;
  std::unique_ptr<ChannelTable> channels_;
  std::optional<CoreHost> host_;  // It and all later members are empty while the peer does not listen.
  std::unique_ptr<Declarations> declarations_;
  std::unique_ptr<endorsement::Admission> admission_;
  std::optional<CallGate> endorse_gate_;
  std::optional<CallGate> gate_;
  std::unique_ptr<base::Server> application_server_;  // null without its hook
  std::unique_ptr<Incarnation> node_;
  std::unique_ptr<PeerReadiness> readiness_;
  std::unique_ptr<Drain> drain_;
  base::Handle leaving_;  // continues Stop
};

}  // namespace grapevine::node
