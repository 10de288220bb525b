// Revocation lists (RFC 5280, section 5), read as the function of Go that Fabric calls reads them.
#include "msp/revocation_list.h"

#include <utility>

#include "crypto/der.h"
#include "crypto/ml_dsa.h"
#include "msp/certificate_signature.h"
#include "msp/der_reader.h"
#include "msp/pem.h"

namespace grapevine::msp {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

struct ListFields {
  ByteView tbs;
  SignatureAlgorithm algorithm;  // the one outside of what is signed; the other one does not count
  std::string signature;
  std::set<std::string> serials;
  std::optional<ByteView> authority_key;  // the value of the first such extension
};

void ReadListContent(DerReader tbs, DerStatus& status, ListFields& fields) {
  constexpr ByteView kAuthorityKeyOid = "\x55\x1d\x23";
  if (tbs.Has(kDerInteger)) tbs.Integer();  // Any version will do.
  tbs.Algorithm();
  status.Begin("its issuer");
  for (DerReader sets = tbs.Enter(); sets.More();) {
    for (DerReader set = sets.Enter(kDerSet); set.More();) {
      DerReader attribute = set.Enter();
      attribute.Oid();
      attribute.AttributeValue();
    }
  }
  status.Begin("one of its times");
  tbs.Time();
  if (tbs.Has(kDerUtcTime) || tbs.Has(kDerGeneralizedTime)) tbs.Time();
  status.Begin("one of its entries");
  for (DerReader entries = tbs.Has(kDerSequence) ? tbs.Enter() : tbs.Over({}); entries.More();) {
    DerReader entry = entries.Enter();
    fields.serials.insert(SerialText(entry.BigInteger()));
    entry.Time();
    if (!entry.Has(kDerSequence)) continue;
    for (DerReader extensions = entry.Enter(); extensions.More();) extensions.NextExtension();
  }
  status.Begin("one of its extensions");
  if (!tbs.SkipExplicitTag(0, kDerSequence)) return;
  for (DerReader extensions = tbs.Enter(); extensions.More();) {
    const Extension extension = extensions.NextExtension();
    if (extension.oid == kAuthorityKeyOid && !fields.authority_key) fields.authority_key = extension.value;
  }
}

Result<ListFields> ReadListFields(ByteView der, GoRelease release) {
  ListFields fields;
  DerStatus status{.dialect = DerDialect::kGeneral, .release = release};
  DerReader input(der, status);
  DerReader outer = input.Enter();
  input.Require(!input.More());
  const DerElement tbs = outer.Element(kDerSequence);
  fields.tbs = tbs.whole;
  fields.algorithm = IdentifySignatureAlgorithm(outer.Algorithm());
  fields.signature = outer.RightAlignedBits();
  ReadListContent(outer.Over(tbs.content), status, fields);
  if (fields.algorithm.key == KeyKind::kEcdsa) {  // Fabric drops what follows the two numbers.
    status.Begin("its signature");
    const auto numbers = crypto::ParseEcdsaSignature(fields.signature, crypto::TrailingBytes::kTolerated);
    input.Require(numbers.has_value());
    if (numbers) fields.signature = crypto::EncodeEcdsaSignature(*numbers);
  }
  if (status.good) return fields;
  return Fail(ErrorCode::kInvalid,
              "it is not a certificate revocation list: {} is malformed; expected PEM -----BEGIN X509 CRL-----",
              status.part);
}

// Fabric expects the issuer in primitive form, so it never gets as far as the serial number behind a real one. A
// constructed serial number in the issuer's place is an error.
std::optional<std::string> KeyIdentifierIn(ByteView authority_key) {
  DerStatus status{.dialect = DerDialect::kGeneral};
  DerReader fields = DerReader(authority_key, status).Enter();
  const ByteView id = fields.Has(PrimitiveTag(0)) ? fields.Any().content : ByteView();
  if (fields.Has(PrimitiveTag(1))) fields.Any();
  fields.Require(!fields.Has(ConstructedTag(2)));
  return status.good ? std::optional<std::string>(id) : std::nullopt;
}

}  // namespace

struct RevocationList::Signed {
  SignatureAlgorithm algorithm;
  std::string content;
  std::string signature;
};

Result<RevocationList> RevocationList::Parse(ByteView bytes, GoRelease release) {
  // Bytes that are a list count as that list, even if PEM text stands inside them.
  auto fields = ReadListFields(bytes, release);
  const auto block = fields ? std::nullopt : DecodePem(bytes);
  if (block) fields = ReadListFields(block->content, release);
  if (!fields) return std::unexpected(fields.error());
  RevocationList list;
  list.signed_ =
      std::make_shared<const Signed>(Signed{fields->algorithm, std::string(fields->tbs), std::move(fields->signature)});
  list.serials_ = std::move(fields->serials);
  if (fields->authority_key) list.authority_key_identifier_ = KeyIdentifierIn(*fields->authority_key);
  return list;
}

Result<void> RevocationList::CheckSignatureFrom(const Certificate& issuer) const {
  const SignatureVerdict verdict =
      signed_ != nullptr ? VerifyIssuersSignature(issuer, signed_->algorithm, signed_->content, signed_->signature)
                         : SignatureVerdict::kBad;
  if (verdict == SignatureVerdict::kGood) return {};
  if (verdict == SignatureVerdict::kUnknown) {
    return Fail(ErrorCode::kUnavailable,
                "this program's OpenSSL cannot verify the ML-DSA signature of '{}' on a revocation list; {}",
                issuer.subject_text(), crypto::kMlDsaRemedy);
  }
  return Fail(ErrorCode::kInvalid, "the revocation list is not signed by the key of '{}'", issuer.subject_text());
}

}  // namespace grapevine::msp
