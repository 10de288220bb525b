// Tells queries for which world states the index by key needs no comparison with them
// (docs/internals/design.md#how-is-private-data-indexed). Internal to the library.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/worker_shared.h"

namespace grapevine::privatestore {

// The store's jobs write it, and the jobs of queries read it. Only workers use it.
class ExactIndex {
 public:
  // A period lasts while the store changes only by new blocks.
  struct Period {
    std::uint64_t first_height = 0;
    std::atomic<bool> is_over = false;
  };

  // A view covers the states from the period's first height to `last_height`. Each trusted entry below such a state's
  // height has its key's value, unless the key is listed here or its collection has gaps. That holds for entries that
  // are read after the view was taken.
  struct View {
    // Call this after the key's entry was read.
    bool Covers(base::ByteView key) const {
      return !period->is_over && !std::ranges::binary_search(outdated_keys, Fingerprint(key));
    }

    std::shared_ptr<Period> period;
    std::uint64_t last_height = 0;
    std::vector<std::size_t> outdated_keys;  // These are the sorted fingerprints of keys with outdated entries.
  };

  // Two keys with the same fingerprint only cost a comparison.
  static std::size_t Fingerprint(base::ByteView key) { return std::hash<base::ByteView>()(key); }

  // Returns null if nothing is known of the state with this height.
  std::shared_ptr<const View> ViewAt(std::uint64_t height) const {
    auto view = view_.Read([](const auto& last) { return last; });
    return view != nullptr && view->period->first_height <= height && height <= view->last_height ? view : nullptr;
  }

  // A new period begins at `present_height`, if the last one has ended.
  void Publish(std::uint64_t present_height, std::uint64_t last_height, std::vector<std::size_t> outdated_keys) {
    std::ranges::sort(outdated_keys);
    view_.Change([&](auto& view) {
      auto period = view != nullptr ? view->period : std::make_shared<Period>(present_height);
      view = std::make_shared<const View>(View{std::move(period), last_height, std::move(outdated_keys)});
    });
  }

  // Ends the period, also for running queries. Call it before an older set gains entries or stops being missing.
  void Withdraw() {
    view_.Change([](auto& view) {
      if (view != nullptr) std::exchange(view, nullptr)->period->is_over = true;
    });
  }

 private:
  base::WorkerShared<std::shared_ptr<const View>> view_;
};

}  // namespace grapevine::privatestore
