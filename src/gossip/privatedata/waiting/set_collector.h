// Sees to it that missing private data is asked for until it is here. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "privatedata/asking/set_requester.h"
#include "privatedata/config.h"
#include "privatedata/gathering/set_writer.h"
#include "privatedata/sets/committed_chain.h"
#include "privatedata/store/committed_store.h"
#include "privatedata/waiting/block_fetches.h"

namespace grapevine::privatedata {

class AwaitedSweep;

// The peers that were asked in vain for the sets of each collection.
using AskedPeers = std::map<CollectionName, std::set<wire::PkiId>>;

// New sets are asked for at once. What nobody has given is asked for again and again, the newest first, with pauses
// that grow; a member of the channel that is new or reachable again ends the pause. StoreConfig may limit both. One
// executor.
class SetCollector {
 public:
  // Borrowed; must outlive the collector, the index also the workers' jobs.
  struct Parts {
    channel::GossipService& gossip;
    base::KeyValueIndex& index;
    SetWriter& writer;
    GetCommittedChain chain;
    base::Duration patience;        // See BlockFetches.
    std::function<void()> changed;  // It runs when a wait ends without its data, and may destroy the collector.
    std::shared_ptr<ReaderHeights> readers;
  };
  SetCollector(const base::Environment& environment, Parts parts, const std::string& channel, StoreConfig config,
               PrivateDataLimits limits);
  ~SetCollector();

  // Sets that are missing since just now, and whatever else is noted.
  void Ask(std::vector<MissingSet> sets);

  const AskedPeers& asked() const { return asked_; }
  // Returns whether other peers are being asked, for the first time, for a set of a block below `height`.
  bool IsFetchingBelow(std::uint64_t height) const {
    return !new_sets_.empty() && new_sets_.begin()->first.block < height;
  }
  bool IsFetching(const SetPlace& place) const { return new_sets_.contains(place); }
  // Returns whether the blocks below `height` may lack a set for which a reachable peer has not been asked yet.
  bool HasUnasked(std::uint64_t height) const;
  const BlockFetches& fetches() const { return fetches_; }

 private:
  void Received(std::vector<ReceivedSet> sets, std::move_only_function<void(const std::vector<bool>&)> done);
  void NotFound(const MissingSet& set, const std::vector<wire::PkiId>& asked);
  void Update(const StoreOutcome& outcome);
  void RetrySoon(const MissingSet& set, base::Duration pause);
  void Retry();
  void AskAgain(std::vector<MissingSet> sets);
  void Wait();
  void Look();
  void BeginRound(base::SteadyTime now);
  void Listed(base::Result<std::vector<MissingSet>> sets);
  bool HasNewMember();
  bool Reaches(const Holders& holders) const;
  void EndWaits();

  base::Environment environment_;
  Parts parts_;
  std::string channel_;
  StoreConfig config_;
  PrivateDataLimits limits_;
  CommittedReader reader_;
  BlockFetches fetches_;
  base::Histogram& list_durations_;
  base::Histogram& round_durations_;
  SetRequester requester_;
  std::unique_ptr<AwaitedSweep> sweep_;
  AskedPeers asked_;
  std::map<SetPlace, base::SteadyTime> new_sets_;  // These sets are in their first attempt, which began then.
  std::map<SetPlace, MissingSet> to_retry_;        // sets of new blocks that were asked for in vain
  base::Handle retry_;
  std::set<wire::PkiId> members_;  // the channel's reachable members at the last look

  // A round goes through everything that is missing, a page at a time.
  bool active_ = false;         // a round is under way or due
  bool has_news_ = false;       // sets went missing since it began
  bool is_in_vain_ = false;     // since the last round began nothing has come, and nothing else is missing
  bool is_alone_ = false;       // no peer could be asked for some of it
  bool is_gathering_ = false;   // The store has further blocks to look at.
  bool owes_round_ = true;      // A reachable peer may not have been asked for some of it.
  bool is_owed_round_ = false;  // The round that is under way makes up for that.
  base::Duration pause_;
  base::SteadyTime due_;
  base::SteadyTime since_;
  base::SteadyTime page_since_;
  std::optional<SetPlace> last_;  // the end of the previous page
  base::Handle step_;
  base::Handle ended_;
};

}  // namespace grapevine::privatedata
