// The routes register and identities.
#include "ca/call.h"
#include "ca/rights.h"

namespace grapevine::ca {
namespace {

constexpr std::size_t kSecretLetters = 12;
constexpr std::int64_t kNoMoreEnrollments = -2;  // A change sets the limit 0 with it, because 0 means no change.

// Empty fields are those that the client has left out.
struct IdentityFields {
  std::string id;
  std::string type;
  std::string secret;
  std::string affiliation;  // "." is the root
  std::int64_t max_enrollments = 0;
  Attributes attributes = {};

  std::string AffiliationOr(const std::string& other) const {
    return affiliation.empty() ? other : affiliation == "." ? std::string() : affiliation;
  }
};

Refusable<IdentityFields> ReadIdentityFields(const Call& call) {
  IdentityFields fields{.id = call.body.Text("id"),
                        .type = call.body.Text("type"),
                        .secret = call.body.Text("secret"),
                        .affiliation = call.body.Text("affiliation"),
                        .max_enrollments = call.body.Number("max_enrollments")};
  const auto attributes = call.body.Objects("attrs").value_or(std::vector<Fields>());
  std::size_t position = 0;
  for (const Fields& item : attributes) {
    fields.attributes[item.Text("name")] = {item.Text("value"), item.Flag("ecert"), position++};
  }
  GRAPEVINE_TRY(call.CheckBody());
  return fields;
}

std::string MakeSecret(const Settings& settings) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::string secret = settings.random_bytes(kSecretLetters);
  for (char& letter : secret) letter = kLetters[static_cast<unsigned char>(letter) % kLetters.size()];
  return secret;
}

Refusable<std::int64_t> ChooseLimit(std::int64_t wanted, std::int64_t most) {
  if (wanted < kUnlimited) {
    return Refuse(400, 82,
                  fmt::format("Max enrollment in registration request may not be less than -1, but was {}", wanted));
  }
  if (wanted == 0) return most;
  if (most == kUnlimited) return wanted;
  if (wanted == kUnlimited) return Refuse(400, 82, "Registration for infinite enrollments is not allowed");
  if (wanted <= most) return wanted;
  return Refuse(400, 82,
                fmt::format("Requested enrollments ({}) exceeds maximum allowable enrollments ({})", wanted, most));
}

// Returns the secret.
Refusable<std::string> RegisterIdentity(Call& call, const IdentityFields& fields) {
  std::string secret = fields.secret.empty() ? MakeSecret(call.settings) : fields.secret;
  Identity identity{.id = fields.id,
                    .secret_hash = HashSecret(fields.id, secret),
                    .type = fields.type.empty() ? call.caller.type : fields.type,
                    .affiliation = fields.AffiliationOr(call.caller.affiliation),
                    .attributes = fields.attributes};
  if (auto problem = CheckManages(call.caller, identity); !problem.empty()) return Forbid(problem);
  if (!call.registry.HasAffiliation(identity.affiliation)) {
    call.unknown_affiliation = identity.affiliation;
    return Forbid(ExplainUnknownAffiliation(call.registry, identity.affiliation));
  }
  if (auto problem = CheckAttributes(call.caller, fields.attributes, fields.attributes); !problem.empty()) {
    return Forbid(problem);
  }
  GRAPEVINE_ASSIGN(identity.max_enrollments, ChooseLimit(fields.max_enrollments, call.settings.max_enrollments));
  const Identity* const known = call.registry.Find(fields.id);
  if (known != nullptr && (!known->is_provisional || call.registry.LoginsOf(fields.id).enrollments > 0)) {
    return Refuse(409, 74, fmt::format("Identity '{}' is already registered", fields.id));
  }
  const auto committed = call.Commit({.written = {.identities = {{fields.id, WithFixedAttributes(identity)}}}});
  if (!committed) return std::unexpected(committed.error());
  call.location = "/api/v1/identities/" + EscapeName(fields.id);
  if (fields.id.empty()) call.warning = "registered an identity without an id, which cannot enrol";
  return secret;
}

// Returns the identity that the target names.
Refusable<Identity> FindManaged(const Call& call) {
  const Identity* const identity = call.registry.Find(*call.target.name);
  if (identity == nullptr) {
    return Refuse(404, 63, "Failed to get User: sql: no rows in result set",
                  fmt::format("'{}' is not registered", *call.target.name));
  }
  if (auto problem = CheckManages(call.caller, *identity); !problem.empty()) return Forbid(problem);
  return *identity;
}

nlohmann::json DescribeChanged(const Call& call, const Identity& identity, const std::string& secret) {
  nlohmann::json described = DescribeIdentity(identity);
  if (identity.attributes.empty()) described.erase("attrs");
  if (identity.max_enrollments == 0) described.erase("max_enrollments");
  if (!secret.empty()) described["secret"] = secret;
  return call.Named(std::move(described));
}

}  // namespace

nlohmann::json DescribeIdentity(const Identity& identity) {
  nlohmann::json attributes = nlohmann::json::array();
  for (const auto& [name, attribute] : InOrder(identity.attributes)) {
    attributes.push_back({{"name", name}, {"value", attribute.value}});
    if (attribute.ecert) attributes.back()["ecert"] = true;
  }
  return {{"id", identity.id},
          {"type", identity.type},
          {"affiliation", identity.affiliation},
          {"attrs", std::move(attributes)},
          {"max_enrollments", identity.max_enrollments}};
}

Outcome Register(Call& call) {
  GRAPEVINE_ASSIGN(const auto& fields, ReadIdentityFields(call));
  GRAPEVINE_ASSIGN(const auto& secret, RegisterIdentity(call, fields));
  return nlohmann::json{{"secret", secret}};
}

Outcome AddIdentity(Call& call) {
  GRAPEVINE_ASSIGN(const auto& fields, ReadIdentityFields(call));
  if (fields.id.empty()) return Refuse(400, 52, "Missing 'ID' in request to add a new identity");
  GRAPEVINE_ASSIGN(const auto& secret, RegisterIdentity(call, fields));
  return DescribeChanged(call, *call.registry.Find(fields.id), secret);
}

Outcome ListIdentities(Call& call) {
  if (auto problem = CheckRegistrar(call.caller); !problem.empty()) return Forbid(problem);
  nlohmann::json managed = nlohmann::json::array();
  for (const auto& [id, identity] : call.registry.records().identities) {
    if (CheckManages(call.caller, identity).empty()) managed.push_back(DescribeIdentity(identity));
  }
  return nlohmann::json{{"identities", std::move(managed)}, {"caname", call.settings.name}};
}

Outcome GetIdentity(Call& call) {
  GRAPEVINE_ASSIGN(const auto& identity, FindManaged(call));
  return call.Named(DescribeIdentity(identity));
}

Outcome ModifyIdentity(Call& call) {
  GRAPEVINE_ASSIGN(auto&& identity, FindManaged(call));
  GRAPEVINE_ASSIGN(const auto& fields, ReadIdentityFields(call));
  Attributes changed = fields.attributes;
  if (!fields.affiliation.empty()) {
    identity.affiliation = fields.AffiliationOr({});
    SetAttribute(changed, "hf.Affiliation", identity.affiliation, true);
  }
  if (!fields.type.empty()) {
    identity.type = fields.type;
    SetAttribute(changed, "hf.Type", identity.type, true);
  }
  for (const auto& [name, attribute] : InOrder(changed)) {
    SetAttribute(identity.attributes, name, attribute.value, attribute.ecert);
    if (attribute.value.empty()) identity.attributes.erase(name);
  }
  if (!call.registry.HasAffiliation(identity.affiliation)) {
    call.unknown_affiliation = identity.affiliation;
    return Refuse(400, 58, fmt::format("Affiliation '{}' is not supported", identity.affiliation),
                  ExplainUnknownAffiliation(call.registry, identity.affiliation));
  }
  std::string problem = CheckManages(call.caller, identity);
  if (problem.empty()) problem = CheckAttributes(call.caller, fields.attributes, identity.attributes);
  if (!problem.empty()) return Forbid(problem);
  if (fields.max_enrollments == kNoMoreEnrollments) {
    identity.max_enrollments = 0;
  } else if (fields.max_enrollments != 0) {
    GRAPEVINE_ASSIGN(identity.max_enrollments, ChooseLimit(fields.max_enrollments, call.settings.max_enrollments));
  }
  Change change;
  if (!fields.secret.empty()) {
    identity.secret_hash = HashSecret(identity.id, fields.secret);
    change.written.logins[identity.id] = {.enrollments = call.registry.LoginsOf(identity.id).enrollments};
  }
  change.written.identities[identity.id] = identity;
  GRAPEVINE_TRY(call.Commit(change));
  return DescribeChanged(call, identity, fields.secret);
}

Refusable<void> PlanRemoval(const Call& call, const Identity& identity, Change& change) {
  if (auto problem = CheckManages(call.caller, identity); !problem.empty()) return Forbid(problem);
  if (identity.id == call.caller.id && !call.is_forced()) {
    return Refuse(403, 56, "Need to use 'force' option to delete your own identity");
  }
  change.removed_identities.push_back(identity.id);
  PlanRevocations(call, identity.id, change);
  return {};
}

Outcome RemoveIdentity(Call& call) {
  if (!call.settings.allows_removal) return Refuse(403, 56, "Identity removal is disabled");
  GRAPEVINE_ASSIGN(const auto& identity, FindManaged(call));
  Change change;
  Refusable<void> done = PlanRemoval(call, identity, change);
  if (done) done = call.Commit(change);
  if (!done) return std::unexpected(done.error());
  return DescribeChanged(call, identity, {});
}

}  // namespace grapevine::ca
