// Tells what a ledger's snapshot proves of the private data from before its first block. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "committer/snapshot_reader.h"
#include "committer/state_view.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// The keys that one set had in the snapshot. Both strings have 32 bytes for each key.
struct SnapshotKeys {
  std::string key_hashes;
  std::string value_hashes;
};

// A snapshot is ordered by key, and the store by block. So its hashes are first copied into the store, which sorts
// them, and are then taken out block by block.
//
// The Gatherer owns it, and one job at a time uses it. Calls block on the disk, and return the errors of the store and
// of the chain. Changes go into the store's batch.
class SnapshotSets {
 public:
  // `organization` is the own MSP id. The index must outlive this object.
  SnapshotSets(base::KeyValueIndex& index, const std::string& channel, std::string organization)
      : index_(index), prefix_(channel + '\0' + kProofKind), organization_(std::move(organization)) {}

  // Copies those of the next `max_keys` keys whose collections admit the organisation, and returns whether more are
  // left. The world state stands in for a snapshot whose files are absent or damaged.
  base::Result<bool> CopyPart(CommittedStore& store, committer::StateView& chain, RightsFinder& rights,
                              std::size_t max_keys);
  // Makes CopyPart begin again. Call it after an error.
  void Restart() { source_ = Source::kNone; }

  // Returns the first block from `first` on that has copied keys.
  base::Result<std::optional<std::uint64_t>> FindBlock(std::uint64_t first) const;
  // Returns the copied keys of a block, and deletes them.
  base::Result<std::map<SetPlace, SnapshotKeys>> Take(std::uint64_t block, base::IndexBatch& batch) const;

 private:
  enum class Source : std::uint8_t { kNone, kFiles, kWorldState };
  using CopyKey = std::function<base::Result<void>(const CollectionName&, const committer::HashedKey&)>;

  base::Result<void> Begin(CommittedStore& store, committer::StateView& chain);
  base::Result<bool> ReadFiles(std::size_t max_keys, const CopyKey& copy);
  base::Result<bool> ReadWorldState(committer::StateView& chain, std::size_t max_keys, const CopyKey& copy);

  base::KeyValueIndex& index_;
  std::string prefix_;
  std::string organization_;
  Source source_ = Source::kNone;
  std::map<std::string, CollectionName> collections_;  // These are still to be read, by their hashed namespaces.
  std::optional<committer::SnapshotStateReader> files_;
  std::string last_key_;  // The world state's first remaining collection was read up to this hash.
};

}  // namespace grapevine::privatestore
