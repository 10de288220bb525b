#include "privatedata/private_data.h"

#include "privatedata/awaited_sets.h"

namespace grapevine::privatedata {

void PrivateData::TrackAwaitedSets() {
  awaited_ = std::make_shared<AwaitedSets>(environment_.executor, listener_wait(), [this] { changes_.Tell(); });
  writer_.OnOutcome([this](const StoreOutcome& outcome) { awaited_->Update(outcome); });
}

bool PrivateData::IsPending(std::uint64_t block) const {
  return awaited_ != nullptr && (gathered_to() <= block || awaited_->InBlock(block));
}

std::optional<base::Handle> PrivateData::AwaitTransaction(std::uint64_t block, std::uint64_t index,
                                                          std::function<void()> done) {
  if (awaited_ == nullptr || pull_time_ <= base::Duration::zero()) return std::nullopt;
  const auto is_pending = [this, block, index] {
    return gathered_to() <= block || awaited_->InTransaction(block, index);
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

base::Result<void> PrivateData::CheckComplete(std::uint64_t height, base::ByteView chaincode,
                                              base::ByteView collection) const {
  if (awaited_ == nullptr) return {};
  if (gathered_to() < height) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "the private data of the newest blocks is not stored yet: try again, or ask another peer");
  }
  if (pull_time_ > base::Duration::zero() && awaited_->InCollection(chaincode, collection, height)) {
    return base::Fail(base::ErrorCode::kUnavailable,
                      "private data of collection {} is still being fetched: try again, or ask another peer",
                      collection);
  }
  return {};
}

}  // namespace grapevine::privatedata
