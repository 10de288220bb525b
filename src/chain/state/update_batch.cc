#include "state/update_batch.h"

#include "ledger/varint.h"

namespace grapevine::state {

std::optional<ChangedKey> FindChange(const UpdateBatch& batch, base::ByteView name_space, base::ByteView collection,
                                     base::ByteView key) {
  const auto found = batch.find(name_space);
  if (found == batch.end()) return std::nullopt;
  if (collection.empty()) return found->second.keys.Find(key);
  const auto hashed = found->second.collections.find(collection);
  return hashed == found->second.collections.end() ? std::nullopt : hashed->second.Find(key);
}

void BlockHistory::Add(base::ByteView name_space, base::ByteView key, std::uint64_t transaction) {
  if (runs_.empty() || runs_.back().transaction != transaction || runs_.back().name_space != name_space) {
    runs_.push_back({std::string(name_space), transaction});
  }
  ledger::AppendVarint(runs_.back().keys, key.size());
  runs_.back().keys += key;
}

void BlockHistory::ForEach(const Visit& visit) const {
  for (const Run& run : runs_) {
    ledger::ByteReader keys(run.keys);
    while (const auto key = keys.LengthPrefixed()) visit(run.name_space, *key, run.transaction);
  }
}

}  // namespace grapevine::state
