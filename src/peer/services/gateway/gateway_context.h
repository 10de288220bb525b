// What the calls of a gateway share. Internal to the library.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/observers.h"
#include "endorsement/known_creators.h"
#include "msp/proof_turns.h"
#include "services/broadcast/orderer_links.h"
#include "services/discovery/member_identities.h"
#include "services/gateway/channel_members.h"
#include "services/gateway/commit_watch.h"
#include "services/gateway/gateway.h"
#include "services/gateway/gateway_call.h"
#include "services/gateway/outcome_reader.h"
#include "services/gateway/peer_connections.h"
#include "services/gateway/peer_progress.h"
#include "services/gateway/settled_height.h"
#include "services/shared_limit.h"
#include "services/turns.h"

namespace grapevine::services {

// What the gateway keeps in each channel.
struct GatewayChannel {
  GatewayChannel(const base::Environment& environment, committer::ChannelView& channel)
      : view(channel),
        outcomes(environment, channel),
        commits(channel, outcomes),
        settled(environment.executor, channel),
        stored_blocks(channel.OnBlockStored(std::bind_front(&CommitWatch::BlockStored, &commits))) {}

  // Returns whether a peer may lack a commit that this gateway has told a client of.
  bool IsBehind(const Member& peer) const { return peer.is_self ? is_behind() : progress.IsBehind(peer); }
  bool is_behind() const { return view.height() < progress.height(); }
  // Returns whether this peer's state is recent enough to answer, although a sibling may have some blocks more.
  bool is_current() const { return view.is_serving() && !view.first_catch_up() && !is_behind(); }
  // Returns the height below which no peer's answer is passed on. This peer may have reported all blocks of the
  // chain's first end with an earlier ledger.
  std::uint64_t needed_height() const {
    return std::max(progress.height(), view.first_catch_up() ? view.first_catch_up()->end : 0);
  }

  committer::ChannelView& view;
  OutcomeReader outcomes;
  CommitWatch commits;
  PeerProgress progress{};
  SettledHeight settled;
  base::Handle stored_blocks;
  base::Observers<const base::Endpoint&, const base::Result<std::uint64_t>&> probed{};  // See ProbeHeight.
  std::map<base::Endpoint, base::Handle> probes{};  // Each handle owns a running probe.
  RecentMembers recent_members{};
  std::shared_ptr<const MemberIdentities> identities = std::make_shared<const MemberIdentities>();  // Workers read it.
  endorsement::KnownCreators clients{};       // clients that were allowed to wait or listen
  base::SteadyTime orderers_avoided_until{};  // others come first, since they did not answer
  std::optional<PeerAddress> submitter{};     // the sibling that submitted the last transaction, unless this peer did
};

// Waits for a commit count towards the limit of a Fabric peer's gateway, which is 500 calls by default.
inline constexpr std::size_t kMaxForwardedStatuses = 100;

// Outlives the calls.
struct GatewayContext {
  base::Environment environment;
  GatewayConfig config;
  EndorserIdentity identity;
  const Members& members;
  LocalQueries* queries;                 // may be null
  std::function<bool()> opens_channels;  // may be empty
  PeerConnections peers;
  std::unique_ptr<OrdererLinks> orderers;  // null: not reached from here
  std::function<OrderingService(const std::string& channel)> find_orderers;
  committer::PerChannel<committer::ChannelView, GatewayChannel> channels;
  base::SteadyTime started = environment.executor.Now();
  SharedLimit running{config.max_calls};  // evaluations and endorsements
  SharedLimit submissions{config.max_waiting};
  SharedLimit waiting{config.max_waiting};
  SharedLimit event_streams{config.max_event_streams};
  SharedLimit forwarded_statuses{kMaxForwardedStatuses};
  Turns checks{environment.executor, 100};  // access checks of clients that wait and listen
  msp::ProofTurns proofs{environment.executor};

  // Ends a call about a channel that is not served: with `status`, unless it may be served soon.
  void RefuseChannel(GatewayCall& call, base::Status status) const {
    if (opens_channels && opens_channels()) {
      return call.Fail(base::StatusCode::kUnavailable, kOpeningChannels);
    }
    call.Finish({.status = std::move(status), .response = {}});
  }
};

}  // namespace grapevine::services
