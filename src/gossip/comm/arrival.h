// A message whose beginning has arrived (docs/protocol/slow-links.md#progress).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/progress.h"
#include "wire/pki_id.h"

namespace grapevine::comm {

// A copy of a message of this size costs more than a round trip on a slow line.
inline constexpr std::size_t kLargeMessageBytes = 64 * 1024;

// The kinds of messages that bring blocks or requested private data.
enum class Cargo : std::uint8_t { kOther, kPushedBlock, kPullUpdate, kStateResponse, kPrivateDataResponse };

// A value. The size and the fields from the message's first bytes are the sender's claims.
struct Arrival {
  wire::PkiId peer{};
  std::size_t size = 0;
  std::size_t received = 0;
  base::SteadyTime since{};
  std::uint64_t stream_bytes = 0;  // all that its stream has received
  Cargo cargo = Cargo::kOther;
  std::string channel{};
  std::uint64_t block = 0;  // the number of a pushed block
};

// Returns the cargo, channel and block of an encoded envelope, of which the beginning is enough.
Arrival DescribeMessage(std::string_view envelope);

// Describes the message under way on a stream, without its peer. Returns nothing if there is none, if it has stalled,
// or if it is slower than base::kLowestRate.
std::optional<Arrival> ArrivalOf(const base::StreamProgress& progress, base::SteadyTime now);

}  // namespace grapevine::comm
