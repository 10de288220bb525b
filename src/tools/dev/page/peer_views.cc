// The views that ask a peer as a user does, in `dev` and `explore` alike.
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "client/chaincode_status.h"
#include "client/printable.h"
#include "client/remote_ledger.h"
#include "dev/calls/shown_text.h"
#include "dev/page/transaction_describer.h"
#include "msp/channel_config.h"
#include "state/json_object.h"
#include "wire/field_writer.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

Result<json> ViewDefinitions(const LedgerQuestion& question, PeerClient& peer) {
  return DescribeChaincodeStatus(peer, question.channel, "", json());
}

Result<json> ViewMembers(const LedgerQuestion& question, PeerClient& peer) {
  const std::string& channel = question.channel;
  GRAPEVINE_ASSIGN(const auto& bytes,
                   peer.Propose({.channel = channel, .chaincode = "cscc", .arguments = {"GetChannelConfig", channel}}));
  GRAPEVINE_ASSIGN(const auto& config,
                   msp::ChannelConfig::FromEnvelope(channel, wire::FieldWriter().Bytes(1, bytes).Take()));
  json answer = {{"consensus", config->consensus_type()}, {"rows", json::array()}};
  // Discovery may be off, or refuse a user who can only read. The configuration is shown all the same.
  const auto discovered = peer.DiscoverPeers(channel);
  if (!discovered) answer["discoveryError"] = Printable(discovered.error().message);
  const auto peers = discovered.value_or(std::vector<DiscoveredPeer>());
  for (const auto& [msp_id, organization] : config->application_organizations()) {
    json& row = answer["rows"].emplace_back(json{{"mspId", msp_id}});
    for (const msp::AnchorPeer& anchor : organization.anchor_peers)
      row["anchors"].push_back(fmt::format("{}:{}", anchor.host, anchor.port));
    for (const DiscoveredPeer& live : peers) {
      if (live.msp_id == msp_id)
        row["peers"].push_back({{"endpoint", Printable(live.endpoint)}, {"height", live.height}});
    }
  }
  for (const auto& [unused, organization] : config->orderer_organizations()) {
    const auto& addresses = organization.addresses.empty() ? config->orderer_addresses() : organization.addresses;
    answer["rows"].push_back({{"mspId", organization.msp_id}, {"orderers", addresses}});
  }
  return answer;
}

// Takes the members of an object from its text, because parsing would round long numbers.
void AddQueryColumns(base::ByteView value, const LedgerViewBounds& bounds, json& entry) {
  std::vector<base::ByteView> names;  // These are parts of `value`, with their quotes.
  const bool is_object = state::ReadJsonObject(value, [&](const state::JsonToken& token) {
    if (token.kind == state::JsonToken::Kind::kName && token.depth == 1 && names.size() <= bounds.rows)
      names.emplace_back(token.text.data() - 1, token.text.size() + 2);
    return true;
  });
  const auto show = [&](base::ByteView text) {
    const json parsed = text.starts_with('"') ? json::parse(text, nullptr, false) : json();
    return ShownValue(parsed.is_string() ? parsed.get<std::string>() : std::string(text), bounds.row_value_bytes);
  };
  for (std::size_t i = 0; is_object && i < names.size() && i < bounds.rows; ++i) {
    base::ByteView rest(names[i].end(), i + 1 < names.size() ? names[i + 1].begin() : value.end());
    rest.remove_prefix(rest.find(':') + 1);
    entry["fields"][show(names[i])] = show(base::Trim(rest.substr(0, rest.find_last_of(",}"))));
  }
}

Result<json> ViewQuery(const LedgerQuestion& question, PeerClient& peer) {
  const LedgerViewBounds bounds;
  json answer;
  const auto read = [&](json& found) {
    for (json& entry : found.at("entries")) {
      const std::string value = BytesOfEntry(entry);
      entry = LinkToKey(entry.value("key", ""), bounds);
      entry["value"] = ShownValue(value, bounds.detail_value_bytes);
      AddQueryColumns(value, bounds, entry);
    }
    answer = std::move(found);
  };
  GRAPEVINE_TRY(AskState(peer, question.channel,
                         {"Query", question.chaincode, question.query, question.bookmark, std::to_string(bounds.rows)},
                         read));
  return answer;
}

}  // namespace

const std::array<PeerView, 3> kPeerViews = {
    {{"definitions", ViewDefinitions}, {"members", ViewMembers}, {"query", ViewQuery}}};

}  // namespace grapevine::tools
