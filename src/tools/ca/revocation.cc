// The routes revoke, gencrl and certificates.
#include "base/ascii.h"
#include "base/base64.h"
#include "ca/call.h"
#include "ca/rights.h"
#include "config/value.h"

namespace grapevine::ca {
namespace {

constexpr std::chrono::hours kCrlLifetime{24};
constexpr char kRevoker[] = "hf.Revoker";

struct Period {
  std::optional<Time> start = {};
  std::optional<Time> end = {};

  bool is_given() const { return start || end; }
  bool is_reversed() const { return start && end && *start > *end; }
  bool Contains(std::int64_t seconds) const {
    const Time when{std::chrono::seconds(seconds)};
    return (!start || *start <= when) && (!end || when <= *end);
  }
};

// Returns the list's PEM in base64.
Refusable<std::string> MakeCrl(const Call& call, const Period& revocation, const Period& expiry) {
  std::map<std::string, Time> revoked;
  for (const auto& [serial, issued] : call.registry.records().certificates) {
    if (issued.revoked_at != 0 && revocation.Contains(issued.revoked_at) && expiry.Contains(issued.expires_at)) {
      revoked[serial] = Time(std::chrono::seconds(issued.revoked_at));
    }
  }
  const auto pem = call.issuer.ListRevoked(revoked, call.now, call.now + kCrlLifetime);
  if (!pem) return Refuse(500, 0, "Failed to generate CRL: " + pem.error().message);
  return base::EncodePaddedBase64(*pem);
}

// An identity needs no right to revoke what is its own.
std::string CheckRevoker(const Call& call, const std::string& owner) {
  return owner == call.caller.id ? "" : CheckRight(call.caller, kRevoker);
}

std::unexpected<Refusal> UnknownOwner(const std::string& id) {
  return Refuse(404, 10, fmt::format("Identity {} was not found: it is not registered", id));
}

Refusable<Change> RevokeCertificate(const Call& call, const std::string& serial, const std::string& aki,
                                    const std::string& id) {
  const std::string named = fmt::format("Certificate with serial {} and AKI {}", serial, aki);
  const auto& issued = call.registry.records().certificates;
  const auto found = issued.find(serial);
  if (found == issued.end() || aki != call.issuer.aki()) {
    return Refuse(404, 8, named + " was not found: this CA has not issued it");
  }
  IssuedCertificate certificate = found->second;
  if (auto problem = CheckRevoker(call, certificate.owner); !problem.empty()) return Forbid(problem);
  if (certificate.revoked_at != 0) return Refuse(404, 66, named + " was already revoked");
  if (!id.empty() && id != certificate.owner) return Refuse(400, 9, named + " is not owned by " + id);
  const Identity* const owner = call.registry.Find(certificate.owner);
  if (owner == nullptr) return UnknownOwner(certificate.owner);
  if (serial != call.caller_serial) {
    if (auto problem = CheckManages(call.caller, *owner); !problem.empty()) return Forbid(problem);
  }
  certificate.revoked_at = call.now.time_since_epoch().count();
  return Change{.written = {.certificates = {{serial, certificate}}}};
}

Refusable<Change> RevokeIdentity(const Call& call, const std::string& id) {
  if (id.empty()) return Refuse(400, 15, "Either Name or Serial and AKI are required for a revoke request");
  if (auto problem = CheckRevoker(call, id); !problem.empty()) return Forbid(problem);
  const Identity* const identity = call.registry.Find(id);
  if (identity == nullptr) return UnknownOwner(id);
  if (id != call.caller.id) {
    if (auto problem = CheckManages(call.caller, *identity); !problem.empty()) return Forbid(problem);
  }
  Change change{.written = {.identities = {{id, *identity}}}};
  change.written.identities[id].is_revoked = true;
  PlanRevocations(call, id, change);
  return change;
}

struct TimeFilter {
  Period period;
  bool is_excluded = false;  // the query has notrevoked or notexpired
};

// `state` is "revoked" or "expired", and `noun` the word of Fabric's messages for it.
Refusable<TimeFilter> ReadTimeFilter(const Call& call, const std::string& state, std::string_view noun) {
  const auto invalid = [](const std::string& reason) { return Refuse(400, 67, "Invalid Request: " + reason); };
  TimeFilter filter;
  for (const auto& [key, limit] :
       {std::pair(state + "_start", &filter.period.start), std::pair(state + "_end", &filter.period.end)}) {
    const std::string text = call.target.Argument(key);
    if (text.empty()) continue;
    *limit = ParseTimeFilter(text, call.now);
    if (!*limit) return invalid(fmt::format("Invalid '{}' value: '{}' is no time, date or distance", key, text));
  }
  const std::string flag = base::ToLower(call.target.Argument("not" + state));
  if (!flag.empty() && !config::ParseBoolean(flag)) return invalid(fmt::format("'not{}' is true or false", state));
  filter.is_excluded = config::ParseBoolean(flag).value_or(false);
  if (filter.is_excluded && filter.period.is_given()) {
    return invalid(fmt::format("Can't specify {} time filter and the 'not{}' filter", noun, state));
  }
  return filter;
}

}  // namespace

void PlanRevocations(const Call& call, const std::string& id, Change& change) {
  for (const auto& [serial, issued] : call.registry.records().certificates) {
    if (issued.owner != id || issued.revoked_at != 0) continue;
    (change.written.certificates[serial] = issued).revoked_at = call.now.time_since_epoch().count();
  }
}

Outcome Revoke(Call& call) {
  const std::string id = call.body.Text("id");
  const std::string serial = ShortHex(call.body.Text("serial"));
  const std::string aki = ShortHex(call.body.Text("aki"));
  const bool wants_crl = call.body.Flag("gencrl");
  GRAPEVINE_TRY(call.CheckBody());
  GRAPEVINE_ASSIGN(const auto& change,
                   serial.empty() || aki.empty() ? RevokeIdentity(call, id) : RevokeCertificate(call, serial, aki, id));
  GRAPEVINE_TRY(call.Commit(change));
  nlohmann::json result = {{"RevokedCerts", nullptr}, {"CRL", ""}};
  if (change.written.certificates.empty()) return result;
  for (const auto& [revoked, certificate] : change.written.certificates) {
    result["RevokedCerts"].push_back({{"Serial", revoked}, {"AKI", call.issuer.aki()}});
  }
  call.warning = fmt::format(
      "revoked a certificate of '{}'. Peers accept it until the channel's configuration has the CRL; `grapevine dev "
      "user revoke` puts it there",
      change.written.certificates.begin()->second.owner);
  if (!wants_crl) return result;
  GRAPEVINE_ASSIGN(result["CRL"], MakeCrl(call, {}, {}));
  return result;
}

Outcome GenerateCrl(Call& call) {
  const Period revocation{call.body.When("revokedafter"), call.body.When("revokedbefore")};
  const Period expiry{call.body.When("expireafter"), call.body.When("expirebefore")};
  GRAPEVINE_TRY(call.CheckBody());
  if (auto problem = CheckRight(call.caller, "hf.GenCRL"); !problem.empty()) return Forbid(problem);
  if (revocation.is_reversed() || expiry.is_reversed()) {
    return Refuse(400, 36,
                  fmt::format("Invalid '{0}after' value. It must not be a timestamp greater than '{0}before'",
                              revocation.is_reversed() ? "revoked" : "expire"));
  }
  GRAPEVINE_ASSIGN(const auto& crl, MakeCrl(call, revocation, expiry));
  return nlohmann::json{{"CRL", crl}};
}

Outcome ListCertificates(Call& call) {
  const std::string problem = CheckRegistrar(call.caller);
  if (!problem.empty() && !CheckRight(call.caller, kRevoker).empty()) return Forbid(problem + ", and " + kRevoker);
  GRAPEVINE_ASSIGN(const auto& revoked, ReadTimeFilter(call, "revoked", "revocation"));
  GRAPEVINE_ASSIGN(const auto& expired, ReadTimeFilter(call, "expired", "expiration"));
  const Period expiry = expired.is_excluded ? Period{.start = call.now} : expired.period;
  const auto matches = [&](const char* key, const std::string& value, bool is_hex) {
    const std::string wanted = call.target.Argument(key);
    return wanted.empty() || (is_hex ? ShortHex(wanted) : wanted) == value;
  };
  nlohmann::json listed = nlohmann::json::array();
  for (const auto& [serial, issued] : call.registry.records().certificates) {
    const Identity* const owner = call.registry.Find(issued.owner);
    const bool has_wanted_state = issued.revoked_at == 0
                                      ? !revoked.period.is_given()
                                      : !revoked.is_excluded && revoked.period.Contains(issued.revoked_at);
    if (IsWithin(owner == nullptr ? "" : owner->affiliation, call.caller.affiliation) && has_wanted_state &&
        expiry.Contains(issued.expires_at) && matches("id", issued.owner, false) && matches("serial", serial, true) &&
        matches("aki", call.issuer.aki(), true)) {
      listed.push_back({{"PEM", issued.pem}});
    }
  }
  return nlohmann::json{{"certs", std::move(listed)}, {"caname", call.target.Argument("ca")}};
}

}  // namespace grapevine::ca
