#include "privatedata/waiting/prolonged_wait.h"

#include <algorithm>
#include <utility>

namespace grapevine::privatedata {

void ProlongedWait::SetOldest(std::optional<base::SteadyTime> began, base::SteadyTime now) {
  if (!began || now >= limit()) signs_.clear();
  began_ = began;
}

// The wait begins again when the set's block has come, however late its endorsers turn out to be unreachable. So the
// last block of a holder that has died waits no longer than any block.
bool ProlongedWait::NoteUnreachable(const privatestore::SetPlace& place, base::SteadyTime since, base::SteadyTime now) {
  if (!began_ || now - *began_ < kSearchTime || now >= limit() || is_asking_ || place.block < chain_end_) return false;
  const privatestore::CollectionName collection = privatestore::CollectionOf(place);
  if (incomplete_.contains(collection)) return false;
  if (asked_ < *began_) {
    asked_ = now;
    is_asking_ = true;
    return true;
  }
  base::SteadyTime& sign = signs_.try_emplace(collection, since).first->second;
  sign = std::max(sign, since);
  return false;
}

void ProlongedWait::SetChainEnd(std::optional<std::uint64_t> height) {
  is_asking_ = false;
  if (height) {
    chain_end_ = *height;
  } else {
    asked_ = base::SteadyTime::min();
  }
}

void ProlongedWait::SetIncomplete(std::set<privatestore::CollectionName> collections) {
  incomplete_ = std::move(collections);
  std::erase_if(signs_, [this](const auto& sign) { return incomplete_.contains(sign.first); });
}

base::SteadyTime ProlongedWait::end() const {
  base::SteadyTime end = base::SteadyTime::min();
  for (const auto& [collection, sign] : signs_) end = std::max(end, sign + threshold_);
  return std::min(end, limit());
}

bool ProlongedWait::IsProlongedBy(const privatestore::CollectionName& collection, base::SteadyTime now) const {
  const auto sign = signs_.find(collection);
  return sign != signs_.end() && now < std::min(sign->second + threshold_, limit());
}

}  // namespace grapevine::privatedata
