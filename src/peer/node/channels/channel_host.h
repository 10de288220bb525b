// What a peer's channels need from their host: the data folder, and the meaning of configuration blocks.
// Internal to the library.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "msp/msp_message_crypto.h"
#include "node/channel.h"
#include "node/channels/stored_channel.h"

namespace grapevine::node {

class Incarnation;

// Jobs share its ownership. It is called on the executor unless a comment says otherwise. The defaults suit a host
// without certificates, snapshots and marks on the disk.
class ChannelHost {
 public:
  template <typename T>
  using Job = std::move_only_function<base::Result<T>()>;
  using Relatives = msp::ChannelConfig::Relatives;
  struct Inventory {
    std::vector<std::string> joined{};
    std::vector<std::string> paused{};
    std::map<std::string, std::string> left_out{};  // why a take-over has left them out, and what to do
  };
  struct Draft {
    std::string channel;
    Job<StoredChannel> finish;  // It runs when nothing else uses the channel's folder.
  };

  virtual ~ChannelHost() = default;

  virtual base::Result<Inventory> ListChannels() = 0;
  // Any thread may call the next three. Without `stop_asked`, only the peer's end cancels opening.
  virtual std::string LedgerFolder(const std::string& name) const = 0;
  virtual base::Result<StoredChannel> OpenLedger(const std::string& name, ledger::ChainStart start,
                                                 const ledger::StopAsked& stop_asked) = 0;
  virtual base::Result<void> MarkLeft(const std::string& /*name*/) { return {}; }
  // Forgets that a take-over has left the channel out.
  virtual base::Result<void> Dismiss(const std::string& /*name*/) { return {}; }
  // Returns the job that completes a join once the ledger is open. It may be empty.
  virtual Job<void> MarkJoined(const std::string& /*name*/, const ledger::Ledger&) { return {}; }
  // Returns the job that checks a snapshot and copies it beside the ledgers.
  virtual Job<Draft> CopySnapshot(std::string&& /*folder*/, const std::vector<std::string>& /*running*/) {
    return [] { return base::Fail(base::ErrorCode::kInvalid, "this peer cannot join by a snapshot"); };
  }

  // Returns the name of the channel that this peer can join by the block.
  virtual base::Result<std::string> ReadName(const base::Bytes& block, Relatives relatives) = 0;
  // These put a ledger's newest configuration, or a committed one, in force for TLS and for `crypto`, which may be
  // null. They return null if the host's blocks have no real configurations.
  virtual base::Result<msp::ChannelConfigPtr> Trust(const std::string& name, const StoredChannel& stored,
                                                    Relatives relatives, msp::MspMessageCrypto* crypto) = 0;
  virtual base::Result<msp::ChannelConfigPtr> Trust(const std::string& name, const base::Bytes& block,
                                                    Relatives relatives, msp::MspMessageCrypto* crypto) = 0;
  // Says why the members of a channel refuse this peer's certificates.
  virtual std::vector<std::string> CheckCertificates(const msp::ChannelConfig&) { return {}; }
  // Returns what the node needs of the configuration in force.
  virtual AppliedConfiguration Describe(const std::string& name, const msp::ChannelConfigPtr& config,
                                        const std::vector<delivery::OrdererAddress>& declared) = 0;

  // Adds the stores and the observer of blocks to `setup`, and calls Incarnation::JoinChannel.
  virtual base::Result<void> Attach(Incarnation& node, ChannelSetup setup) = 0;
  // Ends the trust of TLS in a channel whose ledger is about to be closed. The host may keep that for reading.
  virtual void Detach(const std::string& name, const std::shared_ptr<ledger::Ledger>& ledger) = 0;
};

}  // namespace grapevine::node
