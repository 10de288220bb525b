// Arbitrary bytes as the message and the details of a status, which another peer may have written: the shortened status
// fits its limit. The first two bytes choose the limit and the length of the message.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "rpc/status_size.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;  // NOLINT
  if (size < 2) return 0;
  const std::string rest(reinterpret_cast<const char*>(data) + 2, size - 2);
  const base::Status status{
      .code = base::StatusCode::kAborted, .message = rest.substr(0, data[1] * 4UL), .details = rest};
  const std::size_t limit = rpc::HeaderBytesOf({}) + data[0] * 8UL;
  if (rpc::HeaderBytesOf(rpc::Shorten(status, limit)) > limit) std::abort();
  return 0;
}
