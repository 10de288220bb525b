#include "wire/decode.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <limits>
#include <memory>

#include "wire/field_reader.h"
#include "wire/flat_message.h"
#include "wire/in_place.h"

namespace grapevine::wire {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

namespace {

constexpr char kMalformed[] = "proto: cannot parse invalid wire-format data";
constexpr char kNotUtf8[] = "string field contains invalid UTF-8";
constexpr int kMaxDepth = 1000;
// Replacing an unusual encoding takes two more copies, and nested messages may each need it.
constexpr std::size_t kMaxUnusualBytes = 8UL << 20;

// The first thing that is wrong; null if there is nothing.
const char* FindFault(const Descriptor& type, base::ByteView bytes, int depth) {
  if (depth > kMaxDepth) return kMalformed;
  FieldReader reader(bytes);
  while (reader.Next()) {
    const Field& field = reader.field();
    const FieldDescriptor* const known = type.FindFieldByNumber(static_cast<int>(field.number));
    if (known == nullptr || field.type != WireType::kBytes) continue;
    if (known->type() == FieldDescriptor::TYPE_STRING && !IsUtf8(field.bytes)) return kNotUtf8;
    if (known->type() != FieldDescriptor::TYPE_MESSAGE) continue;
    if (const char* const fault = FindFault(*known->message_type(), field.bytes, depth + 1)) return fault;
  }
  return reader.malformed() ? kMalformed : nullptr;
}

// Returns whether a message is encoded as libraries do it, so that protobuf and ReadFlat are certain to agree on it.
bool IsUsualEncoding(const Descriptor& type, base::ByteView bytes, int depth) {
  constexpr int kMaxUsualDepth = 16;
  if (depth > kMaxUsualDepth || type.oneof_decl_count() > 0) return false;
  FieldReader reader(bytes);
  for (std::uint32_t last = 0; reader.Next(); last = reader.field().number) {
    const Field& field = reader.field();
    if (field.tag_size > 1 || field.number < last) return false;
    if (field.type == WireType::kVarint) continue;
    const std::size_t size = field.bytes.size();
    if (field.type != WireType::kBytes || field.raw.size() != 1 + VarintSize(size) + size) return false;
    const FieldDescriptor* const known = type.FindFieldByNumber(static_cast<int>(field.number));
    if (known == nullptr) continue;
    if (field.number == last && !known->is_repeated()) return false;
    const FieldDescriptor::Type kind = known->type();
    const bool is_valid =
        kind == FieldDescriptor::TYPE_BYTES || (kind == FieldDescriptor::TYPE_STRING && IsUtf8(field.bytes)) ||
        (kind == FieldDescriptor::TYPE_MESSAGE && IsUsualEncoding(*known->message_type(), field.bytes, depth + 1));
    if (!is_valid) return false;
  }
  return !reader.malformed();
}

void AddFieldCount(const Descriptor& type, base::ByteView bytes, int depth, std::size_t most, std::size_t& count) {
  std::size_t unread = bytes.size();
  for (FieldReader reader(bytes); count <= most && depth <= kMaxDepth && reader.Next();) {
    const Field& field = reader.field();
    unread -= field.raw.size();
    // Protobuf keeps the fields of an unknown group one by one, and each has at least two bytes.
    count += field.type == WireType::kGroupBegin ? field.raw.size() / 2 : 1;
    if (field.type != WireType::kBytes || field.bytes.empty()) continue;
    const FieldDescriptor* const known = type.FindFieldByNumber(static_cast<int>(field.number));
    if (known == nullptr || known->type() != FieldDescriptor::TYPE_MESSAGE) continue;
    AddFieldCount(*known->message_type(), field.bytes, depth + 1, most, count);
  }
  count += unread / 2;  // Protobuf may read on after a field that is malformed for Go.
}

}  // namespace

std::size_t CountFields(const google::protobuf::Message& type, base::ByteView bytes, std::size_t most) {
  std::size_t count = 0;
  AddFieldCount(*type.GetDescriptor(), bytes, 0, most, count);
  return count;
}

base::Result<void> DecodeInto(base::ByteView bytes, google::protobuf::Message& message) {
  const bool fits = bytes.size() <= std::numeric_limits<int>::max();
  if (fits && message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {};
  const char* const fault = FindFault(*message.GetDescriptor(), bytes, 0);
  return base::Fail(base::ErrorCode::kInvalid, "{}", fault == nullptr ? kMalformed : fault);
}

base::Result<FlatMessage> ReadFlat(base::ByteView message, std::initializer_list<std::uint32_t> strings) {
  FlatMessage flat;
  FieldReader reader(message);
  while (reader.Next()) {
    const Field& field = reader.field();
    if (field.number >= FlatMessage::kNumbers) continue;
    if (field.type == WireType::kVarint) flat.integers[field.number] = field.integer;
    if (field.type != WireType::kBytes) continue;
    if (std::ranges::find(strings, field.number) != strings.end() && !IsUtf8(field.bytes)) {
      return base::Fail(base::ErrorCode::kInvalid, kNotUtf8);
    }
    flat.bytes[field.number] = field.bytes;
  }
  if (reader.malformed()) return base::Fail(base::ErrorCode::kInvalid, kMalformed);
  return flat;
}

base::Result<FlatMessage> ReadInPlace(const google::protobuf::Message& type, base::Bytes& bytes) {
  if (!IsUsualEncoding(*type.GetDescriptor(), bytes, 0)) {
    const std::unique_ptr<google::protobuf::Message> message(type.New());
    GRAPEVINE_TRY(DecodeInto(bytes, *message));
    bytes = base::Bytes(message->SerializeAsString());
  }
  return ReadFlat(bytes);
}

base::Result<FlatMessage> ReadInPlace(const google::protobuf::Message& type, base::Bytes& bytes,
                                      std::size_t max_unusual_fields) {
  if (IsUsualEncoding(*type.GetDescriptor(), bytes, 0)) return ReadFlat(bytes);
  // Protobuf's C++ library accepts some tags that Go refuses, and at which all readers in place stop.
  if (const char* const fault = FindFault(*type.GetDescriptor(), bytes, 0)) {
    return base::Fail(base::ErrorCode::kInvalid, "{}", fault);
  }
  if (bytes.size() <= kMaxUnusualBytes && CountFields(type, bytes, max_unusual_fields) <= max_unusual_fields) {
    return ReadInPlace(type, bytes);
  }
  return base::Fail(base::ErrorCode::kExhausted,
                    "a message in an unusual encoding may have at most {} fields and {} bytes", max_unusual_fields,
                    kMaxUnusualBytes);
}

}  // namespace grapevine::wire
