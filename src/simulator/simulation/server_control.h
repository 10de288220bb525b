// Lets a simulated process send its clients elsewhere and stop its server, as rpc::GrpcServer does.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>

#include "base/server_control.h"
#include "simulation/host.h"
#include "simulation/network.h"

namespace grapevine::simulation {

// It belongs to the host's current process, and must be destroyed before the host restarts.
class SimulatedServerControl final : public base::ServerControl {
 public:
  SimulatedServerControl(Network& network, Host& host) : network_(network), host_(host) {}
  ~SimulatedServerControl() override;
  SimulatedServerControl(const SimulatedServerControl&) = delete;
  SimulatedServerControl& operator=(const SimulatedServerControl&) = delete;

  void ExpectMethods(std::function<bool()> may_come) override;
  void RedirectClients() override;
  void Retire() override;
  bool takes_calls() const override;
  bool HasStream(const MethodFilter& filter) const override;
  void WatchCalls(MethodFilter filter) override;
  base::SteadyTime last_watched_call() const override;
  void FinishStreams(const MethodFilter& filter, const base::Status& status) override;
  void Shutdown(base::Duration drain, base::Task done) override;
  std::size_t connections() const override;

 private:
  Network& network_;
  Host& host_;
  std::optional<base::SteadyTime> retired_at_;
  base::SteadyTime last_watched_call_ = base::SteadyTime::min();
  base::Handle shutdown_;
};

}  // namespace grapevine::simulation
