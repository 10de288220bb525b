#include "project/chaincode_folders.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/ascii.h"
#include "project/application_evidence.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools::project {
namespace {

// Returns the folder of a Go module's program, if the module uses a library for chaincodes itself.
std::optional<std::string> GoChaincode(const ProjectFiles& files, const std::string& module_file) {
  const auto is_library = [](const std::string& line) {
    return (line.contains("/fabric-contract-api-go") || line.contains("/fabric-chaincode-go")) &&
           !line.contains("// indirect");
  };
  if (std::ranges::none_of(SplitAt(files.TextOf(module_file), "\n"), is_library)) return std::nullopt;
  std::optional<std::string> found;
  for (const std::string& path : files.Below(ParentOf(module_file))) {
    if (!path.ends_with(".go") || path.ends_with("_test.go") || (found && ParentOf(path).size() >= found->size()))
      continue;
    const std::string text = files.TextOf(path);
    if (text.contains("func main(") && text.contains(".Start(")) found = ParentOf(path);
  }
  return found;
}

// Tells whether a module has classes but no contract, like one with the types that chaincode and application share.
bool IsJavaLibrary(const ProjectFiles& files, const std::string& folder) {
  return SourceMentions(files, folder, {"class "}) &&
         !SourceMentions(files, folder, {"@contract", "contractinterface", "chaincodebase"});
}

std::optional<std::string> ChaincodeFolder(const ProjectFiles& files, const std::string& path) {
  const std::string name = LastPartOf(path);
  if (name == "go.mod") return GoChaincode(files, path);
  if (name.ends_with(".go") && ContainsAny(path, {"chaincode", "contract"}) && !name.ends_with("_test.go")) {
    const std::string text = files.TextOf(path);
    if (text.contains("package main") && text.contains("func main(") &&
        ContainsAny(text, {"contractapi.NewChaincode(", "shim.Start("}))
      return ParentOf(path);
  }
  const bool is_java = name == "pom.xml" || name == "build.gradle" || name == "build.gradle.kts";
  if (!is_java && name != "package.json") return std::nullopt;
  const std::string text = files.TextOf(path);
  const bool is_chaincode = is_java ? text.contains("fabric-chaincode-shim") && !IsJavaLibrary(files, ParentOf(path))
                                    : text.contains("fabric-chaincode-node ") ||
                                          (text.contains("\"fabric-shim\"") && text.contains("\"start\""));
  return is_chaincode ? std::optional(ParentOf(path)) : std::nullopt;
}

}  // namespace

std::string NameAfterFolder(std::string folder) {
  static const std::set<std::string> kLanguages = {"go",         "golang", "java", "javascript",
                                                   "typescript", "node",   "src",  "cmd"};
  while (kLanguages.contains(LastPartOf(folder))) folder = ParentOf(folder);
  const std::string name = fmt::format("{}", fmt::join(SplitAt(LastPartOf(folder), " ."), "-"));
  return validation::IsChaincodeName(name) ? name : "chaincode";
}

std::set<std::string> FindChaincodeFolders(const ProjectFiles& files) {
  std::set<std::string> folders;
  for (const std::string& path : files.paths) {
    if (const auto folder = ChaincodeFolder(files, path)) folders.insert(*folder);
  }
  return folders;
}

bool SourceMentions(const ProjectFiles& files, const std::string& folder,
                    std::initializer_list<std::string_view> words) {
  std::vector<std::string> paths = files.Below(folder == "." ? "" : folder);
  std::erase_if(paths, [](const std::string& path) { return !IsSourceFile(path) || path.contains("mock"); });
  paths.resize(std::min(paths.size(), kMaxFoundCount));
  return std::ranges::any_of(
      paths, [&](const std::string& path) { return ContainsAny(base::ToLower(files.TextOf(path)), words); });
}

}  // namespace grapevine::tools::project
