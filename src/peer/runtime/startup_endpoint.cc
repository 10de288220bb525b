#include "runtime/startup_endpoint.h"

#include <utility>
#include <vector>

namespace grapevine::runtime {

base::Result<std::unique_ptr<StartupEndpoint>> StartupEndpoint::Listen(const config::OperationsConfig& config,
                                                                       const TlsMaterial& tls, LogOutput& log,
                                                                       ProgramVersion program) {
  std::unique_ptr<StartupEndpoint> endpoint(new StartupEndpoint());
  const auto find_troubles = [] {
    return std::vector<FailedCheck>{
        {.component = "gossip", .reason = "the peer is starting; the log has its progress"}};
  };
  GRAPEVINE_ASSIGN(auto&& server, OperationsServer::Listen(endpoint->loop_, OperationsOptionsOf(config, tls),
                                                           {.metrics = endpoint->metrics_,
                                                            .show_metrics = config.metrics_provider == "prometheus",
                                                            .log = log,
                                                            .check_health = [] { return std::vector<FailedCheck>(); },
                                                            .version = std::move(program.version),
                                                            .commit = std::move(program.commit),
                                                            .find_troubles = find_troubles,
                                                            .fabric_release = std::move(program.fabric_release),
                                                            .check_readiness = find_troubles}));
  endpoint->server_ = std::move(server);
  endpoint->thread_ = std::jthread([&loop = endpoint->loop_] { loop.Run(); });
  return endpoint;
}

}  // namespace grapevine::runtime
