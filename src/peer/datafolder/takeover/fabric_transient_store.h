// The format of a Fabric peer's transient store, in which it looks for the private data of a block before it asks other
// peers (docs/reference/data-folder.md#beside-a-fabric-peer). The functions that take a store block on the disk; any
// thread. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::datafolder {

// An entry holds private data of one transaction. The Fabric peer keeps it until it commits the transaction, or until
// its ledger is far above the entry's height.
struct TransientEntry {
  std::string tx_id;  // It must not contain a zero byte, which separates the parts of a key.
  std::string name;   // A Fabric peer uses UUIDs.
  std::uint64_t height = 0;

  // Returns the entry as a part of a key, and reads it from there.
  std::string Encode() const;
  static std::optional<TransientEntry> Decode(base::ByteView encoded);
};

// The names of all entries that Grapevine writes begin with this.
inline constexpr base::ByteView kOwnTransientEntry = "grapevine-";

using VisitPushedSet = std::function<base::Result<void>(const privatestore::PushedSet&)>;

// Returns the entries of a channel whose names do not begin with `except`. It reads no private data.
base::Result<std::vector<TransientEntry>> ListTransientEntries(const base::KeyValueIndex& store,
                                                               const std::string& channel, base::ByteView except);
// Returns the sets of an entry, or none if the entry is missing or does not decode.
base::Result<std::vector<privatestore::PushedSet>> ReadTransientEntry(const base::KeyValueIndex& store,
                                                                      const std::string& channel,
                                                                      const TransientEntry& entry);
// Visits a channel's sets that the Fabric peer has put there itself. An error of `visit` ends it.
base::Result<void> ForEachTransientSet(const base::KeyValueIndex& store, const std::string& channel,
                                       const VisitPushedSet& visit);

void PutTransientEntry(base::IndexBatch& batch, const std::string& channel, const TransientEntry& entry,
                       const privatestore::PushedSet& set);
void DeleteTransientEntry(base::IndexBatch& batch, const std::string& channel, const TransientEntry& entry);

// Returns the keys that have the private data of all transactions whose ids begin with `tx_id_start`. Neither end of
// the range is the key of an entry.
privatestore::KeyRange TransientContentKeys(const std::string& channel, base::ByteView tx_id_start);

}  // namespace grapevine::datafolder
