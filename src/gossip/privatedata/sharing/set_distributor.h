// Gives private data to other members of its collections when it is endorsed
// (docs/protocol/private-data.md#pushing).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "privatestore/config.h"
#include "privatestore/gathering/set_writer.h"
#include "privatestore/sets/collection_policy.h"

namespace grapevine::privatedata {

class PushReceivers;

// What a transaction writes to one collection.
struct EndorsedSet {
  std::string chaincode;
  std::string collection;
  base::Bytes rwset;              // serialised kvrwset.KVRWSet
  base::Bytes collection_config;  // serialised protos.CollectionConfigPackage with this collection
  // The proposal's creator, as a serialised identity, and its MSP id. Each has a share of the store, unless empty.
  std::string client{};
  std::string client_organization{};
};

// Distributes the private data of one channel. Each set goes to as many members as its collection says: by lot, but
// first to one of each organisation, and last to silent peers. If required acknowledgements do not come, other members
// are asked once. One executor; destroying it gives up what is under way.
class SetDistributor {
 public:
  // Borrowed; must outlive the distributor.
  struct Parts {
    channel::GossipService& gossip;
    msp::MessageCrypto& crypto;
    const ledger::Ledger& ledger;
    privatestore::SetWriter& writer;
  };
  using Done = std::move_only_function<void(base::Result<void>)>;

  SetDistributor(const base::Environment& environment, Parts parts, std::string channel,
                 const privatestore::PrivateDataConfig& config);
  ~SetDistributor();
  SetDistributor(const SetDistributor&) = delete;
  SetDistributor& operator=(const SetDistributor&) = delete;

  // `done` runs once, as an event of its own. Success: the sets are durable here, and as many members as each
  // collection requires have acknowledged theirs. For a collection that requires none one is waited for, but no longer
  // than the timeout. kUnavailable, in Fabric's words: too few members are there, or have acknowledged. For a while
  // after the construction it waits until enough are known. Other errors: the sets cannot be kept here. What some have
  // got by then stays there until it is too old. Destroying the handle gives up.
  base::Handle Distribute(std::string tx_id, std::uint64_t height, std::vector<EndorsedSet> sets, Done done);
  // Returns whether required acknowledgements have recently been slow, so that further traffic may fail endorsements.
  bool is_slow() const { return environment_.executor.Now() < slow_until_; }

 private:
  struct Share {
    EndorsedSet set;
    privatestore::CollectionTerms terms{};
    std::set<wire::PkiId> members{};  // the peers that the collection admits
    std::vector<comm::RemotePeer> receivers{};
    std::size_t drawn = 0;        // So many peers were chosen for verification; 0: all were verified.
    std::size_t missing = 0;      // required acknowledgements that have not come
    bool has_unanswered = false;  // A receiver has neither acknowledged nor refused.

    // Returns the peers that are among `members`.
    std::vector<const channel::ChannelMember*> Eligible(const std::vector<channel::ChannelMember>& peers) const;
    // The number of receivers that must acknowledge the set. A collection may require more than it lets have the set.
    std::size_t required() const { return std::min(terms.required_peers, receivers.size()); }
  };
  struct Distribution {
    std::string tx_id;
    std::uint64_t height = 0;
    std::vector<Share> shares;
    Done done;
    std::vector<base::Handle> steps;
    std::size_t awaited = 0;  // steps that have not ended
    base::Result<void> kept;
    bool pushes_wait = false;  // until the sets are kept here
    bool verifies_all = false;
    bool asks_spares = false;
  };

  void FindMembers(std::uint64_t id);
  void CheckMember(std::uint64_t id, std::size_t index, const channel::ChannelMember& member);
  void Send(std::uint64_t id);
  base::Result<void> Plan(Distribution& distribution, const std::vector<channel::ChannelMember>& peers);
  void PushAll(std::uint64_t id);
  void PushToSpares(std::uint64_t id);
  void Push(std::uint64_t id, std::size_t index, const std::vector<comm::RemotePeer>& receivers);
  void Pushed(std::uint64_t id, std::size_t index, const std::vector<comm::AckResult>& results);
  void Keep(std::uint64_t id, std::size_t index);
  void StepEnded(std::uint64_t id);
  void End(std::uint64_t id, base::Result<void> outcome);

  base::Environment environment_;
  Parts parts_;
  std::string channel_;
  privatestore::PrivateDataConfig config_;
  base::Histogram& send_durations_;
  base::LogLimit log_limit_;
  std::unique_ptr<PushReceivers> receivers_;
  base::SteadyTime slow_until_{};
  std::map<std::uint64_t, Distribution> distributions_;
  std::uint64_t next_ = 1;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::privatedata
