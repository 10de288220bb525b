// The sets that a channel's store held under an earlier ledger. No reader sees them. Each of their keys returns to the
// store when the present ledger proves it, and the others wait for a ledger that does. Internal to the library.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// What the store knew of a ledger that was replaced or shortened.
struct EarlierLedger {
  std::uint64_t height = 0;                 // Its sets belong to blocks below this height.
  std::string last_hash{};                  // The last of these blocks has this hash. Releases up to 0.5 left none.
  std::uint64_t purged_to = 0;              // The purges of the blocks below this height were applied.
  std::vector<std::string> transactions{};  // The ledger had transactions with these ids.
};
using EarlierLedgers = std::map<std::string, EarlierLedger>;  // The keys are ids of 32 bytes.

struct EarlierSet {
  std::string ledger;  // This id need not be that of a known ledger.
  std::string rwset;   // It is empty if all keys were purged, or if the set was awaited in vain.
};
using EarlierSetsByPlace = std::map<SetPlace, std::vector<EarlierSet>>;

// A view of one channel's keys in the private data store, which must outlive it. Any thread may use it. Calls block on
// the disk, and return the store's errors. Changes go into a batch that the caller writes.
class EarlierSets {
 public:
  EarlierSets(base::KeyValueIndex& index, const std::string& channel) : index_(index), prefix_(channel + '\0') {}

  // Returns the first block from `first` on that has such a set.
  base::Result<std::optional<std::uint64_t>> FindBlock(std::uint64_t first) const;
  base::Result<EarlierSetsByPlace> Read(std::uint64_t block) const;
  void Put(const SetPlace& place, const EarlierSet& set, base::IndexBatch& batch) const;
  void Remove(const SetPlace& place, const std::string& ledger, base::IndexBatch& batch) const;

  base::Result<EarlierLedgers> ReadLedgers() const;
  // Returns the new ledger's id.
  base::Result<std::string> AddLedger(const EarlierLedger& ledger, base::IndexBatch& batch) const;
  void RemoveLedger(const std::string& id, base::IndexBatch& batch) const;

  // Turns the next held sets into sets of that ledger, and deletes the records that were derived from its blocks.
  // `cursor` is empty before the first call and after the last one.
  base::Result<void> SetAsidePart(const std::string& ledger, std::string& cursor, base::IndexBatch& batch) const;

 private:
  base::KeyValueIndex& index_;
  std::string prefix_;
};

}  // namespace grapevine::privatestore
