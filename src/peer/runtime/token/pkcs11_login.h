// One login to a PKCS #11 token, with its library and sessions. Internal to the library.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "config/configuration.h"
#include "runtime/token/pin_guard.h"

struct _CK_FUNCTION_LIST;  // NOLINT: p11-kit's name

namespace grapevine::runtime {

// Any thread may use the login, several at once; calls block. After an error the owner drops it and opens another one.
// The library is finalised when its last login goes, since many libraries notice a returning token only then.
class Pkcs11Login {
 public:
  using Object = unsigned long;  // NOLINT: the type of handles in PKCS #11

  // Errors name the configuration key that is concerned. The caller makes one call at a time for each `guard`.
  static base::Result<std::shared_ptr<Pkcs11Login>> Open(const config::Pkcs11Keys& settings, PinGuard& guard);
  ~Pkcs11Login();
  Pkcs11Login(const Pkcs11Login&) = delete;
  Pkcs11Login& operator=(const Pkcs11Login&) = delete;

  // Finds the private EC keys with this CKA_ID.
  base::Result<std::vector<Object>> FindPrivateKeys(base::ByteView id);
  // Returns the CKA_ID of each public key that has this uncompressed point.
  base::Result<std::vector<std::string>> FindIdsOfPoint(base::ByteView point);
  // Returns r and s. kNotFound: the token works, but this key must not or cannot sign.
  base::Result<std::string> Sign(Object key, base::ByteView digest);

 private:
  using Session = unsigned long;  // NOLINT: as Object
  struct Slot;

  explicit Pkcs11Login(std::string label) : label_(std::move(label)) {}
  base::Result<void> Load(const std::string& library);
  base::Result<Slot> FindSlot();
  base::Result<void> LogIn(const Slot& slot, const std::string& pin, PinGuard& guard);
  Object OpenSession(Session& session);
  base::Result<Session> TakeSession();
  template <typename Use>
  auto InSession(Use use) -> decltype(use(Session()));
  base::Result<std::vector<Object>> Find(Session session, Object kind, Object attribute,
                                         std::optional<std::string> value);
  std::optional<std::string> ReadAttribute(Session session, Object object, Object type) const;
  std::unexpected<base::Error> Failure(const char* function, Object status) const;

  const std::string label_;
  _CK_FUNCTION_LIST* module_ = nullptr;
  bool is_initialized_ = false;
  Object slot_ = 0;
  std::atomic<Object> session_flags_ = 0;  // those that the token has accepted; 0 before the first session

  std::mutex mutex_;  // guards the members below
  std::condition_variable session_returned_;
  std::vector<Session> idle_;
  std::size_t busy_ = 0;
};

}  // namespace grapevine::runtime
