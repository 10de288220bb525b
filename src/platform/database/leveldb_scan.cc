#include "database/leveldb_scan.h"

#include <leveldb/slice.h>

#include <string>

#include "database/race_detection.h"

namespace grapevine::runtime {
namespace {

thread_local std::uint64_t key_comparisons = 0;

class CountingBytewise final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    ++key_comparisons;
    // A reader passes keys that a writer has just published by an atomic. LevelDB hands over all else under locks.
    const LibraryCode library;
    return a.compare(b);
  }
  const char* Name() const override { return leveldb::BytewiseComparator()->Name(); }
  void FindShortestSeparator(std::string* start, const leveldb::Slice& limit) const override {
    leveldb::BytewiseComparator()->FindShortestSeparator(start, limit);
  }
  void FindShortSuccessor(std::string* key) const override { leveldb::BytewiseComparator()->FindShortSuccessor(key); }
};

}  // namespace

// It is never destroyed, because LevelDB's background thread never ends.
const leveldb::Comparator* CountingComparator() {
  static const auto* const kComparator = new CountingBytewise();
  return kComparator;
}

std::uint64_t KeyComparisonsOfThisThread() { return key_comparisons; }

}  // namespace grapevine::runtime
