// Says why a file is not the PEM that is wanted, and what makes it that. Pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace grapevine::msp {

// Describes a text in which DecodePem finds nothing: "it is DER: `openssl x509 -inform der -in FILE` makes PEM of it".
std::string DescribeNonPem(base::ByteView text);

// Describes PEM that DecodePem cannot read because of a byte-order mark or its line ends. The result is empty for any
// other text.
std::string DescribeMisencodedPem(base::ByteView text);

// Whether a block of a type that ends in `type_end` is in the text: "CERTIFICATE", "PRIVATE KEY".
bool HasPem(base::ByteView text, base::ByteView type_end);

// Describes a text that contains no certificate.
std::string DescribeNonCertificate(base::ByteView text);

// A private key that only a pass phrase opens, whatever PEM form it has.
bool IsEncryptedKey(base::ByteView text);

// Describes a text that should be a private key but cannot be read as one.
std::string DescribeNonKey(base::ByteView text);

}  // namespace grapevine::msp
