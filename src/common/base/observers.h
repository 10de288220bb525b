// Functions that are told of something, each as long as its handle lives.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/handle.h"

namespace grapevine::base {

// One executor. An observer may, while it is called, add and remove observers and destroy this object.
template <typename... Values>
class Observers {
 public:
  using Observer = std::function<void(Values...)>;

  // The handle may outlive this object.
  Handle Add(Observer observer) {
    const std::uint64_t id = next_id_++;
    observers_[id] = std::make_shared<const Observer>(std::move(observer));
    return Handle(lifetime_.Guard([this, id] { observers_.erase(id); }));
  }
  // Calls the observers within this call, in the order in which they were added. Observers added or removed meanwhile
  // are not called.
  void Tell(Values... values) {
    const auto alive = lifetime_.Watch();
    for (const auto& [id, observer] : std::map(observers_)) {
      if (alive.expired()) return;
      if (observers_.contains(id)) (*observer)(values...);
    }
  }

 private:
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::shared_ptr<const Observer>> observers_;
  Lifetime lifetime_;
};

}  // namespace grapevine::base
