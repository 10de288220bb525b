// Opens what a rich query reads: its own index, another one that stands in for it, or the keys.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "base/result.h"
#include "endorsement/rich_query.h"
#include "follower/index_cursor.h"
#include "follower/private_cursor.h"
#include "query/stand_in.h"

namespace grapevine::endorsement {

// The state must outlive it. If it has no cursor, the query scans.
struct QuerySource {
  std::optional<follower::IndexCursor> index{};
  std::shared_ptr<follower::PrivateCursor> collection{};
  bool reads_fields = false;  // The cursor reads an index of fields, and not a collection's keys.
  std::optional<query::StandIn> stand_in{};
};

// `keys` is the range without columns that a scan would read. It blocks on the disk, and fails if the stores do.
base::Result<QuerySource> OpenQuerySource(const follower::JudgedState& state, const RichQuery& query,
                                          const query::Find& find, const query::IndexRange& keys, std::size_t max_rows);

}  // namespace grapevine::endorsement
