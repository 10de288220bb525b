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

constexpr std::array kIdemixRoleNames = {"member", "admin", "client", "peer"};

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
  if (x.empty() || x.size() != y.size()) {
    return base::Fail(base::ErrorCode::kInvalid, "the coordinates of its pseudonym have {} and {} bytes", x.size(),
                      y.size());
  }
  const auto unit = DecodedMessage::Decode(MessageType::kUnit, identity.Bytes(IdentityField::kUnit));
  if (!unit) return base::Wrap(unit.error(), "its OU");
  const auto role = DecodedMessage::Decode(MessageType::kRole, identity.Bytes(IdentityField::kRole));
  if (!role) return base::Wrap(role.error(), "its role");
  const std::int64_t role_number = role->Number(2);
  if (role_number < 0 || role_number >= std::ssize(kIdemixRoleNames)) {
    return base::Fail(base::ErrorCode::kInvalid, "its role {} is none of member, admin, client and peer", role_number);
  }
  // Both messages begin with an MSP id, which Fabric compares with nothing.
  return Claims{.x = std::string(x),
                .y = std::string(y),
                .unit = std::string(unit->Bytes(2)),
                .role = static_cast<std::int32_t>(role_number),
                .proof = std::string(identity.Bytes(IdentityField::kProof)),
                .encoded_unit = unit->encoded(),
                .encoded_role = role->encoded()};
}

const char* Claims::role_name() const { return kIdemixRoleNames.at(static_cast<std::size_t>(role)); }

std::string Claims::EncodeAgain() const {
  return wire::FieldWriter()
      .Bytes(IdentityField::kX, x)
      .Bytes(IdentityField::kY, y)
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
