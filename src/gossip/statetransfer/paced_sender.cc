#include "statetransfer/paced_sender.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/inspection.h"
#include "channel/marks.h"
#include "statetransfer/nonces.h"

namespace grapevine::statetransfer {

namespace {
constexpr base::Duration kPaceCheckInterval = std::chrono::milliseconds(250);
// A Fabric peer with default settings drops a block that is this far above its height.
constexpr std::uint64_t kMaxFabricLead = 20;
// A far Fabric peer's lead grows by one block for each such part of the round trip.
constexpr base::Duration kRoundTripPerBlock = std::chrono::milliseconds(20);
// A Grapevine peer's window reaches down so far. The bytes fit the send queue to it.
constexpr std::uint64_t kMaxGrapevineLead = 100;
constexpr std::size_t kMaxLeadBytes = std::size_t{64} << 20;
constexpr std::uint64_t kPacedReadBlocks = 50;
constexpr std::size_t kPacedReadBytes = std::size_t{4} << 20;
// A probe leaves so many blocks unconfirmed, so that the follower has work until the next ones arrive.
constexpr std::uint64_t kUnprobedBlocks = 4;
constexpr base::Duration kMinProbeDelay = std::chrono::milliseconds(10);
constexpr base::Duration kMaxProbeDelay = std::chrono::seconds(2);
// A peer that has just died still counts as alive, so the answer to its first probe has a deadline.
constexpr base::Duration kFirstProbeDialTime = std::chrono::milliseconds(500);
constexpr base::Duration kFirstProbeAnswerTime = std::chrono::seconds(2);
constexpr base::Duration kMaxHindrance = std::chrono::minutes(2);
}  // namespace

PacedSender::PacedSender(base::Environment environment, const Parts& parts, Observers observers)
    : environment_(std::move(environment)),
      parts_(parts),
      observers_(std::move(observers)),
      answers_(parts.gossip.dispatcher().Register<wire::StateResponse>(
          parts.channel, [this](const comm::ReceivedMessagePtr& answer) { HandleAnswer(*answer); })) {}

void PacedSender::Add(const wire::PkiId& peer, std::uint64_t height) {
  followers_.try_emplace(peer, Follower{.height = height, .moved = Now()});
}

void PacedSender::Clear() {
  followers_.clear();
  unstored_.clear();
  batch_.clear();
  end_ = next_;
}

void PacedSender::SendUpTo(std::uint64_t end) {
  CountWaits();
  end_ = end;
  Step();
}

void PacedSender::Offer(std::uint64_t number, const msp::Block& block) {
  unstored_.erase(unstored_.begin(), unstored_.lower_bound(parts_.ledger.height()));
  unstored_.emplace(number, block);
  SendUpTo(number + 1);
}

std::uint64_t PacedSender::HeightOf(const wire::PkiId& peer) const {
  const auto found = followers_.find(peer);
  return found == followers_.end() ? 0 : found->second.height;
}

bool PacedSender::MaySend() const {
  return next_ < end_ && std::ranges::none_of(followers_, [this](const auto& entry) { return IsFull(entry.second); });
}

void PacedSender::Step() {
  CountWaits();
  ReadStateInfos();
  for (auto at = followers_.begin(); at != followers_.end();) {
    const wire::PkiId peer = at->first;
    if (const char* fault = FindFault(peer, at->second)) Drop(peer, fault);
    at = followers_.upper_bound(peer);
  }
  std::uint64_t lowest = UINT64_MAX;
  for (const auto& [peer, follower] : followers_) lowest = std::min(lowest, follower.height);
  // Blocks that all followers have are skipped, except for the newest ones, which other peers may want.
  const std::uint64_t newest = followers_.empty() ? kMaxGrapevineLead : kFabricWindowBlocks;
  next_ = std::max(next_, std::min(lowest, end_ - std::min(end_, newest)));
  while (MaySend()) {
    const auto block = (batch_.contains(next_) ? batch_ : unstored_).extract(next_);
    if (block.empty()) break;
    Send(block.mapped());
  }
  if (MaySend()) Read();
  for (auto* blocks : {&batch_, &unstored_}) blocks->erase(blocks->begin(), blocks->lower_bound(next_));
  for (auto& [peer, follower] : followers_) Probe(peer, follower);
  if (std::min(lowest, next_) < end_) timer_ = environment_.executor.After(kPaceCheckInterval, [this] { Step(); });
}

// Accounts for the time since the last call. It runs before heights or the end change.
void PacedSender::CountWaits() {
  const base::Duration passed = Now() - std::exchange(counted_, Now());
  const bool is_any_waiting =
      next_ < end_ &&
      std::ranges::any_of(
          followers_, [this](const auto& entry) { return !IsFull(entry.second) && entry.second.height < end_; });
  for (auto& [peer, follower] : followers_) {
    if (follower.height >= next_) follower.moved = Now();
    if (is_any_waiting && IsFull(follower)) follower.hindrance += std::min(passed, kPaceCheckInterval);
  }
}

// Forgets the followers that have died or are no longer eligible, and updates the others.
void PacedSender::ReadStateInfos() {
  if (followers_.empty()) return;
  channel::Channel* const joined = parts_.gossip.FindChannel(parts_.channel);
  if (joined == nullptr || joined->left()) return Clear();
  const std::vector<spreading::Peer>& alive = parts_.gossip.Peers();
  std::erase_if(followers_, [&](const auto& entry) {
    return !joined->IsEligible(entry.first) ||
           !std::ranges::binary_search(alive, entry.first, {}, &spreading::Peer::pki_id);
  });
  for (auto& [peer, follower] : followers_) {
    const channel::ChannelMember* member = joined->state_infos().Find(peer);
    follower.endpoint = std::ranges::lower_bound(alive, peer, {}, &spreading::Peer::pki_id)->endpoint;
    Raise(follower, member->properties.ledger_height);
    const auto in_flight = static_cast<std::uint64_t>(parts_.gossip.comm().RoundTrip(peer) / kRoundTripPerBlock);
    follower.lead =
        channel::FollowsTrees(member)
            ? std::clamp<std::uint64_t>(kMaxLeadBytes / block_bytes_, kFabricWindowBlocks, kMaxGrapevineLead)
            : std::clamp<std::uint64_t>(parts_.buffer_blocks, 1,
                                        std::min(kFabricWindowBlocks + in_flight, kMaxFabricLead));
  }
}

void PacedSender::Raise(Follower& follower, std::uint64_t height) {
  if (height <= follower.height) return;
  follower.height = height;
  follower.moved = Now();
  follower.silent_since.reset();
  // A probe may have been lost, so progress allows a new one.
  follower.probe_nonce.reset();
  follower.probe_timer.Reset();
}

const char* PacedSender::FindFault(const wire::PkiId& peer, const Follower& follower) const {
  const comm::Comm& comm = parts_.gossip.comm();
  if (follower.silent_since && IsFull(follower) && !comm.IsArriving(peer)) {
    const bool is_connected = comm.RoundTrip(peer) > base::Duration::zero();
    const base::Duration allowed = is_connected ? kFirstProbeAnswerTime : kFirstProbeDialTime;
    if (Now() - *follower.silent_since >= allowed) return "it does not answer";
  }
  if (Now() - follower.moved >= kStalledAfterStateInfos * parts_.state_info_interval) {
    return "it does not commit the pushed blocks";
  }
  return follower.hindrance >= kMaxHindrance ? "it holds other peers back" : nullptr;
}

void PacedSender::Drop(wire::PkiId peer, const std::string& reason) {
  const auto dropped = followers_.extract(peer);
  observers_.dropped({dropped.mapped().endpoint, peer}, reason);
}

void PacedSender::Send(const msp::Block& block) {
  GRAPEVINE_INVARIANT(!block.view() || block.view()->header.number == next_);
  block_bytes_ = std::max<std::size_t>(block.size(), 1);
  const std::size_t before = followers_.size();
  observers_.send(next_++, block);
  if (followers_.size() > before) ReadStateInfos();
}

void PacedSender::Read() {
  const std::uint64_t end = std::min({end_, parts_.ledger.height(), next_ + kPacedReadBlocks});
  if (next_ >= end || std::exchange(is_reading_, true)) return;
  auto done = [this, first = next_](const base::Result<std::vector<base::Bytes>>& blocks) {
    is_reading_ = false;
    batch_.clear();
    if (blocks && !blocks->empty()) {
      for (const base::Bytes& block : *blocks) batch_.emplace(first + batch_.size(), block);
    } else if (first == next_) {
      const auto lacking =
          std::ranges::find_if(followers_, [&](const auto& entry) { return entry.second.height <= first; });
      if (lacking == followers_.end()) {
        ++next_;
      } else {
        Drop(lacking->first, blocks ? "this peer lacks its next block" : blocks.error().message);
      }
    }
    Step();
  };
  read_ = parts_.read_blocks(next_, end - 1, kPacedReadBytes, std::move(done));
}

// State infos would allow only a few blocks a second, so the follower is asked for a block that it should have by now.
// The first probe is for one of the newest blocks, which corrects an old or false height at once.
void PacedSender::Probe(const wire::PkiId& peer, Follower& follower) {
  const bool is_first = follower.probe_delay == base::Duration::zero();
  const std::uint64_t end = is_first ? end_ : next_;
  if (follower.probe_nonce || end <= follower.height || end - follower.height <= 2 * follower.lead / 3) return;
  const std::uint64_t number = end - 1 - std::min(kUnprobedBlocks, follower.lead / 2);
  GRAPEVINE_INVARIANT(number >= follower.height);
  if (is_first) follower.silent_since = Now();
  const std::uint64_t nonce = ComparisonNonce(environment_.random);
  follower.probe_nonce = nonce;
  follower.probe_delay = std::clamp(follower.probe_delay, kMinProbeDelay, kMaxProbeDelay);
  follower.probe_timer = environment_.executor.After(
      follower.probe_delay, [this, number, nonce, remote = comm::RemotePeer{follower.endpoint, peer}] {
        const wire::StateRequest request{.start = number, .end = number};
        parts_.gossip.Send(wire::NewMessage(request, parts_.channel, nonce), {remote});
      });
}

void PacedSender::HandleAnswer(const comm::ReceivedMessage& answer) {
  const auto found = followers_.find(answer.connection().pki_id);
  if (found == followers_.end() || found->second.probe_nonce != answer.message().nonce) return;
  CountWaits();
  Follower& follower = found->second;
  follower.probe_nonce.reset();
  follower.silent_since.reset();
  // Fabric logs each request for a block that it lacks, so the delay shrinks far more slowly than it grows.
  const auto& blocks = answer.message().As<wire::StateResponse>()->payloads;
  const std::uint64_t height = blocks.empty() ? 0 : blocks.front().number + 1;
  follower.probe_delay = height > follower.height ? follower.probe_delay * 7 / 8 : follower.probe_delay * 2;
  Raise(follower, height);
  Step();
}

}  // namespace grapevine::statetransfer
