// Private keys in a hardware token (docs/operate/hsm.md). The token's library runs on threads of its own, so that no
// caller waits for ever.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"
#include "config/configuration.h"
#include "crypto/keys.h"
#include "runtime/token/token_device.h"

namespace grapevine::runtime {

struct TokenLimits {
  std::size_t sessions = 8;                           // calls that the device gets at a time
  base::Duration patience = std::chrono::seconds(5);  // a caller waits this long for the device
  base::Duration pause = std::chrono::seconds(1);     // between attempts after a failure
  base::Duration connect_timeout = {};  // Connect and FindKey wait this long, if that is longer than `patience`
};

// Any thread may use the token and its keys. After a failure of the whole token, signatures fail at once with that
// error, while the failed call is repeated in the background until it succeeds. Keys keep their token open.
class Token : public std::enable_shared_from_this<Token> {
 public:
  // Returns the token of peer.BCCSP.PKCS11, which all users of the same settings in this process share. The call does
  // not touch the device.
  static std::shared_ptr<Token> Of(const config::Configuration& configuration);
  // `label` names the token in errors. A shared_ptr must own the token.
  Token(std::unique_ptr<TokenDevice> device, std::string label, TokenLimits limits = {});
  // Waits for calls of the device as long as a caller would, and leaves those that hang behind.
  ~Token();
  Token(const Token&) = delete;
  Token& operator=(const Token&) = delete;

  // Finds the token and logs in. Errors name the cause: kTimeout, kDenied for the PIN, kInvalid, kUnavailable.
  base::Result<void> Connect();
  // Returns the private half of `key`. The device is not asked for a key that is in use. Errors are those of Connect,
  // and kNotFound.
  base::Result<crypto::PrivateKey> FindKey(const crypto::PublicKey& key);
  // While the handle exists, FindKey does not ask the device when this thread calls it. For a key that is not in use it
  // returns the error of the last search, or kUnavailable. The handle must not outlive the token.
  base::Handle ForbidWaiting();
  // Replaces TokenLimits::patience for the calls that begin from now on.
  void SetTimeout(base::Duration timeout);

 private:
  class Calls;
  class Key;

  std::shared_ptr<Calls> calls_;  // shared with the threads
  std::mutex mutex_;              // guards the members below; it is not held while the device is asked
  std::map<std::string, std::weak_ptr<const Key>> keys_;  // by public key
  std::map<std::string, base::Error> failed_searches_;    // by public key
  std::multiset<std::thread::id> never_waiting_;
};

}  // namespace grapevine::runtime
