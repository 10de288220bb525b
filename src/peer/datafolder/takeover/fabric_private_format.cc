#include "datafolder/takeover/fabric_private_format.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;
using privatestore::CollectionName;

namespace {

// One of these bytes follows the channel's name and a zero byte in each key.
constexpr char kFabricSetKind = '\x02';
constexpr char kFabricKeyIndexKind = 'b';
constexpr char kFabricPurgeKind = 'e';
constexpr char kFabricStateKind = 'd';
constexpr char kFabricSavepointKind = 's';
// This joins the names of a chaincode and of a collection to the namespace of its values.
constexpr ByteView kFabricValuesJoint = "$$p";

// The keys of the world state have the names of private keys, which no message may show.
std::unexpected<base::Error> UndecodableFabricRecord(const char* path, ByteView key = {}) {
  return base::Fail(base::ErrorCode::kCorrupt, "the Fabric peer's '{}' has a record that does not decode{}", path + 1,
                    key.empty() ? "" : ": " + base::ToHex(key));
}

std::string FabricCollectionKey(const std::string& channel, char kind, const CollectionName& collection) {
  return channel + '\0' + kind + collection.first + '\0' + collection.second + '\0';
}

}  // namespace

bool MayHaveFabricDatabase(const std::string& path) {
  std::error_code error;
  return !std::filesystem::is_empty(path, error) && error != std::errc::no_such_file_or_directory;
}

std::string EncodeFabricVersion(const state::Version& version) {
  std::string encoded;
  ledger::AppendOrderPreserving(encoded, version.block);
  ledger::AppendOrderPreserving(encoded, version.transaction);
  return encoded;
}

std::optional<state::Version> TakeFabricVersion(ByteView& in) {
  const auto block = ledger::TakeOrderPreserving(in);
  const auto transaction = ledger::TakeOrderPreserving(in);
  if (!block || !transaction) return std::nullopt;
  return state::Version{*block, *transaction};
}

std::string FabricSetsPrefix(const std::string& channel) { return channel + '\0' + kFabricSetKind; }

std::string FabricSetKey(const std::string& channel, const privatestore::SetPlace& place) {
  return FabricSetsPrefix(channel) + EncodeFabricVersion({place.block, place.transaction}) + place.chaincode + '\0' +
         place.collection;
}

std::string EncodeFabricSet(const std::string& collection, ByteView rwset) {
  return wire::FieldWriter().Bytes(1, collection).Bytes(2, rwset).Take();
}

Result<FabricPrivateSet> ParseFabricSet(const std::string& channel, ByteView key, ByteView value) {
  const ByteView whole_key = key;
  key.remove_prefix(FabricSetsPrefix(channel).size());
  const auto version = TakeFabricVersion(key);
  const std::size_t end = key.find('\0');
  ByteView rwset;
  wire::FieldReader reader(value);
  while (reader.Next()) {
    if (reader.field().IsBytes(2)) rwset = reader.field().bytes;
  }
  if (!version || end == ByteView::npos || reader.malformed())
    return UndecodableFabricRecord(kFabricSetsPath, whole_key);
  return FabricPrivateSet{
      {version->block, version->transaction, std::string(key.substr(0, end)), std::string(key.substr(end + 1))}, rwset};
}

// Only a store with that index has a record of its format.
Result<bool> HasFabricKeyIndex(const base::KeyValueIndex& sets) {
  GRAPEVINE_ASSIGN(const auto& format, sets.Get(std::string("_") + '\0' + 'f'));
  return format.has_value();
}

std::string FabricKeyIndexPrefix(const std::string& channel, const CollectionName& collection) {
  return FabricCollectionKey(channel, kFabricKeyIndexKind, collection);
}

std::string FabricPurgeKey(const std::string& channel, const CollectionName& collection, ByteView key_hash) {
  return FabricCollectionKey(channel, kFabricPurgeKind, collection).append(key_hash);
}

std::string FabricValuesPrefix(const std::string& channel, const CollectionName& collection) {
  return channel + '\0' + kFabricStateKind + collection.first + std::string(kFabricValuesJoint) + collection.second +
         '\0';
}

std::string FabricHashesPrefix(const std::string& channel, const CollectionName& collection) {
  return channel + '\0' + kFabricStateKind + state::HashedNamespace(collection.first, collection.second) + '\0';
}

Result<FabricPrivateValue> ParseFabricValue(const std::string& channel, ByteView key, ByteView value) {
  key.remove_prefix(channel.size() + 2);
  const std::size_t end = key.find('\0');
  const ByteView name_space = key.substr(0, end);
  const std::size_t joint = name_space.find(kFabricValuesJoint);
  ByteView encoded_version = ledger::BytesField(value, 1);
  const auto version = TakeFabricVersion(encoded_version);
  if (end == ByteView::npos || joint == ByteView::npos || !version) return UndecodableFabricRecord(kFabricStatePath);
  return FabricPrivateValue{.collection = {std::string(name_space.substr(0, joint)),
                                           std::string(name_space.substr(joint + kFabricValuesJoint.size()))},
                            .key = key.substr(end + 1),
                            .value = ledger::BytesField(value, 2),
                            .version = *version};
}

Result<void> ForEachFabricValue(const base::KeyValueIndex& state, const std::string& channel,
                                const std::function<Result<void>(const FabricPrivateValue&)>& visit) {
  const std::string prefix = channel + '\0' + kFabricStateKind;
  Result<void> visited;
  // Each scan ends at a namespace without private values, and the next one begins behind it.
  for (std::string start = prefix; visited && !start.empty();) {
    const std::string from = std::exchange(start, {});
    auto scanned = state.ScanFrom(prefix, from, [&](ByteView key, ByteView record) {
      const ByteView name_space = key.substr(0, key.find('\0', prefix.size()));
      if (!name_space.contains(kFabricValuesJoint)) {
        start = std::string(name_space) + '\1';
        return false;
      }
      const auto value = ParseFabricValue(channel, key, record);
      visited = value ? visit(*value) : std::unexpected(value.error());
      return visited.has_value();
    });
    if (!scanned) return scanned;
  }
  return visited;
}

Result<std::uint64_t> ReadFabricStateHeight(const base::KeyValueIndex& state, const std::string& channel) {
  GRAPEVINE_ASSIGN(const auto& savepoint, state.Get(channel + '\0' + kFabricSavepointKind));
  if (!savepoint) return 0;
  ByteView encoded = *savepoint;
  const auto version = TakeFabricVersion(encoded);
  if (!version) return UndecodableFabricRecord(kFabricStatePath);
  return version->block + 1;
}

}  // namespace grapevine::datafolder
