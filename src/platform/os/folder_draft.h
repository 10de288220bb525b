// A folder that appears with everything in it, or not at all.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::runtime {

// Removed with everything in it unless it is finished. All calls block on the disk; one thread at a time.
class FolderDraft {
 public:
  // Makes an empty folder, with all missing parents; what a crash has left there is removed. kUnavailable while another
  // draft of it is in use. `files` must outlive it.
  static base::Result<std::unique_ptr<FolderDraft>> Make(base::FileSystem& files, std::string path);
  ~FolderDraft();
  FolderDraft(const FolderDraft&) = delete;
  FolderDraft& operator=(const FolderDraft&) = delete;

  const std::string& path() const { return path_; }
  // Gives it its name in the same file system, durably; the files in it are durable already. kInvalid if there is
  // something of that name, other than an empty folder.
  base::Result<void> Finish(const std::string& target);

 private:
  FolderDraft(base::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  base::FileSystem& files_;
  std::string path_;  // empty once it is finished
  std::unique_ptr<base::FolderLock> lock_;
};

// What the name of a draft ends with, behind that of the folder which it becomes. No channel has such a name.
inline constexpr const char* kDraftEnd = "_unfinished";

// Whether there is something of this name, other than an empty folder.
bool IsTaken(const std::string& path);

}  // namespace grapevine::runtime
