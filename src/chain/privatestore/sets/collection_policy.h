// Finds out whom a collection admits, and how long its data lives. Internal to the library.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "privatestore/sets/set_keys.h"
#include "validation/collection_table.h"

namespace grapevine::privatestore {

using CollectionTerms = validation::CollectionDefinition;

// Reads the terms of one collection from the serialised protos.CollectionConfigPackage of a push, on any thread. Fails
// with kInvalid if it is not there, or its members cannot be determined.
base::Result<CollectionTerms> ReadCollection(base::ByteView collection_configs, base::ByteView collection);

// Finds the terms that apply to the transactions of `block`, also those of an implicit collection. Returns nothing if
// there is no such collection, or its members cannot be determined. It blocks on the disk.
base::Result<std::optional<CollectionTerms>> FindCollection(const committer::StateView& chain,
                                                            const CollectionName& name, std::uint64_t block);

}  // namespace grapevine::privatestore
