#include "admin/admin_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "base/base64.h"
#include "base/utc_time.h"
#include "channel/marks.h"
#include "config/siblings.h"
#include "delivery/orderer_endpoints.h"
#include "node/channels/declarations.h"
#include "runtime/fabric_erasure_watch.h"
#include "runtime/needs_check.h"
#include "runtime/operations_peer.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using nlohmann::json;

namespace {

// Tells the operator which Fabric peers the running peer's settings can strand (docs/protocol/mixed.md#settings).
// Adds a line for each such key, if the running channel has Fabric peers of this organisation. `leads` says whether
// this peer is a leader there. Call it on the peer's executor.
void AddSiblingWarnings(runtime::RealPeer& peer, const std::string& name, bool leads,
                        std::vector<std::string>& warnings) {
  const channel::GossipService& service = peer.node()->gossip();
  std::vector<std::string> siblings;
  for (const channel::ChannelMember& member : service.PeersOfChannel(name)) {
    if (service.IsInMyOrg(member.peer) && !channel::FollowsTrees(&member)) siblings.push_back(member.peer.endpoint);
  }
  const auto current = peer.FindConfig(name);
  if (siblings.empty() || current == nullptr) return;
  if (delivery::IsByzantine(peer.configuration().deliver, delivery::MakeOrdererSources(*current))) return;
  for (const config::ConfigFinding& hazard : config::FindSiblingHazards(peer.configuration())) {
    if (hazard.key == config::kBlockGossipKey && !leads) continue;
    warnings.push_back(fmt::format("beside Fabric's {}: {}", fmt::join(siblings, ", "), ToString(hazard)));
  }
}

std::string HexOrEmpty(const wire::PkiId& id) { return id == wire::PkiId() ? std::string() : id.ToHex(); }

const char* ToText(committer::CommitterState state) {
  switch (state) {
    case committer::CommitterState::kBuilding:
      return "building";
    case committer::CommitterState::kCurrent:
      return "current";
    case committer::CommitterState::kFailing:
      return "failing";
    case committer::CommitterState::kStopped:
      return "stopped";
    case committer::CommitterState::kNotValidated:
      return "notJudged";
  }
  return "";
}

json DescribeCodes(const committer::CodeCounts& counts) {
  std::uint64_t valid = 0;
  std::uint64_t invalid = 0;
  for (const auto& [code, count] : counts.transactions) {
    (code == validation::CodeName(0) ? valid : invalid) += count;
  }
  return {{"firstBlock", counts.first_block}, {"valid", valid}, {"invalid", invalid}, {"codes", counts.transactions}};
}

json DescribeValidation(const committer::CommitterStatus& status) {
  json validation = {
      {"state", ToText(status.state)}, {"height", status.height}, {"transactions", DescribeCodes(status.codes)}};
  if (status.time_left) {
    validation["secondsLeft"] = std::chrono::duration_cast<std::chrono::seconds>(*status.time_left).count();
  }
  if (!status.reason.empty()) validation["reason"] = status.reason;
  if (status.disputed) validation["disputed"] = true;
  return validation;
}

json DescribeDelivery(const delivery::DeliverState& state) {
  json delivery = {{"endpoint", state.endpoint}, {"failures", state.failures}, {"lastFailure", state.last_failure}};
  if (state.suspicion) {
    delivery["suspicion"] = {{"block", state.suspicion->block},
                             {"since", base::FormatRfc3339(state.suspicion->since)},
                             {"headersFrom", state.suspicion->headers_from}};
  }
  return delivery;
}

// What members say of themselves in the channels that the peer shares with them.
struct Shared {
  std::string channel;
  std::uint64_t height = 0;
  bool leader = false;
};
using SharedChannels = std::map<wire::PkiId, std::vector<Shared>>;

SharedChannels FindShared(runtime::RealPeer& peer) {
  SharedChannels shared;
  for (const std::string& name : peer.Channels()) {
    node::Channel* channel = peer.FindChannel(name);
    if (channel == nullptr) continue;
    const auto status = channel->status();
    shared[peer.pki_id()].push_back({name, status.height, status.leader});
    for (const auto& member : peer.node()->gossip().PeersOfChannel(name)) {
      shared[member.peer.pki_id].push_back(
          {name, member.properties.ledger_height, member.peer.pki_id == status.leader_pki_id});
    }
  }
  return shared;
}

json DescribeMember(const membership::Member& member, const SharedChannels& shared) {
  json channels = json::array();
  if (const auto found = shared.find(member.peer.pki_id); found != shared.end()) {
    for (const Shared& entry : found->second) {
      channels.push_back({{"channel", entry.channel}, {"height", entry.height}, {"leader", entry.leader}});
    }
  }
  return {{"pkiId", member.peer.pki_id.ToHex()},
          {"mspId", member.peer.organization},
          {"endpoint", member.peer.endpoint},
          {"externalEndpoint", member.peer.external_endpoint},
          {"alive", member.alive},
          {"self", false},
          {"channels", std::move(channels)}};
}

}  // namespace

std::string DescribeResuming(const std::string& channel) {
  return fmt::format("stop the peer and run `grapevine node resume -c {}`", channel);
}

base::Error NotInChannel(const runtime::RealPeer& peer, const std::string& channel) {
  const auto channels = peer.Channels();
  if (const auto stopped = peer.StoppedChannels().find(channel); stopped != peer.StoppedChannels().end()) {
    return {base::ErrorCode::kUnavailable,
            fmt::format("channel '{}' is stopped: {}", channel, stopped->second.message)};
  }
  if (std::ranges::binary_search(peer.PausedChannels(), channel)) {
    return {base::ErrorCode::kUnavailable,
            fmt::format("channel '{}' is paused: {}", channel, DescribeResuming(channel))};
  }
  if (const auto opening = peer.OpeningChannels(); std::ranges::binary_search(opening, channel)) {
    return {base::ErrorCode::kUnavailable, fmt::format("the ledger of channel '{}' is being opened", channel)};
  }
  return {base::ErrorCode::kNotFound,
          channel.empty() ? "name a channel"
          : channels.empty()
              ? fmt::format("the peer is not in channel '{}', nor in any other", channel)
              : fmt::format("the peer is not in channel '{}'; it is in {}", channel, fmt::join(channels, ", "))};
}

json DescribeChaincodes(runtime::RealPeer& peer, const std::string& channel) {
  json chaincodes = json::array();
  const auto* const invocable = peer.FindInvocable(channel);
  if (invocable == nullptr) return chaincodes;
  for (const auto& [name, chaincode] : *invocable) {
    json entry = {{"name", name},
                  {"version", chaincode.version},
                  {"sequence", chaincode.sequence},
                  {"packageId", chaincode.package_id},
                  {"running", peer.running_chaincodes()->IsRunning(chaincode.package_id)}};
    std::string failure = peer.running_chaincodes()->FailureOf(chaincode.package_id);
    if (!failure.empty()) entry["failure"] = std::move(failure);
    chaincodes.push_back(std::move(entry));
  }
  return chaincodes;
}

json DescribeChannel(runtime::RealPeer& peer, const std::string& name) {
  const ledger::Ledger& ledger = *peer.FindLedger(name);
  json info = {{"channel", name},
               {"height", ledger.height()},
               {"firstBlock", ledger.first_block()},
               {"currentBlockHash", base::EncodePaddedBase64(ledger.current_hash())}};
  if (const auto config = peer.FindConfig(name)) info["configSequence"] = config->sequence();
  node::Channel* channel = peer.FindChannel(name);
  if (channel == nullptr) return info;
  const auto status = channel->status();
  info["serving"] = {{"state", node::NameOf(channel->serving().state)}, {"reason", channel->serving().reason}};
  info["leader"] = status.leader;
  info["leaderPkiId"] = HexOrEmpty(status.leader_pki_id);
  if (status.deliver) info["delivery"] = DescribeDelivery(*status.deliver);
  info["stateTransfer"] = {{"active", status.state_transfer.active},
                           {"target", status.state_transfer.target},
                           {"requests", status.state_transfer.requests}};
  info["privateData"] = {{"sets", status.private_data.sets},
                         {"bytes", status.private_data.bytes},
                         {"missing", status.missing_private_data}};
  if (!status.private_data_trouble.empty()) info["privateData"]["trouble"] = status.private_data_trouble;
  if (!status.awaited_private_data.empty()) info["privateData"]["awaited"] = status.awaited_private_data;
  if (status.validation) info["validation"] = DescribeValidation(*status.validation);
  if (status.agreement) info["agreement"] = {{"block", status.agreement->block}, {"peer", status.agreement->peer}};
  if (status.trouble) info["trouble"] = status.trouble->message;
  if (!status.obstacle.empty()) info["obstacle"] = status.obstacle;
  info["supply"] = {{"knownHeight", status.supply.known_height},
                    {"source", status.supply.source},
                    {"bytesPerSecond", status.supply.bytes_per_second}};
  if (!status.supply.trouble.empty()) info["supply"]["trouble"] = status.supply.trouble;
  info["peers"] = peer.node()->gossip().PeersOfChannel(name).size();
  info["unseenOrganizations"] = json::array();
  for (const node::UnseenOrganization& unseen : channel->FindUnseenOrganizations()) {
    info["unseenOrganizations"].push_back(
        {{"mspId", unseen.msp_id}, {"cause", unseen.cause}, {"reason", unseen.reason}});
  }
  std::vector<std::string> warnings = peer.CertificateWarnings(name);
  if (!status.block_damage.empty()) warnings.push_back(status.block_damage);
  if (!status.agreement_trouble.empty()) warnings.push_back(status.agreement_trouble);
  for (std::string& line : runtime::ListLeftBehind(peer, name)) warnings.push_back(std::move(line));
  AddSiblingWarnings(peer, name, status.leader, warnings);
  if (std::string supplied = channel->rescue_trouble(); !supplied.empty()) warnings.push_back(std::move(supplied));
  if (const runtime::FabricErasureWatch* const erasure = peer.fabric_erasure()) {
    info["privateData"]["fabricErasurePending"] = erasure->IsPending(name, *channel);
    for (std::string& trouble : erasure->TroublesOf(name)) warnings.push_back(std::move(trouble));
  }
  if (!warnings.empty()) info["warnings"] = std::move(warnings);
  if (std::string rollback = peer.DescribeRollback(name); !rollback.empty()) info["rollback"] = std::move(rollback);
  if (peer.configuration().validation.enabled) info["chaincodes"] = DescribeChaincodes(peer, name);
  return info;
}

json DescribePeer(runtime::RealPeer& peer) {
  const auto& configuration = peer.configuration();
  json status = {{"id", configuration.id},
                 {"mspId", configuration.organization},
                 {"pkiId", peer.pki_id().ToHex()},
                 {"endpoint", peer.endpoint()},
                 {"externalEndpoint", peer.external_endpoint()},
                 {"tls", configuration.tls.enabled},
                 {"certificateExpires", base::FormatRfc3339(peer.identity().identity->not_after())},
                 {"dataFolder", configuration.data_folder}};
  if (!configuration.shared_folder.empty()) status["sharedFolder"] = configuration.shared_folder;
  const runtime::CertificateWatch& certificates = peer.certificates();
  for (const runtime::PeerCertificate& certificate : certificates.certificates()) {
    json entry = {{"use", ToString(certificate.use)}, {"expires", base::FormatRfc3339(certificate.expires)}};
    if (std::string notice = certificates.Describe(certificate); !notice.empty()) entry["notice"] = std::move(notice);
    status["certificates"].push_back(std::move(entry));
  }
  if (peer.node() != nullptr) {
    const auto sizes = peer.node()->gossip().membership().sizes();
    status["alive"] = sizes.alive;
    status["dead"] = sizes.dead;
    const std::string& obstacle = peer.node()->listing_obstacle();
    if (!obstacle.empty()) status["hiddenBecause"] = obstacle;
  }
  if (configuration.gossip.external_endpoint.empty()) {
    status["hiddenBecause"] =
        "peer.gossip.externalEndpoint is not set, so it sees no other organisation and cannot collect their "
        "endorsements";
  }
  for (const auto& failed : runtime::CheckReadiness(peer)) status["notReadyBecause"].push_back(failed.reason);
  status["ready"] = !status.contains("notReadyBecause");
  status["bootstrap"] = configuration.gossip.bootstrap;
  if (!peer.leftovers().empty()) status["warnings"] = peer.leftovers();
  if (peer.declarations() != nullptr) {
    for (const std::string& error : peer.declarations()->Errors()) status["warnings"].push_back(error);
  }
  for (const auto& [name, reason] : peer.LeftOutChannels()) {
    status["leftOutChannels"].push_back({{"channel", name}, {"reason", reason}});
  }
  status["channels"] = json::array();
  const std::vector<node::UnmetNeed> unmet = runtime::ListUnmetNeeds(peer);
  for (const std::string& name : peer.Channels()) {
    json& channel = status["channels"].emplace_back(DescribeChannel(peer, name));
    for (const node::UnmetNeed& need : unmet) {
      if (need.channel == name) channel["warnings"].push_back(need.ToString());
    }
  }
  for (const auto& [name, reason] : peer.StoppedChannels()) {
    status["channels"].push_back({{"channel", name}, {"stopped", reason.message}});
  }
  for (const std::string& name : peer.OpeningChannels()) {
    status["channels"].push_back({{"channel", name}, {"opening", true}});
  }
  for (const std::string& name : peer.PausedChannels()) {
    status["channels"].push_back({{"channel", name}, {"paused", true}});
  }
  return status;
}

json DescribePeers(runtime::RealPeer& peer, const std::string& channel) {
  json peers = json::array();
  if (peer.node() != nullptr) {
    const SharedChannels shared = FindShared(peer);
    auto& membership = peer.node()->gossip().membership();
    const auto add = [&](const membership::Member& member, bool is_self) {
      json entry = DescribeMember(member, shared);
      entry["self"] = is_self;
      const bool is_wanted = channel.empty() || std::ranges::any_of(entry["channels"], [&](const json& one) {
                               return one["channel"] == channel;
                             });
      if (is_wanted) peers.push_back(std::move(entry));
    };
    membership::Member self = peer.node()->gossip().SelfMembershipInfo();
    self.alive = true;
    add(self, true);
    for (const auto& member : membership.Members()) add(member, false);
    for (const auto& member : membership.DeadMembers()) add(member, false);
  }
  return {{"peers", std::move(peers)}};
}

}  // namespace grapevine::tools
