// Scans a LevelDB database without passing the same deleted keys again and again. Any thread.
#pragma once

#include <leveldb/comparator.h>
#include <leveldb/iterator.h>

#include <cstdint>
#include <functional>

#include "base/bytes.h"
#include "runtime/platform/empty_ranges.h"

namespace grapevine::runtime {

// Returns LevelDB's bytewise order, but with a count of comparisons: LevelDB has no other measure of what it has
// skipped.
const leveldb::Comparator* CountingComparator();
std::uint64_t KeyComparisonsOfThisThread();

// Scans as KeyValueIndex::ScanFrom does, and leaves errors in the iterator. Its database must have the comparator
// above, and its view must include so many writes of `empty`. Blocks on the disk.
void ScanPastEmptyRanges(leveldb::Iterator& iterator, EmptyRanges& empty, std::uint64_t view, base::ByteView prefix,
                         base::ByteView start,
                         const std::function<bool(base::ByteView key, base::ByteView value)>& visit);

}  // namespace grapevine::runtime
