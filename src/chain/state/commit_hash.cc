#include "state/commit_hash.h"

#include "crypto/hash.h"
#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "wire/field_writer.h"

namespace grapevine::state {
namespace {

// Names a namespace and a collection where they begin.
struct Heading {
  base::ByteView name_space;
  base::ByteView collection;
};

void HashChanges(const KeyChanges& changes, Heading& heading, crypto::Hasher& hasher) {
  wire::FieldWriter before;  // It has the fields before the value, which is hashed in place.
  for (const ChangedKey& change : changes.All()) {
    std::string version;
    ledger::AppendOrderPreserving(version, change.version.block);
    ledger::AppendOrderPreserving(version, change.version.transaction);
    before.Clear();
    before.Bytes(1, heading.name_space).Bytes(2, heading.collection).Bytes(3, change.key);
    before.Integer(4, change.is_deletion() ? 1 : 0);
    if (!change.value.empty()) before.Header(5, change.value.size());
    const std::string after = wire::FieldWriter().Header(6, version.size()).Raw(version).Take();
    const std::size_t size = before.written().size() + change.value.size() + after.size();
    hasher.Update(wire::FieldWriter().Header(1, size).written());
    hasher.Update(before.written());
    hasher.Update(change.value);
    hasher.Update(after);
    heading = {};
  }
}

}  // namespace

std::string CommitHash(base::ByteView codes, const UpdateBatch& updates, base::ByteView previous) {
  crypto::Hasher hasher;
  std::string count;
  ledger::AppendVarint(count, codes.size());
  hasher.Update(count);
  hasher.Update(codes);
  for (const auto& [name_space, changes] : updates) {
    if (name_space.empty()) continue;  // the channel's configuration
    Heading heading{.name_space = name_space, .collection = {}};
    HashChanges(changes.keys, heading, hasher);
    for (const auto& [collection, keys] : changes.collections) {
      heading.collection = collection;
      HashChanges(keys, heading, hasher);
    }
  }
  hasher.Update(previous);
  return hasher.Finish().ToString();
}

}  // namespace grapevine::state
