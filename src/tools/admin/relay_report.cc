#include "admin/relay_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "admin/admin_report.h"
#include "config/check.h"
#include "delivery/orderer_endpoints.h"
#include "msp/certificate.h"
#include "runtime/server_certificate.h"

namespace grapevine::tools {

using nlohmann::json;

namespace {

class RelayReport {
 public:
  RelayReport(runtime::RealPeer& peer, const std::string& ca_file) : peer_(peer), tls_(peer.configuration().tls) {
    if (tls_.enabled) ca_file_ = ca_file.empty() ? tls_.root_cert_file : ca_file;
  }

  // Describes one channel, or all channels if `channel` is empty.
  json Describe(const std::string& channel) {
    const std::vector<std::string> channels = channel.empty() ? peer_.Channels() : std::vector{channel};
    if (!peer_.configuration().relay_enabled) {
      Add("error", "other peers get no blocks from this peer", "set grapevine.relay.enabled: true");
    }
    CheckTls();
    CheckElection();
    CheckOverrides();
    json described = json::array();
    for (const std::string& name : channels) described.push_back(DescribeRelayed(name));
    if (channel.empty()) CheckOthers(channels);
    return {{"endpoint", peer_.endpoint()},
            {"tls", tls_.enabled},
            {"clientCertificates", tls_.enabled && tls_.client_auth_required},
            {"caCertsFile", ca_file_},
            {"findings", std::move(findings_)},
            {"channels", std::move(described)},
            {"overrides", std::move(overrides_)}};
  }

 private:
  void Add(const char* severity, std::string rule, std::string remedy) {
    findings_.push_back({{"severity", severity}, {"rule", std::move(rule)}, {"remedy", std::move(remedy)}});
  }

  // Peers ask here for the blocks of all their channels.
  void CheckOthers(const std::vector<std::string>& running) {
    const auto opening = peer_.OpeningChannels();
    if (running.empty() && peer_.StoppedChannels().empty() && opening.empty()) {
      Add("error", "the relay is in no channel", "join the channels of Fabric's peers: grapevine channel join");
    }
    for (const auto& [name, reason] : peer_.StoppedChannels()) {
      Add("error", fmt::format("channel {} is stopped: peers get none of its blocks", name), reason.message);
    }
    for (const std::string& name : peer_.PausedChannels()) {
      Add("warning", fmt::format("channel {} is paused: peers get none of its blocks", name), DescribeResuming(name));
    }
    for (const std::string& name : opening) {
      Add("warning", fmt::format("the ledger of channel {} is being opened: peers get none of its blocks yet", name),
          "ask again soon");
    }
  }

  void CheckTls() {
    if (!tls_.enabled) {
      return Add("warning", "the relay has TLS disabled, so only peers without TLS get blocks from it",
                 "set peer.tls.enabled if the peers have it");
    }
    const auto& server = peer_.tls().server;
    if (server == nullptr) return;
    const auto certificate = msp::Certificate::FromDer(server->certificate());
    if (!certificate) return;
    if (!runtime::NamesHost(**certificate, peer_.endpoint())) {
      Add("error",
          fmt::format("the relay's TLS certificate does not name the host of {}: peers refuse it", peer_.endpoint()),
          fmt::format("have one issued that does, or set {} to a host that it names",
                      config::KeyOfEndpoint(peer_.configuration())));
    }
    if (!runtime::HasIssuer(**certificate, peer_.tls().authorities)) {
      Add("warning", "the CA of the relay's TLS certificate is not in peer.tls.rootcert.file",
          "name the file with that CA to the peers: --ca-file");
    }
    if (tls_.client_auth_required) {
      Add("note", "the relay requires client certificates",
          "peers need peer.tls.clientAuthRequired: true, or they show none");
    }
  }

  // A node that takes part in elections can lose to a peer that gets its blocks from this node; then each waits for the
  // other.
  void CheckElection() {
    const auto& election = peer_.configuration().election;
    if (election.org_leader && !election.use_leader_election) return;
    Add("error",
        "the relay is not a static leader: if a peer that gets its blocks here is elected instead, no peer pulls from "
        "the orderers",
        "set peer.gossip.useLeaderElection: false and peer.gossip.orgLeader: true");
  }

  void CheckOverrides() {
    if (peer_.node() == nullptr) return;
    const auto members = peer_.node()->gossip().membership().Members();
    for (const auto& entry : peer_.configuration().deliver.address_overrides) {
      const bool is_peer = entry.to == peer_.endpoint() || std::ranges::any_of(members, [&](const auto& member) {
                             return entry.to == member.peer.endpoint || entry.to == member.peer.external_endpoint;
                           });
      if (!is_peer) continue;
      Add("error", fmt::format("the relay itself gets blocks from {}, which is a peer and not an orderer", entry.to),
          "remove that entry from peer.deliveryclient.addressOverrides of the relay");
    }
  }

  json DescribeRelayed(const std::string& name) {
    const ledger::Ledger& ledger = *peer_.FindLedger(name);
    const auto sources = delivery::MakeOrdererSources(*peer_.FindConfig(name));
    std::vector<std::string> orderers;
    for (const auto& orderer : delivery::OrdererAddresses(sources, {})) orderers.push_back(orderer.endpoint);
    const bool is_byzantine = sources.consensus_type == "BFT";
    AddOverrides(orderers, is_byzantine);
    if (is_byzantine) {
      Add("note",
          fmt::format("channel {} is BFT: only one address is overridden, and the others detect withheld blocks", name),
          "to get everything from the relay, override all and set peer.deliveryclient.policy: simple; blocks are "
          "verified then, too, but withheld blocks go unnoticed");
    }
    if (ledger.first_block() > 0) {
      Add("warning",
          fmt::format("channel {} begins here with block {}: peers that need earlier ones get none", name,
                      ledger.first_block()),
          "join such peers by a snapshot, or leave them an orderer without override");
    }
    json described = {{"channel", name},
                      {"height", ledger.height()},
                      {"firstBlock", ledger.first_block()},
                      {"consensus", sources.consensus_type},
                      {"orderers", std::move(orderers)}};
    DescribeSupply(name, described);
    return described;
  }

  void DescribeSupply(const std::string& name, json& described) {
    const node::Channel* channel = peer_.FindChannel(name);
    if (channel == nullptr) return;
    if (channel->progress().known > described["height"].get<std::uint64_t>()) {
      Add("warning", fmt::format("channel {}: the relay has not caught up, and may know former orderers", name),
          "ask again when it has");
    }
    const auto delivery = channel->status().deliver;
    described["supplied"] = channel->is_supplied();
    described["source"] = delivery ? delivery->endpoint : "";
    if (delivery && delivery->endpoint.empty()) {
      Add("error",
          fmt::format("channel {}: no orderer is reached: {}", name,
                      delivery->last_failure.empty() ? "not yet" : delivery->last_failure),
          "see peer.deliveryclient and the network between them; with peer.tls.clientAuthRequired, the relay shows "
          "its certificate, and asks its own clients for theirs");
    } else if (!channel->is_supplied()) {
      Add("error", fmt::format("channel {}: no new blocks come, so peers are sent away", name),
          "grapevine node status says more");
    }
  }

  // Peers have one list for all channels.
  void AddOverrides(const std::vector<std::string>& orderers, bool is_byzantine) {
    for (const std::string& orderer : orderers) {
      const bool is_known =
          std::ranges::any_of(overrides_, [&](const json& entry) { return entry["from"] == orderer; });
      if (!is_known) {
        json entry = {{"from", orderer}, {"to", peer_.endpoint()}};
        if (!ca_file_.empty()) entry["caCertsFile"] = ca_file_;
        overrides_.push_back(std::move(entry));
      }
      if (is_byzantine) return;
    }
  }

  runtime::RealPeer& peer_;
  const config::TlsConfig& tls_;
  std::string ca_file_;
  json findings_ = json::array();
  json overrides_ = json::array();
};

}  // namespace

json DescribeRelay(runtime::RealPeer& peer, const std::string& channel, const std::string& ca_file) {
  return RelayReport(peer, ca_file).Describe(channel);
}

}  // namespace grapevine::tools
