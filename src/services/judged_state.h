// What the judged blocks of a channel have come to.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/handle.h"
#include "base/result.h"
#include "state/state_reader.h"
#include "validation/key_change.h"

namespace grapevine::services {

// The world state with its past.
class StateView : public state::StateReader {
 public:
  // Long ones are cut short.
  virtual base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const = 0;
  // Reads private data that this peer may have. Nothing if there is no such key; kUnavailable if there is one and its
  // value is not here.
  virtual base::Result<std::optional<std::string>> ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                               base::ByteView key) const = 0;
  // The keys of private data that are here, ascending: those from `start` on and before `end`.
  virtual base::Result<std::vector<std::string>> ListPrivate(base::ByteView /*chaincode*/,
                                                             base::ByteView /*collection*/, base::ByteView /*start*/,
                                                             base::ByteView /*end*/) const {
    return base::Fail(base::ErrorCode::kUnavailable, "private data is not listed here");
  }
};

// Reads the world state and returns a serialised answer. Runs on a worker.
using StateJob = std::move_only_function<base::Result<base::Bytes>(const StateView& state)>;

// Belongs to a JudgedChannel, and lives as long. One executor.
class JudgedState {
 public:
  virtual ~JudgedState() = default;
  // Runs `job` on the state that comes of the judged blocks, perhaps of a few more by then. `done` runs as an event of
  // its own; destroying the handle suppresses it. kUnavailable while the state is not open.
  virtual base::Handle ReadState(StateJob job, std::move_only_function<void(base::Result<base::Bytes>)> done) = 0;
};

}  // namespace grapevine::services
