#include "services/judged_state.h"

#include <utility>

#include "crypto/hash.h"

namespace grapevine::services {

base::Result<std::optional<std::string>> StateView::ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                                base::ByteView key) const {
  const auto hashed = state_.KeyOf(chaincode, collection, crypto::Sha256(key).view());
  if (!hashed) return std::unexpected(hashed.error());
  if (!*hashed) return std::nullopt;
  auto held = state_.ReadPrivate(chaincode, collection, key);
  if (!held) return std::unexpected(held.error());
  if (*held && crypto::Sha256((*held)->value).view() == (*hashed)->value_hash) return std::move((*held)->value);
  return base::Fail(base::ErrorCode::kUnavailable, "this peer does not have the private data of block {}",
                    (*hashed)->block);
}

base::Result<std::vector<std::string>> StateView::ListPrivate(base::ByteView chaincode, base::ByteView collection,
                                                              base::ByteView start, base::ByteView end) const {
  std::vector<std::string> keys;
  const auto scanned = state_.ScanPrivate(chaincode, collection, start, end, [&](base::ByteView key, base::ByteView) {
    if (key < end) keys.emplace_back(key);
    return key < end;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return keys;
}

}  // namespace grapevine::services
