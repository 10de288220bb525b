#include "datafolder/takeover/fabric_transient_store.h"

#include "ledger/block_index.h"
#include "peer/transient_store.pb.h"
#include "wire/decode.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;

namespace {

// Keys follow the channel's name and a zero byte, and their parts have zero bytes between them.
constexpr char kTransientContent = 'P';        // transaction, entry's name, height -> a zero byte, the sets
constexpr char kTransientByTransaction = 'T';  // transaction, entry's name, height
constexpr char kTransientByHeight = 'H';       // height, transaction, entry's name

std::string TransientPrefix(const std::string& channel, char kind) { return channel + '\0' + kind + '\0'; }

std::string TransientHeightKey(const std::string& channel, const TransientEntry& entry) {
  std::string key = TransientPrefix(channel, kTransientByHeight);
  ledger::AppendOrderPreserving(key, entry.height);
  return key + '\0' + entry.tx_id + '\0' + entry.name;
}

}  // namespace

std::string TransientEntry::Encode() const {
  std::string encoded = tx_id + '\0' + name + '\0';
  ledger::AppendOrderPreserving(encoded, height);
  return encoded;
}

std::optional<TransientEntry> TransientEntry::Decode(ByteView encoded) {
  TransientEntry entry;
  for (std::string* const part : {&entry.tx_id, &entry.name}) {
    const std::size_t end = encoded.find('\0');
    if (end == ByteView::npos) return std::nullopt;
    *part = encoded.substr(0, end);
    encoded.remove_prefix(end + 1);
  }
  const auto number = ledger::TakeOrderPreserving(encoded);
  if (!number || !encoded.empty()) return std::nullopt;
  entry.height = *number;
  return entry;
}

Result<std::vector<TransientEntry>> ListTransientEntries(const base::KeyValueIndex& store, const std::string& channel,
                                                         ByteView except) {
  const std::string prefix = TransientPrefix(channel, kTransientByTransaction);
  std::vector<TransientEntry> entries;
  const auto scanned = store.Scan(prefix, [&](ByteView key, ByteView) {
    auto entry = TransientEntry::Decode(key.substr(prefix.size()));
    if (entry && !entry->name.starts_with(except)) entries.push_back(std::move(*entry));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return entries;
}

Result<std::vector<privatestore::PushedSet>> ReadTransientEntry(const base::KeyValueIndex& store,
                                                                const std::string& channel,
                                                                const TransientEntry& entry) {
  GRAPEVINE_ASSIGN(const auto& value, store.Get(TransientPrefix(channel, kTransientContent) + entry.Encode()));
  std::vector<privatestore::PushedSet> sets;
  // Early releases of Fabric wrote no zero byte. A transaction of that time will never be committed.
  if (!value || !value->starts_with('\0')) return sets;
  const auto content = wire::Decode<transientstore::TxPvtReadWriteSetWithConfigInfo>(ByteView(*value).substr(1));
  if (!content) return sets;
  for (const auto& chaincode : content->pvt_rwset().ns_pvt_rwset()) {
    const auto configs = content->collection_configs().find(chaincode.namespace_());
    const bool has_configs = configs != content->collection_configs().end();
    for (const auto& collection : chaincode.collection_pvt_rwset()) {
      sets.push_back({.name = {entry.tx_id, chaincode.namespace_(), collection.collection_name()},
                      .rwset = base::Bytes::Copy(collection.rwset()),
                      .collection_configs = base::Bytes(has_configs ? configs->second.SerializeAsString() : ""),
                      .height = entry.height,
                      .sender = {}});
    }
  }
  return sets;
}

Result<void> ForEachTransientSet(const base::KeyValueIndex& store, const std::string& channel,
                                 const VisitPushedSet& visit) {
  GRAPEVINE_ASSIGN(const auto& entries, ListTransientEntries(store, channel, kOwnTransientEntry));
  for (const TransientEntry& entry : entries) {
    GRAPEVINE_ASSIGN(const auto& sets, ReadTransientEntry(store, channel, entry));
    for (const privatestore::PushedSet& set : sets) {
      if (set.collection_configs.empty()) continue;
      GRAPEVINE_TRY(visit(set));
    }
  }
  return {};
}

void PutTransientEntry(base::IndexBatch& batch, const std::string& channel, const TransientEntry& entry,
                       const privatestore::PushedSet& set) {
  transientstore::TxPvtReadWriteSetWithConfigInfo content;
  content.set_endorsed_at(entry.height);
  auto& chaincode = *content.mutable_pvt_rwset()->add_ns_pvt_rwset();
  chaincode.set_namespace_(set.name.chaincode);
  auto& collection = *chaincode.add_collection_pvt_rwset();
  collection.set_collection_name(set.name.collection);
  collection.set_rwset(set.rwset.ToString());
  if (auto configs = wire::Decode<protos::CollectionConfigPackage>(set.collection_configs.view())) {
    (*content.mutable_collection_configs())[set.name.chaincode] = std::move(*configs);
  }
  batch.Put(TransientPrefix(channel, kTransientContent) + entry.Encode(), '\0' + content.SerializeAsString());
  batch.Put(TransientPrefix(channel, kTransientByTransaction) + entry.Encode(), "");
  batch.Put(TransientHeightKey(channel, entry), "");
}

void DeleteTransientEntry(base::IndexBatch& batch, const std::string& channel, const TransientEntry& entry) {
  batch.Delete(TransientPrefix(channel, kTransientContent) + entry.Encode());
  batch.Delete(TransientPrefix(channel, kTransientByTransaction) + entry.Encode());
  batch.Delete(TransientHeightKey(channel, entry));
}

privatestore::KeyRange TransientContentKeys(const std::string& channel, ByteView tx_id_start) {
  const std::string first = TransientPrefix(channel, kTransientContent) + std::string(tx_id_start);
  return {first, first + '\xff'};
}

}  // namespace grapevine::datafolder
