#include "privatestore/store/index_walk.h"

#include <cstddef>
#include <vector>

#include "privatestore/sets/set_keys.h"
#include "state/state_keys.h"

namespace grapevine::privatestore {

namespace {

constexpr std::size_t kPageKeys = 1000;

}  // namespace

base::Result<void> WalkKeys(const base::KeyValueIndex& index, const std::string& prefix,
                            const std::function<base::Result<void>(base::ByteView rest)>& visit) {
  std::vector<std::string> keys;
  std::string start = prefix;
  do {
    keys.clear();
    const auto scanned = index.ScanFrom(prefix, start, [&](base::ByteView key, base::ByteView) {
      keys.emplace_back(key);
      return keys.size() < kPageKeys;
    });
    if (!scanned) return scanned;
    for (const std::string& key : keys) {
      GRAPEVINE_TRY(visit(base::ByteView(key).substr(prefix.size())));
    }
    if (!keys.empty()) start = keys.back() + '\0';
  } while (keys.size() == kPageKeys);
  return {};
}

base::Result<std::optional<std::uint64_t>> FindFirstBlock(const base::KeyValueIndex& index, const std::string& prefix,
                                                          std::uint64_t first) {
  std::optional<std::uint64_t> block;
  const auto scanned = index.ScanFrom(prefix, prefix + VersionKey(first, 0), [&](base::ByteView key, base::ByteView) {
    key.remove_prefix(prefix.size());
    if (const auto place = TakePlace(key)) block = place->block;
    return !block;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return block;
}

base::Result<void> ScanBlock(
    const base::KeyValueIndex& index, const std::string& prefix, std::uint64_t block,
    const std::function<void(const SetPlace& place, base::ByteView rest, base::ByteView value)>& visit) {
  // The block's own prefix keeps the search from passing the deleted records of later blocks.
  std::string of_block = prefix;
  state::AppendNumber(of_block, block);
  return index.Scan(of_block, [&](base::ByteView key, base::ByteView value) {
    key.remove_prefix(prefix.size());
    if (const auto place = TakePlace(key)) visit(*place, key, value);
    return true;
  });
}

}  // namespace grapevine::privatestore
