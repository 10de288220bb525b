#include "channel/block_candidates.h"

#include <algorithm>
#include <utility>

namespace grapevine::channel {

// Bounded by the bounds of numbers and of candidates for each; small unless a peer floods.
std::size_t BlockCandidates::CountOf(const wire::PkiId& sender) const {
  std::size_t count = 0;
  for (const auto& [number, candidates] : numbers_) {
    count += static_cast<std::size_t>(std::ranges::count(candidates, sender, &BlockCandidate::sender));
  }
  return count;
}

const char* BlockCandidates::Add(BlockCandidate candidate) {
  const auto found = numbers_.find(candidate.number);
  if (found != numbers_.end()) {
    const auto equal = std::ranges::find(found->second, candidate.block, &BlockCandidate::block);
    if (equal != found->second.end()) {
      if (candidate.pushed && !std::exchange(equal->pushed, true)) equal->received = std::move(candidate.received);
      return "duplicate";
    }
    // One place for each sender: nobody can fill them alone.
    if (std::ranges::count(found->second, candidate.sender, &BlockCandidate::sender) > 0) return "second_of_sender";
  }
  if (CountOf(candidate.sender) >= max_of_sender_) return "too_many_of_sender";
  if (found == numbers_.end() && numbers_.size() >= max_numbers_) return "too_many_verifying";
  if (found != numbers_.end() && found->second.size() >= max_of_number_) return "too_many_candidates";
  numbers_[candidate.number].push_back(std::move(candidate));
  return nullptr;
}

BlockCandidate& BlockCandidates::Get(std::uint64_t number, const msp::Block& block) {
  return *std::ranges::find(numbers_.at(number), block, &BlockCandidate::block);
}

BlockCandidate BlockCandidates::Take(std::uint64_t number, const msp::Block& block) {
  BlockCandidate& found = Get(number, block);
  std::vector<BlockCandidate>& candidates = numbers_.at(number);
  std::swap(found, candidates.back());
  BlockCandidate taken = std::move(candidates.back());
  candidates.pop_back();
  if (candidates.empty()) numbers_.erase(number);
  return taken;
}

}  // namespace grapevine::channel
