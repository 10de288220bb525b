// Requests of chaincodes and their values, as a development network shows them: any bytes give printable text.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "client/printable.h"
#include "dev/calls/differences.h"
#include "dev/calls/effects.h"
#include "dev/calls/likely_cause.h"
#include "dev/calls/shown_text.h"
#include "dev/check/mistakes.h"
#include "dev/check/private_leaks.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace tools = grapevine::tools;
  if (size == 0) return 0;
  const std::string bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string first = bytes.substr(0, bytes.size() / 2);
  const std::string second = bytes.substr(bytes.size() / 2);
  const auto check = [](const std::string& text) {
    if (tools::Printable(text) != text) std::abort();
  };
  const auto execute = [data](const std::string& payload, const std::string& answer) {
    grapevine::chaincode::Message request;
    request.set_type(static_cast<grapevine::chaincode::Message::Type>(data[0] % request.Type_ARRAYSIZE));
    request.set_payload(payload);
    return grapevine::endorsement::Execution{.exchanges = {{.chaincode = "a", .request = request, .answer = answer}}};
  };
  const auto one = execute(first, second);
  check(tools::DescribeRequest(one.exchanges.front().request));
  for (const tools::LedgerAccess& read : tools::EffectsOf(one).reads)
    check(tools::DescribeResult(read, false, data[0]));
  for (const tools::Difference& difference : tools::Compare(one, execute(second, first), {}).list) {
    check(difference.what + difference.first + difference.second);
  }
  check(tools::ShownDifference(first, second).first);
  static_cast<void>(tools::GuessCause(first, second, {}));
  tools::Effects effects = tools::EffectsOf(one);
  effects.writes = {{.chaincode = "a", .collection = "c", .value = first},
                    {.chaincode = "a", .key = second, .value = bytes}};
  for (tools::LedgerAccess& read : effects.reads) read.request = 1;
  for (const auto& finding : {tools::check::FindReadAfterWrite(effects), tools::check::FindPrivateLeak({}, {}, effects),
                              tools::check::FindIgnoredLimit(one), tools::check::FindEventOfCalledChaincode(one)}) {
    if (finding) check(finding->text);
  }
  return 0;
}
