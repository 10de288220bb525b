// Logs the progress of one long step of an import, and ends it when the caller asks for that.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "datafolder/takeover/fabric_import.h"

namespace grapevine::datafolder {

// One thread. `control` must outlive it.
class ImportStep {
 public:
  // The lines read "channel CHANNEL: ACTIVITY 3 of 8".
  ImportStep(const ImportControl& control, std::string channel, const char* activity)
      : control_(control), channel_(std::move(channel)), activity_(activity) {}

  // Call it before each part of the work. A total of 0 is not known. Fails with
  // kCancelled if the work is to end.
  base::Result<void> Reach(std::uint64_t number, std::uint64_t total = 0) {
    if (const auto now = std::chrono::steady_clock::now(); now >= next_line_) {
      next_line_ = now + control_.progress_interval;
      control_.log.Info("channel {}: {} {}{}", channel_, activity_, number,
                        total == 0 ? "" : " of " + std::to_string(total));
    }
    if (!control_.stop_asked || !control_.stop_asked()) return {};
    return base::Fail(base::ErrorCode::kCancelled, "stopped while {} {}", activity_, number);
  }

 private:
  const ImportControl& control_;
  std::string channel_;
  const char* activity_;
  std::chrono::steady_clock::time_point next_line_ = std::chrono::steady_clock::now() + control_.first_progress;
};

}  // namespace grapevine::datafolder
