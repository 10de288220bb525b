// A request to the Deliver service: an envelope with a SeekInfo, taken apart and checked
// (docs/protocol/ordering-service.md#checking-a-request).
//
// Pure functions of remote input.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "base/bytes.h"
#include "base/executor.h"

namespace grapevine::delivery {

// common.Status, as far as the service answers with it.
enum class DeliverStatus : std::uint16_t {
  kSuccess = 200,
  kBadRequest = 400,
  kForbidden = 403,
  kNotFound = 404,
  kServiceUnavailable = 503,
};

const char* ToString(DeliverStatus status);

// The reason why a request is not served. `reason` is a label of a counter.
struct SeekRefusal {
  DeliverStatus status = DeliverStatus::kBadRequest;
  const char* reason = "";

  friend bool operator==(const SeekRefusal& a, const SeekRefusal& b) {
    return a.status == b.status && base::ByteView(a.reason) == b.reason;
  }
};
template <typename T>
using SeekResult = std::expected<T, SeekRefusal>;

// A deliver request and its sender, before anything is checked.
struct SeekEnvelope {
  std::int64_t seconds = 0;      // the timestamp's seconds
  std::int32_t nanoseconds = 0;  // the timestamp's nanoseconds
  std::string channel;
  std::string tls_cert_hash;  // empty: none claimed
  base::Bytes identity;       // serialised msp.SerializedIdentity
  base::Bytes signature;      // over `payload`
  base::Bytes payload;
  std::string seek_info;  // serialised orderer.SeekInfo
};

struct SeekPosition {
  enum class Kind : std::uint8_t { kAbsent, kUntyped, kOldest, kNewest, kSpecified, kNextCommit };
  Kind kind = Kind::kAbsent;
  std::uint64_t number = 0;  // when kSpecified

  friend bool operator==(const SeekPosition&, const SeekPosition&) = default;
};

struct SeekInfo {
  SeekPosition start;
  SeekPosition stop;
  bool wait = true;           // BLOCK_UNTIL_READY
  bool headers_only = false;  // HEADER_WITH_SIG: configuration blocks still come complete
  bool best_effort = false;   // also from a source that gets no new blocks

  friend bool operator==(const SeekInfo&, const SeekInfo&) = default;
};

// The blocks to deliver, both included. `last` may be beyond the height.
struct SeekRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  friend bool operator==(const SeekRange&, const SeekRange&) = default;
};

// BAD_REQUEST if payload, a header or the timestamp is missing or malformed.
SeekResult<SeekEnvelope> ParseSeekEnvelope(base::ByteView envelope);
// Whether the timestamp lies within `window` of `now`: BAD_REQUEST if not.
SeekResult<void> CheckTimestamp(const SeekEnvelope& envelope, base::WallTime now, base::Duration window);
// An unknown behaviour or content type is the default, as in Fabric.
SeekResult<SeekInfo> ParseSeekInfo(base::ByteView serialized);
// NOT_FOUND if the start lies above `height` or has no type; BAD_REQUEST if a position is absent or the stop lies
// before the start. The next commit, or no type, as the stop means block 0 alone or, with another start, no end; and so
// does the newest block as the stop if the start is the next one. The newest block is the next one where there is none
// yet: the chain begins with `first_block`.
SeekResult<SeekRange> ResolveSeek(const SeekInfo& seek, std::uint64_t height, std::uint64_t first_block = 0);

// orderer.DeliverResponse with a serialised common.Block, or with a status.
base::Bytes BlockResponse(base::ByteView block);
base::Bytes StatusResponse(DeliverStatus status);
// A serialised common.Block without its data; a configuration block, or what is no block, as it is.
base::Bytes WithoutData(const base::Bytes& block);

}  // namespace grapevine::delivery
