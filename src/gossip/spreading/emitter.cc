#include "spreading/emitter.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"

namespace grapevine::spreading {

Emitter::Emitter(base::Environment environment, EmitterConfig config, Route route)
    : environment_(std::move(environment)),
      config_(config),
      route_(std::move(route)),
      dropped_(environment_.metrics.GetCounter("gossip_emitter_dropped",
                                               "Queued pushes that were dropped in favour of newer ones")) {}

void Emitter::Add(Emission emission) {
  if (config_.propagate_iterations == 0) return;
  const bool urgent = emission.kind == EmissionKind::kBlock && !config_.batches_blocks;
  const std::optional<base::Duration> patience = emission.patience;
  emission.repeated = 0;
  if (pending_.size() < config_.max_pending) {
    pending_.push_back(std::move(emission));
  } else {
    dropped_.Add();
    if (pending_.empty()) return;
    Emission& oldest = pending_[oldest_];
    if (oldest.patience.has_value()) --patient_;
    oldest = std::move(emission);
    oldest_ = (oldest_ + 1) % pending_.size();
  }
  if (patience.has_value()) {
    if (++patient_ >= config_.max_patient_burst) return EmitSoon();
    return EmitWithin(std::max(*patience, config_.max_burst_latency));
  }
  if (urgent || pending_.size() - patient_ >= config_.max_burst_size) return EmitSoon();
  EmitWithin(config_.max_burst_latency);
}

void Emitter::EmitSoon() {
  if (std::exchange(due_, true)) return;
  environment_.executor.Post(lifetime_.Guard([this] { Emit(); }));
}

void Emitter::EmitWithin(base::Duration latency) {
  const base::SteadyTime deadline = environment_.executor.Now() + latency;
  if (deadline_ <= deadline) return;
  deadline_ = deadline;
  timer_ = environment_.executor.After(latency, [this] { Emit(); });
}

void Emitter::Emit() {
  GRAPEVINE_INVARIANT(std::cmp_equal(
      patient_, std::ranges::count_if(pending_, [](const Emission& one) { return one.patience.has_value(); })));
  timer_.Reset();
  deadline_ = base::SteadyTime::max();
  patient_ = 0;
  due_ = false;
  std::vector<Emission> batch = std::exchange(pending_, {});
  std::ranges::rotate(batch, batch.begin() + static_cast<std::ptrdiff_t>(std::exchange(oldest_, 0)));
  for (const Emission& emission : batch) {
    if (emission.repeated + 1 >= config_.propagate_iterations) continue;
    Emission& again = pending_.emplace_back(emission);
    ++again.repeated;
    again.patience.reset();
  }
  if (!pending_.empty()) EmitWithin(config_.max_burst_latency);
  const auto alive = lifetime_.Watch();
  route_(batch);
  if (alive.expired() || !pending_.empty() || batch.capacity() > kKept) return;
  batch.clear();
  pending_ = std::move(batch);
}

}  // namespace grapevine::spreading
