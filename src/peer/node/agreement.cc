#include "node/agreement.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "node/agreement_votes.h"
#include "node/peer_comparison.h"
#include "services/members.h"
#include "statetransfer/nonces.h"

namespace grapevine::node {

namespace {

// The pause after a round is this many times its transfer time, so that comparisons use at most a twentieth of a slow
// link.
constexpr int kComparisonPauses = 19;
// A peer that answers slowly on purpose delays the next round by no more than this.
constexpr base::Duration kMaxComparisonPause = std::chrono::minutes(10);

// Recognises a Fabric peer by the absence of the mark that Grapevine puts on the chaincodes that it advertises.
bool IsFabricPeer(const channel::ChannelMember& member) {
  return std::ranges::none_of(member.properties.chaincodes, [](const wire::Chaincode& chaincode) {
    return chaincode.metadata.view() == services::kPassesCallsOn;
  });
}

}  // namespace

class AgreementCheck::Rounds {
 public:
  Rounds(base::Environment environment, channel::GossipService& gossip, follower::Follower& follower,
         std::string channel, AgreementConfig config);
  ~Rounds();
  Rounds(const Rounds&) = delete;
  Rounds& operator=(const Rounds&) = delete;

  const std::optional<Agreement>& last() const { return last_; }
  const std::string& trouble() const { return trouble_; }

 private:
  struct Dispute {
    StateDifference difference;
    bool needs_fabric = false;  // Only a Fabric peer can end it.
  };

  std::uint64_t NewestBlock() const;
  void Grown();
  void PeerHasGrown(const wire::PkiId& peer, std::uint64_t height);
  void Schedule(base::Duration delay);
  void BeginRound(std::uint64_t block);
  std::optional<channel::ChannelMember> ChoosePeer();
  void AskNext();
  void Compared(ComparedPeer& peer, std::string_view result, bool had_difference);
  void EndRound();
  AgreementVote Vote() const;
  void BeginDispute(const AgreementVote& vote);
  void CheckRebuiltState();
  void EndDispute(const std::string& reason);

  base::Environment environment_;
  channel::GossipService& gossip_;
  follower::Follower& follower_;
  const std::string channel_;
  const AgreementConfig config_;
  base::Gauge& agreed_block_;
  base::Gauge& disputed_;

  ComparedPeers peers_;
  std::optional<Agreement> last_;
  std::string trouble_;
  std::optional<Dispute> dispute_;
  bool has_rebuilt_ = false;
  bool is_rebuilding_ = false;  // The state has not reached the disputed block again.
  bool has_told_of_hashes_ = false;

  // The following describe the current round, or the last one.
  std::uint64_t round_ = 0;
  std::uint64_t block_ = 0;
  std::uint64_t first_new_ = 0;
  std::set<wire::PkiId> asked_;  // the peers that were asked about block_, in any round
  std::size_t asked_in_round_ = 0;
  bool is_confirmed_ = false;  // Some peer has confirmed block_.
  bool is_confirmed_by_fabric_ = false;
  bool has_news_ = false;  // A difference is known, so this round asks further peers.
  base::Duration transfer_time_{};
  base::SteadyTime not_before_{};
  std::optional<base::SteadyTime> due_;  // when the next round begins
  std::unique_ptr<PeerComparison> comparison_;

  base::Handle timer_;
  base::Handle rebuilt_check_;
  base::Handle answers_;
  base::Handle growth_;
  base::Handle heights_;
};

AgreementCheck::Rounds::Rounds(base::Environment environment, channel::GossipService& gossip,
                               follower::Follower& follower, std::string channel, AgreementConfig config)
    : environment_(std::move(environment)),
      gossip_(gossip),
      follower_(follower),
      channel_(std::move(channel)),
      config_(config),
      agreed_block_(environment_.metrics.GetGauge("grapevine_state_agreed_block",
                                                  "The last block up to which another peer has the same world state",
                                                  {{"channel", channel_}})),
      disputed_(environment_.metrics.GetGauge("grapevine_state_disputed",
                                              "1 while other peers have a different world state, else 0",
                                              {{"channel", channel_}})) {
  answers_ =
      gossip_.dispatcher().Register<wire::StateResponse>(channel_, [this](const comm::ReceivedMessagePtr& message) {
        if (comparison_ && statetransfer::IsComparisonNonce(message->message().nonce)) comparison_->Answered(*message);
      });
  growth_ = follower_.OnGrowth([this] { Grown(); });
  if (channel::Channel* joined = gossip_.FindChannel(channel_)) {
    heights_ =
        joined->OnPeerHeight([this](const wire::PkiId& peer, std::uint64_t height) { PeerHasGrown(peer, height); });
  }
}

AgreementCheck::Rounds::~Rounds() {
  agreed_block_.Set(0);
  disputed_.Set(0);
}

// ---- When a round begins

// Returns 0 if there is no block to compare.
std::uint64_t AgreementCheck::Rounds::NewestBlock() const {
  const std::uint64_t newest = std::max<std::uint64_t>(follower_.height(), 1) - 1;
  const std::uint64_t due = newest - newest % config_.interval_blocks;
  return due >= follower_.first_block() ? due : 0;
}

void AgreementCheck::Rounds::Grown() {
  if (is_rebuilding_) return CheckRebuiltState();
  // Blocks from before a restart are compared at once, because a dispute is not stored and must be found again.
  if (NewestBlock() != block_) Schedule(round_ == 0 ? base::Duration::zero() : config_.delay);
}

// Asks a peer that has just reached the block. Those that had it earlier may have been unable to tell, or may all have
// been Grapevine peers.
void AgreementCheck::Rounds::PeerHasGrown(const wire::PkiId& peer, std::uint64_t height) {
  const bool is_wanted = !is_confirmed_by_fabric_ && (asked_.size() < config_.max_asked || dispute_);
  // A round that is already scheduled will compare a newer block.
  if (NewestBlock() != block_ && due_) return;
  if (block_ != 0 && is_wanted && height > block_ && !asked_.contains(peer)) Schedule(base::Duration::zero());
}

void AgreementCheck::Rounds::Schedule(base::Duration delay) {
  const base::SteadyTime now = environment_.executor.Now();
  const base::SteadyTime due = std::max(now + delay, not_before_);
  if (comparison_ || is_rebuilding_ || (due_ && *due_ <= due)) return;
  due_ = due;
  // The block is chosen `delay` before the round, so that the other peers have advertised it by then.
  timer_ = environment_.executor.After(due - now - delay, [this, delay] {
    timer_ = environment_.executor.After(delay, [this, block = NewestBlock()] { BeginRound(block); });
  });
}

// ---- A round

void AgreementCheck::Rounds::BeginRound(std::uint64_t block) {
  due_.reset();
  ++round_;
  if (block != block_) {
    if (is_confirmed_) first_new_ = block_ + 1;
    block_ = block;
    asked_.clear();
    is_confirmed_ = false;
    is_confirmed_by_fabric_ = false;
  }
  asked_in_round_ = 0;
  transfer_time_ = {};
  std::set<wire::PkiId> members;
  for (const auto& member : gossip_.PeersOfChannel(channel_)) members.insert(member.peer.pki_id);
  std::erase_if(peers_, [&](const auto& peer) { return !members.contains(peer.first); });
  has_news_ = dispute_ || Vote().outcome != AgreementVote::Outcome::kAgreed;
  AskNext();
}

// Returns the next peer to ask, if any. Fabric peers come first, and among equals the one that was asked longest ago,
// so that all are asked in rotation.
std::optional<channel::ChannelMember> AgreementCheck::Rounds::ChoosePeer() {
  if (block_ == 0 || asked_in_round_ >= config_.max_asked) return std::nullopt;
  const auto last_round = [&](const channel::ChannelMember& member) {
    const auto found = peers_.find(member.peer.pki_id);
    return found == peers_.end() ? 0 : found->second.last_round;
  };
  std::vector<channel::ChannelMember> members = gossip_.PeersOfChannel(channel_);
  std::erase_if(members, [&](const channel::ChannelMember& member) {
    if (member.properties.ledger_height <= block_ || last_round(member) == round_) return true;
    if (has_news_) return false;
    return asked_.contains(member.peer.pki_id) || is_confirmed_by_fabric_ || (is_confirmed_ && !IsFabricPeer(member));
  });
  if (members.empty()) return std::nullopt;
  environment_.random.Shuffle(members);
  return *std::ranges::min_element(
      members, {}, [&](const auto& member) { return std::tuple(!IsFabricPeer(member), last_round(member)); });
}

void AgreementCheck::Rounds::AskNext() {
  const std::optional<channel::ChannelMember> member = ChoosePeer();
  if (!member) return EndRound();
  asked_.insert(member->peer.pki_id);
  ++asked_in_round_;
  ComparedPeer& peer = peers_[member->peer.pki_id];
  peer.name = fmt::format("{} of {}", member->peer.endpoint, member->peer.organization);
  peer.organization = member->peer.organization;
  peer.is_fabric = IsFabricPeer(*member);
  peer.last_round = round_;
  PeerComparison::Question question{.first_new = first_new_, .block = block_};
  if (const ComparedPeer* dissenter = Vote().dissenter; dissenter != nullptr && dissenter->results.difference) {
    question.disputed = dissenter->results.difference->block;
  }
  if (dispute_) question.disputed = dispute_->difference.block;
  comparison_ = std::make_unique<PeerComparison>(
      PeerComparison::Parts{environment_, gossip_, follower_, channel_, config_}, member->peer, peer.results, question,
      [this, &peer, had_difference = peer.results.difference.has_value()](const char* result) {
        Compared(peer, result, had_difference);
      });
}

void AgreementCheck::Rounds::Compared(ComparedPeer& peer, std::string_view result, bool had_difference) {
  transfer_time_ += comparison_->transfer_time();
  comparison_.reset();
  environment_.metrics
      .GetCounter("grapevine_state_comparisons", "Peers that were asked for the outcome of a block, by what they said",
                  {{"channel", channel_}, {"result", std::string(result)}})
      .Add();
  environment_.log.Debug("channel {}: the world state after block {} compared with {}: {}", channel_, block_, peer.name,
                         result);
  if (result == "equal") {
    last_ = {.block = block_, .peer = peer.name};
    agreed_block_.Set(static_cast<std::int64_t>(block_));
  }
  if (result == "equal" || result == "equal_codes") {
    is_confirmed_ = true;
    is_confirmed_by_fabric_ = is_confirmed_by_fabric_ || peer.is_fabric;
  }
  if (!peer.results.other_hashes.empty() && !std::exchange(has_told_of_hashes_, true)) {
    environment_.log.Warn(
        "channel {}: {} has another commit hash than this peer: {}; only the codes of the newest "
        "blocks are compared with such peers",
        channel_, peer.name, peer.results.other_hashes);
  }
  if (const auto& difference = peer.results.difference; difference && !had_difference) {
    has_news_ = true;
    environment_.log.Warn("channel {}: {} has another world state from block {} on: {}", channel_, peer.name,
                          difference->block, difference->description);
  }
  AskNext();
}

void AgreementCheck::Rounds::EndRound() {
  if (asked_in_round_ > 0) {
    const base::Duration pause = std::min(kComparisonPauses * transfer_time_, kMaxComparisonPause);
    not_before_ = environment_.executor.Now() + std::max(pause, config_.delay);
  }
  const AgreementVote vote = Vote();
  trouble_.clear();
  if (vote.outcome == AgreementVote::Outcome::kDisputed) {
    BeginDispute(vote);
  } else if (dispute_) {
    const auto ends = std::ranges::find_if(peers_, [&](const auto& peer) {
      return peer.second.results.Confirms(dispute_->difference.block) &&
             (peer.second.is_fabric || !dispute_->needs_fabric);
    });
    if (ends != peers_.end()) EndDispute(ends->second.name + " confirms this peer");
  }
  if (vote.outcome == AgreementVote::Outcome::kUnconfirmed && !dispute_) {
    const StateDifference difference = vote.dissenter->results.difference.value_or(StateDifference());
    trouble_ = fmt::format("{} has another world state from block {} on: {}; that alone does not stop this peer",
                           vote.dissenter->name, difference.block, difference.description);
  }
  if (NewestBlock() != block_) {
    Schedule(config_.delay);
  } else if (dispute_ || !trouble_.empty()) {
    Schedule(config_.recheck_interval);
  }
}

// ---- Disputes

AgreementVote AgreementCheck::Rounds::Vote() const {
  const msp::ChannelConfigPtr& config = follower_.config();
  return CountAgreementVotes(peers_, gossip_.organization(),
                             config ? config->application_organizations().size() : SIZE_MAX);
}

void AgreementCheck::Rounds::BeginDispute(const AgreementVote& vote) {
  const StateDifference difference = vote.dissenter->results.difference.value_or(StateDifference());
  const bool is_new = !dispute_ || dispute_->difference.block != difference.block;
  dispute_ = {.difference = difference,
              .needs_fabric = vote.has_fabric_dissenter || (!is_new && dispute_->needs_fabric)};
  if (!is_new) return;
  disputed_.Set(1);
  const std::string text = fmt::format("{} has another world state from block {} on: {}", vote.dissenter->name,
                                       difference.block, difference.description);
  follower_.SetDispute(text + "; this peer refuses applications: see docs/operate/operations.md", difference.block);
  environment_.log.Error("channel {}: {}; this peer refuses applications from that block on", channel_, text);
  if (std::exchange(has_rebuilt_, true)) return;
  // The cause may be a damaged local state. Rebuilding it would then change its commit hashes.
  is_rebuilding_ = true;
  peers_.clear();
  asked_.clear();
  follower_.Rebuild(text);
}

// Compares the rebuilt state with the hash that was remembered from the dispute. The peers that differed may be
// unreachable now, because a peer in dispute hides from other organisations.
void AgreementCheck::Rounds::CheckRebuiltState() {
  if (!dispute_ || follower_.height() <= dispute_->difference.block) return;
  is_rebuilding_ = false;
  rebuilt_check_ = follower_.ReadBlock(dispute_->difference.block, [this](const base::Result<base::Bytes>& block) {
    if (dispute_ && block && CommitHashIn(*block) == dispute_->difference.their_hash) {
      EndDispute("the rebuilt state has the other peer's commit hash");
    }
    block_ = 0;
    Schedule(config_.delay);
  });
}

void AgreementCheck::Rounds::EndDispute(const std::string& reason) {
  dispute_.reset();
  disputed_.Set(0);
  follower_.SetDispute({});
  environment_.log.Info("channel {}: {}: the dispute is over", channel_, reason);
}

AgreementCheck::AgreementCheck(base::Environment environment, channel::GossipService& gossip,
                               follower::Follower& follower, std::string channel, AgreementConfig config)
    : rounds_(std::make_unique<Rounds>(std::move(environment), gossip, follower, std::move(channel), config)) {}
AgreementCheck::~AgreementCheck() = default;

const std::optional<Agreement>& AgreementCheck::last() const { return rounds_->last(); }
const std::string& AgreementCheck::trouble() const { return rounds_->trouble(); }

}  // namespace grapevine::node
