// The way of one envelope to the ordering service (docs/protocol/services.md#envelopes).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "services/broadcast/orderer_links.h"
#include "services/ordered_channel.h"

namespace grapevine::services {

// Crash-fault-tolerant: one orderer after the other, in random order, until one says what is final: that it takes the
// envelope, or that the envelope is wrong (4xx). After a slow round, those that have said 503 are asked once more.
// Byzantine: all at once, until a quorum has taken it, or more have refused it than may lie. One executor.
class Submission {
 public:
  // `done` runs once, as an event of its own, and may destroy this object: the orderer's answer, or kUnavailable with
  // what the last one said. `links` is borrowed and must outlive it. `consenters` is their number in a Byzantine
  // service; with 0, only addresses are counted.
  Submission(const base::Environment& environment, OrdererLinks& links, const OrderingService& service,
             base::Bytes envelope, Done<BroadcastAnswer> done, std::size_t consenters = 0);
  Submission(const Submission&) = delete;
  Submission& operator=(const Submission&) = delete;

  // Returns the bytes that have left in the uploads that are under way.
  std::uint64_t sent() const;
  // Whether nothing has left yet, and no orderer has failed.
  bool is_connecting() const { return last_failure_.empty() && sent() == 0; }

 private:
  base::Handle Send(const delivery::OrdererAddress& orderer, Done<BroadcastAnswer> done);
  void SendToNext();
  void SendToAll();
  void TakeAnswer(const delivery::OrdererAddress& orderer, base::Result<BroadcastAnswer> answer);
  void TakeVote(const delivery::OrdererAddress& orderer, base::Result<BroadcastAnswer> answer);
  void NoteFailure(const delivery::OrdererAddress& orderer, const base::Result<BroadcastAnswer>& answer);
  void End(base::Result<BroadcastAnswer> answer);
  void GiveUp();

  base::Executor& executor_;
  OrdererLinks& links_;
  std::vector<delivery::OrdererAddress> orderers_;  // in the order in which they are asked
  base::Bytes envelope_;
  Done<BroadcastAnswer> done_;
  std::size_t asked_ = 0;
  std::vector<delivery::OrdererAddress> unavailable_;  // These have said 503 in this round.
  base::SteadyTime repeats_from_;                      // A round that ends at this time or later is repeated.
  std::string last_failure_;
  std::vector<std::function<std::uint64_t()>> uploads_;
  base::Handle pending_;

  // Byzantine.
  std::size_t consenters_;
  std::set<std::string> acceptors_;  // their TLS certificates, or else their addresses
  std::size_t answered_ = 0;
  std::size_t accepted_ = 0;
  std::size_t refused_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::services
