#include "privatedata/block_fetches.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace grapevine::privatedata {

namespace {

// The most sets that a block's log line names.
constexpr std::size_t kMaxNamed = 10;

}  // namespace

BlockFetches::BlockFetches(const base::Environment& environment, CommittedReader reader, const std::string& channel,
                           base::Duration patience)
    : environment_(environment),
      reader_(std::move(reader)),
      channel_(channel),
      patience_(std::max(patience, base::Duration::zero())),
      durations_(environment_.metrics.GetTimeHistogram(
          "gossip_privdata_fetch_duration", "Seconds to fetch the missing private data of a block from peers",
          {{"channel", channel}})) {}

void BlockFetches::Begin(const std::vector<MissingSet>& sets) {
  const bool has_timer = !fetches_.empty();
  for (const MissingSet& set : sets) {
    Fetch& fetch = fetches_.try_emplace(set.place.block, Fetch{.since = environment_.executor.Now()}).first->second;
    fetch.missing.emplace(set.place, set.tx_id);
  }
  if (has_timer || sets.empty()) return;
  timer_ = environment_.executor.After(patience_, [this] { EndOverdue(); });
}

bool BlockFetches::Has(const SetPlace& place) const {
  const auto fetch = fetches_.find(place.block);
  return fetch != fetches_.end() && fetch->second.missing.contains(place);
}

void BlockFetches::Found(const SetPlace& place) {
  const auto fetch = fetches_.find(place.block);
  if (fetch == fetches_.end() || fetch->second.missing.erase(place) == 0) {
    ++reconciled_;
    reconciled_blocks_ = BlockRange::Around(reconciled_blocks_, {place.block, place.block});
    return;
  }
  ++fetch->second.found;
  if (!fetch->second.missing.empty()) return;
  durations_.Observe(environment_.executor.Now() - fetch->second.since);
  fetches_.erase(fetch);
}

void BlockFetches::EndOverdue() {
  const base::SteadyTime now = environment_.executor.Now();
  base::SteadyTime next = base::SteadyTime::max();
  Fetches overdue;
  for (auto fetch = fetches_.begin(); fetch != fetches_.end();) {
    const base::SteadyTime end = fetch->second.since + patience_;
    if (end > now) {
      next = std::min(next, end);
      ++fetch;
    } else {
      durations_.Observe(now - fetch->second.since);
      overdue.insert(fetches_.extract(fetch++));
    }
  }
  if (next != base::SteadyTime::max()) timer_ = environment_.executor.After(next - now, [this] { EndOverdue(); });
  if (overdue.empty()) return;
  environment_.workers
      .Run(
          base::WorkKind::kDisk,
          [reader = reader_, overdue = std::move(overdue)]() mutable {
            return StillMissing(reader, std::move(overdue));
          },
          lifetime_.Guard([this](const Fetches& fetches) {
            for (const auto& [block, fetch] : fetches) Tell(block, fetch);
          }))
      .Detach();
}

// Others may have been pushed or purged meanwhile.
BlockFetches::Fetches BlockFetches::StillMissing(const CommittedReader& reader, Fetches fetches) {
  for (auto& [block, fetch] : fetches) {
    std::erase_if(fetch.missing, [&](const auto& set) {
      const auto record = reader.FindMissing(set.first);
      return record && !*record;
    });
  }
  std::erase_if(fetches, [](const auto& fetch) { return fetch.second.missing.empty(); });
  return fetches;
}

void BlockFetches::Tell(std::uint64_t block, const Fetch& fetch) const {
  std::string sets;
  std::size_t named = 0;
  for (const auto& [place, tx_id] : fetch.missing) {
    if (named++ == kMaxNamed) break;
    sets += fmt::format("{}txID: {}, seq: {}, namespace: {}, collection: {}", sets.empty() ? "" : "; ", tx_id,
                        place.transaction, place.chaincode, place.collection);
  }
  if (fetch.missing.size() > kMaxNamed) sets += fmt::format("; and {} more", fetch.missing.size() - kMaxNamed);
  environment_.log.Warn(
      "channel {}: Could not fetch (or mark to reconcile later) {} eligible collection private write sets for block "
      "[{}] (0 from local cache, 0 from transient store, {} from other peers). Will commit block with missing private "
      "write sets:[{}]",
      channel_, fetch.missing.size() + fetch.found, block, fetch.found, sets);
}

void BlockFetches::Settled() {
  if (reconciled_ == 0) return;
  environment_.log.Info(
      "channel {}: Reconciliation cycle finished successfully. {} private data sets of blocks {} to {} are here",
      channel_, std::exchange(reconciled_, 0), reconciled_blocks_->first, reconciled_blocks_->last);
  reconciled_blocks_.reset();
}

}  // namespace grapevine::privatedata
