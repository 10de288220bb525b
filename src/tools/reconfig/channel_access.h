// Reads a channel's configuration at a peer or an orderer, and submits updates to its orderers.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/lifecycle_client.h"
#include "client/remote_blocks.h"
#include "ordering/channel_rules.h"
#include "os/worker_pool.h"
#include "reconfig/update.h"

namespace grapevine::tools::reconfig {

// The user who acts, and the nodes at which that user reaches a channel.
struct ChannelRoute {
  ClientProfile profile;
  std::string channel;  // If it is empty, the peer must have exactly one channel.
  bool has_peer = false;
  bool reads_at_peer = false;         // Otherwise an orderer tells the configuration.
  std::vector<std::string> orderers;  // If it is empty, the channel's endpoints are used.
  std::string orderer_tls_root;
  std::string orderer_host;
  bool is_development = false;
  std::set<std::string> development_msps;  // The development network has the keys of these organisations.
};

// It has an event loop of its own, which its calls run while they block.
class ChannelAccess {
 public:
  // Loads the user's keys, and asks the peer for its channel if the route names none.
  static base::Result<std::unique_ptr<ChannelAccess>> Open(ChannelRoute route);

  base::Result<ordering::ChannelRulesPtr> Read();
  // Works like Read, but first waits for a peer that is behind an orderer that can be reached.
  base::Result<ordering::ChannelRulesPtr> ReadNewest();
  // Returns the serialised signers of the newest block at each orderer that answers, or else at the peer.
  std::set<std::string> FindBlockSigners();
  // Returns the committed definitions, if there is a peer that tells them.
  std::optional<std::vector<ChaincodeTerms>> FindChaincodes();
  // Sends an update that leads from `current` to `next`, and returns when a block has it.
  base::Result<void> Submit(const SignedUpdate& update, const ordering::ChannelRules& current,
                            const ordering::ChannelRules& next);

  const std::string& channel() const { return route_.channel; }
  const std::string& msp_id() const { return route_.profile.msp_id; }
  const ClientUser& user() const { return *user_; }
  bool is_development() const { return route_.is_development; }
  // Tells whether the development network has the keys of an organisation.
  bool HasKeysOf(const std::string& msp_id) const { return route_.development_msps.contains(msp_id); }
  base::WallTime now() { return loop_.WallNow(); }

 private:
  explicit ChannelAccess(ChannelRoute route) : route_(std::move(route)) {}
  base::Result<void> ChooseChannel();
  base::Result<void> ConnectPeer();
  base::Result<ordering::ChannelRulesPtr> ReadAtPeer();
  base::Result<ordering::ChannelRulesPtr> ReadAtOrderer();
  base::Result<std::unique_ptr<ClientConnection>> DialOrderer(std::size_t index);
  base::Result<void> ListOrderers(const ordering::ChannelRules* rules);
  base::Result<void> Send(const std::string& envelope, bool to_all);
  base::Result<void> Await(const SignedUpdate& update, const ordering::ChannelRules& next);
  void Pause();

  ChannelRoute route_;
  runtime::EventLoop loop_;
  runtime::WorkerPool workers_{loop_, 1};
  Waiter waiter_{loop_};
  std::optional<ClientUser> user_;
  std::unique_ptr<PeerClient> peer_;
  std::vector<DialSettings> orderers_;         // The one that has answered last comes first.
  std::unique_ptr<ClientConnection> orderer_;  // It is null until one has answered.
};

}  // namespace grapevine::tools::reconfig
