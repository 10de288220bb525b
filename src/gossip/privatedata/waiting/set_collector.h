// Connects the table of missing sets with the store, the requester and the clock. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "committer/state_view.h"
#include "privatedata/asking/set_requester.h"
#include "privatestore/config.h"
#include "privatestore/gathering/set_writer.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatedata {

class MissingTable;
class Rounds;

// The peers that were asked in vain for the sets of each collection.
using AskedPeers = std::map<privatestore::CollectionName, std::set<wire::PkiId>>;

// Finds how many blocks the chain has now. `done` runs in a later event, unless the handle is destroyed. It gets
// nothing if this peer is not current enough to tell new blocks from old ones.
using AskChainEnd = std::function<base::Handle(std::function<void(std::optional<std::uint64_t> height)> done)>;

// Each event goes into the table, and Act carries out what follows from it. One executor.
class SetCollector {
 public:
  // Borrowed; must outlive the collector, the index also the workers' jobs.
  struct Parts {
    channel::GossipService& gossip;
    base::KeyValueIndex& index;
    privatestore::SetWriter& writer;
    committer::GetStateView chain;
    base::Duration patience;        // See MissingTable.
    std::function<void()> changed;  // It runs when a wait ends without its data, and may destroy the collector.
    std::shared_ptr<privatestore::ReaderHeights> readers;
    AskChainEnd ask_chain_end = {};  // If it is empty, no wait is prolonged.
  };
  SetCollector(const base::Environment& environment, Parts parts, const std::string& channel,
               const privatestore::PrivateDataConfig& config, privatestore::PrivateDataLimits limits);
  ~SetCollector();

  const AskedPeers& asked() const { return asked_; }
  // Returns whether the blocks below `height` may lack a set for which a reachable peer has not been asked yet.
  bool HasUnasked(std::uint64_t height) const;
  // Begins a round for all missing sets now, unless reconciliation is off. HasUnasked is true until it has ended.
  void AskAgain();
  // See MissingTable. Both may call Parts::changed.
  void SetIncomplete(std::set<privatestore::CollectionName> collections);
  void AcceptLoss(const privatestore::CollectionName& collection, std::uint64_t end);
  const MissingTable& table() const { return *table_; }

 private:
  base::SteadyTime Now() const { return environment_.executor.Now(); }
  void Act();
  void Update(const privatestore::StoreOutcome& outcome);
  void Received(std::vector<privatestore::ReceivedSet> sets,
                std::move_only_function<void(const std::vector<bool>&)> done);
  void NotFound(const privatestore::MissingSet& set, const std::vector<wire::PkiId>& asked);
  void FindReached();
  void LookLater();
  void Look();
  void ReadPage();
  void Listed(base::Result<std::vector<privatestore::MissingSet>> sets);

  base::Environment environment_;
  Parts parts_;
  std::string channel_;
  privatestore::PrivateDataConfig config_;
  privatestore::PrivateDataLimits limits_;
  std::unique_ptr<MissingTable> table_;
  std::unique_ptr<Rounds> rounds_;
  base::Histogram& fetch_durations_;
  base::Histogram& list_durations_;
  base::Histogram& round_durations_;
  SetRequester requester_;
  AskedPeers asked_;
  std::set<wire::PkiId> members_;  // These members of the channel were reachable at the last look.
  std::size_t reconciled_ = 0;     // So many sets of these blocks have come since the last log line.
  std::optional<privatestore::BlockRange> reconciled_blocks_;
  bool is_gathering_ = false;  // The store has further blocks to look at.
  base::SteadyTime deadline_ = base::SteadyTime::max();
  base::Handle timer_;  // It runs at that deadline of the table.
  base::Handle look_;   // This is the next look, or the page that is being read.
  base::Handle chain_end_;
};

}  // namespace grapevine::privatedata
