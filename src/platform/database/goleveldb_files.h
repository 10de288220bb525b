// Keeps the files of a LevelDB database in a form that goleveldb, which Fabric uses, reads without loss
// (docs/internals/design.md#why-is-leveldbs-manifest-rewritten). Calls block on the disk.
#pragma once

#include <leveldb/env.h>

#include <memory>
#include <string>

namespace grapevine::runtime {

// Wraps the new, empty manifest at `path`. Its records reach the file at each sync, with a last sequence number that
// lies before all batches of the logs that are still needed. One thread at a time.
std::unique_ptr<leveldb::WritableFile> WrapManifest(std::unique_ptr<leveldb::WritableFile> file,
                                                    const std::string& path);

// Removes the files CURRENT.NUMBER, which goleveldb leaves if it is killed while it opens a database. LevelDB ignores
// them, and goleveldb would later prefer the outdated manifest that they name. The database must be locked.
leveldb::Status RemoveUnfinishedCurrent(const std::string& folder);

}  // namespace grapevine::runtime
