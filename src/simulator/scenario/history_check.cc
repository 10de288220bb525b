#include "scenario/history_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error_texts.h"
#include "scenario/call_needs.h"
#include "scenario/excuses.h"
#include "scenario/figures.h"
#include "scenario/ledger_model.h"
#include "scenario/machines.h"

namespace grapevine::scenario {
namespace {

// A ready peer has all but so many of the blocks that existed when it joined, or that a ready sibling showed a while
// ago.
constexpr std::uint64_t kReadyBlocks = 25;
constexpr base::Duration kReadyLag = 45s;
// A peer may be unready while it lacks a block that a ready sibling showed this long ago.
constexpr base::Duration kUnreadyLag = 10s;

class HistoryCheck {
 public:
  explicit HistoryCheck(const ClientHistory& history) : history_(history) {}

  std::vector<BrokenGuarantee> Run() {
    for (const auto& [endorsement, block, is_valid, writes] : model_.transactions()) {
      if (!is_valid || endorsement->result == writes) continue;
      Report("wrongTransactions", *endorsement,
             fmt::format("valid in block {}, where it must write {}", block, writes));
    }
    for (const ClientCall& call : history_.calls) CheckCall(call);
    for (const auto& [organization, listener] : history_.listeners) CheckListener(organization, listener);
    for (const auto& [peer, probes] : history_.probes) CheckReadiness(peer, probes);
    return std::move(broken_);
  }

 private:
  using Method = ClientCall::Method;

  void Report(std::string_view figure, const ClientCall& call, const std::string& text) {
    broken_.push_back({figure, call.ended, call.peer, fmt::format("{} ({})", DescribeCall(call), text)});
  }

  // Returns the greatest height that the peer has shown to any client before the call began.
  std::uint64_t ShownBefore(const ClientCall& call) const {
    std::uint64_t shown = 0;
    for (const ClientCall& other : history_.calls) {
      if (other.height > shown && other.ended <= call.started && other.peer == call.peer) shown = other.height;
    }
    for (const auto& [organization, listener] : history_.listeners) {
      for (const ClientEvent& event : listener.events) {
        if (event.block >= shown && event.time <= call.started && event.peer == call.peer) shown = event.block + 1;
      }
    }
    return shown;
  }

  void CheckCall(const ClientCall& call) {
    if (IsForbidden(history_, call)) {
      if (call.status.ok()) Report("leakedCalls", call, "the client is no member of the collection");
      return;
    }
    const std::uint64_t shown = ShownBefore(call);
    CheckSuccess(call, shown);
    if (!call.status.ok() || call.method == Method::kSubmit) return;
    if (call.method == Method::kCommitStatus) return CheckStatus(call);
    const bool is_passed_on = excuses_.ForAnotherPeersAnswer(call).has_value();
    if (!is_passed_on || call.method != Method::kEvaluate || !call.operation.is_private()) CheckExecutors(call);
    for (std::uint64_t height = model_.HeightAt(call.ended); height > 0; --height) {
      if (!Matches(call, height)) continue;
      if (height < shown && !excuses_.MayHaveGoneBack(call))
        Report("staleReads", call, fmt::format("height {}, after {} was shown", height, shown));
      return;
    }
    Report("wrongAnswers", call,
           fmt::format("it fits no height; {} gives {}", shown, model_.Execute(call.operation, shown)));
  }

  bool Matches(const ClientCall& call, std::uint64_t height) const {
    return call.method == Method::kHeight ? call.height == height
                                          : call.result == model_.Execute(call.operation, height);
  }

  // The first endorser executes before the others, and a repeated proposal after the abandoned one.
  std::optional<base::Duration> StrictTimeLimit(const ClientCall& call) const {
    if (excuses_.ByNetwork(call)) return std::nullopt;
    const bool executes = call.method == Method::kEvaluate || call.method == Method::kEndorse;
    const base::Duration executions = executes ? (call.is_repeated ? 3 : 2) * call.operation.busy() : 0s;
    return call.is_hasty ? history_.within + executions : std::min(history_.within + executions, call.timeout);
  }

  void CheckSuccess(const ClientCall& call, std::uint64_t shown) {
    const base::Duration took = call.ended - call.started;
    if (call.status.ok() && took <= history_.within) return;
    const auto limit = history_.is_strict ? StrictTimeLimit(call) : needs_.TimeLimit(call, shown);
    if (!limit) return;
    // Applications cause these failures themselves, at Fabric's peer too.
    const bool is_own_doing =
        history_.is_strict ? call.is_hasty && took >= call.timeout
                           : took >= call.timeout ||
                                 (call.status.message.contains(texts::kPayloadsDiffer) && needs_.IsContended(call));
    if (took <= *limit && (call.status.ok() || is_own_doing)) return;
    if (excuses_.ByChaincode(call, shown)) return;
    if (const auto limit_met = excuses_.ByKnownLimit(call))
      return Report(kKnownLimitFigure, call, std::string(*limit_met));
    Report("unprovokedFailures", call, "it must succeed within " + FigureText(Unit::kTime, limit->count()));
  }

  void CheckStatus(const ClientCall& call) {
    for (const auto& [endorsement, block, is_valid, writes] : model_.transactions()) {
      if (endorsement->transaction != call.transaction) continue;
      if (call.height == block + 1 && call.is_valid == is_valid) return;
      return Report("wrongAnswers", call, fmt::format("it is {}valid in block {}", is_valid ? "" : "in", block));
    }
    Report("wrongAnswers", call, "it is in no block");
  }

  void CheckExecutors(const ClientCall& call) {
    for (const std::string& peer : call.executors) {
      const std::string& organization = history_.organizations.at(peer);
      if (call.operation.is_private() && !history_.IsMember(organization, call.ended)) {
        Report("leakedCalls", call, "executed by the non-member " + peer);
      } else if (call.method == Method::kEvaluate && organization != call.organization &&
                 !excuses_.ForAnotherPeersAnswer(call) &&
                 (history_.is_strict ? !excuses_.MayBeDown(call.peer, call.period())
                                     : needs_.Serves(call.peer, call.period()))) {
        Report("leakedCalls", call, "executed outside the organisation, by " + peer);
      }
    }
  }

  bool IsCurrent(const std::string& peer, Period period) const {
    if (history_.is_strict) return !excuses_.MayBeBehind(peer, period);
    return needs_.IsCurrent(peer, period) && !excuses_.MayAwaitPrivateData(peer, period);
  }

  // Returns the height that a ready peer must be near at `time`. It cannot know that without the orderers.
  std::uint64_t HeightForReadiness(const std::string& peer, base::Duration joined, base::Duration time) const {
    if (excuses_.MayBeMisinformed(peer, {joined, time})) return 0;
    std::uint64_t height = model_.HeightAt(joined);
    const Period period{time - kReadyLag, time};
    for (const auto& [sibling, probes] : history_.probes) {
      if (sibling == peer || history_.organizations.at(sibling) != history_.organizations.at(peer)) continue;
      const auto first = std::ranges::lower_bound(probes, period.from, {}, &ClientHistory::Probe::time);
      const auto end = std::ranges::upper_bound(probes, period.until, {}, &ClientHistory::Probe::time);
      if (first == end || first->height <= height || !excuses_.Reaches(peer, sibling, period)) continue;
      if (std::ranges::all_of(first, end, &ClientHistory::Probe::is_ready)) height = first->height;
    }
    return height;
  }

  bool LagsBehindSibling(const std::string& peer, std::uint64_t height, base::Duration time) const {
    return std::ranges::any_of(history_.probes, [&](const auto& entry) {
      const auto then = std::ranges::lower_bound(entry.second, time - kUnreadyLag, {}, &ClientHistory::Probe::time);
      return entry.first != peer && history_.organizations.at(entry.first) == history_.organizations.at(peer) &&
             then != entry.second.end() && then->time <= time && then->is_ready && then->height > height;
    });
  }

  void CheckReadiness(const std::string& peer, const std::vector<ClientHistory::Probe>& probes) {
    for (const auto& [time, is_ready, height] : probes) {
      if (!is_ready && !excuses_.MayBeBehind(peer, {time - kSpreadTime, time}) &&
          !LagsBehindSibling(peer, height, time)) {
        return broken_.push_back({kReadinessFigure, time, peer, "the peer is unready without a fault"});
      }
      if (!is_ready || height + kReadyBlocks >= model_.HeightAt(time)) continue;
      const std::uint64_t wanted = HeightForReadiness(peer, probes.front().time, time);
      if (height + kReadyBlocks >= wanted) continue;
      return broken_.push_back(
          {kReadinessFigure, time, peer, fmt::format("the peer is ready at height {} of {}", height, wanted)});
    }
  }

  // A listener gets one event for each valid transaction, in order.
  void CheckListener(const std::string& organization, const ClientHistory::Listener& listener) {
    const auto report = [&](base::Duration time, const std::string& peer, const char* what, std::uint64_t block) {
      broken_.push_back(
          {"wrongEvents", time, peer, fmt::format("the listener of {} {} of block {}", organization, what, block)});
    };
    auto event = listener.events.begin();
    for (const auto& [endorsement, block, is_valid, writes] : model_.transactions()) {
      if (!is_valid) continue;
      if (event == listener.events.end()) {
        const base::Duration due = history_.end - kSpreadTime;
        if (history_.blocks[block].time <= due && IsCurrent(listener.peer, {due, history_.end})) {
          report(history_.end, listener.peer, "still lacks an event", block);
        }
        return;
      }
      if (event->transaction != endorsement->transaction || event->block != block) {
        return report(event->time, event->peer, "got another event instead of one", block);
      }
      ++event;
    }
    if (event != listener.events.end()) report(event->time, event->peer, "got a surplus event", event->block);
  }

  const ClientHistory& history_;
  const LedgerModel model_{history_};
  const CallNeeds needs_{history_, model_};
  const Excuses excuses_{history_, model_};
  std::vector<BrokenGuarantee> broken_;
};

}  // namespace

std::vector<BrokenGuarantee> CheckHistory(const ClientHistory& history) { return HistoryCheck(history).Run(); }

bool IsForbidden(const ClientHistory& history, const ClientCall& call) {
  return call.operation.is_private() && !history.IsMember(call.organization, call.ended);
}

std::string DescribeCall(const ClientCall& call) {
  constexpr std::array kMethods = {"Evaluate", "Endorse", "Submit", "CommitStatus", "GetChainInfo"};
  constexpr std::array kFunctions = {"balance", "list", "transfer", "open", "purge", "protect"};
  std::string text = kMethods[std::to_underlying(call.method)];
  if (call.method != ClientCall::Method::kHeight) {
    text += fmt::format(" of {} {}", kFunctions[std::to_underlying(call.operation.function)], call.operation.first);
  }
  const std::string& detail = call.status.ok() ? call.result : call.status.message;
  return fmt::format("{} by {}: {} after {}{}{}", text, call.organization, base::ToString(call.status.code),
                     FigureText(Unit::kTime, (call.ended - call.started).count()), detail.empty() ? "" : ": ", detail);
}

}  // namespace grapevine::scenario
