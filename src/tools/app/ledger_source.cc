#include "app/ledger_source.h"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "app/subcommands.h"
#include "client/remote_ledger.h"
#include "host/admin_protocol.h"
#include "host/conflict_explainer.h"
#include "host/moved_socket.h"
#include "host/state_report.h"
#include "host/transaction_report.h"

namespace grapevine::app {

using base::Result;
using nlohmann::json;

void AddLedgerOptions(CLI::App& command, LedgerTarget& target) {
  AddClientOptions(command, target.client);
  AddProfileOptions(command, target.client);
  // Both sets of options have these three. LedgerSource passes them on to the client.
  for (const char* name : {"--config", "--folder", "--org"}) command.remove_option(command.get_option(name));
  AddTargetOptions(command, target);
  command.get_option("--socket")->excludes("--address", "--profile", "--msp", "--user");
}

LedgerSource::LedgerSource(LedgerTarget target)
    : target_(std::move(target)), local_(ChoosePeer(target_).value_or(ChosenPeer())) {
  ClientArguments& client = target_.client;
  std::tie(client.config, client.folder, client.organization, client.channel, client.chaincode) =
      std::tie(target_.config, target_.folder, target_.organization, target_.channel, target_.chaincode);
  const auto environment = runtime::ReadProcessEnvironment();
  const auto has = [&](const char* name) { return !runtime::ReadVariable(environment, name).empty(); };
  // The core.yaml of `dev env` still leads to a socket when CORE_PEER_ADDRESS has been set to another peer.
  if (has("GRAPEVINE_DEV") && local_.planned_channels.empty()) local_.socket.clear();
  std::error_code ignored;
  const bool means_socket = !(target_.socket + target_.config + target_.folder + target_.organization).empty() ||
                            target_.wait || has("CORE_PEER_FILESYSTEMPATH") ||
                            std::filesystem::exists(ResolveAdminSocket(local_.socket), ignored);
  // A local peer may be starting. Clients often have Fabric's sample core.yaml, but not its data folder.
  const auto starts_here = [&] {
    constexpr char kSampleFolder[] = "/var/hyperledger/production/";
    if (local_.socket.starts_with(kSampleFolder) && !std::filesystem::exists(kSampleFolder, ignored)) return false;
    return !local_.socket.empty() && ConnectTo(target_).has_value();
  };
  is_remote_ = !(client.given.address + client.given.msp_folder + client.connection_profile + client.user).empty() ||
               (!means_socket && has("CORE_PEER_ADDRESS") && has("CORE_PEER_MSPCONFIGPATH") && !starts_here());
  if (is_remote_) local_ = {};
}

Result<NodeTarget> LedgerSource::WithChannel() {
  if (!is_remote_ || !target_.channel.empty()) return is_remote_ ? target_ : ChooseChannel(target_);
  const auto joined = Call(kAdminChannels, json::object());
  if (!joined) return std::unexpected(joined.error());
  const json& names = joined->at("channels");
  if (names.size() == 1) target_.channel = names.front().get<std::string>();
  if (!target_.channel.empty()) return target_;
  return base::Fail(base::ErrorCode::kInvalid, "name the channel with -c: the peer is in {}",
                    Printable(CompactJson(names)));
}

Result<json> LedgerSource::Call(const char* method, const json& request) {
  target_.channel = request.value("channel", "");
  auto answer = is_remote_ ? CallAsUser(method, request) : CallNode(target_, method, CompactJson(request));
  if (!answer && is_remote_) answer.error().message = Printable(answer.error().message);
  return answer;
}

Result<json> LedgerSource::CallAsUser(std::string_view method, const json& request) {
  if (peer_ == nullptr) {
    const auto chosen = ChooseClient(target_.client, runtime::ReadProcessEnvironment(), "User1");
    auto peer = chosen ? PeerClient::Connect(waiter_, workers_, chosen->profile) : std::unexpected(chosen.error());
    if (!peer) return std::unexpected(peer.error());
    peer_ = std::move(*peer);
    if (target_.channel.empty()) target_.channel = chosen->channel;
  }
  const std::string& channel = target_.channel;
  const auto text = [&](const char* name) { return request.value(name, ""); };
  if (method == kAdminChannels) {
    const auto names = ListPeerChannels(*peer_);
    if (!names) return base::Wrap(names.error(), "the peer lists no channels for this user; name one with -c");
    return json{{"channels", *names}};
  }
  if (method == kAdminQuery) {
    json answer;
    const auto asked = AskState(*peer_, channel,
                                {"Query", text("chaincode"), text("query"), text("bookmark"), request["limit"].dump()},
                                [&](json& found) { answer = std::move(found); });
    if (!asked) return std::unexpected(asked.error());
    return answer;
  }
  const auto ledger = RemoteLedger::Open(*peer_, channel);
  if (!ledger) return std::unexpected(ledger.error());
  if (method == kAdminTransaction) {
    return DescribeTransaction(**ledger, channel, text("id"), request["whole"] == true,
                               {ledger->get(), DeliveredPrivateSets(*peer_, channel)});
  }
  if (method == kAdminKeys) return DescribeKeys(**ledger, {channel, text("chaincode"), text("prefix"), text("start")});
  return DescribeKey(**ledger, {channel, text("chaincode"), text("key"), request["history"] == true});
}

}  // namespace grapevine::app
