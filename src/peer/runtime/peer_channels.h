// Gives a peer's channels their data folder, TLS and hooks.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "base/environment.h"
#include "base/files.h"
#include "datafolder/data_folder.h"
#include "datafolder/stored_channel.h"
#include "ledger/ledger.h"
#include "msp/channel_config.h"
#include "msp/msp_message_crypto.h"
#include "node/channels/channel_table.h"
#include "node/incarnation.h"
#include "runtime/peer_tls.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

// Borrowed, and must outlive the channels.
struct PeerChannelsParts {
  base::Environment environment;  // its jobs must end before `data` goes
  datafolder::DataFolder& data;
  PeerTls& tls;
  const config::Configuration& configuration;
  const RealPeerHooks& hooks;
  const msp::LocalMsp& identity;  // in force, as are the files
  const PeerFiles& files;
  base::FileSystem& disk;
  std::stop_token stop;  // cancels long jobs
  // The node takes part in a channel, also after it was replaced.
  std::function<void(const std::string& channel)> taking_part;
};

std::shared_ptr<node::ChannelHost> MakeChannelHost(PeerChannelsParts parts);

}  // namespace grapevine::runtime
