// Turns a batch of emissions into sends (docs/protocol/dissemination.md#push).
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/settings.h"
#include "comm/comm.h"
#include "spreading/emitter.h"
#include "spreading/peer_view.h"
#include "spreading/push_strategy.h"

namespace grapevine::spreading {

// What routing must know of the channels of this node.
class ChannelDirectory {
 public:
  virtual ~ChannelDirectory() = default;
  virtual bool IsJoined(const std::string& channel) const = 0;
  virtual bool IsOrgInChannel(const std::string& channel, const std::string& organization) const = 0;
  // A state info of the peer is cached and it has not left.
  virtual bool IsEligible(const std::string& channel, const wire::PkiId& pki_id) const = 0;
};

struct RouterConfig {
  std::size_t fan_out = base::GossipKeys().propagate_peers;
  // kRandom: Fabric's way, by lot. kRing: within the own organisation every message takes the trees of its
  // ring, which miss nobody and cost less: blocks both, state infos and alive messages one, because what is missed is
  // pulled within seconds; both while the view is in motion. The one tree of alive messages belongs to the key
  // of the emission, a period of time: so a node hears all alive messages of a period from one other, several at once,
  // and each period from another one (anybody can compute from which). To other organisations the originator of a
  // message sends `fan_out` copies and each member of its organisation that passes it on one, so that each organisation
  // has several entries.
  PushKind push = PushKind::kRing;
  // Views that differ break trees: alive messages take both until the view has settled (spreading/peer_view.h), and
  // always where nothing completes a single tree (channel::GossipService sees to it).
  bool share_trees = true;
  // Whether this node pulls what it has missed of the state infos of its organisation within seconds. Others keep both
  // trees: nobody may be able to give them.
  bool pulls_state_infos = true;
  // Each foreign member gets one of so many own alive messages, in place of `fan_out` random copies; if there are no
  // more than `fan_out` of them, each gets all. Local members take part if foreign ones outnumber them. Zero, or
  // kRandom: random copies.
  std::size_t heartbeat_turns = 0;
};

// One executor. Nothing goes to peers of unknown organisation, and secret parts stay in the own one.
class Router {
 public:
  Router(base::Environment environment, comm::Comm& comm, const PeerView& peers, const ChannelDirectory& channels,
         RouterConfig config);
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  void Route(const std::vector<Emission>& batch);

 private:
  // The view, divided as routing wants it.
  struct Division {
    Candidates own;      // the own organisation
    Candidates visible;  // the members of it with an external endpoint
    bool has_others = false;
  };

  const Division& View();
  // Eligible peers of the own organisation.
  Candidates BlockPeers(const std::string& channel);
  void RouteBlock(const Emission& block, const Candidates& members);
  void RouteLeadership(const Emission& leadership, const Candidates& members);
  void RouteStateInfo(const Emission& state_info);
  void RouteAlive(const Emission& alive);
  // `count` peers for one emission, not the one that it came from.
  std::vector<const Peer*> Select(const Emission& emission, std::size_t count,
                                  const std::function<bool(const Peer&)>& matches) const;
  // Chooses the receivers of a message about a member. `own` are the peers of the own organisation that may get it;
  // `matches` tells that of any peer. `with_others` adds some peers of other organisations.
  std::vector<const Peer*> Choose(const Emission& emission, bool with_others, const Candidates& own,
                                  const std::function<bool(const Peer&)>& matches);
  // Adds the members whose turn it is to get the own alive message.
  void AddScheduled(const std::function<bool(const Peer&)>& matches, std::vector<const Peer*>& chosen);
  // Returns indexes into `own`: the peers that get a message with this key once the view has settled, regardless of its
  // sender.
  const std::vector<std::size_t>& SettledTargets(base::ByteView key, const Candidates& own, bool enters);
  const Peer* FindWithSelf(const wire::PkiId& pki_id) const;
  bool IsPulledIfMissed(const Emission& emission) const;
  void Push(EmissionKind kind, const wire::Envelope& envelope, const std::vector<const Peer*>& targets);
  void Drop(EmissionKind kind, const char* reason);

  base::Environment environment_;
  comm::Comm& comm_;
  const PeerView& peers_;
  const ChannelDirectory& channels_;
  RouterConfig config_;
  std::unique_ptr<PushStrategy> push_;
  std::unique_ptr<PushStrategy> single_tree_;
  // What SettledTargets has computed last, for members of the own organisation: all those of a period.
  struct Targets {
    std::string key;
    std::uint64_t view_version = 0;
    const Candidates* own = nullptr;
    bool enters = false;
    std::vector<std::size_t> indexes;
  };
  Targets settled_targets_;
  std::size_t heartbeats_ = 0;  // own alive messages so far
  Division view_;
  std::optional<std::uint64_t> view_version_;
  std::array<base::Counter*, 4> pushes_{};  // by EmissionKind
};

}  // namespace grapevine::spreading
