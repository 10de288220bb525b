#include "node/agreement.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "ledger/block.h"
#include "statetransfer/nonces.h"
#include "validation/transaction.h"

namespace grapevine::node {

using base::Bytes;
using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kCodesSlot = 2;
constexpr std::size_t kCommitHashSlot = 4;
constexpr std::uint64_t kBlocksPerSearchJob = 100;

// What a block of a peer says about its outcome.
struct Outcome {
  crypto::Digest block;
  std::string commit_hash;  // empty: nothing
  std::string codes;
};

Result<Outcome> OutcomeIn(const Bytes& block) {
  const auto view = ledger::ParseBlock(block);
  if (!view) return std::unexpected(view.error());
  Outcome outcome{.block = view->header.Hash(), .commit_hash = {}, .codes = {}};
  if (view->metadata.size() <= kCommitHashSlot) return outcome;
  const auto slot = msp::ParseBlockMetadata(view->metadata[kCommitHashSlot]);
  if (!slot) return std::unexpected(slot.error());
  outcome.commit_hash = slot->value;
  outcome.codes = view->metadata[kCodesSlot];
  return outcome;
}

bool SetsPolicyAlone(const state::NamespaceSet& set) {
  return std::ranges::any_of(set.metadata_writes, [&](const state::MetadataWrite& policy) {
    return std::ranges::find(set.writes, policy.key, &state::KeyWrite::key) == set.writes.end();
  });
}

// Finds the first block in [first, end) with a valid transaction that sets the policy of a public key and not its
// value.
Result<std::optional<std::uint64_t>> FindPolicyWrite(const follower::JudgedBlocks& blocks, std::uint64_t first,
                                                     std::uint64_t end) {
  for (std::uint64_t number = first; number < end; ++number) {
    const Result<Bytes> block = blocks.Read(number);
    if (!block) return std::unexpected(block.error());
    const auto view = ledger::ParseBlock(*block);
    if (!view) return std::unexpected(view.error());
    const ByteView codes = view->metadata.size() > kCodesSlot ? view->metadata[kCodesSlot] : ByteView();
    for (std::size_t i = 0; i < std::min(codes.size(), view->transactions.size()); ++i) {
      if (codes[i] != static_cast<char>(validation::Code::kValid)) continue;
      const auto results = validation::ParseTransaction(view->transactions[i]).results;
      if (results && std::ranges::any_of(results->namespaces, SetsPolicyAlone)) return number;
    }
  }
  return std::nullopt;
}

std::string NameOf(const gossip::Peer& peer) { return fmt::format("{} of {}", peer.endpoint, peer.organization); }

}  // namespace

AgreementCheck::AgreementCheck(base::Environment environment, channel::GossipService& gossip,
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
        if (statetransfer::IsComparisonNonce(message->message().nonce)) Answered(*message);
      });
  growth_ = follower_.OnGrowth([this] { Look(); });
  if (channel::Channel* joined = gossip_.FindChannel(channel_)) {
    heights_ = joined->OnPeerHeight([this](const wire::PkiId& peer, std::uint64_t height) {
      // This applies in a dispute, too: the peer that was asked may be wrong, and the others come back.
      const bool may_help = open_ || (disputed_block_ != 0 && disputed_block_ == block_);
      if (!may_help || peer_ || height <= block_ || asked_.contains(peer)) return;
      open_ = true;
      environment_.executor.Post(lifetime_.Guard([this] { Look(); }));
    });
  }
}

AgreementCheck::~AgreementCheck() {
  agreed_block_.Set(0);
  disputed_.Set(0);
}

void AgreementCheck::Look() {
  if (peer_ || is_searching_) return;
  const std::uint64_t newest = std::max<std::uint64_t>(follower_.height(), 1) - 1;
  const std::uint64_t due = newest - newest % config_.interval_blocks;
  if (due > block_ && due >= follower_.first_block() && dissenter_.empty()) {
    block_ = due;
    open_ = true;
    asked_.clear();
    codes_differ_ = false;
  }
  if (open_) AskNext();
}

void AgreementCheck::AskNext() {
  std::vector<gossip::Peer> peers;
  if (asked_.size() < config_.max_asked) {
    for (channel::ChannelMember& member : gossip_.PeersOfChannel(channel_)) {
      if (member.properties.ledger_height <= block_ || asked_.contains(member.peer.pki_id)) continue;
      peers.push_back(std::move(member.peer));
    }
  }
  if (!peers.empty()) return Ask(peers[environment_.random.Below(peers.size())]);
  if (asked_.size() == config_.max_asked) open_ = false;
  if (!dissenter_.empty()) Explain();
}

void AgreementCheck::Ask(const gossip::Peer& peer) {
  peer_ = peer;
  asked_.insert(peer.pki_id);
  nonce_ = statetransfer::ComparisonNonce(environment_.random);
  step_ = environment_.executor.After(config_.answer_timeout, [this] { Settle("timeout"); });
  gossip_.Send(wire::NewMessage(wire::StateRequest{.start = block_, .end = block_}, channel_, nonce_), {peer.remote()});
}

// Only readers of the channel are asked, so the peer that answers is one.
void AgreementCheck::Answered(const comm::ReceivedMessage& message) {
  if (!peer_ || message.message().nonce != nonce_ || message.connection().pki_id != peer_->pki_id) return;
  nonce_ = 0;  // one answer is enough
  const auto& payloads = message.message().As<wire::StateResponse>()->payloads;
  const auto found = std::ranges::find(payloads, block_, &wire::BlockPayload::number);
  if (found == payloads.end()) return Settle("no_block");
  step_ =
      follower_.ReadBlock(block_, [this, theirs = found->block](const Result<Bytes>& ours) { Compare(theirs, ours); });
}

void AgreementCheck::Compare(const Bytes& theirs, const Result<Bytes>& ours) {
  const Result<Outcome> own = ours ? OutcomeIn(*ours) : std::unexpected(ours.error());
  const Result<Outcome> other = OutcomeIn(theirs);
  if (!own || own->commit_hash.empty()) {  // the state is being built anew
    open_ = false;
    dissenter_.clear();
    return Settle("not_known_here");
  }
  if (!other) return Settle("malformed");
  if (other->block != own->block) return Settle("other_block");
  if (other->commit_hash.empty()) return Settle("not_judged");
  if (other->commit_hash == own->commit_hash) {
    Agree();
    return Settle("equal");
  }
  codes_differ_ = codes_differ_ || other->codes != own->codes;
  if (!dissenter_.empty()) return Settle("different");
  // The others may not have judged the block yet, or not said so.
  dissenter_ = NameOf(*peer_);
  step_ = environment_.executor.After(config_.answer_timeout, [this] { Settle("different"); });
}

void AgreementCheck::Settle(const char* result) {
  environment_.metrics
      .GetCounter("grapevine_state_comparisons", "Peers that were asked for the outcome of a block, by what they said",
                  {{"channel", channel_}, {"result", result}})
      .Add();
  environment_.log.Debug("channel {}: the world state after block {} compared with {}: {}", channel_, block_,
                         NameOf(*peer_), result);
  step_.Reset();
  peer_.reset();
  Look();
}

void AgreementCheck::Agree() {
  open_ = false;
  has_excused_ = false;
  last_ = {.block = block_, .peer = NameOf(*peer_)};
  agreed_block_.Set(static_cast<std::int64_t>(block_));
  if (!dissenter_.empty()) {
    environment_.log.Warn("channel {}: {} has another world state after block {} than {} and this peer", channel_,
                          std::exchange(dissenter_, {}), block_, last_->peer);
  }
  if (disputed_block_ == 0 || block_ < disputed_block_) return;
  disputed_block_ = 0;
  disputed_.Set(0);
  follower_.SetDispute({});
  environment_.log.Info("channel {}: {} has the same world state after block {}: the dispute is over", channel_,
                        last_->peer, block_);
}

// No peer has confirmed this node.
void AgreementCheck::Explain() {
  if (config_.database != state::StateDatabase::kCouchDb || codes_differ_ || disputed_block_ != 0) return Differ();
  if (policy_block_) return Excuse();
  searched_below_ <= block_ ? SearchPolicyWrite() : Differ();
}

void AgreementCheck::SearchPolicyWrite() {
  const std::uint64_t first = std::max(searched_below_, follower_.first_block());
  const std::uint64_t end = std::min(first + kBlocksPerSearchJob, block_ + 1);
  is_searching_ = true;
  step_ =
      follower_.Read([first, end](const follower::JudgedBlocks& blocks) { return FindPolicyWrite(blocks, first, end); },
                     [this, end](const Result<std::optional<std::uint64_t>>& found) {
                       is_searching_ = false;
                       if (!found) return Differ();
                       searched_below_ = end;
                       policy_block_ = *found;
                       AskNext();
                     });
}

void AgreementCheck::Excuse() {
  open_ = false;
  const std::string dissenter = std::exchange(dissenter_, {});
  if (std::exchange(has_excused_, true)) return;
  environment_.log.Warn(
      "channel {}: {} has another commit hash after block {} than this peer. With CouchDB both can be right, since "
      "block {} sets a key's policy without its value; `grapevine ledger audit` on the ledger of the other peer "
      "compares all codes",
      channel_, dissenter, block_, *policy_block_);
}

void AgreementCheck::Differ() {
  open_ = false;
  disputed_block_ = std::max(disputed_block_, block_);
  disputed_.Set(1);
  const std::string dispute =
      fmt::format("{} has another world state after block {} than this peer", std::exchange(dissenter_, {}), block_);
  if (std::exchange(rebuilt_, true)) {
    follower_.SetDispute(dispute +
                         ", which has already rebuilt its own: `grapevine ledger audit` on the ledger of the other one "
                         "says whether that is wrong");
    environment_.log.Error("channel {}: {}", channel_, follower_.status().reason);
    return;
  }
  environment_.log.Error("channel {}: {}, and no other peer confirms this one", channel_, dispute);
  follower_.SetDispute(dispute);
  follower_.Rebuild(dispute);
  block_ = 0;
}

}  // namespace grapevine::node
