// Asks other peers for private data that is missing (docs/protocol/private-data.md#asking).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/environment.h"
#include "channel/gossip_service.h"
#include "privatedata/config.h"
#include "privatedata/missing_set.h"

namespace grapevine::privatedata {

// What a peer has answered; not compared with anything yet. A peer may give several for one wanted set.
struct ReceivedSet {
  MissingSet wanted;
  base::Bytes rwset;  // shares the buffer of the whole answer
  wire::PkiId sender;
};

// Several peers are asked at a time, those first that can have a set: its endorsers, then members of the collection
// whose ledger has the block, then the others. A peer that does not give a set costs one round trip, a silent one a
// second; what it gives later is taken as long as the set is wanted. Nobody is asked twice for the same set, unless the
// answer may have been too large for it. Internal to the room. One executor; destroying it stops it, also in a
// callback.
class SetRequester {
 public:
  struct Observers {
    // Sets have come. Call `done` once, with whether each of them is right: for those that are not others are asked.
    // Nothing, or destroying `done`, means that nobody knows: others are asked likewise, and nobody is blamed. What is
    // right is not asked for any more.
    std::function<void(std::vector<ReceivedSet> sets, std::move_only_function<void(const std::vector<bool>&)> done)>
        received;
    // Everybody who can have this set and answers has been asked in vain; nobody, if nobody is there. It is not asked
    // for any more.
    std::function<void(const MissingSet& set, const std::vector<wire::PkiId>& asked)> not_found;
  };

  SetRequester(base::Environment environment, channel::GossipService& gossip, std::string channel,
               PrivateDataLimits limits, Observers observers);
  ~SetRequester();
  SetRequester(const SetRequester&) = delete;
  SetRequester& operator=(const SetRequester&) = delete;

  // Each set ends with success or with `not_found`. One that is being asked for already is ignored.
  void Ask(std::vector<MissingSet> sets);
  // The number of sets that are being asked for; the caller of Ask keeps it below PrivateDataLimits::max_wanted.
  std::size_t size() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::privatedata
