// The commands of `peer channel` that ask a peer about its channels, or join it to one.
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "cli/peer/commands.h"
#include "cli/peer/endorsers.h"
#include "cli/peer/go_format.h"
#include "client/user_files.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::Result;

namespace {

constexpr std::string_view kBadResponse = "received bad response, status {}: {}";

Result<std::string> AskSystemChaincode(PeerSession& session, const char* chaincode, std::vector<std::string> arguments,
                                       std::string_view refusal) {
  GRAPEVINE_ASSIGN(const auto& peer, Endorsers::Connect(session, Endorsers::Count::kOne));
  session.log().Info("channelCmd", "InitCmdFactory", "Endorser and orderer connections initialized");
  GRAPEVINE_ASSIGN(const auto& answer,
                   peer.Ask({.channel = {}, .chaincode = chaincode, .arguments = std::move(arguments)}, refusal));
  return answer.payload();
}

Result<void> RefuseArguments(const PeerSession& session) {
  if (session.arguments().empty()) return {};
  return base::Fail(base::ErrorCode::kInvalid, "trailing args detected: [{}]", fmt::join(session.arguments(), " "));
}

Result<void> ProposeJoin(PeerSession& session, const char* function, std::string argument) {
  GRAPEVINE_TRY(AskSystemChaincode(session, "cscc", {function, std::move(argument)},
                                   "proposal failed (err: bad proposal response {}: {})"));
  session.log().Info("channelCmd", "executeJoin", "Successfully submitted proposal to join channel");
  return {};
}

Result<void> RunJoin(PeerSession& session) {
  auto block = ReadUserFile(session.flags().String("blockpath"), runtime::kConfigurationMessage);
  if (!block) return base::Fail(block.error().code, "genesis block file not found {}", block.error().message);
  return ProposeJoin(session, "JoinChain", std::move(*block));
}

Result<void> RunJoinBySnapshot(PeerSession& session) {
  GRAPEVINE_TRY(ProposeJoin(session, "JoinChainBySnapshot", session.flags().String("snapshotpath")));
  session.log().Info(
      "channelCmd", "joinBySnapshot",
      R"(The joinbysnapshot operation is in progress. Use "peer channel joinbysnapshotstatus" to check the status.)");
  return {};
}

Result<void> RunJoinBySnapshotStatus(PeerSession& session) {
  GRAPEVINE_TRY(RefuseArguments(session));
  GRAPEVINE_ASSIGN(const auto& status, AskSystemChaincode(session, "cscc", {"JoinBySnapshotStatus"}, kBadResponse));
  constexpr std::uint32_t kInProgress = 1;  // of protos.JoinBySnapshotStatus
  constexpr std::uint32_t kFolder = 2;
  bool is_joining = false;
  std::string_view folder;
  for (wire::FieldReader fields(status); fields.Next();) {
    if (fields.field().IsVarint(kInProgress)) is_joining = fields.field().integer != 0;
    if (fields.field().IsBytes(kFolder)) folder = fields.field().bytes;
  }
  if (is_joining) {
    fmt::print(session.out(), "A joinbysnapshot operation is in progress for snapshot at {}\n", folder);
  } else {
    session.out() << "No joinbysnapshot operation is in progress\n";
  }
  return {};
}

Result<void> RunChannelList(PeerSession& session) {
  GRAPEVINE_TRY(RefuseArguments(session));
  GRAPEVINE_ASSIGN(const auto& answer,
                   AskSystemChaincode(session, "cscc", {"GetChannels"}, "Received bad response, status {}: {}"));
  protos::ChannelQueryResponse joined;
  if (!joined.ParseFromString(answer)) return base::Fail(base::ErrorCode::kInvalid, "the peer's list cannot be read");
  session.out() << "Channels peers has joined: \n";
  for (const protos::ChannelInfo& channel : joined.channels()) session.out() << channel.channel_id() << '\n';
  return {};
}

Result<void> RunGetInfo(PeerSession& session) {
  GRAPEVINE_ASSIGN(const auto& answer,
                   AskSystemChaincode(session, "qscc", {"GetChainInfo", session.channel()}, kBadResponse));
  nlohmann::ordered_json info = {{"height", 0}};
  for (wire::FieldReader fields(answer); fields.Next();) {  // common.BlockchainInfo
    const wire::Field& field = fields.field();
    if (field.IsVarint(1)) info["height"] = field.integer;
    if (field.IsBytes(2)) info["currentBlockHash"] = base::EncodePaddedBase64(field.bytes);
    if (field.IsBytes(3)) info["previousBlockHash"] = base::EncodePaddedBase64(field.bytes);
    if (!field.IsBytes(4)) continue;
    auto& snapshot = info["bootstrappingSnapshotInfo"] = {{"lastBlockInSnapshot", 0}};
    for (wire::FieldReader inner(field.bytes); inner.Next();) {
      if (inner.field().IsVarint(1)) snapshot["lastBlockInSnapshot"] = inner.field().integer;
    }
  }
  fmt::print(session.out(), "Blockchain info: {}\n", GoJson(info, false));
  return {};
}

}  // namespace

std::vector<PeerCommand> JoinCommands() {
  const PeerFlag block{"blockpath", 'b', FlagKind::kString, "File with the channel's first block"};
  const PeerFlag snapshot{"snapshotpath", 0, FlagKind::kString, "Folder of the snapshot, on the peer's machine"};
  return {
      {"getinfo",
       "Show a channel's height and newest hashes at the peer",
       "",
       {kLowerChannelFlag.Required("Must supply channel ID")},
       RunGetInfo},
      {"join", "Join the peer to a channel", "", {block.Required("Must supply genesis block path")}, RunJoin},
      {"joinbysnapshot",
       "Join the peer to a channel from a snapshot",
       "",
       {snapshot.Required(
           "the required parameter 'snapshotpath' is empty. Rerun the command with --snapshotpath flag")},
       RunJoinBySnapshot},
      {"joinbysnapshotstatus", "Show whether the peer is still reading a snapshot", "", {}, RunJoinBySnapshotStatus},
      {"list", "List the peer's channels", "", {}, RunChannelList}};
}

}  // namespace grapevine::tools
