#include "services/gateway/commit_watch.h"

#include <utility>
#include <vector>

namespace grapevine::services {

// First registered, then searched for: a block that is validated in between is not missed.
base::Handle CommitWatch::Wait(const std::string& transaction, Done<Commit> done) {
  if (waiting_.empty()) {
    next_block_ = channel_.height();
    growth_ = channel_.OnGrowth([this] { Continue(); });
  }
  const std::uint64_t id = next_id_++;
  waiting_[transaction].emplace(id, Waiter{.done = std::move(done)});
  Search(transaction, id);
  return base::Handle([this, transaction, id] { Forget(transaction, id); });
}

void CommitWatch::BlockStored(std::uint64_t number, const base::Bytes& block) {
  if (!waiting_.empty() && number >= channel_.height()) outcomes_.Hold(number, block);
}

void CommitWatch::Search(const std::string& transaction, std::uint64_t id) {
  waiting_.at(transaction).at(id).search =
      outcomes_.FindCommit(transaction, [this, transaction, id](const base::Result<Commit>& commit) {
        if (commit || commit.error().code != base::ErrorCode::kNotFound) return Tell(transaction, id, commit);
        waiting_.at(transaction).at(id).has_searched = true;
      });
}

// Returns whether the new blocks were skipped. A running search is not replaced, because then it might never end.
bool CommitWatch::SearchInsteadOfReading() {
  if (channel_.is_rebuilding()) return false;
  std::uint64_t searches = 0;
  for (const auto& [transaction, waiters] : waiting_) {
    for (const auto& [id, waiter] : waiters) {
      if (!waiter.has_searched || ++searches >= channel_.height() - next_block_) return false;
    }
  }
  next_block_ = channel_.height();
  outcomes_.DropHeld();
  for (auto& [transaction, waiters] : waiting_) {
    for (auto& [id, waiter] : waiters) {
      waiter.has_searched = false;
      Search(transaction, id);
    }
  }
  return true;
}

void CommitWatch::Continue() {
  if (reading_ || waiting_.empty() || next_block_ >= channel_.height() || SearchInsteadOfReading()) return;
  reading_ = true;
  read_ = outcomes_.Read(next_block_, [this](const base::Result<BlockOutcomePtr>& outcome) {
    reading_ = false;
    ++next_block_;
    if (outcome) {
      LookThrough(**outcome);
    } else {
      TellAll(outcome.error());
    }
    Continue();
  });
}

void CommitWatch::LookThrough(const BlockOutcome& outcome) {
  for (const auto& [transaction, result] : outcome.transactions) {
    const auto found = waiting_.find(transaction);
    if (found == waiting_.end()) continue;
    std::vector<std::uint64_t> ids;
    for (const auto& [id, waiter] : found->second) ids.push_back(id);
    for (const std::uint64_t id : ids) {
      const auto waiters = waiting_.find(transaction);
      if (waiters == waiting_.end() || !waiters->second.contains(id)) continue;
      // A client may have used the id again, which is never valid: an earlier block counts if there is one.
      if (result.code == 0 || waiters->second.at(id).has_searched) {
        Tell(transaction, id, Commit{.block = outcome.number, .code = result.code});
      } else {
        Search(transaction, id);
      }
    }
  }
}

void CommitWatch::Tell(const std::string& transaction, std::uint64_t id, const base::Result<Commit>& commit) {
  auto done = std::move(waiting_.at(transaction).at(id).done);
  Forget(transaction, id);
  done(commit);
}

void CommitWatch::TellAll(const base::Error& error) {
  std::vector<std::pair<std::string, std::uint64_t>> all;
  for (const auto& [transaction, waiters] : waiting_) {
    for (const auto& [id, waiter] : waiters) all.emplace_back(transaction, id);
  }
  for (const auto& [transaction, id] : all) {
    const auto waiters = waiting_.find(transaction);
    if (waiters != waiting_.end() && waiters->second.contains(id)) Tell(transaction, id, std::unexpected(error));
  }
}

void CommitWatch::Forget(const std::string& transaction, std::uint64_t id) {
  const auto waiters = waiting_.find(transaction);
  if (waiters == waiting_.end() || waiters->second.erase(id) == 0) return;
  if (waiters->second.empty()) waiting_.erase(waiters);
  if (!waiting_.empty()) return;
  outcomes_.DropHeld();
  growth_.Reset();
  read_.Reset();
  reading_ = false;
}

}  // namespace grapevine::services
