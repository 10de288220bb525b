// Decides whether an event loop has time to spare for work that a worker could do.
#pragma once

#include "base/executor.h"

namespace grapevine::runtime {

// It belongs to the loop's thread.
class LoopLoad {
 public:
  bool is_due(base::SteadyTime now) const { return now - began_ >= kWindow; }

  // Ends a window. `worked` is all processor time that the loop has used so far, without spinning. A loop becomes busy
  // above a half, and stays so down to a third, because taking the work back adds up to half to its time.
  bool IsBusy(base::SteadyTime now, base::Duration worked) {
    is_busy_ = (worked - worked_) * (is_busy_ ? 3 : 2) > now - began_;
    began_ = now;
    worked_ = worked;
    return is_busy_;
  }

 private:
  static constexpr base::Duration kWindow = std::chrono::milliseconds(50);

  base::SteadyTime began_{};
  base::Duration worked_{};
  bool is_busy_ = false;
};

}  // namespace grapevine::runtime
