// Lets a world state return to an earlier height when it is opened. A peer that restarts while blocks wait for private
// data needs that, because it has already written their changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"

namespace grapevine::committer {

// Wraps the index of a state::StateStore. It normally keeps only the written keys, in memory. The replaced values are
// read and stored only on request. Any thread may read; all other calls come from one worker job at a time.
class UndoLog final : public base::KeyValueIndex {
 public:
  // The oldest writes are forgotten beyond these bounds, which also limit the work that a restart repeats.
  static constexpr std::size_t kMaxBytes = std::size_t{512} << 20;
  static constexpr std::size_t kMaxWrites = 100'000;

  explicit UndoLog(std::unique_ptr<base::KeyValueIndex> index) : index_(std::move(index)) {}

  // Undoes the blocks from `height` on if all their writes were saved, and removes the stored log. Call it first.
  base::Result<void> Restore(std::uint64_t height);
  // Tracks the writes of the blocks from `height` on, and forgets earlier ones. With `saves`, each further write stores
  // what undoes it.
  void Keep(std::uint64_t height, bool saves);
  // Durably stores what undoes the tracked writes.
  base::Result<void> Save();

  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override;
  base::Result<void> WriteEach(const base::IndexChanges& changes, bool sync) override;

  using Visit = std::function<bool(base::ByteView key, base::ByteView value)>;
  bool IsOpen() const override { return index_->IsOpen(); }
  base::Result<std::optional<std::string>> Get(base::ByteView key) const override { return index_->Get(key); }
  base::Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    return index_->Scan(prefix, visit);
  }
  base::Result<void> ScanFrom(base::ByteView prefix, base::ByteView start, const Visit& visit) const override {
    return index_->ScanFrom(prefix, start, visit);
  }
  base::Result<void> ScanBackward(base::ByteView first, base::ByteView end, const Visit& visit) const override {
    return index_->ScanBackward(first, end, visit);
  }
  base::Result<std::unique_ptr<base::KeyValueIndex>> TakeSnapshot() const override { return index_->TakeSnapshot(); }
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override { return index_->Compact(first, end); }
  std::uint64_t EstimateBytes(base::ByteView first, base::ByteView end) const override {
    return index_->EstimateBytes(first, end);
  }

 private:
  struct Entry {
    std::string name;          // This is the key of its record.
    std::uint64_t height = 0;  // The state had this height before the write.
    std::size_t bytes = 0;
    // These two are empty once the entry is saved.
    std::string keys;
    std::unique_ptr<base::KeyValueIndex> before;
  };

  void Track(const base::IndexChanges& changes, std::unique_ptr<base::KeyValueIndex> before);
  base::Result<void> AddRecord(Entry& entry, base::IndexBatch& batch);
  void Forget(std::uint64_t below);
  base::Result<void> Checked(base::Result<void> result);

  std::unique_ptr<base::KeyValueIndex> index_;
  std::uint64_t height_ = 0;
  std::uint64_t keep_from_ = UINT64_MAX;
  bool saves_ = false;
  std::uint64_t writes_ = 0;
  std::deque<Entry> entries_;  // These are the newest writes, without a gap.
  std::size_t bytes_ = 0;
  std::vector<std::string> obsolete_;  // The next write removes these records.
};

}  // namespace grapevine::committer
