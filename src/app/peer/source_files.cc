#include "app/peer/source_files.h"

#include <fnmatch.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "app/peer/user_files.h"
#include "base/ascii.h"
#include "base/text.h"

namespace grapevine::app {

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
  const auto fields = index.value("fields", nlohmann::json::array());
  return fields.is_array() && std::all_of(fields.begin(), fields.end(), [&](const nlohmann::json& field) {
           return !field.is_object() || std::all_of(field.begin(), field.end(), is_order);
         });
}

// Peers install a package with a wrong index, and go on without that index.
Result<void> CheckIndexFile(const std::string& name, const std::string& content) {
  if (fnmatch("META-INF/statedb/couchdb/indexes/*.json*", name.c_str(), 0) != 0 &&
      fnmatch("META-INF/statedb/couchdb/collections/*/indexes/*.json*", name.c_str(), 0) != 0) {
    return Fail(ErrorCode::kInvalid,
                "metadata file path or name is not supported: {}; META-INF takes statedb/couchdb/indexes/NAME.json and "
                "statedb/couchdb/collections/COLLECTION/indexes/NAME.json",
                name);
  }
  const auto definition = nlohmann::json::parse(content, nullptr, false);
  if (!definition.is_object()) return Fail(ErrorCode::kInvalid, "Index metadata file [{}] is not a valid JSON", name);
  const auto invalid = [&](std::string_view reason) {
    return Fail(ErrorCode::kInvalid, "Index metadata file [{}] is not a valid index definition: {}", name, reason);
  };
  if (!HasFieldsInOrder(definition.value("index", nlohmann::json()))) {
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

// Adds the files below `folder`, whose names in the archive begin with `prefix`.
Result<void> AddSourceFolder(const SourceLayout& layout, const std::filesystem::path& folder, const std::string& prefix,
                             PackedFiles& files) {
  const bool is_metadata = prefix.starts_with("META-INF/");
  std::error_code error;
  std::filesystem::directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename();
    std::error_code unknown;
    const bool is_folder = entry->is_directory(unknown);
    const bool begins_metadata = entry->path() == layout.metadata;
    if (is_metadata ? name.starts_with('.') : !begins_metadata && layout.is_left_out(name, is_folder)) continue;
    if (is_folder && !entry->is_symlink(unknown)) {
      auto added = AddSourceFolder(layout, entry->path(), begins_metadata ? "META-INF/" : prefix + name + "/", files);
      if (!added) return added;
      continue;
    }
    if (!entry->is_regular_file(unknown)) {
      return Fail(ErrorCode::kInvalid,
                  "'{}' is neither a file nor a link to one; remove it, or put a copy in its place",
                  entry->path().string());
    }
    auto content = ReadUserFile(entry->path());
    if (!content) return std::unexpected(content.error());
    if (is_metadata) *content = base::DecodeText(std::move(*content));  // Fabric's peers take no byte-order mark
    if (auto checked = is_metadata ? CheckIndexFile(prefix + name, *content) : Result<void>(); !checked) return checked;
    files[prefix + name] = std::move(*content);
  }
  if (error) return Fail(ErrorCode::kIo, "cannot read the folder '{}': {}", folder.string(), error.message());
  return {};
}

Result<ChaincodeSource> CollectFolder(const std::string& folder, bool (*is_left_out)(const std::string&, bool)) {
  ChaincodeSource source{.path = folder, .files = {}};
  const auto added =
      AddSourceFiles({folder, std::filesystem::path(folder) / "META-INF", "src/", is_left_out}, source.files);
  if (!added) return std::unexpected(added.error());
  if (source.files.empty()) return Fail(ErrorCode::kNotFound, "no source files found in '{}'", folder);
  return source;
}

}  // namespace

Result<void> AddSourceFiles(const SourceLayout& layout, PackedFiles& files) {
  return AddSourceFolder(layout, layout.folder, layout.prefix, files);
}

Result<ChaincodeSource> CollectNodeSource(const std::string& folder) {
  return CollectFolder(folder, [](const std::string& name, bool is_folder) {
    return is_folder && (name == ".git" || name == "node_modules");
  });
}

Result<ChaincodeSource> CollectJavaSource(const std::string& folder) {
  return CollectFolder(folder, [](const std::string& name, bool is_folder) {
    if (!is_folder) return name.ends_with(".class");
    return name == ".git" || name == "target" || name == "build" || name == "out";
  });
}

}  // namespace grapevine::app
