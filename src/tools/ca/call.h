// One request while the authority works on it, and the functions that answer the routes. It is private to src/tools/ca.
#pragma once

#include <expected>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "ca/authority.h"
#include "ca/request_parts.h"

namespace grapevine::ca {

// Applications test for Fabric's codes and messages, so the cause that Fabric only logs is apart from them.
struct Refusal {
  unsigned status = 0;
  int code = 0;
  std::string message;
  std::string cause = {};
};

template <typename T>
using Refusable = std::expected<T, Refusal>;
using Outcome = Refusable<nlohmann::json>;

inline std::unexpected<Refusal> Refuse(unsigned status, int code, std::string message, std::string cause = {}) {
  return std::unexpected(Refusal{status, code, std::move(message), std::move(cause)});
}
inline std::unexpected<Refusal> Forbid(std::string cause) {
  return Refuse(403, 71, "Authorization failure", std::move(cause));
}

struct Call {
  const Settings& settings;
  const Issuer& issuer;
  Registry& registry;
  const Request& request;
  const Target& target;
  const Fields body;
  const Time now;
  Identity caller = {};            // is set by authentication
  std::string caller_serial = {};  // of the certificate in the token
  std::string location = {};       // for the header of this name
  std::string warning = {};
  std::string unknown_ca = {};
  std::string unknown_affiliation = {};

  // Refuses if the body, or a field that was read so far, is malformed.
  Refusable<void> CheckBody() const {
    if (body.error().empty()) return {};
    return Refuse(400, 5, "Invalid request body: " + body.error());
  }
  Refusable<void> Commit(const Change& change) const {
    const auto committed = registry.Commit(change);
    if (committed) return {};
    return Refuse(500, 0, "Failed to store the change", committed.error().message);
  }
  bool is_forced() const;
  // Adds the authority's name, unless that is empty.
  nlohmann::json Named(nlohmann::json result) const {
    if (!settings.name.empty()) result["caname"] = settings.name;
    return result;
  }
};

// authentication.cc
Refusable<void> AuthenticateBySecret(Call& call);
Refusable<void> AuthenticateByToken(Call& call);

// enrollment.cc
Outcome GetInfo(Call& call);
Outcome Enroll(Call& call);
Outcome Reenroll(Call& call);
// Completes `content` with the identity's names, the validity and a serial number, adds the certificate to `change`,
// and returns its PEM.
base::Result<std::string> Certify(const Settings& settings, const Issuer& issuer, const Identity& identity,
                                  CertificateContent content, Time now, Change& change);
// Returns nothing if the identity has no attribute with `ecert`.
std::optional<std::map<std::string, std::string>> DefaultAttributes(const Identity& identity);
// Checks the lengths of the parts; the text is empty if all are allowed.
std::string CheckSubject(const Subject& subject);

// identities.cc
Outcome Register(Call& call);
Outcome ListIdentities(Call& call);
Outcome AddIdentity(Call& call);
Outcome GetIdentity(Call& call);
Outcome ModifyIdentity(Call& call);
Outcome RemoveIdentity(Call& call);
nlohmann::json DescribeIdentity(const Identity& identity);
// Adds the removal of an identity, and the revocation of its certificates, to `change`.
Refusable<void> PlanRemoval(const Call& call, const Identity& identity, Change& change);

// affiliations.cc
Outcome ListAffiliations(Call& call);
Outcome AddAffiliation(Call& call);
Outcome GetAffiliation(Call& call);
Outcome RenameAffiliation(Call& call);
Outcome RemoveAffiliation(Call& call);
// Returns the cause of a refusal, with the affiliations that there are.
std::string ExplainUnknownAffiliation(const Registry& registry, const std::string& name);

// revocation.cc
Outcome Revoke(Call& call);
Outcome GenerateCrl(Call& call);
Outcome ListCertificates(Call& call);
// Adds the revocation of the identity's certificates to `change`.
void PlanRevocations(const Call& call, const std::string& id, Change& change);

}  // namespace grapevine::ca
