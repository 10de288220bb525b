#include "dev/check/transaction_check.h"

#include <algorithm>
#include <utility>

#include "wire/decode.h"

namespace grapevine::app::check {

using base::Result;

namespace {

// Go reverses a map with two keys in one of eight loops, so 48 executions show that in 998 of 1,000 checks.
constexpr TrialEffort kGoEffort{.repetitions = 48, .confirmations = 10};
constexpr TrialEffort kNodeEffort{.repetitions = 8, .confirmations = 2};
// Java's shim forgets a transaction only after it has answered, so an id cannot be used again at once.
constexpr TrialEffort kJavaEffort{.repetitions = 1, .confirmations = 3};
// All repetitions in one process stay within these bounds.
constexpr std::size_t kMaxRepeatedRequests = 20'000;
constexpr std::size_t kMaxRepeatedBytes = std::size_t{32} << 20;
// After the repetitions the part is executed so often beside another call, and each time once more by itself.
constexpr std::size_t kOverlaps = 4;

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
  BeginPart();
}

std::vector<const Part*> TransactionCheck::EarlierParts() const {
  std::vector<const Part*> parts;
  for (const Part& earlier : task_.earlier) {
    if (earlier.chaincode == part().chaincode) parts.push_back(&earlier);
  }
  return parts;
}

void TransactionCheck::Run(Trial trial, TrialDone done) {
  rerun_.emplace(world_, processes_,
                 Rerun::Task{.part = part(),
                             .chaincode = task_.chaincodes[left_ - 1],
                             .msp_id = task_.msp_id,
                             .time = task_.time,
                             .empty_folder = task_.empty_folder,
                             .trial = std::move(trial)},
                 std::move(done));
}

void TransactionCheck::BeginPart() {
  effort_ = ChooseEffort(part(), task_.chaincodes[left_ - 1].language);
  Trial trial{.steps = std::vector<TrialStep>(task_.is_repeated ? effort_.repetitions : 1)};
  const std::vector<const Part*> earlier = EarlierParts();
  const auto other =
      std::ranges::find(earlier, FunctionOfPart(part()), [](const Part* one) { return FunctionOfPart(*one); });
  const bool has_overlaps = other != earlier.end() && trial.steps.size() >= 2 * kOverlaps;
  for (std::size_t i = 0; has_overlaps && i < 2 * kOverlaps; ++i)
    trial.steps.push_back({.other = i % 2 == 0 ? *other : nullptr});
  Run(std::move(trial), std::bind_front(&TransactionCheck::RanFirst, this));
}

void TransactionCheck::RanFirst(Result<TrialResult> result) {
  if (!result) return Finish(std::unexpected(result.error()));
  first_ = std::move(*result);
  if (!first_.same_date_reason.empty()) result_.same_date_reason = first_.same_date_reason;
  const auto deviation = FindDeviation(first_.replays, effort_.repetitions);
  if (!deviation) {
    if (!part().is_called) result_.replaced_event = first_.replaced_event;
    return --left_ == 0 ? Finish(std::move(result_)) : BeginPart();
  }
  result_.chaincode = part().chaincode;
  result_.is_repetition = deviation->position > 0;
  result_.differences = first_.replays[deviation->position].Compare(task_.time);
  const auto finish = [this](std::string cause) {
    result_.differences.cause = std::move(cause);
    Finish(std::move(result_));
  };
  if (deviation->is_by_overlap) {
    return finish(
        "concurrent calls: the result changes only while another call runs in the same process. Keep what belongs to "
        "one call in local variables or in its context, not in a field or a global variable");
  }
  if (!task_.wants_cause()) return finish("");
  search_.emplace(CauseSearch::Task{.first = first_, .earlier = EarlierParts(), .effort = effort_},
                  std::bind_front(&TransactionCheck::Run, this), finish);
}

void TransactionCheck::Finish(Result<CheckResult> result) {
  auto done = std::move(done_);
  done(std::move(result));
}

}  // namespace grapevine::app::check
