// Released programs wait for all private data of a height at once, and then check a collection.
#include "privatedata/private_data.h"

#include "privatedata/awaited_sets.h"

namespace grapevine::privatedata {

bool PrivateData::IsSettled(std::uint64_t height) const {
  return !collector_ || (gathered_to() >= height && !collector_->IsFetchingBelow(height));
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
  if (awaited_ == nullptr || height == 0) return {};
  if (gathered_to() < height) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "the private data of the newest blocks is not stored yet: try again, or ask another peer");
  }
  if (config_.pull_time > base::Duration::zero() &&
      awaited_->IsExpected(CollectionName(chaincode, collection), {}, {height - 1, UINT64_MAX})) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "private data of collection {} is still being fetched: try again, or ask another peer",
                      collection);
  }
  return {};
}

}  // namespace grapevine::privatedata
