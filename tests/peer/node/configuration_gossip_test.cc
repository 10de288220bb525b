// Each key of gossip reaches the library that it configures; what has no key keeps the library's default.
#include <gtest/gtest.h>

#include <vector>

#include "channel/gossip_service.h"
#include "config/check.h"
#include "node/channel.h"
#include "node/settings/config_channel.h"
#include "node/settings/config_gossip.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

TEST(ConfigGossipTest, EveryKeyReachesItsLibrary) {
  config::Configuration configuration;
  configuration.gossip = {.bootstrap = {"b:1", "c:1"},
                          .endpoint = "d:1",
                          .external_endpoint = "e:1",
                          .dial_timeout = 1s,
                          .conn_timeout = 2s,
                          .receive_buffer_messages = 3,
                          .send_buffer_messages = 4,
                          .publish_cert_period = 5s,
                          .propagate_iterations = 6,
                          .propagate_peers = 7,
                          .max_burst_messages = 8,
                          .max_burst_latency = 9s,
                          .max_blocks_stored = 10,
                          .pull_interval = 11s,
                          .pull_peers = 12,
                          .digest_wait = 13s,
                          .request_wait = 14s,
                          .response_wait = 15s,
                          .publish_state_info_interval = 16s,
                          .request_state_info_interval = 17s,
                          .membership_tracker_interval = 18s,
                          .alive_interval = 19s,
                          .alive_expiration = 20s,
                          .reconnect_interval = 21s,
                          .expiration_factor = 22};
  configuration.election.leader_alive_threshold = 23s;
  const channel::GossipConfig config = ToGossipConfig(configuration);

  EXPECT_EQ(config.comm.dial_timeout, 1s);
  EXPECT_EQ(config.comm.conn_timeout, 2s);
  EXPECT_EQ(config.comm.receive_buffer, 3u);
  EXPECT_EQ(config.comm.send_buffer, 4u);
  EXPECT_EQ(config.comm.alive_expiration_timeout, 20s);

  EXPECT_EQ(config.membership.endpoint, "d:1");
  EXPECT_EQ(config.membership.external_endpoint, "e:1");
  EXPECT_EQ(config.membership.bootstrap, (std::vector<base::Endpoint>{"b:1", "c:1"}));
  EXPECT_EQ(config.membership.publish_cert_period, 5s);
  EXPECT_EQ(config.membership.sync_interval, 11s);
  EXPECT_EQ(config.membership.sync_peers, 12u);
  EXPECT_EQ(config.membership.alive_interval, 19s);
  EXPECT_EQ(config.membership.alive_expiration, 20s);
  EXPECT_EQ(config.membership.reconnect_interval, 21s);
  EXPECT_EQ(config.membership.expiration_factor, 22u);

  EXPECT_EQ(config.emitter.propagate_iterations, 6u);
  EXPECT_EQ(config.emitter.max_burst_size, 8u);
  EXPECT_EQ(config.emitter.max_burst_latency, 9s);
  EXPECT_EQ(config.router.fan_out, 7u);

  for (const spreading::PullConfig& pull : {config.identity_exchange.pull, config.channel.pull}) {
    EXPECT_EQ(pull.pull_interval, 11s);
    EXPECT_EQ(pull.peers, 12u);
    EXPECT_EQ(pull.digest_wait, 13s);
    EXPECT_EQ(pull.request_wait, 14s);
    EXPECT_EQ(pull.response_wait, 15s);
  }
  EXPECT_EQ(config.channel.block_window, 10u);
  EXPECT_EQ(config.channel.state_info_peers, 12u);
  EXPECT_EQ(config.channel.publish_state_info_interval, 16s);
  EXPECT_EQ(config.channel.request_state_info_interval, 17s);
  EXPECT_EQ(config.channel.tracker_interval, 18s);
  EXPECT_EQ(config.channel.leader_alive_threshold, 23s);
}

// What a file cannot say, code can: a node without push.
TEST(ConfigGossipTest, ZeroIterationsSwitchPushOff) {
  config::Configuration configuration;
  configuration.gossip.endpoint = "peer0:7051";
  configuration.gossip.propagate_iterations = 0;
  EXPECT_FALSE(config::HasError(config::Check(configuration)));
  EXPECT_EQ(ToGossipConfig(configuration).emitter.propagate_iterations, 0u);
}

TEST(ConfigGossipTest, AnswersFollowTheLowerMessageLimit) {
  const struct {
    std::uint64_t receive, send, answer;
  } rows[] = {{100 << 20, 100 << 20, 64 << 20},
              {500 << 20, 500 << 20, 64 << 20},
              {4'000'000, 100 << 20, 2'560'000},
              {100 << 20, 1'000'000, 640'000}};
  for (const auto& row : rows) {
    config::Configuration configuration;
    configuration.max_receive_bytes = row.receive;
    configuration.max_send_bytes = row.send;
    const channel::GossipConfig gossip = ToGossipConfig(configuration);
    EXPECT_EQ(gossip.comm.max_receive_bytes, row.receive);
    EXPECT_EQ(gossip.comm.max_send_bytes, row.send);
    EXPECT_EQ(gossip.channel.max_update_bytes, row.answer);
    EXPECT_LE(gossip.identity_exchange.max_update_bytes, row.answer);
    EXPECT_EQ(ToChannelSettings(configuration).state_limits.max_answer_bytes, row.answer);
    EXPECT_EQ(ToChannelSettings(configuration).private_data_limits.max_answer_bytes, row.answer);
  }
}

}  // namespace
}  // namespace grapevine::node
