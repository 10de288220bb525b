// Checks whether the other peers of a channel have come to the same world state.
//
// Peers chain a commit hash over the outcome of their blocks, so one equal hash proves that all blocks up to there had
// the same one. Blocks that orderers deliver have none; those that peers give to others do.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "follower/follower.h"

namespace grapevine::node {

struct AgreementConfig {
  std::uint64_t interval_blocks = 1;  // Only blocks whose numbers are multiples of it begin a comparison.
  base::Duration answer_timeout = std::chrono::seconds(10);        // besides the time for the block's bytes
  std::size_t max_asked = 5;                                       // peers in one round
  state::StateDatabase database = state::StateDatabase::kLevelDb;  // whose rules the peers of the channel follow
  // A block is compared so long after its commit, when other peers have advertised it. Rounds are at least so far
  // apart.
  base::Duration delay = std::chrono::seconds(10);
  // The time between rounds while a peer differs, also on a quiet channel.
  base::Duration recheck_interval = std::chrono::minutes(1);
};

// A comparison that was equal.
struct Agreement {
  std::uint64_t block = 0;
  std::string peer;  // where it is, and its organisation
};

// Asks one peer for the newest block after a commit, a Fabric peer if there is one, and asks further peers if that one
// differs or cannot tell. If their votes go against this peer, the channel is in dispute (Follower::SetDispute) and the
// world state is rebuilt, once. docs/operations.md#agreement-with-other-peers has the rules.
//
// One executor; destroying it stops it.
class AgreementCheck {
 public:
  // The channel is joined. `gossip` and `follower` must outlive it.
  AgreementCheck(base::Environment environment, channel::GossipService& gossip, follower::Follower& follower,
                 std::string channel, AgreementConfig config);
  ~AgreementCheck();
  AgreementCheck(const AgreementCheck&) = delete;
  AgreementCheck& operator=(const AgreementCheck&) = delete;

  // Returns the newest comparison with equal commit hashes; nothing if there was none since the start.
  const std::optional<Agreement>& last() const;
  // Describes a difference that no peer refutes, and that is not enough for a dispute; empty if there is none.
  const std::string& trouble() const;

 private:
  class Rounds;
  std::unique_ptr<Rounds> rounds_;
};

}  // namespace grapevine::node
