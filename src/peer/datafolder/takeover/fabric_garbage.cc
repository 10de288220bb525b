#include "datafolder/takeover/fabric_garbage.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace grapevine::datafolder {

namespace {

// Ranges are joined up to this size, so that a stop never waits long for a slice.
constexpr std::uint64_t kFabricSliceBytes = std::uint64_t{64} << 20;
// Rewriting a gap of this size costs no more than a slice of its own.
constexpr std::uint64_t kFabricGapBytes = std::uint64_t{8} << 20;

// LevelDbIndex::Erase deletes the keys at both ends of its range, so they must not be in use.
base::Result<std::string> UnusedKeyBehind(const runtime::LevelDbIndex& database, std::string key) {
  for (;;) {
    GRAPEVINE_ASSIGN(const auto& record, database.Get(key += '\xff'));
    if (!record) return key;
  }
}

// Returns a key that stays below `key` whatever is appended. Each key begins with the name of a channel.
std::string StemBelow(std::string key) {
  key.erase(key.find_last_not_of('\0') + 1);
  key.back() = static_cast<char>(static_cast<unsigned char>(key.back()) - 1);
  return key;
}

}  // namespace

void FabricGarbage::Add(const std::string& first, const std::string& end) {
  std::string& known = ranges_[first];
  known = std::max(known, end);
}

base::Result<void> FabricGarbage::EraseSlice(runtime::LevelDbIndex& database) {
  auto next = ranges_.begin();
  const std::string& first = next->first;
  std::string end = next->second;
  for (++next; next != ranges_.end(); ++next) {
    if (next->second <= end) continue;
    if (database.SizeOf(end, next->first) > kFabricGapBytes) break;
    if (database.SizeOf(first, next->second) > kFabricSliceBytes) break;
    end = next->second;
  }
  const auto below = UnusedKeyBehind(database, StemBelow(first));
  GRAPEVINE_ASSIGN(const auto& behind, below ? UnusedKeyBehind(database, std::move(end)) : below);
  auto erased = database.Erase(*below, behind);
  if (erased) ranges_.erase(ranges_.begin(), next);
  return erased;
}

}  // namespace grapevine::datafolder
