#include "msp/idemix/claims.h"

#include <array>

#include "msp/idemix/messages.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::msp::idemix {
namespace {

// These are the fields of SerializedIdemixIdentity.
struct IdentityField {
  static constexpr std::uint32_t kX = 1, kY = 2, kUnit = 3, kRole = 4, kProof = 5;
};

// Returns the last value of a field of bytes, or nothing if the message is malformed.
base::ByteView LastValueOf(base::ByteView message, std::uint32_t field) {
  base::ByteView value;
  wire::FieldReader reader(message);
  while (reader.Next()) {
    if (reader.field().IsBytes(field)) value = reader.field().bytes;
  }
  return reader.malformed() ? base::ByteView() : value;
}

}  // namespace

base::Result<Claims> Claims::Read(base::ByteView id_bytes) {
  GRAPEVINE_ASSIGN(const auto& identity, DecodedMessage::Decode(MessageType::kIdentity, id_bytes));
  const base::ByteView x = identity.Bytes(IdentityField::kX);
  const base::ByteView y = identity.Bytes(IdentityField::kY);
  if (x.empty() || y.empty()) return base::Fail(base::ErrorCode::kInvalid, "its pseudonym lacks a coordinate");
  const auto unit = DecodedMessage::Decode(MessageType::kUnit, identity.Bytes(IdentityField::kUnit));
  if (!unit) return base::Wrap(unit.error(), "its OU");
  const auto role = DecodedMessage::Decode(MessageType::kRole, identity.Bytes(IdentityField::kRole));
  if (!role) return base::Wrap(role.error(), "its role");
  // Both messages begin with an MSP id, which Fabric compares with nothing.
  return Claims{.pseudonym = std::string(x).append(y),
                .unit = std::string(unit->Bytes(2)),
                .role = role->Number(2),
                .proof = std::string(identity.Bytes(IdentityField::kProof)),
                .encoded_unit = unit->encoded(),
                .encoded_role = role->encoded()};
}

const char* Claims::role_name() const {
  constexpr std::array kNames = {"member", "admin", "client", "peer"};
  return role >= 0 && role < std::ssize(kNames) ? kNames[static_cast<std::size_t>(role)] : kNames[0];
}

std::string Claims::EncodeAgain(base::ByteView coordinates) const {
  return wire::FieldWriter()
      .Bytes(IdentityField::kX, coordinates.substr(0, coordinates.size() / 2))
      .Bytes(IdentityField::kY, coordinates.substr(coordinates.size() / 2))
      .Bytes(IdentityField::kUnit, encoded_unit)
      .Bytes(IdentityField::kRole, encoded_role)
      .Bytes(IdentityField::kProof, proof)
      .Take();
}

bool MayBeAnonymous(base::ByteView serialized) {
  constexpr std::uint32_t kIdBytes = 2;
  return !LastValueOf(LastValueOf(serialized, kIdBytes), IdentityField::kX).empty();
}

}  // namespace grapevine::msp::idemix
