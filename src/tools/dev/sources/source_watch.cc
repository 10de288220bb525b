#include "dev/sources/source_watch.h"

#include <poll.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include "dev/dev_files.h"

namespace grapevine::tools {

namespace {

constexpr std::uint32_t kFolderEvents = IN_CLOSE_WRITE | IN_MOVE | IN_CREATE | IN_DELETE | IN_ATTRIB | IN_ONLYDIR;

}  // namespace

SourceWatch::SourceWatch(base::IoLoop& loop, std::string source, std::string output, std::string lines)
    : loop_(loop),
      source_(std::move(source)),
      output_(std::move(output)),
      lines_(std::move(lines)),
      inotify_(inotify_init1(IN_NONBLOCK | IN_CLOEXEC)),
      files_({.reads =
                  [this](const std::string& folder) {
                    const int number = inotify_add_watch(inotify_, folder.c_str(), kFolderEvents);
                    if (number >= 0) watched_[number].insert(folder);
                    if (number < 0 && (errno == ENOSPC || errno == ENOMEM)) lacks_watches_ = true;
                  },
              .written = [this](const SourceWrite& write) { changes_.Written(write); }}) {
  if (inotify_ >= 0) {
    inotify_add_watch(inotify_, output_.c_str(), kFolderEvents);
    events_ = loop_.Watch(inotify_, [this](base::IoReady) {
      TakeEvents();
      Settle();
    });
    events_->SetInterest(true, false);
  }
  Look(0);
  LookLater();
}

SourceWatch::~SourceWatch() {
  events_.reset();
  if (inotify_ >= 0) close(inotify_);
}

std::set<std::string> SourceWatch::BeginBuild() {
  Look(0);
  return changes_.BeginBuild();
}

std::vector<std::string> SourceWatch::EndBuild() {
  Look(kFilesPerInterval);
  return changes_.EndBuild();
}

// Node.js loads some modules in ways that the chaincode's process cannot note, so every script and addon counts.
bool SourceWatch::IsUsed(const std::string& path) const {
  constexpr std::array kScripts = {".js", ".cjs", ".mjs", ".ts", ".cts", ".mts", ".node"};
  const std::set<std::string>& used = files_.list().used;
  return used.contains(path) || used.contains(path.substr(0, path.rfind('/'))) ||
         std::ranges::any_of(kScripts, [&](const char* ending) { return path.ends_with(ending); });
}

void SourceWatch::Notice() {
  if (inotify_ < 0 || lacks_watches_) return Look(kFilesPerInterval);
  if (pollfd ready{.fd = inotify_, .events = POLLIN, .revents = 0}; !is_settling_ && poll(&ready, 1, 0) == 0) return;
  Look(0);
  if (has_changed()) Settle();
}

void SourceWatch::Settle() {
  if (!std::exchange(is_settling_, true)) settling_ = loop_.After(kSettleTime, [this] { Look(0); });
}

void SourceWatch::TakeEvents() {
  std::array<char, 16384> bytes;
  for (ssize_t count = 0; (count = read(inotify_, bytes.data(), bytes.size())) > 0;) {
    inotify_event event{};
    for (std::size_t at = 0; std::cmp_less(at, count); at += sizeof(event) + event.len) {
      std::memcpy(&event, bytes.data() + at, sizeof(event));
      if ((event.mask & IN_Q_OVERFLOW) != 0) has_lost_events_ = true;
      const auto folders = watched_.find(event.wd);
      if (folders == watched_.end()) continue;
      told_.insert(folders->second.begin(), folders->second.end());
      if ((event.mask & IN_IGNORED) != 0) watched_.erase(folders);
    }
  }
}

void SourceWatch::Look(std::size_t further_files) {
  is_settling_ = false;
  TakeEvents();
  for (const std::string& folder : std::exchange(told_, {})) files_.Read(folder);
  files_.ReadNext(std::exchange(has_lost_events_, false) ? kMaxSourceFiles : further_files);
  std::string listed = lines_ + ReadPlainFile(output_ + "/sources", "a list").value_or("below * " + source_ + "\n") +
                       ReadPlainFile(output_ + "/used", "a list").value_or("");
  if (listed == listed_) return;
  listed_ = std::move(listed);
  SourceList list;
  list.Add(listed_);
  if (struct stat file{}; stat((output_ + "/sources").c_str(), &file) == 0) list.listed_at = file.st_mtim;
  const bool skips_others = list.skipped != files_.list().skipped;
  files_.Follow(std::move(list));
  if (skips_others) changes_.ForgetSkipped(files_.list());
}

void SourceWatch::LookLater() {
  turn_ = loop_.After(kInterval, [this] {
    // A file that is being saved is read when it has settled.
    if (!is_settling_) Look(kFilesPerInterval);
    LookLater();
  });
}

}  // namespace grapevine::tools
