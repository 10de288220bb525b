// Finds keys in a PKCS #11 token by their public halves, and logs in again after a failure.
#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/der.h"
#include "runtime/token/pkcs11_login.h"
#include "runtime/token/token_device.h"

namespace grapevine::runtime {
namespace {

using base::ErrorCode;
using base::Result;

// The uncompressed point ends the SubjectPublicKeyInfo, and the SKI is its hash.
base::ByteView PointOf(const crypto::PublicKey& key) {
  base::ByteView point = key.spki_der();
  while (!point.empty() && crypto::Sha256(point) != key.ski()) point.remove_prefix(1);
  return point;
}

// A login, and the objects that were found through it: handles mean nothing to another login.
class TokenKeys {
 public:
  TokenKeys(std::shared_ptr<Pkcs11Login> login, const config::Pkcs11Keys& settings)
      : login_(std::move(login)), settings_(settings) {}

  Result<std::string> Sign(const crypto::PublicKey& key, base::ByteView digest) {
    std::unique_lock lock(mutex_);
    const auto known = objects_.find(key.spki_der());
    const std::optional<Object> cached = known != objects_.end() ? std::optional(known->second) : std::nullopt;
    lock.unlock();
    const Result<Object> object = cached ? *cached : Find(key);
    if (!object) return std::unexpected(object.error());
    if (!cached) {
      lock.lock();
      objects_.insert_or_assign(key.spki_der(), *object);
      lock.unlock();
    }
    return login_->Sign(*object, digest);
  }

 private:
  using Object = Pkcs11Login::Object;

  // Fabric's rule comes first. Keys that other tools made are found by the public key beside them.
  Result<Object> Find(const crypto::PublicKey& key) {
    const std::string ski = key.ski().ToHex();
    std::vector<std::string> ids = {key.ski().ToString()};
    std::string looked_for = "that SKI";
    if (const auto mapped = settings_.key_ids.find(ski); mapped != settings_.key_ids.end()) {
      ids.insert(ids.begin(), mapped->second);
      looked_for += " or the ID in peer.BCCSP.PKCS11.KeyIds";
    } else if (!settings_.alt_id.empty()) {
      ids.insert(ids.begin(), settings_.alt_id);
      looked_for += " or peer.BCCSP.PKCS11.AltID";
    }
    std::string obstacle;
    auto found = FindAmong(ids, key, obstacle);
    if (found && !*found)
      found = FindAmong(login_->FindIdsOfPoint(PointOf(key)).value_or(decltype(ids)()), key, obstacle);
    if (!found) return std::unexpected(found.error());
    if (*found) return **found;
    return base::Fail(ErrorCode::kNotFound, "token '{}' has no private key for the certificate with the SKI {}: {}",
                      settings_.label, ski,
                      obstacle.empty() ? "no key has " + looked_for + " as its CKA_ID" : obstacle);
  }

  // Only a signature shows whether a private key belongs to a certificate. `obstacle` gets what was wrong with one.
  Result<std::optional<Object>> FindAmong(const std::vector<std::string>& ids, const crypto::PublicKey& key,
                                          std::string& obstacle) {
    const crypto::Digest digest = crypto::Sha256("Grapevine looks for the key of a certificate");
    for (const std::string& id : ids) {
      GRAPEVINE_ASSIGN(const auto& objects, login_->FindPrivateKeys(id));
      for (const Object object : objects) {
        const auto halves = login_->Sign(object, digest.view());
        if (!halves && halves.error().code != ErrorCode::kNotFound) return std::unexpected(halves.error());
        const auto der = halves ? crypto::EncodeLowS(*halves, key.algorithm()) : halves;
        if (der && key.VerifyDigest(*der, digest)) return object;
        obstacle = halves ? "the key with its CKA_ID belongs to another certificate"
                          : "the key with its CKA_ID does not sign: " + halves.error().message;
      }
    }
    return std::nullopt;
  }

  const std::shared_ptr<Pkcs11Login> login_;
  const config::Pkcs11Keys& settings_;
  std::mutex mutex_;
  std::map<std::string, Object> objects_;  // by public key
};

class Pkcs11Device final : public TokenDevice {
 public:
  Pkcs11Device(config::Pkcs11Keys settings, std::string refusal_file)
      : settings_(std::move(settings)), guard_(std::move(refusal_file), settings_.pin) {}

  Result<void> Connect() override {
    const auto keys = Current();
    return keys ? Result<void>() : std::unexpected(keys.error());
  }

  // Tokens end sessions of their own accord, so the first failure is only a reason to log in again.
  Result<std::string> Sign(const crypto::PublicKey& key, base::ByteView digest) override {
    for (bool is_last = false;; is_last = true) {
      GRAPEVINE_ASSIGN(const auto& keys, Current());
      auto signature = keys->Sign(key, digest);
      if (signature || (is_last && signature.error().code == ErrorCode::kNotFound)) return signature;
      Drop(keys);
      if (is_last) return signature;
    }
  }

 private:
  Result<std::shared_ptr<TokenKeys>> Current() {
    const std::scoped_lock lock(mutex_);
    if (current_ != nullptr) return current_;
    GRAPEVINE_ASSIGN(auto&& login, Pkcs11Login::Open(settings_, guard_));
    current_ = std::make_shared<TokenKeys>(std::move(login), settings_);
    return current_;
  }

  void Drop(const std::shared_ptr<TokenKeys>& failed) {
    const std::scoped_lock lock(mutex_);
    if (current_ == failed) current_.reset();
  }

  const config::Pkcs11Keys settings_;
  std::mutex mutex_;  // guards the members below, so that one login is tried at a time
  PinGuard guard_;
  std::shared_ptr<TokenKeys> current_;
};

}  // namespace

std::unique_ptr<TokenDevice> MakePkcs11Device(config::Pkcs11Keys settings, std::string refusal_file) {
  return std::make_unique<Pkcs11Device>(std::move(settings), std::move(refusal_file));
}

}  // namespace grapevine::runtime
