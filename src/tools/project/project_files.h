// The files of a user's project, as the readers of `grapevine dev init` see them, and operations on their paths.
//
// Paths are relative to the project's folder, which itself is "". Pure functions.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/result.h"
#include "project/texts.h"

namespace grapevine::tools::project {

inline constexpr std::size_t kMaxProjectPath = 1000;
// A missing file of settings is replaced by its template, such as .env.example. The file itself comes first.
inline constexpr const char* kTemplateSuffixes[] = {"",      ".example", ".sample", ".template",
                                                    ".dist", "-example", "_example"};

struct ProjectFiles {
  std::set<std::string> paths;  // the regular files
  // Returns a file of `paths` as UTF-8. It fails for a file above kMaxYamlBytes.
  std::function<base::Result<std::string>(const std::string& path)> read;
  // Tells whether an organisation's folder has keys that `grapevine dev` did not make.
  std::function<bool(const std::string& folder)> has_foreign_keys = [](const std::string&) { return false; };
  // Tells whether there is a file that the search has skipped: a link, or one in a hidden folder. `read` takes it, too.
  std::function<bool(const std::string& path)> has_unlisted = [](const std::string&) { return false; };
  mutable std::set<std::string> problems{};  // why files could not be read

  bool HasFile(const std::string& path) const { return paths.contains(path) || has_unlisted(path); }
  // Returns the file's text; an empty one if it does not exist or cannot be read.
  std::string TextOf(const std::string& path) const;
  // Returns what a reader, such as ReadConfigtx, makes of a file.
  template <typename Value>
  base::Result<Value> Parse(const std::string& path,
                            base::Result<Value> (*reader)(const std::string& text, const std::string& file)) const {
    GRAPEVINE_ASSIGN(const auto& text, read(path));
    return reader(text, path);
  }
  std::vector<std::string> Below(const std::string& folder) const;
  bool HasFolder(const std::string& folder) const;
  // Returns the path that a file in `folder` means by `written`, or nothing if it leads out of the project. An absolute
  // path is taken as its author's: what counts is the tail of which the project has most.
  std::optional<std::string> Resolve(const std::string& folder, const std::string& written) const;
};

std::string ParentOf(std::string_view path);
std::string LastPartOf(std::string_view path);
std::string JoinPath(const std::string& folder, const std::string& path);
// Tells whether `path` is `folder` or lies below it.
bool IsWithin(std::string_view path, std::string_view folder);
// Tells whether a path is absolute on some machine: /a, ~/a or C:/a.
bool IsAbsolutePath(std::string_view path);
std::ptrdiff_t DepthOf(std::string_view path);
// Counts the folders with which both paths begin.
std::ptrdiff_t SharedDepth(std::string_view a, std::string_view b);
// Returns the folder of a file and all above it, ending with "".
std::vector<std::string> FoldersAbove(std::string path);
// Tells whether a path belongs to one of the samples in a copy of fabric-samples, or to a copy of Hyperledger Explorer.
bool IsInSamples(const ProjectFiles& files, const std::string& path);
bool IsYamlFile(std::string_view path);
// Returns the parts of `text` between any of the separators, without the empty ones.
std::vector<std::string> SplitAt(std::string_view text, std::string_view separators);

// Sorts by a key, and keeps the order of equal ones.
template <typename Value, typename Key>
void SortBy(std::vector<Value>& values, Key key) {
  std::multimap<std::invoke_result_t<Key, const Value&>, Value> sorted;
  for (Value& value : values) {
    auto place = key(value);
    sorted.emplace(std::move(place), std::move(value));
  }
  values.clear();
  for (auto& entry : sorted) values.push_back(std::move(entry.second));
}

}  // namespace grapevine::tools::project
