// Keeps a copy of one channel's private data in the transient store of a Fabric peer, so that this peer can take over
// at any moment (docs/reference/data-folder.md#beside-a-fabric-peer).
//
// Every change goes to the copy first, and a change that the copy refuses is refused as a whole. So the copy has all
// that the node has, whenever the process ends.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/log.h"
#include "base/result.h"
#include "datafolder/takeover/mirror_batch.h"
#include "privatestore/sets/missing_set.h"
#include "privatestore/sets/set_keys.h"

namespace grapevine::datafolder {

// The node's side of a mirror. What it refers to must outlive its use.
struct MirrorSource {
  base::KeyValueIndex& private_data;
  ReadMirroredBlock read_block;
  std::function<bool()> stop_asked{};  // Long operations fail once it returns true.
  std::uint64_t ledger_start = 0;      // The ledger lacks the blocks below this one. Only Update reads it.
};

// The Fabric peer's side of a mirror, as its last turn has left it.
struct MirrorTarget {
  std::uint64_t first_block = 1;                  // The Fabric peer takes private data of this and later blocks.
  std::vector<privatestore::SetPlace> missing{};  // It has committed these sets' blocks without them.
  bool has_imported_entries = false;              // The node has imported the Fabric peer's own transient entries.
  // These are LastOpeningOf the store before and after this process has opened it.
  std::string previous_opening{};
  std::string opening{};
};

// Rewrites the files that have a range of keys of the transient store, so that deleted values leave the disk.
using EraseKeys = std::function<base::Result<void>(const privatestore::KeyRange& keys)>;
// Returns about how many bytes of the files a range of keys takes.
using MeasureKeys = std::function<std::uint64_t(const privatestore::KeyRange& keys)>;

// Any thread; all calls but Wrap block on the disk. The store and the log's sink must outlive the mirror.
class TransientMirror {
 public:
  // The copy is erased in slices of about this size, so that a stop never waits long for one.
  static constexpr std::uint64_t kEraseSliceBytes = std::uint64_t{64} << 20;

  TransientMirror(base::KeyValueIndex& store, EraseKeys erase, MeasureKeys measure, std::string channel,
                  base::Logger log)
      : store_(store),
        erase_(std::move(erase)),
        measure_(std::move(measure)),
        channel_(std::move(channel)),
        log_(std::move(log)) {}

  // Brings the copy up to date, and gives the node the sets that it has lost. Call it before Wrap, while nothing writes
  // the channel's private data. It reads committed sets only if the node's store or the copy was changed without the
  // other, and continues an interrupted call. A stop is kCancelled if the copy was complete, and kUnavailable if not.
  base::Result<void> Update(const MirrorSource& source, const MirrorTarget& target);
  // Returns the node's index with writes, and compactions of committed sets, that include the copy. It is a
  // privatestore::CopiedIndex. The mirror must outlive it. Once `is_abandoned` returns true, the copy is left alone.
  std::unique_ptr<base::KeyValueIndex> Wrap(
      MirrorSource source, std::function<bool()> is_abandoned = [] { return false; });
  // Describes private data that the node has and the Fabric peer will not find, each time with the remedy. Its time
  // does not depend on the amount of data.
  std::vector<std::string> Gaps() const;
  // Removes all that the store has of the channel.
  base::Result<void> Clear();

 private:
  class Index;
  class Follower;
  class Updater;
  // It has the last change of each key in a batch of the node.
  using Changes = std::map<base::ByteView, const std::optional<std::string>*>;

  base::Result<void> RestorePending(const MirrorSource& source);
  base::Result<bool> Copy(MirrorBatch& batch, const privatestore::SetPlace& place, base::ByteView rwset) const;
  base::Result<bool> WaitsAside(const MirrorSource& source, const privatestore::SetPlace& place, base::ByteView rwset,
                                const Changes& changes = {}) const;
  void NoteUnreadable(const privatestore::SetPlace& place, const base::Error& error);
  std::uint64_t PartsPerSlice() const;
  std::uint64_t CountSlices() const;
  base::Result<std::vector<std::string>> ListErasures() const;
  base::Result<void> EraseUrgent(const std::function<bool()>& stop_asked);
  base::Result<bool> EraseNextSlice();
  base::Result<void> SplitErasureOfAll();
  base::Result<void> EraseSlice(std::span<const std::string> id_starts);
  base::Result<std::optional<std::uint64_t>> FindTrimmed(const privatestore::CollectionName& collection) const;
  std::string DescribeTrimmed(const privatestore::CollectionName& collection, std::uint64_t block) const;
  std::string DescribePassed(const privatestore::CollectionName& collection, std::uint64_t block) const;

  base::KeyValueIndex& store_;
  const EraseKeys erase_;
  const MeasureKeys measure_;
  const std::string channel_;
  const base::Logger log_;

  std::mutex erasing_;        // It lets one erasure run at a time, and is locked before mutex_.
  mutable std::mutex mutex_;  // It guards the members below.
  std::uint64_t first_block_ = 1;
  std::uint64_t ledger_start_ = 0;
  std::string unreadable_;                            // It says why Update could not copy everything, if so.
  std::set<privatestore::SetPlace> missing_in_both_;  // The node may still get these sets from other peers.
  std::set<std::uint64_t> unvalidated_;               // Imported sets wait for these blocks, and are copied with them.
  // These have the first block of each collection in which a held set can have no entry, and in which the Fabric peer
  // has passed a set without it.
  std::map<privatestore::CollectionName, std::uint64_t> trimmed_;
  std::map<privatestore::CollectionName, std::uint64_t> passed_;
};

}  // namespace grapevine::datafolder
