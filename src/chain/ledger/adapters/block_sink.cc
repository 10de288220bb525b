// Lets a BlockSink take blocks either parsed or as bytes, as the first release passed them.
#include "ledger/block_sink.h"

#include <utility>

namespace grapevine::ledger {

// g++ reports a hidden overload where it is defined.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"
// NOLINTBEGIN(performance-unnecessary-value-param): implementations keep these arguments.
base::Handle BlockSink::Offer(std::uint64_t number, msp::Block block, BlockOrigin origin, Verdict done) {
  return Offer(number, block.bytes(), origin, std::move(done));
}

base::Handle BlockSink::Offer(std::uint64_t number, base::Bytes block, BlockOrigin origin, Verdict done) {
  return Offer(number, msp::Block(std::move(block)), origin, std::move(done));
}
// NOLINTEND(performance-unnecessary-value-param)
#pragma GCC diagnostic pop

}  // namespace grapevine::ledger
