#include "os/file_watch.h"

#include <fmt/format.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "os/read_file.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr std::uint32_t kEvents =
    IN_CLOSE_WRITE | IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_ATTRIB | IN_DELETE_SELF | IN_MOVE_SELF;
constexpr std::size_t kMaxFiles = 10'000;  // far above any MSP

constexpr int kMaxQuiets = 10;  // a change is reported after so many at the latest

constexpr int kMaxLinks = 40;  // on the way to a file, as the operating system has it

bool IsFolder(const std::string& path) {
  std::error_code error;
  return fs::is_directory(path, error);
}

// `path` itself if it is no folder; else what is in it and in its subfolders, as far as it can be read.
std::vector<std::string> FilesBelow(const std::string& path) {
  if (!IsFolder(path)) return {path};
  std::vector<std::string> files;
  const std::vector<std::string> unreadable;
  for (const std::string& entry : ListFolder(path).value_or(unreadable)) {
    files.push_back(entry);
    if (IsFolder(entry)) std::ranges::move(ListFolder(entry).value_or(unreadable), std::back_inserter(files));
  }
  if (files.size() > kMaxFiles) files.resize(kMaxFiles);
  return files;
}

// Where `path` leads is decided in these folders: those of the links on the way, and the one that it ends in.
std::set<std::string> FoldersOnTheWay(const std::string& path) {
  std::error_code error;
  std::vector<fs::path> names;  // still to go, the next one last
  const auto go = [&](const fs::path& way) {
    const std::vector<fs::path> parts(way.begin(), way.end());
    names.insert(names.end(), parts.rbegin(), parts.rend());
  };
  std::set<std::string> folders;
  fs::path reached = "/";
  go(fs::absolute(path, error).relative_path());
  for (int links = 0; !names.empty() && links <= kMaxLinks;) {
    const fs::path name = std::move(names.back());
    names.pop_back();
    if (name == "..") reached = reached.parent_path();
    if (name.empty() || name == "." || name == "..") continue;
    const fs::path next = reached / name;
    const bool is_link = fs::is_symlink(next, error);
    if (is_link || names.empty()) folders.insert(reached.string());
    if (!is_link) {
      reached = next;
      continue;
    }
    ++links;
    const fs::path target = fs::read_symlink(next, error);
    if (target.is_absolute()) reached = "/";
    go(target.relative_path());
  }
  return folders;
}

}  // namespace

Result<std::unique_ptr<FileWatch>> FileWatch::Start(base::IoLoop& loop, std::vector<std::string> paths,
                                                    std::function<void()> changed, base::Duration quiet) {
  const int descriptor = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  if (descriptor < 0) return Fail(ErrorCode::kIo, "cannot watch files: {}", std::strerror(errno));
  std::unique_ptr<FileWatch> watch(new FileWatch(loop, std::move(paths), std::move(changed), quiet, descriptor));
  GRAPEVINE_TRY(watch->AddWatches());
  return watch;
}

FileWatch::FileWatch(base::IoLoop& loop, std::vector<std::string> paths, std::function<void()> changed,
                     base::Duration quiet, int descriptor)
    : loop_(loop), paths_(std::move(paths)), changed_(std::move(changed)), quiet_(quiet), descriptor_(descriptor) {
  reported_ = TakeFingerprint(paths_);
  watch_ = loop_.Watch(descriptor_, [this](base::IoReady) { OnEvents(); });
  watch_->SetInterest(true, false);
}

FileWatch::~FileWatch() {
  watch_.reset();
  close(descriptor_);
}

// Folders are watched, since a file that is replaced is another one, and files, since a folder does not tell what is
// written to them by way of another one. Adding a watch again does nothing, so that this also finds what is new. A
// folder that cannot be watched keeps none of the others back.
Result<void> FileWatch::AddWatches() {
  std::set<std::string> folders;
  std::set<std::string> linked;
  for (const std::string& path : paths_) {
    folders.insert(fs::path(path).parent_path().string());
    if (IsFolder(path)) folders.insert(path);
    linked.merge(FoldersOnTheWay(path));
    for (const std::string& entry : FilesBelow(path)) {
      if (IsFolder(entry)) {
        folders.insert(entry);
      } else {
        (void)inotify_add_watch(descriptor_, entry.c_str(), kEvents);
      }
      linked.merge(FoldersOnTheWay(entry));
    }
  }
  Result<void> outcome;
  for (const std::string& folder : folders) {
    if (auto added = AddWatch(folder.empty() ? "." : folder); !added && outcome) outcome = std::move(added);
  }
  for (const std::string& folder : linked) (void)AddWatch(folder);  // may be another user's
  return outcome;
}

Result<void> FileWatch::AddWatch(const std::string& folder) {
  if (inotify_add_watch(descriptor_, folder.c_str(), kEvents) >= 0) return {};
  // The folder above tells when it is made, or may be entered.
  const std::string parent = fs::path(folder).parent_path().string();
  if ((errno == ENOENT || errno == ENOTDIR || errno == EACCES) && !parent.empty() && parent != folder)
    return AddWatch(parent);
  return Fail(ErrorCode::kIo, "cannot watch '{}': {}", folder, std::strerror(errno));
}

void FileWatch::OnEvents() {
  alignas(inotify_event) std::array<char, 4096> buffer;
  while (read(descriptor_, buffer.data(), buffer.size()) > 0) {
  }
  Expect();
}

// Looks at the files as soon as nothing happens for a while.
void FileWatch::Expect() {
  // A folder with other files may never be quiet.
  if (!first_event_) first_event_ = loop_.Now();
  const base::Duration left = *first_event_ + kMaxQuiets * quiet_ - loop_.Now();
  timer_ = loop_.After(std::min(quiet_, left), [this] { OnQuiet(); });
}

void FileWatch::OnQuiet() {
  first_event_.reset();
  (void)AddWatches();  // without the new ones the old ones still tell something
  Fingerprint now = TakeFingerprint(paths_);
  if (now == reported_) return;
  reported_ = std::move(now);
  const auto changed = changed_;  // it may destroy this
  changed();
}

void FileWatch::Poll(base::Workers& workers, base::Duration interval) {
  poll_ = loop_.After(interval, [this, &workers, interval] {
    poll_ = workers.Run(
        base::WorkKind::kResolve, [paths = paths_] { return TakeFingerprint(paths); },
        [this, &workers, interval](const Fingerprint& now) {
          if (now != reported_) Expect();
          Poll(workers, interval);
        });
  });
}

FileWatch::Fingerprint FileWatch::TakeFingerprint(const std::vector<std::string>& paths) {
  Fingerprint fingerprint;
  for (const std::string& path : paths) {
    for (const std::string& file : FilesBelow(path)) {
      struct stat state{};
      if (stat(file.c_str(), &state) != 0 || S_ISDIR(state.st_mode)) continue;
      fingerprint[file] = fmt::format("{}:{}:{}.{}:{:o}:{}:{}", state.st_ino, state.st_size, state.st_mtim.tv_sec,
                                      state.st_mtim.tv_nsec, state.st_mode, state.st_uid, state.st_gid);
    }
  }
  return fingerprint;
}

}  // namespace grapevine::runtime
