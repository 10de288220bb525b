// Collects a transaction's reads or writes cheaply, and sorts them once at its end. Internal to the library.
#pragma once

#include <cstddef>
#include <vector>

#include "base/bytes.h"

namespace grapevine::endorsement {

// Maps keys to contents, which it copies. One thread at a time.
class KeyLog {
 public:
  struct Entry {
    base::ByteView key;
    base::ByteView content;
  };

  KeyLog() = default;
  KeyLog(const KeyLog& other);
  KeyLog(KeyLog&&) noexcept = default;
  KeyLog& operator=(const KeyLog& other) { return *this = KeyLog(other); }
  KeyLog& operator=(KeyLog&&) noexcept = default;
  ~KeyLog() = default;

  // Replaces the key's earlier content.
  void Set(base::ByteView key, base::ByteView content = {});
  // Returns each key once, in ascending order. The entries are valid until the next Set.
  std::vector<Entry> Sorted() const;
  // Returns about how much memory it holds. Replaced contents are dropped whenever that has doubled.
  std::size_t bytes() const { return bytes_; }

 private:
  static constexpr std::size_t kUncompactedBytes = std::size_t{1} << 20;

  void Append(base::ByteView key, base::ByteView content);

  std::vector<std::vector<char>> chunks_;  // A chunk never grows beyond its capacity, so its bytes never move.
  std::vector<Entry> entries_;
  std::size_t bytes_ = 0;
  std::size_t compact_above_ = kUncompactedBytes;
};

}  // namespace grapevine::endorsement
