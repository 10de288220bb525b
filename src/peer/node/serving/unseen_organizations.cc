#include "node/serving/unseen_organizations.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "msp/peer_organizations.h"

namespace grapevine::node {

namespace {

// An organisation is logged if two updates in a row find it unseen, so an ordinary start logs none.
constexpr base::Duration kUnseenUpdateInterval = std::chrono::seconds(15);
constexpr std::size_t kMaxNamedFailures = 3;

// Returns a cause that keeps this peer from contacting any other organisation.
std::optional<UnseenOrganization> FindOwnCause(const ChannelContext& context) {
  const spreading::Peer& self = context.parts.gossip.Self();
  const channel::JoinMessage& join = context.setup.configuration.join;
  if (std::ranges::count(join.organizations, self.organization) == 0) {
    return UnseenOrganization{
        .cause = "notMember",
        .reason = fmt::format("configuration {} of the channel lacks this peer's organisation", join.sequence)};
  }
  if (self.has_external_endpoint()) return std::nullopt;
  return UnseenOrganization{.cause = "hidden",
                            .reason = context.config.listing.endpoint.empty()
                                          ? "this peer has no peer.gossip.externalEndpoint"
                                          : "this peer is hidden from other organisations until it has caught up"};
}

// Returns the last errors in reaching the organisation's anchor peers, or else its dead members.
std::vector<std::string> FindContactFailures(const ChannelContext& context, const std::string& msp_id,
                                             const std::vector<membership::Member>& dead) {
  const membership::Discovery& membership = context.parts.gossip.membership();
  std::vector<std::string> failures;
  for (const membership::AnchorPeer& anchor : context.setup.configuration.join.anchor_peers) {
    if (anchor.organization != msp_id) continue;
    const std::string failure = membership.FindContactFailure(anchor);
    if (!failure.empty()) failures.push_back(fmt::format("anchor peer {}: {}", anchor.endpoint, failure));
  }
  for (const membership::Member& member : dead) {
    if (member.peer.organization != msp_id) continue;
    const std::string failure = membership.FindReconnectFailure(member.peer.pki_id);
    failures.push_back(
        fmt::format("{} has stopped answering{}{}", member.peer.endpoint, failure.empty() ? "" : ": ", failure));
  }
  return failures;
}

UnseenOrganization FindRemoteCause(const ChannelContext& context, const std::string& msp_id,
                                   const std::vector<membership::Member>& dead) {
  const std::vector<spreading::Peer>& alive = context.parts.gossip.Peers();
  if (const auto peer = std::ranges::find(alive, msp_id, &spreading::Peer::organization); peer != alive.end()) {
    return {.cause = "notJoined",
            .reason = fmt::format("{} is alive, but has not joined this channel, or one of the two peers does not "
                                  "admit the other to it",
                                  peer->endpoint)};
  }
  if (std::vector<std::string> failures = FindContactFailures(context, msp_id, dead); !failures.empty()) {
    if (const std::size_t all = failures.size(); all > kMaxNamedFailures) {
      failures.resize(kMaxNamedFailures);
      failures.push_back(fmt::format("and {} more", all - kMaxNamedFailures));
    }
    return {.cause = "unreachable", .reason = fmt::format("{}", fmt::join(failures, "; "))};
  }
  const std::vector<membership::AnchorPeer>& anchors = context.setup.configuration.join.anchor_peers;
  if (const auto anchor = std::ranges::find(anchors, msp_id, &membership::AnchorPeer::organization);
      anchor != anchors.end()) {
    return {
        .cause = "connecting",
        .reason = fmt::format("anchor peer {} has not named a peer with an external endpoint yet", anchor->endpoint)};
  }
  const bool has_own_anchor =
      std::ranges::count(anchors, context.parts.gossip.Self().organization, &membership::AnchorPeer::organization) > 0;
  return {.cause = "noAnchorPeer",
          .reason = has_own_anchor ? "it has no anchor peer in the channel's configuration, and none of its peers has "
                                     "contacted this organisation's"
                                   : "neither it nor this organisation has an anchor peer in the channel's "
                                     "configuration; add one with a configuration update"};
}

}  // namespace

std::set<std::string> FindUnseenMspIds(const ChannelContext& context) {
  const std::vector<std::string>& all = context.setup.configuration.join.organizations;
  std::set<std::string> unseen(all.begin(), all.end());
  unseen.erase(context.parts.gossip.Self().organization);
  if (const msp::ChannelConfigPtr& config = context.setup.configuration.config) {
    std::erase_if(unseen, [&](const std::string& msp_id) { return !msp::CanHavePeers(*config, msp_id); });
  }
  if (unseen.empty()) return unseen;
  for (const auto& member : context.parts.gossip.PeersOfChannel(context.setup.name)) {
    unseen.erase(member.peer.organization);
  }
  return unseen;
}

std::vector<UnseenOrganization> ExplainUnseenOrganizations(const ChannelContext& context) {
  std::vector<UnseenOrganization> unseen;
  const std::optional<UnseenOrganization> own_cause = FindOwnCause(context);
  const std::vector<membership::Member> dead = context.parts.gossip.membership().DeadMembers();
  for (const std::string& msp_id : FindUnseenMspIds(context)) {
    unseen.push_back(own_cause ? *own_cause : FindRemoteCause(context, msp_id, dead));
    unseen.back().msp_id = msp_id;
  }
  return unseen;
}

UnseenOrganizationLog::UnseenOrganizationLog(ChannelContext context) : context_(context) { UpdateLater(); }

void UnseenOrganizationLog::UpdateLater() {
  next_update_ = context_.environment.executor.After(kUnseenUpdateInterval, [this] { Update(); });
}

// These lines are no warnings, because an organisation need not have peers.
void UnseenOrganizationLog::Update() {
  UpdateLater();
  const base::Logger& log = context_.environment.log;
  std::set<std::string> unseen;
  for (const UnseenOrganization& organization : ExplainUnseenOrganizations(context_)) {
    unseen.insert(organization.msp_id);
    if (!unseen_.contains(organization.msp_id) || !logged_.insert(organization.msp_id).second) continue;
    log.Info("channel {}: this peer sees no peer of {}: {}; `grapevine node status` shows the current reason",
             context_.setup.name, organization.msp_id, organization.reason);
  }
  unseen_ = std::move(unseen);
  const std::vector<std::string>& members = context_.setup.configuration.join.organizations;
  std::erase_if(logged_, [&](const std::string& msp_id) {
    if (unseen_.contains(msp_id)) return false;
    if (std::ranges::count(members, msp_id) > 0) {
      log.Info("channel {}: this peer now sees a peer of {}", context_.setup.name, msp_id);
    }
    return true;
  });
}

}  // namespace grapevine::node
