#include "app/deploy/deployed_package.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "app/deploy/packed_keys.h"
#include "app/peer/go_tool.h"
#include "app/temporary_folder.h"
#include "base/ascii.h"
#include "chaincode/package.h"
#include "client/printable.h"
#include "client/source_files.h"
#include "dev/check/package_check.h"
#include "dev/dev_files.h"
#include "dev/sources/source_files.h"
#include "encoding/decode.h"
#include "launching/posix_processes.h"
#include "launching/service_package.h"
#include "project/project_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxNamedFiles = 10;

// How one chaincode's folder goes into a package.
struct PackingRecipe {
  std::string type;  // for metadata.json
  std::string path;
  SourceLayout layout;
  // Projects keep these out of git, although the chaincode needs them. They are names at the top of the layout.
  std::set<std::string> needed;
  std::set<std::string> whole{};  // likewise, but git's patterns remove nothing below them either
  std::string main{};             // the file that Node.js starts
};

std::string SourceTextOf(const std::string& path) {
  return encoding::DecodeText(ReadPlainFile(path, "a source").value_or(""));
}

// Returns the language as builder.sh names it, and by the same signs.
Result<std::string> FindSourceLanguage(const std::string& folder) {
  std::set<std::string> signs;
  std::error_code error;
  for (const std::string& place : {folder + "/lib", folder}) {
    for (std::filesystem::directory_iterator entry(place, error), end; !error && entry != end; entry.increment(error)) {
      if (place == folder) signs.insert({entry->path().filename(), entry->path().extension()});
      if (entry->path().extension() == ".jar") signs.insert(".jar");
    }
  }
  if (error) return Fail(ErrorCode::kIo, "cannot read the folder '{}': {}", folder, error.message());
  const std::string manifest = SourceTextOf(folder + "/package.json");
  for (const char* library : {"fabric-shim", "fabric-contract-api", "fabric-chaincode-node"}) {
    if (manifest.contains(library)) return "node";
  }
  if (signs.contains("pom.xml") || signs.contains("build.gradle") || signs.contains("build.gradle.kts")) return "java";
  if (signs.contains("go.mod") || signs.contains(".go")) return "go";
  if (signs.contains(".jar")) return "java";
  if (signs.contains("package.json")) return "node";
  return Fail(ErrorCode::kInvalid,
              "'{}' has no go.mod, package.json, build.gradle, pom.xml or jar: name the folder that has one", folder);
}

// Runs the builder of `grapevine dev`, which leaves its findings in the chaincode's output folder.
Result<void> BuildForDeployment(const check::BuiltChaincode& chaincode, Waiter& waiter, const SayLine& say) {
  if (auto written = WriteBuilder(chaincode.output + "/builder"); !written) return written;
  base::Program compile{.path = chaincode.output + "/builder/bin/compile",
                        .arguments = {chaincode.source, chaincode.output},
                        .variables = {}};
  for (const auto& [variable, unused] : runtime::ReadProcessEnvironment()) compile.variables.push_back(variable);
  runtime::PosixProcesses processes(waiter.loop());
  const auto begin = [&](const auto& ended) {
    return processes.Start(compile, [&](std::string_view line) { say(fmt::format("[build] {}", line)); }, ended);
  };
  const auto built = waiter.For<void>(begin, Waiter::kForever, "the build");
  if (built) return {};
  return Fail(ErrorCode::kInvalid, "'{}' cannot be built ({}): fix what the lines above say", chaincode.source,
              built.error().message);
}

Result<void> CheckDeployable(const check::BuiltChaincode& chaincode) {
  std::vector<std::string> problems = check::FindPackageProblems(chaincode, chaincode.source + "/grapevine-dev");
  // Packing itself refuses such a link, unless it is ignored.
  std::erase_if(problems, [](const std::string& problem) { return problem.contains("neither a file nor a link"); });
  for (const std::string& problem : check::ReadBuildProblems(chaincode, "outdated-lock")) problems.push_back(problem);
  if (std::error_code ignored; std::filesystem::exists(chaincode.output + "/service-code", ignored)) {
    return Fail(ErrorCode::kInvalid, "'{}' only runs as a service: start it, and name its address as NAME=HOST:PORT",
                chaincode.source);
  }
  if (problems.empty()) return {};
  return Fail(
      ErrorCode::kInvalid,
      "peers could not use '{}':\n  {}\nIf your peers' builder can, name a package of `grapevine peer lifecycle "
      "chaincode package` instead",
      chaincode.source, fmt::join(problems, "\n  "));
}

PackingRecipe ChooseNodeRecipe(const std::string& folder) {
  PackingRecipe recipe{"node", "", NodeLayout(folder), {"dist", "build", "lib", "out"}};
  const auto manifest = nlohmann::json::parse(SourceTextOf(folder + "/package.json"), nullptr, false);
  if (manifest.contains("main") && manifest["main"].is_string()) {
    const auto main = std::filesystem::path(manifest["main"].get<std::string>()).lexically_normal();
    if (!main.empty()) recipe.needed.insert(*main.begin());
    recipe.main = main;
  }
  return recipe;
}

// The program is the folder's package, or else the only one below it.
Result<PackingRecipe> ChooseGoRecipe(const std::string& folder) {
  const auto listed =
      RunGo({{"list", "-e", "-find", "-f",
              "{{if and (eq .Name \"main\") .Module}}{{.Dir}}\n{{.ImportPath}}\n{{.Module.Dir}}{{end}}", "./..."},
             folder,
             {{"GO111MODULE", "on"}, {"GOWORK", "off"}, {"PWD", folder}}});
  if (!listed) return std::unexpected(listed.error());
  std::vector<PackingRecipe> programs;
  std::vector<std::string> places;
  std::istringstream lines(*listed);
  for (std::string place, path, module; std::getline(std::getline(std::getline(lines, place), path), module);) {
    programs.push_back({"golang", path, GoModuleLayout(module, folder), {}, {"vendor", "go.sum"}});
    if (place == folder) return programs.back();
    places.push_back(place);
  }
  if (programs.size() == 1) return programs.front();
  if (programs.empty()) return Fail(ErrorCode::kInvalid, "'{}' has no package main in a Go module", folder);
  return Fail(ErrorCode::kInvalid, "'{}' has several programs; name the folder of one: {}", folder,
              fmt::join(places, ", "));
}

Result<PackingRecipe> ChoosePackingRecipe(const std::string& language, const std::string& folder) {
  if (language == "go") return ChooseGoRecipe(folder);
  if (language == "node") return ChooseNodeRecipe(folder);
  return PackingRecipe{"java", "", JavaLayout(folder), {"lib", "libs"}, {"gradle", "gradlew"}};
}

bool IsBuildOutputName(std::string_view name) {
  return std::ranges::any_of(
      std::initializer_list<std::string_view>{".js", ".cjs", ".mjs", ".map", ".d.ts", ".wasm", ".node", ".jar"},
      [&](std::string_view ending) { return name.ends_with(ending); });
}

// Removes the patterns with which projects ignore what they build, such as dist/*, *.js and *.js.map.
std::string WithoutOutputPatterns(const std::string& patterns) {
  std::string rest;
  std::istringstream lines(patterns);
  for (std::string line; std::getline(lines, line);) {
    std::string_view name = base::Trim(line);
    if (name.ends_with('/')) name.remove_suffix(1);
    name.remove_prefix(name.rfind('/') + 1);
    if (name.ends_with('*') && name.starts_with('*') && name.find_first_not_of("*.") == std::string_view::npos)
      continue;
    if (name.ends_with('*')) name.remove_suffix(1);
    if (!name.starts_with('*') || !IsBuildOutputName(name)) rest += line + "\n";
  }
  return rest;
}

bool IsSecretsFile(const std::filesystem::path& path) {
  const std::string name = path.filename();
  if (name != ".npmrc") return name == ".env" || name.starts_with(".env.");
  // npm ends a line at either character. A value such as ${NPM_TOKEN} only names a variable.
  return std::ranges::any_of(project::SplitAt(SourceTextOf(path), "\r\n"), [](const std::string& line) {
    return (line.contains("_auth") || line.contains("_password")) && !line.contains("${");
  });
}

std::string NameSomeFiles(const std::set<std::string>& files) {
  std::vector<std::string> named(files.begin(), files.end());
  if (named.size() > kMaxNamedFiles) {
    named.resize(kMaxNamedFiles);
    named.push_back(fmt::format("and {} more", files.size() - kMaxNamedFiles));
  }
  return fmt::format("{}", fmt::join(named, ", "));
}

// Decides what a package leaves out. It must be asked about a folder before that folder's content.
class PackingFilter {
 public:
  explicit PackingFilter(const PackingRecipe& recipe) : recipe_(recipe) {
    const std::string root = recipe.layout.folder;
    usual_.Add("", kUsuallyIgnored);
    usual_.Add(root, "!/.mvn/\nnohup.out\n.git\n");
    // A development network in the folder has private keys.
    if (std::error_code ignored; std::filesystem::exists(root + "/grapevine-dev", ignored))
      usual_.Add(root, "/organizations/\n/channel-artifacts/\n");
    git_ = usual_;
    not_brought_back_.Add("", "*");
    for (const std::string& folder : ListIgnoringFoldersAbove(root)) ReadRules(folder);
    ReadRules(root);
  }

  bool LeavesOut(const std::filesystem::path& path, bool is_folder) {
    if (struct stat status{}; stat(path.c_str(), &status) == 0 && IsOwnOutput(status)) return true;
    const std::filesystem::path relative = path.lexically_relative(recipe_.layout.folder);
    if (not_brought_back_.Excludes(path, is_folder)) {
      if (own_.Excludes(path, is_folder) || IsIgnoredByGit(path, relative, is_folder)) {
        if (!usual_.Excludes(path, is_folder)) ignored_.insert(relative);
        return true;
      }
      if (!is_folder && IsSecretsFile(path)) {
        secrets_.insert(relative);
        return true;
      }
    }
    if (is_folder) ReadRules(path);
    return false;
  }

  bool IsBroughtBack(const std::filesystem::path& file) const { return !not_brought_back_.Excludes(file, false); }

  void NameOmissions(const SayLine& say) const {
    if (!ignored_.empty()) say("The package leaves out what is ignored: " + NameSomeFiles(ignored_));
    if (secrets_.empty()) return;
    say(fmt::format("The package leaves out what may have secrets: {}; `!NAME` in .grapevineignore brings a file back",
                    NameSomeFiles(secrets_)));
  }

  // Returns why an ignore file was not read. The package would then have files that it must leave out.
  const std::optional<base::Error>& failure() const { return failure_; }

 private:
  std::string ReadPatterns(const std::string& path) {
    auto text = ReadIgnoreFile(path);
    if (!text && !failure_) failure_ = text.error();
    return std::move(text).value_or("");
  }

  void ReadRules(const std::string& folder) {
    const std::string git = ReadPatterns(folder + "/.gitignore");
    git_.Add(folder, git);
    git_in_output_.Add(folder, WithoutOutputPatterns(git));
    const std::string own = ReadPatterns(folder + "/.grapevineignore");
    own_.Add(folder, own);
    not_brought_back_.Add(folder, own);
  }

  bool IsIgnoredByGit(const std::filesystem::path& path, const std::filesystem::path& relative, bool is_folder) const {
    const std::string top = *relative.begin();
    const bool is_jar = recipe_.type == "java" && path.extension() == ".jar";
    const bool is_whole = recipe_.whole.contains(top) || (is_jar && relative == top);
    if (!is_whole && !recipe_.needed.contains(top)) return git_.Excludes(path, is_folder);
    if (usual_.Excludes(path, is_folder)) return true;
    if (is_whole || is_folder || is_jar || relative == top || relative == recipe_.main) return false;
    if (git_in_output_.Excludes(path, false)) return true;
    // An ignored folder below a needed one, such as dist/cjs or lib/wallet, keeps only its code.
    if (IsBuildOutputName(path.native())) return false;
    for (std::filesystem::path folder = relative.parent_path(); folder != top; folder = folder.parent_path()) {
      if (!recipe_.needed.contains(folder.filename()) && git_in_output_.Excludes(recipe_.layout.folder / folder, true))
        return true;
    }
    return false;
  }

  const PackingRecipe& recipe_;
  IgnoreRules usual_;
  IgnoreRules git_;               // the usual rules, and those of .gitignore
  IgnoreRules git_in_output_;     // those of .gitignore that hold below a needed folder
  IgnoreRules own_;               // those of .grapevineignore
  IgnoreRules not_brought_back_;  // It excludes whatever no !PATTERN in .grapevineignore names.
  std::set<std::string> ignored_;
  std::set<std::string> secrets_;
  std::optional<base::Error> failure_;
};

// `allowed_keys` gets the packed files that a !PATTERN in .grapevineignore names.
Result<PackedFiles> CollectUnignoredFiles(const PackingRecipe& recipe, const SayLine& say,
                                          std::set<std::string>& allowed_keys) {
  PackingFilter filter(recipe);
  SourceLayout layout = recipe.layout;
  layout.is_ignored = [&](const std::filesystem::path& path, bool is_folder) {
    if (!is_folder && filter.IsBroughtBack(path)) allowed_keys.insert(path.lexically_relative(layout.folder));
    return filter.LeavesOut(path, is_folder);
  };
  PackedFiles files;
  if (auto added = AddSourceFiles(layout, files); !added) return std::unexpected(added.error());
  if (const auto& failure = filter.failure()) return std::unexpected(*failure);
  filter.NameOmissions(say);
  if (recipe.type == "golang") AddFolderEntries(files);
  return files;
}

Result<std::string> PackSourceFolder(const std::string& name, const std::string& folder, Waiter& waiter,
                                     const SayLine& say, std::set<std::string>& allowed_keys) {
  const auto language = FindSourceLanguage(folder);
  if (!language) return language;
  const auto output = TemporaryFolder::Make("deploy");
  if (!output) return std::unexpected(output.error());
  const check::BuiltChaincode chaincode{
      .package_id = {}, .source = folder, .output = (*output)->path(), .language = *language};
  Result<void> done = *language == "node" ? BuildForDeployment(chaincode, waiter, say) : Result<void>();
  if (done) done = CheckDeployable(chaincode);
  if (!done) return std::unexpected(done.error());
  for (const std::string& problem : check::ReadBuildProblems(chaincode, "stale-output")) say("Warning: " + problem);
  const auto recipe = ChoosePackingRecipe(*language, folder);
  if (!recipe) return std::unexpected(recipe.error());
  auto files = CollectUnignoredFiles(*recipe, say, allowed_keys);
  if (!files) return std::unexpected(files.error());
  auto code = PackArchive(*files, kCodeOwner);
  if (!code) return code;
  const nlohmann::ordered_json metadata = {{"path", recipe->path}, {"type", recipe->type}, {"label", name}};
  return PackArchive({{"metadata.json", metadata.dump()}, {"code.tar.gz", std::move(*code)}});
}

}  // namespace

bool IsServiceAddress(const std::string& source) {
  const std::size_t colon = source.rfind(':');
  std::error_code ignored;
  return colon != std::string::npos && colon > 0 && !source.contains('/') &&
         base::ParseNumber<std::uint16_t>(source.substr(colon + 1)).value_or(0) != 0 &&
         !std::filesystem::exists(source, ignored);
}

Result<DeployedPackage> MakeDeployedPackage(const std::string& name, const std::string& source,
                                            std::set<std::string> allowed_keys, Waiter& waiter, const SayLine& say) {
  std::error_code ignored;
  const bool is_service = IsServiceAddress(source);
  const bool is_folder = std::filesystem::is_directory(source, ignored);
  auto bytes = is_service  ? runtime::MakeServicePackage(name, source)
               : is_folder ? PackSourceFolder(name, FullPath(source), waiter, say, allowed_keys)
                           : ReadPlainFile(source, "the package");
  if (!bytes) return std::unexpected(bytes.error());
  const auto parsed = chaincode::ParsePackage(*bytes);
  if (!parsed) {
    return base::Wrap(parsed.error(), "'{}' is neither a chaincode's folder nor a package", source);
  }
  auto keys = FindPackedKeys(*parsed);
  if (!keys) return base::Wrap(keys.error(), "code.tar.gz of '{}'", source);
  std::erase_if(*keys, [&](const std::string& file) { return allowed_keys.contains(file); });
  if (!keys->empty()) {
    return Fail(ErrorCode::kInvalid, "the package has a private key in {}; {}", Printable(NameSomeFiles(*keys)),
                is_folder ? "list each such file in .grapevineignore, as `!FILE` if the chaincode needs it"
                          : "pack it again without them, or name each one that the chaincode needs with --allow-key");
  }
  return DeployedPackage{.id = parsed->id, .bytes = std::move(*bytes), .is_service = is_service};
}

}  // namespace grapevine::app
