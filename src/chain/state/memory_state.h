// World state in memory: of a whole chain, or of the blocks that a store does not have yet.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "state/state_reader.h"
#include "state/update_batch.h"

namespace grapevine::state {

// Reading: any thread while nothing is applied.
class MemoryState final : public StateReader {
 public:
  // The state before the first block.
  MemoryState() = default;
  // What is applied lies over `committed`, which must outlive it and not change.
  explicit MemoryState(const StateReader& committed) : committed_(&committed) {}

  void Apply(const BlockChanges& block);

  base::Result<std::optional<StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView key, const StoredValue&)>& visit) const override;
  base::Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t block) const override;
  base::Result<bool> MayHaveMetadata(base::ByteView name_space) const override;

  // What was applied, by namespace, with the deletions.
  const std::map<std::string, KeyChanges, std::less<>>& namespaces() const { return namespaces_; }

 private:
  const StateReader* committed_ = nullptr;
  std::map<std::string, KeyChanges, std::less<>> namespaces_;
  std::set<std::string, std::less<>> with_metadata_;  // namespaces to which metadata was applied
  std::map<std::uint64_t, std::vector<ExpiringKey>> expiring_;
};

}  // namespace grapevine::state
