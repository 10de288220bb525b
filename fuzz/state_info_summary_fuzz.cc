// Reads arbitrary bytes as a request for state infos, and as its summary. What is accepted must stay the same when it
// is written and read again.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "channel/state_info_summary.h"
#include "wire/field_writer.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using grapevine::channel::StateInfoSummary;
  constexpr std::size_t kMaxEntries = 100;
  const std::string input(reinterpret_cast<const char*>(data), size);
  for (const std::string& request : {input, grapevine::wire::FieldWriter().Element(0x4757, input).Take()}) {
    const auto summary = StateInfoSummary::ReadFrom(request, kMaxEntries);
    if (!summary) continue;
    const auto again = StateInfoSummary::ReadFrom(summary->AppendTo({}).view(), kMaxEntries);
    if (!again || again->Covers({}) != summary->Covers({})) std::abort();
  }
  return 0;
}
