#include "dev/dev_keys.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <random>
#include <utility>

#include "dev/dev_files.h"
#include "dev/ignored_keys.h"
#include "dev/planned_identities.h"
#include "msp/certificate.h"
#include "os/read_file.h"
#include "project/texts.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Seeds of earlier releases lack this word. Their organisations have a second root for TLS, which their chains name.
constexpr char kOneRoot[] = "one-root";

struct KeySeed {
  std::uint64_t value = 0;
  bool has_one_root = true;
};

// The keys let their holder install chaincodes, and so run programs as this user: no two folders have the same.
Result<KeySeed> KeepSeed(const DevLayout& layout) {
  const std::string path = layout.own() + "/seed";
  KeySeed seed;
  const auto text = ReadPlainFile(path, "the seed of the network's keys");
  if (text && std::from_chars(text->data(), text->data() + text->size(), seed.value).ec == std::errc()) {
    seed.has_one_root = text->contains(kOneRoot);
    return seed;
  }
  std::random_device device;
  seed.value = (std::uint64_t{device()} << 32) | device();
  GRAPEVINE_TRY(PutFile(path, fmt::format("{} {}\n", seed.value, kOneRoot), kSecretFile));
  return seed;
}

// Fabric CA's client names a root after the server's host, its port and this text.
std::string EnrolledRootSuffix(const DevAuthority& ca) {
  return (ca.name.empty() ? "" : "-" + project::ReplaceAll(project::ReplaceAll(ca.name, ".", "-"), "/", "-")) + ".pem";
}

// Adds the names under which Fabric CA's client stores the same certificates. Applications open one name or the other.
void AddEnrolledNames(const DevOrganization& planned, const testnet::Organization& made, DevFiles& files) {
  // The test network's ordering organisation has its TLS root only once, so replacing that file replaces the root.
  const bool only_orders =
      !made.nodes.empty() && std::ranges::count(made.nodes, testnet::Role::kPeer, &testnet::Member::role) == 0;
  if (!only_orders) files["msp/tlscacerts/ca.crt"] = made.tls_ca.certificate;
  const std::string root = fmt::format("msp/cacerts/localhost-{}{}", planned.ca->port, EnrolledRootSuffix(*planned.ca));
  files[root] = made.ca.certificate;
  for (const testnet::Member& user : made.users) {
    files["users/" + user.name + "/" + root] = made.ca.certificate;
    files["users/" + user.name + "/msp/signcerts/cert.pem"] = user.certificate;
  }
  for (const testnet::Member& node : made.nodes) {
    const std::string folder = node.role == testnet::Role::kPeer ? "peers" : OrderersFolder(planned);
    files[folder + "/" + node.name + "/tls/signcerts/cert.pem"] = node.tls_certificate;
  }
}

// Returns the files of an organisation's folder by their full paths.
DevFiles KeyFilesOf(const DevLayout& layout, const DevOrganization& planned, const testnet::Organization& made) {
  DevFiles tree = testnet::OrganizationTree(made, OrderersFolder(planned));
  if (planned.ca) AddEnrolledNames(planned, made, tree);
  DevFiles files;
  for (auto& [name, content] : tree) {
    std::filesystem::path path = layout.Organization(planned) + "/" + name;
    if (path.filename() == "priv_sk") path.replace_filename(planned.key_file);
    files[path] = std::move(content);
  }
  return files;
}

// A root's subject and the name of its file may change with the plan, but its key does not.
bool IsRootFile(const std::string& path, const testnet::Authority& root) {
  const std::string text = ReadPlainFile(path, "a root").value_or("");
  if (text == root.certificate) return true;
  const auto certificate = msp::Certificate::FromPem(text);
  return certificate && (*certificate)->public_key().spki_der() == root.issuer.key.SpkiDer();
}

// Keys never change. Certificates do when the plan does, so they are the network's own if their root is.
Result<void> CheckOwnKeys(const DevLayout& layout, const DevOrganization& planned, const testnet::Organization& made,
                          const DevFiles& files) {
  const std::string folder = layout.Organization(planned);
  const auto roots = runtime::ListFolder(folder + "/ca").value_or(std::vector<std::string>());
  const bool has_own_root =
      std::ranges::any_of(roots, [&](const std::string& path) { return IsRootFile(path, made.ca); });
  for (const auto& [path, content] : files) {
    if (path.ends_with("/config.yaml") || (has_own_root && !IsPrivateKey(content))) continue;
    const auto present = ReadPlainFile(path, "a key or certificate");
    if (present ? *present == content : present.error().code == ErrorCode::kNotFound) continue;
    return Fail(ErrorCode::kInvalid,
                "'{}' has the keys of another network, which stay untouched (for example {}): move that folder away, "
                "and those of the other organisations (`./network.sh down` removes them), or name another --folder",
                folder, path.substr(folder.size() + 1));
  }
  return {};
}

// Leaves the certificate alone that a client has enrolled into a user's folder, beside a key of its own.
void KeepEnrolledCertificates(DevFiles& files) {
  std::vector<std::string> enrolled;
  for (const auto& [name, content] : files) {
    const std::filesystem::path folder = std::filesystem::path(name).parent_path();
    if (folder.filename() != "keystore") continue;
    for (const std::string& other : runtime::ListFolder(folder).value_or(std::vector<std::string>())) {
      if (other.ends_with(".new") || ReadPlainFile(other, "a key") == content) continue;
      enrolled.push_back(folder.parent_path() / "signcerts/cert.pem");
    }
  }
  for (const std::string& certificate : enrolled) files.erase(certificate);
}

// Removes what an earlier plan has left and what would confuse clients: a key or root under another name, and the
// settings of node OUs.
void RemoveOutdatedFiles(const DevOrganization& planned, const testnet::Organization& made, const DevFiles& files) {
  std::error_code ignored;
  for (const auto& [name, content] : files) {
    const std::filesystem::path folder = std::filesystem::path(name).parent_path();
    if (!made.has_node_ous && folder.filename() == "cacerts") {
      std::filesystem::remove(folder.parent_path() / "config.yaml", ignored);
    }
    const bool has_roots = folder.filename() == "cacerts";
    if (folder.filename() != "keystore" && !has_roots) continue;
    for (const std::string& other : runtime::ListFolder(folder).value_or(std::vector<std::string>())) {
      const bool is_own_name = other.ends_with("-cert.pem") || (planned.ca && other.contains("/cacerts/localhost-") &&
                                                                other.ends_with(EnrolledRootSuffix(*planned.ca)));
      if (files.contains(other) || (has_roots && !is_own_name)) continue;
      if (has_roots ? IsRootFile(other, made.ca) : ReadPlainFile(other, "a key") == content)
        std::filesystem::remove(other, ignored);
    }
  }
}

// A home that another server has used is no reason to refuse the start: only its certificates are out of date.
Result<void> WriteAuthorityHome(const DevLayout& layout, const DevOrganization& planned, const DevKeys& keys,
                                std::vector<std::string>& warnings) {
  const std::string home = layout.root + "/" + planned.ca->home;
  const std::string& root = keys.organizations.at(planned.msp_id).ca.certificate;
  if (ReadPlainFile(home + "/ca-cert.pem", "a root") &&
      !IsRootFile(home + "/ca-cert.pem", keys.organizations.at(planned.msp_id).ca)) {
    warnings.push_back(fmt::format(
        "'{}/ca-cert.pem' is the root of another CA, and stays untouched: remove it if an application reads it", home));
    return {};
  }
  return PutFiles(
      layout, {{home + "/ca-cert.pem", root}, {home + "/tls-cert.pem", keys.AuthorityServer(planned).tls_certificate}});
}

}  // namespace

const testnet::Member& DevKeys::Of(const DevNode& node) const {
  return *std::ranges::find(organizations.at(node.msp_id).nodes, node.name, &testnet::Member::name);
}

testnet::Member DevKeys::AuthorityServer(const DevOrganization& organization) const {
  return testnet::IssueMember(config, organizations.at(organization.msp_id), testnet::Role::kPeer,
                              organization.ca->host);
}

Result<DevKeys> MakeKeys(const DevLayout& layout, const DevPlan& plan) {
  GRAPEVINE_ASSIGN(const auto& seed, KeepSeed(layout));
  DevKeys keys{.config = {.seed = seed.value}, .organizations = {}};
  for (const DevOrganization& organization : plan.organizations) {
    testnet::OrganizationShape shape{.domain = organization.domain(),
                                     .msp_id = organization.msp_id,
                                     .users = {organization.users.begin() + 1, organization.users.end()},
                                     .has_node_ous = organization.has_node_ous,
                                     .has_one_root = seed.has_one_root,
                                     .root_subject = RootSubjectOf(organization),
                                     .root_name = organization.root_name,
                                     .tls_names = organization.tls_names};
    shape.tls_names.insert(shape.tls_names.end(), plan.hosts.begin(), plan.hosts.end());
    for (const DevNode& peer : plan.peers) {
      if (peer.msp_id == shape.msp_id) shape.peers.push_back(peer.name);
    }
    for (const DevNode& orderer : plan.orderers) {
      if (orderer.msp_id == shape.msp_id) shape.orderers.push_back(orderer.name);
    }
    keys.organizations.emplace(shape.msp_id, testnet::MakeOrganization(keys.config, shape));
    CertifyPlannedUsers(keys.config, organization, keys.organizations.at(shape.msp_id));
  }
  return keys;
}

Result<std::vector<std::string>> WriteKeys(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys) {
  std::map<std::string, DevFiles> trees;  // by MSP id
  for (const DevOrganization& planned : plan.organizations) {
    const testnet::Organization& made = keys.organizations.at(planned.msp_id);
    DevFiles& files = trees[planned.msp_id] = KeyFilesOf(layout, planned, made);
    GRAPEVINE_TRY(CheckOwnKeys(layout, planned, made, files));
    KeepEnrolledCertificates(files);
  }
  std::vector<std::string> warnings;
  for (const DevOrganization& planned : plan.organizations) {
    Result<void> done = IgnoreOrganization(layout, planned);
    if (done) done = PutFiles(layout, trees.at(planned.msp_id));
    if (done && planned.ca && !planned.ca->home.empty()) done = WriteAuthorityHome(layout, planned, keys, warnings);
    if (!done) return std::unexpected(done.error());
    RemoveOutdatedFiles(planned, keys.organizations.at(planned.msp_id), trees.at(planned.msp_id));
  }
  return warnings;
}

}  // namespace grapevine::tools
