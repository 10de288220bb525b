// The protobuf messages of Idemix, decoded by Go's rules (docs/protocol/idemix.md#encodings). Fabric hashes and
// compares some of them after encoding them again, with their unknown fields, so no generated class can stand for them.
// Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::msp::idemix {

enum class MessageType : std::uint8_t {
  kIssuerKey,  // IssuerPublicKey
  kIdentity,   // SerializedIdemixIdentity
  kUnit,       // OrganizationUnit
  kRole,       // MSPRole
  kProof,      // Signature
  kSignature,  // NymSignature
};

// A decoded message, which owns its bytes. Absent fields are empty or 0.
class DecodedMessage {
 public:
  // Decodes the message and all that it contains. kInvalid if any of that is malformed.
  static base::Result<DecodedMessage> Decode(MessageType type, base::ByteView encoded);

  // Returns the message as Go writes it again: the known fields by number, and then the unknown ones as they came.
  const std::string& encoded() const { return encoded_; }
  DecodedMessage Without(std::uint32_t field) const;

  base::ByteView Bytes(std::uint32_t field) const;
  std::int64_t Number(std::uint32_t field) const;
  // Returns nothing if the field is absent, which differs from an empty message.
  std::optional<DecodedMessage> Message(std::uint32_t field) const;
  // These return the first `limit` elements of a repeated field.
  std::vector<base::ByteView> Elements(std::uint32_t field, std::size_t limit) const;
  std::vector<DecodedMessage> Messages(std::uint32_t field, std::size_t limit) const;

 private:
  explicit DecodedMessage(std::string encoded) : encoded_(std::move(encoded)) {}

  std::string encoded_;
};

}  // namespace grapevine::msp::idemix
