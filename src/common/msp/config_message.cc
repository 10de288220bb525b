#include "msp/config_message.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <optional>
#include <string>

#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::msp {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// Only groups nest without end, and Fabric refuses groups below an organisation, which is at depth 8 at most.
constexpr int kMaxConfigDepth = 64;
// Members of deeper groups are dropped. A valid update may have them, as long as they do not appear in its result.
constexpr int kMaxMemberDepth = kMaxConfigDepth - 4;

// Writes the fields again, in the shortest encoding. Configurations have no fixed-size or packed numbers.
std::optional<std::string> PlainEncoding(base::ByteView encoded, const Descriptor& type, UnknownFields unknown,
                                         int depth) {
  if (depth > kMaxConfigDepth) return std::nullopt;
  wire::FieldWriter plain;
  wire::FieldReader reader(encoded);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    const FieldDescriptor* const known = type.FindFieldByNumber(static_cast<int>(field.number));
    if (known == nullptr && unknown == UnknownFields::kDropped) continue;
    if (known != nullptr && known->is_map() && depth > kMaxMemberDepth) continue;
    if (field.type == wire::WireType::kVarint) {
      // A zero must be written too, because it replaces an earlier value.
      std::string number = wire::FieldWriter().Integer(field.number, field.integer == 0 ? 1 : field.integer).Take();
      if (field.integer == 0) number.back() = '\0';
      plain.Raw(number);
    } else if (field.type == wire::WireType::kBytes && known == nullptr) {
      plain.Element(field.number, field.bytes);
    } else if (field.type == wire::WireType::kBytes && known->type() == FieldDescriptor::TYPE_MESSAGE) {
      const auto inner = PlainEncoding(field.bytes, *known->message_type(), unknown, depth + 1);
      if (!inner) return std::nullopt;
      plain.Element(field.number, *inner);
    } else if (field.type == wire::WireType::kBytes) {
      if (known->type() == FieldDescriptor::TYPE_STRING && !wire::IsUtf8(field.bytes)) return std::nullopt;
      plain.Element(field.number, field.bytes);
    } else if (field.type != wire::WireType::kGroupBegin && unknown == UnknownFields::kKept) {
      // The lowest three bits of a tag are the wire type.
      std::string tag = wire::FieldWriter().Integer(field.number, 1).Take();
      tag.pop_back();
      tag.front() = static_cast<char>(static_cast<unsigned char>(tag.front()) | static_cast<unsigned>(field.type));
      plain.Raw(tag).Raw(field.raw.substr(field.tag_size));
    }
  }
  if (reader.malformed()) return std::nullopt;
  return plain.Take();
}

}  // namespace

bool DecodeConfigMessage(base::ByteView encoded, google::protobuf::Message& message, UnknownFields unknown) {
  const auto plain = PlainEncoding(encoded, *message.GetDescriptor(), unknown, 0);
  return plain && message.ParseFromString(*plain);
}

}  // namespace grapevine::msp
