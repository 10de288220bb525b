// The memory of one answer to a chaincode
// (docs/internals/design.md#why-do-calls-neither-exceed-their-memory-nor-deadlock). Internal to the library.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "base/handle.h"
#include "base/result.h"
#include "endorsement/call_memory.h"
#include "endorsement/endorser_context.h"

namespace grapevine::endorsement {

// The answers to each chaincode have their own pool, so a read waits only until that chaincode has taken earlier
// answers. Small answers are not counted, nor are any without admission control. All sizes are those of the answer.
//
// One executor. It borrows `scope` and `package_id`. Destroying it gives the memory back and cancels its wait.
class AnswerMemory {
 public:
  AnswerMemory(const Scope& scope, const std::string& package_id) : scope_(scope), package_id_(package_id) {}

  // Fails with kExhausted, and makes the call fail, if the answer is beyond the limit for one call.
  base::Result<void> CheckLimit(std::size_t bytes) const;
  // Returns false if there is no room.
  bool TryHold(std::size_t bytes);
  // Counts bytes that cannot be read again, even if that overdraws the pool.
  void Hold(std::size_t bytes);
  // Ends the call's turn and waits for room. `granted` may run within it, and may destroy this object.
  void Await(std::size_t bytes, base::Task granted);
  // Returns a flag that any thread may read; null without admission control.
  std::shared_ptr<const std::atomic<bool>> OverdrawnFlag() const;

 private:
  // Returns null, and gives all memory back, if an answer of this size is not counted.
  MemoryGrant* GrantFor(std::size_t bytes);

  const Scope& scope_;
  const std::string& package_id_;
  std::optional<MemoryGrant> grant_;
};

}  // namespace grapevine::endorsement
