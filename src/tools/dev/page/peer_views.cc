// The views that ask a peer as a user does, in `dev` and `explore` alike.
#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.h"
#include "client/chaincode_status.h"
#include "client/printable.h"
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
      const std::string value = ShownValue(BytesOfEntry(entry), bounds.detail_value_bytes);
      entry = LinkToKey(entry.value("key", ""), bounds);
      entry["value"] = value;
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

Result<void> AskState(PeerClient& peer, const std::string& channel, std::vector<std::string> arguments,
                      const std::function<void(json&)>& read) {
  // Deeper values are dropped, because copying and printing JSON is recursive.
  static constexpr int kMaxAnswerDepth = 8;
  const auto text = peer.Propose({.channel = channel, .chaincode = "_state", .arguments = std::move(arguments)});
  if (!text) return std::unexpected(text.error());
  try {
    json answer = json::parse(*text, [](int depth, json::parse_event_t, json&) { return depth < kMaxAnswerDepth; });
    read(answer);
    return {};
  } catch (const json::exception& error) {
    return base::Fail(base::ErrorCode::kInvalid, "the peer's answer cannot be read: {}", error.what());
  }
}

std::string BytesOfEntry(const json& entry) {
  return entry.value("value", base::DecodeBase64(entry.value("valueBase64", "")).value_or(""));
}

}  // namespace grapevine::app
