// Lines for statsd servers.
#include "operations/statsd_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace grapevine::runtime {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;  // NOLINT

TEST(StatsdTextTest, NamesAreThoseOfFabricsPeers) {
  // By docs/source/metrics_reference.rst of 3.1.5.
  EXPECT_EQ(StatsdName("chaincode_shim_requests_received", {{"type", "a"}, {"channel", "b"}, {"chaincode", "c"}}),
            "chaincode.shim_requests_received.a.b.c");
  EXPECT_EQ(StatsdName("deliver_streams_opened", {}), "deliver.streams_opened");
  EXPECT_EQ(StatsdName("endorser_proposals_received", {}), "endorser.proposals_received");
  EXPECT_EQ(StatsdName("fabric_version", {{"version", "3"}}), "fabric_version.3");
  EXPECT_EQ(StatsdName("gossip_comm_overflow_count", {}), "gossip.comm.overflow_count");
  EXPECT_EQ(StatsdName("gossip_leader_election_leader", {{"channel", "a"}}), "gossip.leader_election.leader.a");
  EXPECT_EQ(StatsdName("gossip_membership_total_peers_known", {{"channel", "a"}}),
            "gossip.membership.total_peers_known.a");
  EXPECT_EQ(StatsdName("gossip_payload_buffer_size", {{"channel", "a"}}), "gossip.payload_buffer.size.a");
  EXPECT_EQ(StatsdName("gossip_privdata_fetch_duration", {{"channel", "a"}}), "gossip.privdata.fetch_duration.a");
  EXPECT_EQ(StatsdName("gossip_state_height", {{"channel", "a"}}), "gossip.state.height.a");
  EXPECT_EQ(StatsdName("grpc_comm_conn_opened", {}), "grpc.comm.conn_opened");
  EXPECT_EQ(StatsdName("grpc_server_unary_requests_received", {{"service", "a"}, {"method", "b"}}),
            "grpc.server.unary_requests_received.a.b");
  EXPECT_EQ(StatsdName("ledger_blockchain_height", {{"channel", "a"}}), "ledger.blockchain_height.a");
  EXPECT_EQ(StatsdName("logging_entries_checked", {{"level", "info"}}), "logging.entries_checked.info");
}

TEST(StatsdTextTest, WhatHasAMeaningThereIsReplacedInValues) {
  EXPECT_EQ(StatsdName("chaincode_launch_failures", {{"chaincode", "basic 1.0:ab|c\nd"}}),
            "chaincode.launch_failures.basic_1_0_ab_c_d");
}

TEST(StatsdTextTest, CountersSayWhatTheyHaveGrownAndGaugesWhatIs) {
  base::Metrics metrics;
  StatsdText text("org1_peer0");
  metrics.GetCounter("grpc_comm_conn_opened", "").Add(3);
  metrics.GetGauge("ledger_blockchain_height", "", {{"channel", "a"}}).Set(7);
  const std::vector<ProcessMetric> process = {{"process_cpu_seconds_total", "counter", "", 1.5},
                                              {"go_threads", "gauge", "", 4}};
  EXPECT_EQ(text.Write(metrics, process),
            "org1_peer0.grpc.comm.conn_opened:3.000000|c\n"
            "org1_peer0.process.cpu_seconds_total:1.500000|c\n"
            "org1_peer0.go.mem.gc_completed_count:0.000000|g\n"
            "org1_peer0.go.threads_created:4.000000|g\n"
            "org1_peer0.ledger.blockchain_height.a:7.000000|g\n");
  metrics.GetCounter("grpc_comm_conn_opened", "").Add(2);
  EXPECT_EQ(text.Write(metrics, {}),
            "org1_peer0.grpc.comm.conn_opened:2.000000|c\n"
            "org1_peer0.go.mem.gc_completed_count:0.000000|g\n"
            "org1_peer0.ledger.blockchain_height.a:7.000000|g\n");
}

TEST(StatsdTextTest, TimesComeOneByOne) {
  base::Metrics metrics;
  metrics.GetTimeHistogram("gossip_state_commit_duration", "", {{"channel", "early"}});
  metrics.KeepSamples();
  StatsdText text("");
  metrics.GetTimeHistogram("gossip_state_commit_duration", "", {{"channel", "early"}}).Observe(1500ms);
  metrics.GetTimeHistogram("gossip_state_commit_duration", "", {{"channel", "late"}}).Observe(2ms);
  metrics.GetTimeHistogram("gossip_state_commit_duration", "", {{"channel", "late"}}).Observe(4us);
  EXPECT_THAT(text.Write(metrics, {}), HasSubstr("gossip.state.commit_duration.early:1.500000|ms\n"
                                                 "gossip.state.commit_duration.late:0.002000|ms\n"
                                                 "gossip.state.commit_duration.late:0.000004|ms\n"));
  EXPECT_THAT(text.Write(metrics, {}), Not(HasSubstr("commit_duration")));
}

TEST(StatsdTextTest, OfManyTimesSomeComeWithTheirShare) {
  base::Metrics metrics;
  metrics.KeepSamples();
  StatsdText text("");
  auto& times = metrics.GetTimeHistogram("ledger_statedb_commit_time", "");
  for (int i = 0; i < 800; ++i) times.Observe(std::chrono::milliseconds(i));
  const std::string lines = text.Write(metrics, {});
  EXPECT_THAT(lines, HasSubstr("ledger.statedb_commit_time:0.000000|ms|@0.062500\n"
                               "ledger.statedb_commit_time:0.016000|ms|@0.062500\n"));
  EXPECT_THAT(lines, HasSubstr("ledger.statedb_commit_time:0.784000|ms|@0.062500\n"));
  EXPECT_EQ(std::ranges::count(lines, '@'), 50);
  times.Observe(1ms);
  EXPECT_THAT(text.Write(metrics, {}), HasSubstr("ledger.statedb_commit_time:0.001000|ms\n"));
}

}  // namespace
}  // namespace grapevine::runtime
