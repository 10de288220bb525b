// Reads a channel's configuration at a peer or an orderer, and submits updates to its orderers.
#pragma once

#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "cli/client_choice.h"
#include "client/lifecycle_client.h"
#include "ordering/channel_rules.h"
#include "os/worker_pool.h"
#include "reconfig/update.h"

namespace grapevine::tools::reconfig {

struct AccessOptions {
  ClientArguments client;
  std::vector<std::string> orderers;  // They take the place of the peer, and of the channel's endpoints.
  std::string orderer_tls_root;
  std::string orderer_host;
};
void AddAccessOptions(CLI::App& command, AccessOptions& options);

// It has an event loop of its own, which its calls run while they block.
class ChannelAccess {
 public:
  // Chooses the user and the peer as `chaincode deploy` does. `err` gets the name of a network that is guessed.
  static base::Result<std::unique_ptr<ChannelAccess>> Open(AccessOptions options, bool writes, std::ostream& err);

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

  const std::string& channel() const { return channel_; }
  const std::string& msp_id() const { return profile_.msp_id; }
  const ClientUser& user() const { return *user_; }
  bool is_development() const { return is_development_; }
  // Tells whether the development network has the keys of an organisation.
  bool HasKeysOf(const std::string& msp_id) const { return development_msps_.contains(msp_id); }
  base::WallTime now() { return loop_.WallNow(); }

 private:
  explicit ChannelAccess(AccessOptions options) : options_(std::move(options)) {}
  base::Result<void> Choose(bool writes, std::ostream& err);
  base::Result<void> ChooseChannel();
  base::Result<void> ConnectPeer();
  base::Result<ordering::ChannelRulesPtr> ReadAtPeer();
  base::Result<ordering::ChannelRulesPtr> ReadAtOrderer();
  base::Result<std::unique_ptr<ClientConnection>> DialOrderer(std::size_t index);
  base::Result<void> ListOrderers(const ordering::ChannelRules* rules);
  base::Result<void> Send(const std::string& envelope, bool to_all);
  base::Result<void> Await(const SignedUpdate& update, const ordering::ChannelRules& next);
  void Pause();

  AccessOptions options_;
  runtime::EventLoop loop_;
  runtime::WorkerPool workers_{loop_, 1};
  Waiter waiter_{loop_};
  ClientProfile profile_;
  std::string channel_;
  bool is_development_ = false;
  std::set<std::string> development_msps_;
  bool has_peer_ = false;
  bool reads_at_peer_ = false;
  std::optional<ClientUser> user_;
  std::unique_ptr<PeerClient> peer_;
  std::vector<DialSettings> orderers_;         // The one that has answered last comes first.
  std::unique_ptr<ClientConnection> orderer_;  // It is null until one has answered.
};

}  // namespace grapevine::tools::reconfig
