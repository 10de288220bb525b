#include "cli/peer/go_source.h"

#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "base/ascii.h"
#include "client/run_tool.h"
#include "client/user_files.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Returns the packages that `go list -json` describes, the named one last.
Result<std::vector<nlohmann::json>> ListGoPackages(const ToolCall& call) {
  GRAPEVINE_ASSIGN(const auto& output, RunGo(call));
  std::vector<nlohmann::json> packages;
  std::istringstream stream(output);
  while (!(stream >> std::ws).eof()) stream >> packages.emplace_back();
  if (packages.empty()) return Fail(ErrorCode::kNotFound, "'go list' finds no package '{}'", call.arguments.back());
  return packages;
}

Result<ChaincodeSource> CollectGoModule(const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& listed, ListGoPackages({{"list", "-json", "."}, folder, {{"GO111MODULE", "on"}}}));
  const nlohmann::json& package = listed.back();
  ChaincodeSource source{.path = package.at("ImportPath"), .files = {}};
  GRAPEVINE_TRY(AddSourceFiles(
      GoModuleLayout(package.at("Module").at("Dir").get<std::string>(), package.at("Dir").get<std::string>()),
      source.files));
  return source;
}

Result<void> AddGoFiles(const nlohmann::json& package, PackedFiles& files) {
  for (const char* kind : {"GoFiles", "CgoFiles", "CFiles", "HFiles", "SFiles", "IgnoredGoFiles", "EmbedFiles"}) {
    for (const std::string& name : package.value(kind, std::vector<std::string>())) {
      GRAPEVINE_ASSIGN(auto&& content, ReadUserFile(package.at("Dir").get<std::string>() + "/" + name));
      files[fmt::format("src/{}/{}", package.at("ImportPath").get<std::string>(), name)] = std::move(content);
    }
  }
  return {};
}

// The imports are those for Linux on amd64 and on this machine's processor, since any of them may build the package.
Result<ChaincodeSource> CollectGoPath(const std::string& path) {
  ChaincodeSource source{.path = path, .files = {}};
  std::string folder;
  for (const char* processor : {"amd64", ""}) {
    const auto listed =
        ListGoPackages({{"list", "-deps", "-json", "--", path}, ".", {{"GOOS", "linux"}, {"GOARCH", processor}}});
    if (!listed) return std::unexpected(listed.error());
    for (const nlohmann::json& package : *listed) {
      if (package.value("Goroot", false)) continue;
      GRAPEVINE_TRY(AddGoFiles(package, source.files));
    }
    folder = listed->back().at("Dir");
  }
  GRAPEVINE_TRY(AddSourceFiles(
      {folder, folder + "/META-INF", (std::filesystem::path("src") / path / "").lexically_normal(),
       [](const std::string& name, bool is_folder) { return is_folder || name == "go.mod" || name == "go.sum"; }},
      source.files));
  return source;
}

Result<bool> IsInGoModule(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return false;
  GRAPEVINE_ASSIGN(const auto& file, RunGo({{"env", "GOMOD"}, path, {{"GO111MODULE", "on"}}}));
  return std::filesystem::is_regular_file(base::Trim(file), error);
}

}  // namespace

Result<ChaincodeSource> CollectGoSource(const std::string& path) try {
  GRAPEVINE_ASSIGN(const auto& is_module, IsInGoModule(path));
  auto source = is_module ? CollectGoModule(path) : CollectGoPath(path);
  if (!source) return source;
  AddFolderEntries(source->files);
  return source;
} catch (const nlohmann::json::exception& error) {
  return Fail(ErrorCode::kInvalid, "the output of 'go list' cannot be read: {}", error.what());
}

}  // namespace grapevine::tools
