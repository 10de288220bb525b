// A map of bounded size that forgets its least recently used entries.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <utility>

namespace grapevine::base {

// `Map` is std::map or std::unordered_map; `Options` are its further arguments, such as a hash. One executor.
template <typename Key, typename Value, template <typename...> typename Map = std::map, typename... Options>
class LruCache {
 public:
  // A capacity of 0 switches the cache off.
  explicit LruCache(std::size_t capacity) : capacity_(capacity) {}

  // Returns the value and marks it as used; null if there is none. The pointer is valid until the next change.
  const Value* Find(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return nullptr;
    by_use_.splice(by_use_.end(), by_use_, found->second.use);
    return &found->second.value;
  }
  // Adds or replaces a value, and marks it as used.
  void Store(const Key& key, Value value) {
    const auto [entry, added] = entries_.try_emplace(key);
    if (!added) by_use_.erase(entry->second.use);
    entry->second = {std::move(value), by_use_.insert(by_use_.end(), &entry->first)};
    if (entries_.size() <= capacity_) return;
    entries_.erase(entries_.find(*by_use_.front()));
    by_use_.pop_front();
  }
  void Clear() { *this = LruCache(capacity_); }
  std::size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    Value value{};
    std::list<const Key*>::iterator use;
  };

  std::size_t capacity_;
  Map<Key, Entry, Options...> entries_;  // never iterated, so its order has no effect
  std::list<const Key*> by_use_;         // the keys of entries_, least recently used first
};

}  // namespace grapevine::base
