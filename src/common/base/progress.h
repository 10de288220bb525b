// Timeouts on silence instead of size: the progress of a stream, and a deadline that progress extends
// (docs/protocol/slow-links.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "base/executor.h"
#include "base/handle.h"

namespace grapevine::base {

// A transfer counts as advancing while it moves at least this many bytes per second.
inline constexpr std::uint64_t kLowestRate = 4096;

// Returns how long `bytes` take at `rate` bytes per second, which must not be 0.
Duration TransferTime(std::uint64_t bytes, std::uint64_t rate = kLowestRate);

// How far the messages of a stream have come. All fields are zero if the transport does not report progress.
struct StreamProgress {
  // A transport need not show more than this of a message that is arriving.
  static constexpr std::size_t kHeadBytes = 512;

  std::uint64_t received = 0;  // bytes of messages since the stream began, including those of an incomplete one
  std::uint64_t sent = 0;      // likewise, bytes that have left for the operating system
  SteadyTime last_received{};  // when `received` last grew

  // The other fields describe the message whose size is known and whose end has not arrived.
  std::size_t arriving_size = 0;      // 0: there is none
  std::size_t arriving_received = 0;  // how many of its bytes are here
  SteadyTime arriving_since{};        // when its size became known
  std::string_view arriving_head{};   // its first bytes, possibly none; valid until the stream is used again
};

// A timeout that is postponed while bytes move. Without progress it expires after exactly `timeout`. Each byte
// postpones it by the time that a byte takes at kLowestRate, but never beyond `timeout` from now. So a transfer that
// stops is noticed within 1.25 times `timeout`, and one below the lowest rate runs out of time.
//
// `moved` returns a count of bytes, such as StreamProgress::received. It is called within this call and four times per
// `timeout`. A count that falls is no progress. `expired` runs at most once, as an event of its own on `executor`, and
// may destroy the handle. Destroying the handle cancels the deadline.
Handle ProgressDeadline(Executor& executor, Duration timeout, std::move_only_function<std::uint64_t()> moved,
                        Task expired);

}  // namespace grapevine::base
