#include "host/private_data_report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/utc_time.h"
#include "host/admin_report.h"

namespace grapevine::app {

using nlohmann::json;

namespace {

constexpr std::size_t kMissingSetsOfPage = 10'000;  // read at a time
constexpr std::size_t kMaxShown = 100;              // per collection

struct MissingSets {
  json shown = json::array();
  base::WallTime since = base::WallTime::max();  // the time of the set that is missing longest
};

}  // namespace

PrivateDataFacts FindPrivateDataFacts(const node::ChannelPeer& peer, const channel::GossipService& gossip,
                                      const std::string& channel) {
  const privatedata::PrivateData& data = *peer.private_data();
  PrivateDataFacts facts{.channel = channel,
                         .height = data.gathered_to(),
                         .pushed = data.use(),
                         .collections = data.collections(),
                         .asked = {},
                         .loss = data.health().loss(),
                         .store = data.reader()};
  if (data.asked() == nullptr) return facts;
  std::map<wire::PkiId, std::string> names;
  for (const auto& member : gossip.PeersOfChannel(channel)) {
    names[member.peer.pki_id] = member.peer.remote().endpoint;
  }
  for (const auto& [collection, peers] : *data.asked()) {
    for (const wire::PkiId& asked : peers) {
      const auto name = names.find(asked);
      facts.asked[collection].insert(name == names.end() ? asked.ToHex() : name->second);
    }
  }
  return facts;
}

base::Result<json> DescribePrivateData(const PrivateDataFacts& facts) {
  if (!facts.store->IsOpen()) {
    return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is being opened: ask again soon");
  }
  std::map<privatedata::CollectionName, MissingSets> missing;
  for (std::optional<privatedata::SetPlace> last;;) {
    const auto records = facts.store->ListMissing(last, kMissingSetsOfPage);
    if (!records) return std::unexpected(records.error());
    for (const auto& [place, record] : *records) {
      MissingSets& sets = missing[{place.chaincode, place.collection}];
      sets.since = std::min(sets.since, record.since);
      if (sets.shown.size() >= kMaxShown) continue;
      sets.shown.push_back({{"block", place.block},
                            {"transaction", place.transaction},
                            {"id", record.tx_id},
                            {"since", base::FormatRfc3339(record.since)}});
    }
    if (records->size() < kMissingSetsOfPage) break;
    last = records->back().first;
  }
  json collections = json::array();
  for (const auto& [name, use] : facts.collections) {
    json collection = {{"chaincode", name.first}, {"collection", name.second}, {"sets", use.held},
                       {"bytes", use.bytes},      {"missing", use.missing},    {"expired", use.expired},
                       {"purged", use.purged}};
    if (const auto sets = missing.find(name); sets != missing.end()) {
      collection["missingSince"] = base::FormatRfc3339(sets->second.since);
      collection["missingSets"] = std::move(sets->second.shown);
    }
    const auto asked = facts.asked.find(name);
    if (use.missing > 0 && asked != facts.asked.end()) collection["asked"] = asked->second;
    collections.push_back(std::move(collection));
  }
  json description = {{"channel", facts.channel},
                      {"height", facts.height},
                      {"pushed", {{"sets", facts.pushed.sets}, {"bytes", facts.pushed.bytes}}},
                      {"collections", std::move(collections)}};
  if (facts.loss)
    description["lost"] = {{"height", facts.loss->end}, {"since", base::FormatRfc3339(facts.loss->since)}};
  return description;
}

}  // namespace grapevine::app
