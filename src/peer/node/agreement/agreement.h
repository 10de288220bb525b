// Checks whether this peer has computed the same world state as the other peers of a channel.
//
// A block's commit hash covers its validation codes, its writes and the previous commit hash, so one equal hash proves
// that two peers got the same results for all blocks up to there. Blocks from orderers have no commit hash, but those
// that peers serve do, so this peer requests a block from another peer and compares the hashes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "committer/committer.h"

namespace grapevine::node {

struct AgreementConfig {
  std::uint64_t interval_blocks = 1;  // Only blocks whose numbers are multiples of this are compared.
  base::Duration answer_timeout = std::chrono::seconds(10);  // in addition to the time for transferring the block
  std::size_t max_asked = 5;                                 // the most peers that one round asks
  // This says whether the channel's peers follow the rules of LevelDB or CouchDB.
  state::StateDatabase database = state::StateDatabase::kLevelDb;
  // A block is compared this long after its commit, by when other peers have advertised it. This is also the shortest
  // time between rounds.
  base::Duration delay = std::chrono::seconds(10);
  // A peer that differs is asked again after this time. It is also the time between rounds if no new blocks arrive.
  base::Duration recheck_interval = std::chrono::minutes(1);
};

// A comparison in which the commit hashes were equal.
struct Agreement {
  std::uint64_t block = 0;
  std::string peer;  // the other peer's endpoint and organisation
};

// Runs from construction until destruction, on one executor; Channel owns it. After a commit, it starts a round: it
// asks the next peer in turn for the newest block, and further peers if that one differs or cannot tell.
//
// Any difference raises an alarm. While other organisations outvote this peer, the channel is in dispute: the peer
// refuses applications from that block on (Committer::SetDispute). A note beside the blocks keeps the dispute after a
// restart, until a peer of another organisation confirms that block.
// docs/operate/disputes.md#agreement-with-other-peers has the rules.
class AgreementCheck {
 public:
  // `gossip` must have joined the channel. It and `committer`, which validates the channel's blocks, must outlive the
  // check.
  AgreementCheck(base::Environment environment, channel::GossipService& gossip, committer::Committer& committer,
                 std::string channel, AgreementConfig config);
  ~AgreementCheck();
  AgreementCheck(const AgreementCheck&) = delete;
  AgreementCheck& operator=(const AgreementCheck&) = delete;

  // Returns the newest comparison with equal commit hashes, or nullopt if there has been none since construction.
  const std::optional<Agreement>& last() const;
  // Describes a difference despite which this peer serves. It is empty if there is none, and in a dispute.
  const std::string& trouble() const;
  // Turns the dispute into an alarm; its block cannot be disputed again while this object lives. Returns false, and
  // changes nothing, if there is no dispute.
  bool DismissDispute();
  // While `is_busy` returns true and no peer differs, a confirmation suffices for `recheck_interval`. The block of a
  // comparison would delay the other messages on a full link.
  void YieldWhile(std::function<bool()> is_busy);

 private:
  class Rounds;
  std::unique_ptr<Rounds> rounds_;
};

}  // namespace grapevine::node
