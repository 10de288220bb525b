#include "node/blocks/block_appender.h"

#include <algorithm>
#include <utility>

#include "base/error_cause.h"
#include "base/inspection.h"

namespace grapevine::node {

using base::ErrorCode;
using ledger::BlockOrigin;

namespace {

// A block that is kept under this epoch is verified again.
constexpr std::uint64_t kNoEpoch = UINT64_MAX;

bool IsRefusedUpdate(const base::Error& error) { return error.cause == base::ErrorCause::kRefusedUpdate; }

}  // namespace

BlockAppender::BlockAppender(base::Environment environment, msp::MessageCrypto& crypto, ledger::Ledger& ledger,
                             BlockAppenderConfig config, Observers observers)
    : environment_(std::move(environment)),
      crypto_(crypto),
      ledger_(ledger),
      config_(std::move(config)),
      observers_(std::move(observers)),
      invalid_(environment_.metrics.GetCounter("grapevine_blocks_invalid", "Blocks that verification refused",
                                               {{"channel", config_.channel}})),
      duplicates_(environment_.metrics.GetCounter("grapevine_blocks_duplicate", "Blocks received again",
                                                  {{"channel", config_.channel}})),
      buffered_(environment_.metrics.GetGauge("gossip_payload_buffer_size",
                                              "Blocks that wait for those before them, or for verification",
                                              {{"channel", config_.channel}})),
      next_(ledger.height()),
      last_hash_(ledger.current_hash()) {}

base::Handle BlockAppender::Offer(std::uint64_t number, msp::Block block, ledger::BlockOrigin origin, Verdict done) {
  if (origin == BlockOrigin::kGossip) return VerifyAtOnce(number, std::move(block), std::move(done));
  auto offer = std::make_shared<Verdict>(std::move(done));
  base::Handle handle([offer] { *offer = nullptr; });
  const auto answer = [&](base::Result<void> result) {
    Candidate unbuffered;
    unbuffered.offers.push_back(offer);
    Resolve(unbuffered, result);
  };
  if (number < next_) {
    duplicates_.Add();
    answer({});
  } else if (number >= limit() || (number > next_ && pending_bytes() + block.size() > config_.max_pending_bytes)) {
    answer(
        base::Fail(ErrorCode::kExhausted, "no buffer space for block {} now: block {} is needed first", number, next_));
  } else if (Candidate* candidate = Place(number, std::move(block), false)) {
    if (candidate->offers.empty() && !candidate->verified_under) candidate->origin = origin;
    candidate->offers.push_back(std::move(offer));
    Advance();
  } else {
    answer(base::Fail(ErrorCode::kExhausted, "{} different blocks {} wait to be verified", config_.max_candidates,
                      number));
  }
  return handle;
}

base::Handle BlockAppender::VerifyAtOnce(std::uint64_t number, msp::Block block, Verdict done) {
  auto offer = std::make_shared<Verdict>(std::move(done));
  const std::uint64_t id = ++last_gossip_verification_;
  const msp::Block held = std::move(block);
  gossip_verifications_[id] = crypto_.VerifyBlock(
      config_.channel, number, held, [this, id, number, held, offer, epoch = epoch_](const base::Result<void>& result) {
        const base::Handle finished = std::move(gossip_verifications_.extract(id).mapped());
        const auto alive = lifetime_.Watch();
        if (auto callback = std::exchange(*offer, nullptr))
          // Gossip must have the block before Observers::refused can report it.
          callback(result);
        if (alive.expired()) return;
        // Gossip does not pass on an update that fails, but it may follow a configuration that is not in force yet.
        if (result || IsRefusedUpdate(result.error())) KeepVerified(number, held, result ? epoch : kNoEpoch);
      });
  return base::Handle([offer = std::move(offer)] { *offer = nullptr; });
}

void BlockAppender::KeepVerified(std::uint64_t number, msp::Block block, std::uint64_t epoch) {
  if (number < next_) duplicates_.Add();
  if (number < next_ || number >= limit()) return;
  Candidate* candidate = Place(number, std::move(block), true);
  if (candidate == nullptr) return;
  candidate->origin = BlockOrigin::kGossip;
  if (!candidate->verifying) candidate->verified_under = epoch;
  Advance();
}

BlockAppender::Candidate* BlockAppender::Place(std::uint64_t number, msp::Block block, bool verified) {
  Candidates& candidates = pending_[number];
  const auto equal = std::ranges::find(candidates, block, &Candidate::block);
  if (equal != candidates.end()) {
    duplicates_.Add();
    return &*equal;
  }
  if (candidates.size() >= config_.max_candidates) {
    // The first candidate is never evicted, because it may be under verification.
    const auto unverified = std::find_if(candidates.begin() + 1, candidates.end(), [](const Candidate& candidate) {
      return candidate.origin != BlockOrigin::kGossip;
    });
    if (!verified || unverified == candidates.end()) return nullptr;
    Resolve(*unverified, base::Fail(ErrorCode::kExhausted, "another block {} has been verified", number));
    pending_bytes_ -= unverified->block.size();
    candidates.erase(unverified);
  }
  pending_bytes_ += block.size();
  Candidate candidate;
  candidate.block = std::move(block);
  candidates.push_back(std::move(candidate));
  buffered_.Set(static_cast<std::int64_t>(pending_.size()));
  return &candidates.back();
}

void BlockAppender::Advance() {
  GRAPEVINE_INVARIANT(pending_.empty() ? pending_bytes_ == 0
                                       : pending_.begin()->first >= next_ && pending_.rbegin()->first < limit());
  GRAPEVINE_INVARIANT(storing_.empty() == (storing_bytes_ == 0));
  TakeVerified();
  StartVerifications();
}

void BlockAppender::TakeVerified() {
  while (!configuration_ && MayCommitMore()) {
    const auto lowest = pending_.begin();
    if (lowest == pending_.end() || lowest->first != next_) return;
    const Candidate& candidate = lowest->second.front();
    if (candidate.verifying || candidate.verified_under != epoch_) return;
    if (const auto linked = CheckLink(candidate); !linked) {
      Refuse(linked.error());
    } else {
      Take(candidate);
    }
  }
}

bool BlockAppender::MayCommitMore() const {
  return storing_.empty() || (storing_.size() < config_.max_commits && storing_bytes_ < config_.max_commit_bytes);
}

void BlockAppender::StartVerifications() {
  if (configuration_) return;
  for (auto& [number, candidates] : pending_) {
    if (number - next_ >= config_.max_verifying) return;
    Candidate& candidate = candidates.front();
    const bool is_next = number == next_;
    if (!candidate.verifying && candidate.verified_under != epoch_ && (is_next || !candidate.verify_at_its_turn)) {
      Verify(number, candidate);
    }
    if (candidate.block.is_config()) return;  // Later blocks must wait for the configuration that it sets.
  }
}

void BlockAppender::Verify(std::uint64_t number, Candidate& candidate) {
  candidate.verifying = true;
  candidate.verification = crypto_.VerifyBlock(
      config_.channel, number, candidate.block,
      [this, number, epoch = epoch_](const base::Result<void>& result) { Verified(number, epoch, result); });
}

// Only the first candidate of a number is ever verified here, and it stays the first until the result arrives.
void BlockAppender::Verified(std::uint64_t number, std::uint64_t epoch, const base::Result<void>& result) {
  Candidate& candidate = pending_.at(number).front();
  candidate.verifying = false;
  if (result) {
    candidate.verified_under = epoch;
  } else if (number == next_ && epoch == epoch_ && !configuration_) {
    Refuse(result.error());
  } else {
    base::MarkRecovery("block-verified-again");
    candidate.verify_at_its_turn = true;
  }
  Advance();
}

// Checks that the block follows the chain. A block that the orderers have signed and that does not would be a fork. It
// is rejected here, so that the ledger never has to reject a block.
base::Result<void> BlockAppender::CheckLink(const Candidate& candidate) const {
  const base::ByteView previous = candidate.block.view()->header.previous_hash;  // A verified block can be parsed.
  if (previous == last_hash_) return {};
  return base::Fail(ErrorCode::kInvalid, "it follows a block with header hash {}, the chain here ends with {}",
                    base::ToHex(previous), base::ToHex(last_hash_));
}

void BlockAppender::Take(const Candidate& candidate) {
  GRAPEVINE_INVARIANT(candidate.verified_under == epoch_ && !configuration_);
  GRAPEVINE_INVARIANT(candidate.block.view()->header.number == next_);
  const std::uint64_t number = next_++;
  const msp::Block block = candidate.block;
  const auto origin = candidate.origin;
  last_hash_ = candidate.block.hash();
  if (candidate.block.is_config()) configuration_ = number;
  if (last_refusal_ && IsRefusedUpdate(*last_refusal_)) last_refusal_.reset();
  // Every source of this number is told of success, whichever copy it offered.
  auto taken = std::move(pending_.extract(number).mapped());
  for (Candidate& copy : taken) {
    pending_bytes_ -= copy.block.size();
    Resolve(copy, {});
  }
  buffered_.Set(static_cast<std::int64_t>(pending_.size()));
  storing_bytes_ += block.size();
  storing_.push_back(ledger_.Store(block, [this, number, block] { Written(number, block.bytes()); }));
  if (origin != BlockOrigin::kGossip && observers_.verified) observers_.verified(number, block, origin);
}

// Rejects the first candidate for the next block number.
void BlockAppender::Refuse(const base::Error& error) {
  const auto lowest = pending_.begin();
  Candidate refused = std::move(lowest->second.front());
  lowest->second.pop_front();
  if (lowest->second.empty()) pending_.erase(lowest);
  pending_bytes_ -= refused.block.size();
  buffered_.Set(static_cast<std::int64_t>(pending_.size()));
  base::MarkRecovery("block-refused");
  invalid_.Add();
  const base::Error refusal = base::Wrap(error, "block {} of channel {} refused", next_, config_.channel).error();
  if (!last_refusal_ || !IsRefusedUpdate(*last_refusal_) || IsRefusedUpdate(refusal)) last_refusal_ = refusal;
  environment_.log.Warn("{}", refusal.message);
  Resolve(refused, std::unexpected(base::Error{ErrorCode::kInvalid, refusal.message}));
  if (refused.origin == BlockOrigin::kGossip && observers_.refused) observers_.refused(next_);
}

void BlockAppender::Resolve(Candidate& candidate, const base::Result<void>& result) {
  if (candidate.offers.empty()) return;
  environment_.executor.Post(lifetime_.Guard([offers = std::move(candidate.offers), result]() mutable {
    for (const auto& offer : offers) {
      if (auto done = std::exchange(*offer, nullptr)) done(result);
    }
  }));
}

void BlockAppender::Written(std::uint64_t number, const base::Bytes& block) {
  GRAPEVINE_INVARIANT(number < ledger_.height() && number + storing_.size() == next_);
  storing_.pop_front();
  storing_bytes_ -= block.size();
  const auto alive = lifetime_.Watch();
  observers_.committed(number, block, configuration_ == number);
  if (alive.expired()) return;
  if (configuration_ == number) configuration_.reset();
  Advance();
}

}  // namespace grapevine::node
