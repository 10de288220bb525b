#include "dev/calls/call_log.h"

#include <fmt/ostream.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <ranges>

#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "dev/calls/effects.h"
#include "dev/calls/remedies.h"
#include "dev/calls/shown_text.h"
#include "endorsement/system_chaincode.h"
#include "msp/serialized_identity.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using endorsement::Execution;

namespace {

constexpr std::size_t kCallNameBytes = 250;  // of an id, a channel, a chaincode or a user
constexpr std::size_t kMaxKnownCreators = 1000;
constexpr std::size_t kMaxCallWarnings = 20;
constexpr std::size_t kMaxAttempts = 1000;     // a client that repeats its proposal more often begins another call
constexpr std::size_t kMaxOutputBytes = 8000;  // of a call at one peer
constexpr std::size_t kMaxOutputLineBytes = 500;
constexpr std::size_t kCallsWithOutput = 32;                      // Only so many of the newest calls get further lines.
constexpr base::Duration kOutputDelay = std::chrono::seconds(5);  // Lines and the response take different ways.
constexpr std::string_view kEndorsementsDiffer = "the endorsements differ";

// Returns the first request whose answer the chaincode has not waited for. Iterators are often closed in that way, and
// no harm comes of it.
std::string FindUnansweredRequest(const Execution& execution) {
  for (const endorsement::Exchange& exchange : execution.exchanges) {
    if (!exchange.answer && exchange.request.type() != chaincode::Message::QUERY_STATE_CLOSE) {
      return DescribeRequest(exchange.request);
    }
  }
  return {};
}

// Returns the first error that the peer has answered to a write, or that has a remedy. The chaincode may have
// replaced it by a message of its own, or ignored it.
std::string_view FindRefusedRequest(const Execution& execution) {
  for (const endorsement::Exchange& exchange : execution.exchanges) {
    if (!exchange.answer || *exchange.answer) continue;
    const bool is_write = exchange.request.type() == chaincode::Message::PUT_STATE ||
                          exchange.request.type() == chaincode::Message::DEL_STATE;
    if (is_write || !FindRemedy(exchange.answer->error().message).empty()) return exchange.answer->error().message;
  }
  return {};
}

std::string WithRemedyOf(const LoggedCall& call, const std::string& text) {
  return call.remedy.empty() ? text : text + "; " + call.remedy;
}

}  // namespace

CallLog::CallLog(base::Executor& executor, std::ostream& terminal, CallLogOptions options)
    : executor_(executor),
      terminal_(terminal),
      options_(options),
      generation_(fmt::format("{}-", executor.WallNow().time_since_epoch().count())) {}

// ---- The list

CallLog::CallPtr CallLog::Find(std::string_view id) const {
  const auto found = by_id_.find(ShownValue(id, kCallNameBytes));
  return found == by_id_.end() ? nullptr : found->second;
}

std::set<CallLog::CallPtr> CallLog::AllCalls() const {
  std::set<CallPtr> all(calls_.begin(), calls_.end());
  for (const auto& [number, call] : notable_) all.insert(call);
  for (const auto& [id, call] : by_id_) all.insert(call);
  return all;
}

CallLog::CallPtr CallLog::Add(CallKind kind, const base::Bytes& signed_proposal) {
  const endorsement::ProposalTarget target = endorsement::TargetOf(signed_proposal);
  auto call = std::make_shared<LoggedCall>(LoggedCall{
      .number = next_number_++,
      .kind = kind,
      .time = executor_.WallNow(),
      .began = executor_.Now(),
      .id = ShownValue(endorsement::TransactionIdOf(signed_proposal), kCallNameBytes),
      .channel = ShownValue(target.channel, kCallNameBytes),
      .chaincode = ShownValue(target.chaincode, kCallNameBytes),
      .creator = NameOfCreator(target.creator),
  });
  if (auto proposal = endorsement::ParseProposal(signed_proposal)) {
    SetInput(*call, *proposal);
    call->proposal = std::make_shared<const endorsement::Proposal>(std::move(*proposal));
  }
  calls_.push_back(call);
  by_id_[call->id] = call;
  if (calls_.size() > options_.max_calls) {
    const CallPtr oldest = std::move(calls_.front());
    calls_.pop_front();
    bytes_ -= std::exchange(oldest->bytes, 0);
    Retire(oldest);
  }
  Recount(*call);
  Touch(*call);
  return call;
}

// Decides what becomes of a call that is no longer among the newest.
void CallLog::Retire(const CallPtr& call) {
  if (!call->is_notable && call->retainers == 0) return Forget(call);
  DropDetails(*call);
  if (!call->is_notable) return;
  notable_[call->number] = call;
  if (notable_.size() > options_.max_notable_calls) Forget(notable_.extract(notable_.begin()).mapped());
}

void CallLog::Forget(const CallPtr& call) {
  if (const auto entry = by_id_.find(call->id); entry != by_id_.end() && entry->second == call) by_id_.erase(entry);
}

base::Handle CallLog::Retain(std::string_view id) {
  CallPtr call = Find(id);
  if (call == nullptr) return {};
  ++call->retainers;
  Touch(*call);
  return base::Handle([this, call = std::move(call)] {
    --call->retainers;
    Touch(*call);
    if (call->number < calls_.front()->number) Retire(call);
  });
}

// A few users make all calls, and reading a certificate takes long.
const std::string& CallLog::NameOfCreator(base::ByteView identity) {
  identity = identity.substr(0, msp::kMaxIdentitySize);
  if (const auto known = creators_.find(identity); known != creators_.end()) return known->second;
  if (creators_.size() >= kMaxKnownCreators) creators_.clear();
  const nlohmann::json described = DescribeIdentity(identity);
  std::string name = ShortSubject(described);
  name = name.empty() ? "an unreadable identity" : fmt::format("{} ({})", name, described.value("mspId", ""));
  return creators_[std::string(identity)] = ShownValue(name, kCallNameBytes);
}

void CallLog::Keep(LoggedCall& call, const std::string& peer, std::shared_ptr<const Execution> execution) {
  call.peer = peer;
  if (!call.is_purged) call.execution = std::move(execution);
  Recount(call);
}

// The call itself keeps its details, so that its executions can be compared however large they are.
void CallLog::Recount(LoggedCall& call) {
  if (call.number < calls_.front()->number) return;
  // A parsed proposal has the arguments three times.
  std::size_t bytes = call.proposal == nullptr ? 0 : 3 * call.proposal->bytes.size();
  if (const Execution* const execution = call.execution.get()) {
    bytes += execution->bytes + execution->payload.size() + execution->error.size() + execution->outcome.event.size() +
             execution->outcome.response.ByteSizeLong();
  }
  bytes_ = bytes_ - std::exchange(call.bytes, bytes) + bytes;
  for (auto other = calls_.begin(); bytes_ > options_.max_bytes && other != calls_.end(); ++other) {
    LoggedCall& old = **other;
    if (&old == &call || old.bytes == 0) continue;
    bytes_ -= std::exchange(old.bytes, 0);
    DropDetails(old);
  }
}

// ---- The steps of a call

// This is the only place that changes a call's state. While the call has a block, that block's verdict stands.
void CallLog::Enter(LoggedCall& call, CallState state) {
  if (!call.block) call.state = state;
  if (state == CallState::kFailed || state == CallState::kInvalid) call.is_notable = true;
  Touch(call);
}

CallLog::GatewayEnded CallLog::BeginAtGateway(CallKind kind, const base::Bytes& signed_proposal) {
  if (endorsement::IsSystemChaincode(endorsement::TargetOf(signed_proposal).chaincode)) return nullptr;
  // A gateway may pass the call on to another one.
  const CallPtr known = Find(endorsement::TransactionIdOf(signed_proposal));
  if (known != nullptr && known->is_at_gateway && known->kind == kind) return nullptr;
  CallPtr call = Add(kind, signed_proposal);
  call->is_at_gateway = true;
  return [this, call = std::move(call)](const base::Status& status) { LeftGateway(call, status); };
}

endorsement::ExecutionObserver::Ended CallLog::BeginAtPeer(const std::string& peer,
                                                           const base::Bytes& signed_proposal) {
  CallPtr call = Find(endorsement::TransactionIdOf(signed_proposal));
  const bool is_repeated =
      call != nullptr &&
      (call->block || call->attempts.size() >= kMaxAttempts ||
       (!call->is_at_gateway && std::ranges::count(call->attempts, peer, &LoggedCall::Attempt::peer) > 0));
  if (call == nullptr || is_repeated) call = Add(CallKind::kProposal, signed_proposal);
  call->attempts.push_back({.peer = peer});
  return [this, call, attempt = call->attempts.size() - 1](std::shared_ptr<const Execution> execution) {
    Executed(call, attempt, std::move(execution));
  };
}

void CallLog::Executed(const CallPtr& call, std::size_t attempt, std::shared_ptr<const Execution> execution) {
  LoggedCall::Attempt& ended = call->attempts[attempt];
  ended.has_succeeded = execution->error.empty();
  call->duration = executor_.Now() - call->began;
  NotePrivateKeys(*call, *execution);
  Touch(*call);
  for (const Observer& observer : observers_) {
    if (observer.first_executed && call->peer.empty()) observer.first_executed(*call, *execution);
  }
  if (!execution->error.empty()) {
    // The first failure explains the call. Other peers repeat it, or are no longer needed.
    if (call->state == CallState::kFailed || call->state == CallState::kSubmitted || call->block) return;
    const bool is_elsewhere_good =
        std::ranges::any_of(call->attempts, [](const LoggedCall::Attempt& one) { return one.has_succeeded == true; });
    Keep(*call, ended.peer, execution);
    return Fail(*call, execution->error, is_elsewhere_good ? ended.peer : "");
  }
  const std::string unanswered = FindUnansweredRequest(*execution);
  if (!unanswered.empty() || !ended.late_request.empty()) {
    WarnOfLateRequest(*call, unanswered.empty() ? ended.late_request : unanswered);
  }
  for (const Observer& observer : observers_) {
    if (observer.endorsed) observer.endorsed(*call, ended.peer, execution);
  }
  Succeeded(*call, ended.peer, std::move(execution));
  if (call->state != CallState::kRunning || call->is_at_gateway) return;
  AwaitSubmit(call);
}

void CallLog::Succeeded(LoggedCall& call, const std::string& peer, std::shared_ptr<const Execution> execution) {
  if (!call.differences.list.empty()) return;
  if (call.execution == nullptr) {
    if (const std::string_view refusal = FindRefusedRequest(*execution); !refusal.empty()) {
      const std::string_view remedy = FindRemedy(refusal);
      Report(call.id, {check::FindingKind::kIgnoredError, "ignored an error of the peer",
                       fmt::format("the chaincode has ignored an error: {}; {}", ShownError(refusal, call.id),
                                   remedy.empty() ? "the transaction lacks that write" : remedy)});
    }
    return Keep(call, peer, std::move(execution));
  }
  if (!call.execution->error.empty()) {
    // A gateway asks another peer as a matter of course, for example if the first one lacks private data.
    if (call.state == CallState::kFailed)
      Report(call.id, {check::FindingKind::kFailsAtOnePeer, "failed at one peer, but not at another",
                       fmt::format("it has failed at {}, but not at {}", call.peer, peer)});
    return Keep(call, peer, std::move(execution));
  }
  if (call.execution->payload == execution->payload) return;
  call.differences = Compare(*call.execution, *execution, executor_.WallNow());
  if (call.differences.cause.empty() && std::ranges::none_of(observers_, &Observer::finds_causes)) {
    call.differences.cause =
        fmt::format("{} (a guess from the values; --check tests it)", DescribeCause(call.differences.guess));
  }
  call.other_peer = peer;
  Enter(call, CallState::kFailed);
  if (!call.block) call.error = kEndorsementsDiffer;
  Tell(call, fmt::format("{} {}", call.block ? "committed, but" : "failed:", kEndorsementsDiffer),
       DifferenceLines(call.differences, call.peer, peer));
}

void CallLog::LeftGateway(const CallPtr& call, const base::Status& status) {
  call->is_at_gateway = false;
  Touch(*call);
  if (!status.ok()) return call->state == CallState::kFailed ? void() : Fail(*call, status.message);
  call->error.clear();
  call->remedy.clear();
  if (call->kind != CallKind::kQuery) return AwaitSubmit(call);
  Enter(*call, CallState::kAnswered);
  if (!options_.shows_successes) return;
  const bool writes = call->execution != nullptr && !EffectsOf(*call->execution).writes.empty();
  Tell(*call, writes ? "answered; what a query writes is not stored" : "answered");
}

CallLog::GatewayEnded CallLog::BeginSubmit(std::string_view id) {
  CallPtr call = Find(id);
  if (call == nullptr || call->block) return nullptr;
  Enter(*call, CallState::kSubmitted);
  return [this, call = std::move(call)](const base::Status& status) {
    // A client that leaves does not take its transaction back.
    if (!status.ok() && status.code != base::StatusCode::kCancelled && !call->block) Fail(*call, status.message);
  };
}

std::string CallLog::Committed(std::string_view id, std::uint64_t block, std::uint8_t code, bool is_shown,
                               std::string_view reason) {
  for (const Observer& observer : observers_) {
    if (observer.committed) observer.committed(id);
  }
  if (reason.empty()) reason = validation::DescribeOutcome(code);
  const std::string error = code == 0 ? "" : fmt::format("{}: {}", validation::CodeName(code), reason);
  const std::string remedy(code == 0 ? "" : FindRemedy(error));
  const CallPtr call = Find(id);
  // A transaction that is sent again does not change what became of the first one.
  if (call != nullptr && !call->block) {
    Enter(*call, code == 0 ? CallState::kValid : CallState::kInvalid);
    call->block = block;
    call->error = error;
    call->remedy = remedy;
  }
  if (!is_shown) return {};
  return (remedy.empty() ? "" : "; " + remedy) + (call == nullptr ? "" : "  " + CallBrief(*call));
}

void CallLog::Purged(const std::string& channel, const std::set<std::size_t>& keys) {
  const auto purge = [&](const CallPtr& call) {
    if (call->channel != channel || !MayShowValueOf(*call, keys)) return;
    // A call that has not ended yet comes after the purge, unless it has already used the key.
    if (call->state == CallState::kRunning && call->private_keys.empty()) return;
    PurgeDetails(*call);
    Recount(*call);
    Touch(*call);
  };
  std::ranges::for_each(AllCalls(), purge);
}

void CallLog::SetHeight(const std::string& channel, std::uint64_t height) {
  const auto undo = [&](const CallPtr& call) {
    if (call->channel != channel || !call->block || *call->block < height) return;
    call->block.reset();
    Enter(*call, CallState::kUndone);
  };
  std::ranges::for_each(AllCalls(), undo);
}

void CallLog::AskedLate(const std::string& peer, const chaincode::Message& request) {
  const CallPtr call = Find(request.txid());
  if (call == nullptr || request.type() == chaincode::Message::QUERY_STATE_CLOSE) return;
  // After an error or a timeout, requests that were under way are no mistake of their own.
  for (LoggedCall::Attempt& attempt : call->attempts) {
    if (attempt.peer != peer || attempt.has_succeeded == false || !attempt.late_request.empty()) continue;
    attempt.late_request = DescribeRequest(request);
    if (attempt.has_succeeded) WarnOfLateRequest(*call, attempt.late_request);
  }
}

void CallLog::AddOutput(const std::string& peer, std::string_view label, std::string_view line) {
  auto newest = calls_ | std::views::reverse | std::views::take(kCallsWithOutput);
  // A label begins with its chaincode's name, but "shop_private_1.0" also begins with the name "shop".
  const std::string padded = fmt::format("{}_", label);
  std::string_view name;
  for (const CallPtr& call : newest) {
    if (call->chaincode.size() > name.size() && padded.starts_with(call->chaincode + "_")) name = call->chaincode;
  }
  if (name.empty()) return;
  bool is_taken = false;
  for (const CallPtr& call : newest) {
    const auto attempt = std::ranges::find(call->attempts, peer, &LoggedCall::Attempt::peer);
    if (call->is_purged || attempt == call->attempts.end() || call->chaincode != name) continue;
    const bool is_recent =
        !std::exchange(is_taken, true) && executor_.Now() < call->began + call->duration + kOutputDelay;
    if (attempt->has_succeeded.has_value() && !is_recent) continue;
    const std::string shown = ShownValue(line, kMaxOutputLineBytes);
    if (call->panic.empty() && (line.starts_with("panic: ") || line.starts_with("fatal error: "))) call->panic = shown;
    attempt->output += shown + '\n';
    while (attempt->output.size() > kMaxOutputBytes) attempt->output.erase(0, attempt->output.find('\n') + 1);
    Touch(*call);
  }
}

void CallLog::Report(std::string_view id, const check::Finding& finding) {
  const CallPtr call = Find(id);
  if (call == nullptr) return Warn(id, finding.text);
  for (const Observer& observer : observers_) {
    if (observer.found) observer.found(*call, finding);
  }
}

// ---- The terminal

void CallLog::Fail(LoggedCall& call, std::string_view error, const std::string& peer) {
  Enter(call, CallState::kFailed);
  call.error = ShownError(error, call.id);
  call.remedy = options_.find_correction ? options_.find_correction(call, error) : "";
  if (call.remedy.empty()) call.remedy = FindRemedy(error);
  if (call.remedy.empty() && call.execution != nullptr && !call.execution->error.empty()) {
    call.remedy = FindRemedy(FindRefusedRequest(*call.execution));
  }
  Tell(call, WithRemedyOf(call, fmt::format("failed{}: {}", peer.empty() ? "" : " only at " + peer, call.error)));
}

void CallLog::Warn(std::string_view id, const std::string& text, bool is_shown) {
  if (const CallPtr call = Find(id)) return Warn(*call, text, is_shown);
  if (is_shown) terminal_ << "Warning: " << ShownValue(id, kCallNameBytes) << ": " << text << '\n' << std::flush;
}

void CallLog::Warn(LoggedCall& call, const std::string& text, bool is_shown) {
  if (call.warnings.size() >= kMaxCallWarnings || std::ranges::count(call.warnings, text) > 0) return;
  call.warnings.push_back(text);
  Touch(call);
  if (!is_shown) return;
  call.is_notable = true;
  terminal_ << fmt::format("Warning: {}: {}\n", CallTitle(call), text) << std::flush;
}

void CallLog::WarnOfLateRequest(LoggedCall& call, const std::string& request) {
  if (std::exchange(call.has_late_warning, true)) return;
  for (const Observer& observer : observers_) {
    if (observer.asked_late) observer.asked_late(call);
  }
  Warn(call, fmt::format("the chaincode used the ledger ({}) after the transaction had ended, so that is lost: is an "
                         "await missing, or does a goroutine or thread outlive the function? [late-request]",
                         request));
}

void CallLog::AwaitSubmit(const CallPtr& call) {
  Enter(*call, CallState::kEndorsed);
  if (!options_.shows_successes) return;
  unsubmitted_.emplace_back(executor_.Now() + options_.submit_time, call);
  if (unsubmitted_.size() == 1) timer_ = executor_.After(options_.submit_time, [this] { TellUnsubmitted(); });
}

void CallLog::TellUnsubmitted() {
  for (; !unsubmitted_.empty() && unsubmitted_.front().first <= executor_.Now(); unsubmitted_.pop_front()) {
    const CallPtr call = unsubmitted_.front().second.lock();
    if (call == nullptr || call->state != CallState::kEndorsed) continue;
    // What writes nothing and is not submitted is the query of a client that does not use the gateway.
    const bool is_query =
        call->kind == CallKind::kProposal && call->execution != nullptr && EffectsOf(*call->execution).writes.empty();
    if (is_query) Enter(*call, CallState::kAnswered);
    Tell(*call, is_query ? "answered" : "endorsed, and not in a block so far");
  }
  if (unsubmitted_.empty()) return;
  timer_ = executor_.After(unsubmitted_.front().first - executor_.Now(), [this] { TellUnsubmitted(); });
}

void CallLog::Tell(const LoggedCall& call, const std::string& outcome, const std::string& more_lines) {
  terminal_ << fmt::format("{}{}  {}  {}  {}\n{}", options_.shows_channels ? call.channel + "  " : "",
                           KindName(call.kind), CallTitle(call), outcome, CallBrief(call), more_lines)
            << std::flush;
}

// ---- The page

void CallLog::Explain(std::string_view id, const Differences& differences) {
  const CallPtr call = Find(id);
  if (call == nullptr || call->is_purged || !call->checked.cause.empty()) return;
  call->checked = differences;
  Touch(*call);
}

void CallLog::SetRefusals(std::vector<std::string> lines) {
  refusals_ = std::move(lines);
  ++revision_;
}

std::string CallLog::List(std::string_view cursor) const {
  std::uint64_t since = 0;
  const bool is_own = cursor.starts_with(generation_);
  if (is_own) std::from_chars(cursor.data() + generation_.size(), cursor.data() + cursor.size(), since);
  nlohmann::json calls = nlohmann::json::array();
  for (const CallPtr& call : calls_ | std::views::reverse) {
    if (call->revision > since) calls.push_back(CallSummary(*call));
  }
  for (const auto& [number, call] : notable_ | std::views::reverse) {
    if (call->revision > since) calls.push_back(CallSummary(*call));
  }
  const std::uint64_t first = next_number_ - calls_.size();
  return CompactJson({{"next", generation_ + std::to_string(revision_)},
                      {"reset", !is_own},
                      {"first", first},
                      {"firstNotable", notable_.empty() ? first : notable_.begin()->first},
                      {"refusals", refusals_},
                      {"calls", std::move(calls)}});
}

std::string CallLog::DescribeById(std::string_view start) const {
  const auto matches = [&](auto entry) { return entry != by_id_.end() && entry->first.starts_with(start); };
  const auto found = by_id_.lower_bound(start);
  return matches(found) && !matches(std::next(found)) ? CompactJson(CallDetails(*found->second)) : "null";
}

std::shared_ptr<const endorsement::Proposal> CallLog::FindProposal(std::uint64_t number) const {
  const std::uint64_t first = next_number_ - calls_.size();
  return number < first || number >= next_number_ ? nullptr : calls_[number - first]->proposal;
}

std::string CallLog::Describe(std::uint64_t number) const {
  if (const auto old = notable_.find(number); old != notable_.end()) return CompactJson(CallDetails(*old->second));
  const std::uint64_t first = next_number_ - calls_.size();
  return number < first || number >= next_number_ ? "null" : CompactJson(CallDetails(*calls_[number - first]));
}

}  // namespace grapevine::tools
