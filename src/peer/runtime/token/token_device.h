// What a Token needs of the hardware. Tests put a device of their own in its place.
#pragma once

#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "config/configuration.h"
#include "crypto/keys.h"

namespace grapevine::runtime {

// Any thread may call the device, several at once, and a call may block for ever. The error kNotFound concerns one key;
// every other error concerns the whole token. No message has the PIN.
class TokenDevice {
 public:
  virtual ~TokenDevice() = default;
  // Finds the token and logs in, unless that is done already.
  virtual base::Result<void> Connect() = 0;
  // Connects and signs with the private half of `key`, as crypto::ExternalKey::SignDigest does.
  virtual base::Result<std::string> Sign(const crypto::PublicKey& key, base::ByteView digest) = 0;
};

// Returns a device behind a PKCS #11 library, which is loaded by the first call. `refusal_file` remembers a refused PIN
// across restarts, and may be empty.
std::unique_ptr<TokenDevice> MakePkcs11Device(config::Pkcs11Keys settings, std::string refusal_file);

}  // namespace grapevine::runtime
