#include "client/decoding/private_sets.h"

#include <cstdint>
#include <utility>

#include "client/remote_blocks.h"
#include "crypto/hash.h"
#include "ledger/rwset/rwset.pb.h"
#include "validation/chaincode_definitions.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ByteView;

NamedWrites ParseNamedWrites(ByteView set, const std::optional<std::string>& only_key) {
  // These are fields of kvrwset.KVRWSet. A KVWrite and a KVMetadataWrite both begin with their key.
  constexpr std::uint32_t kWritesField = 3;
  constexpr std::uint32_t kMetadataWritesField = 4;
  NamedWrites writes;
  for (wire::FieldReader entries(set); entries.Next();) {
    const bool has_value = entries.field().IsBytes(kWritesField);
    if (!has_value && !entries.field().IsBytes(kMetadataWritesField)) continue;
    ByteView key;
    ByteView value;
    for (wire::FieldReader parts(entries.field().bytes); parts.Next();) {
      if (parts.field().IsBytes(1)) key = parts.field().bytes;
      if (parts.field().IsBytes(3)) value = parts.field().bytes;
    }
    if (only_key && key != *only_key) continue;
    NamedWrite& write = writes[crypto::Sha256(key).ToString()];
    write.key = key;
    if (has_value) write.value = value;
  }
  return writes;
}

ReadPrivateSet StoredPrivateSets(privatestore::CommittedReader reader) {
  return [reader = std::move(reader)](const privatestore::SetPlace& place) {
    return reader.Read(place).value_or(std::nullopt).value_or("");
  };
}

ReadPrivateSet DeliveredPrivateSets(PeerClient& peer, const std::string& channel) {
  return [&peer, channel](const privatestore::SetPlace& place) -> std::string {
    // An implicit collection is for its own organisation.
    const std::string prefix(validation::kImplicitCollectionPrefix);
    if (place.collection.starts_with(prefix) && place.collection != prefix + peer.profile().msp_id) return {};
    ::rwset::TxPvtReadWriteSet sets;
    const auto read =
        RemoteBlocks(peer, channel)
            .ReadRange({.first = place.block, .last = place.block, .with_private_data = true},
                       [&](const RemoteBlock& block) {
                         const auto found = block.private_data.find(place.transaction);
                         return found != block.private_data.end() && sets.ParseFromString(found->second.ToString());
                       });
    if (!read) return {};
    for (const auto& chaincode : sets.ns_pvt_rwset()) {
      for (const auto& collection : chaincode.collection_pvt_rwset()) {
        if (chaincode.namespace_() == place.chaincode && collection.collection_name() == place.collection)
          return collection.rwset();
      }
    }
    return {};
  };
}

}  // namespace grapevine::tools
