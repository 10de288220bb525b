// A limit on calls that clients share, and that none of them can use up.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/handle.h"

namespace grapevine::services {

// One executor. A place may outlive it.
class SharedLimit {
 public:
  // The names of a client and of the ever larger groups to which it belongs. A group without a name has no share.
  using Names = std::array<std::string, 4>;

  // A `max` of 0 means that there is no limit.
  explicit SharedLimit(std::size_t max) : max_(max) {}
  SharedLimit(const SharedLimit&) = delete;
  SharedLimit& operator=(const SharedLimit&) = delete;

  // Returns a place, which lasts until the handle is destroyed, or nothing if the client or one of its groups has its
  // share. A share is a multiple of the free places. Alone, a client gets nine tenths of all places, and each larger
  // group half of the rest in addition; beside others they get less.
  std::optional<base::Handle> TakeNested(Names names) {
    std::array<Places::value_type*, kShares.size()> counts{};
    bool is_refused = false;
    for (std::size_t level = 0; level < counts.size(); ++level) {
      if (level > 0 && names[level].empty()) continue;
      counts[level] = &*places_[level].try_emplace(std::move(names[level])).first;
      is_refused |= max_ > 0 && counts[level]->second / kShares[level] >= max_ - taken_;
      ++counts[level]->second;
    }
    ++taken_;
    base::Handle place(lifetime_.Guard([this, counts] {
      --taken_;
      for (std::size_t level = 0; level < counts.size(); ++level) {
        Places::value_type* const count = counts[level];
        if (count != nullptr && --count->second == 0) places_[level].erase(places_[level].find(count->first));
      }
    }));
    if (is_refused) return std::nullopt;
    return place;
  }
  // Takes a place for a client whose only group is its organisation: PeerInfo::root_authority. An organisation can
  // issue any number of certificates.
  std::optional<base::Handle> Take(const std::string& client, const std::string& organization = {}) {
    return TakeNested({client, organization, {}, {}});
  }
  std::size_t taken() const { return taken_; }

 private:
  using Places = std::unordered_map<std::string, std::size_t>;
  static constexpr std::array<std::size_t, 4> kShares = {9, 19, 39, 79};

  std::size_t max_;
  std::size_t taken_ = 0;
  std::array<Places, kShares.size()> places_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::services
