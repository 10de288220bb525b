#include "node/settings/config_channel.h"

#include <algorithm>
#include <limits>

#include "node/channel.h"

namespace grapevine::node {

state::StateDatabase StateDatabaseOf(const config::Configuration& configuration) {
  using enum state::StateDatabase;
  return configuration.validation.state_database == "CouchDB" ? kCouchDb : kLevelDb;
}

ChannelSettings ToChannelSettings(const config::Configuration& configuration) {
  ChannelSettings config;
  config.blocks = configuration.blocks;
  config.election = configuration.election;
  config.state = configuration.state;
  config.deliver = configuration.deliver;
  config.private_data = configuration.private_data;
  config.state_limits.max_answer_bytes = config.private_data_limits.max_answer_bytes =
      config::GossipAnswerBytes(configuration);
  config.agreement.database = config.committer.database = StateDatabaseOf(configuration);
  // Fabric's producers wait while more than twice the buffer is held; here they wait for numbers beyond the window.
  config.appender.window = std::max(config.appender.window, 2 * configuration.state.buffer_blocks);
  return config;
}

chaincode::ChaincodeSettings ToChaincodeSettings(const config::Configuration& configuration) {
  // Intervals of more than 68 years would overflow the clock.
  const std::chrono::seconds keepalive(std::min<std::uint64_t>(configuration.chaincode_keepalive_seconds, INT32_MAX));
  return {.keys = configuration.chaincode, .stream = {.keepalive = keepalive}};
}

endorsement::EndorserConfig ToEndorserConfig(const config::Configuration& configuration) {
  const auto peers_of = [](std::uint64_t count) {
    return static_cast<std::int32_t>(std::min<std::uint64_t>(count, std::numeric_limits<std::int32_t>::max()));
  };
  return {.keys = configuration.chaincode,
          .time_window = config::ProposalTimeWindow(configuration),
          .database = StateDatabaseOf(configuration),
          .implicit_collections = {.required_peers = peers_of(configuration.private_data.implicit_required_peers),
                                   .max_peers = peers_of(configuration.private_data.implicit_max_peers)},
          .refuses_expired = configuration.has_expiration_check,
          .system_chaincodes = configuration.system_chaincodes,
          .answers_history = configuration.history_enabled};
}

}  // namespace grapevine::node
