// A membership service provider (MSP): an organisation's certificate authorities, and the rules that say which
// identities are its members and in which role (docs/protocol/identities.md#msp-rules). An MSP of the second kind,
// Idemix, has an issuer's key instead, and anonymous members (docs/protocol/idemix.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/identity.h"

namespace common {
class MSPPrincipal;
}
namespace msp {
class FabricMSPConfig;
}

namespace grapevine::msp {

// Selects the MSP features that a channel's capabilities enable. Each version adds to the previous one.
enum class MspVersion {
  kV1_0,    // roles member and admin, OUs
  kV1_1,    // NodeOUs client and peer
  kV1_3,    // combined and anonymity principals
  kV1_4_3,  // NodeOUs admin and orderer, administrators by OU
  kV3_0,    // Ed25519 keys; RSA keys are no longer valid
};

// Call Create with the MSP's configuration, Deserialize to turn a certificate into an identity, and CheckPrincipal to
// test that identity against a principal of a policy.
//
// An Msp is immutable and held by shared pointers, so any thread may use it. A configuration update creates a new one.
class Msp {
 public:
  struct State;  // It is defined in msp_state.h, for the files that implement this class.

  // Checks the configuration and creates the MSP, with the rules of the newest release of Fabric that loads it. An
  // error is that of the newest release, and names the offending field of FabricMSPConfig.
  static base::Result<std::shared_ptr<const Msp>> Create(const ::msp::FabricMSPConfig& config, MspVersion version);
  // Creates an Idemix MSP from a serialised IdemixMSPConfig. If the issuer's key fails its check, no identity is valid.
  static std::shared_ptr<const Msp> CreateIdemix(std::string id, base::ByteView config, MspVersion version);
  ~Msp();

  const std::string& id() const;
  MspVersion version() const;
  bool is_idemix() const;
  // Returns whether NodeOUs give each valid identity one of the roles client, peer, admin and orderer.
  bool has_node_ous() const;
  // Returns kInvalid with the reason if this is an Idemix MSP whose keys this program cannot use.
  base::Result<void> CheckIssuerKey() const;
  // Returns a hash of the whole definition of an Idemix MSP whose keys are usable, and otherwise nothing.
  base::ByteView issuer_hash() const;
  // Returns a sentence for each part of the definition that an operator must know of: one that this program cannot
  // verify, or one that only older releases of Fabric load. The sentences do not name the MSP.
  const std::vector<std::string>& troubles() const;
  // Returns kInvalid with the reason if the newest releases of Fabric refuse its certificates. A peer accepts such an
  // MSP, but nothing may bring one into a channel.
  base::Result<void> CheckLoadedByNewest() const;

  // Parses the PEM certificate of an identity and validates it. It fails if the certificate is malformed, cannot be
  // used with this MSP, or is signed with ECDSA and has no unique chain to a root. Success does not mean that the
  // identity is valid: it may be revoked, for example. Identity::validation() has that result.
  //
  // An Idemix MSP verifies the identity's proof instead, which takes milliseconds, and fails if it does not decode.
  base::Result<IdentityPtr> Deserialize(base::ByteView id_bytes) const;
  // Returns kDenied with the reason if `identity` does not satisfy `principal`. A principal of another MSP is never
  // satisfied.
  base::Result<void> CheckPrincipal(const Identity& identity, const ::common::MSPPrincipal& principal) const;

  // These return the organisation's TLS certificate authorities. An Idemix MSP has none.
  const std::vector<CertificatePtr>& tls_roots() const;
  const std::vector<CertificatePtr>& tls_intermediates() const;

 private:
  explicit Msp(std::unique_ptr<const State> state);

  std::unique_ptr<const State> state_;
};
using MspPtr = std::shared_ptr<const Msp>;

}  // namespace grapevine::msp
