#include "app/command_context.h"

#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "runtime/configuration_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

void CommandContext::Fail(const base::Error& error) {
  fmt::print(err, "Error: {}\n", error.message);
  status = 1;
}

void CommandContext::OnRun(CLI::App& command, std::function<Result<void>()> run) {
  command.callback([this, run = std::move(run)] {
    if (const auto done = run(); !done) Fail(done.error());
  });
}

void AddTargetOptions(CLI::App& command, NodeTarget& target) {
  command.add_option("--socket", target.socket, "Admin socket of the peer")->type_name("PATH");
  command
      .add_option("--config", target.config,
                  "core.yaml of the peer (default: in $FABRIC_CFG_PATH, the working directory, /etc/hyperledger/fabric "
                  "or /etc/grapevine)")
      ->type_name("FILE");
  command.add_flag("--json", target.json, "Print JSON");
  command.add_option("--wait", target.wait, "How long to wait for a peer that is starting (default: 2, for join 10)")
      ->type_name("SECONDS");
}

Result<std::string> FindSocket(const NodeTarget& target) {
  if (!target.socket.empty()) return target.socket;
  const auto environment = runtime::ReadProcessEnvironment();
  const auto loaded = runtime::LoadConfiguration(target.config, environment);
  if (loaded && !loaded->reading.configuration.admin_socket.empty()) return loaded->reading.configuration.admin_socket;
  const std::string folder = runtime::ReadVariable(environment, "CORE_PEER_FILESYSTEMPATH");
  if (target.config.empty() && !folder.empty()) return folder + "/grapevine/admin.sock";
  return Fail(ErrorCode::kNotFound,
              "where is the peer? Name its core.yaml with --config or its socket with --socket, or set FABRIC_CFG_PATH "
              "or CORE_PEER_FILESYSTEMPATH ({})",
              loaded ? "peer.fileSystemPath is not set" : loaded.error().message);
}

Result<std::unique_ptr<AdminClient>> ConnectTo(const NodeTarget& target) {
  const auto socket = FindSocket(target);
  if (!socket) return std::unexpected(socket.error());
  constexpr unsigned kWaitSeconds = 2;
  return AdminClient::Connect(*socket, std::chrono::seconds(target.wait.value_or(kWaitSeconds)));
}

Result<nlohmann::json> CallNode(AdminClient& client, const char* method, std::string request, base::Duration timeout) {
  const auto response = client.Call(method, base::Bytes(std::move(request)), timeout);
  if (!response) return std::unexpected(response.error());
  const base::ByteView text = *response;
  auto parsed = nlohmann::json::parse(text.begin(), text.end(), nullptr, false);
  if (!parsed.is_object()) return Fail(ErrorCode::kInternal, "the peer's answer is not JSON");
  return parsed;
}

Result<nlohmann::json> CallNode(const NodeTarget& target, const char* method, std::string request,
                                base::Duration timeout) {
  const auto client = ConnectTo(target);
  if (!client) return std::unexpected(client.error());
  return CallNode(**client, method, std::move(request), timeout);
}

Result<void> PrintAnswer(const NodeTarget& target, const Result<nlohmann::json>& answer, std::ostream& out,
                         const std::function<void(const nlohmann::json&)>& print,
                         std::string (*to_json)(const nlohmann::json&)) {
  if (!answer) return std::unexpected(answer.error());
  target.json ? fmt::print(out, "{}\n", to_json(*answer)) : print(*answer);
  return {};
}

}  // namespace grapevine::app
