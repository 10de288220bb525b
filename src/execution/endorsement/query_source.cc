#include "endorsement/query_source.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace grapevine::endorsement {

using base::Result;

namespace {

// The result has no cursor if the index is not complete.
Result<QuerySource> OpenIndexRange(const follower::JudgedState& state, const RichQuery& query,
                                   const query::IndexRange& range) {
  QuerySource source;
  if (!query.collection.empty()) {
    GRAPEVINE_ASSIGN(source.collection, state.OpenPrivate(query.chaincode, query.collection, range));
  } else if (!range.columns.empty()) {
    GRAPEVINE_ASSIGN(source.index, follower::IndexCursor::Open(state, query.chaincode, range));
  }
  source.reads_fields = !range.columns.empty() && (source.index || source.collection);
  return source;
}

Result<QuerySource> OpenStandIn(const follower::JudgedState& state, const RichQuery& query, const query::Find& find,
                                const QuerySource& keys, std::size_t max_rows) {
  Result<std::vector<std::vector<std::string>>> stored;
  if (query.collection.empty()) stored = follower::IndexCursor::ListIndexes(state, query.chaincode);
  if (keys.collection != nullptr) stored = keys.collection->ListIndexes();
  if (!stored) return std::unexpected(stored.error());
  // If the package's indexes do not serve the query, only one of another package stands in.
  if (!find.index_range()) {
    for (const query::Index& index : query.indexes) std::erase(*stored, index.columns);
  }
  const auto count = [&](const query::IndexRange& range, std::size_t max) -> Result<std::size_t> {
    GRAPEVINE_ASSIGN(auto&& source, OpenIndexRange(state, query, range));
    if (!source.reads_fields) return max;
    return source.index ? source.index->Skip(max) : source.collection->Skip(max);
  };
  GRAPEVINE_ASSIGN(auto&& plan, query::ChooseStandIn(find, *stored, max_rows, count));
  if (!plan) return QuerySource();
  auto source = OpenIndexRange(state, query, plan->range);
  if (source) source->stand_in = std::move(plan);
  return source;
}

}  // namespace

Result<QuerySource> OpenQuerySource(const follower::JudgedState& state, const RichQuery& query, const query::Find& find,
                                    const query::IndexRange& keys, std::size_t max_rows) {
  const auto open_own = [&]() -> Result<QuerySource> {
    return find.index_range() ? OpenIndexRange(state, query, *find.index_range()) : QuerySource();
  };
  if (auto own = open_own(); !own || own->reads_fields) return own;
  auto by_key = OpenIndexRange(state, query, keys);
  if (!by_key) return by_key;
  if (auto other = OpenStandIn(state, query, find, *by_key, max_rows); !other || other->reads_fields) return other;
  // The private store has no snapshots, so the query's own index may just have replaced the stand-in.
  if (auto own = open_own(); !own || own->reads_fields) return own;
  return by_key;
}

}  // namespace grapevine::endorsement
