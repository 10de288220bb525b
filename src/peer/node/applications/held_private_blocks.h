// Private data that this peer holds, as applications get it with their blocks.
#pragma once

#include <cstdint>
#include <map>

#include "base/environment.h"
#include "committer/committer.h"
#include "committer/state_view.h"
#include "privatedata/private_data.h"
#include "services/events/private_blocks.h"

namespace grapevine::node {

struct HeldPrivateBlocksConfig {
  // The longest time that one read waits for data that this peer requests from others.
  base::Duration max_wait = std::chrono::seconds(5);
};

// One channel. Borrows everything but the environment. One executor.
class HeldPrivateBlocks final : public services::PrivateBlocks {
 public:
  HeldPrivateBlocks(base::Environment environment, privatedata::PrivateData& data,
                    const committer::Committer& committer, committer::GetStateView chain,
                    const HeldPrivateBlocksConfig& config = {});

  // What is there in detail. Any thread, as long as the data folder is there.
  privatestore::CommittedReader reader() const { return data_.reader(); }

  base::Handle Read(std::uint64_t block, msp::SignedData request,
                    std::move_only_function<void(base::Result<Sets>)> done) override;
  ReadRun PrepareRun(std::uint64_t first, const msp::SignedData& request) override;
  bool IsPending(std::uint64_t block) const override { return data_.IsPending(block); }

 private:
  struct Reading {
    std::uint64_t block = 0;
    msp::SignedData request;
    std::move_only_function<void(base::Result<Sets>)> done;
    base::Handle job;
    bool busy = false;  // the job runs
    base::Handle timer;
    bool late = false;  // takes what there is
  };

  // Returns a function that reads the blocks from `first` on and below `end`, whatever they still wait for.
  ReadRun MakeJob(std::uint64_t first, std::uint64_t end, const msp::SignedData& request) const;
  void Look(std::uint64_t id);
  void Changed();
  void End(std::uint64_t id, base::Result<Sets> sets);

  base::Environment environment_;
  privatedata::PrivateData& data_;
  const committer::Committer& committer_;
  committer::GetStateView chain_;
  HeldPrivateBlocksConfig config_;
  std::map<std::uint64_t, Reading> readings_;
  std::uint64_t next_id_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
