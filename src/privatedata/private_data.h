// Private data of one channel: what the organisation has a right to is kept, fetched if it is missing, and given to
// members of its collection: to some when it is endorsed, to others when they ask for it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "base/observers.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "privatedata/block_companion.h"
#include "privatedata/config.h"
#include "privatedata/push_receiver.h"
#include "privatedata/set_collector.h"
#include "privatedata/set_distributor.h"
#include "privatedata/set_responder.h"
#include "privatedata/set_writer.h"
#include "privatedata/store_workers.h"

namespace grapevine::privatedata {

class AwaitedSets;

// Borrowed; must outlive the channel, and the ledger and the index also the workers' jobs.
struct PrivateDataParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  const ledger::Ledger& ledger;
  base::KeyValueIndex& index;  // may be that of other channels too
  FindUndefinedCollection is_undefined = {};
  // What is judged. Empty: pushed sets are kept for the retention, and nothing else is known of private data.
  GetCommittedChain chain = {};
  std::weak_ptr<const void>* previous_store = nullptr;  // see SetWriterParts
};

// One executor; destroying it leaves what is kept as it is, and a later one goes on with it.
class PrivateData {
 public:
  // AwaitSettled waits so long: time for one peer that is silent, and for another one that answers.
  static constexpr base::Duration kMaxWait = std::chrono::seconds(2);
  // Listeners wait so long for the missing data of a new block if StoreConfig::pull_time is 0.
  static constexpr base::Duration kDefaultListenerWait = std::chrono::seconds(5);

  PrivateData(const base::Environment& environment, PrivateDataParts parts, const std::string& channel,
              StoreConfig config, PrivateDataLimits limits = {})
      : ledger_(parts.ledger),
        pull_time_(config.pull_time),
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
                 .readers = readers_},
                channel, config, limits, [this](std::vector<MissingSet> sets) { collector_->Ask(std::move(sets)); }),
        receiver_(environment_, parts.gossip, parts.crypto, parts.ledger, writer_, std::move(parts.is_undefined),
                  channel, config, limits),
        responder_(environment_,
                   {.gossip = parts.gossip,
                    .crypto = parts.crypto,
                    .ledger = parts.ledger,
                    .index = parts.index,
                    .writer = writer_,
                    .chain = parts.chain},
                   channel, limits),
        distributor_(environment_,
                     {.gossip = parts.gossip, .crypto = parts.crypto, .ledger = parts.ledger, .writer = writer_},
                     channel, config) {
    if (parts.chain) {
      companion_.emplace(environment_, parts.crypto, parts.index, parts.chain, channel);
      collector_.emplace(
          environment_,
          SetCollector::Parts{
              .gossip = parts.gossip, .index = parts.index, .writer = writer_, .chain = std::move(parts.chain)},
          channel, config, limits);
      collector_->OnGivenUp([this] { changes_.Tell(); });
      TrackAwaitedSets();
    }
    writer_.OnChange([this] { changes_.Tell(); });
  }

  // The ledger has grown, or more of its blocks are judged.
  void HeightChanged() { writer_.SetHeight(ledger_.height()); }
  // Builds these indexes of rich queries in the background, and removes all others. Until the first call the stored
  // ones are kept.
  void KeepIndexes(std::vector<IndexedCollection> indexes) { writer_.KeepIndexes(std::move(indexes)); }

  // Gives others what an endorsed transaction writes, and keeps it until the transaction is committed: see
  // SetDistributor. `height`: of the chain by which it was simulated.
  base::Handle Distribute(std::string tx_id, std::uint64_t height, std::vector<EndorsedSet> sets,
                          SetDistributor::Done done) {
    return distributor_.Distribute(std::move(tx_id), height, std::move(sets), std::move(done));
  }

  // Returns whether the private data of the blocks below `height` is stored, but for what the other peers were asked
  // for in vain.
  bool IsSettled(std::uint64_t height) const {
    return !collector_ || (gathered_to() >= height && !collector_->IsFetchingBelow(height));
  }
  // `done` runs once, in a later event, when IsSettled has become true or after kMaxWait. Destroying the handle
  // suppresses it; the handle may outlive this object.
  base::Handle AwaitSettled(std::uint64_t height, std::function<void()> done) {
    struct Wait {
      base::Handle change;
      base::Handle timer;
    };
    auto wait = std::make_unique<Wait>();
    const auto end = [wait = wait.get(), done = std::move(done)] {
      const auto report = done;  // ending the wait destroys this function
      const Wait ended = std::move(*wait);
      report();
    };
    wait->timer = environment_.executor.After(kMaxWait, end);
    wait->change = changes_.Add([this, height, end] {
      if (IsSettled(height)) end();
    });
    return base::Handle([wait = std::move(wait)]() mutable { wait.reset(); });
  }

  // Returns how long a listener waits for the data that a new block lacks.
  base::Duration listener_wait() const {
    return pull_time_ > base::Duration::zero() ? pull_time_ : kDefaultListenerWait;
  }
  // Returns whether private data of a validated block is still to come: the store has not reached the block, or the
  // block has lacked a set for less than listener_wait(). OnChange's observer runs when that ends.
  bool IsPending(std::uint64_t block) const;
  // Waits for the store to reach the block, and then up to StoreConfig::pull_time for what the transaction lacks.
  // Returns nothing if no wait is needed. Otherwise `done` runs once, in a later event. Destroying the handle
  // suppresses it; the handle may outlive this object.
  std::optional<base::Handle> AwaitTransaction(std::uint64_t block, std::uint64_t index, std::function<void()> done);
  // Fails with kUnavailable if a query over the collection at this height would lack rows that are still to come.
  base::Result<void> CheckComplete(std::uint64_t height, base::ByteView chaincode, base::ByteView collection) const;

  // What was pushed and is not committed, as far as that is known here.
  const StoreUse& use() const { return writer_.use(); }
  // What is known of committed private data, by collection.
  const CollectionUses& collections() const { return writer_.collections(); }
  // Blocks below it have been looked at.
  std::uint64_t gathered_to() const { return writer_.gathered_to(); }
  // Whether the store is well. What is missing is counted there, too.
  const StoreHealth& health() const { return writer_.health(); }
  // The store was damaged, and holds what could be read.
  void StoreWasRepaired() { writer_.Suspect(); }
  // Runs when what is held, missing or looked at may have changed, as an event of its own. One observer.
  void OnChange(std::function<void()> changed) { change_ = changes_.Add(std::move(changed)); }
  // What is there in detail. Any thread, as long as the index is there.
  CommittedReader reader() const { return reader_; }
  // These are null if nothing is judged here.
  BlockCompanion* companion() { return companion_ ? &*companion_ : nullptr; }
  const AskedPeers* asked() const { return collector_ ? &collector_->asked() : nullptr; }

 private:
  void TrackAwaitedSets();

  const ledger::Ledger& ledger_;
  const base::Duration pull_time_;
  std::shared_ptr<ReaderHeights> readers_ = std::make_shared<ReaderHeights>();
  CommittedReader reader_;
  StoreWorkers workers_;
  const base::Environment environment_;
  base::Observers<> changes_;
  base::Handle change_;
  std::shared_ptr<AwaitedSets> awaited_;  // null if nothing is validated here
  SetWriter writer_;
  PushReceiver receiver_;
  SetResponder responder_;
  SetDistributor distributor_;
  std::optional<BlockCompanion> companion_;
  std::optional<SetCollector> collector_;
};

}  // namespace grapevine::privatedata
