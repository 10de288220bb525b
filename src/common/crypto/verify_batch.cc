#include "crypto/verify_batch.h"

#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crypto/der.h"
#include "crypto/own_endorsements.h"
#include "crypto/p256_ecdsa.h"
#include "crypto/precomputed_key.h"

namespace grapevine::crypto {

namespace {

bool ChoosesLanes() {
  if (!p256::HasLanes()) return false;
  const char* const setting = std::getenv("GRAPEVINE_IFMA");
  if (setting != nullptr && *setting != '\0') return std::string_view(setting) != "0";
#ifdef __OPTIMIZE__
  return true;
#else
  return false;
#endif
}

// Hashes messages of two parts, and remembers its state behind the last first part.
class TwoPartHasher {
 public:
  Digest DigestOf(const SignatureCheck& check) {
    const auto [first, second] = check.message;
    if (!begun_ || hash_ != check.hash || !IsLast(first)) {
      hash_ = check.hash;
      last_ = first;
      begun_ = TakeOwnResponse(hash_, first);
      if (!begun_) begun_.emplace(hash_).Update(first);
    }
    Hasher whole;
    whole.CopyFrom(*begun_);
    whole.Update(second);
    return whole.Finish();
  }

 private:
  bool IsLast(base::ByteView first) const {
    return (first.data() == last_.data() && first.size() == last_.size()) || first == last_;
  }

  HashAlgorithm hash_ = HashAlgorithm::kSha256;
  base::ByteView last_;
  std::optional<Hasher> begun_;
};

void VerifyAlone(DigestCheck& check) {
  check.valid = check.key->VerifyDigest(check.signature, check.digest).has_value();
}

}  // namespace

bool VerifiesInLanes() {
  static const bool kChosen = ChoosesLanes();
  return kChosen;
}

std::size_t SignaturesAtOnce() { return VerifiesInLanes() ? p256::kLanes : 1; }

void VerifyBatch(std::span<SignatureCheck> checks) {
  TwoPartHasher hasher;
  std::vector<DigestCheck> hashed;
  hashed.reserve(checks.size());
  for (SignatureCheck& check : checks) {
    if (IsEcdsa(check.key->algorithm())) {
      // Only endorsements have a second part.
      const bool has_parts = !check.message[1].empty();
      const DigestCheck one{check.key, check.signature,
                            has_parts ? hasher.DigestOf(check) : Hash(check.hash, {check.message[0]})};
      check.valid = has_parts && IsOwnSignature(one);
      if (!check.valid) hashed.push_back(one);
    } else {
      const std::string message = std::string(check.message[0]).append(check.message[1]);
      check.valid = check.key->Verify(check.signature, message, check.hash).has_value();
    }
  }
  VerifyBatch(hashed);
  auto verdict = hashed.begin();
  for (SignatureCheck& check : checks) {
    if (IsEcdsa(check.key->algorithm()) && !check.valid) check.valid = (verdict++)->valid;
  }
}

void VerifyBatch(std::span<DigestCheck> checks) {
  std::vector<p256::Check> in_lanes;
  std::vector<DigestCheck*> origins;
  for (DigestCheck& check : checks) {
    const p256::Point* const point = VerifiesInLanes() ? check.key->p256_point() : nullptr;
    if (point == nullptr) {
      VerifyAlone(check);
      continue;
    }
    check.valid = false;
    const auto parsed = ParseEcdsaSignature(check.signature, TrailingBytes::kTolerated);
    if (!parsed || !IsLowS(parsed->s, KeyAlgorithm::kEcdsaP256)) continue;
    const PrecomputedKey* const precomputed = check.key->precomputed();
    in_lanes.push_back(p256::MakeCheck(*point, precomputed ? precomputed->table() : nullptr, *parsed, check.digest));
    origins.push_back(&check);
  }
  if (in_lanes.empty()) return;
  p256::Verify(in_lanes);
  for (std::size_t i = 0; i < origins.size(); ++i) {
    if (in_lanes[i].valid) {
      origins[i]->valid = *in_lanes[i].valid;
    } else {
      VerifyAlone(*origins[i]);
    }
  }
}

}  // namespace grapevine::crypto
