#include "msp/certificate_bundle.h"

#include <utility>

#include "msp/pem.h"

namespace grapevine::msp {

std::vector<CertificatePtr> ReadBundle(base::ByteView text) {
  std::vector<CertificatePtr> certificates;
  for (auto block = DecodePem(text); block; block = DecodePem(block->rest)) {
    if (block->type != "CERTIFICATE") continue;
    if (auto certificate = Certificate::FromDer(block->content)) certificates.push_back(std::move(*certificate));
  }
  return certificates;
}

}  // namespace grapevine::msp
