// Any bytes as a broadcast and as an upload to the participation API: each gets a verdict, and whatever is accepted
// is an envelope that peers accept in a block.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "ordering/access.h"
#include "ordering/form.h"
#include "ordering/join_block.h"
#include "ordering/reconfiguration.h"
#include "ordering_channel.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;
  static const fuzz::OrderingChannel channel;
  static ordering::KnownSenders known;
  const base::ByteView input(reinterpret_cast<const char*>(data), size);
  (void)ordering::FormBoundary(input);
  (void)ordering::ParseForm(input, "b");
  (void)ordering::ReadJoinBlock(base::Bytes::Copy(input));
  const auto message = ordering::ParseMessage(input);
  if (!message) return 0;
  if (ordering::ParseMessage(message->envelope).value().envelope != message->envelope) std::abort();
  if (message->is_config_update()) {
    (void)ordering::Reconfigure(*channel.rules, *message, channel.now, channel.orderer, "nonce");
  } else if (ordering::CheckTransaction(*channel.rules, *message, channel.now, known)) {
    if (!grapevine::msp::CheckTransactionIsWellFormed(message->envelope)) std::abort();
  }
  return 0;
}
