// Tells a Grapevine peer which state infos the requester has, so that the answer can omit them
// (docs/protocol/dissemination.md#summaries). Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "channel/channel_member.h"

namespace grapevine::channel {

// A value with about six bytes for each state info. It holds short hashes, so it can wrongly cover a state info. Each
// summary has a new salt, which makes such an error last for one request only.
class StateInfoSummary {
 public:
  StateInfoSummary(std::uint32_t salt, std::span<const ChannelMember* const> records);

  // Returns nothing if the encoded request has no summary, a malformed one, or one of more than `max_entries`.
  static std::optional<StateInfoSummary> ReadFrom(base::ByteView request, std::size_t max_entries);
  // Returns the encoded request with the summary appended, in a field that other programs ignore.
  base::Bytes AppendTo(base::ByteView request) const;

  // Returns whether the requester has this state info, or a later one of its author.
  bool Covers(const ChannelMember& record) const;

 private:
  struct Entry {
    std::uint64_t author = 0;       // This is a hash of the PKI-ID and the incarnation.
    std::uint64_t fingerprint = 0;  // This hash of the sequence number tells apart the state infos of one second.
    std::uint64_t second = 0;       // The sequence number counts nanoseconds; this is its value in units of 2^30.
  };

  StateInfoSummary() = default;
  Entry EntryOf(const ChannelMember& record) const;

  std::uint64_t salt_ = 0;
  std::vector<Entry> entries_;  // They are sorted by author.
};

}  // namespace grapevine::channel
