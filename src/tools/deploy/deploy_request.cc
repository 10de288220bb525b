#include "deploy/deploy_request.h"

#include <algorithm>
#include <filesystem>
#include <tuple>
#include <utility>

#include "client/collections_file.h"
#include "deploy/deployed_package.h"
#include "dev/chaincode_choice.h"
#include "dev/dev_files.h"
#include "dev/plan_file.h"
#include "project/yaml_tree.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kPackageHashDigits = 64;

bool HasFormOfPackageId(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  return colon != std::string_view::npos && text.size() == colon + 1 + kPackageHashDigits && !text.contains('/') &&
         text.find_first_not_of("0123456789abcdef", colon + 1) == std::string_view::npos;
}

Result<std::vector<ProjectEntry>> ReadProjectEntries(const std::filesystem::path& file) {
  GRAPEVINE_ASSIGN(const auto& text, ReadPlainFile(file, "the project's description"));
  GRAPEVINE_ASSIGN(const auto& plan, ParsePlanFile(text, file));
  return project::ReadYaml(text, file, [&](const project::YamlNode& root) {
    std::vector<ProjectEntry> entries;
    for (const project::YamlNode* node : root["chaincodes"].Elements()) {
      ProjectEntry entry{plan.chaincodes[entries.size()], {}};
      for (std::string* path : {&entry.definition.source, &entry.definition.collections_file}) {
        if (!path->empty()) *path = FullPath(file.parent_path() / *path);
      }
      for (const project::YamlNode& collection : (*node)["collections"].children) {
        if (!collection["memberOnlyRead"]) entry.without_read_rule.insert(collection["name"].Text());
      }
      entries.push_back(std::move(entry));
    }
    return entries;
  });
}

// Returns the project files in a folder and above it, nearest first. Any user may have put a file into a folder with
// the sticky bit, such as /tmp, so the search does not go up into one.
std::vector<std::filesystem::path> ListProjectFiles(std::filesystem::path folder) {
  using std::filesystem::perms;
  std::vector<std::filesystem::path> files;
  for (std::error_code ignored;;) {
    if (std::filesystem::exists(folder / kPlanFileName, ignored)) files.push_back(folder / kPlanFileName);
    if (!folder.has_relative_path() || std::filesystem::exists(folder / ".git", ignored)) return files;
    folder = folder.parent_path();
    if ((std::filesystem::status(folder, ignored).permissions() & perms::sticky_bit) != perms::none) return files;
  }
}

// `folder` is the chaincode's, or empty.
Result<std::vector<ProjectEntry>> FindProjectEntries(const std::string& name, const std::string& folder) {
  std::vector<std::filesystem::path> files = ListProjectFiles(FullPath("."));
  if (!folder.empty()) {
    const auto nearer = ListProjectFiles(folder);
    files.insert(files.begin(), nearer.begin(), nearer.end());
  }
  for (const std::filesystem::path& file : files) {
    auto entries = ReadProjectEntries(file);
    if (!entries) return entries;
    const bool has_name = std::ranges::any_of(*entries, [&](const auto& one) { return one.definition.name == name; });
    std::erase_if(*entries, [&](const ProjectEntry& one) {
      return has_name ? one.definition.name != name : folder.empty() || one.definition.source != folder;
    });
    if (!entries->empty()) return entries;
  }
  return std::vector<ProjectEntry>();
}

Result<void> ReadTypedSource(DeployRequest& request) {
  using enum DeployRequest::Source;
  const std::string& typed = request.typed_source;
  std::error_code ignored;
  if (!typed.empty() && std::filesystem::exists(UserPath(typed), ignored)) {
    request.source = UserPath(typed);
    request.kind = std::filesystem::is_directory(request.source, ignored) ? kFolder : kPackageFile;
  } else if (HasFormOfPackageId(typed) || IsServiceAddress(typed)) {
    request.source = typed;
    request.kind = HasFormOfPackageId(typed) ? kInstalledPackage : kService;
  } else {
    return Fail(ErrorCode::kNotFound,
                "there is no folder or package '{}'; write NAME=PATH, or NAME=HOST:PORT for a service", typed);
  }
  return {};
}

Result<void> TakeSourceOfEntry(DeployRequest& request) {
  const DevDefinition& entry = request.entries.front().definition;
  if (entry.is_service) {
    return Fail(ErrorCode::kInvalid, "{}: {} is a service: write {}=HOST:PORT", entry.place, entry.name, entry.name);
  }
  if (std::error_code ignored; !std::filesystem::is_directory(entry.source, ignored)) {
    return Fail(ErrorCode::kNotFound, "{}: the entry has no `path` to a folder; write {}=PATH", entry.place,
                entry.name);
  }
  request.source = entry.source;
  return {};
}

// Sets the source and the project's entries, and returns NAME[@CHANNEL].
Result<std::string> ReadChaincodeArgument(const std::string& argument, DeployRequest& request) {
  const auto find_entries = [&](const std::string& meant, const std::string& folder) -> Result<std::string> {
    GRAPEVINE_ASSIGN(request.entries, FindProjectEntries(meant.substr(0, meant.find('@')), folder));
    return meant;
  };
  const std::size_t equals = argument.find('=');
  if (equals == std::string::npos) {
    GRAPEVINE_TRY(find_entries(argument, ""));
    if (!request.entries.empty()) {
      GRAPEVINE_TRY(TakeSourceOfEntry(request));
      return argument;
    }
  }
  request.typed_source = argument.substr(equals + 1);
  GRAPEVINE_TRY(ReadTypedSource(request));
  return find_entries(equals == std::string::npos ? std::filesystem::path(request.source).filename().string()
                                                  : argument.substr(0, equals),
                      request.kind == DeployRequest::Source::kFolder ? request.source : "");
}

// A real channel need not be called as in the development network, so another channel's entry counts if all agree.
Result<const ProjectEntry*> ChooseProjectEntry(std::vector<ProjectEntry>& entries, const std::string& channel) {
  const auto is_elsewhere = [&](const ProjectEntry& one) { return one.definition.channel != channel; };
  if (!std::ranges::all_of(entries, is_elsewhere)) std::erase_if(entries, is_elsewhere);
  if (entries.empty()) return nullptr;
  const auto parts = [](const DevDefinition& one) {
    return std::tie(one.policy, one.collections_file, one.collections, one.is_init_required);
  };
  for (const ProjectEntry& other : entries) {
    if (parts(other.definition) == parts(entries.front().definition)) continue;
    return Fail(ErrorCode::kInvalid, "{} and {} define the chaincode differently: add an entry for it in channel {}",
                entries.front().definition.place, other.definition.place, channel);
  }
  return &entries.front();
}

}  // namespace

Result<DeployRequest> ReadDeployRequest(const DeployArguments& arguments, const std::string& channel) {
  DeployRequest request{.wish = arguments.wish, .channel = channel};
  GRAPEVINE_ASSIGN(const auto& meant, ReadChaincodeArgument(arguments.chaincode, request));
  const std::size_t at = meant.find('@');
  const std::string& name = request.wish.name = meant.substr(0, at);
  if (!validation::IsChaincodeName(name))
    return Fail(ErrorCode::kInvalid, "'{}' {}; write NAME=PATH", name, kChaincodeNameRule);
  if (at != std::string::npos) {
    if (!channel.empty() && channel != meant.substr(at + 1))
      return Fail(ErrorCode::kInvalid, "{} and -c {} name different channels", meant, channel);
    request.channel = meant.substr(at + 1);
  }
  // These options may begin with NAME=, as those of `dev` do.
  const auto value_of = [&](const std::string& typed) {
    return typed.starts_with(name + "=") || typed.starts_with(meant + "=") ? typed.substr(typed.find('=') + 1) : typed;
  };
  if (arguments.policy) {
    const auto policy = ParseApplicationPolicy(value_of(*arguments.policy));
    if (!policy) return base::Wrap(policy.error(), "--policy");
    request.wish.policy = *policy;
  }
  if (arguments.collections) request.collections_file = UserPath(value_of(*arguments.collections));
  return request;
}

Result<DeploymentWish> CompleteWish(const DeployRequest& request, const std::string& channel) {
  std::vector<ProjectEntry> entries = request.entries;
  GRAPEVINE_ASSIGN(const auto& entry, ChooseProjectEntry(entries, channel));
  DevDefinition project = entry != nullptr ? entry->definition : DevDefinition();
  DeploymentWish wish = request.wish;
  if (entry != nullptr) wish.project = {project.place, project.policy, project.is_init_required};
  if (request.collections_file.empty() && project.collections) {
    wish.collections = project.collections;
    wish.collections_file = project.place;
    wish.without_read_rule = entry->without_read_rule;
    return wish;
  }
  std::string file = request.collections_file.empty() ? project.collections_file : request.collections_file;
  if (request.kind == DeployRequest::Source::kFolder) project.source = request.source;
  if (file.empty()) {
    file = OwnCollectionsFile(project);
    if (std::error_code ignored; project.source.empty() || !std::filesystem::exists(file, ignored)) return wish;
  }
  GRAPEVINE_ASSIGN(wish.collections, ReadCollectionsFile(file));
  wish.collections_file = file;
  const auto text = ReadPlainFile(file, "the collections");
  const auto read = text ? ParseCollections(*text, &wish.without_read_rule) : text;
  if (!read) return std::unexpected(read.error());
  return wish;
}

}  // namespace grapevine::tools
