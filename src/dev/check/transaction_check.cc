#include "dev/check/transaction_check.h"

#include <utility>

namespace grapevine::app::check {

using base::Result;

TransactionCheck::TransactionCheck(const DevWorld& world, base::Processes& processes, Task task, Done done)
    : world_(world), processes_(processes), task_(std::move(task)), done_(std::move(done)), left_(task_.parts.size()) {
  Run({.is_date_shifted = true, .is_zone_shifted = true}, &TransactionCheck::RanUnderOtherClock);
}

void TransactionCheck::Run(Clock clock, Step next) {
  rerun_ = std::make_unique<Rerun>(world_, processes_,
                                   Rerun::Task{.part = task_.parts[left_ - 1],
                                               .chaincode = task_.chaincodes[left_ - 1],
                                               .msp_id = task_.msp_id,
                                               .time = task_.time,
                                               .clock = clock},
                                   std::bind_front(next, this));
}

void TransactionCheck::RanUnderOtherClock(Result<Replay> replay) {
  if (!replay) return Finish(std::unexpected(replay.error()));
  if (!rerun_->same_date_reason().empty()) result_.same_date_reason = rerun_->same_date_reason();
  result_.differences = replay->Compare(task_.time);
  if (result_.differences.list.empty()) {
    if (--left_ == 0) return Finish(std::move(result_));
    return Run({.is_date_shifted = true, .is_zone_shifted = true}, &TransactionCheck::RanUnderOtherClock);
  }
  result_.chaincode = task_.parts[left_ - 1].chaincode;
  if (!task_.wants_cause) return Finish(std::move(result_));
  differing_.emplace(std::move(*replay));
  Run({}, &TransactionCheck::RanUnderOwnClock);
}

// If all three executions differ, the cause stays the one that was guessed from the values.
void TransactionCheck::RanUnderOwnClock(Result<Replay> replay) {
  if (replay && replay->Compare(task_.time).list.empty()) {
    return Run({.is_date_shifted = true}, &TransactionCheck::RanOnOtherDate);
  }
  if (replay && replay->Equals(*differing_)) {
    result_.differences.cause =
        "a global variable, or a field of the contract, that an earlier call has changed: new processes agree with "
        "each other. Keep the value in the world state";
  }
  Finish(std::move(result_));
}

void TransactionCheck::RanOnOtherDate(Result<Replay> replay) {
  const bool is_zone = replay && replay->Compare(task_.time).list.empty();
  result_.differences.cause =
      is_zone ? "the time zone: a new process agrees only in the zone of the first one. Calculate dates in UTC"
              : "the clock: a new process agrees only as long as the date is the same. Use the transaction's timestamp";
  Finish(std::move(result_));
}

void TransactionCheck::Finish(Result<CheckResult> result) {
  auto done = std::move(done_);
  done(std::move(result));
}

}  // namespace grapevine::app::check
