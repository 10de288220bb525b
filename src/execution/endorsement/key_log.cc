#include "endorsement/key_log.h"

#include <algorithm>

namespace grapevine::endorsement {

KeyLog::KeyLog(const KeyLog& other) {
  for (const Entry& entry : other.Sorted()) Append(entry.key, entry.content);
  compact_above_ = std::max(compact_above_, 2 * bytes_);
}

void KeyLog::Set(base::ByteView key, base::ByteView content) {
  Append(key, content);
  if (entries_.size() == 1) compact_above_ = std::max(compact_above_, 2 * bytes_);  // Nothing is replaced yet.
  if (bytes_ > compact_above_) *this = KeyLog(*this);
}

void KeyLog::Append(base::ByteView key, base::ByteView content) {
  constexpr std::size_t kMinChunkBytes = 128;
  constexpr std::size_t kMaxChunkBytes = std::size_t{32} << 10;
  const std::size_t size = key.size() + content.size();
  if (chunks_.empty() || chunks_.back().capacity() - chunks_.back().size() < size) {
    const std::size_t last = chunks_.empty() ? 0 : chunks_.back().capacity();
    chunks_.emplace_back().reserve(std::max(size, std::clamp(2 * last, kMinChunkBytes, kMaxChunkBytes)));
  }
  std::vector<char>& chunk = chunks_.back();
  const char* const begin = chunk.data() + chunk.size();
  chunk.insert(chunk.end(), key.begin(), key.end());
  chunk.insert(chunk.end(), content.begin(), content.end());
  entries_.push_back({.key = {begin, key.size()}, .content = {begin + key.size(), content.size()}});
  bytes_ += sizeof(Entry) + size;
}

std::vector<KeyLog::Entry> KeyLog::Sorted() const {
  std::vector<const Entry*> order;
  order.reserve(entries_.size());
  for (const Entry& entry : entries_) order.push_back(&entry);
  // The newest of the entries with one key comes first.
  std::ranges::sort(order, [](const Entry* a, const Entry* b) {
    const int comparison = a->key.compare(b->key);
    return comparison != 0 ? comparison < 0 : a > b;
  });
  std::vector<Entry> sorted;
  sorted.reserve(order.size());
  for (const Entry* entry : order) {
    if (sorted.empty() || sorted.back().key != entry->key) sorted.push_back(*entry);
  }
  return sorted;
}

}  // namespace grapevine::endorsement
