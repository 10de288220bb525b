// Events about peers that are told once per PKI-ID, however often they happen before anybody listens. Internal to the
// library.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "base/executor.h"
#include "base/handle.h"
#include "base/observers.h"
#include "wire/pki_id.h"

namespace grapevine::comm {

// Bounded by the number of PKI-IDs; raising never blocks, observers run in an event of their own.
class EventSet {
 public:
  using Observer = std::function<void(const wire::PkiId&)>;

  explicit EventSet(base::Executor& executor) : executor_(executor) {}
  EventSet(const EventSet&) = delete;
  EventSet& operator=(const EventSet&) = delete;

  void Raise(const wire::PkiId& pki_id) {
    pending_.insert(pki_id);
    if (std::exchange(scheduled_, true)) return;
    executor_.Post(lifetime_.Guard([this] { Tell(); }));
  }
  base::Handle Observe(Observer observer) { return observers_->Add(std::move(observer)); }
  // Nobody is told anything any more; allowed inside an observer.
  void Close() {
    pending_.clear();
    observers_.emplace();
  }

 private:
  void Tell() {
    scheduled_ = false;
    const auto alive = lifetime_.Watch();
    for (const wire::PkiId& pki_id : std::exchange(pending_, {})) {
      if (!alive.expired()) observers_->Tell(pki_id);
    }
  }

  base::Executor& executor_;
  std::set<wire::PkiId> pending_;
  bool scheduled_ = false;
  std::optional<base::Observers<const wire::PkiId&>> observers_{std::in_place};
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
