#include "cli/command_context.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "admin/admin_protocol.h"
#include "cli/peer_choice.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

void CommandContext::Fail(const base::Error& error) {
  fmt::print(err, "Error: {}\n", PrintableLines(error.message));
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
                  "or /etc/grapevine; or the development network that runs)")
      ->type_name("FILE");
  command.add_option("--folder", target.folder, "Folder of a development network")
      ->type_name("FOLDER")
      ->excludes("--socket", "--config");
  command.add_option("--org", target.organization, "Organisation of that network whose peer is asked")
      ->type_name("NAME")
      ->excludes("--socket", "--config");
  command.add_flag("--json", target.json, "Print JSON");
  command.add_option("--wait", target.wait, "How long to wait for a peer that is starting (default: 2, for join 10)")
      ->type_name("SECONDS");
}

void AddChannelOption(CLI::App& command, NodeTarget& target) {
  command
      .add_option(kChannelOption, target.channel,
                  "Name of the channel (default: the peer's only one, or that of the development network)")
      ->type_name("CHANNEL");
}

Result<NodeTarget> ChooseChannel(NodeTarget target) {
  GRAPEVINE_ASSIGN(const auto& peer, ChoosePeer(target));
  target.socket = peer.socket;
  if (target.channel.empty()) target.channel = peer.channel;
  if (!target.channel.empty()) return target;
  GRAPEVINE_ASSIGN(const auto& joined, CallNode(target, kAdminChannels, "{}"));
  const auto channels = joined.value("channels", std::vector<std::string>());
  if (channels.empty()) return Fail(ErrorCode::kNotFound, "the peer is in no channel");
  if (channels.size() > 1) {
    return Fail(ErrorCode::kInvalid, "name the channel with -c: the peer is in {}", fmt::join(channels, ", "));
  }
  target.channel = channels.front();
  return target;
}

Result<std::unique_ptr<AdminClient>> ConnectTo(const NodeTarget& target) {
  GRAPEVINE_ASSIGN(const auto& peer, ChoosePeer(target));
  constexpr unsigned kWaitSeconds = 2;
  return AdminClient::Connect(peer.socket, std::chrono::seconds(target.wait.value_or(kWaitSeconds)));
}

Result<nlohmann::json> CallNode(AdminClient& client, const char* method, std::string request, base::Duration timeout) {
  GRAPEVINE_ASSIGN(const base::ByteView text, client.Call(method, base::Bytes(std::move(request)), timeout));
  auto parsed = nlohmann::json::parse(text.begin(), text.end(), nullptr, false);
  if (!parsed.is_object()) return Fail(ErrorCode::kInternal, "the peer's answer is not JSON");
  return parsed;
}

Result<nlohmann::json> CallNode(const NodeTarget& target, const char* method, std::string request,
                                base::Duration timeout) {
  GRAPEVINE_ASSIGN(const auto& client, ConnectTo(target));
  return CallNode(*client, method, std::move(request), timeout);
}

Result<void> PrintAnswer(const NodeTarget& target, const Result<nlohmann::json>& answer, std::ostream& out,
                         const std::function<void(const nlohmann::json&)>& print,
                         std::string (*to_json)(const nlohmann::json&)) {
  if (!answer) return std::unexpected(answer.error());
  target.json ? fmt::print(out, "{}\n", to_json(*answer)) : print(*answer);
  return {};
}

}  // namespace grapevine::tools
