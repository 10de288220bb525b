// What an Idemix identity says about itself (docs/protocol/idemix.md#the-identity). Nothing here is verified, so it is
// cheap. Pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::msp::idemix {

struct Claims {
  // Decodes a SerializedIdemixIdentity, of any curve. kInvalid with the reason.
  static base::Result<Claims> Read(base::ByteView id_bytes);

  // Returns "member", "admin", "client" or "peer".
  const char* role_name() const;
  // Returns the identity as Fabric writes it again.
  std::string EncodeAgain() const;

  // These are the coordinates of the pseudonym, which have equal lengths.
  std::string x;
  std::string y;
  std::string unit;       // the name of the OU
  std::int32_t role = 0;  // common.MSPRole.MSPRoleType
  std::string proof;
  // These are the messages OrganizationUnit and MSPRole, encoded again.
  std::string encoded_unit;
  std::string encoded_role;
};

// Returns false if `serialized`, a msp.SerializedIdentity, cannot be of any Idemix MSP. It copies nothing, and is quick
// enough for an executor.
bool MayBeAnonymous(base::ByteView serialized);

}  // namespace grapevine::msp::idemix
