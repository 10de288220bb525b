#include "client/decoding/block_changes.h"

#include "client/decoding/transaction_report.h"
#include "client/remote_ledger.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::tools {

using base::ByteView;

namespace {

void AddKeyChanges(const std::string& name_space, const auto& set, state::Version version, BlockChanges::Block& block) {
  std::map<ByteView, BlockChanges::Change> written;
  for (const state::KeyWrite& write : set.writes) {
    BlockChanges::Change& change = written[write.key];
    change.deletes = change.deletes || write.is_delete;
    change.value = HoldsDefinitions(name_space) ? write.value : "";
  }
  for (const state::MetadataWrite& write : set.metadata_writes) written[write.key].metadata = write.Stored();
  for (const state::KeyRead& read : set.reads) {
    const auto change = written.find(read.key);
    if (change == written.end()) continue;
    // A false block of a remote peer must not lead the search in a circle.
    if (read.version < version) change->second.previous = read.version;
    change->second.creates = !read.version;
  }
  for (auto& [key, change] : written) {
    change.version = version;
    block.changes[BlockChanges::Key(name_space, key)].push_back(std::move(change));
  }
}

}  // namespace

bool HoldsDefinitions(ByteView name_space) {
  return name_space == validation::kLifecycleNamespace || name_space == validation::kLegacyNamespace;
}

BlockChanges::BlockChanges(const committer::StateView& blocks, SearchBounds bounds)
    : blocks_(blocks), remote_(dynamic_cast<const RemoteLedger*>(&blocks)), bounds_(bounds) {}

base::Result<const BlockChanges::Block*> BlockChanges::Read(std::uint64_t number, std::size_t percent) {
  const auto exceeds = [percent](std::size_t used, std::size_t bound) { return used * 100 >= bound * percent; };
  const bool is_late = remote_ != nullptr && remote_->is_overdue() && by_number_.size() >= bounds_.least_blocks;
  const bool may_read = !exceeds(by_number_.size(), bounds_.blocks) && !exceeds(read_bytes_, bounds_.bytes) && !is_late;
  const auto known = by_number_.find(number);
  if (exceeds(visits_++, bounds_.visits) || (!may_read && known == by_number_.end()))
    return base::Fail(base::ErrorCode::kExhausted, "the search has ended at block {}", number);
  if (known != by_number_.end()) return &known->second;
  GRAPEVINE_ASSIGN(const auto& read, BrowsedBlock::Read(blocks_, number));
  read_bytes_ += read.bytes.size();
  Block& block = by_number_[number];
  block.ids.resize(read.codes.size());
  for (std::size_t i = 0; i < read.codes.size(); ++i) {
    if (read.code(i) != 0) continue;
    const validation::Transaction transaction = validation::ParseTransaction(read.view.transactions[i]);
    if (!transaction.results) continue;
    block.ids[i] = transaction.id;
    for (const state::NamespaceSet& set : transaction.results->namespaces) {
      AddKeyChanges(std::string(set.name), set, {number, i}, block);
      for (const state::CollectionSet& collection : set.collections)
        AddKeyChanges(state::HashedNamespace(set.name, collection.name), collection, {number, i}, block);
    }
  }
  return &block;
}

}  // namespace grapevine::tools
