#include "node/settings/memory_budget.h"

namespace grapevine::node {

namespace {

std::size_t TotalBudget(const config::Configuration& configuration) {
  constexpr std::uint64_t kMaxMegabytes = SIZE_MAX >> 24;
  if (configuration.memory_megabytes > 0) return std::min(configuration.memory_megabytes, kMaxMegabytes) << 20;
  // gRPC has no larger message than 4 GiB.
  const std::uint64_t largest_message = std::min<std::uint64_t>(configuration.max_receive_bytes, UINT32_MAX);
  const std::uint64_t wanted = std::max<std::uint64_t>(MemoryBudget::kUsualBytes, 8 * largest_message);
  return configuration.container_memory_bytes > 0 ? std::min(wanted, configuration.container_memory_bytes) : wanted;
}

std::size_t MemoryLimit(const config::Configuration& configuration) {
  if (configuration.memory_megabytes > 0) return TotalBudget(configuration);
  return configuration.container_memory_bytes > 0 ? configuration.container_memory_bytes : SIZE_MAX;
}

// The databases, the cache of values, the validated identities and the windows of blocks each have this by default.
constexpr std::size_t kUsualPartBytes = std::size_t{64} << 20;

}  // namespace

MemoryBudget::MemoryBudget(const config::Configuration& configuration)
    : total_(TotalBudget(configuration)),
      limit_(MemoryLimit(configuration)),
      has_value_cache_(configuration.validation.state_database == "CouchDB"),
      storage_megabytes_(configuration.storage_megabytes) {
  if (storage_megabytes_ == config::Configuration().storage_megabytes) {
    storage_megabytes_ = std::clamp<std::uint64_t>(total_ / 8 >> 20, 1, storage_megabytes_);
  }
}

// The terms are the rows of docs/operate/sizing.md#memory.
std::size_t MemoryBudget::LeftForListeners() const {
  if (limit_ == SIZE_MAX) return limit_;
  const std::size_t small_calls = calls() / 8;
  const std::size_t answers_to_chaincode = calls() / 8;
  const std::size_t databases = std::min(total_ / 8, kUsualPartBytes);
  const std::size_t receive_windows = databases / 8 * 3;
  const std::size_t values = has_value_cache_ ? Fit(kUsualPartBytes) : 0;
  return limit_ - (largest_call() + small_calls + requests() + answers_to_chaincode + databases + receive_windows +
                   values + 2 * FitSmallCache(kUsualPartBytes));
}

void MemoryBudget::Fit(delivery::DeliverServiceConfig& config) const {
  config.max_total_unsent_bytes = std::min(config.max_total_unsent_bytes, LeftForListeners());
  config.max_client_unsent_bytes = std::min(config.max_client_unsent_bytes, config.max_total_unsent_bytes / 4);
  if (reads() > 0) config.max_private_encodings = std::min(config.max_private_encodings, reads());
}

void MemoryBudget::Fit(NodeConfig& config) const {
  config.gossip.channel.max_window_bytes = FitSmallCache(config.gossip.channel.max_window_bytes);
  ChannelSettings& channel = config.channel;
  for (std::size_t* bound :
       {&config.gossip.comm.send_buffer_bytes, &config.gossip.channel.max_update_bytes,
        &channel.appender.max_pending_bytes, &channel.state_limits.max_pending_bytes,
        &channel.state_limits.max_answer_bytes, &channel.state_limits.max_unsent_bytes,
        &channel.private_data_limits.max_answer_bytes, &channel.private_data_limits.max_unsent_bytes,
        &channel.private_data_limits.max_unchecked_bytes, &channel.private_data_limits.max_carried_bytes}) {
    *bound = Fit(*bound);
  }
}

}  // namespace grapevine::node
