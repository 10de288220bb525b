// Keeps the Fabric peer's part of a shared folder ready for its next turn: it has every channel of the node, and a
// TransientMirror of its private data. Its own stores lose the values that are purged or expire.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/log.h"
#include "base/result.h"
#include "database/leveldb_index.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/fabric_eraser.h"
#include "datafolder/takeover/fabric_import.h"
#include "datafolder/takeover/transient_mirror.h"

namespace grapevine::datafolder {

// Any thread. The Fabric peer must not run meanwhile. `files` and the log's sink must outlive it.
class WayBack {
 public:
  // `fabric_ledgers` are the Fabric peer's channels, as ImportFabricFolder has just found them. Blocks on the disk.
  static base::Result<std::unique_ptr<WayBack>> Open(base::FileSystem& files, const std::string& folder,
                                                     std::vector<ImportedLedger> fabric_ledgers, base::Logger log);

  // Prepares all channels of a node that does not run, paused ones included. Blocks on the disk.
  base::Result<void> Prepare(DataFolder& data, const std::function<bool()>& stop_asked);
  // Gives the Fabric peer the channel if it lacks it, and updates its mirror. Blocks on the disk. What the Fabric peer
  // cannot take is no error: it is logged, and Report repeats it.
  base::Result<void> Prepare(const std::string& channel, MirrorSource source);
  // Imports the Fabric peer's private data of a channel that the take-over has left out, and that the node is joining.
  // A failure is only logged, because the next start repeats the import. Blocks on the disk.
  void ImportLeftOut(const std::string& channel, const MirrorSource& source);
  // Returns the index that the node must use for the channel's private data. It must not outlive this object. Null
  // means the node's own index.
  std::unique_ptr<base::KeyValueIndex> Wrap(const std::string& channel, MirrorSource source);
  // Does a step of FabricEraser, unless the Fabric peer lacks the channel. Blocks on the disk.
  base::Result<ErasureOutcome> Erase(ErasureSource& source);
  // Logs for each channel whether a Fabric peer finds everything. kIo if it does not. It writes nothing.
  base::Result<void> Report() const;

  // Logs and reports that a file of the Fabric peer cannot be read, with the remedy. Report then fails.
  void NoteDamage(const base::Error& cause);
  // Passes known and later damage, and the errors of the transient store, to `report`.
  void ReportErrorsTo(ReportStoreError report);
  // Tries a synced write to the transient store, unless that is no longer used. Blocks on the disk.
  base::Result<void> Probe() { return is_mirroring() ? store_->Write({}, true) : base::Result<void>(); }

 private:
  struct Channel {
    std::unique_ptr<TransientMirror> mirror;
    bool is_prepared = false;
    std::string obstacle;    // It says why the Fabric peer does not have the channel, if so.
    std::string withdrawal;  // It says which sets have left the Fabric peer's store in this run, if any.
  };

  WayBack(base::FileSystem& files, std::string folder, std::unique_ptr<runtime::LevelDbIndex> store, base::Logger log);
  // A damaged transient store is left alone, so that it does not stop the node's own private data.
  bool is_mirroring() const { return store_ != nullptr && !store_->is_damaged(); }
  void NoteStoreError(const base::Error& error);
  Channel& ChannelOf(const std::string& name);
  base::Result<std::string> Join(const std::string& channel, const MirrorSource& source);
  bool WarnOfGaps(const std::string& name, const Channel& channel) const;

  base::FileSystem& files_;
  const std::string folder_;
  const std::unique_ptr<runtime::LevelDbIndex> store_;  // It is null if it does not open.
  const base::Logger log_;
  std::string previous_opening_;                          // Only Open sets it.
  std::mutex preparing_;                                  // It guards the next two, and is locked before mutex_.
  std::map<std::string, ImportedLedger> fabric_ledgers_;  // The keys are channels.
  FabricEraser eraser_;
  mutable std::mutex mutex_;  // It guards channels_.
  std::map<std::string, Channel> channels_;
  bool has_skipped_records_ = false;  // Only Open sets it.
  mutable std::mutex reporting_;      // It guards the members below, and is locked last.
  std::string damage_;
  ReportStoreError report_;
};

// Removes the copy of a channel's private data from a shared folder in which neither peer runs. Blocks on the disk.
base::Result<void> RemoveWayBack(const std::string& folder, const std::string& channel);

}  // namespace grapevine::datafolder
