// The extensions of certificates that Go knows (RFC 5280, section 4.2). Others may have any content.
#include <algorithm>
#include <bit>

#include "msp/certificate_fields.h"
#include "msp/general_names.h"

namespace grapevine::msp {
namespace {

using base::ByteView;

constexpr unsigned char kMailboxNameTag = PrimitiveTag(1);
constexpr unsigned char kDomainNameTag = PrimitiveTag(2);
constexpr unsigned char kUriNameTag = PrimitiveTag(6);
constexpr unsigned char kAddressNameTag = PrimitiveTag(7);

bool HasDuplicateViews(std::vector<ByteView> views) {
  std::ranges::sort(views);
  return std::ranges::adjacent_find(views) != views.end();
}

// Returns false for a name of another kind.
bool AddGeneralName(const DerElement& name, GeneralNames& names) {
  std::vector<ByteView>* const list = name.tag == kMailboxNameTag   ? &names.mailboxes
                                      : name.tag == kDomainNameTag  ? &names.domains
                                      : name.tag == kUriNameTag     ? &names.uris
                                      : name.tag == kAddressNameTag ? &names.addresses
                                                                    : nullptr;
  if (list != nullptr) list->push_back(name.content);
  return list != nullptr;
}

bool IsUriName(ByteView uri, GoRelease release) {
  const auto host = HostAndPortOfUri(uri, release);
  return IsAscii(uri) && host && IsDomainName(*host, release);
}

bool IsAddressName(ByteView address, GoRelease release) {
  return (address.size() == 4 || address.size() == 16) && (release < GoRelease::kV1_27 || !IsMappedAddress(address));
}

// Tells whether `range` is an address with a mask in which no one follows a zero.
bool IsAddressRange(ByteView range, GoRelease release) {
  if (range.size() % 2 != 0 || !IsAddressName(range.substr(0, range.size() / 2), release)) return false;
  const ByteView mask = range.substr(range.size() / 2);
  const std::size_t edge = mask.find_first_not_of('\xff');
  if (edge == ByteView::npos) return true;
  const auto mixed = static_cast<unsigned char>(mask[edge]);
  return std::countl_one(mixed) == std::popcount(mixed) && mask.find_first_not_of('\0', edge + 1) == ByteView::npos;
}

bool AreWellFormedConstraints(const GeneralNames& names, GoRelease release) {
  const auto is_domain = [&](ByteView text) { return IsAscii(text) && IsDomainConstraint(text, release); };
  const auto is_mailbox = [&](ByteView text) {
    return IsAscii(text) && (text.contains('@') ? ParseMailbox(text, release).has_value() : is_domain(text));
  };
  const auto is_host = [&](ByteView text) { return is_domain(text) && !IsIpv4Text(text) && !IsIpv6Text(text); };
  const auto is_range = [&](ByteView range) { return IsAddressRange(range, release); };
  return std::ranges::all_of(names.domains, is_domain) && std::ranges::all_of(names.mailboxes, is_mailbox) &&
         std::ranges::all_of(names.uris, is_host) && std::ranges::all_of(names.addresses, is_range);
}

std::optional<std::int64_t> LimitUnlessNegative(std::int64_t number) {
  return number < 0 ? std::nullopt : std::optional(number);
}

// Each of the following functions reads one extension, and returns whether it is understood well enough to be critical.
// Up to Go 1.18 an extension may be repeated. The last one then counts, but Fabric takes the first key identifier.

bool ReadSubjectKeyId(DerReader value, CertificateExtensions& out) {
  out.subject_key_id = out.subject_key_id.value_or(value.Content(kDerOctetString));
  return true;
}

bool ReadAuthorityKeyId(DerReader value, CertificateExtensions& out) {
  DerReader fields = value.Enter();
  if (fields.Has(PrimitiveTag(0))) out.authority_key_id = fields.Any().content;
  return true;
}

// A key usage without any of its nine bits restricts nothing.
bool ReadKeyUsage(DerReader value, CertificateExtensions& out) {
  constexpr char kKeyCertSign = 0x04;
  const std::string bits = std::string(value.Bits().substr(0, 2)).append(2, '\0');
  out.may_sign_certificates = (bits[0] & kKeyCertSign) != 0 || (bits[0] == 0 && (bits[1] & 0x80) == 0);
  return true;
}

bool ReadExtendedKeyUsage(DerReader value, CertificateExtensions& out) {
  constexpr ByteView kAnyUsage("\x55\x1d\x25\x00", 4);
  constexpr ByteView kServerAuthentication = "\x2b\x06\x01\x05\x05\x07\x03\x01";
  constexpr ByteView kNetscapeGatedCrypto = "\x60\x86\x48\x01\x86\xf8\x42\x04\x01";
  constexpr ByteView kMicrosoftGatedCrypto = "\x2b\x06\x01\x04\x01\x82\x37\x0a\x03\x03";
  DerReader usages = value.Enter();
  out.allows_server_authentication = !usages.More();
  while (usages.More()) {
    const ByteView usage = usages.Oid();
    const bool is_gated = usage == kNetscapeGatedCrypto || usage == kMicrosoftGatedCrypto;
    if (usage == kAnyUsage || usage == kServerAuthentication || (is_gated && value.release() == GoRelease::kV1_16)) {
      out.allows_server_authentication = true;
    }
  }
  return true;
}

bool ReadBasicConstraints(DerReader value, CertificateExtensions& out) {
  DerReader fields = value.Enter();
  out.is_ca = fields.Has(kDerBoolean) && fields.Boolean();
  const bool has_length = fields.Has(kDerInteger);
  out.path_length = has_length ? LimitUnlessNegative(fields.Integer()) : std::nullopt;
  value.Require(!has_length || out.path_length || value.release() <= GoRelease::kV1_24);
  return true;
}

// The syntax of domains and mailboxes matters only under name constraints.
bool ReadAlternativeNames(DerReader value, CertificateExtensions& out) {
  out.encoded_names = value.rest();
  GeneralNames& names = out.names = {};
  for (DerReader list = value.Enter(); list.More();) AddGeneralName(list.Any(), names);
  const auto is_uri = [&](ByteView uri) { return IsUriName(uri, value.release()); };
  const auto is_address = [&](ByteView address) { return IsAddressName(address, value.release()); };
  value.Require(std::ranges::all_of(names.domains, IsAscii) && std::ranges::all_of(names.mailboxes, IsAscii) &&
                std::ranges::all_of(names.uris, is_uri) && std::ranges::all_of(names.addresses, is_address));
  return !names.empty();
}

bool ReadNameConstraints(DerReader value, CertificateExtensions& out) {
  NameConstraints& constraints = out.constraints.emplace();
  DerReader fields = value.Enter();
  const auto read_subtrees = [&](unsigned char tag, GeneralNames& names) {
    if (!fields.Has(tag)) return;
    for (DerReader subtrees = fields.Enter(tag); subtrees.More();) {
      if (!AddGeneralName(subtrees.Enter().Any(), names)) constraints.has_other_kinds = true;
    }
    value.Require(AreWellFormedConstraints(names, value.release()));
  };
  read_subtrees(ConstructedTag(0), constraints.permitted);
  read_subtrees(ConstructedTag(1), constraints.excluded);
  value.Require(!value.More() && !fields.More());
  value.Require(constraints.has_other_kinds || !constraints.permitted.empty() || !constraints.excluded.empty());
  return !constraints.has_other_kinds;
}

bool ReadDistributionPoints(DerReader value, CertificateExtensions& /*out*/) {
  if (value.release() == GoRelease::kV1_16) return true;  // It also reads relative names.
  for (DerReader points = value.Enter(); points.More();) {
    DerReader point = points.Enter();
    if (!point.Has(ConstructedTag(0))) continue;
    for (DerReader names = point.Enter(ConstructedTag(0)).Enter(ConstructedTag(0)); names.Has(kUriNameTag);)
      names.Any();
  }
  return true;
}

bool ReadAuthorityAccess(DerReader value, CertificateExtensions& /*out*/) {
  for (DerReader list = value.Enter(); list.More();) {
    DerReader access = list.Enter();
    access.Oid();
    if (access.Has(kUriNameTag)) access.Any();
  }
  return true;
}

bool ReadCertificatePolicies(DerReader value, CertificateExtensions& out) {
  std::vector<ByteView>& policies = out.policy.policies;
  for (DerReader list = value.Enter(); list.More();) {
    DerReader policy = list.Enter();
    policies.push_back(value.release() <= GoRelease::kV1_18 ? policy.Oid() : policy.Content(kDerOid));
  }
  value.Require(std::ranges::all_of(policies, IsOid));
  value.Require(value.release() <= GoRelease::kV1_23 || !HasDuplicateViews(policies));
  return true;
}

bool ReadPolicyMappings(DerReader value, CertificateExtensions& out) {
  for (DerReader list = value.Enter(); list.More();) {
    DerReader mapping = list.Enter();
    const ByteView from = mapping.Content(kDerOid);
    out.policy.mappings.emplace_back(from, mapping.Content(kDerOid));
  }
  return true;
}

bool ReadPolicyConstraints(DerReader value, CertificateExtensions& out) {
  DerReader fields = value.Enter();
  if (fields.Has(PrimitiveTag(0))) out.policy.require_explicit = LimitUnlessNegative(fields.Integer(PrimitiveTag(0)));
  if (fields.Has(PrimitiveTag(1))) out.policy.inhibit_mapping = LimitUnlessNegative(fields.Integer(PrimitiveTag(1)));
  return true;
}

bool ReadInhibitAnyPolicy(DerReader value, CertificateExtensions& out) {
  out.policy.inhibit_any = LimitUnlessNegative(value.Integer());
  return true;
}

struct KnownExtension {
  ByteView oid;
  const char* name;
  bool (*read)(DerReader, CertificateExtensions&);
  bool may_be_critical = true;  // Up to Go 1.22 all may.
  GoRelease since = GoRelease::kV1_16;
};

constexpr KnownExtension kKnownExtensions[] = {
    {"\x55\x1d\x0e", "its subject key identifier, which must not be critical,", ReadSubjectKeyId, false},
    {"\x55\x1d\x0f", "its key usage", ReadKeyUsage},
    {"\x55\x1d\x11", "a subject alternative name, which must be no IPv4-mapped address,", ReadAlternativeNames},
    {"\x55\x1d\x13", "its extension basicConstraints", ReadBasicConstraints},
    {"\x55\x1d\x1e", "a name constraint", ReadNameConstraints},
    {"\x55\x1d\x1f", "a CRL distribution point", ReadDistributionPoints},
    {"\x55\x1d\x20", "its list of policies, which must have each once,", ReadCertificatePolicies},
    {"\x55\x1d\x21", "a policy mapping", ReadPolicyMappings, true, GoRelease::kV1_24},
    {"\x55\x1d\x23", "its authority key identifier, which must not be critical,", ReadAuthorityKeyId, false},
    {"\x55\x1d\x24", "a policy constraint", ReadPolicyConstraints, true, GoRelease::kV1_24},
    {"\x55\x1d\x25", "its extended key usage", ReadExtendedKeyUsage},
    {"\x55\x1d\x36", "its extension inhibitAnyPolicy", ReadInhibitAnyPolicy, true, GoRelease::kV1_24},
    {"\x2b\x06\x01\x05\x05\x07\x01\x01", "its authority information access, which must not be critical,",
     ReadAuthorityAccess, false},
};

}  // namespace

CertificateExtensions ReadCertificateExtensions(ByteView list, DerStatus& status) {
  CertificateExtensions out;
  std::vector<Extension> extensions;
  std::vector<ByteView> oids;
  DerReader reader(list, status);
  while (reader.More()) oids.push_back(extensions.emplace_back(reader.NextExtension()).oid);
  status.Begin("its list of extensions, which must have each once,");
  reader.Require(status.release <= GoRelease::kV1_18 || !HasDuplicateViews(std::move(oids)));
  for (const Extension& extension : extensions) {
    const auto* const known = std::ranges::find(kKnownExtensions, extension.oid, &KnownExtension::oid);
    bool understood = false;
    if (known != std::end(kKnownExtensions) && status.release >= known->since) {
      status.Begin(known->name);
      reader.Require(known->may_be_critical || !extension.critical || status.release <= GoRelease::kV1_22);
      understood = known->read(reader.Over(extension.value), out);
    }
    if (extension.critical && !understood && out.unhandled_critical.empty()) out.unhandled_critical = extension.oid;
  }
  return out;
}

}  // namespace grapevine::msp
