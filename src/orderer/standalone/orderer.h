// An ordering service of one node in the real world: ports, TLS and a folder around ordering::OrderingService. It is
// meant for development (docs/protocol/ordering.md).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "base/transport.h"
#include "database/leveldb_index.h"
#include "http/http_server.h"
#include "msp/msp_folder.h"
#include "ordering/ordering_service.h"
#include "ordering/participation.h"
#include "os/tracked_workers.h"
#include "rpc/server.h"
#include "runtime/real_peer.h"

namespace grapevine::standalone {

struct OrdererOptions {
  std::string msp_id = {};
  msp::MspFolder msp = {};
  // The certificate and the key are PEM, and serve both ports. If both are empty, the ports are plaintext.
  std::string tls_certificate = {};
  std::string tls_key = {};
  // Clients of the admin port must show a certificate of one of these authorities (PEM), as osnadmin does. Without
  // authorities that port is plaintext and open to all, so its address must be a loopback address.
  std::vector<std::string> admin_client_authorities = {};
  base::Endpoint listen_address = {};        // port 0: any. Clients need no TLS certificate here
  base::Endpoint admin_listen_address = {};  // empty: there is no admin port
  std::string data_folder = {};              // its channels are served again after a restart
  // A transaction waits so long for others, as in Fabric. If this is not set, it is in a block at once.
  std::optional<base::Duration> block_time = std::nullopt;
  // Optional: while it returns true, the block time does not count.
  std::function<bool()> is_hurried = {};
  // Optional: while it returns true and the orderer is not hurried, transactions wait for ordering::Chain::Cut.
  std::function<bool()> is_held = {};
};

// The orderer belongs to the loop's executor. Destroying it closes its ports and ledgers, so that it can be opened
// again at once in the same process.
class Orderer {
 public:
  // Opens the data folder and the ports, and serves as soon as the loop runs. It blocks on the disk. Errors name the
  // folder, address or certificate that is wrong.
  static base::Result<std::unique_ptr<Orderer>> Open(runtime::PeerHost host, OrdererOptions options);
  Orderer(const Orderer&) = delete;
  Orderer& operator=(const Orderer&) = delete;

  // Begins a channel with a genesis block, or with a configuration block N whose metadata names N as the last
  // configuration: the chain then begins at N. The channel's only consenter must have this orderer's TLS key. `done`
  // runs once, as an event of its own. The error is kInvalid, also if the channel is served already, or kIo.
  void JoinChannel(base::Bytes block, std::move_only_function<void(base::Result<std::string> channel)> done);
  // Returns the channels that are served, in order of name.
  std::vector<std::string> Channels() const { return service_->Channels(); }
  // Returns 0 if the channel is not served.
  std::uint64_t height(const std::string& channel) const;
  // Returns null unless the channel is served. The chain is valid until the loop turns.
  ordering::Chain* FindChain(const std::string& channel) const { return service_->Find(channel); }

  // Both have the real port. The second is empty if there is no admin port.
  const base::Endpoint& endpoint() const { return server_->address(); }
  const base::Endpoint& admin_endpoint() const { return admin_ ? admin_->address() : options_.admin_listen_address; }
  base::Metrics& metrics() { return metrics_; }

 private:
  Orderer(runtime::PeerHost host, OrdererOptions options);
  base::Result<void> Start();
  base::Result<void> Listen();
  base::Result<void> ListenForAdmins();
  base::Result<void> OpenFolder();
  base::Result<void> Serve(const msp::LocalMsp& local);

  // The order of the members matters: jobs end before the index and the folder are given back.
  runtime::PeerHost host_;
  const OrdererOptions options_;
  base::Metrics metrics_;
  base::Random random_;
  base::Logger log_{&host_.log, "orderer"};
  std::shared_ptr<const rpc::TlsIdentity> tls_;  // null: plaintext
  std::unique_ptr<base::FolderLock> lock_;
  std::unique_ptr<runtime::LevelDbIndex> index_;
  runtime::TrackedWorkers workers_{host_.workers};
  std::unique_ptr<rpc::GrpcServer> server_;
  base::Handle health_;
  std::unique_ptr<ordering::OrderingService> service_;
  std::optional<ordering::Participation> participation_;
  std::unique_ptr<runtime::HttpServer> admin_;
};

}  // namespace grapevine::standalone
