#include "services/gateway/outcome_reader.h"

#include <algorithm>
#include <utility>

#include "committer/validated_blocks.h"
#include "services/block_runs.h"

namespace grapevine::services {
namespace {

base::Result<BlockOutcomePtr> OutcomeOfHeldBlock(const committer::StateView& state, std::uint64_t number,
                                                 base::ByteView held) {
  const auto* const blocks = dynamic_cast<const committer::ValidatedBlocks*>(&state);
  if (blocks == nullptr) {  // Other states have the codes only within their blocks.
    const auto block = state.Read(number);
    return block ? ReadOutcome(*block) : std::unexpected(block.error());
  }
  const auto verdict = blocks->ReadVerdict(number);
  return verdict ? ReadOutcomeWithCodes(held, verdict->codes) : std::unexpected(verdict.error());
}

template <typename T>
base::Handle AnswerWithKept(base::Executor& executor, T kept, Done<T> done) {
  return executor.After({}, [kept = std::move(kept), done = std::move(done)]() mutable { done(std::move(kept)); });
}

}  // namespace

base::Handle OutcomeReader::Read(std::uint64_t number, Done<BlockOutcomePtr> done) {
  return ReadRun(number, number, [done = std::move(done)](const base::Result<Run>& run) mutable {
    if (!run) return done(std::unexpected(run.error()));
    done(run->front());
  });
}

base::Handle OutcomeReader::ReadRun(std::uint64_t first, std::uint64_t last, Done<Run> done) {
  const auto kept = std::ranges::find(kept_, first, [](const BlockOutcomePtr& outcome) { return outcome->number; });
  if (kept != kept_.end()) return AnswerWithKept(environment_.executor, Run{*kept}, std::move(done));
  std::shared_ptr<Pending>& pending = pending_[first];
  if (pending == nullptr) {
    pending = std::make_shared<Pending>();
    pending->work = Begin(first, last);
  }
  const std::uint64_t id = pending->next_id++;
  pending->waiting.emplace(id, std::move(done));
  return base::Handle([weak = std::weak_ptr(pending), id] {
    if (const auto waited = weak.lock()) waited->waiting.erase(id);
  });
}

void OutcomeReader::Hold(std::uint64_t number, const base::Bytes& block) {
  std::size_t bytes = block.size();
  for (const auto& [other, held] : held_) bytes += held.size();
  if (held_.size() < kMaxHeldBlocks && bytes <= kMaxHeldBytes) held_.emplace(number, block);
}

base::Handle OutcomeReader::Begin(std::uint64_t first, std::uint64_t last) {
  auto complete = [this, first](const base::Result<Run>& run) { Complete(first, run); };
  if (const auto held = held_.extract(first)) {
    return channel_.ReadState(
        [first, block = held.mapped()](const committer::StateView& state) -> base::Result<Run> {
          GRAPEVINE_ASSIGN(auto&& outcome, OutcomeOfHeldBlock(state, first, block));
          return Run{std::move(outcome)};
        },
        complete);
  }
  // The run ends before a block that is held, which would otherwise keep its place.
  if (const auto held = held_.upper_bound(first); held != held_.end()) last = std::min(last, held->first - 1);
  return EncodeEachBlock<BlockOutcomePtr>(RunsOf(channel_), first, last, OutcomeOfView, complete);
}

void OutcomeReader::Complete(std::uint64_t first, const base::Result<Run>& run) {
  const std::shared_ptr<Pending> pending = std::move(pending_.extract(first).mapped());
  if (run) kept_.insert(kept_.end(), run->begin(), run->end());
  while (kept_.size() > kKept) kept_.pop_front();
  // A callback may cancel other waiters.
  while (!pending->waiting.empty()) {
    const auto waiter = pending->waiting.extract(pending->waiting.begin());
    waiter.mapped()(run);
  }
}

// Clients ask for a transaction soon after its block, or again: mostly it is in one that is kept. If it is valid there,
// no earlier block has its id.
BlockOutcomePtr OutcomeReader::FindKept(const std::string& transaction) const {
  const auto kept = std::ranges::find_if(kept_, [&](const BlockOutcomePtr& outcome) {
    const auto found = outcome->transactions.find(transaction);
    return found != outcome->transactions.end() && found->second.code == 0;
  });
  return kept == kept_.end() ? nullptr : *kept;
}

base::Handle OutcomeReader::FindCommit(const std::string& transaction, Done<Commit> done) {
  if (const BlockOutcomePtr kept = FindKept(transaction)) {
    const Commit commit{.block = kept->number, .code = kept->transactions.at(transaction).code};
    return AnswerWithKept(environment_.executor, commit, std::move(done));
  }
  return channel_.ReadState(
      [transaction](const committer::StateView& state) -> base::Result<Commit> {
        GRAPEVINE_ASSIGN(const auto& found, state.FindValidated(transaction));
        return Commit{.block = found.block, .code = static_cast<std::uint8_t>(found.validation_code)};
      },
      std::move(done));
}

base::Handle OutcomeReader::Find(const std::string& transaction, Done<BlockOutcomePtr> done) {
  if (BlockOutcomePtr kept = FindKept(transaction))
    return AnswerWithKept(environment_.executor, std::move(kept), std::move(done));
  struct Search {
    base::Handle work;
    Done<BlockOutcomePtr> done;
  };
  auto search = std::make_shared<Search>(base::Handle(), std::move(done));
  search->work = channel_.ReadBlockByTransactionId(
      transaction, [this, transaction, weak = std::weak_ptr(search)](const base::Result<base::Bytes>& block) {
        const auto found = weak.lock();
        if (!block) return found->done(std::unexpected(block.error()));
        found->work = environment_.workers.Run(
            base::WorkKind::kBlock,
            [serialized = *block, transaction]() -> base::Result<BlockOutcomePtr> {
              auto outcome = ReadOutcome(serialized);
              if (!outcome || (*outcome)->transactions.contains(transaction)) return outcome;
              return base::Fail(base::ErrorCode::kCorrupt, "block {} does not have transaction [{}]",
                                (*outcome)->number, transaction);
            },
            [weak](base::Result<BlockOutcomePtr> outcome) { weak.lock()->done(std::move(outcome)); });
      });
  return base::Handle([search = std::move(search)]() mutable { search.reset(); });
}

}  // namespace grapevine::services
