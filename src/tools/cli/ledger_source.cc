#include "cli/ledger_source.h"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "admin/moved_socket.h"
#include "base/ascii.h"
#include "base/base64.h"
#include "cli/subcommands.h"
#include "client/decoding/conflict_explainer.h"
#include "client/decoding/state_report.h"
#include "client/decoding/transaction_report.h"
#include "client/remote_ledger.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

Result<RemoteBlock> ReadRemotePosition(const RemoteBlocks& blocks, const std::string& position) {
  if (position == "config") return blocks.ReadConfig();
  if (position == "oldest") {
    const auto first = blocks.FindFirstBlock();
    return first ? blocks.Read(*first) : std::unexpected(first.error());
  }
  if (position == "newest") {
    const auto info = blocks.ReadInfo();
    return info ? blocks.Read(info->height - 1) : std::unexpected(info.error());
  }
  if (const auto number = base::ParseNumber<std::uint64_t>(position)) return blocks.Read(*number);
  return base::Fail(base::ErrorCode::kInvalid, "'{}' is not a block: expected oldest, newest, config or a number",
                    position);
}

Result<json> DescribeRemoteChain(const RemoteBlocks& blocks, const std::string& channel) {
  const auto info = blocks.ReadInfo();
  GRAPEVINE_ASSIGN(const auto& first, info ? blocks.FindFirstBlock() : std::unexpected(info.error()));
  return json{{"channel", channel},
              {"height", info->height},
              {"firstBlock", first},
              {"currentBlockHash", base::EncodePaddedBase64(info->newest.own)},
              {"previousBlockHash", base::EncodePaddedBase64(info->newest.previous)}};
}

}  // namespace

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
  client.only_reads = true;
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
  if (!is_remote_) {
    auto chosen = ChooseChannel(target_);
    if (chosen) static_cast<NodeTarget&>(target_) = *chosen;
    return chosen;
  }
  if (!target_.channel.empty()) return target_;
  GRAPEVINE_ASSIGN(const auto& joined, Call(kAdminChannels, json::object()));
  const json& names = joined.at("channels");
  if (names.size() == 1) target_.channel = names.front().get<std::string>();
  if (!target_.channel.empty()) return target_;
  if (names.empty()) return base::Fail(base::ErrorCode::kNotFound, "the peer is in no channel");
  return base::Fail(base::ErrorCode::kInvalid, "name the channel with -c: the peer is in {}",
                    Printable(CompactJson(names)));
}

Result<json> LedgerSource::Call(const char* method, const json& request) {
  target_.channel = request.value("channel", "");
  auto answer = is_remote_ ? CallAsUser(method, request) : CallNode(target_, method, CompactJson(request));
  if (!answer && is_remote_) answer.error().message = Printable(answer.error().message);
  return answer;
}

Result<base::Bytes> LedgerSource::Fetch(const std::string& position) {
  if (is_remote_) {
    const auto blocks = Blocks();
    const auto block = blocks ? ReadRemotePosition(*blocks, position) : std::unexpected(blocks.error());
    if (!block) return base::Fail(block.error().code, "{}", Printable(block.error().message));
    return block->bytes;
  }
  GRAPEVINE_ASSIGN(const auto& client, ConnectTo(target_));
  return client->Call(kAdminFetch, base::Bytes(CompactJson({{"channel", target_.channel}, {"position", position}})));
}

Result<RemoteBlocks> LedgerSource::Blocks() {
  GRAPEVINE_TRY(Connect());
  return RemoteBlocks(*peer_, target_.channel);
}

Result<void> LedgerSource::Connect() {
  if (peer_ != nullptr) return {};
  const auto chosen = ChooseClient(target_.client, runtime::ReadProcessEnvironment(), "User1");
  GRAPEVINE_ASSIGN(peer_,
                   chosen ? PeerClient::Connect(waiter_, workers_, chosen->profile) : std::unexpected(chosen.error()));
  if (target_.channel.empty()) target_.channel = chosen->channel;
  return {};
}

Result<json> LedgerSource::CallAsUser(std::string_view method, const json& request) {
  GRAPEVINE_TRY(Connect());
  const std::string& channel = target_.channel;
  const auto text = [&](const char* name) { return request.value(name, ""); };
  if (method == kAdminChannels) {
    const auto names = ListPeerChannels(*peer_);
    if (!names && names.error().code == base::ErrorCode::kNotFound) return json{{"channels", json::array()}};
    if (!names) return base::Wrap(names.error(), "the peer lists no channels for this user; name one with -c");
    return json{{"channels", *names}};
  }
  if (method == kAdminGetInfo) return DescribeRemoteChain(RemoteBlocks(*peer_, channel), channel);
  if (method == kAdminQuery) {
    json answer;
    GRAPEVINE_TRY(AskState(*peer_, channel,
                           {"Query", text("chaincode"), text("query"), text("bookmark"), request["limit"].dump()},
                           [&](json& found) { answer = std::move(found); }));
    return answer;
  }
  GRAPEVINE_ASSIGN(const auto& ledger, RemoteLedger::Open(*peer_, channel));
  if (method == kAdminTransaction) {
    return DescribeTransaction(*ledger, channel, text("id"), request["whole"] == true,
                               {ledger.get(), DeliveredPrivateSets(*peer_, channel)});
  }
  if (method == kAdminKeys) return DescribeKeys(*ledger, {channel, text("chaincode"), text("prefix"), text("start")});
  return DescribeKey(*ledger, {channel, text("chaincode"), text("key"), request["history"] == true});
}

}  // namespace grapevine::tools
