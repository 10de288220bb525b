#include "runtime/platform/leveldb_scan.h"

#include <algorithm>
#include <string>

namespace grapevine::runtime {
namespace {

// A step of an iterator with more comparisons has cost as much as several seeks.
constexpr std::uint64_t kComparisonsOfLongStep = 1000;

thread_local std::uint64_t key_comparisons = 0;

class CountingBytewise final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    ++key_comparisons;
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

void ScanPastEmptyRanges(leveldb::Iterator& iterator, EmptyRanges& empty, std::uint64_t view, base::ByteView prefix,
                         base::ByteView start,
                         const std::function<bool(base::ByteView key, base::ByteView value)>& visit) {
  const auto bytes_of = [](const leveldb::Slice& slice) { return base::ByteView(slice.data(), slice.size()); };
  std::string from(std::max(prefix, start));  // The next key is this one or a later one.
  auto range = empty.Find(from, view);
  for (bool is_first = true;; is_first = false) {
    if (range && range->end <= from) range = empty.Find(from, view);
    const bool jumps = range && range->first <= from;
    if (jumps) from = range->end;
    const std::uint64_t before = key_comparisons;
    is_first || jumps ? iterator.Seek(from) : iterator.Next();
    // After the last key any end of the range is right.
    const base::ByteView key = iterator.Valid() ? bytes_of(iterator.key()) : "\xff";
    if (key_comparisons - before > kComparisonsOfLongStep && iterator.status().ok())
      empty.Note({from, std::string(key)}, view);
    if (!iterator.Valid() || !key.starts_with(prefix) || !visit(key, bytes_of(iterator.value()))) return;
    from.assign(key).push_back('\0');
  }
}

}  // namespace grapevine::runtime
