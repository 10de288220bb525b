#include "deploy/chaincode_files.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "deploy/secrets.h"
#include "dev/dev_files.h"
#include "dev/sources/source_files.h"
#include "encoding/decode.h"
#include "project/project_files.h"

namespace grapevine::tools {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kMaxNamedFiles = 10;
constexpr std::array kBuiltCodeEndings = {".js", ".cjs", ".mjs", ".map", ".d.ts", ".wasm", ".node", ".jar"};

bool IsSecretsFile(const fs::path& path) {
  const std::string name = path.filename();
  if (name != ".npmrc" && name != ".yarnrc" && name != ".yarnrc.yml")
    return name == ".env" || name.starts_with(".env.") || name == ".envrc" || name == ".netrc";
  return HasRegistryLogin(encoding::DecodeText(ReadPlainFile(path, "the settings").value_or("")));
}

}  // namespace

std::string NameSomeFiles(const std::set<std::string>& files) {
  std::vector<std::string> named(files.begin(), files.end());
  if (named.size() > kMaxNamedFiles) {
    named.resize(kMaxNamedFiles);
    named.push_back(fmt::format("and {} more", files.size() - kMaxNamedFiles));
  }
  return fmt::format("{}", fmt::join(named, ", "));
}

ChaincodeFiles::ChaincodeFiles(fs::path root, const fs::path& top, std::string_view unpacked, fs::path scratch)
    : root_(std::move(root)), scratch_(std::move(scratch)) {
  for (IgnoreRules* rules : {&unpacked_, &usual_}) {
    rules->Add("", rules == &usual_ ? kUsuallyIgnored : ".*/\nnode_modules");
    rules->Add(root_, unpacked);
  }
  usual_.Add(root_, "nohup.out\n.git\n.pnp.*");
  // A development network in the folder has private keys.
  std::error_code ignored;
  if (fs::exists(root_ / "grapevine-dev", ignored)) usual_.Add(root_, "/organizations/\n/channel-artifacts/");
  not_brought_back_.Add("", "*");

  fs::path above = FindWorkTree(root_, top);
  if (auto git = GitListing::Open(above, root_, scratch_)) {
    above = git->work_tree();
    repositories_.emplace(root_, std::move(*git));
    AddListed(root_);
  } else if (git.error().code != base::ErrorCode::kNotFound) {
    Note(git.error());
  }
  if (fs::is_directory(above / ".git/info", ignored)) CheckGitIgnoreFile(above / ".git/info/exclude");
  Enter(above);
  for (const fs::path& name : root_.lexically_relative(above)) {
    if (name != ".") Enter(above /= name);
  }
}

void ChaincodeFiles::Need(const fs::path& path, std::string_view ending) {
  std::error_code error;
  if (!fs::is_directory(fs::symlink_status(path, error))) {
    if (!error && path.native().ends_with(ending)) Add(path, true);
    return;
  }
  if (unpacked_.Excludes(path, true)) return;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
    if (!usual_.Excludes(entry->path(), false)) Need(entry->path(), ending);
  }
}

void ChaincodeFiles::NeedOutput(const fs::path& folder) {
  if (std::error_code ignored; !fs::is_directory(fs::symlink_status(folder, ignored))) return Need(folder);
  AddListed(folder);
  const auto is_code = [&](const auto& entry) {
    const std::string& path = entry.first.native();
    return project::IsWithin(path, folder.native()) &&
           std::ranges::any_of(kBuiltCodeEndings, [&](const char* ending) { return path.ends_with(ending); });
  };
  if (std::ranges::any_of(listed_, is_code)) return;
  for (const char* ending : kBuiltCodeEndings) Need(folder, ending);
}

bool ChaincodeFiles::Includes(const fs::path& path, bool is_folder) {
  if (struct stat status{}; stat(path.c_str(), &status) == 0 && IsOwnOutput(status)) return false;
  if (path.filename() == ".git" || (is_folder && path.filename() == "grapevine-dev")) return false;
  const bool is_brought_back = IsBroughtBack(path, is_folder);
  // A folder that is not listed may have only ignored files, of which .grapevineignore brings one back.
  if (!repositories_.empty() && !listed_.contains(path) && !is_brought_back &&
      (!is_folder || !brings_back_ || RepositoryOf(path).Ignores(path))) {
    if (!usual_.Excludes(path, is_folder)) ignored_.insert(path.lexically_relative(root_));
    return false;
  }
  std::error_code ignored;
  if (!is_folder || fs::is_symlink(path, ignored)) return true;
  if (!repositories_.empty() && fs::exists(path / ".git", ignored)) {
    auto git = GitListing::Open(path, path, scratch_);
    if (git) {
      repositories_.emplace(path, std::move(*git));
    } else {
      Note(git.error());
    }
  }
  if (is_brought_back || repositories_.contains(path)) AddListed(path);
  Enter(path);
  return true;
}

bool ChaincodeFiles::LeavesOut(const fs::path& path, bool is_folder, const fs::path& place) {
  if (IsBroughtBack(path, is_folder)) return false;
  const std::string name = path.lexically_relative(root_);
  const auto listed = listed_.find(path);
  const bool is_tracked = listed != listed_.end() && listed->second;
  if (!is_tracked && usual_.Excludes(path, is_folder)) return true;
  if (own_.Excludes(path, is_folder) || unpacked_.Excludes(path, is_folder)) {
    ignored_.insert(name);
    return true;
  }
  if (empty_submodules_.contains(path)) {
    Note({base::ErrorCode::kInvalid,
          fmt::format("the submodule '{}' is empty: run `git submodule update --init`, or list it in .grapevineignore",
                      path.native())});
  }
  if (is_folder || !IsSecretsFile(place)) return false;
  secrets_.insert(name);
  return true;
}

bool ChaincodeFiles::IsBroughtBack(const fs::path& path, bool is_folder) const {
  return !not_brought_back_.Excludes(path, is_folder);
}

void ChaincodeFiles::Note(base::Error error) {
  if (outcome_) outcome_ = std::unexpected(std::move(error));
}

void ChaincodeFiles::Add(const fs::path& file, bool is_tracked) {
  for (fs::path path = file; path != root_ && path.has_relative_path(); path = path.parent_path()) {
    bool& known = listed_[path];
    known = known || is_tracked;
  }
}

void ChaincodeFiles::AddListed(const fs::path& folder) {
  if (repositories_.empty()) return;
  const auto files = RepositoryOf(folder).List(folder);
  if (!files) return Note(files.error());
  std::error_code ignored;
  for (const auto& [file, is_tracked] : *files) {
    Add(file, is_tracked);
    if (fs::is_directory(fs::symlink_status(file, ignored)) && fs::is_empty(file, ignored))
      empty_submodules_.insert(file);
  }
}

const GitListing& ChaincodeFiles::RepositoryOf(const fs::path& path) const {
  fs::path above = path;
  while (above.has_relative_path() && !repositories_.contains(above)) above = above.parent_path();
  return repositories_.at(repositories_.contains(above) ? above : root_);
}

void ChaincodeFiles::Enter(const fs::path& folder) {
  CheckGitIgnoreFile(folder / ".gitignore");
  const auto own = ReadIgnoreFile(folder / ".grapevineignore");
  if (!own) return Note(own.error());
  own_.Add(folder, *own);
  not_brought_back_.Add(folder, *own);
  brings_back_ = brings_back_ || own->contains('!');
}

// Git goes on without a file that it cannot read, and the package would have what that file lists.
void ChaincodeFiles::CheckGitIgnoreFile(const fs::path& file) {
  const auto text = ReadIgnoreFile(file);
  if (!text) return Note(text.error());
  if (text->empty()) return;
  const char* problem = nullptr;
  std::error_code ignored;
  if (repositories_.empty()) {
    problem =
        "needs git, which is not in the PATH: install git, or use a folder that has its patterns in .grapevineignore "
        "instead";
  } else if (ReadPlainFile(file, "the ignore file").value_or("").contains('\0')) {
    problem = "is in UTF-16, which git does not read: save it in UTF-8";
  } else if (file.filename() == ".gitignore" && fs::is_symlink(file, ignored)) {
    problem = "is a link, which git does not follow: put a copy in its place";
  }
  if (problem != nullptr) Note({base::ErrorCode::kInvalid, fmt::format("'{}' {}", file.native(), problem)});
}

}  // namespace grapevine::tools
