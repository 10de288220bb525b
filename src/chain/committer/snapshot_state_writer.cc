#include "committer/snapshot_state_writer.h"

#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "wire/field_writer.h"

namespace grapevine::committer {

using base::ByteView;
using base::Result;

Result<void> StatePairWriter::Add(ByteView name_space, ByteView key, const state::StoredValue& value) {
  if (rows_.empty() || rows_.back().first != name_space) rows_.emplace_back(name_space, 0);
  ++rows_.back().second;
  std::string version;
  ledger::AppendOrderPreserving(version, value.version.block);
  ledger::AppendOrderPreserving(version, value.version.transaction);
  return pair_.Add(
      wire::FieldWriter().Bytes(1, key).Bytes(2, value.value).Bytes(3, value.metadata).Bytes(4, version).Take());
}

Result<void> StatePairWriter::Finish(std::map<std::string, std::string>& hashes) {
  std::string metadata;
  ledger::AppendVarint(metadata, rows_.size());
  for (const auto& [name_space, count] : rows_) {
    ledger::AppendVarint(metadata, name_space.size());
    metadata += name_space;
    ledger::AppendVarint(metadata, count);
  }
  return pair_.Finish(metadata, hashes);
}

}  // namespace grapevine::committer
