#include "crypto/keys.h"

#include <openssl/bio.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/objects.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <array>
#include <optional>

#include "crypto/der.h"
#include "crypto/ml_dsa.h"
#include "crypto/openssl_check.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"
#include "crypto/p256_ecdsa.h"
#include "crypto/p256_openssl.h"
#include "crypto/precomputed_key.h"

namespace grapevine::crypto {

namespace {

using base::ErrorCode;
using base::Fail;

using EvpKey = OpenSslPointer<EVP_PKEY, EVP_PKEY_free>;
using EvpContext = OpenSslPointer<EVP_PKEY_CTX, EVP_PKEY_CTX_free>;
using MdContext = OpenSslPointer<EVP_MD_CTX, EVP_MD_CTX_free>;
using Bio = OpenSslPointer<BIO, BIO_free_all>;
using X509Pubkey = OpenSslPointer<X509_PUBKEY, X509_PUBKEY_free>;

const unsigned char* Data(base::ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

KeyAlgorithm AlgorithmOf(const EVP_PKEY* key) {
  if (EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519) return KeyAlgorithm::kEd25519;
  if (EVP_PKEY_get_base_id(key) != EVP_PKEY_EC) return KeyAlgorithm::kOther;
  std::array<char, 64> group{};
  if (EVP_PKEY_get_group_name(key, group.data(), group.size(), nullptr) != 1) {
    TakeOpenSslError();
    return KeyAlgorithm::kOther;
  }
  switch (OBJ_sn2nid(group.data())) {
    case NID_secp224r1:
      return KeyAlgorithm::kEcdsaP224;
    case NID_X9_62_prime256v1:
      return KeyAlgorithm::kEcdsaP256;
    case NID_secp384r1:
      return KeyAlgorithm::kEcdsaP384;
    case NID_secp521r1:
      return KeyAlgorithm::kEcdsaP521;
    default:
      return KeyAlgorithm::kOther;
  }
}

std::string ToSpkiDer(const X509_PUBKEY* key) {
  unsigned char* der = nullptr;
  const int size = i2d_X509_PUBKEY(key, &der);
  if (size <= 0) return {};
  std::string bytes(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size));
  OPENSSL_free(der);
  return bytes;
}

// Returns whether the key claims to be an EC or Ed25519 key. OpenSSL need not be able to decode others.
bool NamesSigningAlgorithm(const X509_PUBKEY* key) {
  ASN1_OBJECT* algorithm = nullptr;
  X509_PUBKEY_get0_param(&algorithm, nullptr, nullptr, nullptr, key);
  const int nid = OBJ_obj2nid(algorithm);
  return nid == NID_X9_62_id_ecPublicKey || nid == NID_ED25519;
}

const MlDsaParameters* MlDsaOf(const X509_PUBKEY* key) {
  ASN1_OBJECT* algorithm = nullptr;
  X509_PUBKEY_get0_param(&algorithm, nullptr, nullptr, nullptr, key);
  return FindMlDsa({reinterpret_cast<const char*>(OBJ_get0_data(algorithm)), OBJ_length(algorithm)});
}

// The usual SubjectPublicKeyInfo is one of these prefixes, followed by the point.
constexpr base::ByteView kP256KeyPrefix(
    "\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00", 26);
constexpr base::ByteView kEd25519KeyPrefix("\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00", 12);
constexpr std::size_t kEd25519PointBytes = 32;

base::Result<void> MatchIf(bool valid) {
  if (valid) return {};
  TakeOpenSslError();
  return Fail(ErrorCode::kInvalid, "signature does not match");
}

}  // namespace

const char* ToString(KeyAlgorithm algorithm) {
  switch (algorithm) {
    case KeyAlgorithm::kEcdsaP224:
      return "ECDSA P-224";
    case KeyAlgorithm::kEcdsaP256:
      return "ECDSA P-256";
    case KeyAlgorithm::kEcdsaP384:
      return "ECDSA P-384";
    case KeyAlgorithm::kEcdsaP521:
      return "ECDSA P-521";
    case KeyAlgorithm::kEd25519:
      return "Ed25519";
    case KeyAlgorithm::kOther:
      break;
  }
  return "unsupported key";
}

struct PublicKey::Data {
  EvpKey key;  // It is null for a P-256 key in the usual encoding.
  KeyAlgorithm algorithm = KeyAlgorithm::kOther;
  std::string spki_der;
  Digest spki_digest;
  Digest ski;
  EvpContext verifying;  // Each ECDSA verification with `key` starts from a copy of this context.
  std::optional<p256::Point> p256_point;
  const MlDsaParameters* ml_dsa = nullptr;  // If it is set, spki_der ends with such a key.

  // Makes a P-256 or Ed25519 key from its point. Returns null for other keys, unusual encodings and bad points.
  static std::shared_ptr<const Data> FromUsualDer(base::ByteView der) {
    const bool is_p256 = der.starts_with(kP256KeyPrefix);
    if (!is_p256 && !der.starts_with(kEd25519KeyPrefix)) return nullptr;
    const base::ByteView point = der.substr((is_p256 ? kP256KeyPrefix : kEd25519KeyPrefix).size());
    if (is_p256 ? !IsP256Point(point) : point.size() != kEd25519PointBytes) return nullptr;
    auto data = std::make_shared<Data>();
    if (is_p256) {
      constexpr std::size_t kSize = sizeof(p256::Number);
      data->algorithm = KeyAlgorithm::kEcdsaP256;
      data->p256_point =
          p256::Point{p256::FromBigEndian(point.substr(1, kSize)), p256::FromBigEndian(point.substr(1 + kSize))};
    } else {
      data->algorithm = KeyAlgorithm::kEd25519;
      data->key.reset(
          Required(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, crypto::Data(point), point.size())));
    }
    data->spki_der = der;
    data->spki_digest = Sha256(der);
    data->ski = Sha256(point);
    return data;
  }

  bool Verify(const EcdsaSignature& signature, const Digest& digest) const {
    if (key == nullptr) {
      return VerifyWithP256Point(base::ByteView(spki_der).substr(kP256KeyPrefix.size()), signature, digest);
    }
    const std::string canonical = EncodeEcdsaSignature(signature);
    const EvpContext context(Required(EVP_PKEY_CTX_dup(verifying.get())));
    return EVP_PKEY_verify(context.get(), crypto::Data(canonical), canonical.size(), crypto::Data(digest.view()),
                           Digest::kSize) == 1;
  }
};

struct PrivateKey::Data {
  EvpKey key;
  EvpContext signing;                           // Each ECDSA signature starts from a copy of this context.
  std::shared_ptr<const ExternalKey> external;  // If this is set, the other two are null.
};

base::Result<PublicKey> PublicKey::FromParsed(X509_PUBKEY* parsed) {
  auto data = std::make_shared<Data>();
  data->key.reset(X509_PUBKEY_get(parsed));
  if (data->key != nullptr) {
    data->algorithm = AlgorithmOf(data->key.get());
  } else if (const std::string reason = TakeOpenSslError(); NamesSigningAlgorithm(parsed)) {
    return Fail(ErrorCode::kInvalid, "public key cannot be decoded: {}", reason);
  }
  data->spki_der = ToSpkiDer(parsed);
  data->spki_digest = Sha256(data->spki_der);
  const unsigned char* point = nullptr;
  int point_size = 0;
  if (data->spki_der.empty() || X509_PUBKEY_get0_param(nullptr, &point, &point_size, nullptr, parsed) != 1) {
    return Fail(ErrorCode::kInvalid, "public key cannot be encoded: {}", TakeOpenSslError());
  }
  const base::ByteView point_bytes(reinterpret_cast<const char*>(point), static_cast<std::size_t>(point_size));
  if (IsEcdsa(data->algorithm)) {
    int explicit_parameters = 0;
    EVP_PKEY_get_int_param(data->key.get(), OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &explicit_parameters);
    if (explicit_parameters != 0) return Fail(ErrorCode::kInvalid, "EC public key does not name its curve");
    // Go's X.509 library reads uncompressed points only.
    if (point_bytes.empty() || point_bytes[0] != 0x04) return Fail(ErrorCode::kInvalid, "EC point is not uncompressed");
    data->verifying.reset(EVP_PKEY_CTX_new_from_pkey(nullptr, data->key.get(), nullptr));
    if (data->verifying == nullptr || EVP_PKEY_verify_init(data->verifying.get()) != 1) {
      return Fail(ErrorCode::kInvalid, "public key cannot verify signatures: {}", TakeOpenSslError());
    }
  }
  if (data->algorithm == KeyAlgorithm::kEcdsaP256) data->p256_point = p256::PointOf(data->key.get());
  const MlDsaParameters* const ml_dsa = MlDsaOf(parsed);
  if (ml_dsa != nullptr && point_bytes.size() == ml_dsa->key_size) data->ml_dsa = ml_dsa;
  if (data->algorithm != KeyAlgorithm::kOther) data->ski = Sha256(point_bytes);
  return PublicKey(std::move(data));
}

base::Result<PublicKey> PublicKey::FromSpkiDer(base::ByteView der) {
  // OpenSSL's decoder takes longer than verifying a signature.
  if (auto usual = Data::FromUsualDer(der)) return PublicKey(std::move(usual));
  const unsigned char* next = crypto::Data(der);
  const X509Pubkey parsed(d2i_X509_PUBKEY(nullptr, &next, static_cast<long>(der.size())));
  if (parsed == nullptr || next != crypto::Data(der) + der.size()) {
    return Fail(ErrorCode::kInvalid, "not the DER of a public key: {}", TakeOpenSslError());
  }
  return FromParsed(parsed.get());
}

base::Result<PublicKey> PublicKey::FromX509(const X509* certificate) {
  // OpenSSL 4 returns a pointer to const, and FromParsed only reads.
  return FromParsed(const_cast<X509_PUBKEY*>(X509_get_X509_PUBKEY(certificate)));
}

KeyAlgorithm PublicKey::algorithm() const { return data_->algorithm; }
const std::string& PublicKey::spki_der() const { return data_->spki_der; }
const Digest& PublicKey::spki_digest() const { return data_->spki_digest; }
const Digest& PublicKey::ski() const { return data_->ski; }
const p256::Point* PublicKey::p256_point() const { return data_->p256_point ? &*data_->p256_point : nullptr; }

PublicKey PublicKey::Precomputed() const {
  PublicKey key = *this;
  if (algorithm() != KeyAlgorithm::kEcdsaP256) return key;
  const unsigned char* next = crypto::Data(spki_der());
  const EvpKey decoded(Required(d2i_PUBKEY(nullptr, &next, static_cast<long>(spki_der().size()))));
  key.multiples_ = PrecomputedKey::Make(decoded.get());
  return key;
}

base::Result<void> PublicKey::Verify(base::ByteView signature, base::ByteView message, HashAlgorithm hash,
                                     TrailingBytes trailing) const {
  if (IsEcdsa(algorithm())) return VerifyDigest(signature, Hash(hash, {message}), trailing);
  if (const MlDsaParameters* const ml_dsa = data_->ml_dsa) {
    const base::ByteView key = base::ByteView(spki_der()).substr(spki_der().size() - ml_dsa->key_size);
    return VerifyMlDsa(*ml_dsa, key, Hash(hash, {message}).view(), signature);
  }
  if (algorithm() != KeyAlgorithm::kEd25519) {
    return Fail(ErrorCode::kInvalid, "this kind of key cannot verify signatures: only ECDSA and Ed25519 can");
  }
  const MdContext context(Required(EVP_MD_CTX_new()));
  Required(EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, data_->key.get()));
  return MatchIf(EVP_DigestVerify(context.get(), crypto::Data(signature), signature.size(), crypto::Data(message),
                                  message.size()) == 1);
}

base::Result<void> PublicKey::VerifyDigest(base::ByteView signature, const Digest& digest,
                                           TrailingBytes trailing) const {
  if (!IsEcdsa(algorithm())) return Fail(ErrorCode::kInvalid, "only ECDSA keys sign digests");
  GRAPEVINE_ASSIGN(const auto& parsed, ParseEcdsaSignature(signature, trailing));
  if (!IsLowS(parsed.s, algorithm())) {
    return Fail(ErrorCode::kInvalid, "ECDSA signature: s is above half the order of the curve");
  }
  return MatchIf(multiples_ != nullptr ? multiples_->Verify(parsed, digest) : data_->Verify(parsed, digest));
}

base::Result<PrivateKey> PrivateKey::FromPem(base::ByteView pem) {
  const Bio bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // This callback supplies no password, so that an encrypted key does not make OpenSSL prompt on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  auto data = std::make_shared<Data>();
  data->key.reset(PEM_read_bio_PrivateKey(bio.get(), nullptr, no_password, nullptr));
  if (data->key == nullptr) return Fail(ErrorCode::kInvalid, "not a PEM private key: {}", TakeOpenSslError());
  X509_PUBKEY* encoded = nullptr;
  X509_PUBKEY_set(&encoded, data->key.get());
  const X509Pubkey owner(encoded);
  if (owner == nullptr) return Fail(ErrorCode::kInvalid, "private key has no public part: {}", TakeOpenSslError());
  // The public half is decoded again, so that a verifier does not hold the secret.
  GRAPEVINE_ASSIGN(auto&& public_key, PublicKey::FromSpkiDer(ToSpkiDer(owner.get())));
  if (IsEcdsa(public_key.algorithm())) {
    data->signing.reset(EVP_PKEY_CTX_new_from_pkey(nullptr, data->key.get(), nullptr));
    if (data->signing == nullptr || EVP_PKEY_sign_init(data->signing.get()) != 1) {
      return Fail(ErrorCode::kInvalid, "private key cannot sign: {}", TakeOpenSslError());
    }
  }
  return PrivateKey(std::move(data), std::move(public_key));
}

PrivateKey PrivateKey::FromExternal(PublicKey public_key, std::shared_ptr<const ExternalKey> key) {
  auto data = std::make_shared<Data>();
  data->external = std::move(key);
  return PrivateKey(std::move(data), std::move(public_key));
}

const ExternalKey* PrivateKey::external() const { return data_->external.get(); }

base::Result<std::string> PrivateKey::Sign(base::ByteView message, HashAlgorithm hash) const {
  const KeyAlgorithm algorithm = public_key_.algorithm();
  if (IsEcdsa(algorithm)) return SignDigest(Hash(hash, {message}).view());
  if (algorithm != KeyAlgorithm::kEd25519) {
    return Fail(ErrorCode::kInvalid, "this kind of key cannot sign: only ECDSA and Ed25519 can");
  }
  std::array<unsigned char, 64> buffer{};
  std::size_t size = buffer.size();
  const MdContext context(EVP_MD_CTX_new());
  if (context == nullptr || EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, data_->key.get()) != 1 ||
      EVP_DigestSign(context.get(), buffer.data(), &size, crypto::Data(message), message.size()) != 1) {
    return Fail(ErrorCode::kInternal, "signing failed: {}", TakeOpenSslError());
  }
  return std::string(reinterpret_cast<const char*>(buffer.data()), size);
}

base::Result<std::string> PrivateKey::SignDigest(base::ByteView digest) const {
  const KeyAlgorithm algorithm = public_key_.algorithm();
  if (!IsEcdsa(algorithm)) return Fail(ErrorCode::kInvalid, "only ECDSA keys sign digests");
  if (data_->external != nullptr) {
    const auto halves = data_->external->SignDigest(digest);
    return halves ? EncodeLowS(*halves, algorithm) : halves;
  }
  std::array<unsigned char, 160> buffer{};  // a P-521 signature has at most 139 bytes
  std::size_t size = buffer.size();
  const EvpContext context(EVP_PKEY_CTX_dup(data_->signing.get()));
  if (context == nullptr ||
      EVP_PKEY_sign(context.get(), buffer.data(), &size, crypto::Data(digest), digest.size()) != 1) {
    return Fail(ErrorCode::kInternal, "signing failed: {}", TakeOpenSslError());
  }
  return WithLowS({reinterpret_cast<const char*>(buffer.data()), size}, algorithm);
}

}  // namespace grapevine::crypto
