#include "ca/authority.h"

#include <algorithm>
#include <array>

#include "base/access_table.h"
#include "base/ascii.h"
#include "ca/call.h"
#include "ca/rights.h"
#include "config/value.h"

namespace grapevine::ca {
namespace {

struct Route {
  std::string_view method;
  std::string_view path;  // ends in a slash if a name follows
  Refusable<void> (*authenticate)(Call&);
  Outcome (*answer)(Call&);
  unsigned status = 200;
};

constexpr std::array<Route, 19> kRoutes = {{
    {"GET", "cainfo", nullptr, GetInfo},
    {"HEAD", "cainfo", nullptr, GetInfo},
    {"POST", "cainfo", nullptr, GetInfo},
    {"POST", "enroll", AuthenticateBySecret, Enroll, 201},
    {"POST", "reenroll", AuthenticateByToken, Reenroll, 201},
    {"POST", "register", AuthenticateByToken, Register, 201},
    {"POST", "revoke", AuthenticateByToken, Revoke},
    {"POST", "gencrl", AuthenticateByToken, GenerateCrl},
    {"GET", "certificates", AuthenticateByToken, ListCertificates},
    {"GET", "identities", AuthenticateByToken, ListIdentities},
    {"POST", "identities", AuthenticateByToken, AddIdentity, 201},
    {"GET", "identities/", AuthenticateByToken, GetIdentity},
    {"PUT", "identities/", AuthenticateByToken, ModifyIdentity},
    {"DELETE", "identities/", AuthenticateByToken, RemoveIdentity},
    {"GET", "affiliations", AuthenticateByToken, ListAffiliations},
    {"POST", "affiliations", AuthenticateByToken, AddAffiliation, 201},
    {"GET", "affiliations/", AuthenticateByToken, GetAffiliation},
    {"PUT", "affiliations/", AuthenticateByToken, RenameAffiliation},
    {"DELETE", "affiliations/", AuthenticateByToken, RemoveAffiliation},
}};

// A route is served only if its row in the table of access rules agrees on whether callers are authenticated.
bool HasAccessRule(const Route& route) {
  const std::string path = fmt::format("/{}", route.path.substr(0, route.path.find('/')));
  const base::AccessRule* const rule = base::FindAccessRule(base::Listener::kDevAuthority, path);
  return rule != nullptr && (rule->audience == base::Audience::kAnyone) == (route.authenticate == nullptr);
}

Outcome Serve(const Route& route, Call& call) {
  const bool is_open = route.authenticate == nullptr;
  // Fabric's CA decodes the body of these three before it looks at the header.
  if (route.path == "register" || route.path == "revoke" || route.path == "gencrl") {
    if (call.request.body.empty()) return Refuse(400, 4, "Empty request body");
    GRAPEVINE_TRY(call.CheckBody());
  }
  if (!is_open && call.request.authorization.empty()) return Refuse(401, 2, "No authorization header");
  std::string name = call.target.Argument("ca");
  if (name.empty()) {
    name = call.body.Text("caname");
    GRAPEVINE_TRY(call.CheckBody());
  }
  if (!name.empty() && name != call.settings.name) {
    call.unknown_ca = name;
    return Refuse(404, 19, fmt::format("CA '{}' does not exist", name),
                  fmt::format("the client must be given this CA's name, '{}'", call.settings.name));
  }
  if (!is_open) {
    GRAPEVINE_TRY(route.authenticate(call));
    const bool needs_body = route.method == "POST" || route.method == "PUT";
    if (needs_body && call.request.body.empty()) return Refuse(400, 4, "Empty request body");
  }
  return route.answer(call);
}

base::HttpResponse Envelope(unsigned status, Outcome outcome) {
  nlohmann::json body = {{"errors", nlohmann::json::array()}, {"messages", nlohmann::json::array()}};
  body["success"] = outcome.has_value();
  body["result"] = outcome ? std::move(*outcome) : nlohmann::json("");
  if (!outcome) body["errors"].push_back({{"code", outcome.error().code}, {"message", outcome.error().message}});
  return {.status = status,
          .headers = {{"Content-Type", "application/json"}},
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)};
}

Answer AnswerRefusal(const Request& request, const Refusal& refusal) {
  return {.response = Envelope(refusal.status, std::unexpected(refusal)),
          .notice = fmt::format("refused {} {} with code {}: {}{}{}", request.method,
                                request.target.substr(0, request.target.find('?')), refusal.code, refusal.message,
                                refusal.cause.empty() ? "" : ": ", refusal.cause)};
}

}  // namespace

bool Call::is_forced() const { return config::ParseBoolean(base::ToLower(target.Argument("force"))).value_or(false); }

Authority::Authority(Settings settings, Issuer issuer, Registry registry)
    : settings_(std::move(settings)), issuer_(std::move(issuer)), registry_(std::move(registry)) {}

base::Result<Authority> Authority::Open(Settings settings, base::FileSystem& files, std::string folder) {
  GRAPEVINE_ASSIGN(auto&& issuer, Issuer::Load(settings.certificate, settings.key));
  GRAPEVINE_ASSIGN(auto&& registry, Registry::Open(files, std::move(folder), settings.configured));
  return Authority(std::move(settings), std::move(issuer), std::move(registry));
}

Answer Authority::Handle(const Request& request, base::WallTime now) {
  const std::optional<Target> target = Target::Parse(request.target);
  const std::string path = !target ? "" : target->route + (target->name ? "/" : "");
  if (std::ranges::count(kRoutes, path, &Route::path) == 0) {
    return {.response = {.status = 404, .headers = {{"Content-Type", "text/plain"}}, .body = "404 page not found\n"},
            .notice = fmt::format("refused {} {}: there is no such route{}", request.method, request.target,
                                  path == "idemix/" ? ", since it issues no Idemix credentials" : "")};
  }
  const auto* const route = std::ranges::find_if(kRoutes, [&](const Route& one) {
    return one.path == path && one.method == request.method && HasAccessRule(one);
  });
  if (route == kRoutes.end()) {
    return AnswerRefusal(request, {405, 1, fmt::format("Method {} is not allowed", request.method)});
  }
  Call call{.settings = settings_,
            .issuer = issuer_,
            .registry = registry_,
            .request = request,
            .target = *target,
            .body = Fields(request.body),
            .now = std::chrono::floor<std::chrono::seconds>(now)};
  Outcome outcome = Serve(*route, call);
  if (!outcome) {
    Answer refused = AnswerRefusal(request, outcome.error());
    refused.unknown_ca = std::move(call.unknown_ca);
    refused.unknown_affiliation = std::move(call.unknown_affiliation);
    return refused;
  }
  Answer answer{.response = Envelope(route->status, std::move(outcome)), .notice = std::move(call.warning)};
  if (!call.location.empty()) answer.response.headers.emplace_back("Location", call.location);
  return answer;
}

base::Result<std::string> Authority::AddUser(const NewUser& user, base::WallTime now) {
  using base::ErrorCode;
  const Identity* const known = registry_.Find(user.id);
  Identity identity = known ? *known : Identity{.id = user.id, .secret_hash = HashSecret(user.id, user.secret)};
  if (identity.is_revoked) return base::Fail(ErrorCode::kDenied, "'{}' is revoked; choose another name", user.id);
  identity.type = user.type.value_or(identity.type);
  identity.affiliation = user.affiliation.value_or(identity.affiliation);
  if (!registry_.HasAffiliation(identity.affiliation)) {
    return base::Fail(ErrorCode::kInvalid, "{}", ExplainUnknownAffiliation(registry_, identity.affiliation));
  }
  Attributes given;
  for (const auto& [name, value] : user.attributes) {
    given[name] = {value, true};
    SetAttribute(identity.attributes, name, value, true);
    if (value.empty()) identity.attributes.erase(name);
  }
  std::string problem = CheckAttributes(BootstrapIdentity("", ""), given, identity.attributes);
  if (problem.empty()) problem = CheckSubject({.common_names = {user.id}});
  if (!problem.empty()) return base::Fail(ErrorCode::kInvalid, "{}", problem);
  Change change;
  identity = change.written.identities[user.id] = WithFixedAttributes(identity);
  auto certificate =
      Certify(settings_, issuer_, identity, {.public_key = user.public_key, .attributes = DefaultAttributes(identity)},
              std::chrono::floor<std::chrono::seconds>(now), change);
  if (!certificate) return certificate;
  GRAPEVINE_TRY(registry_.Commit(change));
  return certificate;
}

base::Result<std::string> Authority::RevokeUser(const std::string& id, const std::string& certificate,
                                                base::WallTime now) {
  const Time time = std::chrono::floor<std::chrono::seconds>(now);
  Change change;
  for (const auto& entry : registry_.records().certificates) {
    if (entry.second.owner == id) change.written.certificates.insert(entry);
  }
  if (!certificate.empty()) {
    GRAPEVINE_ASSIGN(const auto& read, msp::Certificate::FromPem(certificate));
    const Time expiry = std::chrono::floor<std::chrono::seconds>(read->not_after());
    change.written.certificates.emplace(ShortHex(read->serial()),
                                        IssuedCertificate{id, certificate, expiry.time_since_epoch().count()});
  }
  if (const Identity* const identity = registry_.Find(id)) {
    (change.written.identities[id] = *identity).is_revoked = true;
  } else if (change.written.certificates.empty()) {
    return base::Fail(base::ErrorCode::kNotFound, "'{}' is not registered", id);
  }
  std::map<std::string, Time> revoked;
  for (auto& [serial, issued] : change.written.certificates) {
    if (issued.revoked_at == 0) issued.revoked_at = time.time_since_epoch().count();
    revoked[serial] = Time(std::chrono::seconds(issued.revoked_at));
  }
  GRAPEVINE_TRY(registry_.Commit(change));
  return issuer_.ListRevoked(revoked, time, std::chrono::floor<std::chrono::seconds>(issuer_.root().not_after()));
}

}  // namespace grapevine::ca
