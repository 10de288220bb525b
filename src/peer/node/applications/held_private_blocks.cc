#include "node/applications/held_private_blocks.h"

#include <utility>
#include <vector>

#include "msp/policy.h"
#include "privatedata/reading/visible_sets.h"
#include "validation/known_identities.h"

namespace grapevine::node {

using base::Result;
using privatedata::VisibleSets;

namespace {

// Reads the sets that the requester may see. Runs on a worker.
Result<VisibleSets> ReadFor(const msp::SignedData& request, const msp::ChannelConfigPtr& config,
                            const privatedata::CommittedReader& reader, privatedata::CommittedChain& chain,
                            std::uint64_t block) {
  return privatedata::ReadVisibleSets(reader, chain, block, [&](const std::string& policy) {
    const auto made = msp::MakeSignaturePolicy(policy, msp::MspManagerPtr(config, &config->msp_manager()));
    return made && (*made)->EvaluateSigners(validation::SignersOfRequest(config->msp_manager(), request));
  });
}

}  // namespace

HeldPrivateBlocks::HeldPrivateBlocks(base::Environment environment, privatedata::PrivateData& data,
                                     const follower::Follower& follower, privatedata::GetCommittedChain chain,
                                     const HeldPrivateBlocksConfig& config)
    : environment_(std::move(environment)),
      data_(data),
      follower_(follower),
      chain_(std::move(chain)),
      config_(config) {
  data_.OnChange(lifetime_.Guard([this] { Changed(); }));
}

base::Handle HeldPrivateBlocks::Read(std::uint64_t block, msp::SignedData request,
                                     std::move_only_function<void(Result<Sets>)> done) {
  const std::uint64_t id = next_id_++;
  Reading& reading = readings_[id];
  reading.block = block;
  reading.request = std::move(request);
  reading.done = std::move(done);
  reading.timer = environment_.executor.After(config_.max_wait, [this, id] {
    readings_.at(id).late = true;
    Look(id);
  });
  Look(id);
  return base::Handle(lifetime_.Guard([this, id] { readings_.erase(id); }));
}

void HeldPrivateBlocks::Changed() {
  std::vector<std::uint64_t> waiting;
  for (const auto& [id, reading] : readings_) waiting.push_back(id);
  for (const std::uint64_t id : waiting) Look(id);
}

void HeldPrivateBlocks::Look(std::uint64_t id) {
  Reading& reading = readings_.at(id);
  // The wait for the peer's own store has no time limit: the block would lack data that is here.
  if (reading.busy || data_.gathered_to() <= reading.block) return;
  if (data_.IsPending(reading.block)) {
    if (!reading.late) return;
    // Data that is still arriving prolongs the wait.
    const base::SteadyTime now = environment_.executor.Now();
    if (const base::SteadyTime end = data_.WaitEnd(reading.block + 1, base::SteadyTime::min()); now < end) {
      reading.timer = environment_.executor.After(end - now, [this, id] { Look(id); });
      return;
    }
  }
  reading.busy = true;
  reading.job = environment_.workers.Run(
      base::WorkKind::kQuery,
      [request = reading.request, config = follower_.stored_config() ? follower_.stored_config() : follower_.config(),
       reader = data_.reader().PinnedAt(follower_.shown().height), chain = chain_(),
       block = reading.block]() -> Result<VisibleSets> {
        if (config == nullptr || chain == nullptr) {
          return base::Fail(base::ErrorCode::kUnavailable, "the world state is not open");
        }
        if (!reader.IsOpen()) {
          return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is being opened");
        }
        return ReadFor(request, config, reader, *chain, block);
      },
      [this, id](Result<VisibleSets> sets) {
        if (!sets) return End(id, std::unexpected(sets.error()));
        End(id, std::move(sets->transactions));
      });
}

void HeldPrivateBlocks::End(std::uint64_t id, Result<Sets> sets) {
  Reading reading = std::move(readings_.extract(id).mapped());
  reading.done(std::move(sets));
}

}  // namespace grapevine::node
