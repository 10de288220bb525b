// The changed keys of one namespace or collection, stored so that each costs little more than its bytes.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "state/state_reader.h"

namespace grapevine::state {

// Says what a key has become. It borrows its bytes.
struct ChangedKey {
  base::ByteView key{};
  Version version{};
  base::ByteView value{};  // An empty value means that the key is deleted.
  base::ByteView metadata{};

  bool is_deletion() const { return value.empty(); }
  StoredValue Stored() const { return {version, std::string(value), std::string(metadata)}; }
};

// Has one change for each key, in the order of the keys. It owns copies of their bytes, so it may outlive their block.
// A ChangedKey that it returns is valid until that key is set again. Any thread may read while none writes.
class KeyChanges {
 public:
  KeyChanges() = default;
  KeyChanges(const KeyChanges& other);
  KeyChanges(KeyChanges&&) noexcept = default;
  KeyChanges& operator=(KeyChanges other) noexcept;
  ~KeyChanges() = default;

  // These move a pointer for each greater key. So set many keys in ascending order in a new object, and merge that.
  void Set(const ChangedKey& change);
  void Set(base::ByteView key, const StoredValue& value) { Set({key, value.version, value.value, value.metadata}); }
  // Adds the changes of `later`, which replace those of the same keys.
  void Merge(KeyChanges later);

  bool empty() const { return records_.empty(); }
  std::optional<ChangedKey> Find(base::ByteView key) const;
  // Returns a range of the changes whose keys are not below `start`.
  auto From(base::ByteView start) const {
    return records_ | std::views::drop(LowerBound(start)) | std::views::transform(&Decode);
  }
  auto All() const { return From({}); }

 private:
  // A record has the key's size, the key, the version, two more sizes, the metadata and the value.
  using Record = std::unique_ptr<char[]>;

  static ChangedKey Decode(const Record& record);
  // Returns the place of the first key that is not below `key`.
  std::ptrdiff_t LowerBound(base::ByteView key) const;

  std::vector<Record> records_;
};

}  // namespace grapevine::state
