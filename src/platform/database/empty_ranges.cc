#include "database/empty_ranges.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace grapevine::runtime {

std::optional<std::string> EmptyRanges::EndOf(base::ByteView prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (end.empty()) return std::nullopt;
  ++end.back();
  return end;
}

// A new key cuts a range short. Keeping both parts would leave a tiny range between any two new keys.
void EmptyRanges::BeginWrite(const base::IndexChanges& changes) {
  const std::scoped_lock lock(mutex_);
  ++begun_;
  if (by_end_.empty()) return;
  changes([&](base::ByteView key, std::optional<base::ByteView> value) {
    const auto found = value ? by_end_.upper_bound(key) : by_end_.end();
    if (found == by_end_.end() || key < found->second.first) return;
    auto range = by_end_.extract(found);
    range.key() = key.substr(0, kMaxKeyBytes);
    if (range.mapped().first < range.key()) by_end_.insert(std::move(range));
  });
}

void EmptyRanges::EndWrite() {
  const std::scoped_lock lock(mutex_);
  if (++ended_ == begun_) finished_ = begun_;
}

void EmptyRanges::Clear() {
  const std::scoped_lock lock(mutex_);
  by_end_.clear();
}

std::uint64_t EmptyRanges::finished_writes() const {
  const std::scoped_lock lock(mutex_);
  return finished_;
}

std::optional<EmptyRanges::Range> EmptyRanges::Find(base::ByteView key, std::uint64_t view) {
  const std::scoped_lock lock(mutex_);
  std::optional<Range> found;
  for (auto at = by_end_.upper_bound(key); at != by_end_.end(); ++at) {
    Known& known = at->second;
    if (found && found->end != known.first) break;
    if (known.empty_from > view) continue;
    if (!found) found.emplace().first = known.first;
    found->end = at->first;
    known.last_use = ++uses_;
  }
  return found;
}

void EmptyRanges::Note(Range range, std::uint64_t view) {
  range.end.resize(std::min(range.end.size(), kMaxKeyBytes));
  if (range.first.size() > kMaxKeyBytes || range.first >= range.end) return;
  const std::scoped_lock lock(mutex_);
  std::string from = range.first;
  const auto add_up_to = [&](const std::string& end) {
    if (from >= end) return;
    by_end_[end] = {.first = from,
                    .watched_from = begun_,
                    .empty_from = view == begun_ ? begun_ : kUnconfirmed,
                    .last_use = ++uses_};
  };
  for (auto at = by_end_.upper_bound(from); at != by_end_.end() && at->second.first < range.end;) {
    Known& known = at->second;
    if (known.empty_from == kUnconfirmed && known.watched_from <= view) {
      if (known.first < range.first || at->first > range.end) {
        at = by_end_.erase(at);
        continue;
      }
      known.empty_from = begun_;  // The view may include deletions of all writes that have begun.
    }
    add_up_to(known.first);
    from = (at++)->first;
  }
  add_up_to(range.end);
  Tidy();
}

void EmptyRanges::Tidy() {
  const auto is_old = [&](const Known& known) {
    return known.empty_from != kUnconfirmed && known.empty_from + kWritesBeforeJoining <= begun_;
  };
  for (auto at = by_end_.begin(); at != by_end_.end();) {
    const auto before = at++;
    if (at == by_end_.end() || before->first != at->second.first || !is_old(before->second) || !is_old(at->second))
      continue;
    at->second.first = before->second.first;
    at->second.empty_from = std::max(at->second.empty_from, before->second.empty_from);
    by_end_.erase(before);
  }
  while (by_end_.size() > kMaxRanges) {
    by_end_.erase(std::ranges::min_element(by_end_, {}, [](const auto& range) { return range.second.last_use; }));
  }
}

}  // namespace grapevine::runtime
