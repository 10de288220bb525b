#include "node/blocks/snapshot_queue.h"

#include <algorithm>
#include <limits>

namespace grapevine::node {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

base::Logger SnapshotLogger(const base::Environment& environment, const std::string& channel) {
  return environment.log.Renamed("kvledger").With("channel", channel);
}

}  // namespace

void SnapshotQueue::AddChannel(const std::string& name, follower::Follower& follower) {
  Channel& channel = channels_.try_emplace(name, environment_.workers, follower).first->second;
  follower.HoldAt(0);  // until it is known where to stop
  channel.growth = follower.OnGrowth([this, name] { MakeNext(name); });
  channel.changes
      .Run(
          [&folder = folder_, name] {
            auto requests = folder.ReadRequests(name);
            // The peer may have stopped between finishing a snapshot and removing its request.
            if (requests) std::erase_if(*requests, [&](std::uint64_t block) { return folder.Has(name, block); });
            return requests;
          },
          [this, name](Result<std::set<std::uint64_t>> pending) { WasRead(name, std::move(pending)); })
      .Detach();
}

void SnapshotQueue::WasRead(const std::string& name, Result<std::set<std::uint64_t>> pending) {
  Channel& channel = channels_.at(name);
  channel.is_read = true;
  if (pending) {
    channel.pending = std::move(*pending);
    *channel.accepted = channel.pending;
  } else {
    SnapshotLogger(environment_, name)
        .Error("channel {}: requests for snapshots are forgotten: {}", name, pending.error().message);
  }
  Hold(channel);
  MakeNext(name);
}

void SnapshotQueue::RemoveChannel(const std::string& name) {
  const auto found = channels_.find(name);
  if (found == channels_.end()) return;
  found->second.follower.HoldAt(std::numeric_limits<std::uint64_t>::max());
  channels_.erase(found);
}

Result<SnapshotQueue::Channel*> SnapshotQueue::Find(const std::string& name) {
  const auto found = channels_.find(name);
  if (found == channels_.end()) return Fail(ErrorCode::kNotFound, "cannot find ledger for channel {}", name);
  Channel& channel = found->second;
  if (channel.is_read && channel.follower.height() > 0) return &channel;
  return Fail(ErrorCode::kUnavailable, "nothing of channel {} is validated here yet: try again later", name);
}

// The state waits behind the first block of which a snapshot is still to be begun.
void SnapshotQueue::Hold(Channel& channel) {
  auto next = channel.pending.lower_bound(std::max<std::uint64_t>(channel.follower.height(), 1) - 1);
  if (next != channel.pending.end() && channel.making == *next) ++next;
  channel.follower.HoldAt(next == channel.pending.end() ? std::numeric_limits<std::uint64_t>::max() : *next + 1);
}

void SnapshotQueue::Submit(const std::string& name, std::uint64_t block, Done done) {
  const auto found = Find(name);
  if (!found) return done(std::unexpected(found.error()));
  Channel& channel = **found;
  const std::uint64_t newest = channel.follower.reach() - 1;
  if (block == 0) block = newest;
  if (block < newest) {
    return done(Fail(ErrorCode::kInvalid,
                     "requested snapshot for block number {} cannot be less than the last committed block number {}",
                     block, newest));
  }
  if (!channel.pending.insert(block).second) {
    return done(Fail(ErrorCode::kInvalid, "duplicate snapshot request for block number {}", block));
  }
  Hold(channel);
  channel.changes
      .Run(
          [&folder = folder_, name, block, accepted = channel.accepted]() -> Result<void> {
            if (folder.Has(name, block)) {
              return Fail(ErrorCode::kInvalid, "snapshot already generated for block number {}", block);
            }
            accepted->insert(block);
            auto written = folder.WriteRequests(name, *accepted);
            if (!written) accepted->erase(block);
            return written;
          },
          [this, name, block, done = std::move(done)](const Result<void>& written) mutable {
            Channel& changed = channels_.at(name);
            if (!written) changed.pending.erase(block);
            Hold(changed);
            done(written);
            MakeNext(name);
          })
      .Detach();
}

void SnapshotQueue::Cancel(const std::string& name, std::uint64_t block, Done done) {
  const auto found = Find(name);
  if (!found) return done(std::unexpected(found.error()));
  Channel& channel = **found;
  if (channel.making == block) {
    return done(Fail(ErrorCode::kInvalid, "cannot cancel the snapshot request because it is under processing"));
  }
  if (channel.pending.erase(block) == 0) {
    return done(Fail(ErrorCode::kInvalid, "no snapshot request exists for block number {}", block));
  }
  Hold(channel);
  Withdraw(name, channel, block, std::move(done));
}

Result<std::vector<std::uint64_t>> SnapshotQueue::Pending(const std::string& name) const {
  const auto found = channels_.find(name);
  if (found == channels_.end()) return Fail(ErrorCode::kNotFound, "cannot find ledger for channel {}", name);
  return std::vector<std::uint64_t>(found->second.pending.begin(), found->second.pending.end());
}

void SnapshotQueue::Withdraw(const std::string& name, Channel& channel, std::uint64_t block, Done done) {
  channel.changes
      .Run(
          [&folder = folder_, name, block, accepted = channel.accepted] {
            accepted->erase(block);
            return folder.WriteRequests(name, *accepted);
          },
          std::move(done))
      .Detach();
}

void SnapshotQueue::Forget(const std::string& name, Channel& channel, std::uint64_t block) {
  channel.pending.erase(block);
  Withdraw(name, channel, block, [log = SnapshotLogger(environment_, name), name](const Result<void>& written) {
    if (!written) log.Warn("channel {}: requests for snapshots are not stored: {}", name, written.error().message);
  });
}

void SnapshotQueue::MakeNext(const std::string& name) {
  Channel& channel = channels_.at(name);
  if (!channel.is_read || channel.making) return;
  const std::uint64_t height = channel.follower.height();
  for (const std::uint64_t block : channel.pending) {
    if (block + 1 >= height) break;
    if (block < channel.reported_below) continue;
    channel.reported_below = block + 1;
    SnapshotLogger(environment_, name)
        .Warn(
            "channel {}: the snapshot of block {} was not complete when the peer stopped: cancel its request, and ask "
            "for another",
            name, block);
  }
  Hold(channel);
  if (height == 0 || !channel.pending.contains(height - 1)) return;
  channel.making = height - 1;
  SnapshotLogger(environment_, name).Info("channel {}: Generating snapshot, last block {}", name, *channel.making);
  channel.job = environment_.workers.Run(
      base::WorkKind::kDisk, [blocks = channel.follower.blocks()] { return blocks.AtOneMoment(); },
      [this, name](const Result<follower::JudgedBlocks>& moment) {
        Hold(channels_.at(name));
        moment ? Make(name, *moment) : Made(name, std::unexpected(moment.error()));
      });
}

void SnapshotQueue::Make(const std::string& name, const follower::JudgedBlocks& blocks) {
  Channel& channel = channels_.at(name);
  channel.job = environment_.workers.Run(
      base::WorkKind::kDisk, [&folder = folder_, name, blocks] { return folder.Make(name, blocks); },
      [this, name](const Result<void>& made) { Made(name, made); });
}

void SnapshotQueue::Made(const std::string& name, const Result<void>& made) {
  Channel& channel = channels_.at(name);
  const std::uint64_t block = *std::exchange(channel.making, std::nullopt);
  if (made) {
    SnapshotLogger(environment_, name).Info("channel {}: Generated snapshot, last block {}", name, block);
  } else {
    SnapshotLogger(environment_, name)
        .Error("channel {}: Failed to generate snapshot, last block {}: {}", name, block, made.error().message);
  }
  Forget(name, channel, block);
  MakeNext(name);
}

}  // namespace grapevine::node
