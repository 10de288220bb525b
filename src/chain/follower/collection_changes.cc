#include "follower/collection_changes.h"

#include <cstddef>
#include <cstring>

namespace grapevine::follower {

std::vector<std::string> FindCollectionChanges(base::ByteView block) {
  // The key is namespaces/fields/NAME/Collections. In a write, the tag of the field `value` follows it.
  constexpr base::ByteView kWrittenKeyEnd = "/Collections\x1a";
  constexpr std::size_t kMaxNames = 16;
  constexpr std::size_t kMaxNameBytes = 256;
  std::vector<std::string> names;
  while (const void* found = memmem(block.data(), block.size(), kWrittenKeyEnd.data(), kWrittenKeyEnd.size())) {
    const base::ByteView before = block.substr(0, static_cast<const char*>(found) - block.data());
    const base::ByteView name = before.substr(before.rfind('/') + 1);
    if (names.size() == kMaxNames || name.size() > kMaxNameBytes) return {std::string()};
    names.emplace_back(name);
    block.remove_prefix(before.size() + kWrittenKeyEnd.size());
  }
  return names;
}

}  // namespace grapevine::follower
