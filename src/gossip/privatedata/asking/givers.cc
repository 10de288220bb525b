#include "privatedata/asking/givers.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace grapevine::privatedata {
namespace {

// A peer is left out for kAlone after this many unanswered requests in a row.
constexpr std::uint32_t kMaxSilences = 5;
constexpr base::Duration kAlone = std::chrono::seconds(30);
constexpr base::Duration kCutOffAfter = std::chrono::seconds(2);

}  // namespace

AskedPeer* PeersAsked::Find(const wire::PkiId& peer) {
  const auto found = std::ranges::find(peers_, peer, &AskedPeer::peer);
  return found == peers_.end() ? nullptr : &*found;
}

const AskedPeer* PeersAsked::Find(const wire::PkiId& peer) const {
  const auto found = std::ranges::find(peers_, peer, &AskedPeer::peer);
  return found == peers_.end() ? nullptr : &*found;
}

void PeersAsked::Add(const wire::PkiId& peer) {
  if (Find(peer) == nullptr) peers_.push_back({.peer = peer});
}

std::vector<wire::PkiId> PeersAsked::All() const {
  std::vector<wire::PkiId> all;
  for (const AskedPeer& asked : peers_) all.push_back(asked.peer);
  return all;
}

void Givers::Update(const std::vector<channel::ChannelMember>& members) {
  for (auto& [peer, giver] : givers_) giver.is_member = false;
  for (const channel::ChannelMember& member : members) {
    const auto [entry, is_new] = givers_.try_emplace(member.peer.pki_id);
    Giver& giver = entry->second;
    if (is_new) giver.max_sets = limits_.first_request_sets;
    giver.remote = member.peer.remote();
    giver.organization = member.peer.organization;
    giver.height = member.properties.ledger_height;
    giver.is_member = true;
    giver.lot = random_.Next();
  }
  std::erase_if(givers_,
                [](const auto& entry) { return !entry.second.is_member && entry.second.state == State::kFree; });
}

std::optional<Givers::Choice> Givers::Choose(const privatestore::MissingSet& set, const PeersAsked& asked,
                                             base::SteadyTime now,
                                             const std::function<bool(const wire::PkiId&)>& occupied) const {
  using Rank = std::tuple<bool, bool, bool, int, bool, std::uint64_t>;
  std::optional<std::pair<Rank, Choice>> best;
  for (const auto& [peer, giver] : givers_) {
    if (!giver.is_member || now < giver.alone_until) continue;
    if (std::ranges::find(set.organizations, giver.organization) == set.organizations.end()) continue;
    const AskedPeer* before = asked.Find(peer);
    if (before != nullptr && before->again == 0) continue;
    const std::size_t max_sets = before == nullptr ? limits_.max_request_sets : before->again;
    const bool busy = IsBusy(giver, max_sets) || occupied(peer);
    const bool is_endorser = std::ranges::find(set.endorsers, peer) != set.endorsers.end();
    const int distance = is_endorser ? 0 : giver.height > set.place.block ? 1 : 2;
    const Rank rank(giver.wrong || giver.silences > 0, before != nullptr, busy, distance,
                    giver.state != State::kCollecting, giver.lot);
    if (!best || rank < best->first) best.emplace(rank, Choice{.peer = peer, .max_sets = max_sets, .busy = busy});
  }
  if (!best) return std::nullopt;
  return best->second;
}

bool Givers::IsBusy(const Giver& giver, std::size_t max_sets) const {
  if (giver.state == State::kFree) return requests_ >= limits_.max_asked_peers;
  return giver.state == State::kAsked || giver.room == 0 || giver.capacity > max_sets;
}

void Givers::Put(const Choice& choice) {
  Giver& giver = givers_.at(choice.peer);
  if (giver.state == State::kFree) {
    giver.state = State::kCollecting;
    giver.capacity = std::min(giver.max_sets, choice.max_sets);
    giver.room = giver.capacity;
    room_ += giver.room;
    ++requests_;
  }
  --giver.room;
  --room_;
}

comm::RemotePeer Givers::Sent(const wire::PkiId& peer) {
  Giver& giver = givers_.at(peer);
  giver.state = State::kAsked;
  room_ -= std::exchange(giver.room, 0);
  return giver.remote;
}

// How large the next request may be depends on how much came, not on how many of the sets the peer has.
void Givers::Answered(const wire::PkiId& peer, std::size_t sets, std::size_t bytes) {
  Giver& giver = givers_.at(peer);
  Free(giver);
  const std::size_t good_bytes = std::min(limits_.good_answer_bytes, limits_.max_answer_bytes);
  if (bytes > good_bytes) {
    giver.max_sets = std::max<std::size_t>(sets / 2, 1);
  } else if (bytes <= good_bytes / 2) {
    giver.max_sets = std::min(std::max(giver.max_sets, 2 * sets), limits_.max_request_sets);
  }
}

// A set that is too large to be sent at all also looks like an unanswered request.
void Givers::Unanswered(const wire::PkiId& peer, std::size_t sets, base::SteadyTime now, std::uint64_t received_bytes) {
  Giver& giver = givers_.at(peer);
  Free(giver);
  giver.max_sets = std::max<std::size_t>(sets / 2, 1);
  if (giver.silences == 0) std::tie(giver.silent_since, giver.received_bytes) = std::pair(now, received_bytes);
  if (++giver.silences >= kMaxSilences) giver.alone_until = now + kAlone;
}

bool Givers::IsCutOff(const wire::PkiId& peer, base::SteadyTime now, std::uint64_t received_bytes) const {
  const auto found = givers_.find(peer);
  return found != givers_.end() && found->second.silences > 0 && now - found->second.silent_since >= kCutOffAfter &&
         (received_bytes == 0 || received_bytes == found->second.received_bytes);
}

void Givers::Readmit(const wire::PkiId& peer) {
  if (const auto found = givers_.find(peer); found != givers_.end()) found->second.alone_until = {};
}

void Givers::Free(Giver& giver) {
  giver.state = State::kFree;
  --requests_;
}

void Givers::Lives(const wire::PkiId& peer) {
  const auto found = givers_.find(peer);
  if (found == givers_.end()) return;
  found->second.silences = 0;
  found->second.alone_until = {};
}

void Givers::NoteVerdict(const wire::PkiId& peer, bool right) {
  if (const auto found = givers_.find(peer); found != givers_.end()) found->second.wrong = !right;
}

}  // namespace grapevine::privatedata
