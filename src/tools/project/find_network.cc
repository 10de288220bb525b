#include "project/find_network.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "project/chaincode_folders.h"
#include "project/configtx.h"
#include "project/configtx_network.h"
#include "project/decide/decisions.h"
#include "project/fablo.h"
#include "project/profile_config.h"
#include "project/script_commands.h"

namespace grapevine::tools::project {
namespace {

using base::Result;

constexpr std::size_t kMaxConfigtxFiles = 50;

// Returns the YAML and JSON files with this name, those nearest to the project's root first.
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

// Adds a note that the first file was chosen and the others were not.
void NoteOtherNetworks(const Words& files, Notes& notes) {
  if (files.size() < 2) return;
  notes.push_back(fmt::format("GUESS: {} is the network. `grapevine dev init --force --from FILE` takes another: {}.",
                              files[0], fmt::join(files.begin() + 1, files.end(), ", ")));
}

struct ConfigtxChoice {
  std::vector<Configtx> networks;  // the most likely first
  std::vector<Configtx> later;     // files without profiles, which may define organisations that are added later
  Notes notes;
};

// Returns how directly a script passes the file to configtxgen, as the tier of the best such command; kDistant if none
// does.
Rank TierOfUse(const Evidence& evidence, const std::string& file) {
  for (const ScriptCommand& command : evidence.commands) {
    if (command.words[0] != "configtxgen") continue;
    std::string folder = command.Option({"-configPath", "--configPath"});
    if (folder.empty()) folder = command.Variable("FABRIC_CFG_PATH");
    if (command.Locate(JoinPath(folder, LastPartOf(file)),
                       [&](const std::string& path) { return evidence.files.paths.contains(path); }) == file)
      return command.place.tier();
  }
  return Rank::kDistant;
}

// Demotes all evidence from files that are nearer to another network's configtx.yaml than to the chosen one, which is
// the first.
void SetOtherNetworksAside(const std::vector<Configtx>& networks, Evidence& evidence) {
  const auto weigh = [&](auto& list) {
    for (auto& one : list) {
      const auto nearest = std::ranges::max_element(
          networks, {}, [&](const Configtx& network) { return SharedDepth(network.file, one.place.file); });
      if (nearest != networks.begin()) one.place.rank = Rank::kDistant;
    }
    SortBy(list, [](const auto& one) { return one.place.rank; });
  };
  weigh(evidence.commands);
  weigh(evidence.application.channels);
  weigh(evidence.application.chaincodes);
  weigh(evidence.application.paths);
  weigh(evidence.application.ca_keys);
  weigh(evidence.application.affiliations);
}

Result<ConfigtxChoice> ChooseConfigtx(const Evidence& evidence, const std::string& source) {
  const ProjectFiles& files = evidence.files;
  std::vector<std::string> paths = FilesCalled(files, "configtx");
  std::erase_if(paths, [&](const std::string& path) { return path == source || !IsYamlFile(path); });
  ConfigtxChoice choice;
  if (paths.size() > kMaxConfigtxFiles)
    choice.notes.push_back("GAP: these files exceed a limit, and are not read: " +
                           SomeOf(WordsFrom(paths, kMaxConfigtxFiles)));
  paths.resize(std::min(paths.size(), kMaxConfigtxFiles));
  if (!source.empty()) paths.insert(paths.begin(), source);
  for (const std::string& path : paths) {
    auto configtx = files.Parse(path, ReadConfigtx);
    const bool is_network = configtx && !ChannelProfiles(*configtx).empty();
    if (!configtx) {
      // A mistake in the file that would be chosen must not lead to another network.
      const std::string text = files.TextOf(path);
      const bool is_template = text.contains("{{") || text.contains("#@") || text.contains("<%");
      const bool has_choice = !std::ranges::all_of(choice.networks, IsUnchangedTestNetwork);
      if (path == source || (source.empty() && !is_template && !has_choice)) return std::unexpected(configtx.error());
      choice.notes.push_back("GAP: a file is ignored. " + configtx.error().message);
    } else if (path == source && !is_network) {
      return base::Fail(base::ErrorCode::kInvalid,
                        "{} has no profile with application organisations; name the file that makes your channel",
                        path);
    } else if (is_network || configtx->profiles.empty()) {
      (is_network ? choice.networks : choice.later).push_back(std::move(*configtx));
    }
  }
  if (!source.empty() || choice.networks.size() < 2) return choice;
  SortBy(choice.networks, [&](const Configtx& one) {
    const Rank use = TierOfUse(evidence, one.file);
    return std::tuple(IsInSamples(files, one.file), !ChooseCompose(files, one, evidence.commands).has_peer,
                      use == Rank::kDistant, IsUnchangedTestNetwork(one), use);
  });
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

// Tells whether a command is like `./addOrg3.sh up`, with which the test network and its copies add an organisation.
bool IsAddition(const ScriptCommand& command, const std::string& script) {
  return command.words[0] == script + ".sh" && command.Has("up") && command.place.tier() == Rank::kScript;
}

FoundNetwork TestNetwork(const Evidence& evidence) {
  FoundNetwork network;
  network.has_couchdb =
      std::ranges::any_of(evidence.commands, [](const ScriptCommand& one) { return one.Option({"-s"}) == "couchdb"; });
  network.notes.emplace_back(
      "GUESS: this is the test network of fabric-samples. If the application "
      "looks for its keys elsewhere, name that folder with --keys.");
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
    if (number == 3 &&
        std::ranges::none_of(evidence.commands, [](const auto& one) { return IsAddition(one, "addOrg3"); }))
      break;
    const std::string label = fmt::format("org{}", number);
    FoundOrganization& organization =
        *add(fmt::format("Org{}MSP", number), "peerOrganizations/" + label + ".example.com", label, ca_port);
    organization.peers = {{"peer0." + label + ".example.com", peer_port}};
    organization.users.emplace_back("User1");
    if (number == 3) organization.notes.emplace_back("GUESS: a script adds this organisation with addOrg3.sh.");
    channel.members.push_back(organization.msp_id);
  }
  DecideChannels(evidence, {}, network);
  return network;
}

// Adds an organisation that is in no profile to the channels to which a script adds it. That script is named after the
// folder of the organisation's configtx.yaml.
void AddToChannels(const Evidence& evidence, FoundOrganization& organization, std::vector<FoundChannel>& channels) {
  const std::size_t notes = organization.notes.size();
  for (const ScriptCommand& command : evidence.commands) {
    if (!IsAddition(command, LastPartOf(ParentOf(organization.later_file)))) continue;
    const std::string name = command.Option({"-c"});
    const auto channel =
        name.empty() || !IsKnown(name) ? channels.begin() : std::ranges::find(channels, name, &FoundChannel::name);
    if (channel == channels.end() || std::ranges::count(channel->members, organization.msp_id) > 0) continue;
    channel->members.push_back(organization.msp_id);
    organization.notes.push_back(
        fmt::format("GUESS: {} adds it to the channel {}.", command.place.Text(), channel->name));
  }
  if (organization.notes.size() > notes) return;
  organization.notes.push_back(
      fmt::format("GAP: {} is in no channel; {} defines it for adding later. Add it to a channel's members, or "
                  "remove it.",
                  organization.msp_id, organization.later_file));
}

Result<FoundNetwork> NetworkOfChoice(const Evidence& evidence, const ConfigtxChoice& choice) {
  const Configtx& configtx = choice.networks.front();
  const std::vector<Profile> profiles = ChannelProfiles(configtx);
  FoundNetwork network = NetworkOfConfigtx(evidence.files, configtx, profiles, choice.later,
                                           ChooseCompose(evidence.files, configtx, evidence.commands));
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
  std::set<std::string> other_profiles;
  for (const Profile& profile : configtx.profiles) {
    if (std::ranges::count(network.channels, profile.name, &FoundChannel::profile) == 0)
      other_profiles.insert(profile.name);
  }
  DecideChannels(evidence, other_profiles, network);
  for (FoundOrganization& organization : network.organizations) {
    if (!organization.later_file.empty()) AddToChannels(evidence, organization, network.channels);
  }
  network.notes.insert(network.notes.end(), warnings.begin(), warnings.end());
  Words candidates;
  for (const Configtx& one : choice.networks) candidates.push_back(one.file);
  NoteOtherNetworks(candidates, network.notes);
  return network;
}

// Makes ports and node names unique, because files for alternative networks may use one twice.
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

void AvoidForeignKeys(const Evidence& evidence, FoundNetwork& network) {
  for (FoundOrganization& organization : network.organizations) {
    if (!evidence.files.has_foreign_keys(organization.folder)) continue;
    const bool is_opened = std::ranges::any_of(evidence.application.paths, [&](const Candidate& one) {
      return one.place.rank != Rank::kDistant && one.value.contains("/" + LastPartOf(organization.folder));
    });
    organization.notes.push_back(
        fmt::format("{}: {} has the keys of another network, which are never overwritten. If the application looks "
                    "there, move them away and name that folder here.",
                    is_opened ? "TODO" : "GAP", organization.folder));
    for (FoundCopy& copy : network.copies) {
      const std::string& profile = organization.connection_profile;
      if (IsWithin(copy.from, organization.folder) || (!profile.empty() && copy.from.starts_with(profile + ".")))
        copy.from = JoinPath(kSpareKeysFolder, copy.from);
      if (IsWithin(copy.to, organization.folder)) copy.to = JoinPath(kSpareKeysFolder, copy.to);
    }
    organization.folder = JoinPath(kSpareKeysFolder, organization.folder);
    if (organization.ca) organization.ca->home.clear();
    std::string& profile = organization.connection_profile;
    if (!profile.empty()) profile = JoinPath(kSpareKeysFolder, profile);
  }
}

void CheckFolderOfFablo(const ProjectFiles& files, FoundChaincode& chaincode) {
  if (chaincode.path.empty() || chaincode.path == "." || files.HasFolder(chaincode.path)) return;
  chaincode.is_started = IsWithin(chaincode.path, "..");
  chaincode.notes.push_back(chaincode.is_started
                                ? "GUESS: the path lies outside the project, and was not checked."
                                : fmt::format("TODO: the project has no folder {}; correct `path`.", chaincode.path));
}

void NoteFullLists(const Evidence& evidence, Notes& notes) {
  const auto check = [&](const auto& list, const char* kind) {
    if (list.size() < kMaxCandidates) return;
    notes.push_back(
        fmt::format("GAP: only the first {} {} are read, up to {}.", kMaxCandidates, kind, list.back().place.Text()));
  };
  check(evidence.application.channels, "names of channels");
  check(evidence.application.chaincodes, "names of chaincodes");
  check(evidence.application.paths, "paths");
  check(evidence.scripts.channels, "commands for channels");
  check(evidence.scripts.deployments, "chaincode definitions");
  check(evidence.scripts.invocations, "calls of chaincodes");
}

// Drops the project's networks if its application opens only keys of a test network that lies elsewhere.
void PreferOpenedTestNetwork(Evidence& evidence, ConfigtxChoice& choice) {
  const std::vector<Candidate>& paths = evidence.application.paths;
  const auto opening = [&](const std::string& part) {
    return std::ranges::find_if(
        paths, [&](const Candidate& one) { return one.place.rank != Rank::kDistant && one.value.contains(part); });
  };
  const auto opened = opening("test-network/organizations/peerOrganizations/org1.example.com");
  if (choice.networks.empty() || opened == paths.end() || choice.networks[0].file.contains("test-network")) return;
  for (const ConfigtxOrganization& one : choice.networks[0].organizations) {
    const std::string domain = LastPartOf(ParentOf(one.msp_dir));
    if (one.id == "Org1MSP" || opening("/" + domain) != paths.end() ||
        opening("connection-" + CutAt(domain, '.').first) != paths.end())
      return;
  }
  choice.notes.push_back(
      fmt::format("GUESS: {} opens the test network's keys. `grapevine dev init --force --from {}` takes the project's "
                  "own network.",
                  opened->place.Text(), choice.networks[0].file));
  choice.networks.emplace(choice.networks.begin())->file = opened->place.file;
  SetOtherNetworksAside(std::exchange(choice.networks, {}), evidence);
}

Result<FoundNetwork> NetworkWithoutFablo(Evidence& evidence, const std::string& source) {
  GRAPEVINE_ASSIGN(auto&& choice, ChooseConfigtx(evidence, source));
  if (source.empty()) PreferOpenedTestNetwork(evidence, choice);
  SetOtherNetworksAside(choice.networks, evidence);
  evidence.scripts = ReadScriptEvidence(evidence.files, evidence.commands, evidence.chaincode_folders);
  auto network = choice.networks.empty() ? TestNetwork(evidence) : NetworkOfChoice(evidence, choice);
  if (!network) return network;
  network->notes.insert(network->notes.end(), choice.notes.begin(), choice.notes.end());
  DecideUsers(evidence, *network);
  DecideChaincodes(evidence, *network);
  return network;
}

}  // namespace

Result<FoundNetwork> FindNetwork(const ProjectFiles& files, const std::string& source) {
  std::vector<std::string> fablo = FilesCalled(files, "fablo-config");
  if (!source.empty()) fablo.assign(source.ends_with(".json") || LastPartOf(source).contains("fablo") ? 1 : 0, source);
  Notes limits;
  Evidence evidence{
      .files = files, .chaincode_folders = FindChaincodeFolders(files), .commands = ReadScriptCommands(files, limits)};
  evidence.application = ReadApplications(files, evidence.chaincode_folders, limits);
  auto network = fablo.empty() ? NetworkWithoutFablo(evidence, source) : files.Parse(fablo[0], ReadFablo);
  if (!network) return network;
  if (!fablo.empty()) {
    // Scripts beside a configtx.yaml belong to another network than Fablo's.
    std::vector<Configtx> networks(1);
    networks[0].file = fablo[0];
    for (const std::string& path : FilesCalled(files, "configtx")) {
      networks.emplace_back().file = path;
      if (source.empty()) fablo.push_back(path);
    }
    SetOtherNetworksAside(networks, evidence);
    DecideUsers(evidence, *network);
    NoteOtherNetworks(fablo, network->notes);
    for (FoundChaincode& chaincode : network->chaincodes) CheckFolderOfFablo(files, chaincode);
  }
  NoteFullLists(evidence, limits);
  ResolveConflicts(*network);
  DecidePaths(evidence, *network);
  NoteUnmetNames(evidence, *network);
  AvoidForeignKeys(evidence, *network);
  network->notes.insert(network->notes.end(), limits.begin(), limits.end());
  if (!files.problems.empty())
    network->notes.push_back("GAP: files are ignored. " + SomeOf({files.problems.begin(), files.problems.end()}));
  return network;
}

}  // namespace grapevine::tools::project
