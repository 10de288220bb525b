// The gossip of one channel in one peer. It checks that each received message may be sent in this channel, and passes
// it to the component for its type (docs/protocol/dissemination.md#receiving).
//
// A state info is the message in which a peer announces its ledger height and chaincodes in the channel.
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
#include "spreading/latest_store.h"

namespace grapevine::channel {

// GossipService owns one for each joined channel. It calls Configure with every channel configuration, Handle with
// every message, and finally Leave. Messages that fail a check are dropped and counted in gossip_channel_refused.
//
// Use it on one executor. Everything in ChannelParts must outlive it. Destroying it does not notify other peers.
class Channel {
 public:
  using PeerHeightObserver = std::function<void(const wire::PkiId& peer, std::uint64_t height)>;
  struct Observers {
    BlockExchange::OnBlock block;  // gets the verified blocks if there is no `sink`
    // Gets the data messages, state infos and leadership messages that passed validation, for GossipService::Accept.
    std::function<void(const comm::ReceivedMessagePtr&)> delivered;
    ledger::BlockSink* sink = nullptr;  // verifies and stores the blocks; borrowed until Leave
  };

  Channel(base::Environment environment, ChannelParts parts, std::string name, ChannelConfig config,
          Observers observers);
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Applies a channel configuration; the first accepted one starts the channel's gossip. Cached state infos are
  // verified again, even if the organisations are unchanged.
  //
  // It logs the reason and returns false in three cases. A configuration without organisations, or older than the
  // current one, is ignored. One that lacks this peer's organisation takes effect: nothing is exchanged until a later
  // configuration includes the organisation again.
  bool Configure(const JoinMessage& join);
  // Leaves the channel permanently. Other peers are told, blocks and leadership messages are no longer exchanged, and
  // Members returns nothing.
  void Leave();
  // Call this after peers of the network have appeared, died or been forgotten. It is cheap, because the resulting work
  // runs once per ChannelConfig::tracker_interval: updating the gauge, logging the change, and dropping the state infos
  // of forgotten peers.
  void MembershipChanged() {
    tracker_.Changed();
    state_infos_.MembershipChanged();
  }

  // Handles a message that is addressed to this channel. The caller has checked that its tag is legal and restricts it
  // to a channel.
  void Handle(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);

  bool IsOrgInChannel(const std::string& organization) const { return organizations_.contains(organization); }
  // Returns whether the peer takes part in the channel: its state info is cached, and does not say that it has left.
  bool IsEligible(const wire::PkiId& peer) const { return state_infos_.IsEligible(peer); }
  // Returns the ledger height that an eligible peer last announced, or nullopt for any other peer.
  std::optional<std::uint64_t> HeightOf(const wire::PkiId& peer) const { return state_infos_.HeightOf(peer); }
  std::vector<ChannelMember> Members() const { return state_infos_.Members(); }
  // Calls `observer` whenever another member sends its first state info or announces a greater height. The observer
  // must not destroy the channel. Destroying the handle unsubscribes, and is safe after the channel is destroyed.
  base::Handle OnPeerHeight(PeerHeightObserver observer) { return height_observers_.Add(std::move(observer)); }

  const std::string& name() const { return name_; }
  StateInfoExchange& state_infos() { return state_infos_; }
  BlockExchange& blocks() { return blocks_; }
  const JoinMessage& configuration() const { return configuration_; }
  bool left() const { return left_; }

 private:
  struct Nothing {};

  const std::string& own_organization() const { return parts_.peers.Self().organization; }
  // These checks return the reason for refusing the message, or null if it may be handled. IsAboutThisChannel is one of
  // the common checks.
  const char* CommonChecks(const comm::ReceivedMessage& received) const;
  bool IsAboutThisChannel(const comm::ReceivedMessage& received) const;
  const char* CheckPull(const comm::ReceivedMessage& received) const;
  const char* CheckLeadership(const comm::ReceivedMessage& received) const;
  void HandleLeadership(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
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
  // the timestamp of each peer's newest delivered leadership message
  spreading::LatestStore<wire::PkiId, Nothing> leadership_;

  JoinMessage configuration_;
  bool configured_ = false;
  bool started_ = false;
  bool left_ = false;
  std::set<std::string> organizations_;  // empty while this peer's organisation is not in the channel
  base::Observers<const wire::PkiId&, std::uint64_t> height_observers_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
