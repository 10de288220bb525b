#include "project/script_evidence.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "project/application_evidence.h"
#include "project/names.h"
#include "project/script_commands.h"

namespace grapevine::tools::project {
namespace {

// Reads {"function": "F", "Args": [...]}.
Words CallOf(const std::string& text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (!json.is_object()) return {};
  Words call;
  for (const auto& [key, value] : json.items()) {
    if (base::ToLower(key) == "function" && value.is_string()) call.insert(call.begin(), value.get<std::string>());
    if (base::ToLower(key) != "args" || !value.is_array()) continue;
    for (const auto& argument : value) {
      if (!argument.is_string()) return {};
      call.push_back(argument.get<std::string>());
    }
  }
  return call;
}

// The scripts of the test network write NA for an option that is not given.
std::string Given(const std::string& value) { return value == "NA" ? "" : value; }

void NoteUnreadWords(const ScriptCommand& command, Deployment& deployment) {
  const Words& words = command.words;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const bool is_value =
        words[i - 1].starts_with('-') && !IsOneOf(words[i - 1], {"--init-required", "--waitForEvent", "--tls"});
    const bool is_unknown = !IsKnown(words[i]) && !is_value && !words[i].starts_with('-') &&
                            !ContainsAny(UpperCase(words[i]), {"TLS", "PEER", "ORDERER"});
    if (is_unknown ||
        IsOneOf(CutAt(words[i], '=').first, {"--endorsement-plugin", "--validation-plugin", "-E", "-V"})) {
      deployment.notes.push_back(
          fmt::format("GAP: {} also passes {}, which is left out.", command.place.Text(), words[i]));
    }
    if (command.doubtful.contains(words[i]) &&
        (words[i] == "--init-required" || words[i] == deployment.policy || words[i].ends_with(".json"))) {
      deployment.notes.push_back(
          fmt::format("GUESS: {} passes {} only under a condition.", command.place.Text(), words[i]));
    }
  }
}

class CommandReader {
 public:
  CommandReader(const ProjectFiles& files, const std::set<std::string>& folders) : files_(files), folders_(folders) {}

  ScriptEvidence Read(const std::vector<ScriptCommand>& commands) {
    for (const ScriptCommand& command : commands) {
      if (command.words[0] == "peer" && command.Has("package") && packages_.size() < kMaxCandidates)
        packages_.push_back(&command);
    }
    for (const ScriptCommand& command : commands) {
      const std::string& program = command.words[0];
      if (program == "configtxgen" && !command.Has("-outputAnchorPeersUpdate")) {
        AddChannel(command, command.Option({"-channelID", "--channelID"}), command.Option({"-profile", "--profile"}));
      } else if ((program == "osnadmin" && command.Has("join")) || command.Has("createChannel") ||
                 (command.Has("channel") && command.Has("create"))) {
        AddChannel(command, command.Option({"-c", "--channelID", "--channel-id"}), "");
      } else if (program == "peer" &&
                 (command.Has("approveformyorg") || command.Has("commit") || command.Has("instantiate"))) {
        ReadDefinition(command);
      } else if (program == "peer" && command.Has("invoke")) {
        ReadInvocation(command);
      } else if (command.Has("-ccn") && std::ranges::any_of(command.words, [](const std::string& word) {
                   return word.starts_with("deploy");
                 })) {
        ReadTestNetworkCall(command);
      }
    }
    return std::move(evidence_);
  }

 private:
  void AddChannel(const ScriptCommand& command, const std::string& name, const std::string& profile) {
    if (!name.empty() && evidence_.channels.size() < kMaxCandidates)
      evidence_.channels.push_back({{command.place, name}, profile});
  }

  // Returns the chaincode in or below a folder. A folder that a script names needs no known library.
  std::optional<std::string> ChaincodeAt(const std::string& path) const {
    if (folders_.contains(path)) return path;
    const auto is_below = [&](const std::string& one) { return IsWithin(one, path); };
    if (std::ranges::count_if(folders_, is_below) == 1) return *std::ranges::find_if(folders_, is_below);
    const auto is_source = [&](const std::string& one) {
      return ParentOf(one) == path && (one.ends_with(".go") || one.ends_with("/package.json"));
    };
    return !path.empty() && std::ranges::any_of(files_.Below(path), is_source) ? std::optional(path) : std::nullopt;
  }

  void SetPath(const ScriptCommand& command, const std::string& written, Deployment& deployment) const {
    deployment.path = Given(written.substr(0, written.find("/build/install")));
    const auto path =
        command.Locate(deployment.path, [&](const std::string& one) { return ChaincodeAt(one).has_value(); });
    if (path) deployment.folder = ChaincodeAt(*path);
  }

  void Add(const ScriptCommand& command, Deployment deployment) {
    if (Given(deployment.value).empty() || evidence_.deployments.size() == kMaxCandidates) return;
    deployment.collections =
        command.Locate(deployment.collections, [&](const std::string& one) { return files_.paths.contains(one); })
            .value_or(deployment.collections);
    NoteUnreadWords(command, deployment);
    evidence_.deployments.push_back(std::move(deployment));
  }

  bool NamesConnectionFile(const std::string& script) {
    const auto [known, is_new] = service_scripts_.try_emplace(script);
    if (!is_new) return known->second;
    const std::string text = files_.TextOf(script);
    return known->second = text.contains("connection.json") && text.contains("code.tar.gz");
  }

  void ReadDefinition(const ScriptCommand& command) {
    if (evidence_.deployments.size() == kMaxCandidates) return;
    Deployment deployment{{command.place, command.Option({"-n", "--name"})}};
    deployment.channel = command.Option({"-C", "--channelID"});
    deployment.policy = command.Option({"--signature-policy", "--channel-config-policy", "-P"});
    deployment.collections = command.Option({"--collections-config"});
    deployment.is_init_required = command.Has("--init-required") || command.Has("--init-required=true");
    // The package is one whose label has the name, else the last one that the same run has made.
    const ScriptCommand* best = nullptr;
    int most = 1;
    for (const ScriptCommand* package : packages_) {
      const std::string label = package->Option({"--label"});
      const bool is_before = package->place.entry == command.place.entry && package < &command;
      const int score = (label == deployment.value || MatchesGlob(deployment.value + "[-_.v0-9]*", label) ? 2 : 0) +
                        (is_before ? 1 : 0);
      if (score < most || (score == most && !is_before)) continue;
      most = score;
      best = package;
    }
    const auto is_namesake = [&](const std::string& folder) { return LastPartOf(folder) == deployment.value; };
    if (best != nullptr && (most > 1 || std::ranges::none_of(folders_, is_namesake)))
      SetPath(*best, best->Option({"-p", "--path"}), deployment);
    // `peer` cannot package a service, so a script that deploys one packs its connection.json itself.
    deployment.is_service = best == nullptr && NamesConnectionFile(command.place.file);
    Add(command, std::move(deployment));
  }

  // The options of network.sh count as far as the script itself has not shown what it does with them.
  void ReadTestNetworkCall(const ScriptCommand& command) {
    Deployment deployment{{command.place, command.Option({"-ccn"})}};
    deployment.policy = Given(command.Option({"-ccep"}));
    deployment.is_service = command.Has("deployCCAAS");
    bool is_followed = false;
    for (Deployment& inner : evidence_.deployments) {
      if (inner.value != deployment.value || inner.place.file == command.place.file ||
          inner.place.entry != command.place.entry)
        continue;
      if (!inner.folder) SetPath(command, command.Option({"-ccp"}), inner);
      if (inner.policy.empty() && !deployment.policy.empty() && inner.place.entry_line == command.place.entry_line) {
        AddOnce(inner.notes, fmt::format("GAP: {} passes the policy {}, but its script was not seen to use it.",
                                         command.place.Text(), deployment.policy));
      }
      inner.is_service |= deployment.is_service && inner.place.entry_line == command.place.entry_line;
      is_followed = true;
    }
    if (is_followed) return;
    deployment.channel = command.Option({"-c"});

    deployment.collections = Given(command.Option({"-cccg"}));
    SetPath(command, command.Option({"-ccp"}), deployment);
    const std::string function = Given(command.Option({"-cci"}));
    deployment.is_init_required = !function.empty();
    if (!function.empty() && IsKnown(function))
      evidence_.invocations.push_back(
          {{command.place, deployment.value}, deployment.channel, {{function}, "", "Admin"}, true});
    Add(command, std::move(deployment));
  }

  void ReadInvocation(const ScriptCommand& command) {
    if (evidence_.invocations.size() == kMaxCandidates) return;
    const std::string user =
        CutAt(LastPartOf(ParentOf(base::Trim(command.Variable("CORE_PEER_MSPCONFIGPATH"), "/"))), '@').first;
    evidence_.invocations.push_back(
        {{command.place, command.Option({"-n", "--name"})},
         command.Option({"-C", "--channelID"}),
         {command.Option({"--transient"}).empty() ? CallOf(command.Option({"-c", "--ctor"})) : Words(),
          command.Variable("CORE_PEER_LOCALMSPID"), user},
         command.Has("--isInit") || command.Has("--isInit=true") || command.Has("-I")});
  }

  const ProjectFiles& files_;
  const std::set<std::string>& folders_;
  std::vector<const ScriptCommand*> packages_;
  std::map<std::string, bool> service_scripts_;
  ScriptEvidence evidence_;
};

}  // namespace

ScriptEvidence ReadScriptEvidence(const ProjectFiles& files, const std::vector<ScriptCommand>& commands,
                                  const std::set<std::string>& chaincode_folders) {
  return CommandReader(files, chaincode_folders).Read(commands);
}

std::vector<Candidate> ValuesOfVariables(const ProjectFiles& files, std::initializer_list<std::string_view> names) {
  std::vector<Candidate> found;
  std::size_t scripts = 0;
  for (const std::string& path : files.paths) {
    if (!path.ends_with(".sh") || IsInSamples(files, path) || ++scripts > kMaxScriptFiles) continue;
    const std::string text = files.TextOf(path);
    Place place{.file = path, .rank = Rank::kUnreached, .entry = path};
    for (const std::string_view line : LinesOf(text)) {
      ++place.line;
      const auto [left, right] = CutAt(CutAt(line, '#').first, '=');
      if (right.empty() || !IsOneOf(Folded(left.substr(left.rfind(' ') + 1)), names)) continue;
      const std::string value(base::Trim(right.contains(":-") ? CutAt(right, '-').second : right, "\"'}; \t\r"));
      if (IsPlainName(value) && !Given(value).empty() && found.size() < kMaxCandidates) found.push_back({place, value});
    }
  }
  return found;
}

}  // namespace grapevine::tools::project
