// Bounds the large requests that a server receives at a time, by making their clients wait.
#pragma once

#include <cstddef>
#include <string>

#include "base/executor.h"
#include "base/fair_queue.h"
#include "base/handle.h"
#include "base/status.h"
#include "rpc/options.h"

namespace grapevine::rpc {

// The budget of one server. A message that is larger than its stream's window reserves its whole size before the window
// is renewed, so a request that has begun to arrive can always be completed. One executor.
class RequestBudget {
 public:
  // A message that takes longer than this to arrive loses its reservation if another connection waits. It goes on
  // arriving, within its host's part of ServerOptions::max_request_bytes.
  static constexpr base::Duration kPatience = 2s;

  RequestBudget(base::Executor& executor, RequestBudgetOptions options);

  // Returns the status for a message that can never fit, or OK.
  base::Status Check(std::size_t message_bytes) const;

 private:
  friend class Reservation;

  base::Executor& executor_;
  const RequestBudgetOptions options_;
  base::FairQueue queue_;
};

// The part of the budget that one message holds, or waits for, until this object is destroyed.
class Reservation {
 public:
  // Unless is_granted() holds at once, `granted` runs in a later event.
  Reservation(RequestBudget& budget, const base::ClientPath& client, const std::string& method, std::size_t bytes,
              base::Task granted);
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  bool is_granted() const { return !share_.is_waiting(); }
  // Call it when the message has arrived completely.
  void Complete() {
    share_.CancelRequest();
    patience_.Reset();
  }

 private:
  void WatchArrival();

  base::Executor& executor_;
  base::FairQueue::Share share_;
  base::Handle patience_;
};

}  // namespace grapevine::rpc
