#include "delivery/seek_request.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "common/common.pb.h"
#include "msp/block.h"
#include "orderer/ab.pb.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"
#include "wire/in_place.h"

namespace grapevine::delivery {

namespace {

constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;
constexpr std::uint64_t kNoEnd = std::numeric_limits<std::uint64_t>::max();

// The sender is not authenticated yet, and a decoded field takes many times its bytes. A request has about 15 fields.
bool DecodeSeekPart(base::ByteView bytes, google::protobuf::Message& part) {
  constexpr std::size_t kMaxFields = 1000;
  return wire::CountFields(part, bytes, kMaxFields) <= kMaxFields &&
         part.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

std::unexpected<SeekRefusal> BadRequest(const char* reason) {
  return std::unexpected(SeekRefusal{DeliverStatus::kBadRequest, reason});
}

SeekPosition ReadPosition(const orderer::SeekPosition& position) {
  using Kind = SeekPosition::Kind;
  switch (position.Type_case()) {
    case orderer::SeekPosition::kOldest:
      return {.kind = Kind::kOldest};
    case orderer::SeekPosition::kNewest:
      return {.kind = Kind::kNewest};
    case orderer::SeekPosition::kSpecified:
      return {.kind = Kind::kSpecified, .number = position.specified().number()};
    case orderer::SeekPosition::kNextCommit:
      return {.kind = Kind::kNextCommit};
    case orderer::SeekPosition::TYPE_NOT_SET:
      break;
  }
  return {.kind = Kind::kUntyped};
}

}  // namespace

const char* ToString(DeliverStatus status) {
  switch (status) {
    case DeliverStatus::kSuccess:
      return "SUCCESS";
    case DeliverStatus::kBadRequest:
      return "BAD_REQUEST";
    case DeliverStatus::kForbidden:
      return "FORBIDDEN";
    case DeliverStatus::kNotFound:
      return "NOT_FOUND";
    case DeliverStatus::kServiceUnavailable:
      return "SERVICE_UNAVAILABLE";
  }
  return "UNKNOWN";
}

SeekResult<SeekEnvelope> ParseSeekEnvelope(base::ByteView envelope) {
  common::Envelope outer;
  if (!DecodeSeekPart(envelope, outer)) return BadRequest("malformed_envelope");
  common::Payload payload;
  if (!DecodeSeekPart(outer.payload(), payload)) return BadRequest("malformed_payload");
  if (!payload.has_header()) return BadRequest("no_header");
  common::ChannelHeader channel;
  if (!DecodeSeekPart(payload.header().channel_header(), channel)) return BadRequest("malformed_channel_header");
  common::SignatureHeader signature;
  if (!DecodeSeekPart(payload.header().signature_header(), signature)) return BadRequest("malformed_signature_header");
  if (!channel.has_timestamp()) return BadRequest("no_timestamp");
  return SeekEnvelope{.seconds = channel.timestamp().seconds(),
                      .nanoseconds = channel.timestamp().nanos(),
                      .channel = channel.channel_id(),
                      .tls_cert_hash = channel.tls_cert_hash(),
                      .identity = base::Bytes::Copy(signature.creator()),
                      .signature = base::Bytes::Copy(outer.signature()),
                      .payload = base::Bytes::Copy(outer.payload()),
                      .seek_info = payload.data()};
}

SeekResult<void> CheckTimestamp(const SeekEnvelope& envelope, base::WallTime now, base::Duration window) {
  constexpr const char* kReason = "timestamp_out_of_window";
  // First in seconds: a remote number of them may not fit into nanoseconds.
  const std::int64_t now_seconds = now.time_since_epoch().count() / kNanosecondsPerSecond;
  const std::int64_t tolerance = window.count() / kNanosecondsPerSecond + 1;
  if (envelope.seconds < now_seconds - tolerance || envelope.seconds > now_seconds + tolerance ||
      envelope.nanoseconds < 0 || envelope.nanoseconds >= kNanosecondsPerSecond) {
    return BadRequest(kReason);
  }
  const base::WallTime stated(std::chrono::seconds(envelope.seconds) + base::Duration(envelope.nanoseconds));
  if (stated < now - window || stated > now + window) return BadRequest(kReason);
  return {};
}

SeekResult<SeekInfo> ParseSeekInfo(base::ByteView serialized) {
  orderer::SeekInfo seek;
  if (!DecodeSeekPart(serialized, seek)) return BadRequest("malformed_seek_info");
  return SeekInfo{.start = seek.has_start() ? ReadPosition(seek.start()) : SeekPosition(),
                  .stop = seek.has_stop() ? ReadPosition(seek.stop()) : SeekPosition(),
                  .wait = seek.behavior() != orderer::SeekInfo::FAIL_IF_NOT_READY,
                  .headers_only = seek.content_type() == orderer::SeekInfo::HEADER_WITH_SIG_BYTES,
                  .best_effort = seek.error_response() == orderer::SeekInfo::BEST_EFFORT};
}

SeekResult<SeekRange> ResolveSeek(const SeekInfo& seek, std::uint64_t height, std::uint64_t first_block) {
  using Kind = SeekPosition::Kind;
  if (seek.start.kind == Kind::kAbsent) return BadRequest("no_start");
  if (seek.stop.kind == Kind::kAbsent) return BadRequest("no_stop");
  const std::uint64_t newest = std::max(height, first_block + 1) - 1;
  SeekRange range;
  switch (seek.start.kind) {
    case Kind::kNewest:
      range.first = newest;
      break;
    case Kind::kSpecified:
      range.first = seek.start.number;
      break;
    case Kind::kNextCommit:
      range.first = height;
      break;
    case Kind::kOldest:
    case Kind::kAbsent:
      break;
    case Kind::kUntyped:
      return std::unexpected(SeekRefusal{DeliverStatus::kNotFound, "start_without_type"});
  }
  if (range.first > height) return std::unexpected(SeekRefusal{DeliverStatus::kNotFound, "start_above_height"});
  switch (seek.stop.kind) {
    case Kind::kOldest:
      range.last = range.first;
      break;
    case Kind::kNewest:
      range.last = range.first > newest ? kNoEnd : newest;
      break;
    case Kind::kSpecified:
      range.last = seek.stop.number;
      break;
    case Kind::kNextCommit:
    case Kind::kUntyped:
    case Kind::kAbsent:
      return BadRequest("unsupported_stop");
  }
  if (range.last < range.first) return BadRequest("stop_before_start");
  return range;
}

base::Bytes BlockResponse(base::ByteView block) { return base::Bytes(wire::FieldWriter().Element(2, block).Take()); }

base::Bytes StatusResponse(DeliverStatus status) {
  return base::Bytes(wire::FieldWriter().Integer(1, static_cast<std::uint64_t>(status)).Take());
}

base::Bytes WithoutData(const base::Bytes& block) {
  const auto view = msp::ParseBlock(block);
  if (!view || msp::IsConfigBlock(*view)) return block;
  constexpr std::uint32_t kDataField = 2;
  std::string kept;
  for (wire::FieldReader reader(block); reader.Next();) {
    if (!reader.field().IsBytes(kDataField)) kept += reader.field().raw;
  }
  return base::Bytes(std::move(kept));
}

}  // namespace grapevine::delivery
