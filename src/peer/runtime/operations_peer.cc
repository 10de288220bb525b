#include "runtime/operations_peer.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "node/channels/declarations.h"
#include "node/serving/peer_readiness.h"
#include "runtime/needs_check.h"
#include "runtime/network_watch.h"

namespace grapevine::runtime {

namespace {

bool LacksDeclaredChannel(const RealPeer& peer, const std::string& name) {
  return peer.declarations() != nullptr && peer.declarations()->IsMissing(name);
}

// Only services count, because the peer launches other chaincodes again at their next invocation.
std::int64_t CountUnreachableChaincodes(RealPeer& peer, const std::string& channel) {
  const auto* const invocable = peer.FindInvocable(channel);
  if (invocable == nullptr) return 0;
  return std::ranges::count_if(*invocable, [&](const auto& entry) {
    const std::string& id = entry.second.package_id;
    return !peer.running_chaincodes()->FailureOf(id).empty() && peer.chaincode_host().launcher().IsService(id);
  });
}

void ShowMissingParts(RealPeer& peer) {
  for (const config::DeclaredChannel& declared : peer.configuration().declared_channels) {
    peer.metrics()
        .GetGauge("grapevine_declared_channel_missing", "1 until a declared channel is joined",
                  {{"channel", declared.name}})
        .Set(LacksDeclaredChannel(peer, declared.name) ? 1 : 0);
  }
  for (const std::string& name : peer.Channels()) {
    peer.metrics()
        .GetGauge("grapevine_unreachable_chaincodes", "Chaincode services to which the peer cannot connect",
                  {{"channel", name}})
        .Set(CountUnreachableChaincodes(peer, name));
  }
}

}  // namespace

std::vector<FailedCheck> CheckLiveness(const RealPeer& peer) {
  if (peer.running()) return {};
  return {{.component = "gossip", .reason = "the peer is not running"}};
}

std::vector<FailedCheck> CheckReadiness(RealPeer& peer) {
  return peer.readiness() != nullptr ? peer.readiness()->Check() : CheckLiveness(peer);
}

std::vector<FailedCheck> CheckHealth(RealPeer& peer) {
  if (!peer.running()) return CheckLiveness(peer);
  std::vector<FailedCheck> failed;
  if (peer.declarations() != nullptr) failed = peer.declarations()->Troubles();
  for (FailedCheck& trouble : peer.StoreTroubles()) failed.push_back(std::move(trouble));
  for (const PeerCertificate& certificate : peer.certificates().certificates()) {
    if (!peer.certificates().HasExpired(certificate)) continue;
    failed.push_back({.component = "certificate", .reason = peer.certificates().Describe(certificate)});
  }
  if (std::string trouble = peer.token_trouble(); !trouble.empty()) {
    failed.push_back({.component = "token", .reason = std::move(trouble)});
  }
  for (const auto& name : peer.Channels()) {
    const node::Channel* channel = peer.FindChannel(name);
    if (channel == nullptr) continue;
    const node::ChannelStatus status = channel->status();
    if (!status.obstacle.empty()) {
      failed.push_back({.component = "delivery", .reason = "channel " + name + " gets no blocks: " + status.obstacle});
    }
    if (!status.supply.trouble.empty()) {
      failed.push_back({.component = "delivery",
                        .reason = "channel " + name + " " + status.supply.trouble,
                        .subject = "channel " + name + " is behind"});
    }
    if (status.validation && status.validation->is_trouble()) {
      failed.push_back({.component = "validation", .reason = "channel " + name + ": " + status.validation->reason});
    }
    if (const std::string supplied = channel->rescue_trouble(); !supplied.empty()) {
      failed.push_back({.component = "gossip", .reason = "channel " + name + ": " + supplied});
    }
    if (!status.agreement_trouble.empty()) {
      failed.push_back({.component = "validation", .reason = "channel " + name + ": " + status.agreement_trouble});
    }
    if (const msp::ChannelConfigPtr config = peer.FindConfig(name)) {
      for (const std::string& trouble : config->troubles()) {
        failed.push_back({.component = "channel", .reason = "channel " + name + ": " + trouble});
      }
    }
    if (const std::string rollback = peer.DescribeRollback(name); !rollback.empty()) {
      failed.push_back({.component = "endorser", .reason = "channel " + name + ": " + rollback});
    }
    for (const std::string& line : ListLeftBehind(peer, name)) {
      failed.push_back({.component = "chaincode", .reason = "channel " + name + ": " + line});
    }
  }
  for (const node::UnmetNeed& need : ListUnmetNeeds(peer)) {
    if (!need.is_certain) continue;
    failed.push_back({.component = "chaincode", .reason = "channel " + need.channel + ": " + need.ToString()});
  }
  for (const auto& [name, reason] : peer.StoppedChannels()) {
    failed.push_back({.component = "channel", .reason = "channel " + name + " is stopped: " + reason.message});
  }
  for (const auto& [name, reason] : peer.LeftOutChannels()) {
    failed.push_back(
        {.component = "channel", .reason = "channel " + name + " was not taken over from the Fabric peer: " + reason});
  }
  if (const auto docker = peer.chaincode_host().docker_health(); !docker) {
    failed.push_back({.component = "docker", .reason = docker.error().message});
  }
  return failed;
}

void ShowTroubles(RealPeer& peer) {
  ShowMissingParts(peer);
  const std::vector<FailedCheck> troubles = CheckHealth(peer);
  for (const char* component : {"certificate", "chaincode", "channel", "delivery", "docker", "endorser", "gossip",
                                "ledger", "privatedata", "token", "validation"}) {
    peer.metrics()
        .GetGauge("grapevine_troubles", "The number of entries that /troubles has for a component",
                  {{"component", component}})
        .Set(std::ranges::count(troubles, component, &FailedCheck::component));
  }
}

OperationsSources ShowPeer(base::IoLoop& loop, RealPeer& peer, LogOutput& log, ProgramVersion program) {
  const auto network = std::make_shared<NetworkWatch>(loop, peer, log, program.version);
  return {.metrics = peer.metrics(),
          .show_metrics = peer.configuration().operations.metrics_provider == "prometheus",
          .log = log,
          .check_health =
              [&peer] {
                std::vector<FailedCheck> failed = CheckLiveness(peer);
                if (const auto docker = peer.chaincode_host().CheckDocker(); !docker) {
                  failed.push_back({.component = "docker", .reason = docker.error().message});
                }
                return failed;
              },
          .version = std::move(program.version),
          .commit = std::move(program.commit),
          .network = [network](std::string_view since) { return network->Answer(since); },
          .find_troubles = [&peer] { return CheckHealth(peer); },
          .update_metrics = [&peer] { ShowTroubles(peer); },
          .fabric_release = std::move(program.fabric_release),
          .check_readiness = [&peer] { return CheckReadiness(peer); },
          .has_channel =
              [&peer](const std::string& name) { return peer.HasChannel(name) || LacksDeclaredChannel(peer, name); },
          .network_without_log = [network](std::string_view since) { return network->AnswerWithoutLog(since); }};
}

OperationsOptions OperationsOptionsOf(const config::OperationsConfig& config, const TlsMaterial& tls) {
  OperationsOptions options{.listen_address = config.listen_address, .tls = {}, .limits = {}};
  options.trust_all_hosts = config.trust_all_hosts;
  if (config.tls.enabled) {
    options.tls = OperationsTls{.identity = tls.server,
                                .client_cas = tls.client_authorities,
                                .require_client_certificate = config.tls.client_auth_required};
  }
  return options;
}

base::Result<std::unique_ptr<OperationsServer>> ListenForOperations(base::IoLoop& loop, RealPeer& peer, LogOutput& log,
                                                                    const TlsMaterial& tls, ProgramVersion program) {
  const config::OperationsConfig& config = peer.configuration().operations;
  if (config.listen_address.empty()) return nullptr;
  return OperationsServer::Listen(loop, OperationsOptionsOf(config, tls),
                                  ShowPeer(loop, peer, log, std::move(program)));
}

}  // namespace grapevine::runtime
