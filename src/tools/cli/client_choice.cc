#include "cli/client_choice.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <filesystem>

#include "base/escaping.h"
#include "config/source.h"
#include "dev/running_networks.h"
#include "os/read_file.h"
#include "project/yaml_tree.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct ProfileSetting {
  std::string ClientProfile::* member;
  const char* variable;
  const char* option;  // null: the setting may be missing
};

constexpr std::array<ProfileSetting, 7> kProfileSettings = {{
    {&ClientProfile::address, "CORE_PEER_ADDRESS", "--address"},
    {&ClientProfile::msp_id, "CORE_PEER_LOCALMSPID", "--msp-id"},
    {&ClientProfile::msp_folder, "CORE_PEER_MSPCONFIGPATH", "--msp"},
    {&ClientProfile::tls_root_file, "CORE_PEER_TLS_ROOTCERT_FILE", nullptr},
    {&ClientProfile::tls_certificate_file, "CORE_PEER_TLS_CLIENTCERT_FILE", nullptr},
    {&ClientProfile::tls_key_file, "CORE_PEER_TLS_CLIENTKEY_FILE", nullptr},
    {&ClientProfile::server_name, "CORE_PEER_TLS_SERVERHOSTOVERRIDE", nullptr},
}};

void FillIn(ClientProfile& profile, const ClientProfile& other) {
  for (const ProfileSetting& setting : kProfileSettings) {
    if ((profile.*setting.member).empty()) profile.*setting.member = other.*setting.member;
  }
  if (!profile.tls_root_pem.empty()) profile.tls_root_file.clear();
}

// Returns the options, completed from the peer that is named, else the first one of the client's organisation, else the
// first one. A relative path counts from the profile's folder, unless it leads somewhere from the working folder.
ClientProfile WithConnectionProfile(const ClientArguments& arguments, const base::YamlNode& root) {
  const base::YamlNode& organization = root["organizations"][root["client"]["organization"].Text()];
  std::vector<std::string> names = organization["peers"].Texts();
  for (const base::YamlNode& listed : root["peers"].Entries()) names.push_back(listed.key);
  const std::string name = arguments.peer.empty() && !names.empty() ? names.front() : arguments.peer;
  const base::YamlNode& peer = root["peers"][name];
  if (peer["url"].Text().empty())
    throw base::YamlError(root["peers"].line, "there is no peer '" + name + "' with a url");
  std::filesystem::path path = peer["tlsCACerts"]["path"].Text();
  if (std::error_code error; !path.empty() && !std::filesystem::exists(path, error))
    path = std::filesystem::path(arguments.connection_profile).parent_path() / path;
  ClientProfile profile = arguments.given;
  for (const std::string& pem : peer["tlsCACerts"]["pem"].Texts()) {
    if (profile.tls_root_file.empty() && !pem.empty()) profile.tls_root_pem += pem + "\n";
  }
  const base::YamlNode& options = peer["grpcOptions"];
  profile.server_name = options["ssl-target-name-override"].TextOr(options["hostnameOverride"].Text());
  FillIn(profile, {peer["url"].Text(), organization["mspid"].Text(), {}, path});
  return profile;
}

Result<ClientProfile> ProfileOfOptions(const ClientArguments& arguments) {
  if (arguments.connection_profile.empty()) return arguments.given;
  GRAPEVINE_ASSIGN(const auto& text, runtime::ReadTextFile(arguments.connection_profile, "the connection profile"));
  return project::ReadYaml(text, arguments.connection_profile, std::bind_front(WithConnectionProfile, arguments));
}

// Relative paths count from FABRIC_CFG_PATH on, as in Fabric, unless they lead somewhere from the working folder.
ClientProfile ProfileOfVariables(const runtime::ProcessEnvironment& environment) {
  ClientProfile profile;
  for (const ProfileSetting& setting : kProfileSettings) {
    profile.*setting.member = runtime::ReadVariable(environment, setting.variable);
  }
  const std::filesystem::path origin = runtime::ReadVariable(environment, "FABRIC_CFG_PATH");
  for (std::string* path :
       {&profile.msp_folder, &profile.tls_root_file, &profile.tls_certificate_file, &profile.tls_key_file}) {
    std::error_code error;
    if (!path->empty() && !std::filesystem::exists(*path, error)) *path = origin / *path;
  }
  if (runtime::ReadVariable(environment, "CORE_PEER_TLS_ENABLED") == "false") profile.tls_root_file.clear();
  return profile;
}

// Returns the channel that is named, else one that has the chaincode, else any; among them one that the organisation
// has a peer in.
const DevChannel& ChooseDevChannel(const DevPlan& plan, const ClientArguments& arguments, const std::string& msp_id) {
  const auto rank = [&](const DevChannel& channel) {
    const bool has_chaincode = std::ranges::any_of(plan.chaincodes, [&](const DevDefinition& one) {
      return one.name == arguments.chaincode && one.channel == channel.name;
    });
    return std::array{channel.name == arguments.channel, has_chaincode, plan.PeerFor(msp_id, channel).msp_id == msp_id};
  };
  return *std::ranges::max_element(plan.channels, {}, rank);
}

bool HasDevUser(const DevLayout& layout, const DevOrganization& organization, const std::string& user) {
  std::error_code ignored;
  return std::filesystem::exists(layout.UserMsp(organization, user), ignored);
}

// Returns the MSP id of the only organisation that has the user, else an empty text.
std::string FindHomeOfUser(const RunningNetwork& network, const std::string& user) {
  std::vector<std::string> homes;
  for (const DevOrganization& organization : network.plan.organizations) {
    if (HasDevUser(network.layout, organization, user)) homes.push_back(organization.msp_id);
  }
  return homes.size() == 1 ? homes.front() : std::string();
}

// Returns the MSP id for which `dev env` or --run has set the variables, else an empty text. They name the
// administrator only because Fabric's command line needs that one.
std::string FindPresetOrganization(const RunningNetwork& network, const runtime::ProcessEnvironment& environment) {
  const auto has = [&](const char* name, const std::string& value) {
    return runtime::ReadVariable(environment, name) == value;
  };
  for (const DevOrganization& one : network.plan.organizations) {
    if (has("GRAPEVINE_DEV", network.layout.root) && has("MSP_ID", one.msp_id) &&
        has("CORE_PEER_LOCALMSPID", one.msp_id) &&
        has("CORE_PEER_MSPCONFIGPATH", network.layout.UserMsp(one, kDevAdmin))) {
      return one.msp_id;
    }
  }
  return {};
}

Result<void> ChooseInNetwork(const RunningNetwork& network, const ClientArguments& arguments, const std::string& preset,
                             const std::string& default_user, ChosenClient& chosen) {
  const DevPlan& plan = network.plan;
  const auto addressed =
      std::ranges::find(plan.peers, chosen.profile.address, [&](const DevNode& one) { return plan.Address(one.port); });
  std::string msp_id = addressed == plan.peers.end() ? "" : addressed->msp_id;
  if (!arguments.organization.empty()) {
    GRAPEVINE_ASSIGN(const auto& named, FindDevOrganization(plan, arguments.organization));
    msp_id = named->msp_id;
  }
  if (!chosen.profile.address.empty() && addressed == plan.peers.end()) return {};
  if (msp_id.empty() && !arguments.user.empty()) msp_id = FindHomeOfUser(network, arguments.user);
  if (msp_id.empty()) msp_id = preset;
  if (!preset.empty() && !chosen.profile.msp_folder.empty() && arguments.given.msp_folder.empty()) {
    msp_id = preset;
    chosen.profile.msp_folder.clear();
  }
  const DevChannel& channel = ChooseDevChannel(plan, arguments, msp_id);
  const DevNode& peer = addressed == plan.peers.end() ? plan.PeerFor(msp_id, channel) : *addressed;
  const DevOrganization& organization = plan.organization(msp_id.empty() ? peer.msp_id : msp_id);
  std::string user = arguments.user.empty() ? default_user : arguments.user;
  if (arguments.user.empty() && std::ranges::count(organization.users, user) == 0) user = organization.default_user();
  if (!arguments.user.empty() && !HasDevUser(network.layout, organization, user)) {
    return Fail(ErrorCode::kNotFound,
                "{0} has no user '{1}': name the organisation with --org, or make the user with `grapevine dev user "
                "add {1} --org {0}`",
                organization.msp_id, user);
  }
  if (chosen.profile.msp_folder.empty() && !arguments.connection_profile.empty()) {
    chosen.profile.msp_id = arguments.given.msp_id;  // The network's keys bring their own MSP id.
  }
  if (!preset.empty() && preset != peer.msp_id) chosen.profile.tls_root_file = arguments.given.tls_root_file;
  FillIn(chosen.profile, DevProfile(network.layout, plan, peer, organization, user));
  chosen.channel = channel.name;
  chosen.admin_socket = FindAdminSocket(network, peer.name);
  return {};
}

// The node's own identity is no user's: channels do not let peers invoke chaincodes.
void ChooseAtNode(const config::Configuration& node, ChosenClient& chosen) {
  if (!chosen.profile.address.empty() && chosen.profile.address != node.address) return;
  ClientProfile own{.address = node.address, .msp_id = node.organization, .msp_folder = {}, .tls_root_file = {}};
  if (node.tls.enabled) own.tls_root_file = node.tls.root_cert_file;
  if (node.tls.enabled && node.tls.client_auth_required && chosen.profile.tls_certificate_file.empty()) {
    own.tls_certificate_file = node.tls.client_cert_file.empty() ? node.tls.cert_file : node.tls.client_cert_file;
    own.tls_key_file = node.tls.client_key_file.empty() ? node.tls.key_file : node.tls.client_key_file;
  }
  FillIn(chosen.profile, own);
  chosen.admin_socket = node.admin_socket;
}

// The variables name a token even if there is no core.yaml.
std::optional<config::Pkcs11Keys> FindUserToken(const std::string& path,
                                                const runtime::ProcessEnvironment& environment) {
  config::ConfigValues variables;
  config::OverrideFromEnvironment(environment, variables);
  const auto loaded = runtime::LoadConfiguration(path, environment);
  const config::Configuration settings =
      loaded ? loaded->reading.configuration : config::ReadConfiguration(variables).configuration;
  return config::UsesToken(settings) ? std::optional(settings.pkcs11) : std::nullopt;
}

}  // namespace

void AddPeerOptions(CLI::App& command, ClientArguments& client) {
  command.add_option("--address", client.given.address, "Any peer (default: $CORE_PEER_ADDRESS)")
      ->type_name("HOST:PORT");
  command.add_option("--tls-root", client.given.tls_root_file, "Its TLS CA (default: $CORE_PEER_TLS_ROOTCERT_FILE)")
      ->type_name("FILE");
  command.add_option("--msp", client.given.msp_folder, "The user's MSP folder (default: $CORE_PEER_MSPCONFIGPATH)")
      ->type_name("FOLDER");
  command.add_option("--msp-id", client.given.msp_id, "The user's organisation (default: $CORE_PEER_LOCALMSPID)")
      ->type_name("MSPID");
}

void AddProfileOptions(CLI::App& command, ClientArguments& client) {
  command.add_option("--profile", client.connection_profile, "Connection profile with the peer")->type_name("FILE");
  command.add_option("--peer", client.peer, "Its name there (default: the first)")
      ->type_name("NAME")
      ->needs("--profile");
}

Result<ChosenClient> ChooseClient(const ClientArguments& arguments, const runtime::ProcessEnvironment& environment,
                                  const std::string& default_user) {
  const bool names_network = !arguments.folder.empty() || !arguments.organization.empty() || !arguments.user.empty();
  GRAPEVINE_ASSIGN(const auto& given, ProfileOfOptions(arguments));
  ChosenClient chosen{.profile = given, .channel = {}, .admin_socket = {}};
  ClientProfile variables = ProfileOfVariables(environment);
  // The keys of one organisation are of no use with the connection profile of another.
  const bool has_profile_id = given.msp_id != arguments.given.msp_id;
  if (has_profile_id && !variables.msp_id.empty() && variables.msp_id != given.msp_id) variables.msp_folder.clear();
  if (!arguments.connection_profile.empty()) variables.server_name.clear();
  if (!names_network && arguments.config.empty()) FillIn(chosen.profile, variables);
  chosen.has_named_peer = !chosen.profile.address.empty();
  const bool needs_tls = chosen.profile.address.starts_with("grpcs://");
  const bool is_plain = chosen.profile.address.starts_with("grpc://");
  if (needs_tls || is_plain) chosen.profile.address.erase(0, chosen.profile.address.find("//") + 2);
  if (chosen.profile.address.ends_with('/')) chosen.profile.address.pop_back();
  if (arguments.config.empty()) {
    const auto network = FindRunningNetwork(arguments.folder);
    // A project's network goes before a core.yaml while it starts, too.
    const auto own = FindRunningNetwork(arguments.folder, NetworkStage::kStartingOrReady);
    const bool is_unclear = !network && chosen.profile.address.empty() &&
                            (network.error().code == ErrorCode::kInvalid || (own && !own->is_foreign));
    if (!network && (names_network || is_unclear)) return std::unexpected(network.error());
    if (network) {
      const std::string preset = FindPresetOrganization(*network, environment);
      GRAPEVINE_TRY(ChooseInNetwork(*network, arguments, preset, default_user, chosen));
    }
  }
  if (chosen.admin_socket.empty()) {
    const auto node = runtime::LoadConfiguration(
        arguments.config, arguments.config.empty() ? environment : runtime::ProcessEnvironment());
    if (!node && !arguments.config.empty()) return std::unexpected(node.error());
    if (node) ChooseAtNode(node->reading.configuration, chosen);
    if (chosen.profile.msp_folder.empty()) chosen.profile.msp_folder = variables.msp_folder;
  }
  if (chosen.profile.address.empty()) {
    if (arguments.config.empty() && FindRunningNetwork(arguments.folder, NetworkStage::kStartingOrReady)) {
      GRAPEVINE_TRY(FindRunningNetwork(arguments.folder));
    }
    return Fail(ErrorCode::kNotFound,
                "which peer? Start a network with `grapevine dev`, or name a peer's core.yaml with --config, or a peer "
                "with --address, --profile or CORE_PEER_ADDRESS");
  }
  for (const ProfileSetting& setting : kProfileSettings) {
    if (setting.option == nullptr || !(chosen.profile.*setting.member).empty()) continue;
    return Fail(ErrorCode::kNotFound, "which user calls {}? Set {} or {}", chosen.profile.address, setting.option,
                setting.variable);
  }
  if (is_plain) chosen.profile.tls_root_file = chosen.profile.tls_root_pem = "";
  if (needs_tls && !chosen.profile.has_tls())
    return Fail(ErrorCode::kNotFound, "grpcs:// needs the peer's TLS CA: set --tls-root");
  const bool is_named = names_network || !(arguments.config + given.address).empty();
  if (!is_named && !arguments.only_reads) {
    const std::string& address = chosen.profile.address;
    GRAPEVINE_TRY(CheckForkIsNotMeant(address, "--address " + address, !chosen.channel.empty()));
  }
  chosen.profile.token = FindUserToken(arguments.config, environment);
  return chosen;
}

Result<void> CheckForkIsNotMeant(const std::string& target, const std::string& options, bool is_development) {
  for (const RunningNetwork& fork : ListOwnForks()) {
    const auto has_target = [&](const DevNode& peer) { return fork.plan.Address(peer.port) == target; };
    if (is_development && (fork.forked_peer != target || std::ranges::any_of(fork.plan.peers, has_target))) continue;
    return Fail(
        ErrorCode::kDenied,
        "a fork runs for this project, but the shell's variables name {}, so nothing was sent. For the fork add "
        "--folder {}; for the real network add {}",
        Printable(target), Printable(base::QuoteForShell(fork.layout.root)), Printable(options));
  }
  return {};
}

std::vector<std::string> ListOwnProfilePeers(const std::string& connection_profile) {
  const auto list = [](const base::YamlNode& root) {
    return root["organizations"][root["client"]["organization"].Text()]["peers"].Texts();
  };
  const std::string text = runtime::ReadTextFile(connection_profile, "the connection profile").value_or("");
  return project::ReadYaml(text, connection_profile, list).value_or(std::vector<std::string>());
}

}  // namespace grapevine::tools
