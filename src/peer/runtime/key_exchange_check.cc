#include "runtime/key_exchange_check.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include "crypto/openssl_pointer.h"

namespace grapevine::runtime {

config::ConfigFindings CheckKeyExchange(const config::Configuration& configuration) {
  // An earlier OpenSSL may have the algorithm from another provider, but does not offer it by default.
  constexpr unsigned long kFirstOffering = 0x30500000;
  if (!configuration.tls.enabled) return {};
  const crypto::OpenSslPointer<EVP_KEYMGMT, EVP_KEYMGMT_free> hybrid(
      EVP_KEYMGMT_fetch(nullptr, "X25519MLKEM768", nullptr));
  ERR_clear_error();
  if (hybrid != nullptr && OpenSSL_version_num() >= kFirstOffering) return {};
  return {{config::Severity::kNote, "peer.tls.enabled", "true",
           fmt::format("OpenSSL {} does not offer X25519MLKEM768, the post-quantum key exchange of Fabric's peer",
                       OpenSSL_version(OPENSSL_VERSION_STRING)),
           "if you need it, build Grapevine with OpenSSL 3.5 or later (docs/operate/security.md)"}};
}

}  // namespace grapevine::runtime
