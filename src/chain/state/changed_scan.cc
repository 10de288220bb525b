#include "state/changed_scan.h"

namespace grapevine::state {

base::Result<void> ScanChanged(const StateReader& state, const KeyChanges* changes, base::ByteView name_space,
                               base::ByteView start, base::ByteView end,
                               const std::function<bool(base::ByteView key, const StoredValue&)>& visit) {
  if (!end.empty() && end <= start) return {};
  if (changes == nullptr) return state.Scan(name_space, start, end, visit);
  auto next = changes->lower_bound(start);
  const auto last = end.empty() ? changes->end() : changes->lower_bound(end);
  bool stopped = false;
  const auto show = [&](base::ByteView key, const StoredValue& value) {
    stopped = !IsDeletion(value) && !visit(key, value);
    return !stopped;
  };
  auto scanned = state.Scan(name_space, start, end, [&](base::ByteView key, const StoredValue& committed) {
    for (; next != last && next->first < key; ++next) {
      if (!show(next->first, next->second)) return false;
    }
    if (next == last || next->first != key) return show(key, committed);
    const StoredValue& changed = next->second;
    ++next;
    return show(key, changed);
  });
  if (!scanned) return scanned;
  for (; !stopped && next != last; ++next) show(next->first, next->second);
  return {};
}

}  // namespace grapevine::state
