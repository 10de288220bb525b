#include "dev/sources/source_files.h"

#include <fmt/format.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <utility>

#include "base/text.h"
#include "dev/dev_files.h"
#include "encoding/decode.h"

namespace grapevine::tools {

namespace {

constexpr std::time_t kCoarsestFileClock = 2;  // seconds

std::shared_ptr<const IgnoreRules> RulesAbove(const std::string& root) {
  auto rules = std::make_shared<IgnoreRules>();
  rules->Add("", kUsuallyIgnored);
  for (const std::string& folder : ListIgnoringFoldersAbove(root)) rules->Add(folder, ReadIgnoreFiles(folder));
  return rules;
}

bool IsNewerThanList(const struct stat& file, const SourceList& list) {
  return list.listed_at && std::pair(file.st_ctim.tv_sec, file.st_ctim.tv_nsec) >
                               std::pair(list.listed_at->tv_sec, list.listed_at->tv_nsec);
}

}  // namespace

std::vector<std::string> ListIgnoringFoldersAbove(const std::string& root) {
  std::size_t end = root.size();
  while (end > 0 && access((root.substr(0, end) + "/.git").c_str(), F_OK) != 0) end = root.rfind('/', end - 1);
  std::vector<std::string> folders;
  IgnoreRules rules;
  while (end > 0 && end < root.size()) {
    const std::string& folder = folders.emplace_back(root.substr(0, end));
    rules.Add(folder, ReadIgnoreFiles(folder));
    end = root.find('/', end + 1);
    if (rules.Excludes(root.substr(0, end), true)) return {};
  }
  return folders;
}

bool IsOwnOutput(const struct stat& file) {
  return std::ranges::any_of(std::initializer_list<int>{STDOUT_FILENO, STDERR_FILENO}, [&](int descriptor) {
    struct stat output{};
    return fstat(descriptor, &output) == 0 && output.st_ino == file.st_ino && output.st_dev == file.st_dev;
  });
}

base::Result<std::string> ReadIgnoreFile(const std::string& path) {
  const auto read = encoding::DecodeFile(ReadPlainFile(path, "the ignore file"));
  if (!read && read.error().code != base::ErrorCode::kNotFound) return read;
  std::string text = read.value_or("");
  if (!base::HasOnlyCarriageReturns(text)) return text;
  return base::Fail(base::ErrorCode::kInvalid, "'{}': {}", path, base::kOnlyCarriageReturns);
}

std::string ReadIgnoreFiles(const std::string& folder) {
  return ReadIgnoreFile(folder + "/.gitignore").value_or("") + "\n" +
         ReadIgnoreFile(folder + "/.grapevineignore").value_or("");
}

void SourceList::Add(std::string_view lines) {
  for (std::size_t end = 0; (end = lines.find('\n')) != std::string_view::npos; lines.remove_prefix(end + 1)) {
    const std::string_view line = lines.substr(0, end);
    const std::size_t gap = line.find(" /");
    if (gap == std::string_view::npos) continue;
    const std::string_view kind = line.substr(0, gap);
    const std::string path(line.substr(gap + 1));
    if (kind.starts_with("below ")) {
      std::string& pattern = below[path];
      if (pattern != "*") pattern = kind.substr(kind.find(' ') + 1);
    }
    if (kind == "skip") skipped.insert(path);
    if (kind == "file") files.insert(path);
    if (kind == "used") used.insert(path);
    if (kind == "written") written.insert(path);
  }
}

void SourceFiles::Follow(SourceList list) {
  const bool has_same_folders = list.below == list_.below && list.skipped == list_.skipped;
  list_ = std::move(list);
  std::map<std::string, std::set<std::string>> named;
  for (const auto* paths : {&list_.files, &list_.used}) {
    for (const std::string& path : *paths)
      named[path.substr(0, path.rfind('/'))].insert(path.substr(path.rfind('/') + 1));
  }
  for (const auto& [path, unused] : named) folders_.try_emplace(path);
  std::set<std::string> affected;
  for (auto& [path, folder] : folders_) {
    if (!has_same_folders) folder.pattern.clear();
    if (has_same_folders && folder.named == named[path]) continue;
    folder.named = std::move(named[path]);
    affected.insert(path);
  }
  if (!has_same_folders) {
    for (const auto& [path, pattern] : list_.below) {
      folders_[path].pattern = pattern;
      folders_[path].inherited = RulesAbove(path);
      folders_[path].subfolders.clear();
    }
    for (const std::string& path : affected) folders_[path].subfolders.clear();
    for (const auto& [path, unused] : list_.below) ReadFolder(path, true);
    std::erase_if(affected, [&](const std::string& path) { return !folders_[path].pattern.empty(); });
  }
  for (const std::string& path : affected) ReadFolder(path, true);
}

void SourceFiles::Read(const std::string& folder) { ReadFolder(folder, false); }

void SourceFiles::ReadNext(std::size_t files) {
  std::size_t seen = read_ahead_;
  for (std::size_t left = folders_.size(); left > 0 && seen < files && !folders_.empty(); --left) {
    auto next = folders_.upper_bound(last_read_);
    if (next == folders_.end()) next = folders_.begin();
    last_read_ = next->first;
    seen += next->second.files.size() + 1;
    Read(last_read_);
  }
  read_ahead_ = seen - std::min(seen, files);
}

// While the list changes, `is_following`, a file that appears may have been there before.
void SourceFiles::ReadFolder(const std::string& path, bool is_following) {
  const auto found = folders_.find(path);
  if (found == folders_.end()) return;
  Folder& folder = found->second;
  listener_.reads(path);
  const std::set<std::string> names =
      folder.pattern.empty() ? std::set<std::string>() : ListFolder(path, folder, is_following);
  Compare(path, folder, names, is_following);
  if (folder.pattern.empty() && folder.named.empty()) folders_.erase(found);
}

// Returns the names of the files that count, and reads the subfolders that are new.
std::set<std::string> SourceFiles::ListFolder(const std::string& path, Folder& folder, bool is_following) {
  std::string text = ReadIgnoreFiles(path);
  const bool has_other_rules = text != folder.ignore_text;
  std::shared_ptr<const IgnoreRules> rules = folder.inherited;
  if (text != "\n") {
    IgnoreRules extended = *rules;
    extended.Add(path, text);
    rules = std::make_shared<IgnoreRules>(std::move(extended));
  }
  folder.ignore_text = std::move(text);
  std::set<std::string> names;
  std::set<std::string> subfolders;
  std::error_code error;
  std::error_code unknown;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
    const std::string& full = entry->path().native();
    const bool is_folder = entry->is_directory(unknown);
    if (rules->Excludes(full, is_folder) || list_.skipped.contains(full)) continue;
    if (std::string name = full.substr(full.rfind('/') + 1); !is_folder) {
      if (fnmatch(folder.pattern.c_str(), name.c_str(), 0) == 0) names.insert(std::move(name));
    } else if (const std::string target = entry->is_symlink(unknown) ? FullPath(full) : full;
               target != "/" && !(path + "/").starts_with(target + "/")) {
      // Links may lead to one folder on several ways: the first one that is found counts.
      const auto known = folders_.find(target);
      const bool is_free = known == folders_.end() ? !is_over_limit() : known->second.pattern.empty();
      if (is_free || folder.subfolders.contains(target)) subfolders.insert(target);
    }
  }
  const std::set<std::string> before = std::exchange(folder.subfolders, subfolders);
  for (const std::string& subfolder : subfolders) {
    folders_[subfolder].pattern = folder.pattern;
    folders_[subfolder].inherited = rules;
  }
  for (const std::string& subfolder : before) {
    if (!subfolders.contains(subfolder)) Leave(subfolder);
  }
  for (const std::string& subfolder : subfolders) {
    if (has_other_rules || !before.contains(subfolder)) ReadFolder(subfolder, is_following);
  }
  return names;
}

void SourceFiles::Leave(const std::string& path) {
  Folder& folder = folders_[path];
  folder.pattern.clear();
  for (const std::string& subfolder : std::exchange(folder.subfolders, {})) Leave(subfolder);
  ReadFolder(path, false);
}

void SourceFiles::Compare(const std::string& path, Folder& folder, const std::set<std::string>& found,
                          bool is_following) {
  std::set<std::string> names = found;
  names.insert(folder.named.begin(), folder.named.end());
  std::map<std::string, File> before = std::exchange(folder.files, {});
  count_ -= before.size();
  for (const std::string& name : names) {
    const std::string full = path + "/" + name;
    struct stat status{};
    if (is_over_limit() || list_.written.contains(full)) continue;
    if (stat(full.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) continue;
    File file{.stamp = std::hash<std::string>()(fmt::format("{} {} {} {}", status.st_ino, status.st_size,
                                                            status.st_ctim.tv_sec, status.st_ctim.tv_nsec)),
              .is_recent = status.st_ctim.tv_sec + kCoarsestFileClock >= std::time(nullptr),
              .is_input = found.contains(name) || list_.files.contains(full)};
    const auto known = before.extract(name);
    const bool is_written = known.empty() || known.mapped().stamp != file.stamp;
    if (is_written && IsOwnOutput(status)) continue;
    if (!is_written && !known.mapped().is_recent) {
      file.content = known.mapped().content;
    } else if (std::cmp_greater(status.st_size, kMaxComparedBytes)) {
      file.content = file.stamp;
    } else {
      file.content =
          std::hash<std::string>()(ReadPlainFile(full, "a source").value_or("")) ^ (status.st_mode & S_IXUSR);
    }
    folder.files.emplace(name, file);
    ++count_;
    SourceWrite write{.path = full, .after = file.content, .is_input = file.is_input};
    if (!known.empty()) write.before = known.mapped().content;
    const bool is_new = !is_following || (found.contains(name) && IsNewerThanList(status, list_));
    if (write.before ? is_written || write.before != write.after : is_new) listener_.written(write);
  }
  for (const auto& [name, file] : before) {
    const std::string full = path + "/" + name;
    if (access(full.c_str(), F_OK) == 0) continue;
    listener_.written({.path = full, .before = file.content, .is_input = file.is_input});
  }
}

}  // namespace grapevine::tools
