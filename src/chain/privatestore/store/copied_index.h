// A store of private data that keeps a second copy, from which expired data is erased part by part.
#pragma once

#include <cstdint>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::privatestore {

// Any thread. The copy remembers what it has to erase, also across restarts.
class CopiedIndex : public base::KeyValueIndex {
 public:
  // Erases a bounded part of what Compact has left in the copy, and returns whether more is left. Blocks on the disk.
  virtual base::Result<bool> EraseNextPart() = 0;
  // Returns a number of such calls that erases all that is left now, whatever is removed meanwhile.
  virtual std::uint64_t CountParts() const = 0;
  // Gives a repaired store the pushed sets that it has lost. Only the store's writer may call it. Blocks on the disk.
  virtual base::Result<void> RestorePushed() { return {}; }
};

}  // namespace grapevine::privatestore
