#include "database/leveldb_cache.h"

#include <vector>

#include "base/read_attempt.h"
#include "database/storage_memory.h"

namespace grapevine::runtime {

LevelDbCache& LevelDbCache::Shared() {
  static auto* const kShared = new LevelDbCache(StorageMemory::cache_bytes());
  return *kShared;
}

void LevelDbCache::EvictUnused() {
  std::vector<std::string> unused;
  std::unique_lock lock(mutex_);
  for (Entry& entry : entries_) {
    if (!entry.was_used.exchange(false, std::memory_order_relaxed)) unused.push_back(entry.key);
  }
  lock.unlock();
  for (const std::string& key : unused) cache_->Erase(key);
}

LevelDbCache::Handle* LevelDbCache::Insert(const leveldb::Slice& key, void* value, std::size_t charge,
                                           Deleter deleter) {
  std::unique_lock lock(mutex_);
  const auto entry = entries_.emplace(entries_.end(), this, key.ToString(), value, deleter, charge);
  entry->position = entry;
  lock.unlock();
  return cache_->Insert(key, &*entry, charge, DeleteEntry);
}

LevelDbCache::Handle* LevelDbCache::Lookup(const leveldb::Slice& key) {
  Handle* const handle = cache_->Lookup(key);
  if (handle == nullptr) return nullptr;
  if (base::ReadAttempt::is_running() && EntryOf(handle).bytes > base::ReadAttempt::kMaxBytes) {
    base::ReadAttempt::GiveUp();
    cache_->Release(handle);
    return nullptr;
  }
  EntryOf(handle).was_used.store(true, std::memory_order_relaxed);
  return handle;
}

void LevelDbCache::DeleteEntry(const leveldb::Slice& key, void* address) {
  const Entry& entry = *static_cast<Entry*>(address);
  entry.deleter(key, entry.value);
  const std::scoped_lock lock(entry.owner->mutex_);
  entry.owner->entries_.erase(entry.position);
}

}  // namespace grapevine::runtime
