#include "comm/arrival.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "wire/field_reader.h"

namespace grapevine::comm {
namespace {

// TCP may need this long to recover from lost packets on a far line.
constexpr base::Duration kLongestStall = std::chrono::seconds(8);

std::uint64_t TakeHeadVarint(std::string_view& head) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64 && !head.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(head.front());
    head.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) break;
  }
  return value;
}

// Takes the next field, of which only the beginning may be there. wire::FieldReader would refuse such a field.
wire::Field TakeHeadField(std::string_view& head) {
  const std::uint64_t tag = TakeHeadVarint(head);
  wire::Field field{.number = static_cast<std::uint32_t>(tag >> 3), .integer = TakeHeadVarint(head)};
  if ((tag & 7) == static_cast<std::uint64_t>(wire::WireType::kBytes)) {
    field.type = wire::WireType::kBytes;
    field.bytes = head.substr(0, field.integer);
    head.remove_prefix(field.bytes.size());
  }
  return field;
}

wire::Field FirstHeadField(std::string_view head) { return TakeHeadField(head); }

// Fabric and Grapevine write fields in the order of their numbers. In another order the cargo stays unknown.
void ReadHead(std::string_view envelope, Arrival& arrival) {
  // These are fields of gossip.GossipMessage.
  constexpr std::uint32_t kChannelField = 2;
  constexpr std::uint32_t kDataField = 8;
  constexpr std::uint32_t kUpdateField = 12;
  constexpr std::uint32_t kStateResponseField = 19;
  constexpr std::uint32_t kPrivateResponseField = 24;
  for (std::string_view message = FirstHeadField(envelope).bytes; !message.empty();) {
    const wire::Field field = TakeHeadField(message);
    if (field.IsBytes(kChannelField)) arrival.channel = field.bytes;
    if (field.IsBytes(kUpdateField)) arrival.cargo = Cargo::kPullUpdate;
    if (field.IsBytes(kStateResponseField)) arrival.cargo = Cargo::kStateResponse;
    if (field.IsBytes(kPrivateResponseField)) arrival.cargo = Cargo::kPrivateDataResponse;
    if (!field.IsBytes(kDataField)) continue;
    arrival.cargo = Cargo::kPushedBlock;
    const wire::Field number = FirstHeadField(FirstHeadField(field.bytes).bytes);
    if (number.IsVarint(1)) arrival.block = number.integer;
  }
}

}  // namespace

Arrival DescribeMessage(std::string_view envelope) {
  Arrival arrival;
  ReadHead(envelope, arrival);
  return arrival;
}

std::optional<Arrival> ArrivalOf(const base::StreamProgress& progress, base::SteadyTime now) {
  if (progress.arriving_size == 0) return std::nullopt;
  const base::SteadyTime at_lowest_rate = progress.arriving_since + base::TransferTime(progress.arriving_received);
  if (now >= std::min(progress.last_received, at_lowest_rate) + kLongestStall) return std::nullopt;
  Arrival arrival{.size = progress.arriving_size,
                  .received = progress.arriving_received,
                  .since = progress.arriving_since,
                  .stream_bytes = progress.received};
  ReadHead(progress.arriving_head.substr(0, base::StreamProgress::kHeadBytes), arrival);
  return arrival;
}

}  // namespace grapevine::comm
