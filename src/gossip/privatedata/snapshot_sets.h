// Private data from before the first block of a ledger that begins with a snapshot: the world state names the keys that
// are left of it. Internal to the library.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "follower/snapshot_reader.h"
#include "privatedata/collection_rights.h"
#include "privatedata/committed_chain.h"
#include "privatedata/committed_store.h"

namespace grapevine::privatedata {

// Notes as missing what the next `max_keys` keys tell of, if the organisation is a member of their collection; goes on
// behind `progress.snapshot_key`. Gives the places that were not known before. One job.
//
// The keys of the world state come first. Those of the kept snapshot follow, because a key that has got a policy since
// no longer has the version of its value's set. `hashes` has the place in the snapshot; if it is null, that pass
// restarts.
base::Result<std::vector<SetPlace>> NoteSnapshotSets(CommittedStore& store, CommittedChain& chain, RightsFinder& rights,
                                                     const std::string& organization, GatherProgress& progress,
                                                     std::shared_ptr<follower::SnapshotStateReader>& hashes,
                                                     std::size_t max_keys, base::WallTime now);

// What to keep of a set that was given for such a record.
struct VerifiedSet {
  std::string rwset;       // without keys that have another value now: nobody can tell any more what they were
  std::string key_hashes;  // the keys that are left, 32 bytes each
};
// Nothing if the world state has another value of a key, or if one is missing that the record knows and that was not
// purged. Of a key whose metadata was written last the set need not have a value: that is not here until it is written
// again.
base::Result<std::optional<VerifiedSet>> VerifySnapshotSet(const CommittedStore& store, CommittedChain& chain,
                                                           const SetPlace& place, const MissingRecord& record,
                                                           base::ByteView rwset);

}  // namespace grapevine::privatedata
