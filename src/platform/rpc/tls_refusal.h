// Says what a failed check of a certificate has compared with what.
#pragma once

#include <openssl/x509.h>

#include <string>

#include "rpc/tls.h"

namespace grapevine::rpc {

// Describes the error at which `verification` stands, for a certificate in this role. The text is printable ASCII, and
// its length is bounded, whatever the certificate has.
std::string DescribeRefusal(X509_STORE_CTX* verification, TlsRole role);

// Returns a subject or an issuer as "/O=example/CN=ca", in printable ASCII.
std::string SubjectText(const X509_NAME* name);

}  // namespace grapevine::rpc
