#include "committer/channel_view.h"

#include <vector>

#include "base/error_texts.h"

namespace grapevine::committer {

void ChannelView::Advance(Tip tip) {
  const bool has_grown = tip.height > tip_.height;
  tip_ = std::move(tip);
  if (has_grown) observers_.Tell();
}

void ChannelView::SetStanding(std::optional<FirstCatchUp> first_catch_up, bool is_serving) {
  is_serving_ = is_serving;
  const bool has_caught_up = first_catch_up_ && !first_catch_up;
  first_catch_up_ = first_catch_up;
  if (has_caught_up) caught_up_.Tell();
}

msp::ChannelConfigPtr ChannelView::config() const {
  msp::ChannelConfigPtr stored = sources_.stored_config();
  const bool is_newer = tip_.config != nullptr && stored != nullptr && stored->sequence() >= tip_.config->sequence();
  return is_newer ? stored : tip_.config;
}

base::Handle ChannelView::ReadBlockByTransactionId(
    std::string id, std::move_only_function<void(base::Result<base::Bytes>)> done) const {
  return workers_->Run(
      base::WorkKind::kQuery, [state = sources_.state(), id = std::move(id)] { return state->ReadByTransactionId(id); },
      std::move(done));
}

base::Handle ChannelView::RunJob(StateTask job, base::Task done) const {
  return workers_->Run(
      base::WorkKind::kQuery,
      [state = sources_.state(), job = std::move(job)]() mutable {
        job(*state);
        return true;
      },
      [done = std::move(done)](bool) mutable { done(); });
}

base::Result<base::Bytes> ChannelView::StateIsNotOpen() {
  return base::Fail(base::ErrorCode::kUnavailable, "the world state is not open");
}

base::Error ChannelView::NotCurrent() const {
  if (auto undisputed = CheckUndisputed(first_disputed()); !undisputed) return std::move(undisputed.error());
  if (!first_catch_up_)
    return {base::ErrorCode::kUnavailable, fmt::format("{}: ask another peer", texts::kStateIsBehind)};
  const std::string progress = first_catch_up_->end > height()
                                   ? fmt::format("has {} of {} blocks", height(), first_catch_up_->end)
                                   : fmt::format("has {} blocks, and is asking how many the chain has", height());
  return {base::ErrorCode::kUnavailable,
          fmt::format("{}: this peer has joined the channel recently and {}; try again, or ask another peer",
                      texts::kStateIsBehind, progress)};
}

base::Result<void> ChannelView::CheckUndisputed(std::uint64_t block) const {
  if (!is_disputed() || block < first_disputed()) return {};
  return base::Fail(base::ErrorCode::kUnavailable,
                    "this peer's world state differs from that of others from block {} on: ask another peer",
                    first_disputed());
}

base::Handle ChannelView::OpenState(UseState use, base::Task done) {
  const std::optional<std::uint64_t> wanted = current_height();
  if (HasReached(wanted)) return Freeze(std::move(use), std::move(done));
  auto step = std::make_unique<base::Handle>();
  auto waiting = AwaitHeight(wanted, [this, step = step.get(), use = std::move(use),
                                      done = std::move(done)](const base::Result<void>& reached) mutable {
    if (reached) {
      *step = Freeze(std::move(use), std::move(done));
      return;
    }
    use(std::unexpected(reached.error()));
    done();
  });
  return base::Handle([waiting = std::move(waiting), step = std::move(step)]() mutable {
    waiting.reset();
    step.reset();
  });
}

std::optional<base::Handle> ChannelView::AwaitHeight(std::optional<std::uint64_t> wanted, Reached done) {
  const bool is_required = !wanted || !sources_.answers_while_behind(height()) || wanted > current_height();
  return WaitFor(wanted, is_required, std::move(done));
}

std::optional<base::Handle> ChannelView::RequireHeight(std::uint64_t wanted, Reached done) {
  return WaitFor(wanted, /*is_required=*/true, std::move(done));
}

std::optional<base::Handle> ChannelView::WaitFor(std::optional<std::uint64_t> wanted, bool is_required, Reached done) {
  if (HasReached(wanted)) return std::nullopt;
  if (first_catch_up_ && catch_up_waits_ >= kMaxCatchUpWaits) wanted.reset();
  struct Wait {
    Reached done;
    base::Handle growth{};
    base::Handle timeout{};
    std::vector<base::Handle> checks{};

    // The callback may destroy this object.
    void End(base::Result<void> outcome) {
      growth.Reset();
      timeout.Reset();
      checks.clear();
      std::exchange(done, nullptr)(std::move(outcome));
    }
  };
  auto owned = std::make_unique<Wait>(std::move(done));
  Wait* const wait = owned.get();
  const base::Duration timeout = is_required || first_catch_up_ ? kMaxWait : kCommitWait;
  wait->timeout = executor_->After(wanted ? timeout : base::Duration::zero(),
                                   [this, alive = lifetime_.Watch(), wait, is_required, error = NotCurrent()] {
                                     if (alive.expired()) return wait->End(std::unexpected(error));
                                     if (!is_required && answers_while_behind()) return wait->End({});
                                     wait->End(std::unexpected(first_catch_up_ ? NotCurrent() : error));
                                   });
  if (wanted) {
    wait->growth = observers_.Add([this, wait, wanted] {
      if (is_disputed()) return wait->End(std::unexpected(NotCurrent()));
      if (HasReached(wanted)) wait->End({});
    });
  }
  if (wanted && first_catch_up_) {
    ++catch_up_waits_;
    wait->checks.emplace_back(lifetime_.Guard([this] { --catch_up_waits_; }));
    wait->checks.push_back(caught_up_.Add([this, wait, wanted, is_required] {
      if (is_disputed()) return wait->End(std::unexpected(NotCurrent()));
      if (HasReached(wanted) || (!is_required && answers_while_behind())) wait->End({});
    }));
  }
  // A change of collections may turn out to revoke nothing, and then wait for private data without any growth.
  // Blocks that are validated again after a restart may wait in the same way.
  const bool may_end_early =
      is_required && wanted && (*wanted <= collections_height({}) || (is_rebuilding() && wanted <= current_height()));
  for (base::Duration delay = kCommitWait; may_end_early && delay < timeout; delay += kCommitWait) {
    wait->checks.push_back(executor_->After(delay, lifetime_.Guard([this, wait, needed = *wanted] {
      if (collections_height({}) < needed && answers_while_behind()) wait->End({});
    })));
  }
  return base::Handle([owned = std::move(owned)]() mutable { owned.reset(); });
}

base::Handle ChannelView::Freeze(UseState use, base::Task done) const {
  return RunJob([use = std::move(use)](const StateView& state) mutable { use(state.Freeze()); }, std::move(done));
}

}  // namespace grapevine::committer
