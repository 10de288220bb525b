// The steps before and after a private data store is compared with each block of its chain. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "committer/state_view.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// The Gatherer owns it, and one job at a time uses it. Calls block on the disk, and return the errors of the store and
// of the chain. The index must outlive it.
class StoreComparison {
 public:
  StoreComparison(base::KeyValueIndex& index, const std::string& channel) : index_(index), prefix_(channel + '\0') {}

  // Compares the next purges with up to `max_blocks` blocks. A purge may come from another chain or from a wrong
  // validation, so all of them must be compared before one is applied to a copy that still waits.
  base::Result<void> ComparePurges(CommittedStore& store, committer::StateView& chain, std::size_t max_blocks);
  bool has_compared_purges() const { return has_compared_purges_; }
  // Corrects the records that no single block explains, and clears GatherProgress::is_comparing.
  base::Result<void> Finish(CommittedStore& store, const committer::StateView& chain) const;

 private:
  base::Result<void> RemoveForeignSamples(CommittedStore& store, const committer::StateView& chain) const;
  base::Result<void> CorrectCounters(CommittedStore& store) const;

  base::KeyValueIndex& index_;
  std::string prefix_;
  bool has_compared_purges_ = false;
  std::optional<KeyPurge> last_listed_;
  std::map<std::uint64_t, std::set<KeyPurge>> unconfirmed_;  // These listed purges are sorted by their blocks.
};

}  // namespace grapevine::privatestore
