#include "dev/dev_users.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/printable.h"
#include "dev/dev_files.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(DevUserRequest, name, organization, type, affiliation, attributes)

namespace {

constexpr std::chrono::days kUserRenewalMargin{30};
constexpr std::chrono::days kRenewedUserLifetime{365};

Result<ca::NewUser> ReadNewUser(const DevUserRequest& request, const DevOrganization& organization) {
  if (!IsDevName(request.name)) return Fail(ErrorCode::kInvalid, "the name of a user has {}", kDevNameRule);
  if (std::ranges::count(organization.users, request.name) > 0) {
    return Fail(ErrorCode::kInvalid,
                "the network makes {} itself at each start: choose another name, or give it attributes below `users` "
                "in grapevine-dev.yaml",
                request.name);
  }
  ca::NewUser user{.id = request.name, .secret = request.name + "pw"};
  if (organization.ca && organization.ca->admin.starts_with(request.name + ":")) {
    return Fail(ErrorCode::kInvalid, "{} is the CA's first identity: choose another name", request.name);
  }
  // A CA whose first identity has no well-known secret gets no other such identity.
  constexpr std::size_t kSecretBytes = 12;
  if (organization.ca && organization.ca->admin != DevAuthority().admin) {
    user.secret = base::ToHex(DeviceRandomBytes(kSecretBytes));
  }
  if (!request.type.empty()) user.type = request.type;
  if (!request.affiliation.empty()) user.affiliation = request.affiliation == "." ? "" : request.affiliation;
  for (const std::string& attribute : request.attributes) {
    const std::size_t equals = attribute.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return Fail(ErrorCode::kInvalid, "--attr '{}' is not NAME=VALUE, such as role=doctor", Printable(attribute));
    }
    user.attributes[attribute.substr(0, equals)] = attribute.substr(equals + 1);
  }
  return user;
}

Result<void> CheckUserKeys(const std::string& folder, const std::string& own_key) {
  for (const std::string& path : runtime::ListFolder(folder + "/keystore").value_or(std::vector<std::string>())) {
    if (runtime::ReadTextFile(path, "a key") == own_key) continue;
    return Fail(ErrorCode::kInvalid,
                "'{}' has a key that the network did not make, which stays untouched: remove that folder, or choose "
                "another name",
                folder);
  }
  return {};
}

// The certificate has the names of both cryptogen and `fabric-ca-client`.
DevFiles UserFiles(const std::string& folder, const DevOrganization& planned, const testnet::Organization& made,
                   const testnet::Member& member) {
  DevFiles files = {{folder + "/signcerts/cert.pem", member.certificate}};
  for (const auto& [subfolder, contents] : testnet::LocalMspFolder(made, member)) {
    for (const auto& [name, content] : contents) {
      files[std::filesystem::path(folder) / subfolder / (subfolder == "keystore" ? planned.key_file : name)] = content;
    }
  }
  return files;
}

std::string DescribeUser(const ca::Identity& identity) {
  std::vector<std::string> parts = {"type " + identity.type};
  if (!identity.affiliation.empty()) parts.push_back("affiliation " + identity.affiliation);
  for (const auto& [name, attribute] : identity.attributes) {
    if (attribute.ecert && !name.starts_with("hf.")) parts.push_back(name + "=" + attribute.value);
  }
  return Printable(fmt::format("{}", fmt::join(parts, ", ")));
}

}  // namespace

Result<std::string> EncodeUserRequest(const DevUserRequest& request) try {
  return nlohmann::json(request).dump();
} catch (const nlohmann::json::exception&) {
  return Fail(ErrorCode::kInvalid, "names and attributes must be UTF-8");
}

Result<DevUserRequest> DecodeUserRequest(const std::string& encoded) try {
  return nlohmann::json::parse(encoded).get<DevUserRequest>();
} catch (const nlohmann::json::exception&) {
  return Fail(ErrorCode::kInvalid, "the request is malformed; are the command and the network of one release?");
}

Result<std::string> AddDevUser(const DevWorld& world, DevAuthorities& authorities, const DevUserRequest& request) {
  GRAPEVINE_ASSIGN(const auto& found, FindDevOrganization(world.plan, request.organization));
  const DevOrganization& planned = *found;
  GRAPEVINE_ASSIGN(auto&& user, ReadNewUser(request, planned));

  // The key follows from the name, so that it stays when the attributes change.
  const testnet::Organization& made = world.keys.organizations.at(planned.msp_id);
  testnet::Member member =
      testnet::IssueMember(world.keys.config, made, testnet::Role::kClient, user.id + "@" + made.domain);
  user.public_key = member.key.SpkiDer();
  const std::string folder = world.layout.UserMsp(planned, user.id);
  GRAPEVINE_TRY(CheckUserKeys(folder, member.key.PrivatePem()));
  GRAPEVINE_ASSIGN(const auto& authority, authorities.Open(planned));
  const bool was_registered = authority->registry().Find(user.id) != nullptr;
  GRAPEVINE_ASSIGN(member.certificate, authority->AddUser(user, world.waiter.loop().WallNow()));
  GRAPEVINE_TRY(PutFiles(world.layout, UserFiles(folder, planned, made, member)));
  return fmt::format("{} {} of {}: {}\n  identity  {}\n{}", was_registered ? "Updated" : "Added", user.id,
                     planned.msp_id, DescribeUser(*authority->registry().Find(user.id)), Printable(folder),
                     was_registered || !planned.ca ? "" : "  secret    " + user.secret + "\n");
}

Result<void> RenewDevUsers(const DevWorld& world, const DevOrganization& organization) {
  const auto now = std::chrono::floor<std::chrono::seconds>(world.waiter.loop().WallNow());
  const testnet::Authority& root = world.keys.organizations.at(organization.msp_id).ca;
  const auto renew = [&](const std::string& pem) {
    const auto old = msp::Certificate::FromPem(pem);
    if (!old || (*old)->not_after() > now + kUserRenewalMargin) return std::string();
    const auto issuer = ca::Issuer::Load(root.certificate, root.issuer.key.PrivatePem());
    return issuer ? issuer->Extend(**old, now + kRenewedUserLifetime).value_or("") : "";
  };
  std::error_code error;
  for (std::filesystem::directory_iterator user(world.layout.Organization(organization) + "/users", error), end;
       !error && user != end; user.increment(error)) {
    std::map<std::string, std::string> renewed;  // Files that had the same certificate get the same one again.
    DevFiles files;
    for (const std::string& path :
         runtime::ListFolder(user->path() / "msp/signcerts").value_or(std::vector<std::string>())) {
      const auto [entry, is_new] = renewed.try_emplace(ReadPlainFile(path, "a certificate").value_or(""));
      if (is_new) entry->second = renew(entry->first);
      if (!entry->second.empty()) files[path] = entry->second;
    }
    GRAPEVINE_TRY(PutFiles(world.layout, files));
    if (!files.empty()) world.Say("Renewed the certificate of " + Printable(user->path().filename().string()));
  }
  return {};
}

}  // namespace grapevine::tools
