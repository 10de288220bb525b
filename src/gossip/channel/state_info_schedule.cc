#include "channel/state_info_schedule.h"

#include <algorithm>

#include "channel/marks.h"

namespace grapevine::channel {

namespace {

bool DifferOnlyInHeight(const wire::Properties& a, const wire::Properties& b) {
  const auto is_same = [](const wire::Chaincode& one, const wire::Chaincode& other) {
    return one.name == other.name && one.version == other.version && one.metadata == other.metadata;
  };
  return a.left_channel == b.left_channel && std::ranges::equal(a.chaincodes, b.chaincodes, is_same);
}

}  // namespace

StateInfoSchedule::Members StateInfoSchedule::ToTell(const Members& members, base::SteadyTime now) {
  const auto& records = cache_.records();
  const auto own = records.find(self_);
  if (own == records.end()) return {};
  ++round_;
  const bool is_busy = former_.properties.ledger_height != own->second.properties.ledger_height;
  const bool has_other_news = !DifferOnlyInHeight(former_.properties, own->second.properties);
  former_ = own->second;
  Members due;
  for (const spreading::Peer* member : members) {
    const auto record = records.find(member->pki_id);
    if (record == records.end() || record->second.properties.left_channel) continue;
    Told& told = told_[member->pki_id];
    told.round = round_;
    if (has_other_news || told.incarnation != record->second.timestamp.incarnation) told.lacks_only_height = false;
    if (told.timestamp != own->second.timestamp || told.incarnation != record->second.timestamp.incarnation) {
      told.timestamp = own->second.timestamp;
      told.incarnation = record->second.timestamp.incarnation;
      told.copies = 0;
    }
    const bool can_wait = is_busy && told.lacks_only_height && HasRole(&record->second, kSummaryRole);
    if (told.copies == kCopies || (told.sent && now < *told.sent + (can_wait ? kBusyPause : kPause))) continue;
    ++told.copies;
    told.sent = now;
    told.lacks_only_height = true;
    due.push_back(member);
  }
  std::erase_if(told_, [this](const auto& entry) { return entry.second.round != round_; });
  return due;
}

StateInfoSchedule::Members StateInfoSchedule::ToAsk(const Members& members) {
  Members next;
  for (const bool has_joined : {true, false}) {
    wire::PkiId& last = has_joined ? last_joined_ : last_other_;
    const auto first = static_cast<std::size_t>(std::ranges::upper_bound(members, last, {}, &spreading::Peer::pki_id) -
                                                members.begin());
    for (std::size_t i = 0; i < members.size(); ++i) {
      const spreading::Peer* member = members[(first + i) % members.size()];
      if (cache_.records().contains(member->pki_id) != has_joined) continue;
      last = member->pki_id;
      next.push_back(member);
      break;
    }
  }
  return next;
}

}  // namespace grapevine::channel
