#include "storage/foreign_snapshot.h"

#include <algorithm>
#include <string>

#include "follower/snapshot_files.h"
#include "follower/snapshot_reader.h"
#include "privatedata/committed_store.h"

namespace grapevine::runtime {

base::Result<void> RefuseForeignSnapshot(const follower::SnapshotSource& snapshot, base::KeyValueIndex& private_data) {
  const auto info = follower::ReadSnapshotInfo(snapshot);
  if (!info) return std::unexpected(info.error());
  // An unreadable store does not prevent the join. Its writer repeats this check once it can read it.
  const auto samples = privatedata::CommittedReader(private_data, info->channel).ListSamples(info->last_block + 1);
  if (!samples || samples->empty()) return {};
  auto ids = follower::SnapshotFileReader::Open(snapshot, std::string(follower::kTransactionIdsPair) + ".data");
  if (!ids) return std::unexpected(ids.error());
  for (auto more = ids->HasMore(); !more || *more; more = ids->HasMore()) {
    if (!more) return std::unexpected(more.error());
    const auto id = ids->ReadBytes();
    if (!id) return std::unexpected(id.error());
    if (std::ranges::count(*samples, *id) > 0) return {};
  }
  return base::Fail(base::ErrorCode::kInvalid,
                    "the peer has private data of this channel from another network than the snapshot's: use the "
                    "right snapshot, or stop the peer and delete that data with `grapevine node unjoin -c {}`",
                    info->channel);
}

}  // namespace grapevine::runtime
