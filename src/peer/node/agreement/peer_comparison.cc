#include "node/agreement/peer_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "endorsement/proposal_log.h"
#include "ledger/block.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "statetransfer/nonces.h"
#include "validation/ambiguous_hash.h"
#include "validation/validation_code.h"

namespace grapevine::node {

namespace {

// The timeout allows for a line of so many bytes a second, so that a large block is not requested twice.
constexpr std::size_t kSlowestComparison = 4UL << 10;
// An answer that is still arriving at the timeout is waited for, in steps, up to a bound.
constexpr base::Duration kArrivingAnswerStep = std::chrono::seconds(1);
constexpr base::Duration kLongestArrivingAnswer = std::chrono::minutes(10);

bool IsValidCode(char code) { return code == static_cast<char>(validation::Code::kValid); }

std::string CommitHashIn(const base::Bytes& block) {
  const auto view = ledger::ParseBlock(block);
  return std::string(view ? ledger::RecordedCommitHash(*view).value_or("") : "");
}

}  // namespace

const char* ComparisonLabel(ComparisonOutcome outcome) {
  constexpr std::array kLabels = {"equal",       "equal_codes", "different",  "timeout",       "no_block",
                                  "other_block", "malformed",   "not_judged", "not_known_here"};
  return kLabels.at(std::to_underlying(outcome));
}

PeerComparison::PeerComparison(const Parts& parts, spreading::Peer peer, PeerResults& results, const Question& question,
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
  step_ = parts_.committer.ReadBlock(number, [this](base::Result<base::Bytes> block) {
    if (block) fetched_.own_hash = CommitHashIn(*block);
    if (fetched_.own_hash.empty()) return End(ComparisonOutcome::kNoHashHere);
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
  if (!is_arriving) return End(ComparisonOutcome::kTimeout);
  const base::Duration waited = parts_.environment.executor.Now() - since_;
  if (waited >= kLongestArrivingAnswer) {
    transfer_time_ += waited;
    return End(ComparisonOutcome::kTimeout);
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
  if (!own || !theirs) return End(ComparisonOutcome::kMalformed);
  if (theirs->header.Hash() != own->header.Hash()) return End(ComparisonOutcome::kOtherBlock);
  fetched_.own_codes = ledger::TransactionCodes(*own).value_or("");
  fetched_.their_codes = ledger::TransactionCodes(*theirs).value_or("");
  fetched_.their_hash = CommitHashIn(found->block);
  if (fetched_.their_hash.empty()) return End(ComparisonOutcome::kNoHashThere);
  if (fetched_.their_codes.size() != fetched_.own_codes.size()) return End(ComparisonOutcome::kMalformed);
  (this->*next_)(fetched_);
}

// ---- Commit hashes

// The peer differed before, and may have been repaired since.
void PeerComparison::Rechecked(const std::optional<Versions>& versions) {
  const auto& known = results_.difference;
  if (versions && known && versions->their_hash == known->their_hash && versions->own_hash != known->their_hash) {
    return End(ComparisonOutcome::kDifferent);
  }
  results_ = {};
  CompareNewest();
}

void PeerComparison::CompareNewest() { Fetch(question_.block, &PeerComparison::NewestFetched); }

void PeerComparison::NewestFetched(const std::optional<Versions>& versions) {
  if (!versions) return End(ComparisonOutcome::kNoBlock);
  if (versions->own_hash == versions->their_hash) {
    results_ = {.equal_to = versions->number};
    return End(ComparisonOutcome::kEqual);
  }
  upper_ = *versions;
  if (!results_.other_hashes.empty()) return CompareCodes(question_.first_new);
  // Block 0 has no commit hash, and is the same for all.
  lower_ = std::max<std::uint64_t>(parts_.committer.first_block(), 1) - 1;
  is_lower_equal_ = lower_ == 0;
  results_ = {};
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
  if (is_lower_equal_) results_.equal_to = lower_;
  results_.difference = FindOtherValidity(upper_);
  if (results_.difference) return End(ComparisonOutcome::kDifferent);
  if (upper_.own_codes != upper_.their_codes) {
    results_.other_hashes =
        fmt::format("both find the same transactions of block {} invalid, for other reasons", first);
  } else if (!is_lower_equal_) {
    results_.other_hashes = fmt::format("the cause lies before block {}, with which one of the ledgers begins", first);
  } else if (const auto block = validation::ParsedBlock::Parse(upper_.own_block);
             block && validation::HasAmbiguousCommitHash(*block, upper_.own_codes, parts_.config.database)) {
    results_.other_hashes =
        fmt::format("with CouchDB both can be right, since block {} sets a key's policy without its value", first);
  } else {
    results_.difference = {.block = first,
                           .their_hash = upper_.their_hash,
                           .their_result = upper_.their_hash,
                           .description = "the codes are the same, but the commit hashes are not"};
    return End(ComparisonOutcome::kDifferent);
  }
  CompareCodes(first + 1);
}

// ---- Codes

void PeerComparison::CompareCodes(std::uint64_t first) {
  const std::uint64_t end = question_.block + 1;
  first = std::max<std::uint64_t>({first, end - std::min(end, kMaxCodeBlocks), parts_.committer.first_block(), 1});
  first = std::min(first, question_.block);
  for (std::uint64_t number = first; number < end; ++number) code_blocks_.push_back(number);
  if (question_.disputed != 0 && question_.disputed < first) code_blocks_.push_front(question_.disputed);
  NextCodes();
}

void PeerComparison::NextCodes() {
  if (code_blocks_.empty()) return End(ComparisonOutcome::kEqualCodes);
  const std::uint64_t number = code_blocks_.front();
  code_blocks_.pop_front();
  number == upper_.number ? CodesFetched(upper_) : Fetch(number, &PeerComparison::CodesFetched);
}

void PeerComparison::CodesFetched(const std::optional<Versions>& versions) {
  if (!versions) return NextCodes();
  results_.difference = FindOtherValidity(*versions);
  if (results_.difference) return End(ComparisonOutcome::kDifferent);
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
  std::string validity;
  for (const char code : versions.their_codes) validity += IsValidCode(code) ? '1' : '0';
  return StateDifference{
      .block = versions.number,
      .their_hash = versions.their_hash,
      .their_result = std::move(validity),
      .description = fmt::format("transaction {} ({}) is {} there, and {} here", index, endorsement::ShortenForLog(id),
                                 validation::CodeName(static_cast<std::uint8_t>(*theirs)),
                                 validation::CodeName(static_cast<std::uint8_t>(*own)))};
}

void PeerComparison::End(ComparisonOutcome outcome) {
  nonce_ = 0;
  step_ = parts_.environment.executor.After({}, [this, outcome] { std::exchange(done_, nullptr)(outcome); });
}

}  // namespace grapevine::node
