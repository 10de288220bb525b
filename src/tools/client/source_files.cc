#include "client/source_files.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/ascii.h"
#include "client/user_files.h"
#include "client/user_json.h"
#include "encoding/decode.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

bool HasFieldsInOrder(const nlohmann::json& index) {
  const auto is_order = [](const nlohmann::json& order) {
    const std::string text = order.is_string() ? base::ToLower(order.get<std::string>()) : "";
    return text == "asc" || text == "desc";
  };
  if (!index.is_object() || index.size() != index.count("fields") + index.count("partial_filter_selector"))
    return false;
  const auto fields = index.find("fields");
  if (fields == index.end()) return true;
  return fields->is_array() && std::all_of(fields->begin(), fields->end(), [&](const nlohmann::json& field) {
           return field.is_string() || (field.is_object() && std::all_of(field.begin(), field.end(), is_order));
         });
}

bool IsPlaceOfIndexFile(std::string_view path) {
  const auto skip = [&](std::string_view start) {
    if (!path.starts_with(start)) return false;
    path.remove_prefix(start.size());
    return true;
  };
  const auto is_of_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; };
  if (!skip("META-INF/statedb/couchdb/")) return false;
  if (skip("collections/")) {
    const std::string_view collection = path.substr(0, path.find('/'));
    if (!std::ranges::all_of(collection, is_of_name) || !skip(collection) || !skip("/")) return false;
  }
  return skip("indexes/") && path.substr(0, path.find('\n')).contains(".json");
}

// Returns whether `grapevine dev` keeps its chain or its private keys in this folder.
bool IsDevNetworkFolder(const std::filesystem::path& path) {
  const std::string name = path.filename();
  if (name == "grapevine-dev") return true;
  const bool has_keys = name == "peerOrganizations" || name == "ordererOrganizations" || name == "fabric-ca";
  const std::filesystem::path root = (has_keys ? path.parent_path() : path).parent_path();
  std::error_code unknown;
  return (has_keys || name == "channel-artifacts") && std::filesystem::is_directory(root / "grapevine-dev", unknown);
}

// Gets a file and its name in the archive, or the reason why an entry cannot be packed. An error ends the walk.
using VisitSource =
    std::function<Result<void>(const Result<std::filesystem::directory_entry>&, const std::string& name)>;

// Visits the files below `folder`, whose names in the archive begin with `prefix`.
Result<void> WalkSourceFolder(const SourceLayout& layout, const std::filesystem::path& folder,
                              const std::string& prefix, const std::filesystem::path& skipped,
                              const VisitSource& visit) {
  const bool is_metadata = prefix.starts_with("META-INF/");
  std::error_code error;
  std::filesystem::directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename();
    std::error_code unknown;
    const bool is_folder = entry->is_directory(unknown);
    const bool begins_metadata = entry->path() == layout.metadata;
    if (is_metadata ? name.starts_with('.') : !begins_metadata && layout.is_left_out(name, is_folder)) continue;
    if (entry->path() == skipped || (is_folder && IsDevNetworkFolder(entry->path()))) continue;
    if (!is_metadata && !begins_metadata && layout.is_ignored && layout.is_ignored(entry->path(), is_folder)) continue;
    Result<void> done;
    if (is_folder && !entry->is_symlink(unknown)) {
      done =
          WalkSourceFolder(layout, entry->path(), begins_metadata ? "META-INF/" : prefix + name + "/", skipped, visit);
    } else if (entry->is_regular_file(unknown)) {
      done = visit(*entry, prefix + name);
    } else {
      done = visit(
          Fail(ErrorCode::kInvalid, "'{}' is neither a file nor a link to one; remove it, or put a copy in its place",
               entry->path().string()),
          prefix + name);
    }
    if (!done) return done;
  }
  if (!error) return {};
  return visit(Fail(ErrorCode::kIo, "cannot read the folder '{}': {}", folder.string(), error.message()), prefix);
}

Result<ChaincodeSource> CollectFolder(const SourceLayout& layout) {
  ChaincodeSource source{.path = layout.folder, .files = {}};
  GRAPEVINE_TRY(AddSourceFiles(layout, source.files));
  if (source.files.empty()) return Fail(ErrorCode::kNotFound, "no source files found in '{}'", source.path);
  return source;
}

}  // namespace

// Peers install a package with a wrong index, and go on without that index.
Result<void> CheckIndexFile(const std::string& name, const std::string& content) {
  if (!IsPlaceOfIndexFile(name)) {
    return Fail(ErrorCode::kInvalid,
                "metadata file path or name is not supported: {}; META-INF takes statedb/couchdb/indexes/NAME.json and "
                "statedb/couchdb/collections/COLLECTION/indexes/NAME.json",
                name);
  }
  if (content.starts_with("\xef\xbb\xbf")) {
    return Fail(ErrorCode::kInvalid, "Index metadata file [{}] begins with a byte-order mark; save it without one",
                name);
  }
  const auto parsed = ParseStrictJson(content);
  if (!parsed) return base::Wrap(parsed.error(), "Index metadata file [{}] is not a valid JSON", name);
  const nlohmann::json& definition = *parsed;
  const auto invalid = [&](std::string_view reason) {
    return Fail(ErrorCode::kInvalid, "Index metadata file [{}] is not a valid index definition: {}", name, reason);
  };
  if (!definition.contains("index") || !HasFieldsInOrder(definition["index"])) {
    return invalid(R"(it needs {"index": {"fields": ["NAME", {"NAME": "asc" or "desc"}, ...]}})");
  }
  for (auto member = definition.begin(); member != definition.end(); ++member) {
    const std::string& key = member.key();
    const bool is_good = key == "index" || (key == "type" && *member == "json") ||
                         ((key == "ddoc" || key == "name") && member->is_string());
    if (!is_good) return invalid(fmt::format(R"("{}" is unknown or has a wrong value)", key));
  }
  return {};
}

SourceLayout NodeLayout(const std::filesystem::path& folder) {
  return {folder, folder / "META-INF", "src/", [](const std::string& name, bool is_folder) {
            return is_folder && (name == ".git" || name == "node_modules");
          }};
}

SourceLayout JavaLayout(const std::filesystem::path& folder) {
  return {folder, folder / "META-INF", "src/", [](const std::string& name, bool is_folder) {
            if (!is_folder) return name.ends_with(".class");
            return name == ".git" || name == "target" || name == "build" || name == "out";
          }};
}

SourceLayout GoModuleLayout(const std::filesystem::path& module, const std::filesystem::path& program) {
  return {module, program / "META-INF", "src/",
          [](const std::string& name, bool is_folder) { return is_folder && name.starts_with('.'); }};
}

Result<void> AddSourceFiles(const SourceLayout& layout, PackedFiles& files) {
  const auto add = [&](const Result<std::filesystem::directory_entry>& entry, const std::string& name) -> Result<void> {
    auto content = entry ? ReadUserFile(entry->path()) : std::unexpected(entry.error());
    if (!content) return std::unexpected(content.error());
    if (name.starts_with("META-INF/")) {
      *content = encoding::DecodeText(std::move(*content));  // Fabric's peers take no byte-order mark
      GRAPEVINE_TRY(CheckIndexFile(name, *content));
    }
    files[name] = std::move(*content);
    return {};
  };
  return WalkSourceFolder(layout, layout.folder, layout.prefix, {}, add);
}

SourceSurvey SurveySourceFiles(const SourceLayout& layout, const std::filesystem::path& skipped) {
  SourceSurvey survey;
  const auto add = [&](const Result<std::filesystem::directory_entry>& entry, const std::string& name) -> Result<void> {
    std::error_code unknown;
    if (!entry) {
      survey.errors.push_back(entry.error().message);
    } else if (!name.starts_with("META-INF/")) {
      survey.files.insert(entry->is_symlink(unknown) ? std::filesystem::canonical(*entry, unknown) : entry->path());
    } else if (auto content = ReadUserFile(entry->path())) {
      survey.metadata[name] = std::move(*content);
    } else {
      survey.errors.push_back(content.error().message);
    }
    return survey.files.size() < kMaxSurveyedFiles ? Result<void>() : Fail(ErrorCode::kExhausted, "too many files");
  };
  survey.is_complete = WalkSourceFolder(layout, layout.folder, layout.prefix, skipped, add).has_value();
  return survey;
}

void AddFolderEntries(PackedFiles& files) {
  PackedFiles folders;
  for (const auto& [name, content] : files) {
    for (std::size_t slash = name.find('/'); slash != std::string::npos; slash = name.find('/', slash + 1)) {
      folders.try_emplace(name.substr(0, slash + 1));
    }
  }
  files.merge(folders);
}

Result<ChaincodeSource> CollectNodeSource(const std::string& folder) { return CollectFolder(NodeLayout(folder)); }

Result<ChaincodeSource> CollectJavaSource(const std::string& folder) { return CollectFolder(JavaLayout(folder)); }

}  // namespace grapevine::tools
