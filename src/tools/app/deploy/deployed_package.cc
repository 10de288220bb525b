#include "app/deploy/deployed_package.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "app/peer/go_tool.h"
#include "app/temporary_folder.h"
#include "base/ascii.h"
#include "base/text.h"
#include "chaincode/package.h"
#include "client/source_files.h"
#include "dev/check/package_check.h"
#include "dev/dev_files.h"
#include "dev/sources/source_files.h"
#include "launching/posix_processes.h"
#include "launching/service_package.h"
#include "runtime/configuration_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxNamedOmissions = 10;

// How one chaincode's folder goes into a package.
struct PackingRecipe {
  std::string type;  // for metadata.json
  std::string path;
  SourceLayout layout;
  // Projects keep these out of git, although the chaincode needs them. They are names at the top of the layout.
  std::set<std::string> needed;
};

std::string SourceTextOf(const std::string& path) {
  return base::DecodeText(ReadPlainFile(path, "a source").value_or(""));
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
    programs.push_back({"golang", path, GoModuleLayout(module, folder), {"vendor", "go.sum"}});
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
  return PackingRecipe{"java", "", JavaLayout(folder), {"lib", "libs", "gradle", "gradlew"}};
}

Result<PackedFiles> CollectUnignoredFiles(PackingRecipe recipe, const SayLine& say) {
  const std::string root = recipe.layout.folder;
  IgnoreRules usual;
  usual.Add("", kUsuallyIgnored);
  usual.Add(root, "!/.mvn/\n");
  // A development network in the folder has private keys.
  if (std::error_code ignored; std::filesystem::exists(root + "/grapevine-dev", ignored))
    usual.Add(root, "/organizations/\n/channel-artifacts/\n");
  IgnoreRules rules = usual;
  rules.Add(root, ReadIgnoreFiles(root));
  std::set<std::string> omitted;
  recipe.layout.is_ignored = [&](const std::filesystem::path& path, bool is_folder) {
    const std::filesystem::path relative = path.lexically_relative(root);
    const bool is_built_jar = recipe.type == "java" && relative == path.filename() && path.extension() == ".jar";
    const bool is_needed = is_built_jar || recipe.needed.contains(*relative.begin());
    const bool is_ignored = (is_needed ? usual : rules).Excludes(path, is_folder);
    if (is_ignored && !usual.Excludes(path, is_folder)) omitted.insert(relative);
    if (!is_ignored && is_folder) rules.Add(path, ReadIgnoreFiles(path));
    return is_ignored;
  };
  PackedFiles files;
  if (auto added = AddSourceFiles(recipe.layout, files); !added) return std::unexpected(added.error());
  if (!omitted.empty()) {
    std::vector<std::string> named(omitted.begin(), omitted.end());
    if (named.size() > kMaxNamedOmissions) {
      named.resize(kMaxNamedOmissions);
      named.push_back(fmt::format("and {} more", omitted.size() - kMaxNamedOmissions));
    }
    say(fmt::format("The package leaves out what is ignored: {}", fmt::join(named, ", ")));
  }
  for (const auto& [name, content] : files) {
    if (!content.starts_with("-----BEGIN ") || !IsPrivateKey(content)) continue;
    say(fmt::format("Warning: the package has the private key {}; list it in .grapevineignore if it is not needed",
                    name.substr(recipe.layout.prefix.size())));
  }
  if (recipe.type == "golang") AddFolderEntries(files);
  return files;
}

Result<std::string> PackSourceFolder(const std::string& name, const std::string& folder, Waiter& waiter,
                                     const SayLine& say) {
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
  auto files = CollectUnignoredFiles(*recipe, say);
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

Result<DeployedPackage> MakeDeployedPackage(const std::string& name, const std::string& source, Waiter& waiter,
                                            const SayLine& say) {
  std::error_code ignored;
  const bool is_service = IsServiceAddress(source);
  auto bytes = is_service                                       ? runtime::MakeServicePackage(name, source)
               : std::filesystem::is_directory(source, ignored) ? PackSourceFolder(name, FullPath(source), waiter, say)
                                                                : ReadPlainFile(source, "the package");
  if (!bytes) return std::unexpected(bytes.error());
  const auto parsed = chaincode::ParsePackage(*bytes);
  if (!parsed) {
    return base::Wrap(parsed.error(), "'{}' is neither a chaincode's folder nor a package", source);
  }
  return DeployedPackage{.id = parsed->id, .bytes = std::move(*bytes), .is_service = is_service};
}

}  // namespace grapevine::app
