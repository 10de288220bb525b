#include "node/settings/config_channel.h"

#include <algorithm>
#include <limits>

#include "node/channel.h"
#include "node/settings/service_settings.h"

namespace grapevine::node {

ChannelSettings ToChannelSettings(const config::Configuration& configuration) {
  ChannelSettings config;
  config.blocks = configuration.blocks;
  config.election = configuration.election;
  config.state = configuration.state;
  config.deliver = configuration.deliver;
  config.private_data.retention_blocks = configuration.private_data.transient_store_blocks;
  config.private_data.push_ack_timeout = configuration.private_data.push_ack_timeout;
  config.private_data.pull_time = configuration.private_data.pull_retry_threshold;
  config.private_data.reconciles = configuration.private_data.reconciliation_enabled;
  config.private_data.logs_purged_keys = configuration.private_data.logs_purged_keys;
  config.private_data.pull_margin_blocks = configuration.private_data.btl_pull_margin_blocks;
  config.private_data.skips_invalid_transactions = configuration.private_data.skip_pulling_invalid_transactions;
  config.private_data.erase_expired_within = configuration.private_data.erase_expired_within;
  config.private_data.accepts_every_loss = configuration.private_data.incomplete_queries == "answer";
  if (configuration.validation.state_database == "CouchDB") config.follower.database = state::StateDatabase::kCouchDb;
  config.agreement.database = config.follower.database;
  // Fabric's producers wait while more than twice the buffer is held; here they wait for numbers beyond the window.
  config.committer.window = std::max(config.committer.window, 2 * configuration.state.buffer_blocks);
  return config;
}

ChaincodeSupportConfig ToChaincodeSupportConfig(const config::Configuration& configuration) {
  const config::ChaincodeConfig& keys = configuration.chaincode;
  // Fabric's peers take nothing shorter.
  constexpr base::Duration kMinExecution = std::chrono::seconds(1);
  constexpr base::Duration kMinStartup = std::chrono::seconds(5);
  ChaincodeSupportConfig config;
  if (keys.execute_timeout >= kMinExecution) config.chaincodes.execute_timeout = keys.execute_timeout;
  config.chaincodes.startup_timeout = std::max(keys.startup_timeout, kMinStartup);
  const auto size_of = [](bool is_used, std::uint64_t size) {
    return is_used
               ? static_cast<std::uint32_t>(std::min<std::uint64_t>(size, std::numeric_limits<std::uint32_t>::max()))
               : 0U;
  };
  config.chaincodes.stream.max_write_batch = size_of(keys.use_write_batch, keys.max_write_batch);
  config.chaincodes.stream.max_read_batch = size_of(keys.use_read_batch, keys.max_read_batch);
  // Intervals of more than 68 years would overflow the clock.
  config.chaincodes.stream.keepalive =
      std::chrono::seconds(std::min<std::uint64_t>(configuration.chaincode_keepalive_seconds, INT32_MAX));
  config.endorsing.time_window = config::ProposalTimeWindow(configuration);
  config.endorsing.refuses_expired = configuration.has_expiration_check;
  const config::SystemChaincodeKeys& system = configuration.system_chaincodes;
  config.endorsing.system_chaincodes = {.lifecycle = system.lifecycle,
                                        .cscc = system.cscc,
                                        .lscc = system.lscc,
                                        .qscc = system.qscc,
                                        .state = system.state};
  config.endorsing.answers_history = configuration.history_enabled;
  config.endorsing.total_query_limit = keys.total_query_limit;
  config.endorsing.accepts_short_histories = keys.accepts_short_histories;
  config.endorsing.cache_bytes = std::min<std::uint64_t>(keys.cache_megabytes, 1U << 30) << 20;
  if (configuration.validation.state_database == "CouchDB") config.endorsing.database = state::StateDatabase::kCouchDb;
  const auto peers_of = [](std::uint64_t count) {
    return static_cast<std::int32_t>(std::min<std::uint64_t>(count, std::numeric_limits<std::int32_t>::max()));
  };
  config.endorsing.implicit_collections = {
      .required_peers = peers_of(configuration.private_data.implicit_required_peers),
      .max_peers = peers_of(configuration.private_data.implicit_max_peers)};
  return config;
}

}  // namespace grapevine::node
