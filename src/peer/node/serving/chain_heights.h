// One record of how far a channel's chain has grown: at the orderers, at other peers, and since when this peer lacks it
// (docs/reference/serving.md#serving-states).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"

namespace grapevine::channel {
class GossipService;
}  // namespace grapevine::channel

namespace grapevine::node {

// The heights that other peers claim. Each is 0 if there is no such peer.
struct PeerHeights {
  std::uint64_t greatest = 0;
  std::uint64_t second_greatest = 0;   // One false claim cannot raise this.
  std::uint64_t sibling = 0;           // the greatest in this peer's organisation
  std::uint64_t serving_sibling = 0;   // the greatest at which a peer of this organisation answers applications
  std::uint64_t half_of_others = 0;    // At least half of the peers of other organisations have reached this.
  std::uint64_t most_established = 0;  // Most peers that are neither starting nor withdrawn have reached this.
  bool has_all_siblings = false;       // There are siblings, and each has told its height.
};

PeerHeights FindPeerHeights(channel::GossipService& gossip, const std::string& name);

// ChannelServing owns it, and calls Update periodically. It asks the orderers only until it knows the chain's end, and
// when a single sibling claims blocks that do not arrive. Use it on one executor, which is borrowed.
class ChainHeights {
 public:
  // An answer of the orderers counts as the chain's end for this long.
  static constexpr base::Duration kAnswerLifetime = std::chrono::seconds(10);

  // Starts a query of the ordering service. `done` runs in a later event, unless the handle is destroyed.
  using AskOrderers = std::function<base::Handle(std::function<void(base::Result<std::uint64_t>)> done)>;

  ChainHeights(base::Executor& executor, AskOrderers ask) : executor_(executor), ask_(std::move(ask)) {}
  ChainHeights(const ChainHeights&) = delete;
  ChainHeights& operator=(const ChainHeights&) = delete;

  void Update(std::uint64_t stored, std::uint64_t validated, const PeerHeights& peers);
  // `is_refused` says whether every orderer refuses this peer.
  void UpdateRefusal(bool is_refused, std::uint64_t stored, const PeerHeights& peers);

  // Returns whether the orderers have refused this peer a block that a serving sibling has, and it has not arrived.
  bool is_left_behind() const;
  // Returns the chain's height by the orderers, or else by established peers. It is 0 while neither has answered.
  std::uint64_t end() const { return end_; }
  // Returns the chain's height as the orderers and the peers have first told it, which later blocks do not raise. While
  // it is not certain, it is the last end() that peers have told, or 0.
  std::uint64_t first_end() const { return first_end_; }
  bool is_first_end_certain() const { return is_first_end_certain_; }
  // Returns whether this peer has stored a recent end(), which then no longer changes.
  bool has_stored_end() const { return has_stored_end_; }
  // Returns false if the chain has grown no less during the last round of catching up than during the one before.
  bool is_gaining() const { return is_gaining_; }
  // Returns the orderers' last answer, or 0.
  std::uint64_t orderers() const { return orderers_; }
  // Returns why the last query has failed. It is empty if it has not.
  const std::string& failure() const { return failure_; }
  // Returns the height of the serving siblings, as far as it is credible.
  std::uint64_t sibling() const { return sibling_; }
  // Returns for how long this peer has lacked a block that a serving sibling has validated.
  base::Duration behind_for() const {
    return lacked_.empty() ? base::Duration() : executor_.Now() - lacked_.front().since;
  }

 private:
  struct Sighting {
    std::uint64_t height = 0;
    base::SteadyTime since{};
  };

  void UpdateEnd(std::uint64_t stored, const PeerHeights& peers);
  void UpdateFirstEnd(std::uint64_t stored, const PeerHeights& peers);
  void UpdateSibling(std::uint64_t stored, std::uint64_t validated, const PeerHeights& peers);
  void AskIfDue(std::uint64_t stored);

  base::Executor& executor_;
  AskOrderers ask_;
  std::uint64_t end_ = 0;
  bool has_stored_end_ = false;
  std::uint64_t first_end_ = 0;
  bool is_first_end_certain_ = false;
  bool has_heard_two_peers_ = false;
  std::uint64_t orderers_ = 0;
  base::SteadyTime answered_{};
  std::uint64_t round_end_ = 0;  // The current round of catching up ends at this height.
  std::uint64_t growth_ = UINT64_MAX;
  bool is_gaining_ = true;
  std::string failure_;
  std::uint64_t failures_ = 0;
  base::SteadyTime next_query_{};
  std::uint64_t sibling_ = 0;
  Sighting doubted_;             // a sibling's claim that nothing else confirms
  bool is_refuted_ = false;      // The orderers have answered with less than that claim.
  std::deque<Sighting> lacked_;  // the siblings' heights above this peer's, in rising order
  base::Handle query_;
  std::optional<Sighting> refused_;  // the next height, if a sibling has reached it while this peer is refused
};

}  // namespace grapevine::node
