#include "dev/check/checker.h"

#include <algorithm>
#include <utility>

#include "client/printable.h"
#include "crypto/hash.h"
#include "dev/check/mistakes.h"
#include "dev/check/private_leaks.h"
#include "os/processors.h"
#include "os/remove_folder.h"

namespace grapevine::tools::check {

using base::ErrorCode;
using base::Fail;
using base::Result;
using endorsement::Execution;

namespace {

constexpr char kPeersCause[] =
    "not known: new processes repeat the result of each peer. Look for the MSP id of the peer, and for chance";

// What a called chaincode does in another channel is no part of the transaction.
std::shared_ptr<const Execution> InChannel(const std::string& channel, std::shared_ptr<const Execution> execution) {
  const auto is_elsewhere = [&](const endorsement::Exchange& one) { return one.request.channel_id() != channel; };
  if (std::ranges::none_of(execution->exchanges, is_elsewhere)) return execution;
  auto copy = std::make_shared<Execution>(*execution);
  std::erase_if(copy->exchanges, is_elsewhere);
  return copy;
}

std::string FindPackageId(runtime::RealPeer& peer, const LoggedCall& call) {
  const auto* const invocable = peer.FindInvocable(call.channel);
  return invocable != nullptr && invocable->contains(call.chaincode) ? invocable->at(call.chaincode).package_id : "";
}

// A key counts as existing if the state cannot be read, so that there is no false warning.
bool HasCommittedKey(const committer::Committer* committer, const LedgerAccess& access) {
  if (committer == nullptr) return true;
  const auto stored = access.collection.empty()
                          ? committer->blocks().Get(access.chaincode, access.key)
                          : committer->blocks().Get(state::HashedNamespace(access.chaincode, access.collection),
                                                    crypto::Sha256(access.key).view());
  return !stored || stored->has_value();
}

// A parsed proposal has the arguments three times.
std::size_t RecordedBytes(const endorsement::Proposal* proposal, const Execution& execution) {
  return (proposal == nullptr ? 0 : 3 * proposal->bytes.size()) + execution.bytes + 2 * execution.payload.size();
}

}  // namespace

Checker::Checker(const DevWorld& world, base::Processes& processes, DevNodes& nodes, Reporter& reporter)
    : world_(world),
      processes_(processes),
      nodes_(nodes),
      reporter_(reporter),
      max_running_(std::max(2U, runtime::UsableProcessors() / 2)) {
  (void)runtime::RemoveFolder(temporary_folder());  // A network that was killed may have left it.
  const auto committed = [this](std::string_view id) {
    if (const auto found = recent_.find(std::string(id)); found != recent_.end()) Submit(found->second);
  };
  const auto asked_late = [this](const LoggedCall& call) {
    if (const auto found = recent_.find(call.id); found != recent_.end()) found->second->has_late_request = true;
  };
  observing_ = nodes.calls().Observe({.endorsed = std::bind_front(&Checker::Endorsed, this),
                                      .committed = committed,
                                      .asked_late = asked_late,
                                      .finds_causes = true});
}

void Checker::Use(const std::string& name, BuiltChaincode built, std::function<bool()> has_changed) {
  codes_[name] = {
      .built = std::move(built), .has_changed = std::move(has_changed), .since = world_.waiter.loop().Now()};
  earlier_.clear();
  responses_.clear();
  causes_.clear();
  told_reasons_.clear();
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

bool Checker::IsAccepted(FindingKind kind, const CallName& call) const {
  return reporter_.findings().IsAccepted(kind, call.chaincode, call.function);
}

// ---- Which transactions are checked

// A proposal that goes straight to a peer may be a query. It counts as submitted if it changes something, because its
// client may drop it when the endorsements differ; else it counts from its commit on.
void Checker::Endorsed(const LoggedCall& call, const std::string& peer, const ExecutionPtr& execution) {
  const CallName name{call.id, call.chaincode, call.function};
  const Recording recording{call.proposal, call.proposal == nullptr ? nullptr : execution, world_.plan.PeerIndex(peer)};
  const ExecutionPtr own = InChannel(call.channel, execution);
  const Effects effects = EffectsOf(*own);
  const bool is_query = call.kind == CallKind::kQuery;
  const bool is_submitted =
      !is_query && (call.kind == CallKind::kSubmit || !execution->outcome.event.empty() || !effects.writes.empty());
  if (const auto known = recent_.find(call.id); known != recent_.end() && !is_query) {
    if (is_submitted) Submit(known->second);
    CompareEndorsers(known->second, {known->second->recording.proposal, execution, recording.peer});
    return RememberAsEarlier(name.title(), recording);
  }
  const auto transaction =
      std::make_shared<Transaction>(Transaction{.call = name,
                                                .package_id = FindPackageId(nodes_.peer(recording.peer), call),
                                                .time = call.time,
                                                .began = call.began,
                                                .bytes = RecordedBytes(call.proposal.get(), *execution),
                                                .recording = recording,
                                                .has_late_request = call.has_late_warning});
  reporter_.Report(name, FindIgnoredLimit(*execution));
  is_submitted ? Submit(transaction) : CheckQuery(transaction);
  if (!is_query) Remember(transaction);
  RememberAsEarlier(name.title(), recording);
}

void Checker::RememberAsEarlier(const std::string& title, const Recording& recording) {
  if (recording.execution == nullptr ||
      RecordedBytes(recording.proposal.get(), *recording.execution) > kMaxEarlierCallBytes)
    return;
  auto& calls = earlier_[recording.peer];
  std::erase_if(calls, [&](const auto& call) { return call.first == title; });
  if (calls.size() == kMaxEarlierCalls) calls.pop_front();
  calls.emplace_back(title, recording);
}

void Checker::Remember(const std::shared_ptr<Transaction>& transaction) {
  recent_[transaction->call.id] = transaction;
  by_age_.push_back(transaction);
  recent_bytes_ += transaction->bytes;
  const bool is_full = by_age_.size() > kMaxRecentTransactions;
  while (recent_bytes_ > kMaxRecentBytes || (is_full && without_recording_ == 0)) {
    Transaction& oldest = *by_age_[without_recording_++];
    oldest.recording = {};
    recent_bytes_ -= oldest.bytes;
  }
  if (!is_full) return;
  recent_.erase(by_age_.front()->call.id);
  by_age_.pop_front();
  --without_recording_;
}

// The call log shows such a difference. The cause may lie in either peer's process, so both executions are checked.
void Checker::CompareEndorsers(const std::shared_ptr<Transaction>& transaction, const Recording& other) {
  const Execution* const first = transaction->recording.execution.get();
  if (!transaction->is_submitted || transaction->do_endorsers_differ || first == nullptr) return;
  if (first->payload == other.execution->payload || !SawSameState(*first, *other.execution)) return;
  if (IsEditedSince(transaction->call.chaincode, transaction->began)) return;
  transaction->do_endorsers_differ = true;
  if (SettleAsDiffering(*transaction)) Enqueue({.transaction = transaction, .recording = other});
}

void Checker::Submit(const std::shared_ptr<Transaction>& transaction) {
  if (std::exchange(transaction->is_submitted, true)) return;
  const Recording& recording = transaction->recording;
  if (recording.execution == nullptr) return Skip(*transaction, "later calls have taken the memory of its recording");
  const std::string& channel = recording.proposal->channel;
  const ExecutionPtr own = InChannel(channel, recording.execution);
  const Effects effects = EffectsOf(*own);
  transaction->writes = !effects.writes.empty();
  const auto exists = std::bind_front(HasCommittedKey, nodes_.FindCommitter(recording.peer, channel));
  for (const auto& finding : {FindReadAfterWrite(effects), FindWriteInOtherChannel(channel, *recording.execution),
                              FindEventOfCalledChaincode(*recording.execution), FindDroppedPolicy(effects, exists)}) {
    reporter_.Report(transaction->call, finding);
  }
  for (const Finding& finding : risks_.Add(channel, effects)) reporter_.Report(transaction->call, finding);
  const auto leak = FindPrivateLeak(*recording.proposal, own->outcome, effects);
  Enqueue({.transaction = transaction, .recording = recording, .leak = leak});
}

void Checker::CheckQuery(const std::shared_ptr<Transaction>& query) {
  const Recording& recording = query->recording;
  const std::string title = query->call.title();
  if (recording.execution == nullptr || (responses_.size() == kMaxFindings && !responses_.contains(title))) return;
  std::set<std::size_t>& responses = responses_[title];
  if (responses.size() == kCheckedResponses) return;
  if (!responses.insert(std::hash<std::string>()(recording.execution->outcome.response.payload())).second) return;
  Enqueue({.transaction = query, .recording = recording, .is_query = true});
}

void Checker::Enqueue(Job job) {
  if (waiting_bytes_ > kMaxWaitingBytes)
    return Report(job, Fail(ErrorCode::kExhausted, "too many transactions wait for their check"));
  for (const auto& [title, earlier] : earlier_[job.recording.peer]) {
    if (earlier.proposal->transaction_id != job.recording.proposal->transaction_id) job.earlier.push_back(earlier);
  }
  job.logged = nodes_.calls().Retain(job.transaction->call.id);
  waiting_bytes_ += job.transaction->bytes;
  waiting_.push_back(std::move(job));
  StartChecks();
}

// ---- Checking

void Checker::StartChecks() {
  while (pauses_ == 0 && !waiting_.empty() && running_.size() < max_running_) {
    const auto job = waiting_.begin();
    running_.splice(running_.end(), waiting_, job);
    const auto end = [this, job](const Result<CheckResult>& result) {
      Report(*job, result);
      if (result) ReportUses(*job->transaction, *result);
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

Result<TransactionCheck::Task> Checker::Prepare(const Job& job) {
  const Transaction& transaction = *job.transaction;
  GRAPEVINE_ASSIGN(auto&& parts, SplitIntoParts(*job.recording.proposal, *job.recording.execution));
  std::vector<BuiltChaincode> chaincodes;
  for (const Part& part : parts) {
    const auto code = codes_.find(part.chaincode);
    const bool is_built = code != codes_.end() && (part.is_called || IsEditedSince(part.chaincode, transaction.began) ||
                                                   code->second.built.package_id == transaction.package_id);
    if (!is_built) {
      return Fail(ErrorCode::kNotFound, "the network has not built chaincode {0}: name it with --chaincode {0}=PATH",
                  part.chaincode);
    }
    chaincodes.push_back(code->second.built);
  }
  std::vector<Part> earlier;
  for (const Recording& recording : job.earlier) {
    auto split = SplitIntoParts(*recording.proposal, *recording.execution);
    if (split) std::ranges::move(*split, std::back_inserter(earlier));
  }
  const auto wants_cause = [this, &job] {
    const CallName& call = job.transaction->call;
    return job.is_query || (!causes_.contains(call.title()) && !IsAccepted(FindingKind::kNotDeterministic, call));
  };
  return TransactionCheck::Task{.parts = std::move(parts),
                                .chaincodes = std::move(chaincodes),
                                .earlier = std::move(earlier),
                                .msp_id = world_.plan.peers[job.recording.peer].msp_id,
                                .time = transaction.time,
                                .empty_folder = fmt::format("{}/{}", temporary_folder(), ++started_),
                                .is_repeated = !job.is_query,
                                .wants_cause = wants_cause,
                                .traced_access = job.leak ? job.leak->access : ""};
}

// ---- Reporting

// If a chaincode was edited in between, the same result still counts, but another one proves nothing.
void Checker::Report(const Job& job, const Result<CheckResult>& result) {
  Transaction& transaction = *job.transaction;
  if (job.is_query) return result ? ReportQuery(transaction, *result) : void();
  std::optional<Finding> leak = job.leak;
  if (leak && result) leak->text += result->access_lines;
  reporter_.Report(transaction.call, leak);
  if (!result) return Skip(transaction, result.error().message);
  // A request that comes after the end of one execution falls into the next one.
  if (result->differences.list.empty() || (result->is_repetition && transaction.has_late_request)) {
    summary_.Settle(transaction.verdict, {.detail = Printable(result->same_date_reason)});
    if (++transaction.reproduced > 1)
      return ReportDifference(transaction, "the peers' results differ", {.cause = kPeersCause});
    if (IsEditedSince(transaction.call.chaincode, transaction.began)) return;
    if (!transaction.has_late_request) reporter_.Report(transaction.call, result->shared_field);
    if (result->replaced_event.empty()) return;
    return reporter_.Report(transaction.call, DescribeReplacedEvent(result->replaced_event));
  }
  if (IsEditedSince(result->chaincode, transaction.began)) {
    return Skip(transaction, fmt::format("chaincode {} was edited before the second execution", result->chaincode));
  }
  const bool is_called = result->chaincode != transaction.call.chaincode;
  Differences differences = result->differences;
  if (transaction.has_late_request)
    differences.cause =
        "not known while the chaincode uses the ledger after the transaction has ended. Correct that first";
  ReportDifference(
      transaction,
      (is_called ? "the called chaincode " + Printable(result->chaincode) : "the result") + " differs in a new process",
      std::move(differences));
}

// A use that was named as the cause of a difference, or whose difference is accepted, gets no warning of its own.
void Checker::ReportUses(const Transaction& transaction, const CheckResult& result) {
  const CallName& call = transaction.call;
  if (result.uses.empty() || IsEditedSince(call.chaincode, transaction.began)) return;
  const bool may_differ = !transaction.writes || IsAccepted(FindingKind::kNotDeterministic, call);
  const auto cause = causes_.find(call.title());
  for (const auto& use : result.uses) {
    const bool is_cause = cause != causes_.end() && cause->second == use.cause;
    if (use.finding.kind != FindingKind::kMissingFile && (may_differ || is_cause)) continue;
    const std::string function = use.is_at_start ? "(start)" : call.function;
    const CallName name{call.id, call.chaincode, use.muted_place.empty() ? function : use.muted_place};
    if (use.muted_place.empty() || IsAccepted(use.finding.kind, name)) reporter_.Report(name, use.finding);
  }
}

// A query may depend on the clock or on chance, since no second peer has to agree with it.
void Checker::ReportQuery(const Transaction& query, const CheckResult& result) {
  if (result.differences.cause != kMemoryCause || query.is_submitted || IsEditedSince(result.chaincode, query.began))
    return;
  reporter_.Report(query.call,
                   Finding{FindingKind::kQueryFromMemory, "answered from the memory of the process",
                           "its answer depends on a global variable or a field of the contract, so another peer, or "
                           "this one after a restart, may answer differently. Read the world state"});
  if (!IsAccepted(FindingKind::kQueryFromMemory, query.call)) nodes_.calls().Explain(query.call.id, result.differences);
}

// Returns false if the difference is accepted.
bool Checker::SettleAsDiffering(Transaction& transaction) {
  const bool is_accepted = IsAccepted(FindingKind::kNotDeterministic, transaction.call);
  summary_.Settle(transaction.verdict,
                  {.kind = is_accepted ? Verdict::Kind::kAccepted : Verdict::Kind::kNotDeterministic,
                   .detail = transaction.call.title()});
  return !is_accepted;
}

void Checker::ReportDifference(Transaction& transaction, const std::string& what, Differences differences) {
  if (!SettleAsDiffering(transaction)) return;
  const CallName& call = transaction.call;
  const auto [known, is_first] = causes_.try_emplace(call.title(), differences.cause);
  if (differences.cause.empty()) differences.cause = known->second + " (found in another execution of this function)";
  nodes_.calls().Warn(call.id, "it is not deterministic: " + what, is_first);
  nodes_.calls().Explain(call.id, differences);
  if (!is_first) return;
  summary_.Explain(call.title(), differences.cause);
  world_.terminal << DifferenceLines(differences, kFirstExecutionName, kCheckExecutionName) << std::flush;
}

void Checker::Skip(Transaction& transaction, const std::string& reason) {
  const std::string shown = Printable(reason);
  summary_.Settle(transaction.verdict, {.kind = Verdict::Kind::kNotChecked, .detail = shown});
  nodes_.calls().Warn(transaction.call.id, "it was not checked: " + shown, told_reasons_.insert(shown).second);
}

void Checker::AwaitChecks() {
  const auto left = [this] { return waiting_.size() + running_.size(); };
  base::Handle notes = NoteWhileWaiting(
      world_.waiter.loop(), [&] { world_.Say(fmt::format("Waiting for the checks of {} transactions", left())); });
  (void)world_.waiter.Until([&] { return left() == 0; }, Waiter::kForever, "the checks");
  notes.Reset();
  waiting_.splice(waiting_.begin(), running_);
  for (const Job& job : std::exchange(waiting_, {})) {
    if (job.is_query) continue;
    reporter_.Report(job.transaction->call, job.leak);
    summary_.Settle(job.transaction->verdict,
                    {.kind = Verdict::Kind::kNotChecked, .detail = "the network was stopped"});
  }
}

int Checker::Summarize(bool is_strict, const std::vector<std::string>& failing_kinds) {
  const bool fails_on_all = is_strict || std::ranges::count(failing_kinds, std::string(kAllKinds)) > 0;
  const std::vector<std::string> kinds = fails_on_all ? WarningKinds() : failing_kinds;
  const Findings& findings = reporter_.findings();
  world_.terminal << summary_.Lines() << findings.Lines() << std::flush;
  const int status = summary_.Status(findings, is_strict, kinds);
  if (status != kStrictStatus) return status;
  world_.Say(
      findings.HasAnyOf(kinds)
          ? fmt::format("{} fails on these warnings: correct them, or list KIND:FUNCTION or KIND:FILE:LINE under "
                        "the chaincode's `accept` in grapevine-dev.yaml",
                        is_strict ? "--strict" : "--fail-on")
          : "--strict fails because nothing was checked");
  return status;
}

}  // namespace grapevine::tools::check
