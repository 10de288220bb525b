#include "database/rocksdb_salvage.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>

#include "database/log_batches.h"
#include "database/table_reader.h"
#include "os/posix_files.h"

namespace grapevine::runtime {

using base::Result;

namespace {

// Gives the changes of one table or log in the order of their keys.
class SalvagedFile {
 public:
  SalvagedFile(std::string path, std::uint64_t synced) : path_(std::move(path)), synced_(synced) {}

  // Finds the first key. The file is opened again when that is taken, because a store can have thousands of tables.
  Result<void> Peek() {
    auto opened = Open();
    if (!empty()) changes_ = std::vector<StoredChange>{{.key = key()}};
    table_.reset();
    return opened;
  }

  bool empty() const { return next_ == changes_.size(); }
  const std::string& key() const { return changes_[next_].key; }

  Result<StoredChange> Take() {
    if (!std::exchange(has_begun_, true)) {
      const std::string first = key();
      GRAPEVINE_TRY(Open());
      if (empty() || key() != first) return base::Fail(base::ErrorCode::kIo, "two reads of '{}' differ", path_);
    }
    StoredChange change = std::move(changes_[next_++]);
    GRAPEVINE_TRY(empty() && table_ ? ReadBlock() : Result<void>());
    return change;
  }

 private:
  Result<void> Open() {
    GRAPEVINE_ASSIGN(auto&& file, PosixFileSystem().OpenForRead(path_));
    if (path_.ends_with(".log")) return ReadLog(*file);
    GRAPEVINE_ASSIGN(auto&& table, RocksDbTableReader::Open(std::move(file)));
    table_.emplace(std::move(table));
    return ReadBlock();
  }

  Result<void> ReadLog(const base::File& file) {
    GRAPEVINE_ASSIGN(const auto& content, file.ReadAt(0, SIZE_MAX));
    const ParsedLog log = ParseBatchLog(content, synced_);
    changes_.clear();
    for (const ParsedLog::Record& batch : log.records) {
      std::ranges::move(ChangesOfBatch(batch.content), std::back_inserter(changes_));
    }
    std::ranges::sort(changes_, {}, &StoredChange::key);
    return {};
  }

  Result<void> ReadBlock() {
    GRAPEVINE_ASSIGN(changes_, table_->NextBlock());
    next_ = 0;
    return {};
  }

  const std::string path_;
  const std::uint64_t synced_;
  bool has_begun_ = false;
  std::optional<RocksDbTableReader> table_;
  std::vector<StoredChange> changes_;
  std::size_t next_ = 0;
};

}  // namespace

Result<void> SalvageRocksDb(const std::vector<std::string>& paths, std::uint64_t synced, const VisitSalvaged& visit) {
  std::vector<std::unique_ptr<SalvagedFile>> heap;
  for (const std::string& path : paths) {
    auto file = std::make_unique<SalvagedFile>(path, synced);
    GRAPEVINE_TRY(file->Peek());
    if (!file->empty()) heap.push_back(std::move(file));
  }
  const auto is_later = [](const auto& a, const auto& b) { return a->key() > b->key(); };
  std::ranges::make_heap(heap, is_later);
  while (!heap.empty()) {
    StoredChange newest{.key = heap.front()->key()};
    while (!heap.empty() && heap.front()->key() == newest.key) {
      std::ranges::pop_heap(heap, is_later);
      auto change = heap.back()->Take();
      if (!change) return std::unexpected(change.error());
      if (change->sequence >= newest.sequence) newest = std::move(*change);
      if (heap.back()->empty()) {
        heap.pop_back();
      } else {
        std::ranges::push_heap(heap, is_later);
      }
    }
    if (!newest.value) continue;
    GRAPEVINE_TRY(visit(std::move(newest.key), std::move(*newest.value)));
  }
  return {};
}

}  // namespace grapevine::runtime
