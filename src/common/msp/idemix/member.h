// What stands behind an Idemix MSP and its identities (docs/protocol/idemix.md). All of it is immutable, so any thread
// may use it.
//
// An Identity answers as a request needs it: it refuses what is borrowed or undecided. Only the validation of blocks
// must be as lax as Fabric, and reads the verdicts here.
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
#include "msp/idemix/verifier.h"
#include "msp/identity.h"
#include "msp/msp_manager.h"

namespace grapevine::msp::idemix {

struct Organization {
  // If the key has failed its check, it is probably of a newer scheme, and all verdicts are undecided.
  base::Result<Issuer> issuer;
};

struct Member {
  // The message is the concatenation of both parts.
  Verdict CheckSignature(std::array<base::ByteView, 2> message, base::ByteView signature) const;

  std::shared_ptr<const Organization> organization;
  pairing::G1 pseudonym{};
  std::int32_t role = 0;  // common.MSPRole.MSPRoleType, as claimed
  const char* role_name = "";
  // This is the SHA-256 of the serialised identity as Fabric writes it again. It is unknown without an issuer.
  std::optional<crypto::Digest> digest{};
  Verdict proof{};
};

// Decodes a SerializedIdemixIdentity and verifies its proof. It fails, with kInvalid, only if it does not decode.
base::Result<IdentityPtr> DeserializeMember(const std::string& msp_id, std::shared_ptr<const Organization> organization,
                                            base::ByteView id_bytes);

// Returns an identity that is valid unless Fabric certainly refuses its proof. Others are returned as they are.
IdentityPtr AsInBlock(IdentityPtr identity);

// Returns whether a msp.SerializedIdentity names one of the manager's Idemix MSPs.
bool IsOfIdemixMsp(const MspManager& manager, base::ByteView serialized);
// Fails with kDenied in that case, before any proof is verified. Peers and orderers are never anonymous.
base::Result<void> RefuseAnonymous(const MspManager& manager, base::ByteView serialized);

}  // namespace grapevine::msp::idemix
