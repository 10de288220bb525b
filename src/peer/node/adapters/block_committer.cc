// The members of BlockCommitter that only programs of the first release call.
#include "node/blocks/block_committer.h"

#include <utility>

namespace grapevine::node {

void BlockCommitter::OnCommitted::operator()(std::uint64_t number, const base::Bytes& block) const {
  (*this)(number, block, msp::Block(block).is_config());
}

bool BlockCommitter::OfferVerified(std::uint64_t number, base::Bytes block, std::uint64_t epoch) {
  return KeepVerified(number, std::move(block), epoch);
}

}  // namespace grapevine::node
