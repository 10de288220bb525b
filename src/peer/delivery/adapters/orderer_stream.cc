// Lets an OrdererStreamUser take blocks either parsed or as bytes, as the first release passed them.
#include "delivery/orderer_stream.h"

#include <utility>

namespace grapevine::delivery {

// g++ reports a hidden overload where it is defined.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"
// NOLINTBEGIN(performance-unnecessary-value-param): implementations keep these arguments.
void OrdererStreamUser::OnBlock(std::uint64_t number, msp::Block block) { OnBlock(number, block.bytes()); }

void OrdererStreamUser::OnBlock(std::uint64_t number, base::Bytes block) {
  OnBlock(number, msp::Block(std::move(block)));
}
// NOLINTEND(performance-unnecessary-value-param)
#pragma GCC diagnostic pop

}  // namespace grapevine::delivery
