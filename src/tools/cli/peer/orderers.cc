#include "cli/peer/orderers.h"

#include <list>
#include <map>
#include <utility>

#include "base/grpc_methods.h"
#include "cli/peer/client_stream.h"
#include "client/repeat_while_full.h"
#include "client/unknown_outcome.h"
#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "config/value.h"
#include "delivery/full_orderer.h"
#include "orderer/ab.pb.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

std::string FirstAddressIn(const common::ConfigGroup& group, const std::string& value) {
  const auto found = group.values().find(value);
  common::OrdererAddresses listed;
  const bool is_read = found != group.values().end() && listed.ParseFromString(found->second.value());
  return is_read && listed.addresses_size() > 0 ? listed.addresses(0) : std::string();
}

// The organisations' endpoints go before the addresses of the channel as a whole.
std::string FirstOrdererOf(const common::ConfigGroup& channel) {
  std::map<std::string, std::string> by_organization;
  if (const auto section = channel.groups().find("Orderer"); section != channel.groups().end()) {
    for (const auto& [name, organization] : section->second.groups()) {
      if (std::string address = FirstAddressIn(organization, "Endpoints"); !address.empty()) {
        by_organization[name] = std::move(address);
      }
    }
  }
  return by_organization.empty() ? FirstAddressIn(channel, "OrdererAddresses") : by_organization.begin()->second;
}

// Only kInvalid and kExhausted prove that the orderer has dropped the envelope. It may order one that it has answered
// with SERVICE_UNAVAILABLE, as after a timeout on the way to its leader.
Result<void> ReadAcknowledgement(ClientStream& stream) {
  const auto answer = stream.Next(Waiter::kForever);
  if (!answer) {
    const auto full = delivery::FindCapacityRefusal(stream.end().value_or(base::Status()));
    return full ? base::Wrap(*full, "the orderer has not taken the envelope") : std::unexpected(answer.error());
  }
  orderer::BroadcastResponse response;
  if (!response.ParseFromString(*answer)) return Fail(ErrorCode::kUnavailable, "the orderer's answer cannot be read");
  if (response.status() == common::SUCCESS) return {};
  if (const auto full = delivery::FindCapacityRefusal(response.status(), response.info())) {
    return base::Wrap(*full, "the orderer has not taken the envelope");
  }
  const bool is_final = response.status() >= common::BAD_REQUEST && response.status() < common::INTERNAL_SERVER_ERROR;
  return Fail(is_final ? ErrorCode::kInvalid : ErrorCode::kUnavailable, "got unexpected status: {} -- {}",
              common::Status_Name(response.status()), response.info());
}

}  // namespace

Result<Orderers> Orderers::ConnectTo(PeerSession& session, const std::string& addresses) {
  Orderers connected;
  for (const std::string& address : config::SplitList(addresses)) {
    auto connection = session.DialOrderer(address);
    if (!connection) return base::Wrap(connection.error(), "error getting broadcast client");
    connected.orderers_.push_back(std::move(*connection));
  }
  if (connected.orderers_.empty()) {
    return Fail(ErrorCode::kInvalid, "ordering service endpoint is missing: pass it with -o HOST:PORT");
  }
  return connected;
}

Result<Orderers> Orderers::Connect(PeerSession& session) {
  return ConnectTo(session, session.flags().String("orderer"));
}

Result<Orderers> Orderers::Connect(PeerSession& session, const Endorsers& endorsers, std::string_view logger) {
  if (!session.flags().String("orderer").empty()) return Connect(session);
  const std::string channel = session.channel();
  const auto answer = endorsers.Ask({.channel = {}, .chaincode = "cscc", .arguments = {"GetChannelConfig", channel}},
                                    "error bad proposal response {}: {}");
  if (!answer) return base::Wrap(answer.error(), "error getting channel ({}) orderer endpoint", channel);
  common::Config configuration;
  const std::string address =
      configuration.ParseFromString(answer->payload()) ? FirstOrdererOf(configuration.channel_group()) : "";
  if (address.empty()) {
    return Fail(ErrorCode::kNotFound,
                "no orderer endpoints retrieved for channel {}, pass orderer endpoint with -o flag instead", channel);
  }
  session.log().Info(logger, "InitCmdFactory",
                     fmt::format("Retrieved channel ({}) orderer endpoint: {}", channel, address));
  return ConnectTo(session, address);
}

Result<void> Orderers::Broadcast(const std::string& envelope, std::string_view if_unknown) const {
  Result<void> outcome = Fail(ErrorCode::kInvalid, "there is no orderer");
  const auto is_refused = [&] {
    return !outcome && (outcome.error().code == ErrorCode::kInvalid || outcome.error().code == ErrorCode::kExhausted);
  };
  std::vector<ClientConnection*> to_ask;
  for (const auto& connection : orderers_) to_ask.push_back(connection.get());
  RepeatWhileFull(orderers_.front()->waiter(), [&] {
    std::list<ClientStream> streams;
    const std::vector<ClientConnection*> asked = std::exchange(to_ask, {});
    for (ClientConnection* const orderer : asked) streams.emplace_back(*orderer, methods::kBroadcast, envelope);
    auto orderer = asked.begin();
    for (auto stream = streams.begin(); stream != streams.end(); ++stream, ++orderer) {
      Result<void> acknowledged = ReadAcknowledgement(*stream);
      stream->Close();
      if (!acknowledged && acknowledged.error().code == ErrorCode::kExhausted) to_ask.push_back(*orderer);
      if (acknowledged || is_refused()) outcome = std::move(acknowledged);
    }
    return !outcome && !to_ask.empty();
  });
  if (outcome || is_refused()) return outcome;
  return WithAdvice(outcome.error(), if_unknown);
}

}  // namespace grapevine::tools
