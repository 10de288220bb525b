#include "delivery/full_orderer.h"

#include <fmt/format.h>

#include <chrono>

#include "base/backoff.h"
#include "base/error_texts.h"
#include "common/common.pb.h"

namespace grapevine::delivery {

namespace {

constexpr base::Duration kFirstPauseAtFullOrderer = std::chrono::milliseconds(20);
constexpr base::Duration kLongestPauseAtFullOrderer = std::chrono::milliseconds(500);

base::Error FullOrdererError(std::string_view limit, std::string_view said) {
  return {base::ErrorCode::kExhausted, fmt::format("it is full ({}): {}", limit, said)};
}

}  // namespace

// A message that is too large gets RESOURCE_EXHAUSTED too, and only the text differs.
std::optional<base::Error> FindCapacityRefusal(const base::Status& end) {
  if (end.code != base::StatusCode::kResourceExhausted || !end.message.starts_with(texts::kTooMany)) return {};
  return FullOrdererError("General.Limits.Concurrency.BroadcastPreAuth or BroadcastService in orderer.yaml",
                          end.message);
}

std::optional<base::Error> FindCapacityRefusal(std::int32_t status, std::string_view info) {
  if (status != common::SERVICE_UNAVAILABLE) return {};
  if (info.starts_with(texts::kRequestPoolIsFull)) return FullOrdererError("the channel's RequestPoolSize", info);
  if (info.starts_with(texts::kTooMany)) return FullOrdererError("a relay's memory for envelopes", info);
  return {};
}

base::Duration PauseAtFullOrderer(std::uint64_t repeats) {
  return base::DoublingPause(repeats, kFirstPauseAtFullOrderer, kLongestPauseAtFullOrderer);
}

}  // namespace grapevine::delivery
