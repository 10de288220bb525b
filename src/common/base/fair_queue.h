// Shares a bounded resource among clients by what they use of it
// (docs/internals/design.md#how-do-clients-share-a-peer).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/executor.h"
#include "base/handle.h"

namespace grapevine::base {

// Names a client by three hashes: of its host or TLS certificate, of its identity, and of its connection. The hosts
// share a resource equally, the identities of a host share its part, and so do the connections of an identity.
using ClientPath = std::array<std::uint64_t, 3>;

// A hierarchical start-time fair queue. Each call has a Share, which holds an amount of the resource. Among the shares
// that wait, the next one belongs to the client that has been charged least since it began to wait. A client that is
// alone may use the whole limit.
//
// One executor, which must outlive the shares that wait. A share may outlive the queue.
class FairQueue {
  struct Node;
  struct State;

 public:
  // Each kind of work has its own limit and its own order. Work that continues a transaction is served first.
  enum class Kind : std::uint8_t { kContinuing, kNew };

  // A request is granted if all shares together then hold no more than its limit, or if nothing is held.
  // Whatever new work holds, continuing work may hold what its limit exceeds that of new work by.
  struct Limits {
    std::size_t new_work = 0;
    std::size_t continuing_work = 0;
    // These higher limits are for a client that holds nothing, so that it need not wait for those that hold much.
    std::size_t idle_client = 0;
    std::size_t idle_host = 0;
  };

  // A client is remembered for at least this long after its last call has begun.
  static constexpr Duration kClientMemory = std::chrono::seconds(1);
  // A client that holds nothing passes a busy client's waiting request that is at least this many times as large.
  static constexpr std::size_t kPassingRatio = 8;

  class Share;

  FairQueue(Executor& executor, Limits limits);

  // Returns what all shares hold.
  std::size_t held() const;
  // Returns how many shares wait.
  std::size_t waiting() const;

 private:
  // The place of a node among its siblings that wait: what it had been charged, and then the order of arrival.
  using Place = std::pair<std::uint64_t, std::uint64_t>;

  // A kind of work, a host, an identity, a connection or a share.
  struct Node {
    Node* parent = nullptr;
    Share* share = nullptr;                                   // set only in the node of a share
    std::map<std::uint64_t, std::unique_ptr<Node>> children;  // without the nodes of shares
    std::map<Place, Node*> queue;                             // the children that wait
    Place place{};                                            // valid while `waiting` is not 0
    std::uint64_t charged = 0;
    std::uint64_t clock = 0;  // what the child that was served last had been charged before
    std::size_t held = 0;
    std::size_t shares = 0;
    std::size_t waiting = 0;
    SteadyTime joined_at{};
  };

  std::shared_ptr<State> state_;
};

// Destroying a share gives back what it holds, and cancels its request.
class FairQueue::Share {
 public:
  // Each unit that it gets is charged as `weight` units, so a lower weight means a larger part.
  Share(FairQueue& queue, const ClientPath& client, Kind kind, std::uint32_t weight = 1);
  ~Share();
  Share(const Share&) = delete;
  Share& operator=(const Share&) = delete;

  // Gives back what the share holds, and asks for `amount`. Returns true if it holds that now. Otherwise it waits, and
  // the caller must call OnGranted before its event ends.
  bool Request(std::size_t amount);
  // `granted` runs once, in a later event, and may destroy any share.
  void OnGranted(Task granted) { granted_ = std::move(granted); }
  void CancelRequest();
  // Sets what the share holds, whatever the limits say. An increase is charged.
  void Hold(std::size_t amount);
  // Charges the client for work that holds nothing.
  void Charge(std::size_t cost);

  std::size_t held() const { return node_.held; }
  bool is_waiting() const { return node_.waiting > 0; }
  // Returns whether another client has a share of this kind, or two clients had shares at the same time recently.
  bool has_rivals() const;
  // Whether a share of another client or of the other kind waits.
  bool delays_others() const;

 private:
  friend struct State;

  const std::shared_ptr<State> state_;
  const Kind kind_;
  const std::uint32_t weight_;
  Node node_;
  std::size_t amount_ = 0;
  Task granted_;
};

}  // namespace grapevine::base
