// A committed state that is asked for the same keys several times: by policies of keys, by MVCC, by writes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "state/state_reader.h"

namespace grapevine::state {

// Remembers the values that were read, and the keys that do not exist, until the state changes. One thread.
class RememberedState final : public StateReader {
 public:
  // `committed` must outlive it.
  explicit RememberedState(const StateReader& committed) : committed_(committed) {}

  // The state has changed.
  void Forget() {
    values_.clear();
    may_have_metadata_.clear();
  }

  base::Result<std::optional<StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView key, const StoredValue&)>& visit) const override {
    return committed_.Scan(name_space, start, end, visit);
  }
  base::Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t block) const override {
    return committed_.ExpiringAt(block);
  }
  base::Result<bool> MayHaveMetadata(base::ByteView name_space) const override;

 private:
  using Values = std::map<std::string, std::optional<StoredValue>, std::less<>>;

  const StateReader& committed_;
  mutable std::map<std::string, Values, std::less<>> values_;  // by namespace
  mutable std::map<std::string, bool, std::less<>> may_have_metadata_;
};

}  // namespace grapevine::state
