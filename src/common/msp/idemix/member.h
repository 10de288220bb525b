// What stands behind an Idemix MSP and its identities (docs/protocol/idemix.md). Any thread may use all of it.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "msp/idemix/issuer.h"
#include "msp/idemix/revocation.h"
#include "msp/identity.h"
#include "msp/msp_manager.h"

namespace grapevine::msp::idemix {

struct Organization {
  // If a key has failed its check, it is probably of another curve or scheme. No member is valid then, although Fabric
  // may accept it (docs/protocol/idemix.md#undecided-verdicts).
  base::Result<Issuer> issuer;
  // This is null if the definition is one that only releases without revocation load.
  std::unique_ptr<const Revocation> revocation{};
  crypto::Digest digest{};  // It covers the whole definition.
};

struct Member {
  // The message is the concatenation of both parts.
  base::Result<void> CheckSignature(std::array<base::ByteView, 2> message, base::ByteView signature) const;

  std::shared_ptr<const Organization> organization;
  pairing::G1 pseudonym{};
  std::int32_t role = 0;  // common.MSPRole.MSPRoleType, as claimed
  const char* role_name = "";
  // This is the SHA-256 of the serialised identity as Fabric writes it again. It is unknown without an issuer.
  std::optional<crypto::Digest> digest{};
};

// Decodes a SerializedIdemixIdentity and verifies its proof. It fails, with kInvalid, only if it does not decode.
base::Result<IdentityPtr> DeserializeMember(const std::string& msp_id, std::shared_ptr<const Organization> organization,
                                            base::ByteView id_bytes);

// Returns whether a msp.SerializedIdentity names one of the manager's Idemix MSPs.
bool IsOfIdemixMsp(const MspManager& manager, base::ByteView serialized);
// Fails with kDenied in that case, before any proof is verified. Peers and orderers are never anonymous.
base::Result<void> RefuseAnonymous(const MspManager& manager, base::ByteView serialized);

}  // namespace grapevine::msp::idemix
