// Released programs wait for the private data of a transaction or a height, and then check a collection.
#include "privatedata/private_data.h"

#include "privatedata/waiting/missing_table.h"

namespace grapevine::privatedata {

std::optional<base::Handle> PrivateData::AwaitTransaction(std::uint64_t block, std::uint64_t index,
                                                          std::function<void()> done) {
  if (!collector_ || config_.pull_time <= base::Duration::zero()) return std::nullopt;
  const auto is_pending = [this, block, index] {
    return gathered_to() <= block || collector_->table().FindAwaited({block, index}, {block, index}) != nullptr;
  };
  if (!is_pending()) return std::nullopt;
  auto change = std::make_unique<base::Handle>();
  // Observers keeps this function alive while it runs.
  *change = changes_.Add([is_pending, change = change.get(), done = std::move(done)] {
    if (is_pending()) return;
    change->Reset();
    done();
  });
  return base::Handle([change = std::move(change)]() mutable { change.reset(); });
}

bool PrivateData::IsSettled(std::uint64_t height) const {
  return !collector_ || (gathered_to() >= height && !collector_->table().IsFetchingBelow(height));
}

base::Handle PrivateData::AwaitSettled(std::uint64_t height, std::function<void()> done) {
  struct Wait {
    base::Handle change;
    base::Handle timer;
  };
  auto wait = std::make_unique<Wait>();
  const auto end = [wait = wait.get(), done = std::move(done)] {
    const auto report = done;  // Call a copy, because ending the wait destroys this function.
    const Wait ended = std::move(*wait);
    report();
  };
  wait->timer = environment_.executor.After(kMaxWait, end);
  wait->change = changes_.Add([this, height, end] {
    if (IsSettled(height)) end();
  });
  return base::Handle([wait = std::move(wait)]() mutable { wait.reset(); });
}

base::Result<void> PrivateData::CheckComplete(std::uint64_t height, base::ByteView chaincode,
                                              base::ByteView collection) const {
  if (!collector_ || height == 0) return {};
  if (gathered_to() < height) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "the private data of the newest blocks is not stored yet: try again, or ask another peer");
  }
  const CollectionName name(chaincode, collection);
  if (config_.pull_time > base::Duration::zero() &&
      collector_->table().FindAwaited({}, {height - 1, UINT64_MAX}, &name) != nullptr) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "private data of collection {} is still being fetched: try again, or ask another peer",
                      collection);
  }
  return {};
}

}  // namespace grapevine::privatedata
