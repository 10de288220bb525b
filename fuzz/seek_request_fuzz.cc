// Reads a request for blocks, either whole or as its ChannelHeader and SeekInfo. Only a recent request is accepted, and
// its range is the requested one.
#include "delivery/seek_request.h"
#include "target.h"
#include "wire/field_writer.h"

namespace grapevine::fuzz {

namespace {

using wire::FieldWriter;

constexpr std::int64_t kNow = 1'800'000'000;
constexpr std::int64_t kWindow = 900;

std::string Field(std::uint32_t number, base::ByteView content) {
  return FieldWriter().Element(number, content).Take();
}

std::string SeekEnvelope(std::string_view parts) {
  const std::string header = Field(1, TakePart(parts)) + Field(2, Field(1, "creator"));
  return Field(1, Field(1, header) + Field(2, TakePart(parts))) + Field(2, "signature");
}

bool CheckRequest(base::ByteView request) {
  using Kind = delivery::SeekPosition::Kind;
  using std::chrono::seconds;
  const auto envelope = delivery::ParseSeekEnvelope(request);
  if (!envelope) return false;
  const base::ByteView payload = envelope->payload.view();
  Require(payload.contains(envelope->seek_info) && payload.contains(envelope->identity.view()),
          "the signature covers the request");
  if (!CheckTimestamp(*envelope, base::WallTime(seconds(kNow)), seconds(kWindow))) return false;
  Require(envelope->seconds >= kNow - kWindow && envelope->seconds <= kNow + kWindow, "the request is recent");
  const auto seek = delivery::ParseSeekInfo(envelope->seek_info);
  if (!seek) return false;
  for (const auto& [first_block, height] : {std::pair(0U, 1U), {0U, 9U}, {5U, 5U}, {5U, 9U}}) {
    const auto range = ResolveSeek(*seek, height, first_block);
    if (!range) continue;
    Require(range->first <= range->last && range->first <= height, "the range is not empty, and leaves no gap");
    Require(seek->start.kind != Kind::kSpecified || range->first == seek->start.number,
            "the start is the requested one");
    Require(seek->stop.kind != Kind::kSpecified || range->last == seek->stop.number, "the stop is the requested one");
  }
  return true;
}

}  // namespace

std::vector<std::string> Seeds() {
  const std::string header = Field(3, FieldWriter().Integer(1, kNow).Integer(2, 1).Take()) + Field(4, "mychannel");
  std::vector<std::string> seeds;
  for (const std::string& position : {Field(1, ""), Field(2, ""), Field(3, "\x08\x05"), Field(4, "")}) {
    seeds.push_back(JoinParts({header, Field(1, position) + Field(2, position)}));
  }
  seeds.push_back(SeekEnvelope(seeds.back()));
  return seeds;
}

bool Fuzz(std::string_view input) { return CheckRequest(input) || CheckRequest(SeekEnvelope(input)); }

}  // namespace grapevine::fuzz
