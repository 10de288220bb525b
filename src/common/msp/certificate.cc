#include "msp/certificate.h"

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include <algorithm>
#include <atomic>
#include <span>
#include <utility>

#include "crypto/der.h"
#include "crypto/ml_dsa.h"
#include "crypto/openssl_check.h"
#include "msp/certificate_fields.h"
#include "msp/certificate_signature.h"
#include "msp/issuer_key.h"
#include "msp/name_text.h"
#include "msp/pem.h"

namespace grapevine::msp {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

// Channels, and the peers of a development network, mostly have the same certificates. So each thread remembers those
// that it has parsed lately, without keeping them alive.
struct RecentCertificate {
  std::weak_ptr<const Certificate> certificate;
  std::string issuer;  // This is the encoding of a certificate whose key has verified the signature.
};
constexpr std::size_t kRecentCertificates = 512;

// Different certificates may have the same place.
RecentCertificate& PlaceOfRecent(base::ByteView der) {
  thread_local std::vector<RecentCertificate> recent(kRecentCertificates);
  return recent[std::hash<base::ByteView>()(der) % recent.size()];
}

// Returns null if OpenSSL does not read the certificate.
std::shared_ptr<X509> DecodeWithOpenSsl(base::ByteView der) {
  const auto* next = reinterpret_cast<const unsigned char*>(der.data());
  X509* const x509 = d2i_X509(nullptr, &next, static_cast<long>(der.size()));
  if (x509 != nullptr) return {x509, &X509_free};
  ERR_clear_error();
  return nullptr;
}

// No certificate that Fabric reads has this version.
constexpr std::uint64_t kVersionOfKeyHolder = 127;

// Returns a certificate that has only a key, for OpenSSL's arithmetic.
std::shared_ptr<X509> MakeKeyHolder(base::ByteView key) {
  const std::string algorithm = crypto::DerSequence(EncodeDer(kDerOid, "\x01"));
  const std::string name = crypto::DerSequence("");
  const std::string time = EncodeDer(kDerUtcTime, "700101000000Z");
  std::string tbs = EncodeDer(ConstructedTag(0), crypto::DerInteger(kVersionOfKeyHolder));
  tbs.append(crypto::DerInteger(1)).append(algorithm).append(name).append(crypto::DerSequence(time + time));
  tbs.append(name).append(key);
  return DecodeWithOpenSsl(
      crypto::DerSequence(crypto::DerSequence(tbs) + algorithm + EncodeDer(kDerBitString, {"\0", 1})));
}

bool IsSigningKey(const SubjectKey& key) { return key.kind == KeyKind::kEcdsa || key.kind == KeyKind::kEd25519; }

// Encodes the key without what Go ignores. A key with which no identity signs becomes one of an unknown algorithm.
std::string PlainKeyInfo(const SubjectKey& key) {
  const bool signs = IsSigningKey(key) || key.kind == KeyKind::kMlDsa;
  const std::string algorithm =
      signs ? EncodeDer(kDerOid, key.algorithm.oid).append(key.algorithm.parameters) : EncodeDer(kDerOid, "\x01");
  const std::string bits = std::string(1, '\0').append(signs ? base::ByteView(key.bits) : key.encoded);
  return crypto::DerSequence(crypto::DerSequence(algorithm) + EncodeDer(kDerBitString, bits));
}

// Returns the whole certificate if OpenSSL reads it and takes its key for what Go does, and otherwise only the key.
std::shared_ptr<X509> MakeOpenSslForm(base::ByteView der, const SubjectKey& key) {
  const bool signs = IsSigningKey(key);
  const std::string plain = PlainKeyInfo(key);
  if (auto x509 = !signs || plain == key.encoded ? DecodeWithOpenSsl(der) : nullptr) {
    const auto read = crypto::PublicKey::FromX509(x509.get());
    if (read && signs == (read->algorithm() != crypto::KeyAlgorithm::kOther)) return x509;
  }
  return MakeKeyHolder(plain);
}

// Dates that nanoseconds since 1970 cannot hold ("9999-12-31", no well-defined expiry) become the nearest that they
// can.
base::WallTime NearestWallTime(std::int64_t since_1970) {
  using std::chrono::seconds;
  constexpr auto kLast = std::chrono::floor<seconds>(base::WallTime::max()) - seconds(1);
  constexpr auto kFirst = std::chrono::ceil<seconds>(base::WallTime::min());
  return base::WallTime(std::clamp(std::chrono::sys_seconds(seconds(since_1970)), kFirst, kLast));
}

// An error is that of the newest release.
Result<CertificateFields> ReadAsNewestThatCan(base::ByteView der) {
  auto newest = ReadCertificateFields(der, kNewestGo);
  if (newest) return newest;
  for (const FabricBuild& build : std::span(kFabricBuilds).subspan(1)) {
    if (auto fields = ReadCertificateFields(der, build.go)) return fields;
  }
  return newest;
}

}  // namespace

// These are the parts that few certificates need. They take no lock, because executors use certificates too.
struct Certificate::OnDemand {
  std::atomic<X509*> x509 = nullptr;
  std::shared_ptr<X509> owner;  // Only the thread that has set `x509` writes it.
  IssuerKey issuer_key;

  // If several threads make the form at once, all get that of the first.
  X509* FormOf(base::ByteView der, GoRelease release) {
    if (x509 != nullptr) return x509;
    auto made = MakeOpenSslForm(der, ReadCertificateFields(der, release).value().key);
    if (X509* none = nullptr; made != nullptr && x509.compare_exchange_strong(none, made.get()))
      owner = std::move(made);
    return x509;
  }

  // OpenSSL has no say in whether a certificate is read, except that it finds out whether its key is on the curve. Only
  // a key with which no identity signs, such as an authority's RSA key, needs the form at once.
  Result<crypto::PublicKey> KeyOf(base::ByteView der, const CertificateFields& fields) {
    const SubjectKey& key = fields.key;
    if (IsSigningKey(key) || key.kind == KeyKind::kMlDsa) return crypto::PublicKey::FromSpkiDer(PlainKeyInfo(key));
    if (const X509* const whole = FormOf(der, fields.release)) return crypto::PublicKey::FromX509(whole);
    return Fail(ErrorCode::kInvalid, "OpenSSL does not read the key");
  }
};

X509* Certificate::x509() const { return crypto::Required(on_demand_->FormOf(der_, release_)); }

std::string IntegerText(const ASN1_INTEGER* integer) {
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(crypto::Required(ASN1_INTEGER_to_BN(integer, nullptr)),
                                                           &BN_free);
  char* text = crypto::Required(BN_bn2hex(number.get()));
  std::string hex = text;
  OPENSSL_free(text);
  return hex;
}

Result<CertificatePtr> Certificate::FromPem(base::ByteView pem, std::optional<GoRelease> release) {
  const auto block = DecodePem(pem);
  if (!block) return Fail(ErrorCode::kInvalid, "it has no PEM block; expected -----BEGIN CERTIFICATE-----");
  return FromDer(block->content, release);
}

Result<CertificatePtr> Certificate::FromDer(base::ByteView der, std::optional<GoRelease> release) {
  RecentCertificate& recent = PlaceOfRecent(der);
  if (CertificatePtr known = recent.certificate.lock();
      known != nullptr && known->der() == der && known->release_ == release.value_or(kNewestGo)) {
    return known;
  }
  GRAPEVINE_ASSIGN(auto&& fields, release ? ReadCertificateFields(der, *release) : ReadAsNewestThatCan(der));
  auto on_demand = std::make_shared<OnDemand>();
  auto key = on_demand->KeyOf(der, fields);
  if (!key) {
    return Fail(ErrorCode::kInvalid, "it is not an X.509 certificate that Fabric reads: its key is not on its curve");
  }

  std::shared_ptr<Certificate> certificate(new Certificate(std::move(*key)));
  Certificate& made = *certificate;
  made.release_ = fields.release;
  made.der_ = der;
  made.on_demand_ = std::move(on_demand);
  const auto own = [&](base::ByteView part) {
    return base::ByteView(made.der_).substr(static_cast<std::size_t>(part.data() - der.data()), part.size());
  };
  made.tbs_ = own(fields.tbs);
  made.signature_algorithm_ = own(fields.signature_algorithm);
  made.signature_ = own(fields.stored_signature);
  made.subject_ = fields.subject;
  made.issuer_ = fields.issuer;
  made.common_name_ = std::move(fields.common_name);
  made.subject_text_ = DistinguishedNameText(made.subject_);
  made.organizational_units_ = std::move(fields.organizational_units);
  made.serial_ = SerialText(fields.serial);
  made.not_before_ = NearestWallTime(fields.not_before);
  made.not_after_ = NearestWallTime(fields.not_after);
  if (fields.key.kind == KeyKind::kMlDsa) made.ml_dsa_key_ = crypto::FindMlDsa(fields.key.algorithm.oid);
  made.has_rsa_key_ = fields.key.kind == KeyKind::kRsa;
  made.signed_with_ecdsa_ = IdentifySignatureAlgorithm(made.signature_algorithm_).key == KeyKind::kEcdsa;
  const CertificateExtensions& extensions = fields.extensions;
  made.is_ca_ = extensions.is_ca;
  if (extensions.is_ca) made.path_length_ = extensions.path_length;
  made.may_sign_certificates_ = extensions.may_sign_certificates;
  made.allows_server_authentication_ = extensions.allows_server_authentication;
  if (!extensions.unhandled_critical.empty())
    made.unhandled_critical_extension_ = DottedOid(extensions.unhandled_critical);
  made.has_subject_alternative_name_ = extensions.encoded_names.has_value();
  made.has_name_constraints_ = extensions.constraints.has_value();
  made.subject_key_identifier_ = extensions.subject_key_id;
  recent = {.certificate = certificate, .issuer = {}};
  return certificate;
}

CertificateFields FieldsOf(const Certificate& certificate) {
  return ReadCertificateFields(certificate.der(), certificate.release()).value();
}

std::string SignatureOf(const Certificate& certificate) {
  DerStatus status{.dialect = DerDialect::kGeneral};
  DerReader parts = DerReader(certificate.der(), status).Enter();
  parts.Any();
  parts.Any();
  return parts.RightAlignedBits();
}

bool IsReadByOpenSsl(const Certificate& certificate) {
  return std::cmp_not_equal(X509_get_version(certificate.x509()), kVersionOfKeyHolder);
}

Result<void> Certificate::CheckSignatureFrom(const Certificate& issuer) const {
  RecentCertificate& recent = PlaceOfRecent(der_);
  const bool is_recent = recent.certificate.lock().get() == this && issuer.release_ == release_;
  if (is_recent && recent.issuer == issuer.der()) return {};
  const SignatureAlgorithm algorithm = IdentifySignatureAlgorithm(signature_algorithm_);
  if (algorithm.key == KeyKind::kOther) {
    return Fail(ErrorCode::kInvalid,
                "'{}' is signed with an unknown algorithm; expected Ed25519, ML-DSA, or ECDSA or RSA with SHA-256, "
                "SHA-384 or SHA-512, and for RSA-PSS a salt as long as the digest",
                subject_text_);
  }
  if ((algorithm.hash == "SHA1" && issuer.release_ > GoRelease::kV1_17) || algorithm.hash == "MD5") {
    return Fail(ErrorCode::kInvalid, "'{}' is signed with {}; expected SHA-256, SHA-384, SHA-512 or Ed25519",
                subject_text_, algorithm.hash);
  }
  const auto verify = [&] {
    const crypto::KeyAlgorithm curve = issuer.public_key_.algorithm();
    if (algorithm.key != KeyKind::kEcdsa || algorithm.hash != "SHA256" || curve != crypto::KeyAlgorithm::kEcdsaP256) {
      return VerifyIssuersSignature(issuer, algorithm, tbs_, SignatureOf(*this));
    }
    const auto low = crypto::WithLowS(SignatureOf(*this), curve);  // A certificate may have either form.
    const crypto::PublicKey* const precomputed = issuer.on_demand_->issuer_key.Use(issuer.public_key_);
    const bool is_good = low && (precomputed != nullptr ? *precomputed : issuer.public_key_).Verify(*low, tbs_);
    return is_good ? SignatureVerdict::kGood : SignatureVerdict::kBad;
  };
  const SignatureVerdict verdict = verify();
  if (verdict == SignatureVerdict::kUnknown) {
    return Fail(ErrorCode::kUnavailable,
                "this program's OpenSSL cannot verify the ML-DSA signature of '{}' on '{}'; {}", issuer.subject_text_,
                subject_text_, crypto::kMlDsaRemedy);
  }
  if (verdict == SignatureVerdict::kBad) {
    return Fail(ErrorCode::kInvalid, "the signature on '{}' is not by the key of '{}'", subject_text_,
                issuer.subject_text_);
  }
  if (is_recent) recent.issuer = issuer.der();
  return {};
}

}  // namespace grapevine::msp
