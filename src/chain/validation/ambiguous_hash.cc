#include "validation/ambiguous_hash.h"

#include <algorithm>

namespace grapevine::validation {

namespace {

bool SetsPolicyAlone(const state::NamespaceSet& set) {
  return std::ranges::any_of(set.metadata_writes, [&](const state::MetadataWrite& policy) {
    return std::ranges::find(set.writes, policy.key, &state::KeyWrite::key) == set.writes.end();
  });
}

}  // namespace

bool HasAmbiguousCommitHash(const ParsedBlock& block, base::ByteView codes, state::StateDatabase database) {
  if (database != state::StateDatabase::kCouchDb) return false;
  for (std::size_t i = 0; i < std::min(codes.size(), block.transactions.size()); ++i) {
    if (static_cast<std::uint8_t>(codes[i]) != state::kValid) continue;
    const auto& results = block.transactions[i].results;
    if (results && std::ranges::any_of(results->namespaces, SetsPolicyAlone)) return true;
  }
  return false;
}

}  // namespace grapevine::validation
