// Precomputes the P-256 key of an authority once it has verified many certificates.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>

#include "crypto/keys.h"
#include "crypto/precomputed_key.h"

namespace grapevine::msp {

// Any thread may use it, and none waits for another.
class IssuerKey {
 public:
  // The process has at most so many precomputed keys of authorities, with up to 256 KiB each.
  static constexpr std::size_t kMaxPrecomputed = 32;

  ~IssuerKey() {
    if (is_ready_) --PrecomputedCount();
  }

  // Counts a use of `key`, which must be the same in each call. Returns its precomputed copy, or null.
  const crypto::PublicKey* Use(const crypto::PublicKey& key) {
    if (is_ready_) return &*precomputed_;
    if (++uses_ != crypto::PrecomputedKey::WorthAfter()) return nullptr;
    if (++PrecomputedCount() > kMaxPrecomputed) {
      --PrecomputedCount();
      uses_ = 0;
      return nullptr;
    }
    precomputed_ = key.Precomputed();
    is_ready_ = true;
    return &*precomputed_;
  }

 private:
  static std::atomic<std::size_t>& PrecomputedCount() {
    static std::atomic<std::size_t> count = 0;
    return count;
  }

  std::atomic<std::size_t> uses_ = 0;
  std::atomic<bool> is_ready_ = false;
  std::optional<crypto::PublicKey> precomputed_;  // One thread writes it, before it sets is_ready_.
};

}  // namespace grapevine::msp
