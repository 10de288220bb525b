#include "project/find_network.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/ascii.h"
#include "project/configtx.h"
#include "project/configtx_network.h"
#include "project/fablo.h"
#include "project/find_chaincodes.h"
#include "project/profile_config.h"
#include "project/script_hints.h"
#include "runtime/storage/data_folder.h"

namespace grapevine::app::project {
namespace {

using base::Result;

constexpr std::size_t kMaxConfigtxFiles = 50;
constexpr std::size_t kMaxProposedCopies = 30;

std::ptrdiff_t DepthOf(const std::string& path) { return std::ranges::count(path, '/'); }

// Returns the YAML and JSON files with this name, the least deep first.
std::vector<std::string> FilesCalled(const ProjectFiles& files, const std::string& stem) {
  std::vector<std::string> paths;
  for (const std::string& path : files.paths) {
    const std::string name = LastPartOf(path);
    if (name == stem + ".yaml" || name == stem + ".yml" || name == stem + ".json") paths.push_back(path);
  }
  SortBy(paths, [](const std::string& path) { return std::tuple(DepthOf(path), path.contains("bft"), path.size()); });
  return paths;
}

// Returns the profiles of application channels. The sample file that comes with Fabric's programs has none.
std::vector<Profile> ChannelProfiles(const Configtx& configtx) {
  const auto is_of_channel = [](const Profile& profile) {
    return std::ranges::any_of(profile.application.organizations,
                               [](const auto& one) { return one.id != "SampleOrg" && !one.is_idemix; });
  };
  const bool has_plain_one = std::ranges::any_of(
      configtx.profiles, [&](const Profile& profile) { return is_of_channel(profile) && profile.consortiums.empty(); });
  std::vector<Profile> profiles;
  for (const Profile& profile : configtx.profiles) {
    if (!is_of_channel(profile) || (has_plain_one && !profile.consortiums.empty())) continue;
    if (profiles.size() == kMaxFoundCount) break;
    if (auto completed = ChannelProfile(configtx, profile.name)) profiles.push_back(std::move(*completed));
  }
  return profiles;
}

bool IsUnchangedTestNetwork(const Configtx& configtx) {
  static const std::set<std::string> kIds = {"OrdererMSP", "Org1MSP", "Org2MSP"};
  return configtx.file.contains("test-network") &&
         std::ranges::all_of(configtx.organizations, [](const auto& one) { return kIds.contains(one.id); });
}

struct ConfigtxChoice {
  std::vector<Configtx> networks;  // the most likely first
  std::vector<Configtx> later;     // files without profiles
  Notes notes;
};

Result<ConfigtxChoice> ChooseConfigtx(const ProjectFiles& files, const std::string& source) {
  std::vector<std::string> paths = FilesCalled(files, "configtx");
  std::erase_if(paths, [&](const std::string& path) { return path == source || !IsYamlFile(path); });
  paths.resize(std::min(paths.size(), kMaxConfigtxFiles));
  if (!source.empty()) paths.insert(paths.begin(), source);
  ConfigtxChoice choice;
  for (const std::string& path : paths) {
    auto configtx = files.Parse(path, ReadConfigtx);
    const bool is_network = configtx && !ChannelProfiles(*configtx).empty();
    if (!configtx) {
      // A mistake in the file that would be chosen must not lead to another network.
      const std::string text = files.TextOf(path);
      const bool is_template = text.contains("{{") || text.contains("#@") || text.contains("<%");
      const bool has_choice = !std::ranges::all_of(choice.networks, IsUnchangedTestNetwork);
      if (path == source || (source.empty() && !is_template && !has_choice)) return std::unexpected(configtx.error());
      choice.notes.push_back("A file is ignored. " + configtx.error().message);
    } else if (path == source && !is_network) {
      return base::Fail(base::ErrorCode::kInvalid,
                        "{} has no profile with application organisations; name the file that makes your channel",
                        path);
    } else if (is_network || configtx->profiles.empty()) {
      (is_network ? choice.networks : choice.later).push_back(std::move(*configtx));
    }
  }
  if (source.empty()) SortBy(choice.networks, IsUnchangedTestNetwork);
  return choice;
}

// Reports the mistakes in a profile now, instead of at the first start.
Result<ChannelConfiguration> TryProfile(const Configtx& configtx, const Profile& profile) {
  ChannelSetup setup;
  const auto add = [](std::vector<ChannelMember>& members, const ConfigtxOrganization& one) {
    if (std::ranges::count(members, one.id, &ChannelMember::msp_id) == 0) members.push_back({one.id, "", {{}}});
  };
  for (const auto& one : profile.application.organizations) add(setup.members, one);
  for (const auto& one : profile.orderer.organizations) add(setup.orderers, one);
  return MakeChannelConfiguration(configtx, profile, setup);
}

std::string NameAfterProfile(const std::string& profile) {
  std::string name = base::ToLower(profile);
  std::erase_if(name, [](char letter) { return letter != '-' && !runtime::IsChannelName(std::string("a") + letter); });
  return runtime::IsChannelName(name) ? name : "channel";
}

bool IsSystemChannel(const ChannelHint& hint) {
  std::string name = hint.name;
  std::erase(name, '-');
  return name.ends_with("syschannel") || name.ends_with("systemchannel");
}

// Gives each channel the name that a script uses with its profile, or else the most likely one.
void NameChannels(const ScriptHints& hints, const std::vector<Profile>& all_profiles,
                  std::vector<FoundChannel>& channels) {
  std::set<std::string> taken;
  const auto name = [&](FoundChannel& channel, auto fits) {
    const auto hint = std::ranges::find_if(hints.channels, [&](const ChannelHint& one) {
      return !one.place.is_distant() && !taken.contains(one.name) && fits(one);
    });
    if (!channel.name.empty() || hint == hints.channels.end()) return;
    channel.name = *taken.insert(hint->name).first;
    channel.notes.push_back(fmt::format("GUESS: the name is that of {}.", hint->place.Text()));
  };
  // A system channel's name is given with a profile that has consortiums, or is recognisable.
  std::set<std::string> of_system;
  for (const ChannelHint& hint : hints.channels) {
    const auto profile = std::ranges::find(all_profiles, hint.profile, &Profile::name);
    const bool is_listed = std::ranges::count(channels, hint.profile, &FoundChannel::profile) > 0;
    if ((profile != all_profiles.end() && !is_listed) || IsSystemChannel(hint)) of_system.insert(hint.name);
  }
  if (channels.size() > 1) {
    for (FoundChannel& channel : channels) {
      name(channel, [&](const ChannelHint& hint) {
        return hint.profile == channel.profile || hint.name == NameAfterProfile(channel.profile);
      });
    }
  }
  if (taken.empty()) {
    name(channels.front(), [&](const ChannelHint& hint) {
      return !of_system.contains(hint.name) && (hint.profile.empty() || hint.profile == channels.front().profile);
    });
  }
  for (FoundChannel& channel : channels) {
    if (!channel.name.empty()) continue;
    const std::string usual = channels.size() == 1 ? "mychannel" : NameAfterProfile(channel.profile);
    channel.name = usual;
    for (int number = 2; !taken.insert(channel.name).second; ++number)
      channel.name = fmt::format("{}{}", usual, number);
    channel.notes.emplace_back("GUESS: no file says the name. Write the one that the application uses.");
  }
}

FoundNetwork TestNetwork(const ScriptHints& hints) {
  FoundNetwork network;
  network.has_couchdb = hints.has_couchdb;
  network.notes.emplace_back(
      "GUESS: the project describes no network, so this is the test network of fabric-samples. If the application "
      "looks for its keys elsewhere, change the folders.");
  const auto add = [&](const std::string& id, const std::string& folder, const std::string& ca, std::uint16_t port) {
    const std::string tree = "test-network/organizations/";
    const std::string home = tree + "fabric-ca/" + (ca == "orderer" ? "ordererOrg" : ca);
    return &network.organizations.emplace_back(
        FoundOrganization{.msp_id = id,
                          .folder = tree + folder,
                          .users = {"Admin"},
                          .ca = FoundCa{.name = "ca-" + ca, .port = port, .has_tls = true, .home = home}});
  };
  add("OrdererMSP", "ordererOrganizations/example.com", "orderer", 9054)->orderers = {{"orderer.example.com", 7050}};
  FoundChannel& channel = network.channels.emplace_back();
  using Ports = std::tuple<int, std::uint16_t, std::uint16_t>;
  for (const auto& [number, peer_port, ca_port] :
       {Ports(1, 7051, 7054), Ports(2, 9051, 8054), Ports(3, 11051, 11054)}) {
    if (number == 3 && std::ranges::count(hints.additions, "addOrg3", &AdditionHint::script) == 0) break;
    const std::string label = fmt::format("org{}", number);
    FoundOrganization& organization =
        *add(fmt::format("Org{}MSP", number), "peerOrganizations/" + label + ".example.com", label, ca_port);
    organization.peers = {{"peer0." + label + ".example.com", peer_port}};
    organization.users.emplace_back("User1");
    if (number == 3) organization.notes.emplace_back("GUESS: a script adds this organisation with addOrg3.sh.");
    channel.members.push_back(organization.msp_id);
  }
  NameChannels(hints, {}, network.channels);
  return network;
}

// Makes an organisation that no profile has a member where a script adds it. That script is named after the folder of
// the organisation's configtx.yaml.
void AddToChannels(const ScriptHints& hints, FoundOrganization& organization, std::vector<FoundChannel>& channels) {
  const std::size_t notes = organization.notes.size();
  for (const AdditionHint& hint : hints.additions) {
    if (hint.place.is_distant() || hint.script != LastPartOf(ParentOf(organization.later_file))) continue;
    const auto channel =
        hint.channel.empty() ? channels.begin() : std::ranges::find(channels, hint.channel, &FoundChannel::name);
    if (channel == channels.end() || std::ranges::count(channel->members, organization.msp_id) > 0) continue;
    channel->members.push_back(organization.msp_id);
    organization.notes.push_back(fmt::format("GUESS: {} adds it to the channel {}.", hint.place.Text(), channel->name));
  }
  if (organization.notes.size() > notes) return;
  organization.notes.push_back(
      fmt::format("GAP: {} is in no channel; {} defines it for adding later. Add it to a channel's members, or "
                  "remove it.",
                  organization.msp_id, organization.later_file));
}

Result<FoundNetwork> NetworkOfChoice(const ProjectFiles& files, const ConfigtxChoice& choice, ScriptHints& hints) {
  const Configtx& configtx = choice.networks.front();
  const std::vector<Profile> profiles = ChannelProfiles(configtx);
  FoundNetwork network = NetworkOfConfigtx(files, configtx, profiles, choice.later);
  hints = ReadScriptHints(files, network.root);
  std::set<std::string> warnings(configtx.warnings.begin(), configtx.warnings.end());
  for (const Profile& profile : profiles) {
    const auto tried = TryProfile(configtx, profile);
    if (!tried && profiles.size() == 1) return std::unexpected(tried.error());
    if (!tried) {
      network.notes.push_back(
          fmt::format("GAP: the profile {} has no channel. {}", profile.name, tried.error().message));
      if (&profile == &profiles.back() && network.channels.empty()) return std::unexpected(tried.error());
      continue;
    }
    warnings.insert(tried->warnings.begin(), tried->warnings.end());
    FoundChannel& channel = network.channels.emplace_back(FoundChannel{.name = "", .profile = profile.name});
    for (const ConfigtxOrganization& one : profile.application.organizations) {
      if (!one.is_idemix && std::ranges::count(channel.members, one.id) == 0) channel.members.push_back(one.id);
    }
  }
  for (const ChannelHint& hint : hints.channels) {
    if (!IsSystemChannel(hint) || network.channels.size() == 1) continue;
    std::erase_if(network.channels, [&](const FoundChannel& channel) { return channel.profile == hint.profile; });
  }
  SortBy(network.channels, [&](const FoundChannel& one) { return !hints.profiles.contains(one.profile); });
  NameChannels(hints, configtx.profiles, network.channels);
  for (FoundOrganization& organization : network.organizations) {
    if (!organization.later_file.empty()) AddToChannels(hints, organization, network.channels);
  }
  network.notes.insert(network.notes.end(), warnings.begin(), warnings.end());
  std::vector<std::string> others;
  for (const Configtx& other : choice.networks) {
    if (&other != &configtx) others.push_back(other.file);
  }
  if (!others.empty()) {
    network.notes.push_back(
        fmt::format("GUESS: {} is the network. `grapevine dev init --force --from FILE` takes another: {}.",
                    configtx.file, fmt::join(others, ", ")));
  }
  return network;
}

// Files for alternative networks may name a port or a node twice.
void ResolveConflicts(FoundNetwork& network) {
  std::set<std::uint16_t> ports;
  std::set<std::string> names;
  for (FoundOrganization& organization : network.organizations) {
    const auto claim = [&](std::uint16_t& port, const std::string& name) {
      if (port == 0 || ports.insert(port).second) return;
      organization.notes.push_back(
          fmt::format("GAP: another node has port {} too, so {} gets a free one.", port, name));
      port = 0;
    };
    for (std::vector<FoundNode>* nodes : {&organization.orderers, &organization.peers}) {
      for (FoundNode& node : *nodes) {
        const std::string name = node.name;
        for (int number = 2; !names.insert(node.name).second; ++number) node.name = fmt::format("n{}.{}", number, name);
        if (node.name != name) organization.notes.push_back(fmt::format("GAP: another node is called {}, too.", name));
        claim(node.port, node.name);
      }
    }
    if (organization.ca) claim(organization.ca->port, "the CA");
  }
}

void AvoidForeignKeys(const ProjectFiles& files, FoundNetwork& network) {
  for (FoundOrganization& organization : network.organizations) {
    if (!files.has_foreign_keys(organization.folder)) continue;
    organization.notes.push_back(
        fmt::format("GAP: {} has the keys of another network, which are never overwritten. If the application looks "
                    "there, move them away and name that folder here.",
                    organization.folder));
    organization.folder = JoinPath(kSpareKeysFolder, organization.folder);
    if (organization.ca) organization.ca->home.clear();
    std::string& profile = organization.connection_profile;
    if (!profile.empty()) profile = JoinPath(kSpareKeysFolder, profile);
  }
}

// Says whether a script makes connection profiles from this template for an application. The templates of the network's
// own scripts lie in `organizations`, above its keys, or beside a configtx.yaml.
bool IsTemplateOfApplication(const ProjectFiles& files, const FoundNetwork& network, const std::string& path) {
  const std::string folder = ParentOf(path);
  const auto is_below = [&](const FoundOrganization& one) { return IsWithin(one.folder, folder); };
  return (LastPartOf(path) == "ccp-template.json" || LastPartOf(path) == "ccp-template.yaml") &&
         LastPartOf(folder) != "organizations" && !files.paths.contains(JoinPath(folder, "configtx.yaml")) &&
         std::ranges::none_of(network.organizations, is_below);
}

// Applications often have their own copy of a connection profile, or only the template from which a script makes it.
void ProposeCopies(const ProjectFiles& files, FoundNetwork& network) {
  for (const std::string& path : files.paths) {
    const bool is_template = IsTemplateOfApplication(files, network, path);
    if (!is_template && !LastPartOf(path).starts_with("connection-")) continue;
    if (!path.ends_with(".json") && !path.ends_with(".yaml")) continue;
    for (const FoundOrganization& organization : network.organizations) {
      const std::string domain = LastPartOf(organization.folder);
      const std::string name = "connection-" + domain.substr(0, domain.find('.')) + path.substr(path.rfind('.'));
      const std::string copy = JoinPath(ParentOf(path), name);
      if ((is_template ? !files.paths.contains(copy) : path == copy) && !organization.peers.empty() &&
          !ParentOf(path).ends_with(domain) && network.copies.size() < kMaxProposedCopies) {
        network.copies.push_back({organization.folder + "/" + name, copy});
      }
    }
  }
}

Result<FoundNetwork> NetworkWithoutFablo(const ProjectFiles& files, const std::string& source) {
  const auto choice = ChooseConfigtx(files, source);
  if (!choice) return std::unexpected(choice.error());
  ScriptHints hints = choice->networks.empty() ? ReadScriptHints(files, "") : ScriptHints{};
  auto network = choice->networks.empty() ? TestNetwork(hints) : NetworkOfChoice(files, *choice, hints);
  if (!network) return network;
  network->notes.insert(network->notes.end(), choice->notes.begin(), choice->notes.end());
  FindChaincodes(files, hints, *network);
  // Indexes are a sign of rich queries.
  network->has_couchdb |= std::ranges::any_of(network->chaincodes, [&](const FoundChaincode& chaincode) {
    return chaincode.is_started && files.HasFolder(files.Resolve(chaincode.path, "META-INF/statedb").value_or("."));
  });
  return network;
}

}  // namespace

Result<FoundNetwork> FindNetwork(const ProjectFiles& files, const std::string& source) {
  std::vector<std::string> fablo = FilesCalled(files, "fablo-config");
  if (!source.empty()) fablo.assign(source.ends_with(".json") || LastPartOf(source).contains("fablo") ? 1 : 0, source);
  auto network = fablo.empty() ? NetworkWithoutFablo(files, source) : files.Parse(fablo[0], ReadFablo);
  if (!network) return network;
  if (fablo.size() > 1) {
    network->notes.push_back(
        fmt::format("GUESS: {} is the network. `grapevine dev init --force --from FILE` takes another: {}.", fablo[0],
                    fmt::join(fablo.begin() + 1, fablo.end(), ", ")));
  }
  for (FoundChaincode& chaincode : network->chaincodes) {
    if (fablo.empty() || chaincode.path.empty() || chaincode.path == "." || !files.Resolve("", chaincode.path) ||
        files.HasFolder(chaincode.path)) {
      continue;
    }
    chaincode.is_started = false;
    chaincode.notes.push_back(fmt::format("GAP: the project has no folder {}.", chaincode.path));
  }
  ResolveConflicts(*network);
  AvoidForeignKeys(files, *network);
  ProposeCopies(files, *network);
  return network;
}

}  // namespace grapevine::app::project
