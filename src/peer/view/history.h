// How many things of one kind have changed over time. Old changes are thinned out, the newest half stays whole.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <vector>

#include "base/executor.h"

namespace grapevine::view {

// One thread.
template <typename Key, typename Value>
class History {
 public:
  struct Change {
    base::Duration time;
    std::uint64_t sequence;
    Key key;
    Value value;
  };

  explicit History(std::size_t max_changes) : limit_(max_changes) {}

  // Times and sequences grow. False if `key` has this value already.
  bool Set(base::Duration time, std::uint64_t sequence, const Key& key, const Value& value) {
    const auto [latest, is_new] = latest_.try_emplace(key, value);
    if (!is_new && latest->second == value) return false;
    latest->second = value;
    changes_.push_back({time, sequence, key, value});
    return true;
  }

  bool is_full() const { return changes_.size() > limit_; }
  // Thins out the older half: only the last change of each key in a period stays, so the state at the end of each
  // period is unchanged.
  void ThinOut() {
    const std::size_t half = changes_.size() / 2;
    if (half == 0) return;
    const std::size_t whiles = std::max<std::size_t>(1, half / 4 / latest_.size());
    const base::Duration begin = changes_.front().time;
    const base::Duration length =
        (changes_[half - 1].time - begin) / static_cast<std::int64_t>(whiles) + base::Duration(1);
    std::map<Key, std::int64_t> kept;  // in which while, from the last on
    std::size_t target = half;
    for (std::size_t i = half; i-- > 0;) {
      const std::int64_t at = (changes_[i].time - begin) / length;
      const auto [last, is_new] = kept.try_emplace(changes_[i].key, at);
      if (!is_new && last->second == at) continue;
      last->second = at;
      if (--target != i) changes_[target] = std::move(changes_[i]);
    }
    changes_.erase(changes_.begin(), changes_.begin() + static_cast<std::ptrdiff_t>(target));
    limit_ = std::max(limit_, 4 * latest_.size());  // each key keeps its last change, however many there are
  }

  const std::vector<Change>& changes() const { return changes_; }

 private:
  std::size_t limit_;
  std::vector<Change> changes_;
  std::map<Key, Value> latest_;
};

}  // namespace grapevine::view
