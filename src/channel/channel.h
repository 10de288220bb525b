// One channel of a node: its checks, and the parts that handle messages (docs/protocol/dissemination.md#receiving).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/observers.h"
#include "channel/block_exchange.h"
#include "channel/config.h"
#include "channel/dissemination_meter.h"
#include "channel/membership_tracker.h"
#include "channel/state_info_exchange.h"
#include "gossip/latest_store.h"

namespace grapevine::channel {

// One executor. Destroying it removes the channel from memory for good.
class Channel {
 public:
  using PeerHeightObserver = std::function<void(const wire::PkiId& peer, std::uint64_t height)>;
  struct Observers {
    BlockExchange::OnBlock block;  // unless there is a `sink`
    // Data messages, state infos and leadership messages after validation, for Accept.
    std::function<void(const comm::ReceivedMessagePtr&)> delivered;
    ledger::BlockSink* sink = nullptr;  // takes the blocks; borrowed until Leave
  };

  Channel(base::Environment environment, ChannelParts parts, std::string name, ChannelConfig config,
          Observers observers);
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // False, with a log line, if the organisations are none, the sequence is older than the one in
  // force, or the own organisation is not in it: then the node has been removed, and nothing more is exchanged until it
  // is in again. Every configuration, also one that leaves the organisations as they are, re-verifies what is
  // cached.
  bool Configure(const JoinMessage& join);
  // Leaves the channel for good: peers learn of it, blocks and leadership are no longer exchanged, Members is empty.
  void Leave();
  // Call this after members of the network came, died or were forgotten. Cheap: what follows from it, the gauge, the
  // log line and forgetting the state infos of peers that nobody knows any more, happens once per tracker_interval.
  void MembershipChanged() {
    tracker_.Changed();
    state_infos_.MembershipChanged();
  }

  // A channel-restricted message with legal tag that is about this channel.
  void Handle(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);

  bool IsOrgInChannel(const std::string& organization) const { return organizations_.contains(organization); }
  // A state info that does not say "left" is cached.
  bool IsEligible(const wire::PkiId& peer) const { return state_infos_.IsEligible(peer); }
  // How many blocks such a peer has, as it last said; nothing if there is none.
  std::optional<std::uint64_t> HeightOf(const wire::PkiId& peer) const { return state_infos_.HeightOf(peer); }
  std::vector<ChannelMember> Members() const { return state_infos_.Members(); }
  // `observer` hears whenever the state info of another member is new or raises its height; it must not destroy the
  // channel. Destroying the handle, also after the channel, ends it.
  base::Handle OnPeerHeight(PeerHeightObserver observer) { return height_observers_.Add(std::move(observer)); }

  const std::string& name() const { return name_; }
  StateInfoExchange& state_infos() { return state_infos_; }
  BlockExchange& blocks() { return blocks_; }
  const JoinMessage& configuration() const { return configuration_; }
  bool left() const { return left_; }

 private:
  struct Nothing {};

  const std::string& own_organization() const { return parts_.peers.Self().organization; }
  // Null: the message may be handled; else the reason for refusing it.
  const char* CommonChecks(const comm::ReceivedMessage& received) const;
  bool IsAboutThisChannel(const comm::ReceivedMessage& received) const;
  const char* PullObjection(const comm::ReceivedMessage& received) const;
  const char* LeadershipObjection(const comm::ReceivedMessage& received) const;
  void HandleLeadership(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);
  void AcceptLeadership(const comm::ReceivedMessagePtr& message);
  void PeerHeight(const wire::PkiId& peer, std::uint64_t height);
  void Refuse(const comm::ReceivedMessage& received, const char* reason);

  base::Environment environment_;
  ChannelParts parts_;
  std::string name_;
  Observers observers_;
  base::Counter& duplicates_;

  StateInfoExchange state_infos_;
  DisseminationMeter meter_;
  BlockExchange blocks_;
  MembershipTracker tracker_;
  gossip::LatestStore<wire::PkiId, Nothing> leadership_;  // timestamps of what was delivered

  JoinMessage configuration_;
  bool configured_ = false;
  bool started_ = false;
  bool left_ = false;
  std::set<std::string> organizations_;  // none while the own organisation is not in the channel
  base::Observers<const wire::PkiId&, std::uint64_t> height_observers_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
