// What one command of `peer` works with: its flags, core.yaml, the user, and the way to peers and orderers.
#pragma once

#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "cli/command_line.h"
#include "cli/peer/client_log.h"
#include "cli/peer/command_tree.h"
#include "client/client_connection.h"
#include "client/client_user.h"
#include "os/worker_pool.h"

namespace grapevine::tools {

struct PeerTarget {
  std::string address{};  // empty: peer.address, with peer.tls.rootcert.file
  std::string root_file{};
  std::string root_pem{};
};

// Returns the flags by which commands reach an orderer.
std::vector<PeerFlag> OrdererFlags();

// Calls block. Connections must not outlive the session.
class PeerSession {
 public:
  // The arguments must outlive it.
  PeerSession(const ProgramInfo& program, const ParsedCommand& parsed, std::ostream& out, std::ostream& err);

  const ProgramInfo& program() const { return program_; }
  const ParsedCommand& flags() const { return parsed_; }
  const std::vector<std::string>& arguments() const { return parsed_.arguments(); }
  std::string channel() const { return parsed_.String("channelID"); }
  bool wants_json() const;
  std::ostream& out() { return out_; }
  ClientLog& log() { return log_; }

  // Reads core.yaml, the variables and the user's MSP. All that follows needs it.
  base::Result<void> LoadUser();
  const ClientUser& user() const { return *user_; }
  Waiter& waiter() { return waiter_; }
  bool has_peer_tls() const { return configuration_.tls.enabled; }
  std::string AddressOf(const PeerTarget& target) const;
  // `role` names the client in errors: "endorser client failed to connect to ...".
  base::Result<std::unique_ptr<ClientConnection>> DialPeer(const PeerTarget& target, std::string_view role);
  base::Result<std::unique_ptr<ClientConnection>> DialOrderer(const std::string& address);

 private:
  // Returns a key that only the command line reads, or reads as it is written.
  std::string Setting(const char* key) const;
  std::string OrdererFile(const char* flag) const;
  base::Result<std::unique_ptr<ClientConnection>> Dial(DialSettings settings, std::string_view role);

  const ProgramInfo& program_;
  const ParsedCommand& parsed_;
  std::ostream& out_;
  const runtime::ProcessEnvironment environment_ = runtime::ReadProcessEnvironment();
  ClientLog log_;
  std::string configuration_path_;
  config::Configuration configuration_;
  config::ConfigValues values_;
  std::optional<ClientUser> user_;
  runtime::EventLoop loop_;
  runtime::WorkerPool workers_{loop_, 1};
  Waiter waiter_{loop_};
};

}  // namespace grapevine::tools
