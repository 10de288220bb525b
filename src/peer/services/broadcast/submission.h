// The way of one envelope to the ordering service (docs/protocol/services.md#envelopes).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "services/broadcast/orderer_links.h"
#include "services/ordered_channel.h"

namespace grapevine::services {

// Crash-fault-tolerant: one orderer after the other, in random order, until one says what is final: that it takes the
// envelope, or that the envelope is wrong (4xx). After a slow round, those that have said 503 are asked once more.
// Byzantine: all at once, until a quorum has taken it, or more have refused it than may lie. In both cases an orderer
// that is full is asked again after a pause. One executor.
class Submission {
 public:
  // `done` runs once, as an event of its own, and may destroy this object. It gets the orderer's answer, or else what
  // the last one said: with kExhausted if an orderer has stayed full, and otherwise with kUnavailable. `links` is
  // borrowed and must outlive it. `consenters` is their number in a Byzantine service; with 0, only addresses are
  // counted. No pause lasts beyond the client's `deadline`.
  Submission(const base::Environment& environment, OrdererLinks& links, const OrderingService& service,
             base::Bytes envelope, Done<BroadcastAnswer> done, std::size_t consenters,
             std::optional<base::SteadyTime> deadline);
  Submission(const Submission&) = delete;
  Submission& operator=(const Submission&) = delete;

  // Returns the bytes that have left in the uploads that are under way.
  std::uint64_t sent() const;
  // Returns whether the envelope waits for its first connection, for its turn, or for room at a full orderer.
  bool is_waiting() const;

 private:
  void SendToNext();
  void BeginNextRound();
  void TakeAnswer(const delivery::OrdererAddress& orderer, base::Result<BroadcastAnswer> answer);
  void AskForVote(std::size_t index, std::uint64_t repeats);
  void TakeVote(const delivery::OrdererAddress& orderer, base::Result<BroadcastAnswer> answer);
  // Runs `repeat` after a pause. Returns false instead if the time for repeats is over.
  bool RepeatLater(std::uint64_t repeats, base::Task repeat);
  void NoteFailure(const delivery::OrdererAddress& orderer, const base::Result<BroadcastAnswer>& answer);
  void End(base::Result<BroadcastAnswer> answer);
  void GiveUp();

  base::Executor& executor_;
  base::Random& random_;
  OrdererLinks& links_;
  std::vector<delivery::OrdererAddress> orderers_;  // in the order in which they are asked
  base::Bytes envelope_;
  Done<BroadcastAnswer> done_;
  std::optional<base::SteadyTime> deadline_;
  std::optional<base::SteadyTime> full_since_;  // when the envelope was first refused for capacity
  bool has_stayed_full_ = false;
  std::size_t refused_ = 0;
  std::string last_failure_;
  std::vector<OrdererLinks::Upload> uploads_;  // one for each orderer that is asked at a time
  std::vector<base::Handle> timers_;

  // Crash-fault-tolerant.
  std::size_t addresses_ = orderers_.size();
  std::size_t asked_ = 0;
  std::vector<delivery::OrdererAddress> unavailable_;  // These have said 503.
  std::vector<delivery::OrdererAddress> full_;         // These were full in this round.
  base::SteadyTime repeats_from_;  // After a round that ends at this time or later, the unavailable ones are asked.

  // Byzantine.
  std::size_t consenters_;
  std::set<std::string> acceptors_;  // their TLS certificates, or else their addresses
  std::size_t answered_ = 0;
  std::size_t accepted_ = 0;
  bool is_pooled_ = false;  // An orderer has had the envelope in its pool during this submission.
};

}  // namespace grapevine::services
