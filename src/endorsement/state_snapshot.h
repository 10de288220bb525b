// What the simulation of a transaction sees of a channel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "state/state_reader.h"
#include "validation/key_change.h"

namespace grapevine::endorsement {

// A value of a collection as this peer holds it.
struct HeldValue {
  std::string value;
  state::Version version;  // the hashed key's version, unless the value is an older one
};

// The state after one block, whatever is committed while the snapshot is held. One thread at a time; all calls may
// block on the disk.
class StateSnapshot : public state::StateReader {
 public:
  // The height of the chain at this snapshot: the number of the next block.
  virtual std::uint64_t height() const = 0;
  // Whether a transaction of these blocks has the id, valid or not.
  virtual base::Result<bool> HasTransaction(base::ByteView id) const = 0;

  // The valid transactions that wrote or deleted a public key, newest first, `max` at most; and what they did.
  virtual base::Result<std::vector<state::Version>> VersionsOf(base::ByteView chaincode, base::ByteView key,
                                                               std::size_t max) const = 0;
  virtual base::Result<std::vector<validation::KeyChange>> ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                                       std::span<const state::Version> of) const = 0;

  // The newest value that is here of a key that exists; nothing if there is none.
  virtual base::Result<std::optional<HeldValue>> ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                             base::ByteView key) const = 0;
  // Scans like Scan, over the private values that are here and up to date.
  virtual base::Result<void> ScanPrivate(
      base::ByteView chaincode, base::ByteView collection, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const = 0;
};

}  // namespace grapevine::endorsement
