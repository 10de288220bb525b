// The routes cainfo, enroll and reenroll.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "base/base64.h"
#include "ca/call.h"
#include "ca/rights.h"
#include "msp/pem.h"

namespace grapevine::ca {
namespace {

constexpr char kFabricCaVersion[] = "v1.5.21";  // Java's client chooses the form of its tokens by it.
constexpr std::chrono::hours kCertificateLifetime{8760};
constexpr std::chrono::hours kCaLifetime{43800};
constexpr std::size_t kSerialBytes = 20;

struct AttributeRequest {
  std::string name;
  bool is_optional = false;
};

// Clients expect the fields of Idemix, even if they are empty.
nlohmann::json ServerInfo(const Call& call, const char* version) {
  return {{"CAName", call.settings.name},
          {"CAChain", base::EncodePaddedBase64(call.settings.certificate)},
          {"IssuerPublicKey", ""},
          {"IssuerRevocationPublicKey", ""},
          {"Version", version}};
}

std::vector<std::string> UnitsOf(const Identity& identity) {
  std::vector<std::string> units = {identity.type};
  for (const auto part : std::views::split(identity.affiliation, '.')) units.emplace_back(part.begin(), part.end());
  return units;
}

std::string WarnOfUnits(const Identity& identity) {
  const std::vector<std::string> units = UnitsOf(identity);
  const auto is_role = [](const std::string& unit) {
    return unit == "client" || unit == "peer" || unit == "admin" || unit == "orderer";
  };
  if (std::ranges::count_if(units, is_role) == 1) return {};
  return fmt::format(
      "enrolled '{}' with OU={}. A channel with NodeOUs accepts only certificates with exactly one of client, peer, "
      "admin and orderer: register with the type (npm: role) client",
      identity.id, fmt::join(units, "+OU="));
}

Refusable<std::map<std::string, std::string>> RequestedAttributes(const Identity& identity,
                                                                  const std::vector<AttributeRequest>& requests) {
  std::map<std::string, std::string> attributes;
  std::vector<std::string> missing;
  for (const AttributeRequest& request : requests) {
    const auto found = identity.attributes.find(request.name);
    if (found != identity.attributes.end()) attributes[request.name] = found->second.value;
    if (found == identity.attributes.end() && !request.is_optional) missing.push_back(request.name);
  }
  if (missing.empty()) return attributes;
  return Refuse(500, 0,
                fmt::format("Failed to find requested attributes: The following required attributes are missing: [{}]",
                            fmt::join(missing, " ")));
}

Refusable<SigningRequest> ReadSigningRequest(const std::string& pem, const std::string& id) {
  const auto block = msp::DecodePem(pem);
  if (!block) return Refuse(400, 31, "CSR Decode failed", "certificate_request is no PEM text");
  auto request = SigningRequest::Parse(block->content);
  if (!request) return Refuse(400, 31, "CSR Decode failed", request.error().message);
  const std::vector<std::string>& names = request->subject.common_names;
  if (names.empty() || names.back() != id) {
    return Refuse(403, 77, "The CSR subject common name must equal the enrollment ID",
                  fmt::format("it is '{}', not '{}'", fmt::join(names, "', '"), id));
  }
  return std::move(*request);
}

Refusable<CertificateContent> ReadEnrollment(const Call& call) {
  const std::string pem = call.body.Text("certificate_request");
  const std::string profile = call.body.Text("profile");
  const auto hosts = call.body.Texts("hosts");
  CertificateContent content{.not_before = call.body.When("notbefore").value_or(Time())};
  const auto listed = call.body.Objects("attr_reqs");
  std::vector<AttributeRequest> wanted;
  for (const Fields& item : listed.value_or(std::vector<Fields>())) {
    wanted.push_back({item.Text("name"), item.Flag("optional")});
  }
  GRAPEVINE_TRY(call.CheckBody());

  GRAPEVINE_ASSIGN(const auto& request, ReadSigningRequest(pem, call.caller.id));
  if (!profile.empty() && profile != "tls" && profile != "ca") {
    return Refuse(500, 0, fmt::format("Invalid profile: '{}'", profile), "the profiles are tls and ca");
  }
  if (!profile.empty()) content.profile = profile == "tls" ? Profile::kTls : Profile::kCa;
  if (content.profile == Profile::kCa || request.asks_for_ca) {
    if (auto problem = CheckRight(call.caller, "hf.IntermediateCA"); !problem.empty()) return Forbid(problem);
  }
  if (auto problem = CheckSubject(request.subject); !problem.empty()) {
    return Refuse(400, 80, "CSR input validation failed: " + problem);
  }
  GRAPEVINE_ASSIGN(const auto& attributes, RequestedAttributes(call.caller, wanted));
  if (!request.has_valid_signature) {
    return Refuse(500, 0, "Certificate signing failure: the request is not signed with its key");
  }
  content.subject = request.subject;
  content.alternative_names = hosts ? AlternativeNames::FromHosts(*hosts) : request.alternative_names;
  content.public_key = request.public_key;
  content.attributes = listed ? attributes : DefaultAttributes(call.caller);
  return content;
}

// `change` is committed with the certificate.
Outcome IssueToCaller(Call& call, Change change) {
  GRAPEVINE_ASSIGN(auto&& content, ReadEnrollment(call));
  if (content.profile == Profile::kIdentity && call.settings.warns_of_roles) call.warning = WarnOfUnits(call.caller);
  const auto pem = Certify(call.settings, call.issuer, call.caller, std::move(content), call.now, change);
  if (!pem) return Refuse(500, 0, "Certificate signing failure: " + pem.error().message);
  GRAPEVINE_TRY(call.Commit(change));
  return nlohmann::json{{"Cert", base::EncodePaddedBase64(*pem)}, {"ServerInfo", ServerInfo(call, "")}};
}

}  // namespace

std::optional<std::map<std::string, std::string>> DefaultAttributes(const Identity& identity) {
  std::map<std::string, std::string> attributes;
  for (const auto& [name, attribute] : identity.attributes) {
    if (attribute.ecert) attributes[name] = attribute.value;
  }
  if (attributes.empty()) return std::nullopt;
  return attributes;
}

std::string CheckSubject(const Subject& subject) {
  struct Limit {
    const std::vector<std::string>& values;
    const char* name;
    std::size_t bytes;
  };
  for (const Limit& limit :
       {Limit{subject.common_names, "CN", 64}, Limit{subject.serial_numbers, "serial number", 64},
        Limit{subject.countries, "country name", 2}, Limit{subject.localities, "locality name", 128},
        Limit{subject.states, "state name", 128}, Limit{subject.organizations, "organization name", 64},
        Limit{subject.units, "organizational unit name", 64}}) {
    for (const std::string& value : limit.values) {
      if (value.size() <= limit.bytes) continue;
      return fmt::format("The {} '{}' exceeds the maximum character limit of {}", limit.name, value, limit.bytes);
    }
  }
  return {};
}

base::Result<std::string> Certify(const Settings& settings, const Issuer& issuer, const Identity& identity,
                                  CertificateContent content, Time now, Change& change) {
  using std::chrono::floor;
  using std::chrono::seconds;
  content.subject.common_names = {identity.id};
  content.subject.units = UnitsOf(identity);
  const Time root_expiry = floor<seconds>(issuer.root().not_after());
  if (root_expiry < now) return base::Fail(base::ErrorCode::kInvalid, "the CA's root certificate has expired");
  content.not_before = std::max(content.not_before, floor<seconds>(issuer.root().not_before()));
  const auto lifetime = content.profile == Profile::kCa ? kCaLifetime : kCertificateLifetime;
  content.not_after = std::min<Time>(std::chrono::round<std::chrono::minutes>(now) + lifetime, root_expiry);
  content.serial = settings.random_bytes(kSerialBytes);
  content.serial.front() &= 0x7f;
  auto pem = issuer.Issue(content);
  if (!pem) return pem;
  change.written.certificates[ShortHex(base::ToHex(content.serial))] = {
      .owner = identity.id, .pem = *pem, .expires_at = content.not_after.time_since_epoch().count()};
  return pem;
}

Outcome GetInfo(Call& call) { return ServerInfo(call, kFabricCaVersion); }

Outcome Enroll(Call& call) {
  Logins logins = call.registry.LoginsOf(call.caller.id);
  ++logins.enrollments;
  return IssueToCaller(call, {.written = {.logins = {{call.caller.id, logins}}}});
}

Outcome Reenroll(Call& call) { return IssueToCaller(call, {}); }

}  // namespace grapevine::ca
