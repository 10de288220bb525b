#include "dev/check/transaction_check.h"

#include <algorithm>
#include <utility>

#include "wire/decode.h"

namespace grapevine::tools::check {

using base::Result;

namespace {

// Go reverses a map with two keys in one of eight loops, so 48 executions show that in 998 of 1,000 checks.
constexpr TrialEffort kGoEffort{.repetitions = 48, .confirmations = 8};
constexpr TrialEffort kNodeEffort{.repetitions = 8, .confirmations = 2};
// Java's shim forgets a transaction only after it has answered, so an id cannot be used again at once.
constexpr TrialEffort kJavaEffort{.repetitions = 1, .confirmations = 3};
// All repetitions in one process stay within these bounds.
constexpr std::size_t kMaxRepeatedRequests = 20'000;
constexpr std::size_t kMaxRepeatedBytes = std::size_t{32} << 20;
// After the repetitions the part is executed so often beside another call, and each time once more by itself.
constexpr std::size_t kOverlaps = 4;
constexpr const char* kOverlapCause =
    "concurrent calls: the result changes only while another call runs in the same process. Keep what belongs to one "
    "call in local variables or in its context, not in a field or a global variable";

TrialEffort ChooseEffort(const Part& part, const std::string& language) {
  TrialEffort effort = language == "node" ? kNodeEffort : language == "java" ? kJavaEffort : kGoEffort;
  std::size_t bytes = 1 + part.invocation.proposal.size() + part.execution.outcome.response.payload().size();
  for (const endorsement::Exchange& exchange : part.execution.exchanges) {
    bytes += exchange.request.payload().size() + (exchange.answer && *exchange.answer ? (*exchange.answer)->size() : 0);
    // What the chaincode does not wait for would reach into the next execution.
    if (!exchange.answer && exchange.request.type() != chaincode::Message::QUERY_STATE_CLOSE) effort.repetitions = 1;
  }
  const std::size_t affordable =
      std::min(kMaxRepeatedRequests / (1 + part.execution.exchanges.size()), kMaxRepeatedBytes / bytes);
  effort.repetitions = std::clamp<std::size_t>(affordable, 1, effort.repetitions);
  return effort;
}

std::string FunctionOfPart(const Part& part) {
  const auto input = wire::Decode<protos::ChaincodeInput>(part.invocation.input);
  return input && !input->args().empty() ? input->args(0) : std::string();
}

struct Deviation {
  std::size_t position = 0;  // among the replays
  bool is_by_overlap = false;
};

// A result that changes for good when the transaction is repeated does not count: a sound chaincode may remember
// something under the transaction's id, which a peer uses only once.
std::optional<Deviation> FindDeviation(const std::vector<Replay>& replays, std::size_t repetitions) {
  std::vector<std::size_t> differing;
  for (std::size_t i = 0; i < replays.size(); ++i) {
    if (!replays[i].Compare({}).list.empty()) differing.push_back(i);
  }
  if (differing.empty()) return {};
  const std::size_t first = differing.front();
  if (first > 0 && first + differing.size() == replays.size()) return {};
  const auto is_overlap = [&](std::size_t i) { return i >= repetitions && (i - repetitions) % 2 == 0; };
  return Deviation{first, differing.size() > 1 && std::ranges::all_of(differing, is_overlap)};
}

}  // namespace

TransactionCheck::TransactionCheck(const DevWorld& world, base::Processes& processes, Task task, Done done)
    : world_(world), processes_(processes), task_(std::move(task)), done_(std::move(done)), left_(task_.parts.size()) {
  BeginPart(task_.is_repeated);
}

std::vector<const Part*> TransactionCheck::EarlierParts() const {
  std::vector<const Part*> parts;
  for (const Part& earlier : task_.earlier) {
    if (earlier.chaincode == part().chaincode) parts.push_back(&earlier);
  }
  return parts;
}

void TransactionCheck::Run(Trial trial, TrialDone done) {
  trial.conditions.has_other_peer &= has_other_peer_;
  rerun_.emplace(world_, processes_,
                 Rerun::Task{.part = part(),
                             .chaincode = task_.chaincodes[left_ - 1],
                             .msp_id = task_.msp_id,
                             .time = task_.time,
                             .empty_folder = task_.empty_folder,
                             .trial = std::move(trial)},
                 std::move(done));
}

void TransactionCheck::BeginPart(bool has_other_peer) {
  has_other_peer_ = has_other_peer;
  effort_ = ChooseEffort(part(), task_.chaincodes[left_ - 1].language);
  Trial trial{.steps = std::vector<TrialStep>(task_.is_repeated ? effort_.repetitions : 1)};
  trial.conditions.traced_access = task_.traced_access;
  const std::vector<const Part*> earlier = EarlierParts();
  const auto other =
      std::ranges::find(earlier, FunctionOfPart(part()), [](const Part* one) { return FunctionOfPart(*one); });
  overlaps_other_function_ = other == earlier.end();
  const bool has_overlaps = !earlier.empty() && trial.steps.size() >= 2 * kOverlaps;
  for (std::size_t i = 0; has_overlaps && i < 2 * kOverlaps; ++i)
    trial.steps.push_back({.other = i % 2 != 0 ? nullptr : overlaps_other_function_ ? earlier.back() : *other});
  Run(std::move(trial), std::bind_front(&TransactionCheck::RanFirst, this));
}

// Sound chaincodes refuse to run at the peers of other organisations, or use private data only at their own.
void TransactionCheck::RanFirst(Result<TrialResult> result) {
  const bool may_need_own_peer =
      result ? !result->replays.front().Compare({}).list.empty() && !result->replays.front().DiffersInPublic()
             : result.error().code == base::ErrorCode::kUnavailable;
  if (has_other_peer_ && may_need_own_peer) return BeginPart(false);
  if (!result) return Finish(std::unexpected(result.error()));
  // Releases overlapped only calls of one function, so the other overlaps give a warning and leave the verdict alone.
  if (overlaps_other_function_) {
    if (FindDeviation(result->replays, effort_.repetitions).value_or(Deviation()).is_by_overlap) {
      result_.shared_field = {FindingKind::kSharedField, "changed beside a call of another function",
                              std::string("it depends on ") + kOverlapCause};
    }
    while (result->replays.size() > effort_.repetitions) result->replays.pop_back();
  }
  const TrialResult& first = *result;
  result_.uses.insert(result_.uses.end(), first.uses.begin(), first.uses.end());
  if (!part().is_called) result_.access_lines = DescribeHints(first.hints, {"access"});
  if (!first.same_date_reason.empty()) result_.same_date_reason = first.same_date_reason;
  const auto deviation = FindDeviation(first.replays, effort_.repetitions);
  if (!deviation) {
    if (!part().is_called) result_.replaced_event = first.replaced_event;
    return --left_ == 0 ? Finish(std::move(result_)) : BeginPart(task_.is_repeated);
  }
  result_.chaincode = part().chaincode;
  result_.is_repetition = deviation->position > 0;
  result_.differences = first.replays[deviation->position].Compare(task_.time);
  result_.differences.cause = deviation->is_by_overlap ? kOverlapCause : "";
  deviation->is_by_overlap || !task_.wants_cause() ? Finish(std::move(result_)) : Searched(std::move(result));
}

void TransactionCheck::Searched(Result<TrialResult> result) {
  if (result) results_.push_back(std::move(*result));
  auto next = result ? SearchCause(results_, EarlierParts(), effort_) : std::string(kUnconfirmedCause);
  if (Trial* const trial = std::get_if<Trial>(&next))
    return Run(std::move(*trial), std::bind_front(&TransactionCheck::Searched, this));
  result_.differences.cause = std::get<std::string>(next);
  Finish(std::move(result_));
}

void TransactionCheck::Finish(Result<CheckResult> result) {
  auto done = std::move(done_);
  done(std::move(result));
}

}  // namespace grapevine::tools::check
