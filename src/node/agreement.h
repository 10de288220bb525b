// Whether the other peers of a channel have come to the same world state.
//
// Peers chain a commit hash over the outcome of their blocks, so one equal hash proves that all blocks up to there had
// the same one. Blocks that orderers deliver have none; those that peers give to others do.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "follower/follower.h"

namespace grapevine::node {

struct AgreementConfig {
  std::uint64_t interval_blocks = 100;  // the blocks whose numbers are multiples of it are compared
  base::Duration answer_timeout = std::chrono::seconds(10);
  std::size_t max_asked = 5;                                       // peers, about one block
  state::StateDatabase database = state::StateDatabase::kLevelDb;  // whose rules the peers of the channel follow
};

// A comparison that was equal.
struct Agreement {
  std::uint64_t block = 0;
  std::string peer;  // where it is, and its organisation
};

// Asks one peer at a time for a judged block, and nobody while the channel stands still. A peer that does not know the
// hash, is silent or answers with something else says nothing: another one is asked. Nothing proves what a peer claims,
// so a difference counts only if no other peer agrees with this node. Then the channel is in trouble
// (Follower::SetDispute) until a peer agrees again, and the world state is built anew, once; whatever comes after that
// is for the operator. With CouchDB's rules, hashes may differ for good once a transaction has set a key's policy
// without its value (docs/chaincode.md#the-form-of-values): from then on, a difference with equal codes is only logged.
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

  // The newest one; nothing since the start: nobody has been compared with yet.
  const std::optional<Agreement>& last() const { return last_; }

 private:
  void Look();
  void AskNext();
  void Ask(const gossip::Peer& peer);
  void Answered(const comm::ReceivedMessage& message);
  void Compare(const base::Bytes& theirs, const base::Result<base::Bytes>& ours);
  // Ends the question to peer_.
  void Settle(const char* result);
  void Agree();
  void Explain();
  void SearchPolicyWrite();
  void Excuse();
  void Differ();

  base::Environment environment_;
  channel::GossipService& gossip_;
  follower::Follower& follower_;
  std::string channel_;
  AgreementConfig config_;
  base::Gauge& agreed_block_;
  base::Gauge& disputed_;

  std::uint64_t block_ = 0;      // the one that is compared, or was
  bool open_ = false;            // no peer has agreed yet, and another may be asked
  std::set<wire::PkiId> asked_;  // about it
  std::string dissenter_;        // the peer with another hash, while others are asked; empty: none
  std::optional<Agreement> last_;
  std::uint64_t disputed_block_ = 0;  // agreement about it, or a later one, ends the dispute; 0: there is none
  bool rebuilt_ = false;
  bool codes_differ_ = false;  // a dissenter has judged the transactions of block_ differently

  // The search for a transaction that has set a policy alone. It runs only when there is a difference to explain.
  std::uint64_t searched_below_ = 0;
  std::optional<std::uint64_t> policy_block_;
  bool is_searching_ = false;
  bool has_excused_ = false;  // since the last agreement

  // The question that is under way.
  std::optional<gossip::Peer> peer_;
  std::uint64_t nonce_ = 0;
  base::Handle step_;  // its timeout, then reading the own block; or a part of the search

  base::Handle answers_;
  base::Handle growth_;
  base::Handle heights_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
