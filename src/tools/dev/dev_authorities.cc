#include "dev/dev_authorities.h"

#include <algorithm>
#include <random>
#include <utility>

#include "base/ascii.h"
#include "dev/dev_files.h"
#include "dev/plan_corrections.h"
#include "dev/planned_identities.h"
#include "endorsement/proposal_log.h"
#include "os/read_file.h"
#include "rpc/socket_owner.h"

namespace grapevine::tools {

using base::Result;

namespace {

std::string AdminIdOf(const DevAuthority& authority) { return authority.admin.substr(0, authority.admin.find(':')); }

// Returns the types of the identities that the test network's scripts register, by their ids.
std::map<std::string, std::string> TestNetworkIdentities(const DevPlan& plan, const DevOrganization& organization) {
  std::map<std::string, std::string> types;
  const auto add_nodes = [&](const std::vector<DevNode>& nodes, const char* type) {
    for (const DevNode& node : nodes) {
      if (node.msp_id == organization.msp_id) types[node.name.substr(0, node.name.find('.'))] = type;
    }
  };
  add_nodes(plan.peers, "peer");
  types[types.empty() ? "ordererAdmin" : organization.label() + "admin"] = "admin";
  add_nodes(plan.orderers, "orderer");
  for (const std::string& user : organization.users) {
    if (user != kDevAdmin) types.emplace(base::ToLower(user), "client");
  }
  return types;
}

}  // namespace

std::string DeviceRandomBytes(std::size_t count) {
  std::random_device device;
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>(device());
  return bytes;
}

ca::Settings DevAuthorities::SettingsOf(const DevOrganization& organization) const {
  const DevAuthority planned = organization.ca.value_or(DevAuthority());
  const testnet::Authority& root = world_.keys.organizations.at(organization.msp_id).ca;
  ca::Records configured{.affiliations = {planned.affiliations.begin(), planned.affiliations.end()}};
  // Their secrets are well known, so a developer who chooses another one for the first identity does not get them.
  if (planned.admin == DevAuthority().admin) {
    for (const auto& [id, type] : TestNetworkIdentities(world_.plan, organization)) {
      // A project's scripts may never have registered them, and its application then does.
      configured.identities[id] = ca::WithFixedAttributes({.id = id,
                                                           .secret_hash = ca::HashSecret(id, id + "pw"),
                                                           .type = type,
                                                           .is_provisional = world_.layout.is_project});
    }
  }
  const std::string admin = AdminIdOf(planned);
  configured.identities[admin] = ca::BootstrapIdentity(admin, planned.admin.substr(admin.size() + 1));
  for (const project::Enrollment& identity : organization.identities) {
    ca::Identity record = RecordOf(identity);
    if (identity.id == admin) {
      record.secret_hash = configured.identities[admin].secret_hash;
      record.attributes.merge(configured.identities[admin].attributes);
    }
    configured.identities[identity.id] = std::move(record);
    // The CA knows the certificates in the users' folders, so that it can revoke them.
    const auto& users = world_.keys.organizations.at(organization.msp_id).users;
    const auto user = std::ranges::find(users, identity.user + "@" + organization.domain(), &testnet::Member::name);
    if (user == users.end()) continue;
    const auto expiry =
        std::chrono::floor<std::chrono::seconds>(world_.keys.config.not_before + world_.keys.config.lifetime);
    configured.certificates[ca::ShortHex(base::ToHex(user->serial))] = {identity.id, user->certificate,
                                                                        expiry.time_since_epoch().count()};
  }
  return {.name = planned.name,
          .certificate = root.certificate,
          .key = root.issuer.key.PrivatePem(),
          .configured = std::move(configured),
          .max_enrollments = planned.max_enrollments,
          .allows_removal = planned.allows_removal,
          .accepts_old_tokens = true,
          .adopts_certificates = true,  // Wallets outlast --fresh and `restore`.
          .warns_of_roles = organization.has_node_ous,
          .other_root_remedy = kOtherKeysRemedy,
          .random_bytes = DeviceRandomBytes};
}

Result<ca::Authority*> DevAuthorities::Open(const DevOrganization& organization) {
  if (!opened_.contains(organization.msp_id)) {
    const std::string folder = world_.layout.authorities() + "/" + organization.msp_id;
    const Result<void> inside = CheckInside(world_.layout, ca::Registry::FileIn(folder));
    if (!inside) return std::unexpected(inside.error());
    GRAPEVINE_ASSIGN(auto&& opened, ca::Authority::Open(SettingsOf(organization), world_.files, folder));
    opened_.emplace(organization.msp_id, std::move(opened));
  }
  return &opened_.at(organization.msp_id);
}

// The test network leaves the CA's first identity enrolled there, and the samples register their users with it. What
// the developer has enrolled or configured there stays.
Result<void> DevAuthorities::WriteClientHome(const DevOrganization& organization) const {
  constexpr std::string_view kMark = "# `grapevine dev` writes this file at each start, as long as it has this line.\n";
  const DevAuthority& planned = *organization.ca;
  const std::string home = world_.layout.Organization(organization);
  DevFiles files;
  const std::string settings = home + "/fabric-ca-client-config.yaml";
  if (runtime::ReadTextFile(settings, "settings").value_or(std::string(kMark)).starts_with(kMark)) {
    files[settings] = fmt::format(
        "{}url: http{}://{}\n"
        "tls: {{certfiles: [tlsca/tls{}]}}\n"
        "csr: {{names: [{{C: US, ST: North Carolina, O: Hyperledger}}]}}\n",
        kMark, planned.has_tls ? "s" : "", world_.plan.Address(planned.port), organization.root_file());
  }
  const auto key =
      testnet::EcKey::Derive(world_.keys.config.seed, "first identity of the CA of " + organization.domain());
  const std::string key_file = fmt::format("{}/msp/keystore/{}_sk", home, base::ToHex(key.Ski()));
  const auto present = runtime::ListFolder(home + "/msp/keystore").value_or(std::vector<std::string>());
  if (std::ranges::all_of(present, [&](const std::string& path) { return path == key_file; })) {
    const std::string id = AdminIdOf(planned);
    files[key_file] = key.PrivatePem();
    files[home + "/msp/signcerts/cert.pem"] =
        testnet::IssueCertificate({.subject = {.organization = {}, .unit = "client", .common_name = id},
                                   .serial = crypto::Sha256({key.point(), id}).ToString().substr(0, 16),
                                   .not_before = world_.keys.config.not_before,
                                   .not_after = world_.keys.config.not_before + world_.keys.config.lifetime,
                                   .dns_names = {},
                                   .ip_addresses = {}},
                                  key, world_.keys.organizations.at(organization.msp_id).ca.issuer);
  }
  return PutFiles(world_.layout, files);
}

Result<void> DevAuthorities::Start() {
  for (const DevOrganization& organization : world_.plan.organizations) {
    if (!organization.ca) continue;
    GRAPEVINE_TRY(WriteClientHome(organization));
    const auto tls_identity = [this, &organization]() -> Result<std::shared_ptr<const rpc::TlsIdentity>> {
      if (!organization.ca->has_tls) return nullptr;
      const testnet::Member server = world_.keys.AuthorityServer(organization);
      return rpc::TlsIdentity::FromPem(server.tls_certificate, server.tls_key.PrivatePem());
    };
    auto server = AuthorityServer::Listen(
        world_.waiter.loop(), world_.plan.listen_address, organization.ca->port,
        {.tls_identity = tls_identity,
         .answer = [this, &organization](const base::HttpRequest& request) { return Answer(organization, request); },
         .report = [this, &organization](const std::string& line) { Report(organization, line); }});
    if (server) {
      servers_.push_back(std::move(*server));
    } else {
      Report(organization, "does not start: " + server.error().message);
    }
  }
  return {};
}

base::HttpResponse DevAuthorities::Answer(const DevOrganization& organization, const base::HttpRequest& request) {
  const auto authority = Open(organization);
  if (!authority) {
    Report(organization, "cannot answer: " + authority.error().message);
    return {.status = 500, .headers = {{"Content-Type", "text/plain"}}, .body = authority.error().message + "\n"};
  }
  const bool is_from_other_user = !world_.plan.is_exposed() && !rpc::IsOwnerOrRoot(request.client, request.server);
  const auto header = request.headers.find("authorization");
  ca::Answer answer = (*authority)
                          ->Handle({.method = request.method,
                                    .target = request.target,
                                    .authorization = header == request.headers.end() ? "" : header->second,
                                    .body = request.body,
                                    .is_from_other_user = is_from_other_user},
                                   world_.waiter.loop().WallNow());
  if (!answer.notice.empty()) Report(organization, answer.notice);
  const std::string correction = CorrectAuthority(organization, answer.unknown_ca, answer.unknown_affiliation);
  if (!correction.empty()) world_.Say(fmt::format("[ca {}] {}", organization.msp_id, correction));
  return std::move(answer.response);
}

void DevAuthorities::Report(const DevOrganization& organization, const std::string& line) const {
  world_.Say(fmt::format("[ca {}] {}", organization.msp_id, endorsement::ShortenForLog(line)));
}

}  // namespace grapevine::tools
