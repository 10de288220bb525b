#include "crypto/hash.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

#include <new>
#include <utility>

#include "crypto/openssl_check.h"

namespace grapevine::crypto {

namespace {

// Looked up once: OpenSSL's own look-up, at every start of a digest, costs more than hashing a short message.
const EVP_MD* Algorithm(HashAlgorithm algorithm) {
  static const EVP_MD* const kSha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  static const EVP_MD* const kSha3_256 = EVP_MD_fetch(nullptr, "SHA3-256", nullptr);
  return algorithm == HashAlgorithm::kSha256 ? kSha256 : kSha3_256;
}

// OpenSSL 3 prefers EVP, which allocates a context for each message.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
Digest Sha256WithoutAllocating(std::initializer_list<base::ByteView> parts) {
  SHA256_CTX context;
  Required(SHA256_Init(&context));
  for (const base::ByteView part : parts) Required(SHA256_Update(&context, part.data(), part.size()));
  Digest digest;
  Required(SHA256_Final(digest.data(), &context));
  return digest;
}
#pragma GCC diagnostic pop

}  // namespace

struct Hasher::Context {
  explicit Context(HashAlgorithm hash_algorithm) : algorithm(Algorithm(hash_algorithm)), state(EVP_MD_CTX_new()) {
    if (state == nullptr) throw std::bad_alloc();
  }
  ~Context() { EVP_MD_CTX_free(state); }
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  void Begin() {
    if (!std::exchange(begun, true)) Required(EVP_DigestInit_ex(state, algorithm, nullptr));
  }

  const EVP_MD* algorithm;
  EVP_MD_CTX* state;
  bool begun = false;
};

Hasher::Hasher(HashAlgorithm algorithm) : context_(std::make_unique<Context>(algorithm)) {}
Hasher::~Hasher() = default;
Hasher::Hasher(Hasher&&) noexcept = default;
Hasher& Hasher::operator=(Hasher&&) noexcept = default;

void Hasher::Update(base::ByteView content) {
  context_->Begin();
  Required(EVP_DigestUpdate(context_->state, content.data(), content.size()));
}

void Hasher::CopyFrom(const Hasher& other) {
  context_->algorithm = other.context_->algorithm;
  context_->begun = other.context_->begun;
  if (context_->begun && EVP_MD_CTX_copy_ex(context_->state, other.context_->state) != 1) throw std::bad_alloc();
}

Digest Hasher::Finish() {
  context_->Begin();
  Digest digest;
  Required(EVP_DigestFinal_ex(context_->state, digest.data(), nullptr));
  context_->begun = false;
  return digest;
}

Digest Hash(HashAlgorithm algorithm, std::initializer_list<base::ByteView> parts) {
  if (algorithm == HashAlgorithm::kSha256) return Sha256WithoutAllocating(parts);
  Hasher hasher(algorithm);
  for (const base::ByteView part : parts) hasher.Update(part);
  return hasher.Finish();
}

}  // namespace grapevine::crypto
