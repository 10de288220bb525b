#include "client/transaction_time.h"

#include <cstdint>

#include "base/utc_time.h"
#include "ca/times.h"

namespace grapevine::tools {

base::Result<TransactionTime> ParseTransactionTime(std::string_view text, std::chrono::sys_seconds now) {
  const auto whole = ca::ParseTimeFilter(text, now);
  if (!whole || base::FormatRfc3339(std::int64_t{whole->time_since_epoch().count()}).empty()) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "'{}' is no time of the years 1 to 9999, such as 2031-05-01T12:00:00Z, 2031-05-01, +30d or -2h",
                      text);
  }
  TransactionTime time = *whole;
  if (!text.contains('T') || !text.contains('.')) return time;
  std::chrono::microseconds place = std::chrono::seconds(1);
  for (const char digit : text.substr(text.find('.') + 1)) {
    if (digit < '0' || digit > '9') break;
    place /= 10;
    time += place * (digit - '0');
  }
  return time;
}

}  // namespace grapevine::tools
