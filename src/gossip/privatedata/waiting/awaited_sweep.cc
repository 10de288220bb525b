#include "privatedata/waiting/awaited_sweep.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "privatedata/gathering/gatherer.h"

namespace grapevine::privatedata {

namespace {
constexpr base::Duration kPauseBetweenSweptPages = std::chrono::milliseconds(500);
}  // namespace

void AwaitedSweep::Request() {
  is_requested_ = true;
  if (!std::exchange(is_active_, true)) Pause();
}

void AwaitedSweep::Restart() {
  if (parts_.fetches.size() <= page_sets()) return;
  last_.reset();
  is_active_ = false;
  Request();
}

void AwaitedSweep::NoteDropped(std::uint64_t block) {
  dropped_ = Dropped{block, environment_.executor.Now()};
  Request();
}

void AwaitedSweep::Pause() {
  step_ = environment_.executor.After(kPauseBetweenSweptPages, [this] { ReadPage(); });
}

void AwaitedSweep::ReadPage() {
  if (dropped_ && parts_.fetches.LastArrival(dropped_->block + 1) >= dropped_->time) {
    dropped_.reset();
    last_.reset();
    is_requested_ = true;
  }
  const SetPlace* const oldest = parts_.fetches.FindAwaited({0, 0}, {UINT64_MAX, UINT64_MAX});
  if (oldest == nullptr || (!last_ && !std::exchange(is_requested_, false))) {
    last_.reset();
    is_active_ = false;
    return;
  }
  if (!last_ || last_->block < oldest->block) last_ = SetPlace{oldest->block - 1, 0, {}, {}};
  // Sets of later blocks take no room, and neither does a full load of retries that no peer can answer.
  const bool has_room = parts_.requester.CountAwaited(last_->block + 1) <= max_wanted_ + page_sets();
  const std::shared_ptr<CommittedChain> chain = has_room ? parts_.chain() : nullptr;
  if (chain == nullptr) return Pause();
  step_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [store = parts_.store, chain, last = *last_, max = page_sets()] {
        return ListLaterMissingSets(store, *chain, last, max);
      },
      [this](base::Result<std::vector<MissingSet>> sets) {
        if (sets) {
          // A page is read again if the store has not yet reported all its blocks.
          if (sets->empty() || sets->size() < page_sets()) {
            last_.reset();
          } else if (sets->back().place.block < parts_.writer.gathered_to()) {
            last_ = sets->back().place;
          }
          std::erase_if(*sets, [&](const MissingSet& set) { return !parts_.fetches.IsUrgent(set.place); });
          parts_.requester.Ask(std::move(*sets));
        }
        Pause();
      });
}

}  // namespace grapevine::privatedata
