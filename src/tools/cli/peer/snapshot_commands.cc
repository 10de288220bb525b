// The commands of `peer snapshot`.
#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <google/protobuf/io/coded_stream.h>

#include "base/grpc_methods.h"
#include "cli/peer/commands.h"
#include "cli/peer/go_format.h"
#include "cli/peer/peer_session.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::tools {

using base::Result;

namespace {

// `failure` begins the error of a request that the peer refuses.
Result<std::string> CallSnapshotService(PeerSession& session, const char* method, std::string_view failure) {
  const ParsedCommand& flags = session.flags();
  const PeerTarget target{.address = flags.String("peerAddress"), .root_file = flags.String("tlsRootCertFile")};
  if (session.has_peer_tls() && target.root_file.empty()) {
    return base::Fail(
        base::ErrorCode::kInvalid,
        "the required parameter 'tlsRootCertFile' is empty. Rerun the command with --tlsRootCertFile flag");
  }
  const auto peer = session.DialPeer(target, "snapshot");
  if (!peer) return base::Wrap(peer.error(), "failed to retrieve snapshot client");
  // A protos.SnapshotRequest without a block is a protos.SnapshotQuery.
  const std::string request = wire::FieldWriter()
                                  .Bytes(1, session.user().MakeSignatureHeader().SerializeAsString())
                                  .Bytes(2, session.channel())
                                  .Integer(3, static_cast<std::uint64_t>(flags.Int("blockNumber")))
                                  .Take();
  GRAPEVINE_ASSIGN(auto&& signature, session.user().Sign(request));
  const auto result =
      (*peer)->Call(method, wire::FieldWriter().Bytes(1, request).Bytes(2, signature).Take(), Waiter::kForever);
  if (!result) return std::unexpected(result.error());
  if (!result->status.ok()) return base::Fail(base::ErrorCode::kInvalid, "{}: {}", failure, GoText(result->status));
  return result->response.ToString();
}

Result<void> RunSubmitRequest(PeerSession& session) {
  GRAPEVINE_TRY(CallSnapshotService(session, methods::kGenerateSnapshot, "failed to submit the request"));
  session.out() << "Snapshot request submitted successfully\n";
  return {};
}

Result<void> RunCancelRequest(PeerSession& session) {
  GRAPEVINE_TRY(CallSnapshotService(session, methods::kCancelSnapshot, "failed to cancel the request"));
  session.out() << "Snapshot request cancelled successfully\n";
  return {};
}

Result<void> RunListPending(PeerSession& session) {
  GRAPEVINE_ASSIGN(const auto& answer,
                   CallSnapshotService(session, methods::kPendingSnapshots, "failed to list pending requests"));
  std::vector<std::uint64_t> blocks;
  for (wire::FieldReader fields(answer); fields.Next();) {  // protos.QueryPendingSnapshotsResponse
    const wire::Field& field = fields.field();
    if (field.IsVarint(1)) blocks.push_back(field.integer);
    if (!field.IsBytes(1)) continue;
    google::protobuf::io::CodedInputStream packed(reinterpret_cast<const std::uint8_t*>(field.bytes.data()),
                                                  static_cast<int>(field.bytes.size()));
    for (std::uint64_t block = 0; packed.ReadVarint64(&block);) blocks.push_back(block);
  }
  fmt::print(session.out(), "Successfully got pending snapshot requests: [{}]\n", fmt::join(blocks, " "));
  return {};
}

}  // namespace

std::vector<PeerCommand> SnapshotCommands() {
  const PeerFlag channel =
      kLowerChannelFlag.Required("the required parameter 'channelID' is empty. Rerun the command with -c flag");
  const PeerFlag block{"blockNumber", 'b', FlagKind::kUint, "The last block of the snapshot"};
  const PeerFlag address{"peerAddress", 0, FlagKind::kString, "host:port of the peer, in place of CORE_PEER_ADDRESS"};
  const PeerFlag root{"tlsRootCertFile", 0, FlagKind::kString,
                      "PEM file with the peer's TLS authority; needed with TLS"};
  return {
      {"cancelrequest",
       "Withdraw the request for a snapshot",
       "",
       {channel,
        block.Required("the required parameter 'blockNumber' is empty or set to 0. Rerun the command with -b flag"),
        address, root},
       RunCancelRequest},
      {"listpending", "List the blocks at which snapshots are requested", "", {channel, address, root}, RunListPending},
      {"submitrequest",
       "Request a snapshot at a block, or without -b at the newest",
       "",
       {channel, block, address, root},
       RunSubmitRequest}};
}

}  // namespace grapevine::tools
