// The private data of one channel. The peer stores the data of the collections that its organisation is a member of,
// and fetches what is missing. It pushes data to some members of a collection at endorsement, and serves it to others
// on request (docs/protocol/private-data.md).
//
// A "set" is the private write set of one transaction for one collection.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "base/observers.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "privatedata/sharing/block_companion.h"
#include "privatedata/sharing/push_receiver.h"
#include "privatedata/sharing/set_distributor.h"
#include "privatedata/sharing/set_responder.h"
#include "privatedata/waiting/set_collector.h"
#include "privatestore/config.h"
#include "privatestore/gathering/set_writer.h"
#include "privatestore/store/query_guard.h"
#include "privatestore/store/store_workers.h"

namespace grapevine::privatedata {

// The components that private data uses. They are borrowed and must outlive it. The ledger and the index must also
// outlive the workers' jobs.
struct PrivateDataParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  const ledger::Ledger& ledger;
  base::KeyValueIndex& index;  // may be shared with other channels
  FindUndefinedCollection is_undefined = {};
  // Gives access to the validated chain. If it is empty, pushed sets are only kept in the transient store until their
  // retention ends; nothing is committed or fetched.
  committer::GetStateView chain = {};
  std::weak_ptr<const void>* previous_store = nullptr;  // see SetWriterParts
  // Returns a height from which on no stored block changes a collection. If this is empty, the ledger's height counts.
  std::function<std::uint64_t()> collections_height = {};
  // Returns whether the ledger has all blocks of the channel, as far as the peer can tell. Uncommitted sets lose their
  // purged keys only then. If this is empty, the ledger always counts as current.
  std::function<bool()> is_current = {};
  // If this is empty, blocks wait no longer for holders behind a partition than for others.
  AskChainEnd ask_chain_end = {};
};

// node::Channel owns it, and calls HeightChanged as blocks are validated. The endorser calls Distribute. Private
// data is committed after its block, in the background, so applications see the block only when IsAwaited allows it.
// Failures of the store appear in health().
//
// Use it on one executor. Destroying it keeps the stored data, and a later instance continues with that.
class PrivateData {
 public:
  // AwaitSets waits at most this long for a store that is failing or not open. It also bounds one short round of
  // asking.
  static constexpr base::Duration kMaxWait = std::chrono::seconds(2);
  // Event listeners wait this long for the missing data of a new block if PrivateDataConfig::pull_retry_threshold is 0.
  static constexpr base::Duration kDefaultListenerWait = std::chrono::seconds(5);

  PrivateData(const base::Environment& environment, PrivateDataParts parts, const std::string& channel,
              const privatestore::PrivateDataConfig& config, privatestore::PrivateDataLimits limits = {})
      : ledger_(parts.ledger),
        config_(config),
        reader_(parts.index, channel, readers_),
        workers_(environment, parts.index),
        environment_{.executor = environment.executor,
                     .workers = workers_,
                     .random = environment.random,
                     .metrics = environment.metrics,
                     .log = environment.log},
        writer_(environment_,
                {.index = parts.index,
                 .blocks = parts.ledger.reader(),
                 .height = parts.ledger.height(),
                 .organization = parts.gossip.organization(),
                 .chain = parts.chain,
                 .previous_store = parts.previous_store,
                 .readers = readers_,
                 .is_current = parts.is_current},
                channel, config, limits),
        receiver_(environment_, parts.gossip, parts.crypto, parts.ledger, writer_, std::move(parts.is_undefined),
                  channel, config, limits),
        responder_(environment_,
                   {.gossip = parts.gossip,
                    .crypto = parts.crypto,
                    .ledger = parts.ledger,
                    .index = parts.index,
                    .writer = writer_,
                    .chain = parts.chain,
                    .collections_height = parts.collections_height},
                   channel, limits),
        distributor_(environment_,
                     {.gossip = parts.gossip, .crypto = parts.crypto, .ledger = parts.ledger, .writer = writer_},
                     channel, config) {
    if (parts.chain) StartFetching(parts, channel, limits);
    readers_->guard().accepts_every_loss = config.incomplete_queries == "answer";
    readers_->guard().organization = parts.gossip.organization();
    writer_.OnChange([this] { changes_.Tell(); });
  }

  // Reports that the ledger has grown, or that more of its blocks are validated.
  void HeightChanged() { writer_.SetHeight(ledger_.height()); }
  // Builds these indexes of rich queries in the background, and removes all others. Until the first call the stored
  // ones are kept. A collection's old indexes go only once its new ones are complete. An element that names only a
  // chaincode stands for indexes that are not known yet, so its collections keep all that they have.
  void KeepIndexes(std::vector<privatestore::IndexedCollection> indexes) { writer_.KeepIndexes(std::move(indexes)); }

  // Pushes an endorsed transaction's private writes to other members of their collections, and keeps them in the
  // transient store until the transaction is committed. `height` is the ledger height at which it was simulated.
  // SetDistributor lists the errors.
  base::Handle Distribute(std::string tx_id, std::uint64_t height, std::vector<EndorsedSet> sets,
                          SetDistributor::Done done) {
    return distributor_.Distribute(std::move(tx_id), height, std::move(sets), std::move(done));
  }
  // See SetDistributor::is_slow.
  bool has_slow_pushes() const { return distributor_.is_slow(); }

  // Returns whether applications should not see these validated blocks yet: the store is about to process one, or a
  // valid transaction's set is being fetched. If such a set has expired or was purged meanwhile, the blocks up to its
  // removal count too. `end` is excluded. WaitEnd limits the wait.
  bool IsAwaited(std::uint64_t first, std::uint64_t end) const;
  base::Duration block_wait() const {
    return config_.waits_one_round ? std::min(kMaxWait, listener_wait()) : config_.pull_retry_threshold;
  }
  // Returns until when the blocks below `end` wait, if the last was validated at `since`. Arriving data prolongs that,
  // and so do holders that go on endorsing behind a partition.
  base::SteadyTime WaitEnd(std::uint64_t end, base::SteadyTime since) const;
  // Returns the oldest set that is awaited, or null. It is valid until the end of the event.
  const privatestore::MissingSet* FindAwaited() const;
  // Returns until when holders behind a partition can prolong the wait at most, or nothing unless they do so now.
  std::optional<base::SteadyTime> FindProlongedLimit() const;
  // Returns whether the holders of this collection's sets do so.
  bool IsProlongedBy(const privatestore::CollectionName& collection) const;
  // Sets the collections whose queries fail at the shown height. Their sets prolong no wait. The observers may run
  // within this call.
  void SetIncomplete(std::set<privatestore::CollectionName> collections) {
    if (collector_) collector_->SetIncomplete(std::move(collections));
  }
  // Returns whether the blocks below `height` may lack a set for which a reachable peer has not been asked yet.
  bool HasUnasked(std::uint64_t height) const { return collector_ && collector_->HasUnasked(height); }
  // Asks the reachable members for all missing sets without the pause before the next round, unless reconciliation is
  // off. HasUnasked tells when they have answered. A request that is already under way is not repeated.
  void AskAgain() {
    if (collector_) collector_->AskAgain();
  }

  // Protects a read of a state that is shown early, as after a restart. Waits while a set that the transactions from
  // `first` to `last`, both included, wrote to the collection is awaited. Returns nullopt if none is. Otherwise `done`
  // runs once, in a later event, with kUnavailable if this peer's own store has not processed their blocks. Destroying
  // the handle cancels the wait, and the handle may outlive this object.
  std::optional<base::Handle> AwaitSets(privatestore::CollectionName collection, state::Version first,
                                        state::Version last, std::function<void(const base::Result<void>&)> done);

  // Returns how long an event listener waits for the missing data of a new block.
  base::Duration listener_wait() const {
    return config_.pull_retry_threshold > base::Duration::zero() ? config_.pull_retry_threshold : kDefaultListenerWait;
  }
  // Returns whether private data of a validated block is still expected: the store has not processed the block, or a
  // set of it has been missing for less than listener_wait(). The observer of OnChange runs when that ends.
  bool IsPending(std::uint64_t block) const;

  // Lets queries and listeners go on without the collection's missing values of blocks below `end`, which are still
  // asked for. `done` runs once, in a later event, unless this object is destroyed first. It gets the errors of the
  // store. If the collection prolongs a wait, these blocks then stop waiting for it.
  void AcceptLoss(const privatestore::CollectionName& collection, std::uint64_t end,
                  privatestore::SetWriter::Done done);

  // Returns how much the transient store holds: sets that were pushed and are not known to be committed.
  const privatestore::StoreUse& use() const { return writer_.use(); }
  // Returns the statistics of committed private data, by collection.
  const privatestore::CollectionUses& collections() const { return writer_.collections(); }
  // Returns the height below which the store has processed all blocks: their sets are stored or noted as missing.
  std::uint64_t gathered_to() const { return writer_.gathered_to(); }
  // Returns the state of the store, including the number of missing sets.
  const privatestore::StoreHealth& health() const { return writer_.health(); }
  privatestore::Unerased unerased() const { return writer_.unerased(); }
  // Reports that the store was damaged, and now holds only what could be recovered.
  void StoreWasRepaired() { writer_.Suspect(); }
  // Sets the single observer, which runs in a later event when the stored sets, the missing sets or gathered_to() may
  // have changed.
  void OnChange(std::function<void()> changed) { change_ = changes_.Add(std::move(changed)); }
  // Adds a further such observer, until the handle is destroyed.
  base::Handle Observe(std::function<void()> changed) { return changes_.Add(std::move(changed)); }
  // Returns a reader of the committed private data. Any thread may use it for as long as the index exists.
  privatestore::CommittedReader reader() const { return reader_; }
  // These return null if there is no validated chain. The companion finds the private data that is sent along with
  // blocks in state transfer, and asked() describes the peers that were asked for missing sets.
  BlockCompanion* companion() { return companion_ ? &*companion_ : nullptr; }
  const AskedPeers* asked() const { return collector_ ? &collector_->asked() : nullptr; }

 private:
  class ReadWait;

  void StartFetching(const PrivateDataParts& parts, const std::string& channel,
                     const privatestore::PrivateDataLimits& limits);
  bool IsLate(const privatestore::CollectionName& collection, const state::Version& first,
              const state::Version& last) const;

  const ledger::Ledger& ledger_;
  privatestore::PrivateDataConfig config_;
  std::shared_ptr<privatestore::ReaderHeights> readers_ = std::make_shared<privatestore::ReaderHeights>();
  privatestore::CommittedReader reader_;
  privatestore::StoreWorkers workers_;
  const base::Environment environment_;
  base::Observers<> changes_;
  base::Handle change_;
  privatestore::SetWriter writer_;
  PushReceiver receiver_;
  SetResponder responder_;
  SetDistributor distributor_;
  std::optional<BlockCompanion> companion_;
  std::optional<SetCollector> collector_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::privatedata
