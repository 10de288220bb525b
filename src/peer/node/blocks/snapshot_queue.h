// Makes the snapshots that administrators ask for, each of the moment after its block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/job_sequence.h"
#include "follower/follower.h"
#include "node/blocks/snapshot_folder.h"
#include "services/queries/snapshot_requests.h"

namespace grapevine::node {

// Requests survive a restart. Blocks go on being validated while a snapshot is written. A request whose snapshot was
// interrupted stays pending until it is cancelled, so that nobody takes it for fulfilled. One executor.
class SnapshotQueue final : public services::SnapshotRequests {
 public:
  // `folder` is borrowed and must outlive it and its jobs.
  SnapshotQueue(base::Environment environment, SnapshotFolder& folder)
      : environment_(std::move(environment)), folder_(folder) {}
  SnapshotQueue(const SnapshotQueue&) = delete;
  SnapshotQueue& operator=(const SnapshotQueue&) = delete;

  // Adds a channel before its follower has judged anything. `follower` is borrowed until RemoveChannel or destruction.
  void AddChannel(const std::string& name, follower::Follower& follower);
  // What is being made is made to its end; the requests stay.
  void RemoveChannel(const std::string& name);

  void Submit(const std::string& channel, std::uint64_t block, Done done) override;
  void Cancel(const std::string& channel, std::uint64_t block, Done done) override;
  base::Result<std::vector<std::uint64_t>> Pending(const std::string& channel) const override;

 private:
  struct Channel {
    Channel(base::Workers& workers, follower::Follower& of) : follower(of), changes(workers, base::WorkKind::kDisk) {}

    follower::Follower& follower;
    base::JobSequence changes;  // changes of the requests on the disk
    // The requests that belong on the disk. Only the jobs of `changes` use it: `pending` also has requests that such a
    // job will refuse.
    std::shared_ptr<std::set<std::uint64_t>> accepted = std::make_shared<std::set<std::uint64_t>>();
    bool is_read = false;
    std::set<std::uint64_t> pending;
    std::uint64_t reported_below = 0;  // The log has named the interrupted requests below this block.
    std::optional<std::uint64_t> making;
    base::Handle growth;
    base::Handle job;  // the job that makes it
  };

  void WasRead(const std::string& name, base::Result<std::set<std::uint64_t>> pending);
  base::Result<Channel*> Find(const std::string& name);
  void Hold(Channel& channel);
  void Withdraw(const std::string& name, Channel& channel, std::uint64_t block, Done done);
  void Forget(const std::string& name, Channel& channel, std::uint64_t block);
  void MakeNext(const std::string& name);
  void Make(const std::string& name, const follower::JudgedBlocks& blocks);
  void Made(const std::string& name, const base::Result<void>& made);

  const base::Environment environment_;
  SnapshotFolder& folder_;
  std::map<std::string, Channel> channels_;
};

}  // namespace grapevine::node
