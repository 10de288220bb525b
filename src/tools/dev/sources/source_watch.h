// Notices that the files of a chaincode have changed.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/io_loop.h"
#include "dev/sources/source_changes.h"

namespace grapevine::tools {

// The system tells it which folders to read again. It also reads all of them in turn, because mounts of containers and
// virtual machines tell nothing. One executor; it blocks on the disk, at first for all files and then for a few.
class SourceWatch {
 public:
  static constexpr base::Duration kSettleTime = std::chrono::milliseconds(20);  // an editor saves in several steps
  static constexpr base::Duration kInterval = std::chrono::milliseconds(200);
  static constexpr std::size_t kFilesPerInterval = 500;

  // It watches what `lines` names as a SourceList, and what the files `sources` and `used` in the folder `output` add.
  // Until the builder has written `sources`, that is all of `source`, which may be empty. `loop` must outlive it.
  SourceWatch(base::IoLoop& loop, std::string source, std::string output, std::string lines);
  ~SourceWatch();
  SourceWatch(const SourceWatch&) = delete;
  SourceWatch& operator=(const SourceWatch&) = delete;

  // Takes notice of all that the system has reported so far. Without events this is one system call.
  void Notice();
  bool is_settling() const { return is_settling_; }
  bool has_changed() const { return changes_.needs_build(); }
  bool is_over_limit() const { return files_.is_over_limit(); }
  // These three are those of SourceChanges.
  std::set<std::string> BeginBuild();
  std::vector<std::string> EndBuild();
  std::set<std::string> TakeChanged() { return changes_.TakeChanged(); }
  // Says whether the running processes may depend on a file.
  bool IsUsed(const std::string& path) const;

 private:
  void TakeEvents();
  void Settle();
  void Look(std::size_t further_files);
  void LookLater();

  base::IoLoop& loop_;
  const std::string source_;
  const std::string output_;
  const std::string lines_;
  const int inotify_;  // negative if the system has refused it
  std::unique_ptr<base::IoWatch> events_;
  std::map<int, std::set<std::string>> watched_;  // folders, by the number that their events have
  std::set<std::string> told_;                    // folders with events
  bool lacks_watches_ = false;                    // The system has refused to watch a folder.
  bool has_lost_events_ = false;
  bool is_settling_ = false;
  std::string listed_;  // the lines that `files_` follows
  SourceChanges changes_;
  SourceFiles files_;
  base::Handle settling_;
  base::Handle turn_;
};

}  // namespace grapevine::tools
