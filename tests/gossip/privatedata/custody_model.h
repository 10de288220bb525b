// The specification of stored private data. From the chain, and from what each peer was given, it derives nine
// promises:
//
// 1. A value that the peer gives out is proved by this ledger's chain.
// 2. A current value that a reachable member holds arrives.
// 3. An only copy survives everything but its purge, its expiry, and a command that says it deletes.
// 4. What the peer has deleted leaves the disk, and its log has no value or key. An uncommitted set loses a key an hour
//    after a purge that follows its endorsement, and not before the peer has all blocks.
// 5. What the peer reports as missing is what is missing.
// 6. A range has only current values. If every loss is accepted, it has all that the peer holds.
// 7. A member answers a range exactly if it has the value of every live key, and another peer only if there is no key.
// 8. A listener gets no block without a value of a valid transaction that the peer may still fetch.
// 9. A set that no block has goes exactly to the peers that were members at its endorsement, and are members now.
//
// It uses no code of the peer.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace grapevine::custody {

// Each peer has an organisation of its own. That of peer 0 is always a member of both collections.
inline constexpr std::size_t kPeers = 3;
// Network 0 is the right one. Network 1 was recreated from the same genesis block, and network 2 from another.
inline constexpr std::size_t kNetworks = 3;
inline constexpr std::uint64_t kNever = UINT64_MAX;
// The keys from x on are in the collection "brief", whose values expire.
inline constexpr std::string_view kKeys = "abcdxyz";
inline constexpr std::uint64_t kBlockToLive = 4;
inline const char* CollectionOf(char key) { return key < 'x' ? "plain" : "brief"; }

enum class Action : char { kPut = '+', kDelete = '-', kPurge = '!', kSetPolicy = '~' };

struct Set;

// What a transaction does to one key. The numbers are those of blocks.
struct Entry {
  const Set* set = nullptr;
  Action action = Action::kPut;
  char key = 0;
  std::string value{};  // No two values are equal.
  std::string bytes{};  // This is the entry's part of the serialised set.
  std::uint64_t purged = kNever;
  std::uint64_t renewed = 0;  // A later policy of its key lets a value live longer than its set.
};

using Place = std::tuple<std::uint64_t, std::uint64_t, std::string>;  // block, transaction, collection

struct Set {
  std::size_t network = 0;
  std::string collection;
  std::vector<Entry*> entries{};
  std::string bytes{};
  std::uint64_t block = kNever;
  std::uint64_t index = 0;
  std::uint64_t endorsed_at = kNever;  // The endorser's ledger had this height.
  std::set<Place> duplicates{};        // The set's transaction was ordered again at these places.
  std::string transaction{};
  std::uint64_t members = 0;  // These were members at its endorsement.

  Place place() const { return {block, index, collection}; }
};

struct Transaction {
  std::string name;
  bool is_valid = true;
  std::vector<Set*> sets{};
  std::uint64_t members = 0;  // If this is not 0, the transaction defines the collections. Each peer has a bit.
  bool is_duplicate = false;  // The transaction has been ordered before, so it changes nothing.
};

struct CurrentKey {
  Entry* value = nullptr;
  const Set* version = nullptr;
};

// A block has the members and the world state that result from it.
struct Block {
  std::vector<Transaction> transactions;
  std::uint64_t members = 0;
  std::map<char, CurrentKey> state;
};

// A ledger has the blocks from `first` up to `height`. It began with a snapshot unless `first` is 0.
struct Extent {
  std::size_t network = 0;
  std::uint64_t first = 0;
  std::uint64_t height = 1;
};

// What a data folder or its backup must contain.
struct Folder {
  Extent ledger;
  std::set<const Entry*> endorsed;
  std::set<const Entry*> fetched;  // A power cut may take these.
  std::set<const Set*> uncommitted;
  std::set<const Entry*> overdue;  // These values of uncommitted sets must be gone.
};

struct PeerModel {
  Folder folder;
  bool is_running = true;
  bool is_cut_off = false;
  bool may_be_behind = false;  // The peer has not run since a power cut, so its store may lack the last blocks.
};

// What a range over one collection gives to a client of a member.
struct StrictRange {
  bool is_refused = false;
  std::map<char, std::string> rows{};  // After a refusal, these are the rows that it gives if every loss is accepted.
};
using StrictRanges = std::map<std::string, StrictRange>;

// What a real peer answers, and what its disk has.
struct Observation {
  std::map<Place, std::string> to_peers;
  std::map<Place, std::string> to_listeners;
  std::map<char, std::string> reads;
  std::map<char, std::string> rows;      // Like `to_listeners`, these come from a peer that accepts every loss.
  std::set<std::uint64_t> given_blocks;  // Listeners get these blocks although no loss is accepted.
  StrictRanges strict;
  std::set<Place> missing;
  std::uint64_t missing_count = 0;
  std::string error;   // This is the error of a read that has failed.
  std::string stored;  // This has all values of the private store.
  std::string disk;    // This also has what was deleted and is not erased.
  std::string log;
};
using Observations = std::array<Observation, kPeers>;

// Checks return an empty text, or the broken promise, a colon, and details.
class Model {
 public:
  // `actions` has pairs of an Action and a key, such as "+a-b".
  Transaction NewTransaction(std::size_t network, std::string_view actions);
  const Block& Order(std::size_t network, std::vector<Transaction> transactions);
  std::uint64_t height(std::size_t network) const { return chains_[network].size(); }
  std::vector<Place> Places() const;
  // Returns the sets of a peer's network that no block has.
  std::vector<const Set*> Unordered(std::size_t peer) const;

  void Endorse(std::size_t peer, const Transaction& transaction, bool is_acknowledged);
  // Notes that the peer has committed all blocks of its network.
  void CatchUp(std::size_t peer);
  // Notes that the peer has committed the blocks and the snapshot of its ledger.
  void Commit(std::size_t peer);
  // Notes that more than an hour has passed without a block.
  void PassHour();
  void Rejoin(std::size_t peer, const Extent& ledger);

  // Checks what must hold at every moment.
  std::string CheckAlways(std::size_t peer, const Observation& seen) const;
  std::string CheckStrict(std::size_t peer, const StrictRanges& ranges) const;
  // Checks what `giver`, which has all blocks, has answered to a request for the sets of Unordered.
  std::string CheckPulled(std::size_t asker, std::size_t giver, const std::string& answer) const;
  // Checks what must hold once the peers have had enough time. If it does, they must keep what they have fetched.
  std::string CheckSettled(const Observations& seen);

  std::array<PeerModel, kPeers> peers;

 private:
  bool IsCurrent(const Entry& entry, std::uint64_t at_height) const;
  bool IsAlive(const Entry& entry) const;
  bool IsPurgedSinceEndorsement(const Entry& entry, const Extent& ledger) const;
  bool IsEntitled(std::size_t peer, const Set& set) const;
  bool IsUpToDate(std::size_t peer) const;
  std::vector<const Entry*> Needed(std::size_t peer, const Set& set) const;
  std::string CheckListeners(std::size_t peer, const Observation& seen) const;
  std::string CheckProved(std::size_t peer, const Place& place, std::string rest) const;
  std::string CheckRemoved(std::size_t peer, const Entry& entry, const Observation& seen) const;
  std::string CheckKept(std::size_t peer, const Entry& entry, const Observation& seen) const;
  std::string CheckArrival(std::size_t peer, const Set& set, const Observations& seen) const;
  std::string CheckArrivalWithPolicy(std::size_t peer, const Observations& seen) const;
  std::string CheckMissing(std::size_t peer, const Observation& seen) const;

  std::array<std::vector<Block>, kNetworks> chains_{{{Block()}, {Block()}, {Block()}}};
  std::deque<Set> sets_;
  std::deque<Entry> entries_;
  std::set<const Entry*> late_;  // Their transactions were not ordered within an hour after a purge of their keys.
  std::size_t transactions_ = 0;
};

}  // namespace grapevine::custody
