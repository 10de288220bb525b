#include "rpc/call_metrics.h"

#include <gtest/gtest.h>

namespace grapevine::rpc {
namespace {

using namespace std::chrono_literals;  // NOLINT

TEST(MethodMetricsTest, StreamsOfBlocksThatTheirClientLeavesHaveTheCodeOfFabricsPeers) {
  base::Metrics metrics;
  MethodMetrics(metrics, "/protos.Deliver/DeliverFiltered", MethodKind::kStream)
      .Completed(base::StatusCode::kCancelled, 1s);
  MethodMetrics(metrics, "/gossip.Gossip/GossipStream", MethodKind::kStream)
      .Completed(base::StatusCode::kCancelled, 1s);
  const auto completed = [&](const char* service, const char* method, const char* code) {
    return metrics.CounterValue("grpc_server_stream_requests_completed",
                                {{"service", service}, {"method", method}, {"code", code}});
  };
  EXPECT_EQ(completed("protos_Deliver", "DeliverFiltered", "Unknown"), 1U);
  EXPECT_EQ(completed("gossip_Gossip", "GossipStream", "Canceled"), 1U);
}

}  // namespace
}  // namespace grapevine::rpc
