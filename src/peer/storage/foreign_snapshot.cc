#include "storage/foreign_snapshot.h"

#include <algorithm>
#include <string>

#include "follower/snapshot_files.h"
#include "follower/snapshot_reader.h"
#include "privatedata/store/committed_store.h"
#include "privatedata/store/earlier_sets.h"

namespace grapevine::runtime {

base::Result<void> RefuseForeignSnapshot(const follower::SnapshotSource& snapshot, base::KeyValueIndex& private_data) {
  GRAPEVINE_ASSIGN(const auto& info, follower::ReadSnapshotInfo(snapshot));
  // The snapshot may be that of sets which an earlier mistake has hidden.
  if (privatedata::EarlierSets(private_data, info.channel).FindBlock(0).value_or(std::nullopt)) return {};
  // An unreadable store does not prevent the join, which destroys nothing.
  const auto samples = privatedata::CommittedReader(private_data, info.channel).ListSamples(info.last_block + 1);
  if (!samples || samples->empty()) return {};
  GRAPEVINE_ASSIGN(auto&& ids,
                   follower::SnapshotFileReader::Open(snapshot, std::string(follower::kTransactionIdsPair) + ".data"));
  for (auto more = ids.HasMore(); !more || *more; more = ids.HasMore()) {
    if (!more) return std::unexpected(more.error());
    GRAPEVINE_ASSIGN(const auto& id, ids.ReadBytes());
    if (std::ranges::count(*samples, id) > 0) return {};
  }
  return base::Fail(base::ErrorCode::kInvalid,
                    "the peer has private data of this channel from another network than the snapshot's: use the "
                    "right snapshot, or stop the peer and delete that data with `grapevine node unjoin -c {}`",
                    info.channel);
}

}  // namespace grapevine::runtime
