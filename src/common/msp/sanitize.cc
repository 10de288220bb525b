#include "msp/sanitize.h"

#include "crypto/der.h"
#include "msp/certificate_fields.h"

namespace grapevine::msp {
namespace {

// Fabric reads a certificate with Go's general reader before it replaces the signature. That one looks at parts that
// the first one has ignored, and drops the surplus of the outer algorithm, which then differs from the inner one.
bool SurvivesReencoding(const Certificate& certificate) {
  DerStatus status{.dialect = DerDialect::kGeneral};
  DerReader rest(FieldsOf(certificate).behind_key, status);
  for (const unsigned char tag : {PrimitiveTag(1), PrimitiveTag(2)}) {
    if (rest.Has(tag)) rest.Bits(tag);
  }
  if (rest.SkipExplicitTag(3, kDerSequence)) {
    for (DerReader extensions = rest.Enter(); extensions.More();) extensions.NextExtension();
  }
  return !rest.Over(certificate.signature_algorithm()).Algorithm().has_surplus && status.good;
}

}  // namespace

base::Result<CertificatePtr> Sanitize(const CertificatePtr& certificate, const Certificate& issuer) {
  const crypto::KeyAlgorithm curve = issuer.public_key().algorithm();
  if (!certificate->signed_with_ecdsa() || !crypto::IsEcdsa(curve)) return certificate;
  GRAPEVINE_ASSIGN(auto&& signature,
                   crypto::ParseEcdsaSignature(SignatureOf(*certificate), crypto::TrailingBytes::kRefused));
  if (crypto::IsLowS(signature.s, curve)) return certificate;
  auto low = crypto::LowerS(signature.s, curve);
  if (!low) {
    return base::Fail(base::ErrorCode::kInvalid, "the signature of '{}' is out of range", certificate->subject_text());
  }
  if (!SurvivesReencoding(*certificate)) {
    return base::Fail(base::ErrorCode::kInvalid, "'{}' has surplus bytes, with which Fabric cannot sanitise it",
                      certificate->subject_text());
  }
  signature.s = std::move(*low);
  return Certificate::FromDer(
      AssembleSigned(certificate->tbs(), certificate->signature_algorithm(), crypto::EncodeEcdsaSignature(signature)),
      certificate->release());
}

std::string AssembleSigned(base::ByteView tbs, base::ByteView algorithm, base::ByteView signature) {
  std::string bits(1, '\0');  // no unused bits
  bits.append(signature);
  std::string content(tbs);
  content.append(algorithm).append(EncodeDer(kDerBitString, bits));
  return EncodeDer(kDerSequence, content);
}

}  // namespace grapevine::msp
