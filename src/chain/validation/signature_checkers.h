// The signature checkers of one channel: as many as threads check at the same time, so that each signer is soon known.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <vector>

#include "validation/prepared_block.h"
#include "validation/signature_checker.h"

namespace grapevine::validation {

// Any thread.
class SignatureCheckers {
 public:
  // PreparedBlock::CheckSignatures with the checker that was in use last.
  void Check(PreparedBlock& block, std::size_t begin, std::size_t end);

 private:
  std::mutex mutex_;
  std::vector<std::unique_ptr<SignatureChecker>> idle_;
};

}  // namespace grapevine::validation
