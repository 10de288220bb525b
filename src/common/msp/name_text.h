// Shows an X.509 name in messages. The function is pure.
#pragma once

#include <string>

#include "base/bytes.h"

namespace grapevine::msp {

// Returns printable text such as "/O=org1/CN=peer0", as OpenSSL's X509_NAME_oneline does. A long name loses its last
// attributes. Precondition: `name` is the subject or issuer that ReadCertificateFields has returned.
std::string DistinguishedNameText(base::ByteView name);

}  // namespace grapevine::msp
