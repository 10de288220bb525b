// The commands of `peer channel` that fetch blocks and send configuration updates.
#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/grpc_methods.h"
#include "cli/peer/client_stream.h"
#include "cli/peer/commands.h"
#include "cli/peer/orderers.h"
#include "client/unknown_outcome.h"
#include "client/user_files.h"
#include "common/configtx.pb.h"
#include "delivery/full_orderer.h"
#include "msp/block.h"
#include "orderer/ab.pb.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr mode_t kBlockFileMode = 0644;
constexpr mode_t kUpdateFileMode = 0660;

void LogInitialized(PeerSession& session) {
  session.log().Info("channelCmd", "InitCmdFactory", "Endorser and orderer connections initialized");
}

bool NamesOneOrderer(const PeerSession& session) {
  const std::string address = session.flags().String("orderer");
  return address.contains(':') && !address.contains(',');
}

orderer::SeekPosition BlockAt(std::uint64_t number) {
  orderer::SeekPosition position;
  position.mutable_specified()->set_number(number);
  return position;
}

// Returns the bytes of a well-formed block as they came. A block that does not exist yet is waited for.
Result<std::string> FetchBlock(PeerSession& session, ClientConnection& source, const orderer::SeekPosition& position,
                               base::Duration limit = Waiter::kForever) {
  orderer::SeekInfo seek;
  *seek.mutable_start() = *seek.mutable_stop() = position;
  if (session.flags().Bool("bestEffort")) seek.set_error_response(orderer::SeekInfo::BEST_EFFORT);
  GRAPEVINE_ASSIGN(auto&& request, session.user().MakeEnvelope(common::DELIVER_SEEK_INFO, session.channel(),
                                                               seek.SerializeAsString(), source.certificate_hash()));
  ClientStream stream(source, NamesOneOrderer(session) ? methods::kOrdererDeliver : methods::kDeliver,
                      std::move(request));
  const auto answer = stream.Next(limit);
  if (!answer) return base::Wrap(answer.error(), "error receiving");
  for (wire::FieldReader fields(*answer); fields.Next();) {
    if (!fields.field().IsBytes(orderer::DeliverResponse::kBlockFieldNumber)) continue;
    const auto block = msp::ParseBlock(fields.field().bytes);
    if (!block) return base::Wrap(block.error(), "can't read the block");
    session.log().Info("cli.common", "readBlock", fmt::format("Received block: {}", block->header.number));
    stream.Close();
    return std::string(fields.field().bytes);
  }
  orderer::DeliverResponse response;
  response.ParseFromString(*answer);
  const std::string status = fmt::format("&{{{}}}", common::Status_Name(response.status()));
  session.log().Info("cli.common", "readBlock", "Expect block, but got status: " + status);
  const base::Error refusal{ErrorCode::kNotFound, "can't read the block: " + status};
  if (response.status() != common::SERVICE_UNAVAILABLE || !NamesOneOrderer(session)) return std::unexpected(refusal);
  return WithAdvice(refusal, fmt::format("The orderer delivers no blocks now: {}", delivery::kWhyDeliverIsUnavailable));
}

Result<void> RunFetch(PeerSession& session) {
  const std::vector<std::string>& arguments = session.arguments();
  if (arguments.empty()) return Fail(ErrorCode::kInvalid, "fetch target required, oldest, newest, config, or a number");
  if (arguments.size() > 2) return Fail(ErrorCode::kInvalid, "trailing args detected");
  const std::string& target = arguments.front();
  orderer::SeekPosition position;
  if (target == "oldest") {
    position.mutable_oldest();
  } else if (target == "newest" || target == "config") {
    position.mutable_newest();
  } else if (const auto number = base::ParseNumber<std::uint64_t>(target)) {
    position = BlockAt(*number);
  } else {
    return Fail(ErrorCode::kInvalid, "fetch target illegal: {}", target);
  }
  const auto source = NamesOneOrderer(session) ? session.DialOrderer(session.flags().String("orderer"))
                                               : session.DialPeer({}, "deliver");
  if (!source) return base::Wrap(source.error(), "failed to create deliver client");
  LogInitialized(session);
  auto block = FetchBlock(session, **source, position);
  if (block && target == "config") {
    GRAPEVINE_ASSIGN(const auto& number, msp::LastConfigIndex(*msp::ParseBlock(*block)));
    session.log().Info("channelCmd", "fetch", fmt::format("Retrieving last config block: {}", number));
    block = FetchBlock(session, **source, BlockAt(number));
  }
  if (!block) return std::unexpected(block.error());
  return WriteUserFile(arguments.size() == 2 ? arguments.back() : fmt::format("{}_{}.block", session.channel(), target),
                       *block, kBlockFileMode);
}

// Returns the envelope of --file with the user's signature added.
Result<std::string> SignUpdateFile(const PeerSession& session) {
  const auto file = ReadUserFile(session.flags().String("file"), runtime::kConfigurationMessage);
  if (!file) return Fail(file.error().code, "channel create configuration tx file not found {}", file.error().message);
  const auto invalid = [](std::string_view reason) {
    return Fail(ErrorCode::kInvalid, "Invalid channel create transaction : {}", reason);
  };
  common::Envelope envelope;
  common::Payload payload;
  common::ChannelHeader header;
  common::ConfigUpdateEnvelope update;
  if (!envelope.ParseFromString(*file) || !payload.ParseFromString(envelope.payload())) {
    return invalid("bad payload; the file must be a common.Envelope in protobuf's binary form");
  }
  if (!payload.has_header() || !header.ParseFromString(payload.header().channel_header())) return invalid("bad header");
  if (header.type() != common::CONFIG_UPDATE) return invalid("bad type");
  if (header.channel_id().empty()) return invalid("empty channel id");
  if (!session.channel().empty() && header.channel_id() != session.channel()) {
    return invalid(fmt::format("mismatched channel ID {} != {}", header.channel_id(), session.channel()));
  }
  if (!update.ParseFromString(payload.data())) return invalid("Bad config update env");
  common::ConfigSignature& added = *update.add_signatures();
  added.set_signature_header(session.user().MakeSignatureHeader().SerializeAsString());
  GRAPEVINE_ASSIGN(auto&& signature, session.user().Sign(added.signature_header() + update.config_update()));
  added.set_signature(std::move(signature));
  return session.user().MakeEnvelope(common::CONFIG_UPDATE, header.channel_id(), update.SerializeAsString(), {});
}

Result<void> RunSignConfigTx(PeerSession& session) {
  LogInitialized(session);
  GRAPEVINE_ASSIGN(const auto& envelope, SignUpdateFile(session));
  return WriteUserFile(session.flags().String("file"), envelope, kUpdateFileMode);
}

Result<void> SendUpdateFile(PeerSession& session) {
  LogInitialized(session);
  GRAPEVINE_ASSIGN(const auto& envelope, SignUpdateFile(session));
  GRAPEVINE_ASSIGN(const auto& orderers, Orderers::Connect(session));
  const std::string advice = UnknownUpdateAdvice(session.channel());
  const InterruptNotice notice(advice);
  return orderers.Broadcast(envelope, advice);
}

Result<void> RunUpdate(PeerSession& session) {
  GRAPEVINE_TRY(SendUpdateFile(session));
  session.log().Info("channelCmd", "update", "Successfully submitted channel update");
  return {};
}

Result<void> SaveFirstBlock(PeerSession& session, const std::string& address) {
  constexpr base::Duration kPause = std::chrono::milliseconds(200);
  Waiter& waiter = session.waiter();
  const base::SteadyTime deadline =
      waiter.loop().Now() + std::min(session.flags().Duration("timeout"), Waiter::kForever);
  while (waiter.loop().Now() < deadline) {
    const auto source = session.DialOrderer(address);
    if (!source) return base::Wrap(source.error(), "failed connecting");
    if (const auto block = FetchBlock(session, **source, BlockAt(0), deadline - waiter.loop().Now())) {
      const std::string path = session.flags().String("outputBlock");
      return WriteUserFile(path.empty() ? session.channel() + ".block" : path, *block, kBlockFileMode);
    }
    // Orderers do not tell when a channel begins to serve.
    (void)waiter.Until([] { return false; }, kPause, "the next attempt");
  }
  return Fail(ErrorCode::kTimeout, "timeout waiting for channel creation");
}

Result<void> RunCreate(PeerSession& session) {
  const std::string address = session.flags().String("orderer");
  if (!NamesOneOrderer(session)) {
    return Fail(ErrorCode::kInvalid, "ordering service endpoint {} is not valid or missing", address);
  }
  GRAPEVINE_TRY(SendUpdateFile(session));
  const std::string advice = fmt::format(
      "The orderer has accepted the request, so the channel may exist. Get its first block with `peer channel fetch 0 "
      "-c {}` and the same flags for the orderer",
      session.channel());
  const InterruptNotice notice(advice);
  if (auto saved = SaveFirstBlock(session, address); !saved) return WithAdvice(saved.error(), advice);
  return {};
}

}  // namespace

std::vector<PeerCommand> BlockCommands() {
  const PeerFlag file{"file",
                      'f',
                      FlagKind::kString,
                      "File with the configuration update, as a common.Envelope",
                      "",
                      "Invalid channel create transaction : No configtx file name supplied"};
  return {
      {"create",
       "Create a channel through an orderer's system channel (up to Fabric 2.5; else use osnadmin)",
       "",
       {kLowerChannelFlag.Required("must supply channel ID"),
        file.Required("must supply the channel's transaction with -f; `configtxgen -outputCreateChannelTx` writes it"),
        {"outputBlock", 0, FlagKind::kString, "File for the channel's first block, in place of CHANNEL.block"},
        {"timeout", 't', FlagKind::kDuration, "How long to wait for the first block", "10s"}},
       RunCreate},
      {"fetch",
       "Write a block of the orderer, or without -o of the peer, to a file",
       "<newest|oldest|config|NUMBER> [FILE]",
       {kLowerChannelFlag, {"bestEffort", 0, FlagKind::kBool, "Take the block even from an orderer without consensus"}},
       RunFetch},
      {"signconfigtx", "Add the user's signature to the file of a configuration update", "", {file}, RunSignConfigTx},
      {"update",
       "Sign a configuration update and send it to the orderer",
       "",
       {kLowerChannelFlag.Required("Must supply channel ID"), file},
       RunUpdate}};
}

}  // namespace grapevine::tools
