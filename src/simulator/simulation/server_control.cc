#include "simulation/server_control.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "simulation/connection.h"
#include "simulation/transport.h"

namespace grapevine::simulation {

namespace {
// The real server waits at most this long for a client to react to GOAWAY.
constexpr base::Duration kClientReactionTime = std::chrono::seconds(1);
}  // namespace

SimulatedServerControl::~SimulatedServerControl() {
  host_.accepting().on_call_ = nullptr;
  if (retired_at_) host_.SetListening(true);  // The next process listens again.
}

void SimulatedServerControl::ExpectMethods(std::function<bool()> may_come) {
  host_.accepting().expects_methods_ = std::move(may_come);
}

void SimulatedServerControl::RedirectClients() {
  for (const auto& connection : network_.AcceptedBy(host_)) connection->GoAway();
}

void SimulatedServerControl::Retire() {
  retired_at_ = host_.executor().Now();
  host_.SetListening(false);
  RedirectClients();
}

bool SimulatedServerControl::takes_calls() const {
  return retired_at_ && host_.executor().Now() - *retired_at_ < kClientReactionTime &&
         std::ranges::any_of(network_.AcceptedBy(host_), &SimulatedConnection::is_retiring);
}

bool SimulatedServerControl::HasStream(const MethodFilter& filter) const {
  for (const auto& connection : network_.AcceptedBy(host_)) {
    for (const auto& [id, method] : connection->served()) {
      if (filter(method)) return true;
    }
  }
  return false;
}

void SimulatedServerControl::WatchCalls(MethodFilter filter) {
  host_.accepting().on_call_ = [this, filter = std::move(filter)](const std::string& method) {
    if (filter(method)) last_watched_call_ = host_.executor().Now();
  };
}

base::SteadyTime SimulatedServerControl::last_watched_call() const { return last_watched_call_; }

void SimulatedServerControl::FinishStreams(const MethodFilter& filter, const base::Status& status) {
  for (const auto& connection : network_.AcceptedBy(host_)) {
    // Responding changes the list, so the loop needs a copy.
    for (const auto& [id, method] : std::map(connection->served())) {
      if (filter(method)) connection->Respond(id, {status, {}});
    }
  }
}

// The connections close when the process ends.
void SimulatedServerControl::Shutdown(base::Duration drain, base::Task done) {
  Retire();
  ExpectMethods([] { return true; });
  shutdown_ = host_.executor().After(std::min(drain, kClientReactionTime), std::move(done));
}

std::size_t SimulatedServerControl::connections() const { return network_.AcceptedBy(host_).size(); }

}  // namespace grapevine::simulation
