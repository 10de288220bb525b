// Makes the snapshots of a channel that administrators ask for, each of the moment after its block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/job_sequence.h"
#include "committer/committer.h"
#include "node/blocks/snapshot_folder.h"
#include "services/queries/snapshot_requests.h"

namespace grapevine::node {

// Requests survive a restart. Blocks go on being validated while a snapshot is written. A request whose snapshot was
// interrupted stays pending until it is cancelled, so that nobody takes it for fulfilled. One executor.
class SnapshotQueue final : public services::SnapshotRequests {
 public:
  // Construct it before the committer has validated anything. `folder` and `committer` are borrowed and must outlive
  // it, and the folder also its jobs.
  SnapshotQueue(const base::Environment& environment, SnapshotFolder& folder, std::string channel,
                committer::Committer& committer);
  // A snapshot that is being written is finished, and the requests stay.
  ~SnapshotQueue() override;
  SnapshotQueue(const SnapshotQueue&) = delete;
  SnapshotQueue& operator=(const SnapshotQueue&) = delete;

  void Submit(std::uint64_t block, Done done) override;
  void Cancel(std::uint64_t block, Done done) override;
  std::vector<std::uint64_t> Pending() const override { return {pending_.begin(), pending_.end()}; }

 private:
  void WasRead(base::Result<std::set<std::uint64_t>> pending);
  base::Result<void> CheckReady() const;
  void Hold();
  void Withdraw(std::uint64_t block, Done done);
  void Forget(std::uint64_t block);
  void MakeNext();
  void Make(const committer::ValidatedBlocks& blocks);
  void Made(const base::Result<void>& made);

  base::Workers& workers_;
  const base::Logger log_;
  SnapshotFolder& folder_;
  const std::string name_;
  committer::Committer& committer_;
  base::JobSequence changes_{workers_, base::WorkKind::kDisk};  // changes of the requests on the disk
  // The requests that belong on the disk. Only the jobs of `changes_` use it: `pending_` also has requests that such a
  // job will refuse.
  std::shared_ptr<std::set<std::uint64_t>> accepted_ = std::make_shared<std::set<std::uint64_t>>();
  bool is_read_ = false;
  std::set<std::uint64_t> pending_;
  std::uint64_t reported_below_ = 0;  // The log has named the interrupted requests below this block.
  std::optional<std::uint64_t> making_;
  base::Handle growth_;
  base::Handle job_;  // the job that makes it
};

}  // namespace grapevine::node
