#include "privatedata/sharing/set_distributor.h"

#include <algorithm>
#include <utility>

#include "base/error_texts.h"
#include "comm/ack_summary.h"
#include "privatedata/sharing/push_receivers.h"

namespace grapevine::privatedata {

using base::ErrorCode;
using base::Result;

namespace {

constexpr base::Duration kNextLook = std::chrono::milliseconds(200);
// A push is slow once it has used one of so many parts of its timeout. That is remembered for a while.
constexpr int kPartsOfPushTimeout = 10;
constexpr base::Duration kSlowPushMemory = std::chrono::seconds(15);

wire::PkiId AccountOf(const char* kind, const std::string& name) {
  return name.empty() ? wire::PkiId() : *wire::PkiId::From(crypto::Sha256(kind + name).view());
}

}  // namespace

SetDistributor::SetDistributor(const base::Environment& environment, Parts parts, std::string channel,
                               const privatestore::PrivateDataConfig& config)
    : environment_(environment),
      parts_(parts),
      channel_(std::move(channel)),
      config_(config),
      send_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_send_duration",
                                                            "Seconds to disseminate private data at endorsement",
                                                            {{"channel", channel_}})),
      log_limit_(environment_.executor, 1, std::chrono::seconds(10)),
      receivers_(std::make_unique<PushReceivers>(environment_.executor, environment_.random, parts_.gossip.comm())) {}

SetDistributor::~SetDistributor() = default;

base::Handle SetDistributor::Distribute(std::string tx_id, std::uint64_t height, std::vector<EndorsedSet> sets,
                                        Done done) {
  const std::uint64_t id = next_++;
  Distribution& distribution = distributions_[id];
  distribution.tx_id = std::move(tx_id);
  distribution.height = height;
  for (EndorsedSet& set : sets) distribution.shares.push_back({.set = std::move(set)});
  distribution.done = std::move(done);
  distribution.steps.push_back(environment_.executor.After(base::Duration::zero(), [this, id] { FindMembers(id); }));
  return base::Handle(lifetime_.Guard([this, id] { distributions_.erase(id); }));
}

// Only as many peers are verified as the sets need. All are verified if one of those fails or goes.
void SetDistributor::FindMembers(std::uint64_t id) {
  Distribution& distribution = distributions_.at(id);
  const auto peers = parts_.gossip.PeersOfChannel(channel_);
  for (std::size_t i = 0; i < distribution.shares.size(); ++i) {
    Share& share = distribution.shares[i];
    auto terms = privatestore::ReadCollection(share.set.collection_config, share.set.collection);
    if (!terms) return End(id, std::unexpected(terms.error()));
    share.terms = std::move(*terms);
    if (share.terms.required_peers == 0 && share.terms.max_peers == 0) continue;
    std::vector<const channel::ChannelMember*> candidates;
    for (const channel::ChannelMember& peer : peers) {
      if (share.terms.IsMember(peer.peer.organization)) candidates.push_back(&peer);
    }
    const std::size_t needed = std::max(share.terms.required_peers, share.terms.max_peers);
    share.drawn = distribution.verifies_all || candidates.size() <= needed ? 0 : needed;
    if (share.drawn > 0) candidates = receivers_->Choose(std::move(candidates), needed);
    for (const channel::ChannelMember* peer : candidates) CheckMember(id, i, *peer);
  }
  if (distribution.awaited == 0) Send(id);
}

// Checks whether a peer is a member of the collection, by the last message that it signed in the channel.
void SetDistributor::CheckMember(std::uint64_t id, std::size_t index, const channel::ChannelMember& member) {
  const auto known = parts_.gossip.identities().Get(member.peer.pki_id);
  if (!known) return;
  Distribution& distribution = distributions_.at(id);
  ++distribution.awaited;
  distribution.steps.push_back(
      parts_.crypto.VerifyByPolicy(channel_, base::Bytes(distribution.shares[index].terms.member_policy),
                                   known->identity, member.state_info.signature(), member.state_info.payload(),
                                   [this, id, index, peer = member.peer.pki_id](const Result<void>& verdict) {
                                     Distribution& checked = distributions_.at(id);
                                     if (verdict) checked.shares[index].members.insert(peer);
                                     if (--checked.awaited == 0) Send(id);
                                   }));
}

std::vector<const channel::ChannelMember*> SetDistributor::Share::Eligible(
    const std::vector<channel::ChannelMember>& peers) const {
  std::vector<const channel::ChannelMember*> eligible;
  for (const channel::ChannelMember& peer : peers) {
    if (members.contains(peer.peer.pki_id)) eligible.push_back(&peer);
  }
  return eligible;
}

void SetDistributor::Send(std::uint64_t id) {
  Distribution& distribution = distributions_.at(id);
  if (distribution.asks_spares) return PushToSpares(id);
  const auto peers = parts_.gossip.PeersOfChannel(channel_);  // some may have gone since they were checked
  const auto lacks_drawn = [&](const Share& share) { return share.Eligible(peers).size() < share.drawn; };
  if (std::ranges::any_of(distribution.shares, lacks_drawn)) {
    distribution.verifies_all = true;
    return FindMembers(id);
  }
  if (auto planned = Plan(distribution, peers); !planned) {
    if (planned.error().code != ErrorCode::kUnavailable || !receivers_->MayMeetOthers(kNextLook))
      return End(id, std::move(planned));
    distribution.steps.push_back(environment_.executor.After(kNextLook, [this, id] { FindMembers(id); }));
    return;
  }
  for (std::size_t i = 0; i < distribution.shares.size(); ++i) Keep(id, i);
  // Other peers count all pushes as this peer's: a client beyond its share here must not use up the room there.
  distribution.pushes_wait = parts_.writer.IsFillingUp();
  if (!distribution.pushes_wait) PushAll(id);
  if (distribution.awaited == 0) End(id, {});
}

void SetDistributor::PushAll(std::uint64_t id) {
  Distribution& distribution = distributions_.at(id);
  for (std::size_t i = 0; i < distribution.shares.size(); ++i) {
    Share& share = distribution.shares[i];
    share.missing = share.required();
    if (!share.receivers.empty()) Push(id, i, share.receivers);
  }
}

// Gossip has no cheap probe, so a push may be the first to meet a silent peer. That must not fail the endorsement.
void SetDistributor::PushToSpares(std::uint64_t id) {
  Distribution& distribution = distributions_.at(id);
  const auto peers = parts_.gossip.PeersOfChannel(channel_);
  for (std::size_t i = 0; i < distribution.shares.size(); ++i) {
    Share& share = distribution.shares[i];
    for (const comm::RemotePeer& asked : share.receivers) share.members.erase(*asked.pki_id);
    std::vector<comm::RemotePeer> spares;
    for (const auto* chosen : receivers_->Choose(share.Eligible(peers), share.missing)) {
      spares.push_back(chosen->peer.remote());
    }
    if (spares.size() < share.missing) break;
    if (!spares.empty()) Push(id, i, spares);
  }
  ++distribution.awaited;
  StepEnded(id);
}

// Plans everything before anything is sent, so that data that cannot be endorsed reaches no peer.
Result<void> SetDistributor::Plan(Distribution& distribution, const std::vector<channel::ChannelMember>& peers) {
  std::size_t bytes = 0;
  for (Share& share : distribution.shares) {
    std::vector<const channel::ChannelMember*> eligible = share.Eligible(peers);
    if (eligible.size() < share.terms.required_peers) {
      return base::Fail(ErrorCode::kUnavailable,
                        "could not build private data dissemination plan for chaincode {} and collection {}: required "
                        "to disseminate to at least {} peers, but know of only {} eligible peers",
                        share.set.chaincode, share.set.collection, share.terms.required_peers, eligible.size());
    }
    share.receivers.clear();
    for (const auto* chosen : receivers_->Choose(std::move(eligible), share.terms.max_peers)) {
      share.receivers.push_back(chosen->peer.remote());
    }
    bytes += share.set.rwset.size() + share.set.collection_config.size();
  }
  if (parts_.writer.HasRoom(parts_.gossip.Self().pki_id, bytes)) return {};
  return base::Fail(ErrorCode::kExhausted, "too much private data waits for this peer's disk");
}

void SetDistributor::Push(std::uint64_t id, std::size_t index, const std::vector<comm::RemotePeer>& receivers) {
  Distribution& distribution = distributions_.at(id);
  const Share& share = distribution.shares[index];
  wire::PrivateDataMessage push{.collection = share.set.collection,
                                .chaincode = share.set.chaincode,
                                .tx_id = distribution.tx_id,
                                .rwset = share.set.rwset,
                                .simulation_height = distribution.height,
                                .collection_configs = share.set.collection_config};
  for (const comm::RemotePeer& receiver : receivers) receivers_->Pushed(*receiver.pki_id);
  ++distribution.awaited;
  distribution.steps.push_back(parts_.gossip.comm().SendWithAck(
      wire::NewMessage(std::move(push), channel_), config_.push_ack_timeout, std::max<std::size_t>(share.missing, 1),
      receivers, [this, id, index, since = environment_.executor.Now()](const std::vector<comm::AckResult>& results) {
        send_durations_.Observe(environment_.executor.Now() - since);
        Pushed(id, index, results);
      }));
  if (share.required() == 0) return;
  distribution.steps.push_back(environment_.executor.After(config_.push_ack_timeout / kPartsOfPushTimeout, [this] {
    slow_until_ = environment_.executor.Now() + kSlowPushMemory;
  }));
}

void SetDistributor::Pushed(std::uint64_t id, std::size_t index, const std::vector<comm::AckResult>& results) {
  Distribution& distribution = distributions_.at(id);
  Share& share = distribution.shares[index];
  const auto [acknowledged, refusals] = comm::AckSummary(results);
  const std::size_t required = share.missing;
  share.missing -= std::min(required, acknowledged);
  share.has_unanswered = std::ranges::any_of(results, [](const comm::AckResult& result) {
    return !result.outcome && result.outcome.error().code != ErrorCode::kDenied;
  });
  if (acknowledged < std::max<std::size_t>(required, 1) && log_limit_.Allow()) {
    environment_.log.Warn(
        "channel {}: private data of chaincode {} and collection {} was taken by {} of {} peers, {} must have it{}",
        channel_, share.set.chaincode, share.set.collection, acknowledged, results.size(), required, refusals);
  }
  StepEnded(id);
}

// Stores the set as if it had been pushed here. A peer that validates behind its ledger must not count the age of new
// data from there.
void SetDistributor::Keep(std::uint64_t id, std::size_t index) {
  Distribution& distribution = distributions_.at(id);
  const EndorsedSet& set = distribution.shares[index].set;
  ++distribution.awaited;
  parts_.writer.Store({.name = {distribution.tx_id, set.chaincode, set.collection},
                       .rwset = set.rwset,
                       .collection_configs = set.collection_config,
                       .height = std::max(distribution.height, parts_.ledger.height()),
                       .sender = parts_.gossip.Self().pki_id,
                       .organization = AccountOf("organization ", set.client_organization),
                       .client = AccountOf("client ", set.client)},
                      lifetime_.Guard([this, id](const Result<void>& stored) {
                        const auto found = distributions_.find(id);
                        if (found == distributions_.end()) return;  // given up
                        if (!stored) found->second.kept = stored;
                        StepEnded(id);
                      }));
}

void SetDistributor::StepEnded(std::uint64_t id) {
  Distribution& distribution = distributions_.at(id);
  if (--distribution.awaited > 0) return;
  if (std::exchange(distribution.pushes_wait, false) && distribution.kept) PushAll(id);
  if (distribution.awaited > 0) return;
  std::size_t failed = 0;
  std::size_t plans = 0;
  bool may_ask_spares = distribution.kept && !distribution.asks_spares;
  for (const Share& share : distribution.shares) {
    failed += share.missing;
    plans += share.receivers.size();
    if (share.missing > 0 && !share.has_unanswered) may_ask_spares = false;
  }
  if (failed > 0 && may_ask_spares) {
    distribution.asks_spares = distribution.verifies_all = true;
    return FindMembers(id);
  }
  if (failed > 0) {
    return End(id, base::Fail(ErrorCode::kUnavailable, "{} {} out of {} private dissemination plans",
                              texts::kNotDisseminated, failed, plans));
  }
  if (distribution.kept) return End(id, {});
  // What the disk says names paths: that is for the own log only.
  const base::Error& error = distribution.kept.error();
  const bool is_disk = error.code != ErrorCode::kInvalid && error.code != ErrorCode::kExhausted;
  if (is_disk && log_limit_.Allow()) {
    environment_.log.Error("channel {}: private data cannot be stored: {}", channel_, error.message);
  }
  End(id, base::Fail(error.code, "this peer cannot keep the private data: {}",
                     is_disk ? "its disk does not take it now, and its log says why" : error.message));
}

void SetDistributor::End(std::uint64_t id, Result<void> outcome) {
  auto ended = distributions_.extract(id);
  ended.mapped().done(std::move(outcome));
}

}  // namespace grapevine::privatedata
