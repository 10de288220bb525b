// Where the private data of endorsed transactions goes before they are committed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/handle.h"
#include "base/result.h"
#include "state/state_reader.h"

namespace grapevine::endorsement {

struct DistributedSet {
  std::string chaincode;
  std::string collection;
  std::string rwset;              // serialised kvrwset.KVRWSet
  std::string collection_config;  // serialised protos.CollectionConfigPackage: that of this collection alone
  // The proposal's creator, as a serialised identity, and its MSP id. Each has a share of the room for private data.
  std::string client{};
  std::string client_organization{};
};

// Names the private data that a read may need: what the transactions from `first` to `last`, both included, wrote to a
// collection.
struct NeededSets {
  std::string chaincode;
  std::string collection;
  state::Version first;
  state::Version last;
  bool is_query = false;  // A query cannot tell that a value is missing, while the read of a key can.
};

// One executor.
class PrivateSetSink {
 public:
  virtual ~PrivateSetSink() = default;

  // Gives the sets to peers that their collections admit, as many as they ask for, and keeps them until the transaction
  // is committed. `height`: of the chain by which it was simulated. `done` runs once, as an event of its own; an error
  // fails the endorsement. Destroying the handle suppresses it.
  virtual base::Handle Distribute(const std::string& channel, const std::string& transaction_id, std::uint64_t height,
                                  std::vector<DistributedSet> sets,
                                  std::move_only_function<void(base::Result<void>)> done) = 0;
  // Waits, for a bounded time, while any of the sets is on its way to this peer. Returns nothing if none is, and `done`
  // does not run then. Otherwise it runs as for Distribute. An error, in the result or for `done`, makes the proposal
  // end with UNAVAILABLE.
  using Awaited = std::function<void(const base::Result<void>&)>;
  virtual base::Result<std::optional<base::Handle>> AwaitSets(const std::string& channel, const NeededSets& sets,
                                                              Awaited done) = 0;
};

}  // namespace grapevine::endorsement
