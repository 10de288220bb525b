#include "channel/block_exchange.h"

#include <algorithm>
#include <set>
#include <utility>

#include "channel/block_announcer.h"
#include "channel/mixed_push.h"
#include "channel/refusal.h"
#include "channel/site_relay.h"
#include "channel/window_memory.h"
#include "msp/block.h"
#include "spreading/select_peers.h"
#include "wire/message.h"

namespace grapevine::channel {

BlockExchange::BlockExchange(base::Environment environment, ChannelParts parts, const StateInfoExchange& state_infos,
                             const std::string& channel, ChannelConfig config, OnBlock on_block,
                             ledger::BlockSink* sink)
    : environment_(std::move(environment)),
      parts_(parts),
      state_infos_(state_infos),
      channel_(channel),
      config_(config),
      duplicates_(environment_.metrics.GetCounter("gossip_channel_refused",
                                                  "Messages, or parts of them, that a channel ignored",
                                                  {{"type", kPushed}, {"reason", "duplicate"}})),
      log_limit_(environment_.executor, 5, std::chrono::minutes(1)),
      window_(config.block_window, config.max_uncommitted_blocks, config.pull.pull_interval * 100,
              parts.windows == nullptr ? nullptr : &parts.windows->bytes),
      verified_(parts.crypto, channel, window_, config_.max_uncommitted_blocks, std::move(on_block)),
      sink_(sink == nullptr ? &verified_ : sink),
      candidates_(config),
      transfers_(
          std::make_shared<spreading::TransferWatch>(environment_.executor, parts.comm,
                                                     [this, alive = watched_.Watch()](const comm::Arrival& arrival) {
                                                       return !alive.expired() && IsAwaited(arrival);
                                                     })),
      pull_(environment_, parts.comm, parts.rounds, *this, wire::PullType::kBlock, channel, config.pull),
      repair_(environment_, parts, state_infos, window_, candidates_, pull_, *transfers_, channel, config_),
      announcer_(
          std::make_shared<BlockAnnouncer>(environment_.executor, parts, state_infos, window_, channel, config_)),
      relay_(std::make_shared<SiteRelay>(environment_, parts, state_infos, window_, *announcer_, channel)) {
  if (config_.announces_blocks) {
    mixed_ = std::make_shared<MixedPush>(environment_, parts, state_infos, window_, channel);
  }
  if (parts.windows != nullptr) full_windows_ = parts.windows->exceeded.Add([this] { DropUnneededBlocks(); });
  transfers_->SetBusy([weak = std::weak_ptr(relay_)](const wire::PkiId& peer) {
    const auto relay = weak.lock();
    return relay != nullptr && relay->IsBusy(peer);
  });
}

void BlockExchange::Refuse(const char* type, const char* reason) { CountRefusal(environment_.metrics, type, reason); }

void BlockExchange::Start() {
  if (!left_) pull_.Start();
}

void BlockExchange::Leave() {
  left_ = true;
  pull_.Stop();
  candidates_.Clear();
  beyond_sink_limit_.clear();
  offered_again_.clear();
  repair_.End();
  mixed_.reset();
  relay_.reset();
  announcer_.reset();
  sink_ = nullptr;
}

void BlockExchange::Discard(std::uint64_t number) {
  window_.Discard(number);
  repair_.Changed();
}

void BlockExchange::Publish(std::uint64_t number, const msp::Block& block) {
  if (left_ || !window_.Fits(number)) return;
  // While this peer catches up, no other peer needs its blocks. They are then encoded as messages only on request.
  const HeldBlock held = DoesAnyPeerLack(number) ? Pack(number, block) : HeldBlock{{}, {}, false, block};
  Hold(number, held);
  if (held.passed_on && !relay_->Push(number, held)) Emit(number, held, std::nullopt);
  repair_.Changed();
}

void BlockExchange::Keep(std::uint64_t number, const msp::Block& block) {
  if (left_ || !window_.Fits(number)) return;
  HeldBlock held = Pack(number, block);
  held.passed_on = false;
  Hold(number, held);
  repair_.Changed();
}

HeldBlock BlockExchange::Pack(std::uint64_t number, const msp::Block& block) const {
  const wire::DataMessage data{.payload = {.number = number, .block = block}};
  return {wire::UnsignedEnvelope(wire::NewMessage(data, channel_)), base::Bytes(block.hash()), true};
}

// Returns whether, according to the state infos, an alive peer of this organisation lacks the block.
bool BlockExchange::DoesAnyPeerLack(std::uint64_t number) const {
  const std::string& organization = parts_.peers.Self().organization;
  return std::ranges::any_of(parts_.peers.Alive(), [&](const spreading::Peer& peer) {
    if (peer.organization != organization) return false;
    const auto height = state_infos_.HeightOf(peer.pki_id);
    return height && *height <= number;
  });
}

void BlockExchange::HandleBlock(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket) {
  const auto* data = message->message().As<wire::DataMessage>();
  if (data == nullptr || left_) return Refuse(kPushed, left_ ? "left" : "wrong_type");
  const std::uint64_t number = data->payload.number;
  const wire::PkiId& sender = message->connection().pki_id;
  if (window_.Holds(number)) {
    duplicates_.Add();
    repair_.SourceHint(sender, number + 1);
    return PassOn(number, sender);
  }
  if (!window_.WouldAccept(number)) return Refuse(kPushed, "out_of_window");
  if (!message->envelope().signature().empty()) return Refuse(kPushed, "signed");
  if (!data->payload.private_data.empty()) return Refuse(kPushed, "private_data");
  Add(kPushed, {.number = number,
                .block = data->payload.block,
                .sender = sender,
                .received = message,
                .pushed = true,
                .ticket = ticket});
}

// Pushes a block from the window that has not been pushed yet, because it came by pull or no peer seemed to lack it.
// Otherwise the peers that expect the push from this one would miss the block.
void BlockExchange::PassOn(std::uint64_t number, const wire::PkiId& sender) {
  if (config_.handles_blocks_once) return;
  if (const HeldBlock* held = window_.PassOn(number)) {
    Emit(number, held->block.empty() ? *held : Pack(number, held->block), sender);
  }
}

void BlockExchange::HandleAnnouncement(const wire::PullDigest& digest, const wire::PkiId& sender) {
  const auto number = digest.digests.size() == 1 ? ParseBlockId(digest.digests.front()) : std::nullopt;
  if (!number) return Refuse("data_dig", "malformed");
  if (!window_.WouldAccept(*number)) return PassOn(*number, sender);
  announcer_->Heard(*number);
  repair_.Announced(sender, *number + 1);
}

void BlockExchange::HandlePull(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket) {
  if (left_) return Refuse(wire::TypeName(message->message().content), "left");
  if (const auto* digest = message->message().As<wire::PullDigest>()) {
    if (digest->nonce == kAnnouncementNonce) return HandleAnnouncement(*digest, message->connection().pki_id);
    if (mixed_ && mixed_->HandleDigest(digest->nonce, message->connection().pki_id)) return;
    if (digest->nonce == kRelayNoticeNonce) {
      if (!relay_->HandleNotice(*digest, message->connection().pki_id)) Refuse("data_dig", "malformed");
      return;
    }
    std::uint64_t height = 0;
    for (std::size_t i = 0; i < std::min(digest->digests.size(), config_.pull.max_digest_items); ++i) {
      const auto number = ParseBlockId(digest->digests[i]);
      if (number && window_.WouldAccept(*number)) height = std::max(height, *number + 1);
    }
    repair_.SourceHint(message->connection().pki_id, height);
    if (digest->nonce == kOfferNonce) {
      // The offer of a far peer may have overtaken a pushed copy.
      if (height > 0 && parts_.comm.RoundTrip(message->connection().pki_id) < kFarRoundTrip) repair_.Hurry();
      return;
    }
    if (relay_->IsBusy(message->connection().pki_id)) return;
  }
  if (message->message().As<wire::PullRequest>() != nullptr) announcer_->ResumePushes(message->connection().pki_id);
  pull_.Handle(message, ticket);
}

void BlockExchange::SetLedgerHeight(std::uint64_t height) {
  if (height > window_.height()) transfers_->Advanced();
  window_.SetHeight(height);
  DropUnneededBlocks();
  beyond_sink_limit_.erase(beyond_sink_limit_.begin(),
                           beyond_sink_limit_.lower_bound(std::max(height, window_.begin())));
  while (!beyond_sink_limit_.empty() && *beyond_sink_limit_.begin() < sink_->limit())
    OfferAgain(beyond_sink_limit_.extract(beyond_sink_limit_.begin()).value());
  repair_.Changed();
}

void BlockExchange::PeerHeight(const wire::PkiId& peer, std::uint64_t height) {
  if (left_) return;
  repair_.HeightHint(peer, height);
  if (parts_.comm.DropQueuedBlocks(peer, channel_, height) > 0) announcer_->PausePushes(peer);
  DropUnneededBlocks();
}

// ---- Verification

void BlockExchange::Add(const char* type, BlockCandidate candidate) {
  const std::uint64_t number = candidate.number;
  const msp::Block block = candidate.block;
  if (const char* reason = candidates_.Add(std::move(candidate))) return Refuse(type, reason);
  candidates_.Get(number, block).verification = sink_->Offer(
      number, block, ledger::BlockOrigin::kGossip,
      [this, number, block](const base::Result<void>& result) { Finish(candidates_.Take(number, block), result); });
}

void BlockExchange::Finish(const BlockCandidate& candidate, const base::Result<void>& result) {
  const char* type = candidate.pushed ? kPushed : kPulled;
  bool is_new = false;
  if (!result) {
    Refuse(type, "invalid");
    if (log_limit_.Allow()) {
      environment_.log.Warn("block {} of channel {} from {} ignored: {}", candidate.number, channel_,
                            candidate.sender.Short(), result.error().message);
    }
  } else if (!window_.WouldAccept(candidate.number)) {  // The window has moved, or another copy was accepted.
    Refuse(type, "out_of_window");
  } else {
    Accept(candidate);
    is_new = true;
  }
  repair_.Changed();
  if (is_new && on_accepted_) on_accepted_(candidate.received);  // may destroy this object
}

void BlockExchange::Accept(const BlockCandidate& candidate) {
  const HeldBlock held{candidate.received->envelope(), base::Bytes(candidate.block.hash()), candidate.pushed};
  Hold(candidate.number, held);
  environment_.log.Debug("block {} accepted, {} {}", candidate.number, candidate.pushed ? "pushed by" : "pulled from",
                         candidate.sender.Short());
  // A pulled block is not pushed on, as in Fabric. A peer that lacks it is pulling or repairing too, and would get it
  // twice.
  if (candidate.pushed) Emit(candidate.number, held, candidate.received->connection().pki_id);
  if (announcer_->TakeHeard(candidate.number)) PassOn(candidate.number, candidate.sender);
  if (candidate.number >= sink_->limit() && !config_.handles_blocks_once) beyond_sink_limit_.insert(candidate.number);
  repair_.SourceHint(candidate.sender, candidate.number + 1);
}

void BlockExchange::OfferAgain(std::uint64_t number) {
  const HeldBlock* held = window_.Find(number);
  if (held == nullptr) return;
  const auto message = wire::DecodeMessage(held->envelope.payload());
  offered_again_[number] = sink_->Offer(number, message->As<wire::DataMessage>()->payload.block,
                                        ledger::BlockOrigin::kGossip, [this, number](const base::Result<void>& result) {
                                          offered_again_.erase(number);
                                          if (!result) Discard(number);
                                        });
}

void BlockExchange::Hold(std::uint64_t number, const HeldBlock& block) {
  window_.Add(number, block, environment_.executor.Now());
  if (number < window_.next()) transfers_->Advanced();
  if (announcer_) announcer_->WindowChanged();
  if (relay_) relay_->Held(number);
  has_new_blocks_ = true;
  ArmExpiry();
  if (AreWindowsTooLarge()) parts_.windows->exceeded.Tell();
}

bool BlockExchange::AreWindowsTooLarge() const {
  return parts_.windows != nullptr && parts_.windows->bytes > config_.max_window_bytes;
}

// A block that a peer lacks stays, because a Fabric peer without state transfer could get it nowhere else.
void BlockExchange::DropUnneededBlocks() {
  while (AreWindowsTooLarge()) {
    const std::uint64_t oldest = window_.first_held();
    if (oldest >= window_.height() || DoesAnyPeerLack(oldest)) return;
    window_.Discard(oldest);
    if (announcer_) announcer_->WindowChanged();
  }
}

// Returns whether an arriving message may contain the first missing block, or is ahead of it in the sender's queue.
bool BlockExchange::IsAwaited(const comm::Arrival& arrival) const {
  if (arrival.channel != channel_ || !state_infos_.IsEligible(arrival.peer)) return false;
  if (arrival.cargo == comm::Cargo::kStateResponse) return true;
  if (parts_.mapper.OrganizationOf(arrival.peer) != parts_.peers.Self().organization) return false;
  if (arrival.cargo != comm::Cargo::kPushedBlock) return arrival.cargo == comm::Cargo::kPullUpdate;
  std::uint64_t missing = window_.next();
  while (window_.Holds(missing) || candidates_.Contains(missing)) ++missing;
  return arrival.block <= missing;
}

void BlockExchange::Emit(std::uint64_t number, const HeldBlock& block, std::optional<wire::PkiId> received_from) {
  std::function<void(const wire::PkiId&)> announce;
  std::function<bool(const wire::PkiId&)> replace_push;
  if (announcer_ && announcer_->MayAnnounce(block.envelope)) {
    announce = [weak = std::weak_ptr(announcer_), number, envelope = block.envelope](const wire::PkiId& peer) {
      if (const auto announcer = weak.lock()) announcer->Announce(number, envelope, peer);
    };
    replace_push = [weak = std::weak_ptr(announcer_), number, envelope = block.envelope](const wire::PkiId& peer) {
      const auto announcer = weak.lock();
      return announcer != nullptr && announcer->ReplacePush(number, envelope, peer);
    };
  }
  auto choose = [weak = std::weak_ptr(mixed_), number](const spreading::Candidates& members,
                                                       const spreading::Emission& emission) {
    const auto mixed = weak.lock();
    return mixed != nullptr ? mixed->Choose(number, emission, members) : std::nullopt;
  };
  parts_.emitter.Add({.kind = spreading::EmissionKind::kBlock,
                      .envelope = block.envelope,
                      .channel = channel_,
                      .key = block.header_hash,
                      .received_from = received_from,
                      .announce = std::move(announce),
                      .replace_push = std::move(replace_push),
                      .choose = std::move(choose)});
}

// Sets a single timer for the next block to expire. No timer runs while the window is empty.
void BlockExchange::ArmExpiry() {
  const auto next = window_.NextExpiry();
  if (!next || std::exchange(expiry_armed_, true)) return;
  expiry_ = environment_.executor.After(*next - environment_.executor.Now(), [this] {
    expiry_armed_ = false;
    window_.Expire(environment_.executor.Now());
    if (announcer_) announcer_->WindowChanged();
    ArmExpiry();
  });
}

// ---- Pull

std::vector<const spreading::Peer*> BlockExchange::Partners(base::Random& random, std::size_t count) const {
  if (left_) return {};
  const std::string& organization = parts_.peers.Self().organization;
  return spreading::SelectPeers(random, count, parts_.peers.Alive(), [&](const spreading::Peer& peer) {
    return peer.organization == organization && state_infos_.IsEligible(peer.pki_id);
  });
}

bool BlockExchange::Wants(const base::Bytes& id) const {
  const auto number = ParseBlockId(id);
  if (!number || !window_.WouldAccept(*number) || candidates_.Contains(*number) || repair_.IsFetching(*number))
    return false;
  // Request nothing while blocks are arriving, or while a single peer is to be tried as a faster source: a pull round
  // would ask several.
  return !transfers_->ShouldWait() && !transfers_->WantsChallenger();
}

void BlockExchange::Receive(const comm::ReceivedMessagePtr& update, const std::vector<wire::Envelope>& items,
                            const spreading::Ticket& ticket) {
  // The whole update is dropped if any element is not a plain block of this channel.
  std::vector<std::uint64_t> numbers;
  for (const wire::Envelope& item : items) {
    const auto message = wire::DecodeMessage(item.payload());
    if (!message) return Refuse(kPulled, "malformed");
    const auto* data = message->As<wire::DataMessage>();
    if (data == nullptr) return Refuse(kPulled, "wrong_type");
    if (message->channel != channel_) return Refuse(kPulled, "other_channel");
    if (!item.signature().empty()) return Refuse(kPulled, "signed");
    if (!data->payload.private_data.empty()) return Refuse(kPulled, "private_data");
    numbers.push_back(data->payload.number);
  }
  transfers_->Answered(update->connection().pki_id, comm::Cargo::kPullUpdate,
                       items.empty() ? 0 : update->envelope().encoded().size());
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!window_.WouldAccept(numbers[i])) {
      Refuse(kPulled, "out_of_window");
      continue;
    }
    // A block gets its own buffer, unless it keeps hardly anything else in memory.
    constexpr std::size_t kMaxOtherBytes = 512;
    const bool fills_update = update->envelope().encoded().size() <= items[i].encoded().size() + kMaxOtherBytes;
    const wire::Envelope envelope = fills_update ? items[i] : items[i].Detached();
    const auto carried = update->Carried(envelope, *wire::DecodeMessage(envelope.payload()));
    Add(kPulled, {.number = numbers[i],
                  .block = carried->message().As<wire::DataMessage>()->payload.block,
                  .sender = update->connection().pki_id,
                  .received = carried,
                  .ticket = ticket});
  }
}

std::vector<base::Bytes> BlockExchange::Digest(const comm::ConnectionInfo& /*requester*/) const {
  std::vector<base::Bytes> ids;
  for (const std::uint64_t number : window_.Numbers()) ids.push_back(EncodeBlockId(number));
  return ids;
}

std::vector<wire::Envelope> BlockExchange::Find(const comm::ConnectionInfo& /*requester*/,
                                                const std::vector<base::Bytes>& ids) const {
  std::vector<wire::Envelope> found;
  std::set<std::uint64_t> answered;
  std::size_t bytes = 0;
  for (const base::Bytes& id : ids) {
    const auto number = ParseBlockId(id);
    const HeldBlock* held = number ? window_.Find(*number) : nullptr;
    if (held == nullptr || !answered.insert(*number).second) continue;
    bytes += held->block.size() + held->envelope.encoded().size();
    if (!found.empty() && bytes > config_.max_update_bytes) break;
    found.push_back(held->block.empty() ? held->envelope : Pack(*number, held->block).envelope);
  }
  return found;
}

}  // namespace grapevine::channel
