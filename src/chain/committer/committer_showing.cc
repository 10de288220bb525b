// The part of Committer that decides which validated blocks applications see.
#include <chrono>
#include <utility>

#include "committer/committer.h"
#include "committer/shown_limit.h"

namespace grapevine::committer {

// A wait is recorded on the disk after this time. That takes several syncs, which shorter waits do not pay for.
constexpr base::Duration kLongShowWait = std::chrono::milliseconds(500);
constexpr base::Duration kLimitRetryPause = std::chrono::seconds(1);

void Committer::ShowAfter(IsAwaited is_awaited, WaitEnd wait_end) {
  is_awaited_ = std::move(is_awaited);
  wait_end_ = std::move(wait_end);
}

void Committer::AwaitedChanged() {
  if (Show()) observers_.Tell();
}

std::optional<base::SteadyTime> Committer::FindWaitEnd() const {
  if (unshown_.empty() || !wait_end_) return std::nullopt;
  return wait_end_(unshown_.front().first.height, unshown_.front().second);
}

void Committer::EndRestore() {
  has_caught_up_ = true;
  environment_.executor.Post(lifetime_.Guard([this] { observers_.Tell(); }));
}

// Returns whether applications see more blocks than before.
bool Committer::Show() {
  const std::uint64_t before = heights_.shown();
  const base::SteadyTime now = environment_.executor.Now();
  const FrozenChain* whole = &shown_;
  bool waits_long = false;
  show_timer_.Reset();
  for (const auto& [step, validated] : unshown_) {
    const base::SteadyTime end = wait_end_ ? wait_end_(step.height, validated) : now;
    const bool may_wait = end > now && whole->state != nullptr && whole->height >= heights_.owed();
    if (may_wait && whole->height < step.public_from && is_awaited_(whole->height, step.public_from)) {
      waits_long = now >= validated + kLongShowWait;
      const base::SteadyTime next = waits_long ? end : std::min(end, validated + kLongShowWait);
      show_timer_ = environment_.executor.After(next - now, [this] { AwaitedChanged(); });
      break;
    }
    whole = &step;
  }
  heights_.PlanLimit(whole->height, waits_long);
  for (const std::uint64_t end = std::min(whole->height, heights_.limit());
       !unshown_.empty() && unshown_.front().first.height <= end; unshown_.pop_front()) {
    heights_.Show(unshown_.front().first.height);
    shown_ = std::move(unshown_.front().first);
  }
  metrics_.SetShownHeight(heights_.shown());
  if (heights_.shown() >= ledger_.height()) waiting_since_.reset();
  WriteLimit();
  return heights_.shown() > before;
}

void Committer::WriteLimit() {
  const bool is_written = heights_.wanted_limit() == heights_.limit() && next_limit_ == base::SteadyTime();
  if (is_written || validating_ || builder_ == nullptr || environment_.executor.Now() < next_limit_) return;
  validating_ = true;
  heights_.BeginLimitWrite();
  job_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [log = undo_log_, keep = KeepUndo(), blocks = ledger_.reader(), limit = heights_.wanted_limit()] {
        keep();
        const base::Result<void> saved = limit == kNoShownLimit ? base::Result<void>() : log->Save();
        return std::pair(saved, saved ? WriteShownLimit(blocks, limit) : saved);
      },
      [this, limit = heights_.wanted_limit()](const auto& outcome) {
        const auto& [saved, written] = outcome;
        validating_ = false;
        if (!saved) return Failed(saved.error());
        if (written) {
          heights_.EndLimitWrite(limit);
          next_limit_ = {};
        } else {
          environment_.log.Warn("channel {}: {} is not written: {}", channel_, kShownLimitNote,
                                written.error().message);
          next_limit_ = environment_.executor.Now() + kLimitRetryPause;
          limit_retry_ = environment_.executor.After(kLimitRetryPause, [this] { AwaitedChanged(); });
        }
        IndexNext();
        if (read_ahead_ != nullptr) ValidateNext();
        AwaitedChanged();
      });
}

// Returns what each job that writes to the state calls first.
std::function<void()> Committer::KeepUndo() const {
  return [log = undo_log_, from = is_awaited_ ? std::min(shown_height(), heights_.limit()) : UINT64_MAX,
          saves = heights_.limit() != kNoShownLimit] { log->Keep(from, saves); };
}

}  // namespace grapevine::committer
