#include "privatestore/sets/set_keys.h"

#include "ledger/block_index.h"
#include "state/state_keys.h"

namespace grapevine::privatestore {

using base::ByteView;

void AppendName(std::string& out, ByteView name) {
  ledger::AppendOrderPreserving(out, name.size());
  out += name;
}

std::optional<std::string> TakeName(ByteView& in) {
  const auto size = ledger::TakeOrderPreserving(in);
  if (!size || in.size() < *size) return std::nullopt;
  std::string name(in.substr(0, *size));
  in.remove_prefix(*size);
  return name;
}

std::string PlaceKey(const SetPlace& place) {
  return VersionKey(place.block, place.transaction) + CollectionKey({place.chaincode, place.collection});
}

std::optional<SetPlace> TakePlace(ByteView& in) {
  const auto version = TakeVersion(in);
  auto chaincode = version ? TakeName(in) : std::nullopt;
  auto collection = chaincode ? TakeName(in) : std::nullopt;
  if (!collection) return std::nullopt;
  return SetPlace{version->first, version->second, std::move(*chaincode), std::move(*collection)};
}

std::string NewestFirstKey(const SetPlace& place) {
  SetPlace mirrored = place;
  mirrored.block = ~place.block;
  return PlaceKey(mirrored);
}

std::optional<SetPlace> TakeNewestFirst(ByteView in) {
  auto place = TakePlace(in);
  if (place) place->block = ~place->block;
  return place;
}

std::string CollectionKey(const CollectionName& name) {
  std::string key;
  AppendName(key, name.first);
  AppendName(key, name.second);
  return key;
}

std::optional<CollectionName> TakeCollection(ByteView in) {
  auto chaincode = TakeName(in);
  auto collection = chaincode ? TakeName(in) : std::nullopt;
  if (!collection) return std::nullopt;
  return CollectionName(std::move(*chaincode), std::move(*collection));
}

std::string NamedKey(const SetPlace& place, ByteView key_hash) {
  return CollectionKey(CollectionOf(place)) + std::string(key_hash) + VersionKey(place.block, place.transaction);
}

std::optional<SetPlace> PlaceOfNamedKey(ByteView in) {
  constexpr std::size_t kKeyHashBytes = 32;
  auto chaincode = TakeName(in);
  auto collection = chaincode ? TakeName(in) : std::nullopt;
  if (!collection || in.size() < kKeyHashBytes) return std::nullopt;
  in.remove_prefix(kKeyHashBytes);
  const auto version = TakeVersion(in);
  if (!version) return std::nullopt;
  return SetPlace{version->first, version->second, std::move(*chaincode), std::move(*collection)};
}

std::string ExpiryKey(std::uint64_t block, const SetPlace& place) {
  std::string key;
  state::AppendNumber(key, block);
  return key + PlaceKey(place);
}

std::string VersionKey(std::uint64_t block, std::uint64_t transaction) {
  std::string key;
  state::AppendNumber(key, block);
  state::AppendNumber(key, transaction);
  return key;
}

std::optional<std::pair<std::uint64_t, std::uint64_t>> TakeVersion(ByteView& in) {
  const auto block = state::TakeNumber(in);
  const auto transaction = block ? state::TakeNumber(in) : std::nullopt;
  if (!transaction) return std::nullopt;
  return std::pair(*block, *transaction);
}

std::unexpected<base::Error> Undecodable(ByteView what) {
  return base::Fail(base::ErrorCode::kCorrupt, "the store of private data has a record that does not decode: {}", what);
}

}  // namespace grapevine::privatestore
