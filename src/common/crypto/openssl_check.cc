#include "crypto/openssl_check.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <cstdlib>

#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"

namespace grapevine::crypto {

base::Result<void> CheckOpenSsl() {
  const auto lacks = [](const char* what) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "OpenSSL does not provide {} ({}): activate its default provider in openssl.cnf and do not "
                      "demand fips=yes, or set OPENSSL_CONF=/dev/null",
                      what, TakeOpenSslError());
  };
  for (const char* name : {"SHA-256", "SHA-384", "SHA-512", "SHA3-256", "SHA3-384", "SHA-1"}) {
    if (!OpenSslPointer<EVP_MD, EVP_MD_free>(EVP_MD_fetch(nullptr, name, nullptr))) return lacks(name);
  }
  for (const char* name : {"ECDSA", "ED25519"}) {
    if (!OpenSslPointer<EVP_SIGNATURE, EVP_SIGNATURE_free>(EVP_SIGNATURE_fetch(nullptr, name, nullptr)))
      return lacks(name);
  }
  if (unsigned char byte = 0; RAND_bytes(&byte, 1) != 1) return lacks("random numbers");
  return {};
}

void AbortForOpenSsl() {
  const std::string reason = TakeOpenSslError();
  const auto usable = CheckOpenSsl();
  fmt::print(stderr, "Error: a call to OpenSSL has failed: {}\n", usable ? reason : usable.error().message);
  std::abort();
}

}  // namespace grapevine::crypto
