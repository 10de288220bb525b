// A complete peer inside a program: it takes part in gossip, validates and stores blocks, runs chaincodes and serves
// applications (docs/reference/embedding.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/files.h"
#include "base/handle.h"
#include "base/io_loop.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/result.h"
#include "base/workers.h"
#include "config/configuration.h"

namespace grapevine::node {
struct AppliedConfiguration;
struct NodeParts;
}  // namespace grapevine::node

namespace grapevine::runtime {

// The contents of the files that a configuration names: the MSP, and the TLS certificates, keys and authorities.
struct PeerFiles;

// Reads those files. It blocks on the disk and on a PKCS #11 token. An error names the key and the path.
base::Result<std::shared_ptr<const PeerFiles>> LoadPeerFiles(const config::Configuration& configuration);

// What the peers of one process share. It is borrowed and must outlive them.
struct PeerHost {
  base::IoLoop& loop;
  base::Workers& workers;
  base::FileSystem& files;
  base::LogSink& log;
};

// Optional callbacks, which run on the executor. The types of the first two are not installed, so only a program that
// is built with Grapevine's sources can set them.
struct PeerHooks {
  // Wraps the parts through which the peer reaches the network. What it returns must live until the peer is stopped.
  std::function<node::NodeParts(node::NodeParts)> network{};
  // Changes a channel's configuration as the peer sees it, for example to run a recorded network at other addresses.
  std::function<void(const std::string& channel, node::AppliedConfiguration&)> configuration{};
  // Reports that a block is durable. It may leave channels, but must not stop or destroy the peer.
  std::function<void(const std::string& channel, std::uint64_t number)> committed{};
};

struct PeerOptions {
  // This must have passed config::Check. Port 0 means any free port in listen_address, and the port that the peer
  // listens on in the gossip endpoints.
  config::Configuration configuration;
  std::shared_ptr<const PeerFiles> files;  // the result of LoadPeerFiles
  PeerHooks hooks{};
  std::string log_name = "gossip";      // the root of its loggers (base::Logger::Renamed)
  std::optional<std::uint64_t> seed{};  // If this is empty, the operating system provides the seed.
};

// Call Open, then Start, then JoinChannel for each new channel; channels that were joined earlier resume by themselves.
// To shut down, call Stop, and destroy the peer after its callback. Destroying a running peer is like a crash: no other
// peer is told, and the ledgers stay intact.
//
// Use it only on the executor of the host's loop. Each `done` runs there once, in a later event. Several peers in a
// process may share the loop and the workers; each has its own data folder, port, metrics and randomness.
class Peer {
 public:
  using Done = std::move_only_function<void(base::Result<void>)>;
  using Joined = std::move_only_function<void(base::Result<std::string> channel)>;
  using BlockRead = std::move_only_function<void(base::Result<base::Bytes> block)>;

  // Opens the data folder, the ledgers of all channels that were joined earlier, and the port. It blocks on the disk.
  // An error names the key, file or folder, and the remedy.
  static base::Result<std::unique_ptr<Peer>> Open(PeerHost host, PeerOptions options);
  virtual ~Peer() = default;

  // Starts gossip and all channels. After Stop, it starts the peer again at the same address.
  virtual base::Result<void> Start() = 0;
  // Makes the peer unready, hands over its leadership, sends its clients elsewhere and lets their calls finish. This
  // step is optional. Call it once, and call Stop after `done`.
  virtual void BeginDrain(base::Task done) = 0;
  // Closes streams and connections gracefully, then calls `done`. The ledgers stay open.
  virtual void Stop(base::Task done) = 0;
  // Switches to renewed certificates and keys, which LoadPeerFiles has read. Calls in progress get time to finish, and
  // chaincodes keep running. After an error everything stays as it was. `done` does not run if Stop or another Renew is
  // called before the files are in use.
  virtual void Renew(const std::shared_ptr<const PeerFiles>& files, Done done) = 0;

  // Joins a channel with `block`, a serialised configuration block that comes from an administrator and is trusted. It
  // may be the genesis block, which need not include this peer's organisation. It may also be a later configuration
  // block that does include it, and the ledger then starts there. A channel that was left continues with its ledger.
  //
  // `done` gets the channel's name, or kInvalid if the block is unsuitable or the channel is already joined.
  virtual void JoinChannel(base::Bytes block, Joined done) = 0;
  // Joins a channel from the snapshot in `folder`, which a Fabric or Grapevine peer has made. The ledger starts after
  // the snapshot's last block, and the folder is not needed afterwards. This takes long. It also fails with kInvalid if
  // the peer has a different ledger of the channel.
  virtual void JoinBySnapshot(std::string folder, Joined done) = 0;
  // Leaves a channel and tells the other peers. The ledger stays on disk, but a restart does not join the channel
  // again. It fails with kNotFound if the channel is not joined.
  virtual void LeaveChannel(const std::string& channel, Done done) = 0;
  // Lists the channels that are joined and running, in order of name.
  virtual std::vector<std::string> Channels() const = 0;
  // Lists the joined channels that an error has stopped, each with the reason and the remedy. The peer takes no part in
  // them and trusts no identity through them. A restart or JoinChannel tries again, and they can be left.
  virtual const std::map<std::string, base::Error>& StoppedChannels() const = 0;

  // Returns the number of the channel's next block, or nullopt if the channel is not joined. All blocks below it are
  // durable.
  virtual std::optional<std::uint64_t> Height(const std::string& channel) = 0;
  // Reads a serialised common.Block, which msp::Block takes apart. A block is durable before its transactions are
  // validated, so do not rely on its validation codes; the peer's deliver service has final ones. It fails with
  // kNotFound if the channel is not joined or the block is not stored. Destroying the handle cancels `done`, and so may
  // stopping the peer or leaving the channel.
  virtual base::Handle ReadBlock(const std::string& channel, std::uint64_t number, BlockRead done) = 0;

  // Returns the endpoint at which peers of the same organisation reach this one, with the actual port.
  virtual const base::Endpoint& endpoint() const = 0;
  virtual base::Metrics& metrics() = 0;
};

}  // namespace grapevine::runtime
