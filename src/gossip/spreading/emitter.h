// Push of messages in batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/settings.h"
#include "wire/envelope.h"
#include "wire/pki_id.h"

namespace grapevine::spreading {

class Candidates;

enum class EmissionKind : std::uint8_t { kBlock, kLeadership, kStateInfo, kAlive };

// A message on its way to the peers that routing chooses.
struct Emission {
  EmissionKind kind = EmissionKind::kAlive;
  wire::Envelope envelope{};
  std::string channel{};     // block, leadership, and state info of a joined channel; else empty
  wire::PkiId originator{};  // alive and state info: whom it is about
  base::Bytes key{};         // decides the roles in structured push: a block's header hash, an alive
                             // message's period Forwarded: the peer whose connection it came on, never sent back there.
                             // The node itself: it became known otherwise than by push, and goes to the peers that
                             // expect it from here.
  std::optional<wire::PkiId> received_from{};
  // Routine: may wait so long, or `max_burst_latency` if that is longer, for whatever else is to leave. Nothing: waits
  // for `max_burst_latency` at most.
  std::optional<base::Duration> patience{};
  std::size_t repeated = 0;  // the emitter's: batches that it was part of before
  // If set, a block is forwarded on one tree only, and this is called for each of its other targets.
  std::function<void(const wire::PkiId& target)> announce{};
  // If set, this is asked for each target of a block. It returns true if it has made the push unnecessary.
  std::function<bool(const wire::PkiId& target)> replace_push{};
  // If this is set and returns indexes into `members`, a block goes to those peers instead of the usual targets.
  std::function<std::optional<std::vector<std::size_t>>(const Candidates& members, const Emission& block)> choose{};
};

struct EmitterConfig {
  std::size_t propagate_iterations = base::GossipKeys().propagate_iterations;  // 0: push is off
  std::size_t max_burst_size = base::GossipKeys().max_burst_messages;
  base::Duration max_burst_latency = base::GossipKeys().max_burst_latency;
  std::size_t max_patient_burst = 16;  // max_burst_size for emissions with patience, counted apart
  std::size_t max_pending = 10000;     // emissions that wait; the oldest makes room and is counted
  bool batches_blocks = false;         // Blocks wait for their batch too, as in Fabric.
};

// Collects emissions and hands them to `route` as a batch: when `max_burst_size` have come together, or
// `max_burst_latency` after the first one of the batch. A block takes what has been collected along at once, because
// waiting at every hop would be most of its way; routine (Emission::patience) waits longer, and goes with whatever
// leaves before. An idle node has no timer. Each emission is part of `propagate_iterations` batches. One executor;
// `route` runs as an event of its own, never within Add.
class Emitter {
 public:
  using Route = std::function<void(const std::vector<Emission>& batch)>;

  Emitter(base::Environment environment, EmitterConfig config, Route route);
  Emitter(const Emitter&) = delete;
  Emitter& operator=(const Emitter&) = delete;

  void Add(Emission emission);
  std::size_t pending() const { return pending_.size(); }

 private:
  static constexpr std::size_t kKept = 128;  // places in memory: a usual burst asks for none

  void EmitSoon();
  void EmitWithin(base::Duration latency);
  void Emit();

  base::Environment environment_;
  EmitterConfig config_;
  Route route_;
  base::Counter& dropped_;
  std::vector<Emission> pending_;  // the next batch
  std::size_t oldest_ = 0;         // the index in pending_ at which its order begins
  std::size_t patient_ = 0;        // how many of pending_ have patience
  base::Handle timer_;
  base::SteadyTime deadline_ = base::SteadyTime::max();  // when the timer fires
  bool due_ = false;                                     // an event that emits is under way
  base::Lifetime lifetime_;
};

}  // namespace grapevine::spreading
