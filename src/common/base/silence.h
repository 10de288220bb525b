// The rule for choosing among servers: one that owes an answer, and has been silent for a second, goes last until it
// answers again (docs/internals/silent-servers.md).
#pragma once

#include <algorithm>
#include <chrono>

#include "base/executor.h"
#include "base/status.h"

namespace grapevine::base {

// The record of one server. Cancelling a request does not change it. It is a plain value.
class Silence {
 public:
  static constexpr Duration kLimit = std::chrono::seconds(1);

  void Asked(SteadyTime now) { since_ = std::min(since_, now); }
  // Makes a server that cannot be reached silent at once.
  void Lost(SteadyTime now) { Asked(now - kLimit); }
  void Heard() { since_ = SteadyTime::max(); }

  bool owes_answer() const { return since_ != SteadyTime::max(); }
  // Returns when the first request after the last answer was made. The server must owe an answer.
  SteadyTime since() const { return since_; }
  bool IsSilent(SteadyTime now) const { return since_ <= now - kLimit; }

 private:
  SteadyTime since_ = SteadyTime::max();
};

inline constexpr Duration kProbeTimeout = std::chrono::seconds(5);

// Returns false for the statuses that the transport or a proxy gives to a call in place of a silent server.
inline bool IsServersAnswer(const Status& status) {
  return status.code != StatusCode::kUnavailable && status.code != StatusCode::kDeadlineExceeded &&
         status.code != StatusCode::kCancelled;
}

}  // namespace grapevine::base
