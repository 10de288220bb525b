// A token's device that a test can make fail or hang.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "crypto/der.h"
#include "runtime/token/token_device.h"
#include "testnet/ec_key.h"

namespace grapevine::test {

// The device has one P-256 key. Any thread may use it.
class PlayedDevice : public std::enable_shared_from_this<PlayedDevice> {
 public:
  explicit PlayedDevice(const testnet::EcKey& key) : key_(crypto::PrivateKey::FromPem(key.PrivatePem()).value()) {}

  // The result keeps the device alive for threads that a token leaves behind.
  std::unique_ptr<runtime::TokenDevice> Plug() { return std::make_unique<Plugged>(shared_from_this()); }

  void SetHanging(bool hangs) {
    const std::scoped_lock lock(mutex_);
    hangs_ = hangs;
    changed_.notify_all();
  }
  void SetError(std::optional<base::Error> error) {
    const std::scoped_lock lock(mutex_);
    error_ = std::move(error);
  }
  // Counts the signatures that were asked for.
  std::size_t calls() {
    const std::scoped_lock lock(mutex_);
    return calls_;
  }
  void AwaitCalls(std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return calls_ >= count; });
  }
  // Ends the error, and waits until the device has made a signature again.
  void RecoverAndAwaitSignature() {
    std::unique_lock lock(mutex_);
    error_.reset();
    changed_.wait(lock, [this, before = signatures_] { return signatures_ > before; });
  }
  // Waits until every result of Plug has been destroyed.
  void AwaitUnplugged() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return plugs_ == 0; });
  }

  // Connect calls this function, if there is one, on the token's thread.
  std::function<void()> on_connect;

 private:
  struct Plugged final : runtime::TokenDevice {
    explicit Plugged(std::shared_ptr<PlayedDevice> played) : device(std::move(played)) { device->CountPlugs(1); }
    ~Plugged() override { device->CountPlugs(-1); }
    base::Result<void> Connect() override {
      if (device->on_connect) device->on_connect();
      return {};
    }
    base::Result<std::string> Sign(const crypto::PublicKey&, base::ByteView digest) override {
      return device->Sign(digest);
    }
    std::shared_ptr<PlayedDevice> device;
  };

  void CountPlugs(int change) {
    const std::scoped_lock lock(mutex_);
    plugs_ += change;
    changed_.notify_all();
  }

  base::Result<std::string> Sign(base::ByteView digest) {
    std::unique_lock lock(mutex_);
    ++calls_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return !hangs_; });
    if (error_) return std::unexpected(*error_);
    ++signatures_;
    changed_.notify_all();
    const auto [r, s] =
        crypto::ParseEcdsaSignature(key_.SignDigest(digest).value(), crypto::TrailingBytes::kRefused).value();
    return std::string(32 - r.size(), '\0') + r + std::string(32 - s.size(), '\0') + s;
  }

  const crypto::PrivateKey key_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool hangs_ = false;
  int plugs_ = 0;
  std::optional<base::Error> error_;
  std::size_t calls_ = 0;
  std::size_t signatures_ = 0;
};

}  // namespace grapevine::test
