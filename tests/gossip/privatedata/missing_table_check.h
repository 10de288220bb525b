// Derives all indexes of a MissingTable again from its records.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "privatedata/waiting/missing_table.h"

namespace grapevine::privatedata {

struct MissingTableCheck {
  // Returns the first rule that is broken, or an empty text.
  static std::string Of(const MissingTable& table) {
    std::array<std::size_t, MissingTable::kGroups> counts{};
    std::set<std::pair<base::SteadyTime, std::uint64_t>> timeouts;
    for (const auto& [place, entry] : table.records_) {
      if (entry.set.place != place || entry.groups.none() || entry.groups != MissingTable::GroupsOf(entry))
        return "a record is stale";
      for (std::size_t group = 0; group < MissingTable::kGroups; ++group) {
        if (entry.groups[group]) counts[group] += table.indexes_[group].count(place);
      }
      if (entry.wait > MissingTable::Wait::kNobody) continue;
      if (!table.fetches_.contains(place.block)) return "a set waits without a timeout";
      timeouts.emplace(table.fetches_.at(place.block).renewed, place.block);
    }
    for (std::size_t group = 0; group < MissingTable::kGroups; ++group) {
      const auto has_it = [&](const auto& record) { return record.second.groups[group]; };
      if (counts[group] != table.Count(group) ||
          std::cmp_not_equal(std::ranges::count_if(table.records_, has_it), table.Count(group)))
        return "an index differs from the records";
    }
    return timeouts == table.timeouts_ && timeouts.size() == table.fetches_.size()
               ? ""
               : "a fetch has no set, or no timeout";
  }
};

}  // namespace grapevine::privatedata
