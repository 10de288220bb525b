// The views that ask a peer as a user does, in `dev` and `explore` alike.
#include <nlohmann/json.hpp>
#include <utility>

#include "client/chaincode_status.h"
#include "client/printable.h"
#include "client/remote_ledger.h"
#include "client/user_json.h"
#include "dev/calls/shown_text.h"
#include "dev/page/transaction_describer.h"
#include "msp/channel_config.h"
#include "wire/field_writer.h"

namespace grapevine::app {

using base::Result;
using nlohmann::json;

namespace {

Result<json> ViewDefinitions(const LedgerQuestion& question, PeerClient& peer) {
  return DescribeChaincodeStatus(peer, question.channel, "", json());
}

Result<json> ViewMembers(const LedgerQuestion& question, PeerClient& peer) {
  const std::string& channel = question.channel;
  const auto bytes =
      peer.Propose({.channel = channel, .chaincode = "cscc", .arguments = {"GetChannelConfig", channel}});
  if (!bytes) return std::unexpected(bytes.error());
  const auto config = msp::ChannelConfig::FromEnvelope(channel, wire::FieldWriter().Bytes(1, *bytes).Take());
  if (!config) return std::unexpected(config.error());
  json answer = {{"consensus", (*config)->consensus_type()}, {"rows", json::array()}};
  // Discovery may be off, or refuse a user who can only read. The configuration is shown all the same.
  const auto discovered = peer.DiscoverPeers(channel);
  if (!discovered) answer["discoveryError"] = Printable(discovered.error().message);
  const auto peers = discovered.value_or(std::vector<DiscoveredPeer>());
  for (const auto& [msp_id, organization] : (*config)->application_organizations()) {
    json& row = answer["rows"].emplace_back(json{{"mspId", msp_id}});
    for (const msp::AnchorPeer& anchor : organization.anchor_peers)
      row["anchors"].push_back(fmt::format("{}:{}", anchor.host, anchor.port));
    for (const DiscoveredPeer& live : peers) {
      if (live.msp_id == msp_id)
        row["peers"].push_back({{"endpoint", Printable(live.endpoint)}, {"height", live.height}});
    }
  }
  for (const auto& [unused, organization] : (*config)->orderer_organizations()) {
    const auto& addresses = organization.addresses.empty() ? (*config)->orderer_addresses() : organization.addresses;
    answer["rows"].push_back({{"mspId", organization.msp_id}, {"orderers", addresses}});
  }
  return answer;
}

Result<json> ViewQuery(const LedgerQuestion& question, PeerClient& peer) {
  const LedgerViewBounds bounds;
  json answer;
  const auto read = [&](json& found) {
    for (json& entry : found.at("entries")) {
      const std::string value = BytesOfEntry(entry);
      entry = LinkToKey(entry.value("key", ""), bounds);
      entry["value"] = ShownValue(value, bounds.detail_value_bytes);
      const auto is_shallow = [](int depth, json::parse_event_t, json&) { return depth <= kMaxUserJsonDepth; };
      const json document = json::parse(value, is_shallow, false);
      for (const auto& member : document.items()) {
        if (!document.is_object() || entry["fields"].size() == bounds.rows) break;
        const std::string text = member.value().is_string() ? member.value().get<std::string>() : member.value().dump();
        entry["fields"][ShownValue(member.key(), bounds.row_value_bytes)] = ShownValue(text, bounds.row_value_bytes);
      }
    }
    answer = std::move(found);
  };
  const auto asked =
      AskState(peer, question.channel,
               {"Query", question.chaincode, question.query, question.bookmark, std::to_string(bounds.rows)}, read);
  if (!asked) return std::unexpected(asked.error());
  return answer;
}

}  // namespace

const std::array<PeerView, 3> kPeerViews = {
    {{"definitions", ViewDefinitions}, {"members", ViewMembers}, {"query", ViewQuery}}};

}  // namespace grapevine::app
