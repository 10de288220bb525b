// Asks for awaited sets that did not fit into the requester. Internal to the library.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "base/environment.h"
#include "privatedata/asking/set_requester.h"
#include "privatedata/gathering/set_writer.h"
#include "privatedata/sets/committed_chain.h"
#include "privatedata/store/committed_store.h"
#include "privatedata/waiting/block_fetches.h"

namespace grapevine::privatedata {

// A sweep reads the store's missing sets from the oldest awaited block upwards, because only data of the same or an
// earlier block restarts a block's timeout. A failed read is repeated. One executor; destroying it stops it.
class AwaitedSweep {
 public:
  // The references must outlive the sweep.
  struct Parts {
    CommittedReader store;
    GetCommittedChain chain;
    const SetWriter& writer;
    const BlockFetches& fetches;
    SetRequester& requester;
  };
  // A sweep keeps up to twice `max_wanted` sets in the requester.
  AwaitedSweep(base::Environment environment, Parts parts, std::size_t max_wanted)
      : environment_(std::move(environment)), parts_(std::move(parts)), max_wanted_(max_wanted) {}

  // Asks for a sweep, which follows the one that is under way.
  void Request();
  // Begins at the oldest block again, unless so few sets are missing that a round asks for all of them at once.
  void Restart();
  // Asks for a sweep because the retries from this block on had no room. Once a set up to that block arrives, it
  // replaces the sweep that is under way, whose later blocks could not keep these from timing out.
  void NoteDropped(std::uint64_t block);

 private:
  struct Dropped {
    std::uint64_t block;
    base::SteadyTime time;
  };

  std::size_t page_sets() const { return (max_wanted_ + 1) / 2; }
  void Pause();
  void ReadPage();

  base::Environment environment_;
  Parts parts_;
  std::size_t max_wanted_;
  bool is_active_ = false;
  bool is_requested_ = false;
  std::optional<SetPlace> last_;  // This is the end of the previous page of the sweep that is under way.
  std::optional<Dropped> dropped_;
  base::Handle step_;
};

}  // namespace grapevine::privatedata
