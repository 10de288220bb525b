#include "scenario/wire_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <vector>

#include "comm/message_kind.h"
#include "ledger/block.h"
#include "msp/channel_mac.h"
#include "scenario/machines.h"
#include "wire/tag.h"

namespace grapevine::scenario {
namespace {

std::vector<wire::Envelope> EmbeddedEnvelopes(const wire::Message& message) {
  if (const auto* request = message.As<wire::MembershipRequest>()) return {request->self_information};
  if (const auto* update = message.As<wire::PullUpdate>()) return update->data;
  const auto* response = message.As<wire::MembershipResponse>();
  if (response == nullptr) return {};
  std::vector<wire::Envelope> members = response->alive;
  members.insert(members.end(), response->dead.begin(), response->dead.end());
  return members;
}

std::span<const wire::BlockPayload> CarriedBlocks(const wire::Message& message) {
  if (const auto* data = message.As<wire::DataMessage>()) return {&data->payload, 1};
  if (const auto* response = message.As<wire::StateResponse>()) return response->payloads;
  return {};
}

// Ignores the sets of the collection `except`.
bool CarriesPrivateData(const wire::Message& message, std::string_view except = {}) {
  if (const auto* response = message.As<wire::PrivateDataResponse>()) {
    return std::ranges::any_of(response->elements,
                               [&](const auto& set) { return !set.rwsets.empty() && set.digest.collection != except; });
  }
  if (const auto* push = message.As<wire::PrivateDataMessage>()) return push->collection != except;
  return except.empty() &&
         std::ranges::any_of(CarriedBlocks(message), [](const auto& block) { return !block.private_data.empty(); });
}

bool WasOrdered(const simulation::OrderedChain& chain, const wire::BlockPayload& payload) {
  const auto block = ledger::ParseBlock(payload.block);
  return block && block->header.number == payload.number && payload.number < chain.height() &&
         block->transactions == ledger::ParseBlock(chain.block(payload.number))->transactions;
}

}  // namespace

WireCheck::WireCheck(const Stage& stage, InspectionMeter& meter) : stage_(stage), meter_(meter) {
  for (const auto& [channel, state] : stage.chains()) {
    for (const auto& [id, index] : stage.peers()) channels_by_mac_[msp::ChannelMac(id, channel).ToString()] = channel;
  }
}

void WireCheck::Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) {
  if (from == kStranger || to == kStranger) return;
  const Stage::Machine& sender = stage_.machines()[from];
  const Stage::Machine& receiver = stage_.machines()[to];
  if (!sender.peer || !receiver.peer) return;
  const Route route{sender.organization, receiver.organization};
  const auto envelope = wire::Envelope::Decode(message);
  // The peers of one organisation have no secrets from each other.
  if (!envelope || (route.from == route.to && !comm::IsTransfer(comm::KindOf(*envelope)))) return;
  const auto decoded = wire::DecodeMessage(envelope->payload());
  if (!decoded || decoded->tag == wire::Tag::kUndefined || decoded->nonce == kWrongRequestNonce) return;
  if (const auto* data = decoded->As<wire::DataMessage>()) pushed_.emplace(data->payload.number, to, decoded->channel);
  if (const char* rule = Check(*envelope, *decoded, route)) {
    meter_.Report("wrongMessages", sender.name,
                  fmt::format("sent {} to {}: {}", wire::TypeName(decoded->content), receiver.name, rule));
  }
}

const char* WireCheck::Check(const wire::Envelope& envelope, const wire::Message& message, const Route& route) const {
  if (const char* rule = route.from == route.to ? nullptr : CheckDisclosure(envelope, message, route)) return rule;
  for (const wire::Envelope& part : EmbeddedEnvelopes(message)) {
    const auto decoded = wire::DecodeMessage(part.payload());
    if (const char* rule = decoded ? Check(part, *decoded, route) : "an element is malformed") return rule;
  }
  base::ByteView mac;
  if (const auto* info = message.As<wire::StateInfo>()) mac = info->channel_mac;
  if (const auto* request = message.As<wire::StateInfoPullRequest>()) mac = request->channel_mac;
  const auto named = channels_by_mac_.find(mac);
  const auto chain = stage_.chains().find(named == channels_by_mac_.end() ? message.channel : named->second);
  return chain == stage_.chains().end() ? nullptr : CheckChannel(chain->second, message, route);
}

const char* WireCheck::CheckDisclosure(const wire::Envelope& envelope, const wire::Message& message,
                                       const Route& route) const {
  if (envelope.has_secret()) return "an internal endpoint leaves its organisation";
  if (message.As<wire::DataMessage>() != nullptr || message.As<wire::LeadershipMessage>() != nullptr ||
      wire::PullTypeOf(message) == wire::PullType::kBlock) {
    return "elections and the gossip of blocks stay in their organisation";
  }
  auto subject = stage_.peers().end();
  if (const auto* alive = message.As<wire::AliveMessage>()) subject = stage_.peers().find(alive->membership.pki_id);
  if (const auto* identity = message.As<wire::PeerIdentity>()) subject = stage_.peers().find(identity->pki_id);
  if (subject == stage_.peers().end()) return nullptr;
  const std::string& origin = stage_.machines()[subject->second].organization;
  return origin == route.from || origin == route.to ? nullptr : "it discloses a peer of a third organisation";
}

const char* WireCheck::CheckChannel(const Stage::ChainState& state, const wire::Message& message,
                                    const Route& route) const {
  // Fabric's peer answers every request for private data too, if only with nothing.
  if (message.As<wire::PrivateDataResponse>() != nullptr && !CarriesPrivateData(message)) return nullptr;
  if (!Stage::HasMember(state, route.to)) return "the receiver is not in the channel";
  // Siblings also share their organisation's approvals.
  if (route.from != route.to &&
      CarriesPrivateData(message, Has(state.private_members, route.to) ? kBankCollection : "")) {
    return "the receiver is not in the collection";
  }
  const auto was_ordered = [&](const wire::BlockPayload& block) { return WasOrdered(*state.chain, block); };
  return std::ranges::all_of(CarriedBlocks(message), was_ordered) ? nullptr : "a block is not the orderers'";
}

}  // namespace grapevine::scenario
