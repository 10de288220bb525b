#include "node/peer_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "endorsement/proposal_log.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "statetransfer/nonces.h"
#include "validation/transaction.h"
#include "validation/validation_code.h"

namespace grapevine::node {

namespace {

constexpr std::size_t kSlotOfCommitHash = 4;
// The timeout allows for a line of so many bytes a second, so that a large block is not requested twice.
constexpr std::size_t kSlowestComparison = 4UL << 10;
// An answer that is still arriving at the timeout is waited for, in steps, up to a bound.
constexpr base::Duration kArrivingAnswerStep = std::chrono::seconds(1);
constexpr base::Duration kLongestArrivingAnswer = std::chrono::minutes(10);

bool IsValidCode(char code) { return code == static_cast<char>(validation::Code::kValid); }

std::string CodesIn(const ledger::BlockView& block) {
  if (block.metadata.size() <= ledger::kTransactionsFilterSlot) return {};
  return std::string(block.metadata[ledger::kTransactionsFilterSlot]);
}

bool SetsPolicyAlone(const state::NamespaceSet& set) {
  return std::ranges::any_of(set.metadata_writes, [&](const state::MetadataWrite& policy) {
    return std::ranges::find(set.writes, policy.key, &state::KeyWrite::key) == set.writes.end();
  });
}

// Returns whether a valid transaction of the block sets the policy of a public key and not its value.
bool HasPolicyAlone(const base::Bytes& block) {
  const auto view = ledger::ParseBlock(block);
  if (!view) return false;
  const std::string codes = CodesIn(*view);
  for (std::size_t i = 0; i < std::min(codes.size(), view->transactions.size()); ++i) {
    if (!IsValidCode(codes[i])) continue;
    const auto results = validation::ParseTransaction(view->transactions[i]).results;
    if (results && std::ranges::any_of(results->namespaces, SetsPolicyAlone)) return true;
  }
  return false;
}

}  // namespace

std::string CommitHashIn(const base::Bytes& block) {
  const auto view = ledger::ParseBlock(block);
  if (!view || view->metadata.size() <= kSlotOfCommitHash) return {};
  const auto slot = msp::ParseBlockMetadata(view->metadata[kSlotOfCommitHash]);
  return slot ? std::string(slot->value) : std::string();
}

PeerComparison::PeerComparison(const Parts& parts, gossip::Peer peer, PeerResults& results, const Question& question,
                               Done done)
    : parts_(parts), peer_(std::move(peer)), results_(results), question_(question), done_(std::move(done)) {
  if (results_.difference) {
    Fetch(results_.difference->block, &PeerComparison::Rechecked);
  } else {
    CompareNewest();
  }
}

// ---- Fetching one block

void PeerComparison::Fetch(std::uint64_t number, Fetched next) {
  fetched_ = {};
  fetched_.number = number;
  next_ = next;
  step_ = parts_.follower.ReadBlock(number, [this](base::Result<base::Bytes> block) {
    if (block) fetched_.own_hash = CommitHashIn(*block);
    if (fetched_.own_hash.empty()) return End("not_known_here");
    Request(std::move(*block));
  });
}

void PeerComparison::Request(base::Bytes own_block) {
  const std::chrono::seconds transfer(own_block.size() / kSlowestComparison);
  fetched_.own_block = std::move(own_block);
  nonce_ = statetransfer::ComparisonNonce(parts_.environment.random);
  since_ = parts_.environment.executor.Now();
  step_ = parts_.environment.executor.After(parts_.config.answer_timeout + transfer, [this] { Overdue(); });
  const wire::StateRequest request{.start = fetched_.number, .end = fetched_.number};
  parts_.gossip.Send(wire::NewMessage(request, parts_.channel, nonce_), {peer_.remote()});
}

// A Fabric peer adds the block's private data, whose size is not known before. Asking the next peer meanwhile would put
// another copy on the line.
void PeerComparison::Overdue() {
  const bool is_arriving =
      std::ranges::any_of(parts_.gossip.comm().ArrivalsFrom(peer_.pki_id),
                          [](const comm::Arrival& arrival) { return arrival.cargo == comm::Cargo::kStateResponse; });
  if (!is_arriving) return End("timeout");
  const base::Duration waited = parts_.environment.executor.Now() - since_;
  if (waited >= kLongestArrivingAnswer) {
    transfer_time_ += waited;
    return End("timeout");
  }
  step_ = parts_.environment.executor.After(kArrivingAnswerStep, [this] { Overdue(); });
}

// Only readers of the channel are asked, so the peer that answers is one.
void PeerComparison::Answered(const comm::ReceivedMessage& message) {
  if (nonce_ == 0 || message.message().nonce != nonce_ || message.connection().pki_id != peer_.pki_id) return;
  nonce_ = 0;
  step_.Reset();
  transfer_time_ += parts_.environment.executor.Now() - since_;
  const auto& payloads = message.message().As<wire::StateResponse>()->payloads;
  const auto found = std::ranges::find(payloads, fetched_.number, &wire::BlockPayload::number);
  if (found == payloads.end()) return (this->*next_)(std::nullopt);
  const auto own = ledger::ParseBlock(fetched_.own_block);
  const auto theirs = ledger::ParseBlock(found->block);
  if (!own || !theirs) return End("malformed");
  if (theirs->header.Hash() != own->header.Hash()) return End("other_block");
  fetched_.own_codes = CodesIn(*own);
  fetched_.their_codes = CodesIn(*theirs);
  fetched_.their_hash = CommitHashIn(found->block);
  if (fetched_.their_hash.empty()) return End("not_judged");
  if (fetched_.their_codes.size() != fetched_.own_codes.size()) return End("malformed");
  (this->*next_)(fetched_);
}

// ---- Commit hashes

// The peer differed before, and may have been repaired since.
void PeerComparison::Rechecked(const std::optional<Versions>& versions) {
  const auto& known = results_.difference;
  if (versions && known && versions->their_hash == known->their_hash && versions->own_hash != known->their_hash) {
    return End("different");
  }
  results_ = {};
  CompareNewest();
}

void PeerComparison::CompareNewest() { Fetch(question_.block, &PeerComparison::NewestFetched); }

void PeerComparison::NewestFetched(const std::optional<Versions>& versions) {
  if (!versions) return End("no_block");
  if (versions->own_hash == versions->their_hash) {
    results_ = {.equal_to = versions->number};
    return End("equal");
  }
  upper_ = *versions;
  if (!results_.other_hashes.empty()) return CompareCodes(question_.first_new);
  // Block 0 has no commit hash, and is the same for all.
  lower_ = std::max<std::uint64_t>(parts_.follower.first_block(), 1) - 1;
  is_lower_equal_ = lower_ == 0;
  results_.equal_to = 0;
  Search();
}

// Goes back in growing steps, since most differences are recent, and then halves the range.
void PeerComparison::Search() {
  if (upper_.number <= lower_ + 1) return Classify();
  const std::uint64_t step = std::min(stride_, (upper_.number - lower_) / 2);
  stride_ = std::max(stride_, 2 * step);
  Fetch(upper_.number - step, &PeerComparison::Searched);
}

void PeerComparison::Searched(const std::optional<Versions>& versions) {
  if (versions && versions->own_hash != versions->their_hash) {
    upper_ = *versions;
  } else {
    lower_ = fetched_.number;
    is_lower_equal_ = versions.has_value();
  }
  Search();
}

// The block of upper_ is the first one with different hashes.
void PeerComparison::Classify() {
  const std::uint64_t first = upper_.number;
  results_.difference = FindOtherValidity(upper_);
  if (results_.difference) return End("different");
  if (upper_.own_codes != upper_.their_codes) {
    results_.other_hashes =
        fmt::format("both find the same transactions of block {} invalid, for other reasons", first);
  } else if (!is_lower_equal_) {
    results_.other_hashes = fmt::format("the cause lies before block {}, with which one of the ledgers begins", first);
  } else if (parts_.config.database == state::StateDatabase::kCouchDb && HasPolicyAlone(upper_.own_block)) {
    results_.other_hashes =
        fmt::format("with CouchDB both can be right, since block {} sets a key's policy without its value", first);
  } else {
    results_.difference = {.block = first,
                           .their_hash = upper_.their_hash,
                           .description = "the codes are the same, but the commit hashes are not"};
    return End("different");
  }
  CompareCodes(first + 1);
}

// ---- Codes

void PeerComparison::CompareCodes(std::uint64_t first) {
  const std::uint64_t end = question_.block + 1;
  first = std::max<std::uint64_t>({first, end - std::min(end, kMaxCodeBlocks), parts_.follower.first_block(), 1});
  first = std::min(first, question_.block);
  for (std::uint64_t number = first; number < end; ++number) code_blocks_.push_back(number);
  if (question_.disputed != 0 && question_.disputed < first) code_blocks_.push_front(question_.disputed);
  NextCodes();
}

void PeerComparison::NextCodes() {
  if (code_blocks_.empty()) return End("equal_codes");
  const std::uint64_t number = code_blocks_.front();
  code_blocks_.pop_front();
  number == upper_.number ? CodesFetched(upper_) : Fetch(number, &PeerComparison::CodesFetched);
}

void PeerComparison::CodesFetched(const std::optional<Versions>& versions) {
  if (!versions) return NextCodes();
  results_.difference = FindOtherValidity(*versions);
  if (results_.difference) return End("different");
  if (versions->number == question_.disputed) results_.equal_codes_at = versions->number;
  NextCodes();
}

std::optional<StateDifference> PeerComparison::FindOtherValidity(const Versions& versions) {
  const auto [own, theirs] =
      std::ranges::mismatch(versions.own_codes, versions.their_codes, {}, IsValidCode, IsValidCode);
  if (own == versions.own_codes.end()) return std::nullopt;
  const auto index = static_cast<std::size_t>(own - versions.own_codes.begin());
  const auto block = ledger::ParseBlock(versions.own_block);
  const std::string id =
      block && index < block->transactions.size() ? ledger::TransactionId(block->transactions[index]) : "";
  return StateDifference{
      .block = versions.number,
      .their_hash = versions.their_hash,
      .description = fmt::format("transaction {} ({}) is {} there, and {} here", index, endorsement::ShortenForLog(id),
                                 validation::CodeName(static_cast<std::uint8_t>(*theirs)),
                                 validation::CodeName(static_cast<std::uint8_t>(*own)))};
}

void PeerComparison::End(const char* result) {
  nonce_ = 0;
  step_ = parts_.environment.executor.After({}, [this, result] { std::exchange(done_, nullptr)(result); });
}

}  // namespace grapevine::node
