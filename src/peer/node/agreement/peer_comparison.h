// Compares the validation results of another peer with this peer's, and finds the first block that differs.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "committer/committer.h"
#include "node/agreement/agreement.h"

namespace grapevine::node {

// A block whose validation has led to different world states.
struct StateDifference {
  std::uint64_t block = 0;
  std::string their_hash{};  // the other peer's commit hash of that block
  // Peers that agree with each other have the same value here: which transactions are valid, or the commit hash if only
  // that differs.
  std::string their_result{};
  std::string description{};  // names the transaction and both codes, if these differ
};

// What comparisons have shown of one peer.
struct PeerResults {
  std::uint64_t equal_to = 0;  // The commit hashes are equal up to this block.
  std::optional<StateDifference> difference{};
  // Says why the commit hashes differ for good although the states need not; empty if they do not. Only the codes of
  // single blocks can be compared then.
  std::string other_hashes{};
  std::uint64_t equal_codes_at = 0;  // a block that other peers dispute, and in which this one has the same codes

  bool Confirms(std::uint64_t block) const { return equal_to >= block || equal_codes_at == block; }
};

enum class ComparisonOutcome : std::uint8_t {
  kEqual,
  kEqualCodes,  // See PeerResults::other_hashes.
  kDifferent,
  kTimeout,
  kNoBlock,
  kOtherBlock,  // The answer has another header than this peer's block.
  kMalformed,
  kNoHashThere,
  kNoHashHere,
};
// Returns the outcome's label in the metric grapevine_state_comparisons.
const char* ComparisonLabel(ComparisonOutcome outcome);

// Asks one peer for one block at a time. Equal commit hashes need one block; a search for the first difference needs
// about twice the logarithm of its distance. One executor; destroying it stops it.
class PeerComparison {
 public:
  // The codes of at most so many new blocks are compared if the commit hashes cannot be.
  static constexpr std::uint64_t kMaxCodeBlocks = 10;

  // The references are borrowed.
  struct Parts {
    const base::Environment& environment;
    channel::GossipService& gossip;
    const committer::Committer& committer;
    const std::string& channel;
    const AgreementConfig& config;
  };
  struct Question {
    std::uint64_t first_new = 0;  // the first block that no comparison has covered
    std::uint64_t block = 0;      // the newest one to compare
    std::uint64_t disputed = 0;   // a block in which other peers differ; 0 if there is none
  };
  // Runs once, as an event of its own, and may destroy this object.
  using Done = std::function<void(ComparisonOutcome outcome)>;

  // `results` is borrowed, and is updated.
  PeerComparison(const Parts& parts, spreading::Peer peer, PeerResults& results, const Question& question, Done done);

  // Takes a state response that has the nonce of a comparison.
  void Answered(const comm::ReceivedMessage& message);
  // Returns how long the requested blocks were on their way.
  base::Duration transfer_time() const { return transfer_time_; }

 private:
  // The validation results that both peers have for a block.
  struct Versions {
    std::uint64_t number = 0;
    base::Bytes own_block;
    std::string own_hash;
    std::string own_codes;
    std::string their_hash;
    std::string their_codes;
  };
  // Gets nothing if the other peer's ledger begins after the block.
  using Fetched = void (PeerComparison::*)(const std::optional<Versions>& versions);

  void Fetch(std::uint64_t number, Fetched next);
  void Request(base::Bytes own_block);
  void Overdue();
  void Rechecked(const std::optional<Versions>& versions);
  void CompareNewest();
  void NewestFetched(const std::optional<Versions>& versions);
  void Search();
  void Searched(const std::optional<Versions>& versions);
  void Classify();
  void CompareCodes(std::uint64_t first);
  void NextCodes();
  void CodesFetched(const std::optional<Versions>& versions);
  // Returns the difference if a transaction is valid for only one of the peers.
  static std::optional<StateDifference> FindOtherValidity(const Versions& versions);
  void End(ComparisonOutcome outcome);

  const Parts parts_;
  const spreading::Peer peer_;
  PeerResults& results_;
  const Question question_;
  Done done_;

  // The request that is under way.
  Versions fetched_;
  Fetched next_ = nullptr;
  std::uint64_t nonce_ = 0;
  base::SteadyTime since_;
  base::Duration transfer_time_{};
  base::Handle step_;

  // The first differing hash is above `lower_`, and at most that of `upper_`.
  std::uint64_t lower_ = 0;
  bool is_lower_equal_ = false;  // Otherwise one of the ledgers lacks that block.
  Versions upper_;
  std::uint64_t stride_ = 1;
  std::deque<std::uint64_t> code_blocks_;  // whose codes are still to be compared
};

}  // namespace grapevine::node
