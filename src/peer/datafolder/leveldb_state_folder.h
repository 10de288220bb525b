// The world state of one channel in a LevelDB database of its own.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/files.h"
#include "committer/state_folder.h"

namespace grapevine::datafolder {

class LevelDbStateFolder final : public committer::StateFolder {
 public:
  // `name` in `parent`, which is made with it. `snapshot` is the folder of the snapshot with which the ledger begins,
  // if it does. `files` must outlive it.
  LevelDbStateFolder(base::FileSystem& files, std::string parent, const std::string& name, std::string snapshot)
      : files_(files), parent_(std::move(parent)), folder_(parent_ + "/" + name), snapshot_(std::move(snapshot)) {}

  base::Result<std::unique_ptr<base::KeyValueIndex>> Open() override;
  std::optional<committer::SnapshotSource> snapshot() const override { return FindSnapshot(files_, snapshot_); }
  base::Result<void> Remove() override;
  // Passes the errors of the open database to `report`, on any thread. Call it before Open.
  void ReportErrorsTo(std::function<void(const base::Error&)> report) { report_ = std::move(report); }

  // Returns nothing only if the folder is known to be missing.
  static std::optional<committer::SnapshotSource> FindSnapshot(base::FileSystem& files, const std::string& folder);

 private:
  base::Result<void> RemoveRest();

  base::FileSystem& files_;
  const std::string parent_;
  const std::string folder_;
  const std::string snapshot_;
  std::function<void(const base::Error&)> report_;
};

}  // namespace grapevine::datafolder
