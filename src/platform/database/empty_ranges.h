// Remembers ranges of a database in which scans have found only deleted keys, so that later scans jump over them
// (docs/internals/design.md#why-is-the-world-state-in-leveldb).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/files.h"

namespace grapevine::runtime {

// Any thread. Writes are numbered, and a reader is described by the number of writes that its view certainly includes.
class EmptyRanges {
 public:
  static constexpr std::size_t kMaxRanges = 512;
  static constexpr std::size_t kMaxKeyBytes = 1024;
  // Neighbouring ranges are joined after so many writes. Older views could not use the joined one.
  static constexpr std::uint64_t kWritesBeforeJoining = 64;

  struct Range {
    std::string first;
    std::string end;  // excluded
  };

  // BeginWrite and EndWrite must surround every write.
  void BeginWrite(const base::IndexChanges& changes);
  void BeginWrite(const base::IndexBatch& batch) {
    BeginWrite([&](const base::VisitChange& visit) { batch.ForEach(visit); });
  }
  void EndWrite();
  // Forgets all ranges. Call it if the database may have lost writes.
  void Clear();

  // Returns the number of writes that a view includes which is taken after this call.
  std::uint64_t finished_writes() const;
  // Returns the first range that ends after `key` and is empty in a view that was taken before this call.
  std::optional<Range> Find(base::ByteView key, std::uint64_t view);
  // Notes that a view has no key in this range.
  void Note(Range range, std::uint64_t view);

  // Scans as KeyValueIndex::ScanFrom does with an iterator of LevelDB or RocksDB, and leaves errors in it. The iterator
  // must reach all keys with the prefix. `work` returns this thread's work so far, in comparisons of keys.
  template <typename Iterator>
  void Scan(Iterator& iterator, std::uint64_t (*work)(), std::uint64_t view, base::ByteView prefix,
            base::ByteView start, const std::function<bool(base::ByteView key, base::ByteView value)>& visit) {
    const auto bytes_of = [](const auto& slice) { return base::ByteView(slice.data(), slice.size()); };
    std::string from(std::max(prefix, start));  // The next key is this one or a later one.
    auto range = Find(from, view);
    for (bool is_first = true;; is_first = false) {
      if (range && range->end <= from) range = Find(from, view);
      const bool jumps = range && range->first <= from;
      if (jumps) from = range->end;
      if (!from.starts_with(prefix)) return;
      const std::uint64_t before = work();
      is_first || jumps ? iterator.Seek(from) : iterator.Next();
      if (work() - before > kComparisonsOfLongStep && iterator.status().ok()) {
        Note({from, iterator.Valid() ? iterator.key().ToString() : EndOf(prefix).value_or("\xff")}, view);
      }
      if (!iterator.Valid()) return;
      const base::ByteView key = bytes_of(iterator.key());
      if (!key.starts_with(prefix) || !visit(key, bytes_of(iterator.value()))) return;
      from.assign(key).push_back('\0');
    }
  }
  // Returns the first key after all that begin with the prefix, if there is one.
  static std::optional<std::string> EndOf(base::ByteView prefix);

 private:
  // A step of an iterator with more comparisons has cost as much as several seeks.
  static constexpr std::uint64_t kComparisonsOfLongStep = 1000;
  static constexpr std::uint64_t kUnconfirmed = UINT64_MAX;

  struct Known {
    std::string first;
    std::uint64_t watched_from = 0;  // No later write has put a key into the range.
    // The range is empty in all views with so many writes. It is confirmed by a view that includes `watched_from`.
    std::uint64_t empty_from = kUnconfirmed;
    std::uint64_t last_use = 0;
  };

  // The caller holds mutex_.
  void Tidy();

  mutable std::mutex mutex_;                          // It guards all below.
  std::map<std::string, Known, std::less<>> by_end_;  // The ranges do not overlap.
  std::uint64_t begun_ = 0;
  std::uint64_t ended_ = 0;
  std::uint64_t finished_ = 0;  // It is begun_ as of the last moment without a write in progress.
  std::uint64_t uses_ = 0;
};

}  // namespace grapevine::runtime
