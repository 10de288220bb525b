#include "project/script_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/ascii.h"
#include "project/shell/script_sources.h"
#include "project/shell/tracer.h"

namespace grapevine::tools::project {
namespace {

// Adds the names of the other scripts that a script mentions outside of comments and messages.
void AddMentionedScripts(const std::string& path, const std::string& text, std::set<std::string>& names) {
  for (const std::string_view line : LinesOf(text)) {
    if (!line.contains(".sh") || ContainsAny(line, {"#", "echo", "print", "ln ", "log", "chmod"})) continue;
    for (const std::string& word : SplitAt(line, " \t\r/\"';()")) {
      if (word.ends_with(".sh") && word != LastPartOf(path)) names.insert(word);
    }
  }
}

}  // namespace

std::vector<ScriptCommand> ReadScriptCommands(const ProjectFiles& files, Notes& notes) {
  Words paths;
  for (const std::string& path : files.paths) {
    if (IsDocument(path) || MayBeScript(path)) paths.push_back(path);
  }
  SortBy(paths,
         [](const std::string& path) { return std::tuple(DepthOf(path), !base::ToLower(path).contains("readme")); });
  Words unread = WordsFrom(paths, kMaxScriptFiles);
  paths.resize(paths.size() - unread.size());
  std::set<std::string> mentioned;
  std::vector<std::pair<Rank, std::string>> entries;
  for (const std::string& path : paths) {
    // A large file without an extension is a program.
    const std::string text = LastPartOf(path).contains('.') ? files.TextOf(path) : files.read(path).value_or("");
    if (!ContainsAny(text, {".sh", "./", "peer", "compose", "configtxgen", "fabric-ca", "cp "})) continue;
    // Copies of the test network come with its manuals.
    if (IsDocument(path) && DepthOf(path) > 0 &&
        ContainsAny(text, {"Running the test network", "Running Chaincode as Service",
                           "script to add another organization", "-ccp ../asset-transfer-", "prometheus-grafana"}))
      continue;
    const Rank rank = IsInSamples(files, path) ? Rank::kDistant : IsDocument(path) ? Rank::kDocumented : Rank::kScript;
    if (rank == Rank::kScript) AddMentionedScripts(path, text, mentioned);
    if (rank != Rank::kDistant || !IsDocument(path)) entries.emplace_back(rank, path);
  }
  for (auto& [rank, path] : entries) {
    // The test network comes with scripts for a third organisation, which most projects never call.
    if (rank == Rank::kScript &&
        (mentioned.contains(LastPartOf(path)) ||
         ContainsAny(path, {"addOrg3", "deployCCAAS", "org3-scripts", "add_new_orderer", "/orderer"})))
      rank = Rank::kUnreached;
  }
  SortBy(entries, [](const auto& entry) { return entry.first; });
  ScriptTracer tracer(files, paths);
  for (const auto& [rank, path] : entries) {
    if (!tracer.HasLedToCommand(path) && !tracer.Trace(path, rank) && rank != Rank::kDistant) unread.push_back(path);
  }
  if (!unread.empty())
    notes.push_back(fmt::format("GAP: these scripts exceed a limit, and are not read to the end: {}.", SomeOf(unread)));
  std::vector<ScriptCommand> commands = tracer.TakeCommands();
  SortBy(commands, [](const ScriptCommand& command) { return command.place.rank; });
  return commands;
}

}  // namespace grapevine::tools::project
