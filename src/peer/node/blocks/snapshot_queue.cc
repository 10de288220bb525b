#include "node/blocks/snapshot_queue.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace grapevine::node {

using base::ErrorCode;
using base::Fail;
using base::Result;

SnapshotQueue::SnapshotQueue(const base::Environment& environment, SnapshotFolder& folder, std::string channel,
                             committer::Committer& committer)
    : workers_(environment.workers),
      log_(environment.log.Renamed("kvledger").With("channel", channel)),
      folder_(folder),
      name_(std::move(channel)),
      committer_(committer) {
  committer.HoldAt(0);  // until it is known where to stop
  growth_ = committer.OnGrowth([this] { MakeNext(); });
  changes_
      .Run(
          [&folder = folder_, name = name_] {
            auto requests = folder.ReadRequests(name);
            // The peer may have stopped between finishing a snapshot and removing its request.
            if (requests) std::erase_if(*requests, [&](std::uint64_t block) { return folder.Has(name, block); });
            return requests;
          },
          [this](Result<std::set<std::uint64_t>> pending) { WasRead(std::move(pending)); })
      .Detach();
}

SnapshotQueue::~SnapshotQueue() { committer_.HoldAt(std::numeric_limits<std::uint64_t>::max()); }

void SnapshotQueue::WasRead(Result<std::set<std::uint64_t>> pending) {
  is_read_ = true;
  if (pending) {
    pending_ = std::move(*pending);
    *accepted_ = pending_;
  } else {
    log_.Error("channel {}: requests for snapshots are forgotten: {}", name_, pending.error().message);
  }
  Hold();
  MakeNext();
}

Result<void> SnapshotQueue::CheckReady() const {
  if (is_read_ && committer_.height() > 0) return {};
  return Fail(ErrorCode::kUnavailable, "nothing of channel {} is validated here yet: try again later", name_);
}

// The state waits behind the first block of which a snapshot is still to be begun.
void SnapshotQueue::Hold() {
  auto next = pending_.lower_bound(std::max<std::uint64_t>(committer_.height(), 1) - 1);
  if (next != pending_.end() && making_ == *next) ++next;
  committer_.HoldAt(next == pending_.end() ? std::numeric_limits<std::uint64_t>::max() : *next + 1);
}

void SnapshotQueue::Submit(std::uint64_t block, Done done) {
  if (auto ready = CheckReady(); !ready) return done(std::move(ready));
  const std::uint64_t newest = committer_.reach() - 1;
  if (block == 0) block = newest;
  if (block < newest) {
    return done(Fail(ErrorCode::kInvalid,
                     "requested snapshot for block number {} cannot be less than the last committed block number {}",
                     block, newest));
  }
  if (!pending_.insert(block).second) {
    return done(Fail(ErrorCode::kInvalid, "duplicate snapshot request for block number {}", block));
  }
  Hold();
  changes_
      .Run(
          [&folder = folder_, name = name_, block, accepted = accepted_]() -> Result<void> {
            if (folder.Has(name, block)) {
              return Fail(ErrorCode::kInvalid, "snapshot already generated for block number {}", block);
            }
            accepted->insert(block);
            auto written = folder.WriteRequests(name, *accepted);
            if (!written) accepted->erase(block);
            return written;
          },
          [this, block, done = std::move(done)](const Result<void>& written) mutable {
            if (!written) pending_.erase(block);
            Hold();
            done(written);
            MakeNext();
          })
      .Detach();
}

void SnapshotQueue::Cancel(std::uint64_t block, Done done) {
  if (auto ready = CheckReady(); !ready) return done(std::move(ready));
  if (making_ == block) {
    return done(Fail(ErrorCode::kInvalid, "cannot cancel the snapshot request because it is under processing"));
  }
  if (pending_.erase(block) == 0) {
    return done(Fail(ErrorCode::kInvalid, "no snapshot request exists for block number {}", block));
  }
  Hold();
  Withdraw(block, std::move(done));
}

void SnapshotQueue::Withdraw(std::uint64_t block, Done done) {
  changes_
      .Run(
          [&folder = folder_, name = name_, block, accepted = accepted_] {
            accepted->erase(block);
            return folder.WriteRequests(name, *accepted);
          },
          std::move(done))
      .Detach();
}

void SnapshotQueue::Forget(std::uint64_t block) {
  pending_.erase(block);
  Withdraw(block, [log = log_, name = name_](const Result<void>& written) {
    if (!written) log.Warn("channel {}: requests for snapshots are not stored: {}", name, written.error().message);
  });
}

void SnapshotQueue::MakeNext() {
  if (!is_read_ || making_) return;
  const std::uint64_t height = committer_.height();
  for (const std::uint64_t block : pending_) {
    if (block + 1 >= height) break;
    if (block < reported_below_) continue;
    reported_below_ = block + 1;
    log_.Warn(
        "channel {}: the snapshot of block {} was not complete when the peer stopped: cancel its request, and ask "
        "for another",
        name_, block);
  }
  Hold();
  if (height == 0 || !pending_.contains(height - 1)) return;
  making_ = height - 1;
  log_.Info("channel {}: Generating snapshot, last block {}", name_, *making_);
  job_ = workers_.Run(
      base::WorkKind::kDisk, [blocks = committer_.blocks()] { return blocks.AtOneMoment(); },
      [this](const Result<committer::ValidatedBlocks>& moment) {
        Hold();
        moment ? Make(*moment) : Made(std::unexpected(moment.error()));
      });
}

void SnapshotQueue::Make(const committer::ValidatedBlocks& blocks) {
  job_ = workers_.Run(
      base::WorkKind::kDisk, [&folder = folder_, name = name_, blocks] { return folder.Make(name, blocks); },
      [this](const Result<void>& made) { Made(made); });
}

void SnapshotQueue::Made(const Result<void>& made) {
  const std::uint64_t block = *std::exchange(making_, std::nullopt);
  if (made) {
    log_.Info("channel {}: Generated snapshot, last block {}", name_, block);
  } else {
    log_.Error("channel {}: Failed to generate snapshot, last block {}: {}", name_, block, made.error().message);
  }
  Forget(block);
  MakeNext();
}

}  // namespace grapevine::node
