#include "admin/private_data_report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "admin/admin_report.h"
#include "base/utc_time.h"
#include "privatestore/reading/completeness.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/store/query_guard.h"

namespace grapevine::tools {

using nlohmann::json;

namespace {

constexpr std::size_t kMissingSetsOfPage = 10'000;  // read at a time
// If more sets are missing, their places are not kept, and each collection reads its own.
constexpr std::size_t kMaxListedPlaces = 100'000;
constexpr std::size_t kMaxShown = 100;  // per collection

struct MissingSets {
  json shown = json::array();
  base::WallTime since = base::WallTime::max();  // the time of the set that is missing longest
};

std::unexpected<base::Error> PrivateStoreIsOpening() {
  return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is being opened: ask again soon");
}

base::Result<json> DescribeCompleteness(const privatestore::CommittedReader& store, const committer::StateView& state,
                                        const privatestore::CollectionName& name, bool checks_unseen,
                                        const privatestore::MissingPlaces* listed) {
  GRAPEVINE_ASSIGN(const auto& loss, privatestore::CountLoss(store, state, name, checks_unseen, listed));
  const bool is_incomplete = loss.keys > 0 && !loss.is_accepted;
  const char* const known = loss.keys > 0 ? "accepted" : loss.is_member ? "complete" : "notMember";
  json description = {{"state", is_incomplete     ? "incomplete"
                                : loss.is_counted ? known
                                                  : "unchecked"},
                      {"lackingKeys", loss.keys},
                      {"refusesQueries", is_incomplete}};
  if (loss.keys == privatestore::kMaxCountedLackingKeys) description["mayLackMore"] = true;
  if (loss.keys > 0) description.update({{"firstBlock", loss.first_block}, {"lastBlock", loss.last_block}});
  GRAPEVINE_ASSIGN(const auto& sets, privatestore::CountUnacceptedSets(store, name, state.height(), listed));
  if (sets.count > 0) description.update({{"unacceptedSets", sets.count}, {"lastSetBlock", sets.last_block}});
  if (loss.accepted_end > 0) description["acceptedThrough"] = loss.accepted_end - 1;
  return description;
}

// The rest of the status helps most when something is wrong, so a collection that cannot be checked fails nothing.
void AddCompleteness(const PrivateDataFacts& facts, const privatestore::MissingPlaces* listed, json& description) {
  const privatestore::QueryGuard* const guard = facts.store->guard();
  if (guard == nullptr || !facts.shown) return;
  description["incompleteQueries"] = guard->accepts_every_loss ? "answer" : "refuse";
  const auto state = facts.shown->AtOneMoment();
  if (!state) return;
  const bool checks_unseen = !description.contains("olderBlocks");  // Otherwise all collections would be read whole.
  for (json& collection : description["collections"]) {
    auto found = DescribeCompleteness(*facts.store, *state,
                                      {collection.value("chaincode", ""), collection.value("collection", "")},
                                      checks_unseen, listed);
    if (found) collection["completeness"] = std::move(*found);
  }
}

}  // namespace

PrivateDataFacts FindPrivateDataFacts(node::Channel& peer, const channel::GossipService& gossip,
                                      const std::string& channel) {
  const privatedata::PrivateData& data = *peer.private_data();
  PrivateDataFacts facts{.channel = channel,
                         .height = data.gathered_to(),
                         .pushed = data.use(),
                         .collections = data.collections(),
                         .asked = {},
                         .loss = data.health().loss(),
                         .store = data.reader(),
                         .unerased = data.unerased()};
  if (committer::Committer* const validator = peer.committer()) {
    facts.store = data.reader().PinnedAt(validator->shown().height);
    facts.shown = std::make_shared<const committer::ValidatedBlocks>(validator->shown_blocks());
  }
  for (const auto& [name, use] : facts.collections) {
    if (data.IsProlongedBy(name)) facts.prolonging.insert(name);
  }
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
  if (!facts.store->IsOpen()) return PrivateStoreIsOpening();
  GRAPEVINE_ASSIGN(const auto& progress, facts.store->ReadProgress());
  std::map<privatestore::CollectionName, MissingSets> missing;
  privatestore::MissingPlaces listed{.progress = progress, .places = {}};
  std::size_t count = 0;
  for (std::optional<privatestore::SetPlace> last;;) {
    GRAPEVINE_ASSIGN(const auto& records, facts.store->ListMissing(last, kMissingSetsOfPage));
    for (const auto& [place, record] : records) {
      MissingSets& sets = missing[{place.chaincode, place.collection}];
      if (++count <= kMaxListedPlaces) listed.places[privatestore::CollectionOf(place)].push_back(place);
      sets.since = std::min(sets.since, record.since);
      if (sets.shown.size() >= kMaxShown) continue;
      sets.shown.push_back({{"block", place.block},
                            {"transaction", place.transaction},
                            {"id", record.tx_id},
                            {"since", base::FormatRfc3339(record.since)}});
    }
    if (records.size() < kMissingSetsOfPage) break;
    last = records.back().first;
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
  const auto [purged, expired, uncommitted] = facts.unerased;
  description["unerased"] = {
      {"purged", purged}, {"expired", expired}, {"uncommitted", uncommitted}, {"fabric", facts.is_unerased_at_fabric}};
  if (facts.loss)
    description["lost"] = {{"height", facts.loss->end}, {"since", base::FormatRfc3339(facts.loss->since)}};
  // Only the store's first job finds out whether a comparison is needed.
  if (facts.height > 0 || progress.is_comparing) description["comparing"] = progress.is_comparing;
  // A channel without private data stores its progress only now and then.
  if (progress.older < progress.older_end && (progress.is_comparing || !facts.collections.empty())) {
    description["olderBlocks"] = {{"next", progress.older}, {"end", progress.older_end}};
  }
  AddCompleteness(facts, count <= kMaxListedPlaces ? &listed : nullptr, description);
  return description;
}

base::Result<json> DescribePrivateLoss(const PrivateDataFacts& facts, const privatestore::CollectionName& collection) {
  if (!facts.store->IsOpen()) return PrivateStoreIsOpening();
  const auto state = facts.shown->AtOneMoment();
  GRAPEVINE_ASSIGN(const auto& terms, state ? privatestore::FindCollection(*state, collection, state->height())
                                            : std::unexpected(state.error()));
  if (!terms) {
    return base::Fail(base::ErrorCode::kNotFound, "chaincode '{}' has no collection '{}' in channel {}",
                      collection.first, collection.second, facts.channel);
  }
  GRAPEVINE_ASSIGN(auto&& loss,
                   DescribeCompleteness(*facts.store, *state, collection, /*checks_unseen=*/true, nullptr));
  if (facts.prolonging.contains(collection)) loss["awaitedThrough"] = facts.height - 1;
  return loss;
}

}  // namespace grapevine::tools
