#include "state/remembered_state.h"

#include <cstddef>
#include <utility>

namespace grapevine::state {

// Further keys of a namespace are read again, because each would take far more memory here than in its block.
constexpr std::size_t kMaxRememberedKeys = 50'000;

base::Result<std::optional<StoredValue>> RememberedState::Get(base::ByteView name_space, base::ByteView key) const {
  auto of_name_space = values_.find(name_space);
  if (of_name_space == values_.end()) of_name_space = values_.emplace(name_space, Values()).first;
  Values& values = of_name_space->second;
  if (const auto known = values.find(key); known != values.end()) return known->second;
  auto value = committed_.Get(name_space, key);
  if (value && values.size() < kMaxRememberedKeys) values.emplace(key, *value);
  return value;
}

base::Result<bool> RememberedState::MayHaveMetadata(base::ByteView name_space) const {
  if (const auto known = may_have_metadata_.find(name_space); known != may_have_metadata_.end()) return known->second;
  auto may_have = committed_.MayHaveMetadata(name_space);
  if (may_have) may_have_metadata_.emplace(name_space, *may_have);
  return may_have;
}

}  // namespace grapevine::state
