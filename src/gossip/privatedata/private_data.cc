#include "privatedata/private_data.h"

#include "privatedata/waiting/missing_table.h"

namespace grapevine::privatedata {

void PrivateData::StartFetching(const PrivateDataParts& parts, const std::string& channel,
                                const privatestore::PrivateDataLimits& limits) {
  const bool pulls = config_.pull_retry_threshold > base::Duration::zero();
  if (!pulls) config_.waits_one_round = true;
  const base::Duration patience = pulls || config_.reconciliation_enabled ? listener_wait() : base::Duration::zero();
  companion_.emplace(
      environment_, parts.crypto, parts.index,
      [this, chain = parts.chain] { return writer_.is_confirmed() ? chain() : nullptr; }, channel);
  // A longer wait only keeps queries from being refused, and with this setting none is.
  const AskChainEnd ask_chain_end = config_.incomplete_queries == "answer" ? nullptr : parts.ask_chain_end;
  collector_.emplace(environment_,
                     SetCollector::Parts{parts.gossip, parts.index, writer_, parts.chain, patience,
                                         [this] { changes_.Tell(); }, readers_, ask_chain_end},
                     channel, config_, limits);
}

// A failing store would delay every block. Only the reads that need it are refused instead.
bool PrivateData::IsAwaited(std::uint64_t first, std::uint64_t end) const {
  if (!collector_) return false;
  const MissingTable& table = collector_->table();
  return (gathered_to() < end && !health().is_failing()) ||
         table.FindAwaited({first, 0}, {table.SkipGap(end) - 1, UINT64_MAX}) != nullptr;
}

base::SteadyTime PrivateData::WaitEnd(std::uint64_t end, base::SteadyTime since) const {
  if (!collector_ || config_.waits_one_round) return since + block_wait();
  const MissingTable& table = collector_->table();
  since = std::max(since, table.LastArrival(end));
  // Data of the later blocks of a gap adds at most one threshold, because a slow link could extend the gap for ever.
  since = std::clamp(table.LastArrival(table.SkipGap(end)), since, since + block_wait());
  return std::max(since + block_wait(), table.prolonged().end());
}

const privatestore::MissingSet* PrivateData::FindAwaited() const {
  const privatestore::SetPlace* const place =
      collector_ ? collector_->table().FindAwaited({}, {UINT64_MAX, 0}) : nullptr;
  return place == nullptr ? nullptr : &collector_->table().Find(*place)->set;
}

std::optional<base::SteadyTime> PrivateData::FindProlongedLimit() const {
  if (!collector_ || collector_->table().prolonged().end() <= environment_.executor.Now()) return std::nullopt;
  return collector_->table().prolonged().limit();
}

bool PrivateData::IsProlongedBy(const privatestore::CollectionName& collection) const {
  return collector_ && collector_->table().prolonged().IsProlongedBy(collection, environment_.executor.Now());
}

// The blocks are shown only when the acceptance is stored, so that no query is refused in between. The writer's
// callback must not call the writer, so that happens in an event of its own.
void PrivateData::AcceptLoss(const privatestore::CollectionName& collection, std::uint64_t end,
                             privatestore::SetWriter::Done done) {
  writer_.AcceptLoss(collection, end,
                     [this, collection, end, done = std::move(done)](const base::Result<void>& stored) mutable {
                       auto finish = [this, collection, end, done = std::move(done), stored]() mutable {
                         if (stored && collector_) collector_->AcceptLoss(collection, end);
                         done(stored);
                       };
                       environment_.executor.Post(lifetime_.Guard(std::move(finish)));
                     });
}

bool PrivateData::IsPending(std::uint64_t block) const {
  return collector_ && (gathered_to() <= block || collector_->table().IsPending(block));
}

// A read of one set also waits for the first attempt to reconcile it. Queries do not, because that can go on for hours.
bool PrivateData::IsLate(const privatestore::CollectionName& collection, const state::Version& first,
                         const state::Version& last) const {
  const MissingTable& table = collector_->table();
  const auto* set = table.Find({last.block, last.transaction, collection.first, collection.second});
  return gathered_to() <= last.block || table.FindAwaited(first, last, &collection) != nullptr ||
         (first == last && set != nullptr && set->is_first);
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
      const bool is_overdue =
          data_.environment_.executor.Now() >= std::max(deadline_, data_.WaitEnd(block_ + 1, base::SteadyTime::min()));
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

std::optional<base::Handle> PrivateData::AwaitSets(privatestore::CollectionName collection, state::Version first,
                                                   state::Version last,
                                                   std::function<void(const base::Result<void>&)> done) {
  auto is_late = [this, collection = std::move(collection), first, last] { return IsLate(collection, first, last); };
  if (!collector_ || !is_late()) return std::nullopt;
  auto wait = std::make_unique<ReadWait>(*this, last.block, std::move(is_late), std::move(done));
  return base::Handle([wait = std::move(wait)]() mutable { wait.reset(); });
}

}  // namespace grapevine::privatedata
