#include "election/elector.h"

#include <algorithm>
#include <utility>

namespace grapevine::election {

namespace {

// What a leader needs to answer a proposal, and this node to read what has waited while it did not run.
constexpr base::Duration kAnswerTime = 500ms;
// The least time between two declarations, or two proposals, that other peers' messages cause.
constexpr base::Duration kMinDeclarationGap = 100ms;
constexpr base::Duration kMinProposalGap = 1s;
// A declaration may wait so long behind large messages: 50 MB at 0.5 Mbit/s.
constexpr base::Duration kLongestHoldUp = 15min;
constexpr base::Duration kHoldUpInterval = 1s;
constexpr base::Duration kOfferWatchInterval = 100ms;
// A peer that has offered or conceded its leadership lets others stand first for so long.
constexpr base::Duration kReluctance = 10min;

}  // namespace

Elector::Elector(base::Environment environment, ElectorHost& host, wire::PkiId self, ElectionConfig config)
    : environment_(std::move(environment)),
      host_(host),
      self_(self),
      config_(config),
      started_(environment_.executor.Now()),
      silent_since_(started_) {
  timer_ = environment_.executor.After(config_.membership_sample_interval, [this] { Sample(); });
}

// --- stabilizing -----------------------------------------------------------------------------------------------------

// An empty view says nothing while the state infos of members that are alive may be on their way.
void Elector::Sample() {
  const base::SteadyTime now = environment_.executor.Now();
  const base::Duration elapsed = now - started_;
  const std::size_t members = host_.View().size();
  if (members > 0 && !first_view_) silent_since_ = *(first_view_ = now);
  const bool is_stable = members > 0 ? members == sampled_
                                     : !host_.OrganizationIsAlive() && elapsed >= config_.membership_sample_interval +
                                                                                      config_.leader_election_duration;
  sampled_ = members;
  if (is_stable || elapsed >= config_.startup_grace_period) return Stand();
  timer_ = environment_.executor.After(
      std::min(config_.membership_sample_interval, config_.startup_grace_period - elapsed), [this] { Sample(); });
}

// --- following -------------------------------------------------------------------------------------------------------

void Elector::Follow(const wire::PkiId& leader) {
  state_ = State::kFollowing;
  leader_ = leader;
  gone_ = {};
  predecessor_ = {};
  proposals_.clear();
  silent_since_ = environment_.executor.Now();
  yield_timer_.Reset();
  reach_.Reset();
  late_ = environment_.executor.After(config_.late_declaration(), [this] { DeclarationIsLate(); });
  timer_ = environment_.executor.After(config_.leader_alive_threshold, [this] { DeclarationIsOverdue(); });
}

// Late alone is no reason to doubt a leader, and neither is a connection that fails.
void Elector::DeclarationIsLate() {
  if (!host_.IsInView(leader_)) return LeaderIsGone();
  if (IsDeclarationHeldUp()) return;
  reach_ = host_.Reach(leader_, [this](bool reachable) {
    if (!reachable && !IsDeclarationHeldUp()) LeaderIsGone();
  });
}

void Elector::DeclarationIsOverdue() {
  // A Fabric leader with a smaller PKI-ID leads on if it returns, and a successor's blocks can strand it. So it gets
  // as much time as Fabric's own followers give it on average.
  const auto is_fabric_leader = [this](const Candidate& peer) { return peer.pki_id == leader_ && peer.is_fabric; };
  const bool may_return = leader_ < self_ && !proposals_.contains(leader_) &&
                          environment_.executor.Now() - silent_since_ < 2 * config_.leader_alive_threshold &&
                          std::ranges::any_of(host_.View(), is_fabric_leader);
  if (!may_return && !IsDeclarationHeldUp()) return LeaderIsGone();
  timer_ = environment_.executor.After(kHoldUpInterval, [this] { DeclarationIsOverdue(); });
}

// A leader that has made a proposal has stopped declaring itself.
bool Elector::IsDeclarationHeldUp() const {
  return host_.IsArriving(leader_) && !proposals_.contains(leader_) &&
         environment_.executor.Now() - silent_since_ < kLongestHoldUp;
}

// A leader that stops offers the leadership, and leaves the channel when its calls have ended.
void Elector::WatchOfferingLeader() {
  offer_ = environment_.executor.After(kOfferWatchInterval, [this] {
    if (state_ != State::kFollowing || !proposals_.contains(leader_)) return;
    if (!host_.IsInView(leader_)) return LeaderIsGone();
    WatchOfferingLeader();
  });
}

void Elector::TakeOver() {
  if (state_ != State::kFollowing || leader_ == wire::PkiId()) return;
  if (Reluctance() > base::Duration::zero() || IsFarBehindView()) return;
  environment_.log.Info("taking over from the leader {}", leader_.Short());
  gone_ = leader_;
  late_.Reset();
  reach_.Reset();
  LeadNow();
}

void Elector::LeaderIsGone() {
  environment_.log.Info("no declaration of the leader {} for {} ms", leader_.Short(),
                        (environment_.executor.Now() - silent_since_) / 1ms);
  gone_ = std::exchange(leader_, {});
  Stand();
}

// --- electing --------------------------------------------------------------------------------------------------------

// Nobody is known to lead.
void Elector::Stand() {
  state_ = State::kFollowing;
  timer_.Reset();
  late_.Reset();
  reach_.Reset();  // its answer would come too late
  const bool is_behind = IsFarBehindView();
  const bool defers = is_behind || (stands_aside_ && !Rivals().empty());
  if (!defers && Reluctance() == base::Duration::zero()) return Propose();
  // A proposal of this node could make a better one step back, so it never makes one while it is behind; but some peer
  // has to lead in the end.
  base::SteadyTime stands = silent_since_ + config_.failover_bound();
  // Among peers that have all offered the leadership, the one that did so first goes first.
  stands += config_.leader_election_duration / (kReluctance / 1s) * (Reluctance() / 1s);
  if (const auto proposal = LatestProposal(false)) stands = std::max(stands, *proposal + config_.proposal_lifetime());
  if (const base::Duration left = stands - environment_.executor.Now(); left > base::Duration::zero()) {
    return StandAside(left);
  }
  if (is_behind) environment_.log.Warn("far behind the organisation, but no other peer is a candidate");
  stands_in_ = is_behind;
  LeadNow();
}

// It may catch up meanwhile.
void Elector::StandAside(base::Duration left) {
  timer_ = environment_.executor.After(std::min(left, config_.leader_election_duration), [this] { Stand(); });
}

void Elector::Propose() {
  state_ = State::kElecting;
  election_began_ = proposed_ = environment_.executor.Now();
  host_.SendProposal();
  base::SteadyTime decides = proposed_ + config_.leader_election_duration;
  // A peer that has just come into the others' views hears of an existing leader within a declaration period.
  is_new_ = !HasListened();
  if (is_new_) decides = std::max(decides, *first_view_ + config_.leader_alive_threshold);
  timer_ = environment_.executor.After(decides - proposed_, [this] { Decide(); });
  answer_ = environment_.executor.After(kAnswerTime, [this] { DecideEarly(); });
  DecideEarly();
}

// Waiting is for proposals of smaller PKI-IDs and for leaders that were not heard yet: without either there is nothing
// to wait for. A peer that proposes does not lead.
void Elector::DecideEarly() {
  if (state_ != State::kElecting) return;
  if (better_ && better_ != gone_ && host_.IsInView(*better_)) return;
  const auto rivals = Rivals();
  if (!rivals.empty() && environment_.executor.Now() - election_began_ < kAnswerTime) return;
  const bool has_listened = HasListened();
  const bool is_decided = std::ranges::all_of(rivals, [&](const Candidate& rival) {
    return self_ < rival.pki_id && (has_listened || proposals_.contains(rival.pki_id));
  });
  if (is_decided) return Lead();
  const Candidate& first = rivals.front();  // the smallest
  if (first.pki_id < self_) better_ = first.pki_id;
}

void Elector::Decide() {
  // A leader that this node has not heard yet may have its declaration behind a large message.
  const auto is_held_up = [this](const Candidate& rival) {
    return !proposals_.contains(rival.pki_id) && host_.IsArriving(rival.pki_id);
  };
  if (is_new_ && environment_.executor.Now() - election_began_ < kLongestHoldUp &&
      std::ranges::any_of(Rivals(), is_held_up)) {
    timer_ = environment_.executor.After(kHoldUpInterval, [this] { Decide(); });
    return;
  }
  const auto better = LatestProposal(true);
  if (!better) {
    if (!std::exchange(is_new_, false)) return Lead();
    // A leader that did not know this node when it proposed answers now.
    election_began_ = proposed_ = environment_.executor.Now();
    host_.SendProposal();
    timer_ = environment_.executor.After(kAnswerTime, [this] { Decide(); });
    return;
  }
  // The wait is shorter than a window: should the better peer die now, this node stands again as soon as that one must
  // have declared itself.
  state_ = State::kFollowing;
  const base::Duration left = *better + config_.proposal_lifetime() - environment_.executor.Now();
  timer_ = environment_.executor.After(left, [this] { Stand(); });
}

// --- leading ---------------------------------------------------------------------------------------------------------

void Elector::Lead() {
  // The state infos that tell may have come since the proposal.
  if (IsFarBehindView()) return Stand();
  LeadNow();
}

void Elector::LeadNow() {
  state_ = State::kLeading;
  leader_ = self_;
  proposals_.clear();
  rivalries_.clear();
  host_.Gained();
  Declare();
}

void Elector::Declare() {
  is_offering_ = false;
  if (!stands_in_ && IsFarBehindView()) {  // it led alone, and has met its organisation
    StepDown();
    return Stand();
  }
  declared_ = environment_.executor.Now();
  host_.SendDeclaration();
  timer_ = environment_.executor.After(config_.declaration_period(), [this] { Declare(); });
}

void Elector::DeclareSoon() {
  if (is_offering_) return;
  const base::Duration left = declared_ + kMinDeclarationGap - environment_.executor.Now();
  if (left <= base::Duration::zero()) return Declare();
  timer_ = environment_.executor.After(left, [this] { Declare(); });
}

void Elector::StepDown() {
  state_ = State::kFollowing;
  leader_ = {};
  stands_in_ = false;
  is_offering_ = false;
  is_cut_off_ = false;
  silent_since_ = environment_.executor.Now();
  timer_.Reset();
  host_.Lost();
}

void Elector::Yield() {
  if (state_ != State::kLeading) return;
  StepDown();
  yield_timer_ = environment_.executor.After(config_.yield_period(), [this] { Stand(); });
}

bool Elector::OfferLeadership() {
  if (state_ != State::kLeading || is_offering_ || host_.View().empty()) return false;
  is_offering_ = true;
  offered_ = environment_.executor.Now();
  // Fabric's peers only wait for silence. They forget a proposal that comes in the same window as a declaration.
  if (!std::ranges::all_of(host_.View(), &Candidate::is_fabric)) {
    host_.SendDeclaration();
    host_.SendProposal();
  }
  timer_ = environment_.executor.After(config_.failover_bound() + 2 * config_.leader_election_duration,
                                       [this] { Declare(); });
  return true;
}

bool Elector::Resign() {
  if (!OfferLeadership()) return false;
  timer_.Reset();
  return true;
}

void Elector::WithdrawOffer() {
  offered_.reset();
  if (is_offering_) Declare();
}

void Elector::SetCutOff(bool is_cut_off) {
  if (state_ == State::kLeading && std::exchange(is_cut_off_, is_cut_off) != is_cut_off) DeclareSoon();
}

// --- messages --------------------------------------------------------------------------------------------------------

void Elector::HandleProposal(const wire::PkiId& from) {
  if (from == gone_) gone_ = {};
  // A Fabric 3 peer that gets a block by gossip while it starts to pull rejects the orderers' blocks from then on.
  const auto is_fabric_proposer = [&](const Candidate& peer) { return peer.pki_id == from && peer.is_fabric; };
  if (is_offering_ && std::ranges::any_of(host_.View(), is_fabric_proposer)) {
    StepDown();
    Stand();
  }
  if (state_ == State::kLeading) return DeclareSoon();  // the proposer has not heard of this leader
  const base::SteadyTime now = environment_.executor.Now();
  proposals_.insert_or_assign(from, now);
  // An offer is a declaration and a proposal in a row. A leader that has restarted takes longer between the two.
  if (from == leader_ && now - silent_since_ < kAnswerTime) predecessor_ = from;
  if (from == leader_) WatchOfferingLeader();
  if (state_ != State::kElecting) return;
  if (from < self_) {  // it may have come after the proposal, and waits for it (DecideEarly)
    if (now - proposed_ < kMinProposalGap) return;
    proposed_ = now;
    return host_.SendProposal();
  }
  // Earlier the node's own timer decides: when many propose at once, each would look at all for each proposal.
  if (now - election_began_ >= kAnswerTime) DecideEarly();
}

void Elector::HandleDeclaration(const wire::PkiId& from) { HearDeclaration(from, /*is_cut_off=*/false); }

void Elector::HandleCutOffDeclaration(const wire::PkiId& from) { HearDeclaration(from, /*is_cut_off=*/true); }

void Elector::HearDeclaration(const wire::PkiId& from, bool is_cut_off) {
  if (state_ == State::kLeading) {
    const auto view = host_.View();
    const auto other = std::ranges::find(view, from, &Candidate::pki_id);
    const bool is_fitter = other != view.end() && IsFarBehind(other->height);
    const bool goes_first = is_cut_off != is_cut_off_ ? is_cut_off : self_ < from || from == predecessor_;
    if (goes_first && !is_fitter && !is_offering_) {
      if (!RivalPersists(from, other != view.end() && other->height < host_.OwnHeight())) return DeclareSoon();
      environment_.log.Warn("conceding the leadership to {}, which does not hear this peer or finds it too slow",
                            from.Short());
      offered_ = environment_.executor.Now();
    }
    StepDown();
  }
  Follow(from);
  follows_cut_off_ = is_cut_off;
}

// --- decisions -------------------------------------------------------------------------------------------------------

bool Elector::RivalPersists(const wire::PkiId& rival, bool is_behind) {
  const base::SteadyTime now = environment_.executor.Now();
  // A rival that steps down in between, because it hears this node at last, is silent for longer.
  std::erase_if(rivalries_,
                [&](const auto& entry) { return now - entry.second.last >= config_.leader_alive_threshold; });
  Rivalry& rivalry = rivalries_.try_emplace(rival, Rivalry{.first = now, .last = now}).first->second;
  rivalry.last = now;
  if (rival != predecessor_) return now - rivalry.first >= 2 * config_.leader_alive_threshold;
  // A slow predecessor hears this node late, and gets the time to concede first.
  if (is_behind) rivalry.first = now;
  return now - rivalry.first >= config_.yield_period();
}

base::Duration Elector::Reluctance() const {
  if (!offered_) return base::Duration::zero();
  return std::max(*offered_ + kReluctance - environment_.executor.Now(), base::Duration::zero());
}

bool Elector::IsFarBehind(std::uint64_t height) const {
  if (config_.max_blocks_behind == 0) return false;
  const std::uint64_t own = host_.OwnHeight();
  return height > own && height - own > config_.max_blocks_behind;
}

// Heights are claims: a few members that lie must not keep everybody else from standing.
bool Elector::IsFarBehindView() const {
  const auto rivals = Rivals();
  const auto ahead = static_cast<std::size_t>(
      std::ranges::count_if(rivals, [this](const Candidate& rival) { return IsFarBehind(rival.height); }));
  return ahead > 0 && 2 * ahead >= rivals.size();
}

std::optional<base::SteadyTime> Elector::LatestProposal(bool better) const {
  std::optional<base::SteadyTime> latest;
  for (const Candidate& rival : Rivals()) {
    const auto proposal = proposals_.find(rival.pki_id);
    if (proposal == proposals_.end() || (better && self_ < rival.pki_id)) continue;
    if (environment_.executor.Now() - proposal->second >= config_.proposal_lifetime()) continue;
    latest = std::max(latest.value_or(proposal->second), proposal->second);
  }
  return latest;
}

std::vector<Candidate> Elector::Rivals() const {
  auto rivals = host_.View();
  std::erase_if(rivals, [this](const Candidate& rival) { return rival.pki_id == gone_; });
  return rivals;
}

bool Elector::HasListened() const {
  return !first_view_ || environment_.executor.Now() - *first_view_ >= config_.leader_alive_threshold;
}

}  // namespace grapevine::election
