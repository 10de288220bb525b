// Finds out which peer a command calls, and as which user.
#pragma once

#include <string>

#include "cli/command_context.h"
#include "client/remote_blocks.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

// The options as they were typed; an empty one was not.
struct ClientArguments {
  ClientProfile given;
  std::string config;        // core.yaml of a node on this machine
  std::string folder;        // of a development network
  std::string organization;  // in it
  std::string user;
  std::string channel{};  // these two choose among the channels and peers of a development network
  std::string chaincode{};
  std::string connection_profile{};
  std::string peer{};       // in that profile
  bool only_reads = false;  // The command changes nothing in the network, so CheckForkIsNotMeant does not apply.
};

// Adds --address, --tls-root, --msp and --msp-id.
void AddPeerOptions(CLI::App& command, ClientArguments& client);
void AddProfileOptions(CLI::App& command, ClientArguments& client);

struct ChosenClient {
  ClientProfile profile;
  std::string channel;          // of a development network; else empty
  std::string admin_socket;     // empty unless the peer is known to be a node on this machine
  bool has_named_peer = false;  // An option, a connection profile or a variable has given the peer's address.
};

// Each setting comes from the first of these that has it: the options; a connection profile; the variables of Fabric's
// command line; a development network that runs; a node's core.yaml. Options that name a development network or a
// core.yaml go before the variables. `default_user` acts in a development network, also with the variables of `dev
// env`; an organisation that lacks this user takes its own default one. Blocks on the disk; errors say what is missing.
base::Result<ChosenClient> ChooseClient(const ClientArguments& arguments,
                                        const runtime::ProcessEnvironment& environment,
                                        const std::string& default_user);

// Fails with kDenied while a fork runs or starts for this project. Call it before a command changes `target`, which the
// variables alone have chosen. `options` would name that target. If the target is a peer of a development network, only
// a fork of that very peer counts.
base::Result<void> CheckForkIsNotMeant(const std::string& target, const std::string& options,
                                       bool is_development = false);

// Returns the names of the peers that a connection profile lists for its client's organisation, if it can be read.
std::vector<std::string> ListOwnProfilePeers(const std::string& connection_profile);

}  // namespace grapevine::tools
