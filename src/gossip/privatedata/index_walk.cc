#include "privatedata/index_walk.h"

#include <cstddef>
#include <vector>

namespace grapevine::privatedata {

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
      if (auto visited = visit(base::ByteView(key).substr(prefix.size())); !visited) return visited;
    }
    if (!keys.empty()) start = keys.back() + '\0';
  } while (keys.size() == kPageKeys);
  return {};
}

}  // namespace grapevine::privatedata
