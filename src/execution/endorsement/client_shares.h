// What each client of a peer holds of the memory for calls. Internal to the library.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <utility>

#include "base/executor.h"
#include "base/fair_queue.h"

namespace grapevine::endorsement {

class MemoryGrant;

// A client is a connection. It belongs to an identity, and that belongs to a host. Each of the three has a share, which
// is a multiple of the memory that is free. So a client that is alone gets half of a pool, an identity four fifths and
// a host eight ninths. Beside others they get less, and some memory always remains for a newcomer.
//
// One executor. It must outlive the use of its clients, and `executor` must outlive it.
class ClientShares {
 public:
  // A client's bytes are counted apart for the pool and for the reserve.
  enum class Part : std::uint8_t { kPool, kReserve };

  struct Use {
    std::size_t held = 0;
    std::size_t untaken = 0;  // the part of `held` that is answers which the client has not taken yet
  };

  // A connection, an identity or a host.
  struct Client {
    Client* group = nullptr;  // null for a host
    std::size_t multiple = 1;
    std::array<Use, 2> uses{};  // by Part
    std::size_t calls = 0;
    base::SteadyTime last_call{};
    std::size_t guess = 0;              // what the next call of a connection is likely to need; 0 if that is unknown
    std::list<MemoryGrant*> new_calls;  // the calls of a connection that wait to begin, the oldest first

    // These also count for the groups of the client.
    void Add(Part part, const Use& use);
    void Remove(Part part, const Use& use);
    // Returns whether the client and its groups have no more than their shares by `measure`, without `left_out`.
    bool IsWithinShare(Part part, std::size_t Use::* measure, std::size_t free_bytes, std::size_t left_out = 0) const;
  };

  explicit ClientShares(base::Executor& executor) : executor_(executor) {}

  // Counts a call of the client at `path` until Leave. A client is remembered for FairQueue::kClientMemory after its
  // last call has begun.
  Client& Join(const base::ClientPath& path);
  static void Leave(Client& client);

 private:
  // Returns the client or group that the first `levels` hashes of `path` name.
  Client& Find(base::ClientPath path, std::size_t levels);

  base::Executor& executor_;
  std::map<std::pair<std::size_t, base::ClientPath>, Client> clients_;
  base::SteadyTime next_sweep_ = base::SteadyTime::min();
};

}  // namespace grapevine::endorsement
