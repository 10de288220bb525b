// Certificates and revocation lists: every input gets a verdict. The fuzzer cannot sign, so the rules for whole chains
// are called directly, with the certificate as its own authority.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <vector>

#include "msp/certificate_chain.h"
#include "msp/certificate_signature.h"
#include "msp/chain_constraints.h"
#include "msp/general_names.h"
#include "msp/revocation_list.h"
#include "msp/sanitize.h"

namespace {

using namespace grapevine::msp;
using grapevine::base::ByteView;

void Require(bool condition) {
  if (!condition) std::abort();
}

void FuzzCertificate(const CertificatePtr& certificate) {
  const CertificateFields fields = FieldsOf(*certificate);
  Require(fields.tbs == certificate->tbs() && SignatureOf(*certificate).size() == certificate->signature().size());
  Require(certificate->x509() != nullptr);
  (void)certificate->CheckSignatureFrom(*certificate);
  (void)FindUniqueChain(certificate, {&certificate, 1}, {&certificate, 1});
  (void)FindUniqueChain(certificate, {}, {&certificate, 1});
  (void)CheckConstrainedNames(fields.extensions.names, fields.extensions.constraints.value_or(NameConstraints()));
  (void)CheckCertificatePolicies(std::vector(4, &fields));
  if (const auto sanitised = Sanitize(certificate, *certificate)) Require((*sanitised)->tbs() == certificate->tbs());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView input(reinterpret_cast<const char*>(data), size);
  if (const auto certificate = Certificate::FromDer(input)) FuzzCertificate(*certificate);
  (void)RevocationList::Parse(input);
  (void)IdentifySignatureAlgorithm(input);
  (void)HostAndPortOfUri(input, kNewestGo);
  (void)ParseMailbox(input, kNewestGo);
  return 0;
}
