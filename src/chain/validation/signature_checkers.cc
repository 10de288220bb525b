#include "validation/signature_checkers.h"

#include <utility>

namespace grapevine::validation {

void SignatureCheckers::Check(PreparedBlock& block, std::size_t begin, std::size_t end) {
  std::unique_ptr<SignatureChecker> checker;
  {
    const std::scoped_lock lock(mutex_);
    if (!idle_.empty()) {
      checker = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (checker == nullptr) checker = std::make_unique<SignatureChecker>();
  block.CheckSignatures(*checker, begin, end);
  const std::scoped_lock lock(mutex_);
  idle_.push_back(std::move(checker));
}

}  // namespace grapevine::validation
