#include "channel/state_info_schedule.h"

#include <algorithm>

namespace grapevine::channel {

StateInfoSchedule::Members StateInfoSchedule::ToTell(const Members& members, base::SteadyTime now) {
  const auto& records = cache_.records();
  const auto own = records.find(self_);
  if (own == records.end()) return {};
  ++round_;
  Members due;
  for (const gossip::Peer* member : members) {
    const auto record = records.find(member->pki_id);
    if (record == records.end() || record->second.properties.left_channel) continue;
    Told& told = told_[member->pki_id];
    told.round = round_;
    if (told.timestamp != own->second.timestamp || told.incarnation != record->second.timestamp.incarnation) {
      told.timestamp = own->second.timestamp;
      told.incarnation = record->second.timestamp.incarnation;
      told.copies = 0;
    }
    if (told.copies == kCopies || now < told.next) continue;
    ++told.copies;
    told.next = now + kPause;
    due.push_back(member);
  }
  std::erase_if(told_, [this](const auto& entry) { return entry.second.round != round_; });
  return due;
}

StateInfoSchedule::Members StateInfoSchedule::ToAsk(const Members& members) {
  Members next;
  for (const bool has_joined : {true, false}) {
    wire::PkiId& last = has_joined ? last_joined_ : last_other_;
    const auto first =
        static_cast<std::size_t>(std::ranges::upper_bound(members, last, {}, &gossip::Peer::pki_id) - members.begin());
    for (std::size_t i = 0; i < members.size(); ++i) {
      const gossip::Peer* member = members[(first + i) % members.size()];
      if (cache_.records().contains(member->pki_id) != has_joined) continue;
      last = member->pki_id;
      next.push_back(member);
      break;
    }
  }
  return next;
}

}  // namespace grapevine::channel
