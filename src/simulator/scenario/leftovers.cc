#include "scenario/leftovers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

#include "channel/withdrawal.h"

namespace grapevine::scenario {
namespace {

constexpr const char* kIdleGauges[] = {"gossip_channel_blocks_beyond_window",
                                       "gossip_comm_receive_queue_length",
                                       "gossip_payload_buffer_size",
                                       "grapevine_admission_memory_bytes",
                                       "grapevine_admission_waiting_calls",
                                       "grapevine_blocks_damaged",
                                       "grapevine_judgement_trouble",
                                       "grapevine_ledger_trouble",
                                       "grapevine_private_data_trouble",
                                       "grapevine_state_differing_peers",
                                       "grapevine_state_disputed",
                                       "grapevine_supply_blocks_behind",
                                       "grapevine_supply_stalled"};

// A counter counts faults if it has one of these as its name, or as the value of a label.
constexpr std::string_view kFaultWords[] = {"gossip_channel_repair_fetches",
                                            "gossip_emitter_dropped",
                                            "gossip_privdata_requests_dropped",
                                            "broken",
                                            "budget",
                                            "busy",
                                            "full",
                                            "queue_full",
                                            "subscriber_full",
                                            "too_many",
                                            "too_many_of_peer",
                                            "MAC",
                                            "malformed",
                                            "signature",
                                            "tag",
                                            "wrong_type"};

}  // namespace

void FindUnfinishedWork(const Stage& stage, const Stage::Machine& machine, Complaints& found) {
  const auto& gauges = machine.host->metrics().gauges();
  for (const char* name : kIdleGauges) {
    const auto family = gauges.find(name);
    if (family == gauges.end()) continue;
    for (const auto& [labels, gauge] : family->second.members) {
      if (gauge->value() != 0) found.emplace(machine.name, fmt::format("{} {} is not 0", name, labels));
    }
  }
  for (const comm::PeerState& link : machine.peer->gossip().comm().Peers()) {
    if (link.queued > 0 && !link.dialling) found.emplace(machine.name, "holds messages for " + link.endpoint);
  }
  for (const auto& [channel, state] : stage.chains()) {
    node::Channel* const peer = machine.peer->Find(channel);
    if (peer == nullptr) continue;
    if (peer->blocks().pending_bytes() > 0) found.emplace(machine.name, "holds blocks of " + channel);
    const node::ChannelStatus status = peer->status();
    for (const std::string& trouble : {status.obstacle, status.agreement_trouble, status.block_damage}) {
      if (!trouble.empty()) found.emplace(machine.name, trouble);
    }
  }
  if (stage.scenario().has_applications() && !machine.peer->is_ready()) found.emplace(machine.name, "is not ready");
}

void FindWrongViews(const Stage& stage, const Stage::Machine& machine, const std::string& channel, Complaints& found) {
  const auto members = machine.peer->gossip().PeersOfChannel(channel);
  const wire::PkiId leader = machine.peer->Find(channel)->status().leader_pki_id;
  for (const auto& [id, index] : stage.peers()) {
    const Stage::Machine& other = stage.machines()[index];
    if (&other == &machine || !other.running) continue;
    const auto require = [&](bool is_right, const char* what) {
      if (!is_right)
        found.emplace(machine.name, fmt::format("is wrong about {}'s {} in {}", other.name, what, channel));
    };
    const node::Channel* const joined = other.peer->Find(channel);
    const auto member = std::ranges::find(members, id, [](const auto& known) { return known.peer.pki_id; });
    require((member != members.end()) == (joined != nullptr), "membership");
    if (member == members.end() || joined == nullptr || other.models_fabric) continue;
    require(member->peer.endpoint == other.peer->endpoint(), "endpoint");
    require(member->properties.ledger_height == other.peer->height(channel), "height");
    const bool has_bank = std::ranges::count(member->properties.chaincodes, kBank, &wire::Chaincode::name) == 1;
    require(has_bank || !stage.scenario().has_applications(), "chaincodes");
    require(!channel::IsWithdrawn(member->properties), "withdrawal");
    if (machine.elects && other.elects && other.organization == machine.organization) {
      require(joined->status().leader == (leader == id), "leadership");
    }
  }
}

std::map<std::string, std::uint64_t> ReadFaultCounters(const Stage::Machine& machine) {
  const auto is_fault = [](std::string_view word) { return std::ranges::count(kFaultWords, word) > 0; };
  std::map<std::string, std::uint64_t> counts;
  for (const auto& [name, family] : machine.host->metrics().counters()) {
    for (const auto& [labels, counter] : family.members) {
      if (counter->value() == 0) continue;
      if (is_fault(name) || std::ranges::any_of(labels, is_fault, &base::Labels::value_type::second)) {
        counts[fmt::format("{} {}", name, labels)] = counter->value();
      }
    }
  }
  return counts;
}

}  // namespace grapevine::scenario
