#include "crypto/x509_writer.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <bit>

#include "base/ascii.h"
#include "base/base64.h"
#include "base/utc_time.h"
#include "crypto/der.h"
#include "crypto/openssl_pointer.h"

namespace grapevine::crypto::x509 {
namespace {

std::string EcdsaWithSha256() { return Sequence({ObjectIdentifier("\x2a\x86\x48\xce\x3d\x04\x03\x02")}); }

// DER leaves out a BOOLEAN that has its default, false.
std::string Flag(bool value) { return value ? EncodeDer(0x01, "\xff") : ""; }

// Returns a PrintableString if its alphabet suffices, else a UTF8String.
std::string Text(std::string_view text) {
  const bool is_printable = std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || std::string_view("0123456789 '()+,-./:=?").contains(c);
  });
  return EncodeDer(is_printable ? 0x13 : 0x0c, text);
}

// Returns the values of the attribute 2.5.4.`type` as one sorted set.
std::string NamePart(char type, std::vector<std::string> values) {
  for (std::string& value : values) value = Sequence({ObjectIdentifier(std::string("\x55\x04") + type), Text(value)});
  std::ranges::sort(values);
  std::string content;
  for (const std::string& value : values) content += value;
  return content.empty() ? "" : EncodeDer(0x31, content);
}

// Returns a UTCTime for 1950 to 2049, else a GeneralizedTime (RFC 5280, 4.1.2.5).
std::string EncodeTime(Time time) {
  std::string text = base::FormatRfc3339(std::int64_t{time.time_since_epoch().count()});
  std::erase_if(text, [](char c) { return std::string_view("-:T").contains(c); });
  return text >= "1950" && text < "2050" ? EncodeDer(0x17, text.substr(2)) : EncodeDer(0x18, text);
}

// Returns the extension 2.5.29.`id`.
std::string Extension(char id, bool is_critical, base::ByteView value) {
  return Sequence({ObjectIdentifier(std::string("\x55\x1d") + id), Flag(is_critical), DerOctetString(value)});
}

std::string AuthorityKeyId(base::ByteView id) { return Extension(35, false, DerSequence(EncodeDer(0x80, id))); }

std::string Extensions(const CertificateFields& fields) {
  const auto unused_bits = static_cast<unsigned char>(std::countr_zero(fields.key_usage));
  std::string all = Extension(15, true, BitString(std::string(1, static_cast<char>(fields.key_usage)), unused_bits));
  std::string purposes;
  if (fields.authenticates_server) purposes += ObjectIdentifier("\x2b\x06\x01\x05\x05\x07\x03\x01");
  if (fields.authenticates_client) purposes += ObjectIdentifier("\x2b\x06\x01\x05\x05\x07\x03\x02");
  if (!purposes.empty()) all += Extension(37, false, DerSequence(purposes));
  all += Extension(19, true,
                   Sequence({Flag(fields.is_ca), fields.forbids_further_cas ? DerInteger(std::uint64_t{0}) : ""}));
  if (!fields.subject_key_id.empty()) all += Extension(14, false, DerOctetString(fields.subject_key_id));
  if (!fields.authority_key_id.empty()) all += AuthorityKeyId(fields.authority_key_id);
  std::string names;
  for (const std::string& name : fields.alternative_names.dns_names) names += EncodeDer(0x82, name);
  for (const std::string& name : fields.alternative_names.email_addresses) names += EncodeDer(0x81, name);
  for (const std::string& name : fields.alternative_names.ip_addresses) names += EncodeDer(0x87, name);
  for (const std::string& name : fields.alternative_names.uris) names += EncodeDer(0x86, name);
  if (!names.empty()) all += Extension(17, false, DerSequence(names));
  if (!fields.fabric_attributes.empty()) {  // Its identifier is 1.2.3.4.5.6.7.8.1.
    all += Sequence({ObjectIdentifier("\x2a\x03\x04\x05\x06\x07\x08\x01"), DerOctetString(fields.fabric_attributes)});
  }
  return EncodeDer(0xa3, DerSequence(all));
}

// Tells whether the text begins with the scheme of a URI. Go cannot read a certificate with a URI such
// as 10.0.0.1:7051.
bool HasUriScheme(std::string_view text) {
  const std::string scheme = base::ToLower(text.substr(0, text.find(':')));
  return text.contains(':') && scheme.find_first_not_of("0123456789+-.") == 0 &&
         scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+-.") == std::string::npos;
}

}  // namespace

std::string Sequence(std::initializer_list<std::string> elements) {
  std::string content;
  for (const std::string& element : elements) content += element;
  return DerSequence(content);
}

std::string ObjectIdentifier(base::ByteView encoded_components) { return EncodeDer(0x06, encoded_components); }

std::string BitString(base::ByteView content, unsigned char unused_bits) {
  return EncodeDer(0x03, static_cast<char>(unused_bits) + std::string(content));
}

std::string Pem(std::string_view type, base::ByteView der) {
  constexpr std::size_t kLine = 64;
  const std::string base64 = base::EncodePaddedBase64(der);
  std::string pem = fmt::format("-----BEGIN {}-----\n", type);
  for (std::size_t at = 0; at < base64.size(); at += kLine) pem += base64.substr(at, kLine) + "\n";
  return pem + fmt::format("-----END {}-----\n", type);
}

std::string EncodeName(const Name& name) {
  return Sequence({NamePart(6, name.countries), NamePart(8, name.states), NamePart(7, name.localities),
                   NamePart(10, name.organizations), NamePart(11, name.units), NamePart(3, name.common_names),
                   NamePart(5, name.serial_numbers)});
}

AlternativeNames AlternativeNames::FromHosts(const std::vector<std::string>& hosts) {
  AlternativeNames names;
  for (const std::string& host : hosts) {
    const bool may_be_address = host.find_first_not_of("0123456789abcdefABCDEF.:") == std::string::npos;
    const OpenSslPointer<ASN1_STRING, ASN1_STRING_free> address(may_be_address ? a2i_IPADDRESS(host.c_str()) : nullptr);
    if (address) {
      const unsigned char* const bytes = ASN1_STRING_get0_data(address.get());
      names.ip_addresses.emplace_back(bytes, bytes + ASN1_STRING_length(address.get()));
    } else if (HasUriScheme(host)) {
      names.uris.push_back(host);
    } else if (!host.empty()) {
      (host.contains('@') ? names.email_addresses : names.dns_names).push_back(host);
    }
  }
  return names;
}

std::string ToBeSigned(const CertificateFields& fields) {
  constexpr std::uint64_t kVersion3 = 2;
  return Sequence({EncodeDer(0xa0, DerInteger(kVersion3)), DerInteger(fields.serial), EcdsaWithSha256(), fields.issuer,
                   Sequence({EncodeTime(fields.not_before), EncodeTime(fields.not_after)}), fields.subject,
                   fields.public_key, Extensions(fields)});
}

std::string ToBeSigned(const RevocationFields& fields) {
  constexpr std::uint64_t kVersion2 = 1;
  std::string revoked;
  for (const auto& [serial, time] : fields.revoked) revoked += Sequence({DerInteger(serial), EncodeTime(time)});
  return Sequence({DerInteger(kVersion2), EcdsaWithSha256(), fields.issuer, EncodeTime(fields.this_update),
                   EncodeTime(fields.next_update), revoked.empty() ? "" : DerSequence(revoked),
                   EncodeDer(0xa0, DerSequence(AuthorityKeyId(fields.authority_key_id)))});
}

std::string SignedPem(std::string_view type, const std::string& to_be_signed, base::ByteView signature) {
  return Pem(type, Sequence({to_be_signed, EcdsaWithSha256(), BitString(signature)}));
}

}  // namespace grapevine::crypto::x509
