// Private data of one channel: what the organisation has a right to is kept, fetched if it is missing, and given to
// members of its collection: to some when it is endorsed, to others when they ask for it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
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

// Borrowed; must outlive the channel, and the ledger and the index also the workers' jobs.
struct PrivateDataParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  const ledger::Ledger& ledger;
  base::KeyValueIndex& index;  // may be that of other channels too
  FindUndefinedCollection is_undefined = {};
  // What is judged. Empty: pushed sets are kept for the retention, and nothing else is known of private data.
  GetCommittedChain chain = {};
};

// One executor; destroying it leaves what is kept as it is, and a later one goes on with it.
class PrivateData {
 public:
  PrivateData(const base::Environment& environment, PrivateDataParts parts, const std::string& channel,
              StoreConfig config, PrivateDataLimits limits = {})
      : ledger_(parts.ledger),
        reader_(parts.index, channel),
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
                 .chain = parts.chain},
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
    }
  }

  // The ledger has grown, or more of its blocks are judged.
  void HeightChanged() { writer_.SetHeight(ledger_.height()); }

  // Gives others what an endorsed transaction writes, and keeps it until the transaction is committed: see
  // SetDistributor. `height`: of the chain by which it was simulated.
  base::Handle Distribute(std::string tx_id, std::uint64_t height, std::vector<EndorsedSet> sets,
                          SetDistributor::Done done) {
    return distributor_.Distribute(std::move(tx_id), height, std::move(sets), std::move(done));
  }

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
  void OnChange(std::function<void()> changed) { writer_.OnChange(std::move(changed)); }
  // What is there in detail. Any thread, as long as the index is there.
  CommittedReader reader() const { return reader_; }
  // These are null if nothing is judged here.
  BlockCompanion* companion() { return companion_ ? &*companion_ : nullptr; }
  const AskedPeers* asked() const { return collector_ ? &collector_->asked() : nullptr; }

 private:
  const ledger::Ledger& ledger_;
  CommittedReader reader_;
  StoreWorkers workers_;
  const base::Environment environment_;
  SetWriter writer_;
  PushReceiver receiver_;
  SetResponder responder_;
  SetDistributor distributor_;
  std::optional<BlockCompanion> companion_;
  std::optional<SetCollector> collector_;
};

}  // namespace grapevine::privatedata
