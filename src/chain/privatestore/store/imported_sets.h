// Committed private data that was imported from a Fabric peer's store, and waits until its block is validated here.
//
// The sets are stored by block and transaction number, as Fabric stores them, so an import needs no blocks. They are
// written only while the peer does not run. The Gatherer checks them against their blocks and removes them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "privatestore/sets/committed_sets.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Keys of this kind have a place, and their values are private read-write sets. set_keys.h has the other kinds.
inline constexpr char kImportedKind = 'i';

// A view of one channel's keys in the private data store, which must outlive it. Any thread; reads block on the disk,
// and fail with the errors of the store. Changes are added to a batch that the caller writes.
class ImportedSets {
 public:
  ImportedSets(base::KeyValueIndex& index, const std::string& channel) : index_(index), prefix_(channel + '\0') {}

  void Add(const SetPlace& place, base::ByteView rwset, base::IndexBatch& batch) const;
  void Remove(const SetPlace& place, base::IndexBatch& batch) const;
  // Removes all sets and the import's positions, and writes that itself.
  base::Result<void> Clear() const;

  // Returns the block at which the next import continues: all sets of lower blocks were imported.
  base::Result<std::uint64_t> Position() const;
  void SetPosition(std::uint64_t block, base::IndexBatch& batch) const;
  // Returns the height up to which the Fabric peer's world state was compared with the store, or 0 unless the store had
  // this base::kDamageMark then.
  base::Result<std::uint64_t> ComparedHeight(base::ByteView damage) const;
  void SetComparedHeight(std::uint64_t height, base::ByteView damage, base::IndexBatch& batch) const;

  // Returns whether a set waits for this place.
  base::Result<bool> Has(const SetPlace& place) const;
  // Returns the first block from `first` on for which a set waits.
  base::Result<std::optional<std::uint64_t>> FindBlock(std::uint64_t first) const;
  base::Result<std::map<SetPlace, std::string>> Read(std::uint64_t block) const;

 private:
  base::KeyValueIndex& index_;
  std::string prefix_;
};

}  // namespace grapevine::privatestore
