// What differs between two endorsements of one proposal. Internal to the library. Pure functions.
#pragma once

#include <fmt/format.h>

#include <string>

#include "base/bytes.h"

namespace grapevine::services {

// Compares two serialised protos.ProposalResponsePayload that are not equal, and names the first few keys, responses
// and events that differ, each with both values. Responses and the payloads of events may have private data, so only
// their sizes are told. The bytes may be anything, and the length of the text is bounded.
std::string DescribeDifference(base::ByteView first, base::ByteView second);

// Returns whether the newest version that `second` has read is older than the newest one in `first`. Its endorser is
// then behind. The bytes may be anything.
bool HasReadOlderState(base::ByteView first, base::ByteView second);

// An argument for a log line. The payloads are compared only if the line is written.
struct LoggedDifference {
  base::ByteView first;
  base::ByteView second;
};

}  // namespace grapevine::services

template <>
struct fmt::formatter<grapevine::services::LoggedDifference> : fmt::formatter<std::string> {
  auto format(const grapevine::services::LoggedDifference& payloads, fmt::format_context& context) const {
    return fmt::formatter<std::string>::format(grapevine::services::DescribeDifference(payloads.first, payloads.second),
                                               context);
  }
};
