// The format that LevelDB and RocksDB use for write-ahead logs and manifests. A file consists of blocks, and a record
// has one fragment in each block that it touches. The header of a fragment has a checksum, a length and a type.
//
// The functions are pure, and accept any bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace grapevine::runtime {

inline constexpr std::size_t kLogBlockBytes = 32768;
inline constexpr std::size_t kFragmentChecksumBytes = 4;
inline constexpr std::size_t kFragmentLengthBytes = 2;
inline constexpr std::size_t kFragmentHeaderBytes = 7;
inline constexpr char kOnlyFragment = 1;
inline constexpr char kFirstFragment = 2;
inline constexpr char kMiddleFragment = 3;
inline constexpr char kLastFragment = 4;

// These fields come first in a record of a manifest. Only RocksDB has the last two.
enum class ManifestTag : std::uint64_t {
  kComparator = 1,
  kLog = 2,
  kNextFile = 3,
  kLastSequence = 4,
  kPreviousLog = 9,
  kOldestLog = 10,
  kMaxColumnFamily = 203
};

struct ParsedLog {
  struct Record {
    std::string content;
    bool follows_damage = false;
    bool is_from_search = false;  // It may be part of a value in a damaged record.
  };

  std::vector<Record> records;   // These are the intact ones.
  std::size_t intact_bytes = 0;  // The last record before the first damage ends here.
  bool has_gap = false;          // An intact record follows damage.
  bool has_bad_end = false;      // Damage or an incomplete record follows the last intact one.
};

// Says what becomes of the rest of a block if a length is damaged. A search for the next header could find one that a
// client has put into a value.
enum class AfterLogDamage { kSkip, kSearch };

// Damage costs the records that it touches.
ParsedLog ParseLog(base::ByteView log, AfterLogDamage after = AfterLogDamage::kSkip);
void AppendLogRecord(std::string& log, base::ByteView record);

// Says where the logs continue the tables.
struct EndOfTables {
  std::uint64_t log = 0;
  std::uint64_t sequence = 0;
};

EndOfTables FindEndOfTables(const ParsedLog& manifest);

// Sets the checksum in the header of a fragment.
void SealFragment(std::span<char> fragment);

// These take at most eight bytes.
std::uint64_t LittleEndianOf(base::ByteView bytes);
void AppendLittleEndian(std::string& out, std::uint64_t number, std::size_t bytes);

}  // namespace grapevine::runtime
