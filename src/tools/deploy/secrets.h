// Recognises secrets in the content of files, so that they stay out of a chaincode's package. Pure functions.
#pragma once

#include <string_view>

namespace grapevine::tools {

// Tells whether settings of npm or Yarn have a token or a password. A value that only names a variable is neither.
bool HasRegistryLogin(std::string_view settings);

// Tells whether a file that begins with `content` is a private key in DER, or a store in PKCS #12, JKS or JCEKS that
// has one. Encrypted keys count too.
bool HasBinaryPrivateKey(std::string_view content);

}  // namespace grapevine::tools
