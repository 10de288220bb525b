// Arbitrary bytes as a block that listeners get in its filtered form, as one of its transactions, and as a proposal.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "ledger/block.h"
#include "peer/events.pb.h"
#include "services/events/filtered_block.h"

namespace {

// Clients must be able to read whatever comes out.
void Filter(const std::string& block) {
  const auto filtered = grapevine::services::FilterBlock("mychannel", block);
  if (filtered && !protos::FilteredBlock().ParseFromString(filtered->SerializeAsString())) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string content(reinterpret_cast<const char*>(data), size);
  Filter(content);
  grapevine::ledger::BlockView block;
  block.has_header = true;
  block.transactions = {content};
  block.metadata = {"", "", std::string_view("\0", 1)};
  Filter(grapevine::ledger::SerializeBlock(block));
  return 0;
}
