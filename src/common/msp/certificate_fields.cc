#include "msp/certificate_fields.h"

#include <algorithm>

#include "crypto/ml_dsa.h"

namespace grapevine::msp {
namespace {

using base::ByteView;

constexpr ByteView kCommonNameOid = "\x55\x04\x03";
constexpr ByteView kOrganizationalUnitOid = "\x55\x04\x0b";
constexpr ByteView kEcKeyOid = "\x2a\x86\x48\xce\x3d\x02\x01";
constexpr ByteView kEd25519KeyOid = "\x2b\x65\x70";
constexpr ByteView kRsaKeyOid = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01";
constexpr ByteView kDsaKeyOid = "\x2a\x86\x48\xce\x38\x04\x01";

struct NamedCurve {
  ByteView parameters;
  std::size_t coordinate_size;
};
constexpr NamedCurve kNamedCurves[] = {{{"\x06\x05\x2b\x81\x04\x00\x21", 7}, 28},
                                       {"\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07", 32},
                                       {{"\x06\x05\x2b\x81\x04\x00\x22", 7}, 48},
                                       {{"\x06\x05\x2b\x81\x04\x00\x23", 7}, 66}};

// Calls visit(type, text) for each string in the next name, and returns the name's encoding. Go 1.17 to 1.26 allow no
// other values.
template <typename Visit>
ByteView ReadDistinguishedName(DerReader& reader, Visit visit) {
  const DerElement name = reader.Element(kDerSequence);
  for (DerReader sets = reader.Over(name.content); sets.More();) {
    for (DerReader set = sets.Enter(kDerSet); set.More();) {
      DerReader attribute = set.Enter();
      const ByteView type = attribute.Oid();
      auto text = attribute.AttributeValue();
      reader.Require(text || reader.release() >= GoRelease::kV1_27 || reader.release() == GoRelease::kV1_16);
      if (text) visit(type, std::move(*text));
    }
  }
  return name.whole;
}

bool IsUncompressedPoint(const SubjectKey& key) {
  return key.bits.starts_with('\x04') && std::ranges::any_of(kNamedCurves, [&](const NamedCurve& curve) {
           return key.algorithm.parameters == curve.parameters && key.bits.size() == 1 + 2 * curve.coordinate_size;
         });
}

// A key of an unknown algorithm is not looked at. A DSA key must be well-formed, although nothing can use it.
SubjectKey ReadSubjectKey(DerReader& reader) {
  SubjectKey key;
  const DerElement element = reader.Element(kDerSequence);
  DerReader fields = reader.Over(element.content);
  key.encoded = element.whole;
  key.algorithm = fields.Algorithm();
  key.bits = fields.RightAlignedBits();
  if (key.algorithm.oid == kEcKeyOid) {
    key.kind = KeyKind::kEcdsa;
    reader.Require(IsUncompressedPoint(key));
  } else if (key.algorithm.oid == kEd25519KeyOid) {
    key.kind = KeyKind::kEd25519;
    reader.Require(key.algorithm.parameters.empty() && key.bits.size() == 32);
  } else if (key.algorithm.oid == kRsaKeyOid) {
    key.kind = KeyKind::kRsa;
    reader.Require(key.algorithm.parameters == kDerNullElement && ReadRsaKey(key.bits));
  } else if (const auto* const ml_dsa = crypto::FindMlDsa(key.algorithm.oid);
             ml_dsa != nullptr && reader.release() >= GoRelease::kV1_27) {
    key.kind = KeyKind::kMlDsa;
    reader.Require(key.algorithm.parameters.empty() && key.bits.size() == ml_dsa->key_size);
  } else if (key.algorithm.oid == kDsaKeyOid) {
    reader.Require(IsPositiveInteger(reader.Over(key.bits).BigInteger()));
    DerReader group = reader.Over(key.algorithm.parameters).Enter();
    for (int i = 0; i < 3; ++i) reader.Require(IsPositiveInteger(group.BigInteger()));
  }
  return key;
}

// Go 1.16 has another parser, to which the version and the algorithm outside of what is signed mean nothing.
void ReadSignedFields(DerReader tbs, DerStatus& status, CertificateFields& fields) {
  const bool is_first_parser = status.release == GoRelease::kV1_16;
  status.Begin("its version");
  if (tbs.Has(ConstructedTag(0))) {
    DerReader version = tbs.Enter(ConstructedTag(0));
    const std::int64_t number = version.Integer();
    const bool is_known = number >= 0 && number <= 2;
    tbs.Require((is_known || is_first_parser) && !version.More());
    if (is_known) fields.version = number + 1;
  }
  status.Begin("its serial number, which must not be negative,");
  fields.serial = tbs.BigInteger();
  tbs.Require(!IsNegativeInteger(fields.serial) || status.release <= GoRelease::kV1_22);
  status.Begin("its signature algorithm, which must be the same in both places,");
  DerReader(tbs).Algorithm();
  const ByteView outer_algorithm = std::exchange(fields.signature_algorithm, tbs.Element(kDerSequence).whole);
  tbs.Require(fields.signature_algorithm == outer_algorithm || is_first_parser);
  status.Begin("its issuer");
  fields.issuer = ReadDistinguishedName(tbs, [](ByteView, const std::string&) {});
  status.Begin("its validity");
  DerReader validity = tbs.Enter();
  fields.not_before = validity.Time();
  fields.not_after = validity.Time();
  status.Begin("its subject");
  fields.subject = ReadDistinguishedName(tbs, [&](ByteView type, std::string text) {
    if (type == kCommonNameOid) {
      fields.common_name = std::move(text);
    } else if (type == kOrganizationalUnitOid) {
      fields.organizational_units.push_back(std::move(text));
    }
  });
  status.Begin("its public key, which for ECDSA must be an uncompressed point of P-224, P-256, P-384 or P-521,");
  fields.key = ReadSubjectKey(tbs);
  fields.behind_key = tbs.rest();
  if (fields.version == 1 && !is_first_parser) return;
  status.Begin("a unique identifier");
  for (const unsigned char tag : {PrimitiveTag(1), PrimitiveTag(2)}) {
    if (tbs.Has(tag)) tbs.Any();
  }
  status.Begin("its list of extensions");
  if ((fields.version == 3 || is_first_parser) && tbs.Has(ConstructedTag(3))) {
    fields.extensions = ReadCertificateExtensions(tbs.Enter(ConstructedTag(3)).Content(kDerSequence), status);
  }
}

}  // namespace

base::Result<CertificateFields> ReadCertificateFields(ByteView der, GoRelease release) {
  CertificateFields fields;
  fields.release = release;
  DerStatus status{.release = release};
  DerReader input(der, status);
  DerReader outer = input.Enter();
  input.Require(!input.More());
  if (!status.good) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "it is not an X.509 certificate: not one element of distinguished encoding");
  }
  const DerElement tbs = outer.Element(kDerSequence);
  fields.tbs = tbs.whole;
  fields.signature_algorithm = outer.Element(kDerSequence).whole;
  fields.stored_signature = outer.Bits();
  ReadSignedFields(outer.Over(tbs.content), status, fields);
  if (status.good) return fields;
  return base::Fail(base::ErrorCode::kInvalid, "it is not an X.509 certificate that Fabric reads: {} is malformed",
                    status.part);
}

std::optional<RsaKey> ReadRsaKey(ByteView bits) {
  DerStatus status;
  DerReader numbers = DerReader(bits, status).Enter();
  const RsaKey key{numbers.BigInteger(), numbers.Integer()};
  if (!status.good || !IsPositiveInteger(key.modulus) || key.exponent <= 0) return std::nullopt;
  return key;
}

}  // namespace grapevine::msp
