#include "msp/idemix/messages.h"

#include <span>

#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::msp::idemix {
namespace {

// A message's shape has one of these for each field, from number 1 on.
struct FieldShape {
  enum class Kind : std::uint8_t { kBytes, kText, kNumber, kLongNumber, kMessage };

  Kind kind = Kind::kBytes;
  bool is_repeated = false;
  std::span<const FieldShape> fields{};  // for kMessage

  bool is_number() const { return kind == Kind::kNumber || kind == Kind::kLongNumber; }
};
using Shape = std::span<const FieldShape>;

constexpr FieldShape kBytesField;
constexpr FieldShape kTextField{.kind = FieldShape::Kind::kText};
constexpr FieldShape kNumberField{.kind = FieldShape::Kind::kNumber};
constexpr FieldShape kLongNumberField{.kind = FieldShape::Kind::kLongNumber};
constexpr FieldShape Nested(Shape fields) { return {.kind = FieldShape::Kind::kMessage, .fields = fields}; }
constexpr FieldShape Repeated(FieldShape element) { return {element.kind, true, element.fields}; }

constexpr FieldShape kG1Shape[] = {kBytesField, kBytesField};
constexpr FieldShape kG2Shape[] = {kBytesField, kBytesField, kBytesField, kBytesField};
constexpr FieldShape kG1Field = Nested(kG1Shape);
constexpr FieldShape kG2Field = Nested(kG2Shape);
constexpr FieldShape kNonRevocationShape[] = {kNumberField, kBytesField};
constexpr FieldShape kAuditShape[] = {kG1Field, kBytesField};

constexpr FieldShape kIssuerKeyShape[] = {
    Repeated(kTextField),  // 1 attribute_names
    kG1Field,              // 2 h_sk
    kG1Field,              // 3 h_rand
    Repeated(kG1Field),    // 4 h_attrs
    kG2Field,              // 5 w
    kG1Field,              // 6 bar_g1
    kG1Field,              // 7 bar_g2
    kBytesField,           // 8 proof_c
    kBytesField,           // 9 proof_s
    kBytesField,           // 10 hash
};
constexpr FieldShape kProofShape[] = {
    kG1Field,                     // 1 a_prime
    kG1Field,                     // 2 a_bar
    kG1Field,                     // 3 b_prime
    kBytesField,                  // 4 proof_c
    kBytesField,                  // 5 proof_s_sk
    kBytesField,                  // 6 proof_s_e
    kBytesField,                  // 7 proof_s_r2
    kBytesField,                  // 8 proof_s_r3
    kBytesField,                  // 9 proof_s_s_prime
    Repeated(kBytesField),        // 10 proof_s_attrs
    kBytesField,                  // 11 nonce
    kG1Field,                     // 12 nym
    kBytesField,                  // 13 proof_s_r_nym
    kG2Field,                     // 14 revocation_epoch_pk
    kBytesField,                  // 15 revocation_pk_sig
    kLongNumberField,             // 16 epoch
    Nested(kNonRevocationShape),  // 17 non_revocation_proof
    Nested(kAuditShape),          // 18 eid_nym
    Nested(kAuditShape),          // 19 rh_nym
};
constexpr FieldShape kIdentityShape[] = {kBytesField, kBytesField, kBytesField, kBytesField, kBytesField, kTextField};
constexpr FieldShape kUnitShape[] = {kTextField, kTextField, kBytesField};
constexpr FieldShape kRoleShape[] = {kTextField, kNumberField};
constexpr FieldShape kSignatureShape[] = {kBytesField, kBytesField, kBytesField, kBytesField};

// The order is that of MessageType.
constexpr std::pair<const char*, Shape> kMessageTypes[] = {
    {"IssuerPublicKey", kIssuerKeyShape}, {"SerializedIdemixIdentity", kIdentityShape},
    {"OrganizationUnit", kUnitShape},     {"MSPRole", kRoleShape},
    {"Signature", kProofShape},           {"NymSignature", kSignatureShape},
};

bool HasWholeFields(base::ByteView message) {
  wire::FieldReader reader(message);
  while (reader.Next()) {
  }
  return !reader.malformed();
}

// Go keeps an unknown field's content as it came, behind the shortest form of its tag.
void AppendUnknown(const wire::Field& field, std::string& unknown) {
  std::uint64_t tag = std::uint64_t{field.number} << 3 | static_cast<std::uint64_t>(field.type);
  for (; tag >= 0x80; tag >>= 7) unknown += static_cast<char>(tag | 0x80);
  unknown += static_cast<char>(tag);
  unknown += field.raw.substr(field.tag_size);
}

std::optional<std::string> EncodeAgain(Shape shape, base::ByteView encoded);

// Collects the occurrences of one known field.
class CollectedField {
 public:
  // Returns false if the occurrence is malformed.
  bool Add(const FieldShape& shape, const wire::Field& field) {
    if (shape.kind == FieldShape::Kind::kText && !wire::IsUtf8(field.bytes)) return false;
    const bool is_message = shape.kind == FieldShape::Kind::kMessage;
    if (shape.is_repeated) {
      const auto element = is_message ? EncodeAgain(shape.fields, field.bytes) : std::string(field.bytes);
      if (element) written_.Element(field.number, *element);
      return element.has_value();
    }
    if (is_message) {  // The occurrences of a message merge, as if they were one.
      if (!merged_) merged_.emplace();
      merged_->append(field.bytes);
      return HasWholeFields(field.bytes);
    }
    written_.Clear();  // The last occurrence wins.
    const auto cut = static_cast<std::uint64_t>(static_cast<std::int32_t>(field.integer));
    written_.Integer(field.number, shape.kind == FieldShape::Kind::kLongNumber ? field.integer : cut);
    written_.Bytes(field.number, field.bytes);
    return true;
  }

  // Returns the field's encoding, or nothing if its merged message is malformed.
  std::optional<std::string> Take(const FieldShape& shape, std::uint32_t number) {
    if (merged_) {
      const auto message = EncodeAgain(shape.fields, *merged_);
      if (!message) return std::nullopt;
      written_.Element(number, *message);
    }
    return written_.Take();
  }

 private:
  wire::FieldWriter written_;
  std::optional<std::string> merged_;
};

// The recursion follows the shapes, which nest three deep.
std::optional<std::string> EncodeAgain(Shape shape, base::ByteView encoded) {
  std::vector<CollectedField> known(shape.size());
  std::string unknown;
  wire::FieldReader reader(encoded);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    const std::size_t index = field.number - 1;
    const bool is_known = index < shape.size() &&
                          field.type == (shape[index].is_number() ? wire::WireType::kVarint : wire::WireType::kBytes);
    if (!is_known) {
      AppendUnknown(field, unknown);
    } else if (!known[index].Add(shape[index], field)) {
      return std::nullopt;
    }
  }
  if (reader.malformed()) return std::nullopt;
  std::string again;
  for (std::uint32_t i = 0; i < shape.size(); ++i) {
    const auto field = known[i].Take(shape[i], i + 1);
    if (!field) return std::nullopt;
    again += *field;
  }
  return again + unknown;
}

}  // namespace

base::Result<DecodedMessage> DecodedMessage::Decode(MessageType type, base::ByteView encoded) {
  const auto& [name, shape] = kMessageTypes[static_cast<std::size_t>(type)];
  auto again = EncodeAgain(shape, encoded);
  if (!again) return base::Fail(base::ErrorCode::kInvalid, "it does not decode as Idemix's {}", name);
  return DecodedMessage(std::move(*again));
}

DecodedMessage DecodedMessage::Without(std::uint32_t field) const {
  std::string others;
  for (wire::FieldReader reader(encoded_); reader.Next();) {
    if (!reader.field().IsBytes(field)) others += reader.field().raw;
  }
  return DecodedMessage(std::move(others));
}

base::ByteView DecodedMessage::Bytes(std::uint32_t field) const {
  const auto found = Elements(field, 1);
  return found.empty() ? base::ByteView() : found.front();
}

std::int64_t DecodedMessage::Number(std::uint32_t field) const {
  for (wire::FieldReader reader(encoded_); reader.Next();) {
    if (reader.field().IsVarint(field)) return static_cast<std::int64_t>(reader.field().integer);
  }
  return 0;
}

std::optional<DecodedMessage> DecodedMessage::Message(std::uint32_t field) const {
  auto found = Messages(field, 1);
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

std::vector<base::ByteView> DecodedMessage::Elements(std::uint32_t field, std::size_t limit) const {
  std::vector<base::ByteView> elements;
  for (wire::FieldReader reader(encoded_); elements.size() < limit && reader.Next();) {
    if (reader.field().IsBytes(field)) elements.push_back(reader.field().bytes);
  }
  return elements;
}

std::vector<DecodedMessage> DecodedMessage::Messages(std::uint32_t field, std::size_t limit) const {
  std::vector<DecodedMessage> messages;
  for (const base::ByteView element : Elements(field, limit)) messages.push_back(DecodedMessage(std::string(element)));
  return messages;
}

}  // namespace grapevine::msp::idemix
