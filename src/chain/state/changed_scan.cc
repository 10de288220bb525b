#include "state/changed_scan.h"

namespace grapevine::state {

base::Result<void> ScanChanged(const StateReader& state, const KeyChanges* changes, base::ByteView name_space,
                               base::ByteView start, base::ByteView end,
                               const std::function<bool(base::ByteView key, const StoredValue&)>& visit) {
  if (!end.empty() && end <= start) return {};
  if (changes == nullptr) return state.Scan(name_space, start, end, visit);
  auto changed = changes->From(start);
  auto next = changed.begin();
  const auto has_next = [&] { return next != changed.end() && (end.empty() || (*next).key < end); };
  bool stopped = false;
  const auto show_next = [&] {
    const ChangedKey change = *next++;
    stopped = !change.is_deletion() && !visit(change.key, change.Stored());
    return !stopped;
  };
  auto scanned = state.Scan(name_space, start, end, [&](base::ByteView key, const StoredValue& committed) {
    while (has_next() && (*next).key < key) {
      if (!show_next()) return false;
    }
    if (has_next() && (*next).key == key) return show_next();
    stopped = !visit(key, committed);
    return !stopped;
  });
  if (!scanned) return scanned;
  while (!stopped && has_next()) show_next();
  return {};
}

}  // namespace grapevine::state
