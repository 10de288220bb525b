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
  for (const auto& [key, change] : changes) {
    std::string version;
    ledger::AppendOrderPreserving(version, change.version.block);
    ledger::AppendOrderPreserving(version, change.version.transaction);
    const std::string write = wire::FieldWriter()
                                  .Bytes(1, heading.name_space)
                                  .Bytes(2, heading.collection)
                                  .Bytes(3, key)
                                  .Integer(4, IsDeletion(change) ? 1 : 0)
                                  .Bytes(5, change.value)
                                  .Bytes(6, version)
                                  .Take();
    hasher.Update(wire::FieldWriter().Element(1, write).Take());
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
