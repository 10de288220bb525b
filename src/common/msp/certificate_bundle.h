// Reads the several certificates that one entry of an MSP's TLS CAs may hold. The function is pure.
#pragma once

#include <vector>

#include "base/bytes.h"
#include "msp/certificate.h"

namespace grapevine::msp {

// Returns the certificates in the PEM text, all of which Fabric trusts for TLS. Other and broken blocks are skipped.
std::vector<CertificatePtr> ReadBundle(base::ByteView text);

}  // namespace grapevine::msp
