#include "privatedata/private_data.h"

#include "privatedata/awaited_sets.h"

namespace grapevine::privatedata {

void PrivateData::TrackAwaitedSets() {
  awaited_ = std::make_shared<AwaitedSets>(environment_.executor, listener_wait(), [this] { changes_.Tell(); });
  writer_.OnOutcome([this](const StoreOutcome& outcome) {
    awaited_->Update(outcome, config_);
    for (const SetPlace& place : outcome.found) collector_->Stored(place);
  });
  collector_->OnFailed([this](const SetPlace& place, bool is_first, bool is_conclusive) {
    const bool is_retried = is_first && config_.pull_time > base::Duration::zero();
    if (is_conclusive && is_retried) awaited_->ReleaseQueries(place);
    if ((is_conclusive && !is_retried && awaited_->GiveUp(place)) || is_first) changes_.Tell();
  });
}

bool PrivateData::IsPending(std::uint64_t block) const {
  return awaited_ != nullptr && (gathered_to() <= block || awaited_->InBlock(block));
}

std::optional<base::Handle> PrivateData::AwaitTransaction(std::uint64_t block, std::uint64_t index,
                                                          std::function<void()> done) {
  if (awaited_ == nullptr || config_.pull_time <= base::Duration::zero()) return std::nullopt;
  const auto is_pending = [this, block, index] {
    return gathered_to() <= block || awaited_->InTransaction(block, index);
  };
  if (!is_pending()) return std::nullopt;
  auto change = std::make_unique<base::Handle>();
  // Observers keeps this function alive while it runs.
  *change = changes_.Add([is_pending, change = change.get(), done = std::move(done)] {
    if (is_pending()) return;
    change->Reset();
    done();
  });
  return base::Handle([change = std::move(change)]() mutable { change.reset(); });
}

// A read of one set also waits for the first attempt to reconcile it. Queries do not, because that can go on for hours.
bool PrivateData::IsLate(const CollectionName& collection, const state::Version& first,
                         const state::Version& last) const {
  return gathered_to() <= last.block || awaited_->IsExpected(collection, first, last) ||
         (first == last && collector_->IsFetching({last.block, last.transaction, collection.first, collection.second}));
}

// Implements one call of AwaitSets. It may outlive the PrivateData, and then ends with an error.
class PrivateData::ReadWait {
 public:
  ReadWait(PrivateData& data, std::uint64_t block, std::function<bool()> is_late,
           std::function<void(const base::Result<void>&)> done)
      : data_(data),
        alive_(data.lifetime_.Watch()),
        block_(block),
        deadline_(data.environment_.executor.Now() + data.listener_wait()),
        done_(std::move(done)),
        change_(data.changes_.Add([this, is_late = std::move(is_late)] {
          if (!is_late()) End({});
        })) {
    CheckLater();
  }

 private:
  void CheckLater() {
    timer_ = data_.environment_.executor.After(kMaxWait, [this] { Check(); });
  }
  void Check() {
    if (!alive_.expired()) {
      const bool is_overdue = data_.environment_.executor.Now() >= deadline_;
      if (data_.gathered_to() > block_) return is_overdue ? End({}) : CheckLater();
      if (!is_overdue && data_.reader_.IsOpen() && !data_.health().is_failing()) return CheckLater();
    }
    End(base::Fail(base::ErrorCode::kUnavailable,
                   "the private data of block {} is not stored yet: try again, or ask another peer", block_));
  }
  // The callback may destroy this object.
  void End(const base::Result<void>& outcome) {
    change_.Reset();
    timer_.Reset();
    std::exchange(done_, nullptr)(outcome);
  }

  PrivateData& data_;
  const std::weak_ptr<const void> alive_;
  const std::uint64_t block_;
  const base::SteadyTime deadline_;
  std::function<void(const base::Result<void>&)> done_;
  base::Handle change_;
  base::Handle timer_;
};

std::optional<base::Handle> PrivateData::AwaitSets(CollectionName collection, state::Version first, state::Version last,
                                                   std::function<void(const base::Result<void>&)> done) {
  auto is_late = [this, collection = std::move(collection), first, last] { return IsLate(collection, first, last); };
  if (awaited_ == nullptr || !is_late()) return std::nullopt;
  auto wait = std::make_unique<ReadWait>(*this, last.block, std::move(is_late), std::move(done));
  return base::Handle([wait = std::move(wait)]() mutable { wait.reset(); });
}

}  // namespace grapevine::privatedata
