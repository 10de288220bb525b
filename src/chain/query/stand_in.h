// Answers a query from another stored index while the one that CouchDB would choose is being built. Such a stand-in
// only finds the documents: the rows, their order and their bookmarks stay those of the chosen index.
//
// Pure functions, on the thread that uses the query.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "query/find.h"

namespace grapevine::query {

struct StandIn {
  // Tells how the entries are ordered, compared with the rows. The first is the cheapest.
  enum class Order : std::uint8_t {
    kSame,
    kByGroups,  // The groups are in order, but the rows of each must be sorted.
    kOther      // All rows are in one group.
  };

  IndexRange range{};  // It has all rows after the bookmark, and may have earlier ones.
  Order order = Order::kOther;
  std::vector<FieldPath> group_fields{};  // Documents whose sort keys of these fields are equal form a group.
};

// A range with so many entries is wide. Counting them takes some milliseconds.
inline constexpr std::size_t kEntriesOfWideRange = 10'000;

// Counts the entries in a range of a stored index, up to `max`.
using CountEntries = std::function<base::Result<std::size_t>(const IndexRange& range, std::size_t max)>;

// Chooses among the `stored` indexes, given by their columns. Returns nothing if none has all rows, or a scan is likely
// to find `max_rows` sooner. The errors are those of `count`.
base::Result<std::optional<StandIn>> ChooseStandIn(const Find& find, std::span<const std::vector<std::string>> stored,
                                                   std::size_t max_rows, const CountEntries& count);

}  // namespace grapevine::query
