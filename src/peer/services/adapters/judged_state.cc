#include "services/judged_state.h"

#include <utility>

#include "crypto/hash.h"
#include "services/adapted_state.h"

namespace grapevine::services {

StateView::StateView() : adapter_(std::make_unique<compat::AdaptedState>(*this)), state_(adapter_.get()) {}

StateView::StateView(const StateView& other)
    : adapter_(other.adapter_ ? std::make_unique<compat::AdaptedState>(*this) : nullptr),
      state_(adapter_ ? adapter_.get() : other.state_) {}

// An object of a derived class keeps its own adapter.
StateView& StateView::operator=(const StateView& other) {
  if (this != &other && !adapter_) state_ = other.state_;
  return *this;
}

base::Result<std::optional<state::StoredValue>> StateView::Get(base::ByteView name_space, base::ByteView key) const {
  return state_->Get(name_space, key);
}

base::Result<void> StateView::Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                                   const std::function<bool(base::ByteView, const state::StoredValue&)>& visit) const {
  return state_->Scan(name_space, start, end, visit);
}

base::Result<std::vector<state::ExpiringKey>> StateView::ExpiringAt(std::uint64_t block) const {
  return state_->ExpiringAt(block);
}

base::Result<validation::KeyHistory> StateView::ReadHistory(base::ByteView chaincode, base::ByteView key) const {
  return state_->ReadHistory(chaincode, key);
}

base::Result<std::optional<std::string>> StateView::ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                                base::ByteView key) const {
  const auto hashed = state_->KeyOf(chaincode, collection, crypto::Sha256(key).view());
  if (!hashed) return std::unexpected(hashed.error());
  if (!*hashed) return std::nullopt;
  auto held = state_->ReadPrivate(chaincode, collection, key);
  if (!held) return std::unexpected(held.error());
  if (*held && crypto::Sha256((*held)->value).view() == (*hashed)->value_hash) return std::move((*held)->value);
  return base::Fail(base::ErrorCode::kUnavailable, "this peer does not have the private data of block {}",
                    (*hashed)->block);
}

base::Result<std::vector<std::string>> StateView::ListPrivate(base::ByteView chaincode, base::ByteView collection,
                                                              base::ByteView start, base::ByteView end) const {
  if (adapter_) return base::Fail(base::ErrorCode::kUnavailable, "private data is not listed here");
  std::vector<std::string> keys;
  const auto scanned = state_->ScanPrivate(chaincode, collection, start, end, [&](base::ByteView key, base::ByteView) {
    if (key < end) keys.emplace_back(key);
    return key < end;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return keys;
}

}  // namespace grapevine::services
