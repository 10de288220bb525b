#include "node/arrivals/arrival_messages.h"

#include <utility>

#include "base/grpc_methods.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::node {
namespace {

std::uint64_t Nanoseconds(base::SteadyTime time) { return static_cast<std::uint64_t>(time.time_since_epoch().count()); }

// Far from the ends of what fits: others choose these numbers, and they are reckoned with.
std::optional<base::SteadyTime> TimeOf(std::uint64_t nanoseconds) {
  if (nanoseconds >> 62 != 0) return std::nullopt;
  return base::SteadyTime(base::Duration(static_cast<std::int64_t>(nanoseconds)));
}

// No channel or endpoint has a longer name.
constexpr std::size_t kMaxNameBytes = 300;

std::string Encode(const BlockArrival& arrival) {
  wire::FieldWriter writer;
  writer.Bytes(1, arrival.channel).Integer(2, arrival.number).Integer(3, static_cast<std::uint64_t>(arrival.way));
  if (arrival.peer != wire::PkiId()) writer.Bytes(4, arrival.peer.view());
  return writer.Bytes(5, arrival.orderer).Integer(6, Nanoseconds(arrival.time)).Take();
}

std::optional<BlockArrival> DecodeArrival(base::ByteView message) {
  BlockArrival arrival{};
  wire::FieldReader reader(message);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(1)) arrival.channel = field.bytes;
    if (field.IsVarint(2)) arrival.number = field.integer;
    // A way of a later version is an unknown one.
    if (field.IsVarint(3) && field.integer <= static_cast<std::uint64_t>(ArrivalWay::kStateTransfer)) {
      arrival.way = static_cast<ArrivalWay>(field.integer);
    }
    if (field.IsBytes(4)) arrival.peer = wire::PkiId::From(field.bytes).value_or(wire::PkiId());
    if (field.IsBytes(5)) arrival.orderer = field.bytes;
    if (!field.IsVarint(6)) continue;
    const auto time = TimeOf(field.integer);
    if (!time) return std::nullopt;
    arrival.time = *time;
  }
  const bool is_too_long = arrival.channel.size() > kMaxNameBytes || arrival.orderer.size() > kMaxNameBytes;
  return reader.malformed() || is_too_long ? std::nullopt : std::optional(std::move(arrival));
}

}  // namespace

base::Bytes SignedText(const base::Bytes& certificate) {
  return base::Bytes(methods::kArrivals + certificate.ToString());
}

base::Bytes Encode(const ArrivalQuestion& question) {
  wire::FieldWriter writer;
  writer.Bytes(1, question.identity).Bytes(2, question.signature).Integer(3, question.next);
  return base::Bytes(writer.Take());
}

std::optional<ArrivalQuestion> DecodeArrivalQuestion(const base::Bytes& message) {
  ArrivalQuestion question;
  wire::FieldReader reader(message);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(1)) question.identity = message.Slice(field.bytes);
    if (field.IsBytes(2)) question.signature = message.Slice(field.bytes);
    if (field.IsVarint(3)) question.next = field.integer;
  }
  return reader.malformed() ? std::nullopt : std::optional(std::move(question));
}

base::Bytes Encode(const ArrivalAnswer& answer) {
  wire::FieldWriter writer;
  writer.Integer(1, Nanoseconds(answer.now)).Integer(2, answer.next);
  for (const BlockArrival& arrival : answer.arrivals) writer.Element(3, Encode(arrival));
  return base::Bytes(writer.Take());
}

std::optional<ArrivalAnswer> DecodeArrivalAnswer(const base::Bytes& message) {
  if (message.size() > kMaxAnswerBytes) return std::nullopt;
  ArrivalAnswer answer{};
  wire::FieldReader reader(message);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsVarint(2)) answer.next = field.integer;
    if (field.IsVarint(1)) {
      const auto now = TimeOf(field.integer);
      if (!now) return std::nullopt;
      answer.now = *now;
    } else if (field.IsBytes(3)) {
      auto arrival = DecodeArrival(field.bytes);
      if (!arrival || answer.arrivals.size() >= kMaxAnswerArrivals) return std::nullopt;
      answer.arrivals.push_back(std::move(*arrival));
    }
  }
  return reader.malformed() ? std::nullopt : std::optional(std::move(answer));
}

}  // namespace grapevine::node
