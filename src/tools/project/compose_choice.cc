#include "project/compose_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "project/compose_nodes.h"
#include "project/shell/utilities.h"

namespace grapevine::tools::project {
namespace {

ComposeCall CallOfCommand(const ProjectFiles& files, const ScriptCommand& command, Notes& notes) {
  const auto exists = [&](const std::string& path) { return files.HasFile(path); };
  ComposeCall call{.files = {}, .profiles = command.Options({"--profile"})};
  if (const std::string home = command.Option({"--project-directory"}); !home.empty())
    call.folder = InProject(ShellPath(command.folder, home));
  Words written = command.Options({"-f", "--file"});
  if (written.empty()) written = SplitAt(command.Variable("COMPOSE_FILE"), ":");
  for (const std::string& word : written) {
    const auto path = command.Locate(word, exists);
    path ? call.files.push_back(*path)
         : AddOnce(notes, fmt::format("GAP: {}:{} starts {}, which is not found.", command.place.file,
                                      command.place.line, word));
  }
  for (const std::string& folder : FoldersAbove(
           JoinPath(call.folder.value_or(InProject(command.folder).value_or(ParentOf(command.place.file))), "."))) {
    if (written.empty() && call.files.empty()) call.files = DefaultComposeFiles(files, folder);
  }
  for (const std::string& word : command.Options({"--env-file"}))
    call.env_files.push_back(
        command.Locate(word, exists).value_or(InProject(ShellPath(command.folder, word)).value_or("")));
  // Compose also reads the .env of the working folder.
  if (const auto own = InProject(command.folder + "/.env");
      call.env_files.empty() && !call.files.empty() && own && exists(*own)) {
    call.env_files = {JoinPath(call.folder.value_or(ParentOf(call.files[0])), ".env"), *own};
  }
  for (const auto& entry : command.variables) {
    if (IsKnown(entry.second)) call.variables.insert(entry);
  }
  for (auto word = std::ranges::find(command.words, "up") + 1; word != command.words.end(); ++word) {
    if (!word->starts_with('-') && IsKnown(*word) &&
        !IsOneOf(word[-1], {"--pull", "--scale", "-t", "--timeout", "--wait-timeout", "--exit-code-from", "--attach",
                            "--no-attach"}))
      call.services.push_back(*word);
  }
  return call;
}

class ComposeChooser {
 public:
  ComposeChooser(const ProjectFiles& files, const Configtx& configtx) : files_(files), configtx_(configtx) {}

  ComposeChoice Choose(const std::vector<ScriptCommand>& commands) {
    std::vector<ComposeService> all;
    std::vector<ComposeService> usual;
    TakeFromScripts(commands);
    for (const std::string& root : FoldersAbove(configtx_.file)) {
      choice_.root = root;
      for (const std::string& path : files_.Below(root)) {
        if (!IsYamlFile(path) || IsOfOtherConsensus(path) || path.contains(".override.") || !seen_.insert(path).second)
          continue;
        if (!ContainsAny(files_.TextOf(path), {"services:", "\"services\"", "include:"})) continue;
        const Words defaults = DefaultComposeFiles(files_, ParentOf(path));
        const bool is_default = !defaults.empty() && defaults[0] == path;
        for (const ComposeService& service : Read({is_default ? defaults : Words{path}})) {
          if (service.is_started) all.push_back(service);
          if (service.is_started && is_default) usual.push_back(service);
        }
      }
      if (HasPeer(all) || HasPeer(choice_.started, root)) break;
    }
    choice_.spare = MergeServices(all);
    choice_.has_peer = HasPeer(choice_.started);
    if (choice_.has_peer) return std::move(choice_);
    choice_.started = HasPeer(usual) ? MergeServices(usual) : choice_.spare;
    choice_.has_peer = HasPeer(choice_.started);
    Words sources;
    for (const ComposeService& service : all) {
      const auto same = std::ranges::find(choice_.spare, service.name, &ComposeService::name);
      if (same != choice_.spare.end() && IsOwnPeer(*same)) AddOnce(sources, service.file);
    }
    if (sources.size() > 1) {
      choice_.notes.push_back(fmt::format(
          "GUESS: peers, ports, tls and couchdb. No script says which of these files are started, so {} count: {}.",
          HasPeer(usual) ? "Compose's defaults" : "all", SomeOf(sources)));
    }
    return std::move(choice_);
  }

 private:
  bool IsOfOtherConsensus(const std::string& path) const {
    return path.contains("bft") && !configtx_.file.contains("bft");
  }

  std::vector<ComposeService> Read(const ComposeCall& call) {
    auto services = ReadCompose(files_, call);
    if (!services) AddOnce(choice_.notes, "GAP: a file is ignored. " + services.error().message);
    return std::move(services).value_or(std::vector<ComposeService>());
  }

  bool IsOwnPeer(const ComposeService& service) const {
    const auto node = NodeOf(service, files_);
    return node && !node->is_orderer &&
           std::ranges::count(configtx_.organizations, node->msp_id, &ConfigtxOrganization::id) > 0;
  }

  bool HasPeer(const std::vector<ComposeService>& services, const std::string& folder = "") const {
    return std::ranges::any_of(services,
                               [&](const ComposeService& one) { return IsWithin(one.file, folder) && IsOwnPeer(one); });
  }

  // The first call that starts a service defines it, but any call of the same tier may add CouchDB.
  void Start(const ComposeService& service, const Place& place) {
    const auto known = std::ranges::find_if(choice_.started, [&](const ComposeService& one) {
      return one.name == service.name && one.container_name == service.container_name;
    });
    if (known == choice_.started.end()) return choice_.started.push_back(service);
    constexpr char kDatabase[] = "CORE_LEDGER_STATE_STATEDATABASE";
    if (known->file == service.file) {
      if (service.Variable(kDatabase) == "CouchDB") known->environment[kDatabase] = "CouchDB";
    } else if (IsOwnPeer(service)) {
      AddOnce(choice_.notes, fmt::format("GUESS: the peers are those of {}; {} starts {} instead.", known->file,
                                         place.file, service.file));
    }
  }

  void TakeFromScripts(const std::vector<ScriptCommand>& commands) {
    std::set<std::vector<Words>> calls;
    Rank tier = Rank::kScript;
    for (const ScriptCommand& command : commands) {
      if (command.words[0] != "docker-compose" || command.place.rank == Rank::kDistant) continue;
      if (std::exchange(tier, command.place.tier()) != command.place.tier() && HasPeer(choice_.started)) break;
      const ComposeCall call = CallOfCommand(files_, command, choice_.notes);
      if (call.files.empty() || IsOfOtherConsensus(call.files[0]) ||
          !calls.insert({call.files, call.services, call.profiles, call.env_files}).second)
        continue;
      for (const ComposeService& service : Read(call)) {
        if (service.is_started) Start(service, command.place);
      }
      for (const std::string& word : command.doubtful) {
        if (IsYamlFile(word))
          AddOnce(choice_.notes, fmt::format("GUESS: {} starts {} only under a condition.", command.place.file, word));
      }
    }
  }

  const ProjectFiles& files_;
  const Configtx& configtx_;
  std::set<std::string> seen_;
  ComposeChoice choice_;
};

}  // namespace

ComposeChoice ChooseCompose(const ProjectFiles& files, const Configtx& configtx,
                            const std::vector<ScriptCommand>& commands) {
  return ComposeChooser(files, configtx).Choose(commands);
}

}  // namespace grapevine::tools::project
