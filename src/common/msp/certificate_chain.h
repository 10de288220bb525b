// Chains from a certificate to configured roots, all of them (docs/protocol/identities.md#certificate-chain).
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "msp/certificate.h"

namespace grapevine::msp {

// A chain from the certificate in question up to a root. A root itself has a chain of one.
using CertificateChain = std::vector<CertificatePtr>;

struct FoundChain {
  CertificateChain certificates;
  // Each of these certificates has a signature that OpenSSL cannot verify, and was taken for good.
  std::vector<const Certificate*> unverified{};
};

// Maps the DER of a certificate to the SubjectPublicKeyInfo of the key that is known to have signed it.
using KnownSigners = std::map<std::string, std::string>;

struct ChainOptions {
  bool ignores_time = false;  // Otherwise the time is one second after the certificate's own NotBefore.
  const KnownSigners* known_signers = nullptr;  // They are asked only about what OpenSSL cannot verify.
};

// Returns the chains that `certificate` may have, by the rules of its release. The likeliest comes first. Fabric
// demands exactly one, so there are several only if OpenSSL cannot tell which are real; otherwise none and several are
// both kInvalid. Chains are distinguished by their certificates, so that two certificates for one authority make two
// chains. A configured intermediate is no anchor. Not checked here: that the certificate is no CA, and who may issue
// identities.
base::Result<std::vector<FoundChain>> FindChains(const CertificatePtr& certificate,
                                                 std::span<const CertificatePtr> roots,
                                                 std::span<const CertificatePtr> intermediates,
                                                 const ChainOptions& options = {});

// Returns the only chain, as FindChains finds it. The error is kUnavailable if that depends on a signature that OpenSSL
// cannot verify.
base::Result<CertificateChain> FindUniqueChain(const CertificatePtr& certificate, std::span<const CertificatePtr> roots,
                                               std::span<const CertificatePtr> intermediates);

// Returns the error, of the kind kUnavailable, of one of the chain's unverified signatures.
base::Result<void> CheckVerified(const FoundChain& chain);

}  // namespace grapevine::msp
