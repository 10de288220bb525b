// Runs a rich query on a chaincode's public state without calling the chaincode, for `state query`, `_state` and the
// web UI. Each call does a bounded part of the work, so a client cancels a scan by not asking for the next part.
#pragma once

#include <cstddef>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.h"
#include "committer/state_view.h"
#include "endorsement/package_indexes.h"

namespace grapevine::services {

inline constexpr std::size_t kMaxDirectQueryBytes = 64UL << 10;
inline constexpr std::size_t kMaxDirectQueryRows = 1000;

struct DirectQuery {
  std::string chaincode;
  std::string text;
  std::string bookmark{};
  std::shared_ptr<const endorsement::PackageIndexes> indexes{};  // null: the peer keeps none for the chaincode
  // An answer ends with a bookmark at the first of these three bounds. A slice is a few milliseconds of work.
  std::size_t max_rows = kMaxDirectQueryRows;
  std::size_t max_bytes = 2UL << 20;
  std::size_t usual_slices = 5;
  // A query that sorts or skips rows cannot be resumed, and fails after this many slices.
  std::size_t max_slices = 100;
};

// Returns {"entries": [{"key", "value" or "valueBase64"}], "documentsRead", "scan", "keepsIndexes"}, and if they apply
// "index" (a name), "suggestedIndex" (the text of a file), "sortLacksIndex" and "bookmark" (where the rest begins). It
// blocks on the disk. kInvalid names the place of a mistake, and kExhausted the bound that was reached.
base::Result<nlohmann::json> RunDirectQuery(const committer::StateView& state, const DirectQuery& query);

}  // namespace grapevine::services
