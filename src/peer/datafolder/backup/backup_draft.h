// Collects the files of the next backup, and writes only what the previous one lacks. Internal to the library. All
// calls block on the disk; one thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "crypto/hash.h"
#include "datafolder/backup/backup.h"
#include "datafolder/backup/backup_folder.h"

namespace grapevine::datafolder {

// Each `path` is a key of BackupContents::files. What is written is durable at once. After an error the draft must be
// given up. It borrows the arguments of its constructor.
class BackupDraft {
 public:
  BackupDraft(base::FileSystem& files, const BackupOrder& order, const BackupFolder& folder)
      : files_(files), order_(order), folder_(folder) {}

  base::FileSystem& files() const { return files_; }
  const BackupOrder& order() const { return order_; }
  const BackupFolder& previous() const { return folder_; }
  BackupContents& next() { return report_.contents; }
  BackupReport& report() { return report_; }

  // Takes a file over from the previous backup. Returns false if it is missing there, or has the wrong size.
  bool Keep(const std::string& path);
  // Makes the first `size` bytes of `from` the content of a file.
  base::Result<void> Put(const std::string& path, const base::File& from, std::uint64_t size,
                         const std::string& stamp = {});
  // Puts the whole file at the path `from`. Fails with kCorrupt unless it has `hash`, if that is given.
  base::Result<void> Copy(const std::string& path, const std::string& from, const std::string& hash = {});
  // Appends a range of `from` to a file that was kept.
  base::Result<void> Extend(const std::string& path, const base::File& from, std::uint64_t begin, std::uint64_t end);

  // Returns where a file of the next backup is now.
  std::string Find(const std::string& path) const;
  // Is called when the previous backup has something that the peer lacks. It fails unless the order accepts that.
  // `may_return` says whether the peer can still fetch it.
  base::Result<void> Lose(const std::string& what, bool may_return = false);

 private:
  base::Result<void> Write(const std::string& path, const base::File& from, std::uint64_t begin, std::uint64_t end,
                           crypto::Hasher& hasher);
  base::Result<void> BeginFile(const std::string& path);

  base::FileSystem& files_;
  const BackupOrder& order_;
  const BackupFolder& folder_;
  BackupReport report_;
  std::set<std::string> drafted_;
};

// Returns the SHA-256 of a file's first `size` bytes, in hexadecimal. Fails with kIo if it has fewer.
base::Result<std::string> HashFileStart(const base::File& file, std::uint64_t size);
// Returns false if the file is missing or differs.
base::Result<bool> IsAsListed(base::FileSystem& files, const std::string& path, const BackupContents::File& listed);
// Returns the paths in `contents` that begin with `prefix`, in order.
std::vector<std::string> BackupPathsWith(const BackupContents& contents, const std::string& prefix);

}  // namespace grapevine::datafolder
