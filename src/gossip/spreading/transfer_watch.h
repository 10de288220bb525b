// Decides whether to wait for data that is arriving, or to ask another peer for it
// (docs/protocol/slow-links.md#waiting-or-asking).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "comm/arrival.h"
#include "comm/comm.h"

namespace grapevine::spreading {

// Watches one kind of data: the blocks of a channel, or its private data. While such data arrives, requests do not time
// out and no second copy is requested. A sender may be slow on purpose, so a long wait leads to a trial: one other peer
// is asked. If that challenger is faster, the slow senders are no longer waited for; otherwise its answer is cancelled.
//
// One executor. References are borrowed. No timer runs while nothing arrives.
class TransferWatch {
 public:
  // A caller that was told to wait asks again after this time.
  static constexpr base::Duration kLookInterval = std::chrono::milliseconds(100);
  // Returns whether a message brings data that is awaited.
  using Filter = std::function<bool(const comm::Arrival&)>;

  TransferWatch(base::Executor& executor, comm::Comm& comm, Filter filter)
      : executor_(executor), comm_(comm), filter_(std::move(filter)) {}
  TransferWatch(const TransferWatch&) = delete;
  TransferWatch& operator=(const TransferWatch&) = delete;

  // Also watches the stream from an orderer, until the handle is destroyed. The handle may outlive this object.
  base::Handle WatchOrderer(std::function<base::StreamProgress()> progress);

  // Sets the test for peers whose line is busy with a copy that will reach this node by way of another peer.
  void SetBusy(std::function<bool(const wire::PkiId&)> is_busy) { is_busy_ = std::move(is_busy); }
  bool IsBusy(const wire::PkiId& peer) const { return is_busy_ && is_busy_(peer); }

  // Whether a new request should wait, because data other than `except` is arriving or about to arrive.
  bool ShouldWait(comm::Cargo except = comm::Cargo::kOther);
  // Whether the next request is a trial, and should be the only one.
  bool WantsChallenger() const { return trial_ && !trial_->challenger; }

  // Updates what the next three functions return. ShouldWait does so too.
  void Look();
  bool IsSending(const wire::PkiId& peer) const { return flows_.contains(peer); }
  bool IsWaitingFor(const wire::PkiId& peer) const {
    return IsSending(peer) && !WantsChallenger() && !slow_.contains(peer);
  }
  // Whether a request to the peer would queue behind a message that is not waited for, or the peer is busy.
  bool IsOccupied(const wire::PkiId& peer) const { return (IsSending(peer) && !IsWaitingFor(peer)) || IsBusy(peer); }

  // Notes that a request has gone to the peer.
  void Requested(const wire::PkiId& peer, comm::Cargo cargo);
  // Runs `expired` after `timeout`, but not within three round trips, and not while the peer's answer is waited for.
  // The handle must not outlive this object.
  base::Handle AwaitAnswer(const wire::PkiId& peer, base::Duration timeout, base::Task expired);
  // Notes an answer with `bytes` of requested data.
  void Answered(const wire::PkiId& peer, comm::Cargo cargo, std::uint64_t bytes);
  // Notes that new data has turned out to be valid, wherever it came from.
  void Advanced() { advanced_ = executor_.Now(); }

 private:
  // The messages that one sender has sent without a pause.
  struct Flow {
    comm::Arrival message;  // the last one seen
    base::SteadyTime first_seen{};
    base::SteadyTime last_seen{};
    std::uint64_t bytes = 0;                          // between these times
    std::optional<base::SteadyTime> useless_since{};  // a message ended then, and nothing has advanced

    std::uint64_t rate() const;
  };
  struct Trial {
    base::SteadyTime since{};
    std::vector<wire::PkiId> senders{};
    std::uint64_t rate = 0;  // of the senders together, before the trial
    bool has_long_message = false;
    std::optional<wire::PkiId> challenger{};
    int quick_answers = 0;
  };
  struct Wait;

  void See(comm::Arrival arrival);
  void Tick();
  void ConsiderTrial();
  void EndTrial(bool challenger_wins);
  void Check(Wait& wait);

  base::Executor& executor_;
  comm::Comm& comm_;
  Filter filter_;
  std::function<bool(const wire::PkiId&)> is_busy_;
  std::function<base::StreamProgress()> orderer_;
  std::map<wire::PkiId, Flow> flows_;                 // the orderer's has an empty PKI-ID
  std::map<wire::PkiId, base::SteadyTime> slow_;      // senders that are not waited for, and until when
  std::map<comm::Cargo, base::SteadyTime> expected_;  // until when a requested answer may still begin
  base::SteadyTime waiting_since_{};
  base::SteadyTime advanced_{};
  std::optional<Trial> trial_;
  int lost_trials_ = 0;  // by challengers, in a row
  base::SteadyTime last_flow_{};
  bool ticking_ = false;
  base::Handle tick_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::spreading
