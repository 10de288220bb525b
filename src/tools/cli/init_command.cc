#include "cli/init_command.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "base/ascii.h"
#include "base/text.h"
#include "client/printable.h"
#include "dev/dev_files.h"
#include "dev/plan_file.h"
#include "encoding/decode.h"
#include "os/read_file.h"
#include "project/find_network.h"
#include "project/plan_text.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
namespace {

constexpr char kNetworkDataFolder[] = "grapevine-dev";

bool IsSkippedFolder(const std::string& name) {
  static const std::set<std::string> kSkipped = {"vendor",       "__MACOSX",         "site-packages",
                                                 "fablo-target", kNetworkDataFolder, kSpareKeysFolder};
  return name.starts_with('.') || name.starts_with("node_modules") || kSkipped.contains(name);
}

base::Result<std::string> ReadProjectFile(const std::filesystem::path& root, const std::string& path) {
  std::error_code error;
  if (const auto size = std::filesystem::file_size(root / path, error); !error && size > kMaxYamlBytes) {
    return base::Fail(base::ErrorCode::kInvalid, "{}: is larger than {} MB; is it the right file?", path,
                      kMaxYamlBytes >> 20);
  }
  auto text = encoding::DecodeFile(runtime::ReadTextFile(root / path, "a file of the project"));
  if (text && base::HasOnlyCarriageReturns(*text)) {
    return base::Fail(base::ErrorCode::kInvalid, "{}: {}", path, base::kOnlyCarriageReturns);
  }
  return text;
}

// Once the network has run, the keys in a folder are its own, unless it has had to use a spare folder.
bool HasForeignKeys(const std::filesystem::path& root, const std::string& folder) {
  std::error_code ignored;
  const auto has_files = [&](const std::filesystem::path& path) {
    return std::filesystem::is_directory(path, ignored) && !std::filesystem::is_empty(path, ignored);
  };
  const bool has_keys = std::ranges::any_of(std::array{"msp", "ca", "users", "peers", "orderers"},
                                            [&](const char* part) { return has_files(root / folder / part); });
  return has_keys && (!has_files(root / kNetworkDataFolder) || has_files(root / kSpareKeysFolder / folder));
}

void PrintSummary(const FoundNetwork& network, const std::string& text, std::ostream& out) {
  const auto row = [&](const char* title, const std::vector<std::string>& names) {
    fmt::print(out, "  {:<15}{}\n", title,
               names.empty() ? "none" : Printable(fmt::format("{}", fmt::join(names, ", "))));
  };
  std::vector<std::string> organizations;
  std::vector<std::string> channels;
  std::vector<std::string> chaincodes;
  for (const FoundOrganization& organization : network.organizations) organizations.push_back(organization.msp_id);
  for (const FoundChannel& channel : network.channels) channels.push_back(channel.name);
  for (const FoundChaincode& one : network.chaincodes) {
    if (one.is_started) chaincodes.push_back(fmt::format("{} on {}", one.name, one.channel));
  }
  row("from", {network.source.empty() ? "the test network of fabric-samples" : network.source});
  row("organisations", organizations);
  row("channels", channels);
  row("chaincodes", chaincodes);
  const char* title = "keys";
  for (const FoundOrganization& one : network.organizations) row(std::exchange(title, ""), {one.folder});
  std::size_t number = 1;
  bool is_task = false;  // The comment goes on in lines that are indented.
  for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(rest.find('\n') + 1), ++number) {
    constexpr std::string_view kTaskMark = "# TODO: ";
    const std::string_view line = base::Trim(rest.substr(0, rest.find('\n')));
    is_task = line.starts_with(kTaskMark) || (is_task && line.starts_with("#   "));
    if (line.starts_with(kTaskMark)) {
      fmt::print(out, "{}:{}: {}\n", kPlanFileName, number, line.substr(kTaskMark.size()));
    } else if (is_task) {
      fmt::print(out, " {}\n", line.substr(1));
    }
  }
}

// What the network has copied is no part of the project, and must not change the result of a second search.
void ForgetCopies(ProjectFiles& files) {
  const auto plan = ParsePlanFile(files.TextOf(kPlanFileName), kPlanFileName);
  if (!plan) return;
  for (const DevCopy& copy : plan->copies) {
    files.paths.erase(copy.to);
    for (const std::string& path : files.Below(copy.to)) files.paths.erase(path);
  }
  files.has_unlisted = [copies = plan->copies, has = files.has_unlisted](const std::string& path) {
    return has(path) && std::ranges::none_of(copies, [&](const DevCopy& copy) { return IsWithin(path, copy.to); });
  };
}

base::Result<std::string> SourceInProject(const InitOptions& options, ProjectFiles& files) {
  if (options.source.empty()) return "";
  std::string path = std::filesystem::path(FullPath(options.source)).lexically_relative(FullPath(options.folder));
  std::error_code ignored;
  if (IsWithin(path, "..") || !std::filesystem::is_regular_file(options.source, ignored)) {
    return base::Fail(base::ErrorCode::kNotFound,
                      "--from {}: the project has no such file; name a configtx.yaml or a "
                      "fablo-config.json in it",
                      Printable(options.source));
  }
  files.paths.insert(path);
  return path;
}

}  // namespace

base::Result<ProjectFiles> ListProject(const std::string& folder) {
  const std::filesystem::path root = folder;
  ProjectFiles files{.paths = {},
                     .read = [root](const std::string& path) { return ReadProjectFile(root, path); },
                     .has_foreign_keys = [root](const std::string& path) { return HasForeignKeys(root, path); }};
  files.has_unlisted = [root](const std::string& path) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(root / path, ignored) && IsWithin(FullPath(root / path), FullPath(root));
  };
  std::vector<std::string> pending = {""};
  for (std::size_t count = 0; !pending.empty();) {
    const std::string inner = std::move(pending.back());
    pending.pop_back();
    std::error_code error;
    std::filesystem::directory_iterator entry(root / inner, error);
    // Containers leave folders behind that only root can read.
    if (error && inner.empty()) {
      return base::Fail(base::ErrorCode::kNotFound, "cannot read the folder '{}': {}", Printable(folder),
                        error.message());
    }
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      if (++count > kMaxProjectEntries) {
        return base::Fail(base::ErrorCode::kExhausted,
                          "'{}' has more than {} files and folders; run this command in the folder of one project",
                          Printable(FullPath(folder)), kMaxProjectEntries);
      }
      const std::string name = entry->path().filename();
      std::error_code ignored;
      if (entry->is_symlink(ignored)) {
        const bool matters = entry->is_directory(ignored) ? !IsSkippedFolder(name)
                                                          : (IsYamlFile(name) && name != kPlanFileName) ||
                                                                name.ends_with(".sh") || name == ".env";
        if (matters && !IsWithin(FullPath(entry->path()), FullPath(root)))
          files.problems.insert(JoinPath(inner, name) + ": is a link that leaves the project");
        continue;
      }
      if (entry->is_regular_file(ignored)) files.paths.insert(JoinPath(inner, name));
      if (entry->is_directory(ignored) && !IsSkippedFolder(name)) pending.push_back(JoinPath(inner, name));
    }
  }
  return files;
}

base::Result<void> InitProject(const InitOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(auto&& files, ListProject(options.folder));
  ForgetCopies(files);
  GRAPEVINE_ASSIGN(const auto& source, SourceInProject(options, files));
  auto network = FindNetwork(files, source);
  if (!network) return base::Fail(network.error().code, "{}", Printable(network.error().message));
  // The links in the user's folder take the place of guessed copies.
  const auto full = [&](const std::string& path) { return FullPath(std::filesystem::path(options.folder) / path); };
  std::erase_if(network->copies, [&](const FoundCopy& copy) {
    return !options.keys_folder.empty() && copy.to.contains("Organizations/") &&
           IsWithin(full("") + "/" + copy.to, full(options.keys_folder));
  });
  const std::string text = PlanText(*network, options.keys_folder, options.after_start);
  const std::string path = (std::filesystem::path(options.folder) / kPlanFileName).lexically_normal();
  std::error_code ignored;
  if (options.only_prints) {
    out << text;
  } else if (files.TextOf(kPlanFileName) == text) {
    fmt::print(out, "{} is up to date.\n", Printable(path));
  } else if (std::filesystem::exists(std::filesystem::symlink_status(path, ignored)) && !options.overwrites) {
    return base::Fail(base::ErrorCode::kDenied,
                      "{} exists with other content, and stays as it is; --print shows what would be written, and "
                      "--force replaces it",
                      Printable(path));
  } else {
    GRAPEVINE_TRY(PutFile(options.folder + "/" + kPlanFileName, text));
    fmt::print(out, "Wrote {}.\n", Printable(path));
  }
  if (!options.only_prints) PrintSummary(*network, text, out);
  if (const auto plan = ParsePlanFile(text, path); !plan)
    return base::Wrap(plan.error(), "the file needs a correction");
  if (options.only_prints) return {};
  out << "Start the network with `grapevine dev` in that folder. The application may need more than was found:\n"
         "in the file, `keys_folder` (--keys) names the folder where it expects the keys, and\n"
         "`after_start` (--after) a command that prepares it.\n";
  return {};
}

void AddInitCommand(CLI::App& dev, CommandContext& context) {
  CLI::App* const init =
      dev.add_subcommand("init", "Write grapevine-dev.yaml from a project's configtx.yaml, Compose or Fablo files");
  InitOptions& options = context.OnRun(*init, InitProject);
  init->add_option("FOLDER", options.folder, "Folder of the project")->capture_default_str();
  init->add_option("--from", options.source, "The configtx.yaml or Fablo file (default: the most likely one)")
      ->type_name("FILE");
  init->add_option("--keys", options.keys_folder, "Where the application expects keys: ../fabric-samples/test-network")
      ->type_name("FOLDER");
  init->add_option("--after", options.after_start, "What to run after each start of the network")->type_name("COMMAND");
  CLI::Option* const force = init->add_flag("--force", options.overwrites, "Replace a grapevine-dev.yaml that exists");
  init->add_flag("--print", options.only_prints, "Print the file instead of writing it")->excludes(force);
  init->footer("Examples:\n  grapevine dev init\n  grapevine dev init --from network/configtx.yaml --print");
}

}  // namespace grapevine::tools::project
