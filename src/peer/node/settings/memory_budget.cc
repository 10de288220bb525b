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

std::size_t LargestCall(const config::Configuration& configuration) {
  if (configuration.memory_megabytes > 0) return TotalBudget(configuration) / 2;
  return configuration.container_memory_bytes > 0 ? configuration.container_memory_bytes / 2 : SIZE_MAX;
}

}  // namespace

MemoryBudget::MemoryBudget(const config::Configuration& configuration)
    : total_(TotalBudget(configuration)),
      largest_call_(LargestCall(configuration)),
      storage_megabytes_(configuration.storage_megabytes) {
  if (storage_megabytes_ == config::Configuration().storage_megabytes) {
    storage_megabytes_ = std::clamp<std::uint64_t>(total_ / 8 >> 20, 1, storage_megabytes_);
  }
}

void MemoryBudget::Fit(delivery::DeliverServiceConfig& config) const {
  config.max_total_unsent_bytes = 2 * Fit(config.max_total_unsent_bytes / 2);
  config.max_client_unsent_bytes = std::min(config.max_client_unsent_bytes, config.max_total_unsent_bytes / 4);
}

void MemoryBudget::Fit(NodeConfig& config) const {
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
