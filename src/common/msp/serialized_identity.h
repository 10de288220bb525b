// Identities as they travel: bytes that are stored, forwarded and hashed as they came.
// Pure functions.
#pragma once

#include <cstddef>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "wire/pki_id.h"

namespace grapevine::msp {

// Bound on identities of gossip's remote peers; a certificate takes about one KiB. Those in transactions have none:
// every peer must come to the same verdict.
inline constexpr std::size_t kMaxIdentitySize = 64 * 1024;

// A msp.SerializedIdentity, taken apart.
struct SerializedIdentity {
  std::string msp_id;
  std::string id_bytes;  // PEM, or a SerializedIdemixIdentity
};

// kInvalid if empty or undecodable.
base::Result<SerializedIdentity> ParseSerializedIdentity(base::ByteView serialized);
// Parses a remote peer's identity, which is also kInvalid if it is larger than kMaxIdentitySize.
base::Result<SerializedIdentity> ParseRemoteIdentity(base::ByteView serialized);
std::string SerializeIdentity(const std::string& msp_id, const std::string& pem);

// SHA-256 of the decoded MSP id and identity bytes. kInvalid as ParseRemoteIdentity.
base::Result<wire::PkiId> ComputePkiId(base::ByteView serialized);

// Exactly one PEM block of type CERTIFICATE or none, nothing behind it, canonical ECDSA signature. Looks at the
// certificate only, not at the MSP id or the issuer.
base::Result<void> CheckWellFormed(base::ByteView id_bytes);

}  // namespace grapevine::msp
