#include "runtime/storage/fabric_transient_store.h"

#include <fmt/format.h>

#include <utility>

#include "ledger/block_index.h"
#include "peer/transient_store.pb.h"
#include "wire/decode.h"

namespace grapevine::runtime {

using base::ByteView;
using base::Result;

namespace {

// Keys follow the channel's name and a zero byte, and their parts have zero bytes between them.
constexpr char kTransientContent = 'P';        // transaction, entry's name, height -> a zero byte, the sets
constexpr char kTransientByTransaction = 'T';  // transaction, entry's name, height
constexpr char kTransientByHeight = 'H';       // height, transaction, entry's name

// A Fabric peer names its entries by UUIDs.
constexpr ByteView kOwnEntry = "grapevine-";
constexpr std::size_t kTransientBatchBytes = std::size_t{16} << 20;

Result<void> VisitTransientEntry(ByteView tx_id, ByteView value, const VisitPushedSet& visit) {
  // Early releases wrote no zero byte. A transaction of that time will never be committed.
  if (!value.starts_with('\0')) return {};
  const auto entry = wire::Decode<transientstore::TxPvtReadWriteSetWithConfigInfo>(value.substr(1));
  if (!entry) return {};
  for (const auto& chaincode : entry->pvt_rwset().ns_pvt_rwset()) {
    const auto configs = entry->collection_configs().find(chaincode.namespace_());
    if (configs == entry->collection_configs().end()) continue;
    for (const auto& collection : chaincode.collection_pvt_rwset()) {
      auto visited = visit({.name = {std::string(tx_id), chaincode.namespace_(), collection.collection_name()},
                            .rwset = base::Bytes::Copy(collection.rwset()),
                            .collection_configs = base::Bytes(configs->second.SerializeAsString()),
                            .sender = {}});
      if (!visited) return visited;
    }
  }
  return {};
}

}  // namespace

Result<void> ForEachTransientSet(const base::KeyValueIndex& store, const std::string& channel,
                                 const VisitPushedSet& visit) {
  const std::string prefix = channel + '\0' + kTransientContent + '\0';
  Result<void> visited;
  auto scanned = store.Scan(prefix, [&](ByteView key, ByteView value) {
    key.remove_prefix(prefix.size());
    const std::size_t end = key.find('\0');
    if (end == ByteView::npos || key.substr(end + 1).starts_with(kOwnEntry)) return true;
    visited = VisitTransientEntry(key.substr(0, end), value, visit);
    return visited.has_value();
  });
  return scanned ? visited : scanned;
}

Result<void> RemoveOwnTransientSets(base::KeyValueIndex& store) {
  base::IndexBatch batch;
  const auto scanned = store.Scan({}, [&, own = '\0' + std::string(kOwnEntry)](ByteView key, ByteView) {
    if (key.contains(own)) batch.Delete(std::string(key));
    return true;
  });
  return scanned ? store.Write(batch, true) : scanned;
}

Result<void> TransientSetWriter::Add(const privatedata::PushedSet& set) {
  transientstore::TxPvtReadWriteSetWithConfigInfo entry;
  entry.set_endorsed_at(set.height);
  auto& chaincode = *entry.mutable_pvt_rwset()->add_ns_pvt_rwset();
  chaincode.set_namespace_(set.name.chaincode);
  auto& collection = *chaincode.add_collection_pvt_rwset();
  collection.set_collection_name(set.name.collection);
  collection.set_rwset(set.rwset.ToString());
  if (auto configs = wire::Decode<protos::CollectionConfigPackage>(set.collection_configs.view())) {
    (*entry.mutable_collection_configs())[set.name.chaincode] = std::move(*configs);
  }
  std::string height;
  ledger::AppendOrderPreserving(height, set.height);
  const std::string name = fmt::format("{}{}{}{}", set.name.tx_id, '\0', kOwnEntry, count_++);
  batch_.Put(prefix_ + kTransientContent + '\0' + name + '\0' + height, '\0' + entry.SerializeAsString());
  batch_.Put(prefix_ + kTransientByTransaction + '\0' + name + '\0' + height, "");
  batch_.Put(prefix_ + kTransientByHeight + '\0' + height + '\0' + name, "");
  batch_bytes_ += set.size();
  return batch_bytes_ < kTransientBatchBytes ? Result<void>() : Flush();
}

Result<void> TransientSetWriter::Flush() {
  batch_bytes_ = 0;
  return store_.Write(std::exchange(batch_, {}), true);
}

}  // namespace grapevine::runtime
