// What becomes of the private data that new blocks lack, in the metrics and the log. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "privatedata/committed_store.h"
#include "privatedata/missing_set.h"

namespace grapevine::privatedata {

// A block's sets belong to its fetch until they are here, or `patience` is over. What comes later is reconciled. One
// executor.
class BlockFetches {
 public:
  // The index of `reader` must outlive the workers' jobs.
  BlockFetches(const base::Environment& environment, CommittedReader reader, const std::string& channel,
               base::Duration patience);

  // Sets that are missing since just now.
  void Begin(const std::vector<MissingSet>& sets);
  // Whether the set belongs to a fetch.
  bool Has(const SetPlace& place) const;
  bool empty() const { return fetches_.empty(); }
  // The set is here.
  void Found(const SetPlace& place);
  // Nothing is being asked for now.
  void Settled();

 private:
  struct Fetch {
    std::map<SetPlace, std::string> missing{};  // with the ids of their transactions
    std::size_t found = 0;
    base::SteadyTime since;
  };
  using Fetches = std::map<std::uint64_t, Fetch>;  // by block

  static Fetches StillMissing(const CommittedReader& reader, Fetches fetches);
  void EndOverdue();
  void Tell(std::uint64_t block, const Fetch& fetch) const;

  base::Environment environment_;
  CommittedReader reader_;
  std::string channel_;
  base::Duration patience_;
  base::Histogram& durations_;
  Fetches fetches_;
  std::size_t reconciled_ = 0;  // sets since it was told last, and their blocks
  std::optional<BlockRange> reconciled_blocks_;
  base::Handle timer_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::privatedata
