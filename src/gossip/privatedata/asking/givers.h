// What is known of a channel's members as givers of private data, and whom to ask next. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/executor.h"
#include "base/random.h"
#include "channel/state_info_exchange.h"
#include "comm/comm.h"
#include "privatestore/config.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::privatedata {

// A peer that was asked for a set.
struct AskedPeer {
  wire::PkiId peer;
  bool gave = false;      // a set, right or wrong
  std::size_t again = 0;  // worth asking again together with fewer than so many others; 0: not
};

// The peers that were asked for one set, each once.
class PeersAsked {
 public:
  AskedPeer* Find(const wire::PkiId& peer);
  const AskedPeer* Find(const wire::PkiId& peer) const;
  // Adds a peer unless it is there already.
  void Add(const wire::PkiId& peer);
  std::vector<wire::PkiId> All() const;

 private:
  std::vector<AskedPeer> peers_;  // few, nearly always
};

// Members of the set's organisations are asked in this order: those that answer and gave nothing wrong before others,
// those that were not asked for the set before those whose answer may have been too large for it, the set's endorsers,
// those whose ledger has its block, the rest. Equally good ones are chosen at random, but sets go together in few
// requests. A peer that is silent again and again is left out for a while.
//
// Each peer has one request at a time: Put() collects its sets, Sent() closes it, Answered() or Unanswered() end it. A
// pure data structure, bounded by the number of members.
class Givers {
 public:
  struct Choice {
    wire::PkiId peer;
    std::size_t max_sets = 0;  // the limit of the request that the set may join
    bool busy = false;         // has no room now, and is worth waiting for
  };

  Givers(base::Random& random, const privatestore::PrivateDataLimits& limits) : random_(random), limits_(limits) {}

  // The members as they are now; what is known of those that stay is kept.
  void Update(const std::vector<channel::ChannelMember>& members);
  // Nothing if nobody is left who can have the set. Peers that are `occupied` count as busy.
  std::optional<Choice> Choose(const privatestore::MissingSet& set, const PeersAsked& asked, base::SteadyTime now,
                               const std::function<bool(const wire::PkiId&)>& occupied) const;
  // Whether a choice can be anything but busy.
  bool HasRoom() const { return requests_ < limits_.max_asked_peers || room_ > 0; }

  // One set more for the next request to it. The choice is not busy.
  void Put(const Choice& choice);
  // No more sets go into the request. Where it goes.
  comm::RemotePeer Sent(const wire::PkiId& peer);
  void Answered(const wire::PkiId& peer, std::size_t sets, std::size_t bytes);
  void Unanswered(const wire::PkiId& peer, std::size_t sets, base::SteadyTime now, std::uint64_t received_bytes = 0);

  // Whether the last request to a peer is unanswered.
  bool IsSilent(const wire::PkiId& peer) const { return givers_.contains(peer) && givers_.at(peer).silences > 0; }
  // Returns whether nothing at all has come from a silent peer for a while, going by comm::PeerState::received_bytes.
  bool IsCutOff(const wire::PkiId& peer, base::SteadyTime now, std::uint64_t received_bytes) const;
  // Stops leaving a silent peer out.
  void Readmit(const wire::PkiId& peer);
  // Something came from it, late or not.
  void Lives(const wire::PkiId& peer);
  void NoteVerdict(const wire::PkiId& peer, bool right);

 private:
  enum class State : std::uint8_t { kFree, kCollecting, kAsked };

  struct Giver {
    comm::RemotePeer remote;
    std::string organization;
    std::uint64_t height = 0;
    bool is_member = false;
    std::uint64_t lot = 0;  // decides between equally good ones
    State state = State::kFree;
    std::size_t capacity = 0;  // while collecting: of the request
    std::size_t room = 0;      // what is left of that limit
    std::size_t max_sets = 0;  // the next request's limit
    std::uint32_t silences = 0;
    bool wrong = false;  // what it gave last
    base::SteadyTime alone_until{};
    base::SteadyTime silent_since{};
    std::uint64_t received_bytes = 0;  // at that time
  };

  bool IsBusy(const Giver& giver, std::size_t max_sets) const;
  void Free(Giver& giver);

  base::Random& random_;
  privatestore::PrivateDataLimits limits_;
  std::map<wire::PkiId, Giver> givers_;
  std::size_t requests_ = 0;  // being collected or under way
  std::size_t room_ = 0;      // in those being collected
};

}  // namespace grapevine::privatedata
