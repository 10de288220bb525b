// A reader's position in the transactions of a channel, and the file that remembers it.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace grapevine::tools {

// The next transaction that is wanted. One behind the last of its block stands for the first of the next block.
struct FeedPosition {
  std::uint64_t block = 0;
  std::uint64_t transaction = 0;

  friend auto operator<=>(const FeedPosition&, const FeedPosition&) = default;
};

// "5:3"; "5" is "5:0". kInvalid for anything else.
base::Result<FeedPosition> ParseFeedPosition(const std::string& text);
std::string ToString(const FeedPosition& position);

// A file of one line of JSON: {"channel", "from"}. Its functions block on the disk.
//
// Nothing if there is no such file. kInvalid if it is damaged, or of another channel.
base::Result<std::optional<FeedPosition>> ReadFeedPosition(const std::string& path, const std::string& channel);
// Writes the position atomically and durably.
base::Result<void> WriteFeedPosition(const std::string& path, const std::string& channel, const FeedPosition& position);

}  // namespace grapevine::tools
