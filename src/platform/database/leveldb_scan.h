// Measures the work of scans in a LevelDB database. Any thread.
#pragma once

#include <leveldb/comparator.h>

#include <cstdint>

namespace grapevine::runtime {

// Returns LevelDB's bytewise order, but with a count of comparisons: LevelDB has no other measure of what it has
// skipped.
const leveldb::Comparator* CountingComparator();
std::uint64_t KeyComparisonsOfThisThread();

}  // namespace grapevine::runtime
