#include "deploy/trial_start.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "client/printable.h"
#include "dev/dev_files.h"
#include "launching/posix_processes.h"
#include "rpc/socket.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

namespace {

// This is the default of chaincode.startuptimeout.
constexpr base::Duration kTrialStartLimit = std::chrono::minutes(5);

// Calls the builder's `run` as a peer does. Fabric's library loads all contracts before it dials, so the connection is
// never accepted.
base::Result<void> AwaitTrialDial(const DeployedPackage& package, const std::string& msp_id, Waiter& waiter,
                                  const SayLine& say) {
  GRAPEVINE_ASSIGN(const auto& listener, rpc::Listen("127.0.0.1:0"));
  const std::string& output = package.build->output;
  const nlohmann::json settings = {
      {"chaincode_id", package.id}, {"mspid", msp_id}, {"peer_address", rpc::LocalAddress(listener).ToString()}};
  GRAPEVINE_TRY(PutFile(output + "/chaincode.json", CompactJson(settings)));
  GRAPEVINE_TRY(PutFile(output + "/location", package.build->source + "\n" + output + "\n"));
  base::Program run{.path = "/bin/sh", .arguments = {output + "/builder/bin/run", output, output}, .variables = {}};
  for (const auto& [variable, unused] : runtime::ReadProcessEnvironment()) {
    if (!variable.starts_with("CORE_") && !variable.starts_with("CHAINCODE_")) run.variables.push_back(variable);
  }
  bool has_dialled = false;
  const auto watch = waiter.loop().Watch(listener.descriptor(), [&](base::IoReady) { has_dialled = true; });
  watch->SetInterest(true, false);
  std::optional<base::Result<void>> ended;
  runtime::PosixProcesses processes(waiter.loop());
  const base::Handle process = processes.Start(
      std::move(run), [&](std::string_view line) { say(fmt::format("[start] {}", line)); },
      [&](base::Result<void> how) { ended = std::move(how); });
  auto waited = waiter.Until([&] { return has_dialled || ended; }, kTrialStartLimit, "its connection");
  if (has_dialled || !ended) return waited;
  return *ended ? base::Fail(base::ErrorCode::kInvalid, "it has ended without dialling its peer") : *ended;
}

}  // namespace

base::Result<void> TryToStart(const DeployedPackage& package, const std::string& msp_id, Waiter& waiter,
                              const SayLine& say) {
  if (!package.build) return {};
  if (const auto started = AwaitTrialDial(package, msp_id, waiter, say); !started) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "nothing was done, because the chaincode does not start on this machine ({}). Fix what the lines "
                      "above say; if it needs something that only the peers have, add --skip-trial-start",
                      started.error().message);
  }
  say("The chaincode starts on this machine");
  return {};
}

}  // namespace grapevine::tools
