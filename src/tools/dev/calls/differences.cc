#include "dev/calls/differences.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "client/printable.h"
#include "dev/calls/effects.h"
#include "dev/calls/shown_text.h"
#include "services/gateway/payload_difference.h"

namespace grapevine::tools {

using base::ByteView;
using endorsement::Execution;

namespace {

constexpr std::size_t kMaxDifferences = 5;
constexpr std::size_t kDifferingKeyBytes = 200;

class ExecutionComparer {
 public:
  explicit ExecutionComparer(base::WallTime now) : now_(now) {}

  void CompareValues(const std::string& what, ByteView first, ByteView second) {
    if (first == second) return;
    auto [one, other] = ShownDifference(first, second);
    Add({.what = what, .first = std::move(one), .second = std::move(other)});
    Guess(first, second);
  }

  void CompareAccesses(const std::vector<LedgerAccess>& first, const std::vector<LedgerAccess>& second, bool is_write) {
    const AccessMap ones = ByTarget(first);
    const AccessMap others = ByTarget(second);
    for (const auto& [target, one] : ones) {
      const auto other = others.find(target);
      if (other == others.end() || other->second->value == one->value || !HasValue(*one)) continue;
      has_other_state_ = has_other_state_ || !is_write;
      if (IsFull()) continue;
      CompareValues(Name(*one, is_write), one->value, other->second->value);
    }
    // A key that only one execution has is paired with one that only the other has: the key itself may be the value
    // that varies.
    const std::vector<const LedgerAccess*> only_first = Missing(ones, others);
    const std::vector<const LedgerAccess*> only_second = Missing(others, ones);
    if (!only_first.empty() && !only_second.empty()) Guess(only_first.front()->key, only_second.front()->key);
    for (std::size_t i = 0; i < std::max(only_first.size(), only_second.size()); ++i) {
      if (IsFull()) continue;
      const auto show = [i](const std::vector<const LedgerAccess*>& only) {
        return i < only.size() ? TargetAndPlace(*only[i]) : "none";
      };
      Add({.what = is_write ? "written key" : "read key", .first = show(only_first), .second = show(only_second)});
    }
  }

  // An endorsement sorts its keys, but lists the public ranges of a chaincode in the order in which they were opened.
  void CompareOrderOfRanges(const std::vector<LedgerAccess>& first, const std::vector<LedgerAccess>& second) {
    const std::vector<const LedgerAccess*> ones = EndorsedRanges(first);
    const std::vector<const LedgerAccess*> others = EndorsedRanges(second);
    const auto [one, other] = std::ranges::mismatch(ones, others, {}, BoundsOf, BoundsOf);
    if (one == ones.end() || other == others.end()) return;
    Add({.what = "order of the range queries", .first = TargetAndPlace(**one), .second = TargetAndPlace(**other)});
    found_.guess = Cause::kOrder;
  }

  void Add(Difference difference) {
    if (!IsFull()) found_.list.push_back(std::move(difference));
  }

  bool is_empty() const { return found_.list.empty(); }

  Differences Take() {
    if (has_other_state_)
      found_.cause = "another transaction has changed what it reads, between the two executions; submit it again";
    return std::move(found_);
  }

 private:
  using AccessMap = std::map<std::tuple<ByteView, ByteView, ByteView, LedgerAccess::Kind>, const LedgerAccess*>;
  using Bounds = std::tuple<ByteView, ByteView, ByteView>;

  static Bounds BoundsOf(const LedgerAccess* range) { return {range->chaincode, range->key, range->value}; }

  static std::vector<const LedgerAccess*> EndorsedRanges(const std::vector<LedgerAccess>& reads) {
    std::map<ByteView, std::vector<const LedgerAccess*>> by_chaincode;
    std::set<Bounds> seen;
    for (const LedgerAccess& read : reads) {
      if (read.kind != LedgerAccess::Kind::kRange || !read.collection.empty() || !read.has_succeeded()) continue;
      if (seen.insert(BoundsOf(&read)).second) by_chaincode[read.chaincode].push_back(&read);
    }
    std::vector<const LedgerAccess*> ranges;
    for (const auto& [chaincode, own] : by_chaincode) ranges.insert(ranges.end(), own.begin(), own.end());
    return ranges;
  }

  // The last access to a key counts.
  static AccessMap ByTarget(const std::vector<LedgerAccess>& accesses) {
    AccessMap map;
    for (const LedgerAccess& access : accesses) {
      if (access.has_succeeded()) {
        map[{access.chaincode, access.collection, access.key, access.kind}] = &access;
      }
    }
    return map;
  }

  static std::vector<const LedgerAccess*> Missing(const AccessMap& from, const AccessMap& in) {
    std::vector<const LedgerAccess*> missing;
    for (const auto& [target, access] : from) {
      const auto other = in.find(target);
      if (other == in.end() || (!HasValue(*access) && other->second->value != access->value)) missing.push_back(access);
    }
    return missing;
  }

  // The other kinds keep a part of their target in the value.
  static bool HasValue(const LedgerAccess& access) {
    return access.kind != LedgerAccess::Kind::kRange && access.kind != LedgerAccess::Kind::kCall;
  }

  static std::string TargetAndPlace(const LedgerAccess& access) {
    return fmt::format("{} in {}", DescribeTarget(access, kDifferingKeyBytes), DescribePlace(access));
  }

  static std::string Name(const LedgerAccess& access, bool is_write) {
    return (is_write ? "write of " : "read of ") + TargetAndPlace(access);
  }

  // Counts a difference that the list has no place for.
  bool IsFull() {
    const bool is_full = found_.list.size() >= kMaxDifferences;
    if (is_full) ++found_.left_out;
    return is_full;
  }

  void Guess(ByteView first, ByteView second) {
    if (found_.guess == Cause::kUnknown) found_.guess = GuessCause(first, second, now_);
  }

  const base::WallTime now_;
  Differences found_;
  bool has_other_state_ = false;
};

protos::ChaincodeEvent EventOfExecution(const Execution& execution) {
  protos::ChaincodeEvent event;
  if (!event.ParseFromString(execution.outcome.event)) event.Clear();
  return event;
}

}  // namespace

Differences Compare(const Execution& first, const Execution& second, base::WallTime now) {
  ExecutionComparer comparer(now);
  // Where the records end early, a key that one of them lacks says nothing.
  const bool is_cut = first.is_cut || second.is_cut;
  const Effects one = is_cut ? Effects() : EffectsOf(first);
  const Effects other = is_cut ? Effects() : EffectsOf(second);
  comparer.CompareValues("error", first.error, second.error);
  comparer.CompareAccesses(one.writes, other.writes, true);
  const protos::ChaincodeEvent event = EventOfExecution(first);
  const protos::ChaincodeEvent other_event = EventOfExecution(second);
  comparer.CompareValues("name of the event", event.event_name(), other_event.event_name());
  comparer.CompareValues("payload of the event", event.payload(), other_event.payload());
  const protos::Response& response = first.outcome.response;
  const protos::Response& other_response = second.outcome.response;
  comparer.CompareValues("response", response.payload(), other_response.payload());
  if (first.error.empty() && second.error.empty()) {
    comparer.CompareValues("message of the response", response.message(), other_response.message());
    comparer.CompareValues("status", std::to_string(response.status()), std::to_string(other_response.status()));
  }
  comparer.CompareAccesses(one.reads, other.reads, false);
  if (comparer.is_empty()) comparer.CompareOrderOfRanges(one.reads, other.reads);
  if (comparer.is_empty() && first.payload != second.payload && !first.payload.empty() && !second.payload.empty()) {
    comparer.Add(
        {.what = Printable(services::DescribeDifference(first.payload, second.payload)), .first = {}, .second = {}});
  }
  return comparer.Take();
}

std::string DifferenceLines(const Differences& differences, const std::string& first_name,
                            const std::string& second_name) {
  const std::size_t width = std::max(first_name.size(), second_name.size());
  std::string lines;
  for (const Difference& difference : differences.list) {
    lines += fmt::format("    {}\n", difference.what);
    if (difference.first.empty()) continue;
    lines += fmt::format("      {:<{}}  {}\n", first_name, width, difference.first);
    lines += fmt::format("      {:<{}}  {}\n", second_name, width, difference.second);
  }
  if (differences.left_out > 0) lines += fmt::format("    and {} more\n", differences.left_out);
  return differences.cause.empty() ? lines : lines + fmt::format("    likely cause: {}\n", differences.cause);
}

}  // namespace grapevine::tools
