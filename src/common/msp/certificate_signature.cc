#include "msp/certificate_signature.h"

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/objects.h>
#include <openssl/x509.h>

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "crypto/der.h"
#include "crypto/ml_dsa.h"
#include "crypto/openssl_check.h"
#include "crypto/openssl_pointer.h"

namespace grapevine::msp {
namespace {

using base::ByteView;
using crypto::Required;

struct NamedSignatureAlgorithm {
  ByteView oid;
  KeyKind key;
  ByteView hash;
};

// The parameters of these algorithms are ignored.
constexpr NamedSignatureAlgorithm kNamedSignatureAlgorithms[] = {
    {"\x2a\x86\x48\xce\x3d\x04\x03\x02", KeyKind::kEcdsa, "SHA256"},
    {"\x2a\x86\x48\xce\x3d\x04\x03\x03", KeyKind::kEcdsa, "SHA384"},
    {"\x2a\x86\x48\xce\x3d\x04\x03\x04", KeyKind::kEcdsa, "SHA512"},
    {"\x2a\x86\x48\xce\x3d\x04\x01", KeyKind::kEcdsa, "SHA1"},
    {"\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0b", KeyKind::kRsa, "SHA256"},
    {"\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0c", KeyKind::kRsa, "SHA384"},
    {"\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0d", KeyKind::kRsa, "SHA512"},
    {"\x2a\x86\x48\x86\xf7\x0d\x01\x01\x05", KeyKind::kRsa, "SHA1"},
    {"\x2b\x0e\x03\x02\x1d", KeyKind::kRsa, "SHA1"},
    {"\x2a\x86\x48\x86\xf7\x0d\x01\x01\x04", KeyKind::kRsa, "MD5"},
};
constexpr ByteView kEd25519SignatureOid = "\x2b\x65\x70";
constexpr ByteView kPssOid = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0a";
constexpr ByteView kMgf1Oid = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x08";

struct PssHash {
  ByteView oid;
  ByteView name;
  std::int64_t size;
};
constexpr PssHash kPssHashes[] = {{"\x60\x86\x48\x01\x65\x03\x04\x02\x01", "SHA256", 32},
                                  {"\x60\x86\x48\x01\x65\x03\x04\x02\x02", "SHA384", 48},
                                  {"\x60\x86\x48\x01\x65\x03\x04\x02\x03", "SHA512", 64}};

// Reads RSASSA-PSS-params (RFC 4055). The mask must use the message's hash, and the salt be as long as a digest.
SignatureAlgorithm IdentifyPss(ByteView parameters) {
  DerStatus status{.dialect = DerDialect::kGeneral};
  DerReader fields = DerReader(parameters, status).Enter();
  fields.Require(fields.SkipExplicitTag(0, kDerSequence));
  const AlgorithmIdentifier hash = fields.Algorithm();
  fields.Require(fields.SkipExplicitTag(1, kDerSequence));
  const AlgorithmIdentifier mask = fields.Algorithm();
  const AlgorithmIdentifier mask_hash = fields.Over(mask.parameters).Algorithm();
  fields.Require(mask.oid == kMgf1Oid && mask_hash.oid == hash.oid);
  for (const ByteView more : {hash.parameters, mask_hash.parameters}) {
    fields.Require(more.empty() || more == kDerNullElement);
  }
  fields.Require(fields.SkipExplicitTag(2, kDerInteger));
  const std::int64_t salt_size = fields.Integer();
  if (fields.SkipExplicitTag(3, kDerInteger)) fields.Require(fields.Integer() == 1);
  for (const PssHash& known : kPssHashes) {
    if (status.good && hash.oid == known.oid && salt_size == known.size) return {KeyKind::kRsa, known.name, true};
  }
  return {};
}

const unsigned char* OctetsOf(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

const EVP_MD* HashNamed(ByteView name) {
  if (name == "SHA256") return EVP_sha256();
  if (name == "SHA384") return EVP_sha384();
  if (name == "SHA512") return EVP_sha512();
  return name == "SHA1" ? EVP_sha1() : nullptr;
}

std::string DigestWith(const EVP_MD* hash, ByteView content) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  Required(EVP_Digest(content.data(), content.size(), digest.data(), &size, hash, nullptr));
  return {reinterpret_cast<const char*>(digest.data()), size};
}

// Tells whether `encoded` is EMSA-PKCS1-v1_5 of the digest (RFC 8017, section 9.2).
bool IsPkcs1Encoding(ByteView encoded, const EVP_MD* hash, ByteView digest) {
  const ASN1_OBJECT* const oid = Required(OBJ_nid2obj(EVP_MD_get_type(hash)));
  const std::string algorithm =
      EncodeDer(kDerOid, {reinterpret_cast<const char*>(OBJ_get0_data(oid)), OBJ_length(oid)}).append(kDerNullElement);
  const std::string info = crypto::DerSequence(crypto::DerSequence(algorithm) + crypto::DerOctetString(digest));
  constexpr std::size_t kLeastPadding = 11;
  if (encoded.size() < info.size() + kLeastPadding) return false;
  std::string expected("\0\x01", 2);
  return encoded == expected.append(encoded.size() - info.size() - 3, '\xff').append(1, '\0').append(info);
}

// Tells whether `encoded`, a number of at most `bits` bits, is EMSA-PSS of the digest with a salt of the digest's size
// (RFC 8017, section 9.1.2).
bool IsPssEncoding(ByteView encoded, std::size_t bits, const EVP_MD* hash, ByteView digest) {
  encoded.remove_prefix(encoded.size() - (bits + 7) / 8);
  const std::size_t size = digest.size();
  if (encoded.size() < 2 * size + 2 || encoded.back() != '\xbc') return false;
  std::string block(encoded.substr(0, encoded.size() - size - 1));
  const std::string seed(encoded.substr(block.size(), size));
  std::string mask;
  for (std::size_t counter = 0; mask.size() < block.size(); ++counter) {
    mask += DigestWith(hash, seed + std::string{0, 0, static_cast<char>(counter >> 8), static_cast<char>(counter)});
  }
  for (std::size_t i = 0; i < block.size(); ++i) block[i] = static_cast<char>(block[i] ^ mask[i]);
  block[0] = static_cast<char>(block[0] & 0xff >> (8 * encoded.size() - bits));
  const std::size_t separator = block.size() - size - 1;
  if (block.find_first_not_of('\0') != separator || block[separator] != '\x01') return false;
  return DigestWith(hash, std::string(8, '\0').append(digest).append(block, separator + 1)) == seed;
}

// Preparing a modulus is a large part of a verification, so each thread keeps those of the last few authorities.
BN_MONT_CTX* PreparedModulus(ByteView bytes, const BIGNUM* modulus, BN_CTX* context) {
  struct Prepared {
    std::string bytes;
    crypto::OpenSslPointer<BN_MONT_CTX, BN_MONT_CTX_free> montgomery;
  };
  constexpr std::size_t kPreparedModuli = 64;
  thread_local std::vector<Prepared> recent(kPreparedModuli);
  Prepared& prepared = recent[std::hash<ByteView>()(bytes) % recent.size()];
  if (prepared.bytes != bytes) {
    prepared.bytes = bytes;
    prepared.montgomery.reset(Required(BN_MONT_CTX_new()));
    Required(BN_MONT_CTX_set(prepared.montgomery.get(), modulus, context));
  }
  return prepared.montgomery.get();
}

// OpenSSL's own RSA functions have other limits on keys than Go has, so only its arithmetic is used.
bool IsRsaSignature(const RsaKey& key, GoRelease release, const SignatureAlgorithm& algorithm, ByteView message,
                    ByteView signature) {
  using Number = crypto::OpenSslPointer<BIGNUM, BN_free>;
  const auto number = [](ByteView bytes) {
    return Number(Required(BN_bin2bn(OctetsOf(bytes), static_cast<int>(bytes.size()), nullptr)));
  };
  if (key.modulus.size() > kMaxRsaBits / 8 + 1 || (key.modulus.back() & 1) == 0) return false;
  const bool has_limits = release >= GoRelease::kV1_24;
  if (has_limits && (key.exponent < 3 || key.exponent % 2 == 0 || key.exponent > INT32_MAX)) return false;
  const Number modulus = number(key.modulus);
  const auto bits = static_cast<std::size_t>(BN_num_bits(modulus.get()));
  if (bits < (has_limits ? kMinRsaBits : 2) || bits > kMaxRsaBits || signature.size() != (bits + 7) / 8) return false;
  const Number value = number(signature);
  if (BN_cmp(value.get(), modulus.get()) >= 0) return false;
  const Number exponent(Required(BN_new()));
  Required(BN_set_word(exponent.get(), static_cast<BN_ULONG>(key.exponent)));
  const Number power(Required(BN_new()));
  const crypto::OpenSslPointer<BN_CTX, BN_CTX_free> context(Required(BN_CTX_new()));
  Required(BN_mod_exp_mont(power.get(), value.get(), exponent.get(), modulus.get(), context.get(),
                           PreparedModulus(key.modulus, modulus.get(), context.get())));
  std::string encoded(signature.size(), '\0');
  Required(
      BN_bn2binpad(power.get(), reinterpret_cast<unsigned char*>(encoded.data()), static_cast<int>(encoded.size())));
  const EVP_MD* const hash = HashNamed(algorithm.hash);
  const std::string digest = DigestWith(hash, message);
  if (!algorithm.pss) return IsPkcs1Encoding(encoded, hash, digest);
  return std::cmp_less(BN_num_bits(power.get()), bits) && IsPssEncoding(encoded, bits - 1, hash, digest);
}

bool IsClassicalSignature(const Certificate& issuer, const SignatureAlgorithm& algorithm, ByteView message,
                          ByteView signature) {
  if (algorithm.key == KeyKind::kRsa) {
    if (!issuer.has_rsa_key() || algorithm.hash == "MD5") return false;
    const CertificateFields fields = FieldsOf(issuer);
    return IsRsaSignature(ReadRsaKey(fields.key.bits).value(), issuer.release(), algorithm, message, signature);
  }
  const crypto::KeyAlgorithm key = issuer.public_key().algorithm();
  if (!(algorithm.key == KeyKind::kEcdsa && crypto::IsEcdsa(key)) &&
      !(algorithm.key == KeyKind::kEd25519 && key == crypto::KeyAlgorithm::kEd25519)) {
    return false;
  }
  const crypto::OpenSslPointer<EVP_MD_CTX, EVP_MD_CTX_free> context(Required(EVP_MD_CTX_new()));
  Required(EVP_DigestVerifyInit(context.get(), nullptr, HashNamed(algorithm.hash), nullptr,
                                X509_get0_pubkey(issuer.x509())));
  const bool good =
      EVP_DigestVerify(context.get(), OctetsOf(signature), signature.size(), OctetsOf(message), message.size()) == 1;
  if (!good) ERR_clear_error();
  return good;
}

}  // namespace

SignatureAlgorithm IdentifySignatureAlgorithm(const AlgorithmIdentifier& identifier) {
  for (const NamedSignatureAlgorithm& known : kNamedSignatureAlgorithms) {
    if (identifier.oid == known.oid) return {known.key, known.hash, false};
  }
  if (identifier.oid == kEd25519SignatureOid && identifier.parameters.empty()) return {KeyKind::kEd25519, {}, false};
  if (const auto* const ml_dsa = crypto::FindMlDsa(identifier.oid);
      ml_dsa != nullptr && identifier.parameters.empty()) {
    return {.key = KeyKind::kMlDsa, .hash = {}, .pss = false, .ml_dsa = ml_dsa};
  }
  return identifier.oid == kPssOid ? IdentifyPss(identifier.parameters) : SignatureAlgorithm();
}

SignatureAlgorithm IdentifySignatureAlgorithm(ByteView encoded) {
  DerStatus status{.dialect = DerDialect::kGeneral};
  return IdentifySignatureAlgorithm(DerReader(encoded, status).Algorithm());
}

SignatureVerdict VerifyIssuersSignature(const Certificate& issuer, const SignatureAlgorithm& algorithm,
                                        ByteView message, ByteView signature) {
  if (algorithm.ml_dsa == nullptr) {
    return IsClassicalSignature(issuer, algorithm, message, signature) ? SignatureVerdict::kGood
                                                                       : SignatureVerdict::kBad;
  }
  if (algorithm.ml_dsa != issuer.ml_dsa_key()) return SignatureVerdict::kBad;
  const auto verified = crypto::VerifyMlDsa(*algorithm.ml_dsa, FieldsOf(issuer).key.bits, message, signature);
  if (verified) return SignatureVerdict::kGood;
  return verified.error().code == base::ErrorCode::kUnavailable ? SignatureVerdict::kUnknown : SignatureVerdict::kBad;
}

}  // namespace grapevine::msp
