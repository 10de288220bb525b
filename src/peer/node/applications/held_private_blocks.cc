#include "node/applications/held_private_blocks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "ledger/block_run.h"
#include "msp/policy.h"
#include "privatestore/reading/visible_sets.h"
#include "validation/known_identities.h"

namespace grapevine::node {

using base::Result;

namespace {

// The event loop checks at most so many blocks of a run for pending data.
constexpr std::uint64_t kMaxPrivateRunBlocks = 256;
// All listeners may wait for the same large sets, and each read makes its own copies of them.
constexpr std::size_t kMaxPrivateReadJobs = 2;

// Reads the sets that the requester may see, until they fill a run. Runs on a worker.
Result<std::vector<HeldPrivateBlocks::Sets>> ReadSetsOfRun(const msp::SignedData& request,
                                                           const msp::ChannelConfigPtr& config,
                                                           const privatestore::CommittedReader& reader,
                                                           committer::StateView& chain, std::uint64_t first,
                                                           std::uint64_t end) {
  std::map<std::string, bool> memberships;  // by policy
  const privatestore::IsMemberBy is_member = [&](const std::string& policy) {
    const auto [known, is_new] = memberships.try_emplace(policy);
    if (!is_new) return known->second;
    const auto made = msp::MakeSignaturePolicy(policy, msp::MspManagerPtr(config, &config->msp_manager()));
    known->second = made && (*made)->EvaluateSigners(validation::SignersOfRequest(config->msp_manager(), request));
    return known->second;
  };
  return privatestore::ReadVisibleRun(reader, chain, first, end, ledger::kRunBytes, is_member);
}

}  // namespace

HeldPrivateBlocks::HeldPrivateBlocks(base::Environment environment, privatedata::PrivateData& data,
                                     const committer::Committer& committer, committer::GetStateView chain,
                                     const HeldPrivateBlocksConfig& config)
    : environment_(std::move(environment)),
      data_(data),
      committer_(committer),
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
  return base::Handle(lifetime_.Guard([this, id] {
    const auto cancelled = readings_.extract(id);
    if (cancelled && cancelled.mapped().busy) Changed();
  }));
}

HeldPrivateBlocks::ReadRun HeldPrivateBlocks::PrepareRun(std::uint64_t first, const msp::SignedData& request) {
  const std::uint64_t limit = std::min(data_.gathered_to(), first + kMaxPrivateRunBlocks);
  std::uint64_t end = first;
  while (end < limit && !data_.IsPending(end)) ++end;
  return end == first ? nullptr : MakeJob(first, end, request);
}

HeldPrivateBlocks::ReadRun HeldPrivateBlocks::MakeJob(std::uint64_t first, std::uint64_t end,
                                                      const msp::SignedData& request) const {
  return [request, config = committer_.stored_config() ? committer_.stored_config() : committer_.config(),
          reader = data_.reader().PinnedAt(committer_.shown().height), chain = chain_(), first,
          end](std::uint64_t last) -> Result<std::vector<Sets>> {
    if (config == nullptr || chain == nullptr) {
      return base::Fail(base::ErrorCode::kUnavailable, "the world state is not open");
    }
    if (!reader.IsOpen()) return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is being opened");
    return ReadSetsOfRun(request, config, reader, *chain, first, std::min(end - 1, last) + 1);
  };
}

void HeldPrivateBlocks::Changed() {
  std::size_t jobs = 0;
  for (const auto& [id, reading] : readings_) {
    Look(id);
    if (reading.busy && ++jobs == kMaxPrivateReadJobs) return;
  }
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
  std::size_t jobs = 0;
  for (const auto& entry : readings_) {
    if (entry.second.busy && ++jobs == kMaxPrivateReadJobs) return;  // The end of a job calls Changed.
  }
  reading.busy = true;
  reading.job = environment_.workers.Run(
      base::WorkKind::kQuery,
      [job = MakeJob(reading.block, reading.block + 1, reading.request), block = reading.block]() mutable {
        return job(block);
      },
      [this, id](Result<std::vector<Sets>> sets) {
        if (!sets) return End(id, std::unexpected(sets.error()));
        End(id, std::move(sets->front()));
      });
}

void HeldPrivateBlocks::End(std::uint64_t id, Result<Sets> sets) {
  Reading reading = std::move(readings_.extract(id).mapped());
  Changed();
  reading.done(std::move(sets));
}

}  // namespace grapevine::node
