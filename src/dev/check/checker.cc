#include "dev/check/checker.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/printable.h"

namespace grapevine::app::check {

using base::ErrorCode;
using base::Fail;
using base::Result;
using endorsement::Execution;

namespace {

// What a called chaincode does in another channel is no part of the transaction.
std::shared_ptr<const Execution> InChannel(const std::string& channel, std::shared_ptr<const Execution> execution) {
  const auto is_elsewhere = [&](const endorsement::Exchange& one) { return one.request.channel_id() != channel; };
  if (std::ranges::none_of(execution->exchanges, is_elsewhere)) return execution;
  auto copy = std::make_shared<Execution>(*execution);
  std::erase_if(copy->exchanges, is_elsewhere);
  return copy;
}

std::string FindPackageId(runtime::Peer& peer, const LoggedCall& call) {
  const auto* const invocable = peer.chaincodes()->Find(call.channel);
  return invocable != nullptr && invocable->contains(call.chaincode) ? invocable->at(call.chaincode).package_id : "";
}

}  // namespace

Checker::Checker(const DevWorld& world, base::Processes& processes, DevNodes& nodes)
    : world_(world),
      processes_(processes),
      nodes_(nodes),
      max_running_(std::max(2U, std::thread::hardware_concurrency() / 2)),
      observing_(nodes.calls().Observe(
          {.endorsed = std::bind_front(&Checker::Endorsed, this), .committed = [this](std::string_view id) {
             if (const auto found = recent_.find(std::string(id)); found != recent_.end()) Submit(found->second);
           }})) {}

void Checker::Use(const std::string& name, BuiltChaincode built, std::function<bool()> has_changed) {
  codes_[name] = {
      .built = std::move(built), .has_changed = std::move(has_changed), .since = world_.waiter.loop().Now()};
  told_.clear();
}

void Checker::NoteEdit(const std::string& name) {
  if (const auto code = codes_.find(name); code != codes_.end()) code->second.since = base::SteadyTime::max();
}

base::Handle Checker::Pause() {
  for (Job& job : running_) job.check.reset();
  waiting_.splice(waiting_.begin(), running_);
  ++pauses_;
  return base::Handle([this] {
    --pauses_;
    StartChecks();
  });
}

bool Checker::IsEditedSince(const std::string& name, base::SteadyTime time) const {
  const auto code = codes_.find(name);
  return code != codes_.end() && (code->second.since > time || code->second.has_changed());
}

// ---- Which transactions are checked

// A proposal that goes straight to a peer may be a query. It counts as submitted if it changes something, because its
// client may drop it when the endorsements differ; else it counts from its commit on.
void Checker::Endorsed(const LoggedCall& call, const std::string& peer, const ExecutionPtr& execution) {
  if (call.kind == CallKind::kQuery) return;
  const bool is_submitted = call.kind == CallKind::kSubmit || !execution->outcome.event.empty() ||
                            !EffectsOf(*InChannel(call.channel, execution)).writes.empty();
  if (const auto known = recent_.find(call.id); known != recent_.end()) {
    if (is_submitted) Submit(known->second);
    return CompareEndorsers(*known->second, *execution);
  }
  const std::size_t index = world_.plan.PeerIndex(peer);
  // A parsed proposal has the arguments three times.
  const std::size_t proposal_bytes = call.proposal == nullptr ? 0 : 3 * call.proposal->bytes.size();
  const auto transaction = std::make_shared<Transaction>(
      Transaction{.id = call.id,
                  .chaincode = call.chaincode,
                  .package_id = FindPackageId(nodes_.peer(index), call),
                  .call = call.chaincode + " " + call.function,
                  .msp_id = world_.plan.peers[index].msp_id,
                  .time = call.time,
                  .began = call.began,
                  .bytes = proposal_bytes + execution->bytes + 2 * execution->payload.size(),
                  .recording = call.proposal == nullptr ? Recording() : Recording{call.proposal, execution}});
  if (is_submitted) Submit(transaction);
  Remember(transaction);
}

void Checker::Remember(const std::shared_ptr<Transaction>& transaction) {
  recent_[transaction->id] = transaction;
  by_age_.push_back(transaction);
  recent_bytes_ += transaction->bytes;
  const bool is_full = by_age_.size() > kMaxRecentTransactions;
  while (recent_bytes_ > kMaxRecentBytes || (is_full && without_recording_ == 0)) {
    Transaction& oldest = *by_age_[without_recording_++];
    oldest.recording = {};
    recent_bytes_ -= oldest.bytes;
  }
  if (!is_full) return;
  recent_.erase(by_age_.front()->id);
  by_age_.pop_front();
  --without_recording_;
}

// The call log shows such a difference. It counts here, too, since a new process may agree with the first by chance.
void Checker::CompareEndorsers(Transaction& transaction, const Execution& other) {
  const Execution* const first = transaction.recording.execution.get();
  if (!transaction.is_submitted || first == nullptr || first->payload == other.payload) return;
  const Differences differences = Compare(*first, other, transaction.time);
  if (!SawSameState(*first, other) || IsEditedSince(transaction.chaincode, transaction.began)) return;
  summary_.Explain(transaction.call, differences.cause, Summary::Evidence::kValues);
  summary_.Settle(transaction.verdict, {.kind = Verdict::Kind::kNotDeterministic, .detail = transaction.call});
}

void Checker::Submit(const std::shared_ptr<Transaction>& transaction) {
  if (std::exchange(transaction->is_submitted, true)) return;
  const Recording& recording = transaction->recording;
  if (recording.execution == nullptr) return Skip(*transaction, "later calls have taken the memory of its recording");
  const std::string& channel = recording.proposal->channel;
  const ExecutionPtr own = InChannel(channel, recording.execution);
  for (const std::string& warning : risks_.Add(channel, transaction->call, EffectsOf(*own))) {
    nodes_.calls().Warn(transaction->id, warning);
  }
  if (waiting_bytes_ > kMaxWaitingBytes) return Skip(*transaction, "too many transactions wait for their check");
  waiting_bytes_ += transaction->bytes;
  waiting_.push_back({.transaction = transaction, .recording = recording});
  StartChecks();
}

// ---- Checking

void Checker::StartChecks() {
  while (pauses_ == 0 && !waiting_.empty() && running_.size() < max_running_) {
    const auto job = waiting_.begin();
    running_.splice(running_.end(), waiting_, job);
    const auto end = [this, job](const Result<CheckResult>& result) {
      Report(*job, result);
      waiting_bytes_ -= job->transaction->bytes;
      running_.erase(job);
    };
    auto task = Prepare(*job);
    if (!task) {
      end(std::unexpected(task.error()));
      continue;
    }
    job->check = std::make_unique<TransactionCheck>(world_, processes_, std::move(*task),
                                                    [this, end](const Result<CheckResult>& result) {
                                                      end(result);
                                                      StartChecks();
                                                    });
  }
}

Result<TransactionCheck::Task> Checker::Prepare(const Job& job) const {
  const Transaction& transaction = *job.transaction;
  auto parts = SplitIntoParts(*job.recording.proposal, *job.recording.execution);
  if (!parts) return std::unexpected(parts.error());
  std::vector<BuiltChaincode> chaincodes;
  for (const Part& part : *parts) {
    const auto code = codes_.find(part.chaincode);
    const bool is_built = code != codes_.end() && (part.is_called || IsEditedSince(part.chaincode, transaction.began) ||
                                                   code->second.built.package_id == transaction.package_id);
    if (!is_built) {
      return Fail(ErrorCode::kNotFound, "the network has not built chaincode {0}: name it with --chaincode {0}=PATH",
                  part.chaincode);
    }
    chaincodes.push_back(code->second.built);
  }
  return TransactionCheck::Task{.parts = std::move(*parts),
                                .chaincodes = std::move(chaincodes),
                                .msp_id = transaction.msp_id,
                                .time = transaction.time,
                                .wants_cause = !told_.contains(transaction.call)};
}

// If a chaincode was edited in between, the same result still counts, but another one proves nothing.
void Checker::Report(const Job& job, const Result<CheckResult>& result) {
  Transaction& transaction = *job.transaction;
  if (!result) return Skip(transaction, result.error().message);
  const Differences& differences = result->differences;
  if (differences.list.empty()) {
    return summary_.Settle(transaction.verdict, {.detail = Printable(result->same_date_reason)});
  }
  if (IsEditedSince(result->chaincode, transaction.began)) {
    return Skip(transaction, fmt::format("chaincode {} was edited before the second execution", result->chaincode));
  }
  summary_.Settle(transaction.verdict, {.kind = Verdict::Kind::kNotDeterministic, .detail = transaction.call});
  if (!told_.insert(transaction.call).second) return;
  summary_.Explain(transaction.call, differences.cause, Summary::Evidence::kReruns);
  const bool is_called = result->chaincode != transaction.chaincode;
  nodes_.calls().Warn(transaction.id,
                      fmt::format("it is not deterministic: {} differs in a new process and under another clock",
                                  is_called ? "the called chaincode " + Printable(result->chaincode) : "the result"));
  world_.terminal << DifferenceLines(differences, "at the peer", "new process") << std::flush;
}

void Checker::Skip(Transaction& transaction, const std::string& reason) {
  const std::string shown = Printable(reason);
  summary_.Settle(transaction.verdict, {.kind = Verdict::Kind::kNotChecked, .detail = shown});
  if (told_.insert(shown).second) nodes_.calls().Warn(transaction.id, "it was not checked: " + shown);
}

int Checker::Finish() {
  const auto left = [this] { return waiting_.size() + running_.size(); };
  base::Handle notes = NoteWhileWaiting(
      world_.waiter.loop(), [&] { world_.Say(fmt::format("Waiting for the checks of {} transactions", left())); });
  (void)world_.waiter.Until([&] { return left() == 0; }, Waiter::kForever, "the checks");
  notes.Reset();
  waiting_.splice(waiting_.begin(), running_);
  for (const Job& job : std::exchange(waiting_, {})) {
    summary_.Settle(job.transaction->verdict,
                    {.kind = Verdict::Kind::kNotChecked, .detail = "the network was stopped"});
  }
  world_.terminal << summary_.Lines() << risks_.Lines() << std::flush;
  return summary_.status();
}

}  // namespace grapevine::app::check
