// The cache of table blocks that all LevelDB databases of the process share.
#pragma once

#include <leveldb/cache.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>

namespace grapevine::runtime {

// LevelDB's LRU cache evicts only when it is full, and keeps even the blocks of deleted tables until then. This class
// wraps it, and can also evict the blocks that are no longer read. Any thread may call it.
class LevelDbCache final : public leveldb::Cache {
 public:
  using Deleter = void (*)(const leveldb::Slice& key, void* value);

  // Returns the cache of the process, which is never destroyed.
  static LevelDbCache& Shared();

  explicit LevelDbCache(std::size_t capacity) : cache_(leveldb::NewLRUCache(capacity)) {}

  // Evicts the blocks that were neither inserted nor looked up since the previous call. Open handles stay valid.
  void EvictUnused();

  Handle* Insert(const leveldb::Slice& key, void* value, std::size_t charge, Deleter deleter) override;
  // A base::ReadAttempt gives up at a large block, whose value it would have to copy.
  Handle* Lookup(const leveldb::Slice& key) override;
  void Release(Handle* handle) override { cache_->Release(handle); }
  void* Value(Handle* handle) override { return EntryOf(handle).value; }
  void Erase(const leveldb::Slice& key) override { cache_->Erase(key); }
  std::uint64_t NewId() override { return cache_->NewId(); }
  std::size_t TotalCharge() const override { return cache_->TotalCharge(); }

 private:
  struct Entry {
    LevelDbCache* owner = nullptr;
    std::string key;
    void* value = nullptr;
    Deleter deleter = nullptr;
    std::size_t bytes = 0;
    std::list<Entry>::iterator position{};
    std::atomic<bool> was_used = true;
  };

  Entry& EntryOf(Handle* handle) { return *static_cast<Entry*>(cache_->Value(handle)); }
  static void DeleteEntry(const leveldb::Slice& key, void* address);

  std::mutex mutex_;  // It guards entries_, and is locked after the mutexes inside cache_.
  std::list<Entry> entries_;
  const std::unique_ptr<leveldb::Cache> cache_;  // It is destroyed first, because it deletes the entries.
};

}  // namespace grapevine::runtime
