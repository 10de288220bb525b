#include "node/agreement/agreement.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "base/inspection.h"
#include "committer/dispute_note.h"
#include "node/agreement/agreement_votes.h"
#include "node/agreement/peer_comparison.h"
#include "statetransfer/nonces.h"

namespace grapevine::node {

namespace {

// The pause after a round is this many times its transfer time, so that comparisons use at most a twentieth of a slow
// link.
constexpr int kComparisonPauses = 19;
// A peer that answers slowly on purpose delays the next round by no more than this.
constexpr base::Duration kMaxComparisonPause = std::chrono::minutes(10);

std::string NameOfCompared(const spreading::Peer& peer) {
  return fmt::format("{} of {}", peer.endpoint, peer.organization);
}

std::string DescribeStateDifference(const spreading::Peer& peer, const StateDifference& difference) {
  return fmt::format("{} has another world state from block {} on: {}", NameOfCompared(peer), difference.block,
                     difference.description);
}

}  // namespace

class AgreementCheck::Rounds {
 public:
  Rounds(base::Environment environment, channel::GossipService& gossip, committer::Committer& committer,
         std::string channel, AgreementConfig config);
  ~Rounds();
  Rounds(const Rounds&) = delete;
  Rounds& operator=(const Rounds&) = delete;

  const std::optional<Agreement>& last() const { return last_; }
  const std::string& trouble() const { return trouble_; }
  bool DismissDispute();
  void YieldWhile(std::function<bool()> is_busy) { is_busy_ = std::move(is_busy); }

 private:
  std::uint64_t NewestBlock() const;
  void Grown();
  void PeerHasGrown(const wire::PkiId& peer, std::uint64_t height);
  void Schedule(base::Duration delay);
  void BeginRound(std::uint64_t block);
  void UpdatePeers();
  bool IsDue(const ComparedPeer& peer, std::uint64_t differing) const;
  void AskNext();
  void Compared(ComparedPeer& peer, ComparisonOutcome outcome, const PeerResults& before);
  void EndRound();
  std::uint64_t RememberedBlock() const;
  bool IsSettled(std::uint64_t block) const;
  void ApplyVote();
  void WriteDisputeNote();

  base::Environment environment_;
  channel::GossipService& gossip_;
  committer::Committer& committer_;
  const std::string channel_;
  const AgreementConfig config_;
  base::Gauge& agreed_block_;
  base::Gauge& disputed_;
  base::Gauge& differing_peers_;
  std::function<bool()> is_busy_;

  ComparedPeers peers_;
  AgreementVote vote_;                 // the vote that is in force
  std::set<std::uint64_t> dismissed_;  // the blocks whose disputes the operator has ended
  std::optional<Agreement> last_;
  std::string trouble_;
  std::uint64_t confirmed_block_ = 0;  // the block of the last round in which a peer confirmed this one
  base::SteadyTime confirmed_at_{};
  std::uint64_t noted_block_ = UINT64_MAX;  // what the dispute's note on the disk says; UINT64_MAX: no dispute
  bool is_writing_note_ = false;

  // The following describe the current round, or the last one.
  std::uint64_t block_ = 0;
  std::uint64_t first_new_ = 0;
  std::size_t asked_in_round_ = 0;
  base::Duration transfer_time_{};
  base::SteadyTime not_before_{};
  std::optional<base::SteadyTime> due_;  // when the next round begins
  std::unique_ptr<PeerComparison> comparison_;

  base::Handle timer_;
  base::Handle answers_;
  base::Handle growth_;
  base::Handle heights_;
  base::Handle note_;
};

AgreementCheck::Rounds::Rounds(base::Environment environment, channel::GossipService& gossip,
                               committer::Committer& committer, std::string channel, AgreementConfig config)
    : environment_(std::move(environment)),
      gossip_(gossip),
      committer_(committer),
      channel_(std::move(channel)),
      config_(config),
      agreed_block_(environment_.metrics.GetGauge("grapevine_state_agreed_block",
                                                  "The last block up to which another peer has the same world state",
                                                  {{"channel", channel_}})),
      disputed_(environment_.metrics.GetGauge("grapevine_state_disputed",
                                              "1 while the peer refuses applications because it is outvoted, else 0",
                                              {{"channel", channel_}})),
      differing_peers_(environment_.metrics.GetGauge("grapevine_state_differing_peers",
                                                     "Peers that are known to have another world state",
                                                     {{"channel", channel_}})) {
  answers_ =
      gossip_.dispatcher().Register<wire::StateResponse>(channel_, [this](const comm::ReceivedMessagePtr& message) {
        if (comparison_ && statetransfer::IsComparisonNonce(message->message().nonce)) comparison_->Answered(*message);
      });
  growth_ = committer_.OnGrowth([this] { Grown(); });
  if (channel::Channel* joined = gossip_.FindChannel(channel_)) {
    heights_ =
        joined->OnPeerHeight([this](const wire::PkiId& peer, std::uint64_t height) { PeerHasGrown(peer, height); });
  }
}

AgreementCheck::Rounds::~Rounds() {
  agreed_block_.Set(0);
  disputed_.Set(0);
  differing_peers_.Set(0);
}

// ---- When a round begins

// Returns 0 if there is no block to compare.
std::uint64_t AgreementCheck::Rounds::NewestBlock() const {
  const std::uint64_t newest = std::max<std::uint64_t>(committer_.height(), 1) - 1;
  const std::uint64_t due = newest - newest % config_.interval_blocks;
  return due >= committer_.first_block() ? due : 0;
}

void AgreementCheck::Rounds::Grown() {
  // Blocks from before a restart are compared at once, because a stored dispute may be over.
  if (NewestBlock() != block_) Schedule(block_ == 0 ? base::Duration::zero() : config_.delay);
}

// Asks a peer that has just reached the block, unless the block is confirmed and no peer differs.
void AgreementCheck::Rounds::PeerHasGrown(const wire::PkiId& peer, std::uint64_t height) {
  if (block_ == confirmed_block_ && vote_.state == AgreementState::kAgreed && RememberedBlock() == 0) return;
  if (height <= block_ || NewestBlock() != block_) return;
  const auto known = peers_.find(peer);
  if (known == peers_.end() || known->second.last_question.block != block_) Schedule(base::Duration::zero());
}

void AgreementCheck::Rounds::Schedule(base::Duration delay) {
  const base::SteadyTime now = environment_.executor.Now();
  const base::SteadyTime due = std::max(now + delay, not_before_);
  if (comparison_ || (due_ && *due_ <= due)) return;
  due_ = due;
  // The block is chosen `delay` before the round, so that the other peers have advertised it by then.
  timer_ = environment_.executor.After(due - now - delay, [this, delay] {
    timer_ = environment_.executor.After(delay, [this, block = NewestBlock()] { BeginRound(block); });
  });
}

// ---- A round

void AgreementCheck::Rounds::BeginRound(std::uint64_t block) {
  GRAPEVINE_INVARIANT(!comparison_ && environment_.executor.Now() >= not_before_);
  due_.reset();
  const base::Duration left = confirmed_at_ + config_.recheck_interval - environment_.executor.Now();
  const bool is_routine = confirmed_block_ > 0 && vote_.state == AgreementState::kAgreed && RememberedBlock() == 0;
  if (is_routine && left > base::Duration::zero() && is_busy_ && is_busy_()) {
    not_before_ = environment_.executor.Now() + left;
    return Schedule(config_.delay);
  }
  if (block != block_) first_new_ = confirmed_block_ + 1;
  block_ = block;
  asked_in_round_ = 0;
  transfer_time_ = {};
  AskNext();
}

void AgreementCheck::Rounds::UpdatePeers() {
  for (auto& [id, peer] : peers_) peer.height = 0;
  for (const channel::ChannelMember& member : gossip_.PeersOfChannel(channel_)) {
    ComparedPeer& peer = peers_[member.peer.pki_id];
    peer.address = member.peer;
    peer.height = member.properties.ledger_height;
  }
  std::erase_if(peers_, [&](const auto& entry) {
    const ComparedPeer& peer = entry.second;
    // A differing peer stops counting when it is gone, or its ledger was reset.
    if (peer.results.difference) return peer.height <= peer.results.difference->block;
    // A confirmation outlasts its peer, so that the restart of one peer does not turn a tie into a dispute.
    return peer.height == 0 &&
           (vote_.state == AgreementState::kAgreed || !peer.results.Confirms(vote_.difference.block));
  });
}

// Returns whether to ask the peer now. `differing` is the block that is being voted on, or 0.
bool AgreementCheck::Rounds::IsDue(const ComparedPeer& peer, std::uint64_t differing) const {
  const base::SteadyTime now = environment_.executor.Now();
  if (block_ == 0 || block_ < differing) return false;  // The state is being rebuilt.
  if (peer.IsUnasked(differing)) return true;
  if (peer.results.difference || (peer.height > differing && !peer.results.Confirms(differing))) {
    return now >= peer.asked_at + config_.recheck_interval;
  }
  // A confirming peer may share this peer's fault, so a quiet channel slowly goes on to all others.
  return peer.height > block_ && peer.last_question.block != block_ &&
         (confirmed_block_ != block_ || now >= confirmed_at_ + config_.recheck_interval);
}

void AgreementCheck::Rounds::AskNext() {
  UpdatePeers();
  std::uint64_t differing = CountAgreementVotes(peers_, gossip_.organization(), dismissed_).difference.block;
  if (differing == 0) differing = RememberedBlock();
  std::vector<ComparedPeer*> due;
  for (auto& [id, peer] : peers_) {
    if (IsDue(peer, differing)) due.push_back(&peer);
  }
  if (due.empty() || asked_in_round_ >= config_.max_asked) return EndRound();
  environment_.random.Shuffle(due);
  ComparedPeer& peer = **std::ranges::min_element(
      due, {}, [&](const ComparedPeer* other) { return std::tuple(!other->IsUnasked(differing), other->asked_at); });
  GRAPEVINE_INVARIANT(!comparison_ && peer.height > 0);
  ++asked_in_round_;
  peer.asked_at = environment_.executor.Now();
  peer.last_question = {.first_new = first_new_, .block = std::min(block_, peer.height - 1), .disputed = differing};
  comparison_ = std::make_unique<PeerComparison>(
      PeerComparison::Parts{environment_, gossip_, committer_, channel_, config_}, peer.address, peer.results,
      peer.last_question,
      [this, &peer, before = peer.results](ComparisonOutcome outcome) { Compared(peer, outcome, before); });
}

void AgreementCheck::Rounds::Compared(ComparedPeer& peer, ComparisonOutcome outcome, const PeerResults& before) {
  transfer_time_ += comparison_->transfer_time();
  comparison_.reset();
  const std::string name = NameOfCompared(peer.address);
  environment_.metrics
      .GetCounter("grapevine_state_comparisons", "Peers that were asked for the outcome of a block, by what they said",
                  {{"channel", channel_}, {"result", ComparisonLabel(outcome)}})
      .Add();
  environment_.log.Debug("channel {}: the world state after block {} compared with {}: {}", channel_,
                         peer.last_question.block, name, ComparisonLabel(outcome));
  const bool is_equal = outcome == ComparisonOutcome::kEqual;
  if (peer.last_question.block == block_ && (is_equal || outcome == ComparisonOutcome::kEqualCodes)) {
    confirmed_block_ = block_;
    confirmed_at_ = environment_.executor.Now();
    if (is_equal) last_ = {.block = block_, .peer = name};
    if (is_equal) agreed_block_.Set(static_cast<std::int64_t>(block_));
  }
  if (!peer.results.other_hashes.empty() && before.other_hashes.empty()) {
    environment_.log.Warn(
        "channel {}: {} has another commit hash than this peer: {}; only the codes of the newest "
        "blocks are compared with such peers",
        channel_, name, peer.results.other_hashes);
  }
  if (peer.results.difference && !before.difference) {
    base::MarkRecovery("state-difference-found");
    environment_.log.Warn("channel {}: {}", channel_, DescribeStateDifference(peer.address, *peer.results.difference));
  }
  AskNext();
}

void AgreementCheck::Rounds::EndRound() {
  if (asked_in_round_ > 0) {
    const base::Duration pause = std::min(kComparisonPauses * transfer_time_, kMaxComparisonPause);
    not_before_ = environment_.executor.Now() + std::max(pause, config_.delay);
  }
  ApplyVote();
  const bool is_voting =
      std::ranges::any_of(peers_, [&](const auto& peer) { return peer.second.IsUnasked(vote_.difference.block); });
  Schedule(is_voting || NewestBlock() != block_ ? config_.delay : config_.recheck_interval);
}

// ---- Alarms and disputes

// Returns the block of a dispute that the committer has read from the note, and that no vote has replaced; else 0.
std::uint64_t AgreementCheck::Rounds::RememberedBlock() const {
  const bool is_remembered = committer_.first_disputed() != UINT64_MAX && vote_.state != AgreementState::kDisputed;
  return is_remembered ? committer_.first_disputed() : 0;
}

// A peer of the own organisation does not settle a remembered dispute, because it often has the same wrong setting.
bool AgreementCheck::Rounds::IsSettled(std::uint64_t block) const {
  const auto confirms = [&](const auto& peer) {
    return peer.second.address.organization != gossip_.organization() && peer.second.results.Confirms(block);
  };
  const auto is_unasked = [&](const auto& peer) { return peer.second.IsUnasked(block); };
  return dismissed_.contains(block) ||
         (std::ranges::any_of(peers_, confirms) && std::ranges::none_of(peers_, is_unasked));
}

void AgreementCheck::Rounds::ApplyVote() {
  const AgreementState before = vote_.state;
  const std::uint64_t remembered = RememberedBlock();
  if (remembered != 0) noted_block_ = remembered;
  vote_ = CountAgreementVotes(peers_, gossip_.organization(), dismissed_);
  const std::string difference = DescribeStateDifference(vote_.dissenter, vote_.difference);
  const auto explain = [&](const char* consequence) {
    return fmt::format("{}; {}: see docs/operate/disputes.md#recovering-from-a-difference", difference, consequence);
  };
  differing_peers_.Set(
      std::ranges::count_if(peers_, [](const auto& peer) { return peer.second.results.difference.has_value(); }));
  GRAPEVINE_INVARIANT((vote_.state == AgreementState::kAgreed) == (differing_peers_.value() == 0));
  if (vote_.state == AgreementState::kDisputed) {
    // No single organisation can stop this peer.
    GRAPEVINE_INVARIANT(std::ranges::any_of(peers_, [&](const auto& peer) {
      return peer.second.results.difference && peer.second.address.organization != vote_.dissenter.organization;
    }));
    base::MarkRecovery("peer-outvoted");
    const std::string dispute = explain("this peer is outvoted, and refuses applications");
    committer_.SetDispute(dispute, vote_.difference.block);
    if (before != AgreementState::kDisputed) environment_.log.Error("channel {}: {}", channel_, dispute);
  } else if (before == AgreementState::kDisputed || (remembered != 0 && IsSettled(remembered))) {
    base::MarkRecovery("dispute-ended");
    committer_.SetDispute({});
    environment_.log.Info("channel {}: the dispute is over, and this peer serves again", channel_);
  }
  const bool serves = committer_.first_disputed() == UINT64_MAX;
  trouble_ = serves && vote_.state == AgreementState::kAlarm ? explain("this peer goes on serving") : "";
  disputed_.Set(serves ? 0 : 1);
  WriteDisputeNote();
}

// One write runs at a time. After a failure, the next round tries again.
void AgreementCheck::Rounds::WriteDisputeNote() {
  const std::uint64_t block = committer_.first_disputed();
  if (is_writing_note_ || block == noted_block_) return;
  is_writing_note_ = true;
  note_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [blocks = committer_.ledger().reader(), block] {
        return blocks.WriteNote(committer::kDisputeNote, block == UINT64_MAX ? "" : std::to_string(block));
      },
      [this, block](const base::Result<void>& written) {
        is_writing_note_ = false;
        if (!written) {
          return environment_.log.Warn("channel {}: {} is not written: {}", channel_, committer::kDisputeNote,
                                       written.error().message);
        }
        noted_block_ = block;
        WriteDisputeNote();
      });
}

bool AgreementCheck::Rounds::DismissDispute() {
  if (committer_.first_disputed() == UINT64_MAX) return false;
  while (committer_.first_disputed() != UINT64_MAX) {
    const std::uint64_t block = committer_.first_disputed();
    environment_.log.Warn("channel {}: the operator dismisses the dispute about block {}", channel_, block);
    dismissed_.insert(block);
    ApplyVote();
  }
  return true;
}

AgreementCheck::AgreementCheck(base::Environment environment, channel::GossipService& gossip,
                               committer::Committer& committer, std::string channel, AgreementConfig config)
    : rounds_(std::make_unique<Rounds>(std::move(environment), gossip, committer, std::move(channel), config)) {}
AgreementCheck::~AgreementCheck() = default;

const std::optional<Agreement>& AgreementCheck::last() const { return rounds_->last(); }
const std::string& AgreementCheck::trouble() const { return rounds_->trouble(); }
void AgreementCheck::YieldWhile(std::function<bool()> is_busy) { rounds_->YieldWhile(std::move(is_busy)); }

bool AgreementCheck::DismissDispute() { return rounds_->DismissDispute(); }

}  // namespace grapevine::node
