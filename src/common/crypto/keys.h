// Public and private keys for ECDSA and Ed25519 signatures, under Fabric's rules. Parse a key once with one of the From
// functions, then call Verify or Sign.
//
// Keys are immutable values, and copies share the parsed key. Any number of threads may use a key at once. Malformed
// input and wrong signatures give kInvalid with the reason.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "crypto/hash.h"

// OpenSSL's types are declared so that X.509 code can pass a certificate that it has already parsed.
typedef struct x509_st X509;
typedef struct X509_pubkey_st X509_PUBKEY;

namespace grapevine::crypto {

class PrecomputedKey;
namespace p256 {
struct Point;
}

// A key of the kind kOther, such as RSA, can be parsed, so that its certificate can be read. It never signs, and
// it verifies only if it is an ML-DSA key.
enum class KeyAlgorithm { kEcdsaP224, kEcdsaP256, kEcdsaP384, kEcdsaP521, kEd25519, kOther };

const char* ToString(KeyAlgorithm algorithm);
inline bool IsEcdsa(KeyAlgorithm algorithm) { return algorithm <= KeyAlgorithm::kEcdsaP521; }

// Says whether bytes may follow the two integers of an ECDSA signature. Fabric ignores such bytes, so a peer that
// refused them would disagree with Fabric about a message and, worse, about a block.
enum class TrailingBytes { kTolerated, kRefused };

class PublicKey {
 public:
  // Parses a SubjectPublicKeyInfo in DER. No bytes may follow it.
  static base::Result<PublicKey> FromSpkiDer(base::ByteView der);
  static base::Result<PublicKey> FromX509(const X509* certificate);

  KeyAlgorithm algorithm() const;
  // Returns the SubjectPublicKeyInfo in DER. Equal keys have equal DER.
  const std::string& spki_der() const;
  const Digest& spki_digest() const;  // Returns the SHA-256 of spki_der().
  // Returns the subject key identifier, which names the key in Fabric's key stores. It is the SHA-256 of the
  // uncompressed EC point or of the 32 bytes of an Ed25519 key, and all zero for kOther.
  const Digest& ski() const;

  // Verifies that this key made `signature` over `message`, and returns kInvalid with the reason if not. An ECDSA
  // signature covers the message's digest under `hash`, whatever the size of the curve, and must have a low S (at most
  // half the order of the curve). An Ed25519 signature covers the message itself. An ML-DSA signature has the digest
  // as its message, and gives kUnavailable if OpenSSL cannot verify it.
  base::Result<void> Verify(base::ByteView signature, base::ByteView message,
                            HashAlgorithm hash = HashAlgorithm::kSha256,
                            TrailingBytes trailing = TrailingBytes::kTolerated) const;
  // Verifies an ECDSA signature over a message whose digest the caller has. Other algorithms give kInvalid.
  base::Result<void> VerifyDigest(base::ByteView signature, const Digest& digest,
                                  TrailingBytes trailing = TrailingBytes::kTolerated) const;

  // Returns this key with a table that makes its signatures cheaper to verify; copies of the result share the table.
  // Only P-256 keys get one. crypto/precomputed_key.h says what it costs.
  PublicKey Precomputed() const;
  // The point is null unless this is a P-256 key.
  const p256::Point* p256_point() const;
  // The table is null unless Precomputed() made this copy.
  const PrecomputedKey* precomputed() const { return multiples_.get(); }

  friend bool operator==(const PublicKey& a, const PublicKey& b) { return a.spki_der() == b.spki_der(); }

 private:
  friend class PrivateKey;
  struct Data;
  explicit PublicKey(std::shared_ptr<const Data> data) : data_(std::move(data)) {}
  static base::Result<PublicKey> FromParsed(X509_PUBKEY* parsed);

  std::shared_ptr<const Data> data_;
  std::shared_ptr<const PrecomputedKey> multiples_;  // null unless Precomputed() made this copy
};

// An ECDSA key whose secret is outside of this process, such as in a hardware token. Any thread may use it, several at
// once.
class ExternalKey {
 public:
  virtual ~ExternalKey() = default;
  // Returns r followed by s, both big-endian and of equal length; s may be high. The call blocks for a limited time.
  virtual base::Result<std::string> SignDigest(base::ByteView digest) const = 0;
  // Says why the key cannot sign at present; the text is empty if it can. The call does not block.
  virtual std::string trouble() const = 0;
};

class PrivateKey {
 public:
  // Parses an unencrypted PEM block of the type PRIVATE KEY (PKCS#8), EC PRIVATE KEY (SEC1) or RSA PRIVATE KEY
  // (PKCS#1). Text around the block is ignored.
  static base::Result<PrivateKey> FromPem(base::ByteView pem);
  // Precondition: `public_key` is an ECDSA key, and `key` is its private half.
  static PrivateKey FromExternal(PublicKey public_key, std::shared_ptr<const ExternalKey> key);

  const PublicKey& public_key() const { return public_key_; }
  // Returns null if the secret is in this process.
  const ExternalKey* external() const;

  // Signs `message`. An ECDSA signature is canonical DER with a low S, over the message's digest. An Ed25519 signature
  // is 64 bytes, over the message itself. The call blocks if the key is external.
  base::Result<std::string> Sign(base::ByteView message, HashAlgorithm hash = HashAlgorithm::kSha256) const;
  // Makes an ECDSA signature, as Sign does, over a digest that the caller has. Other algorithms give kInvalid.
  base::Result<std::string> SignDigest(base::ByteView digest) const;

 private:
  struct Data;
  PrivateKey(std::shared_ptr<const Data> data, PublicKey public_key)
      : data_(std::move(data)), public_key_(std::move(public_key)) {}

  std::shared_ptr<const Data> data_;
  PublicKey public_key_;
};

}  // namespace grapevine::crypto
