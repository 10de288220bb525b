// A client's stream of blocks or events that outlives the service that answers it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/transport.h"

namespace grapevine::delivery {

struct StreamPosition {
  std::string channel;
  std::uint64_t next_block = 0;  // the first block that the client has not got completely
};

// The owner of the client's connection repeats the client's request to the next service, and sets `position` before.
// The service checks the request as any other, begins at `position` if that is set, and keeps it up to date.
class ResumableStream : public base::Stream {
 public:
  std::optional<StreamPosition> position;
};

// Returns the block at which a resumed stream goes on, and nothing for any other stream.
inline std::optional<std::uint64_t> FindResumedBlock(const base::Stream& stream) {
  const auto* const resumable = dynamic_cast<const ResumableStream*>(&stream);
  if (resumable == nullptr || !resumable->position) return std::nullopt;
  return resumable->position->next_block;
}

// Does nothing unless the stream is resumable.
inline void RecordPosition(base::Stream& stream, const std::string& channel, std::uint64_t next_block) {
  if (auto* const resumable = dynamic_cast<ResumableStream*>(&stream)) {
    resumable->position = StreamPosition{.channel = channel, .next_block = next_block};
  }
}

}  // namespace grapevine::delivery
