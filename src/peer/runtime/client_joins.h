// Lets clients change which channels a peer is in, and ask for them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/handle.h"
#include "base/log.h"
#include "runtime/reset_watch.h"
#include "services/queries/channel_control.h"

namespace grapevine::committer {
class Committer;
}

namespace grapevine::runtime {

class RealPeer;

// The committer of a channel of which nothing is validated yet, and soon something will be: its next growth says that
// clients are served. Null if there is no such committer.
committer::Committer* FindBeginning(RealPeer& peer, const std::string& channel);

// One executor.
class ClientJoins final : public services::ChannelControl {
 public:
  // `executor` and `peer` are borrowed and must outlive this object.
  ClientJoins(base::Executor& executor, RealPeer& peer, base::Logger log)
      : executor_(executor), peer_(peer), log_(std::move(log)), resets_(peer, log_) {}

  // See ResetWatch.
  void WatchResets(datafolder::DataFolder& data, base::Workers& workers) { resets_.Begin(data, workers); }
  void Follow(const std::string& channel) { resets_.Follow(channel); }
  const ResetWatch& resets() const { return resets_; }

  std::vector<std::string> Channels() const override;
  void Join(base::Bytes block, Done done) override;
  void JoinBySnapshot(std::string folder, Done done) override;
  std::string joining_snapshot() const override { return joining_snapshot_; }
  bool is_incomplete() const override { return !resets_.is_over(); }

 private:
  // A client waits here until its event comes, or until its time limit reports success.
  struct Waiting {
    Done done;
    base::Handle time_limit;
    base::Handle growth;
  };

  std::uint64_t Wait(Done done, base::Duration limit);
  void End(std::uint64_t id, base::Result<void> result);
  void WaitUntilServed(const std::string& channel, Done done);

  base::Executor& executor_;
  RealPeer& peer_;
  const base::Logger log_;
  ResetWatch resets_;
  std::string joining_snapshot_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t next_id_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
