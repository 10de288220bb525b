// The format of a sealed block file: zstd frames with checksums, and a table that finds them
// (docs/protocol/ledger.md#sealed-files). All functions block on the disk, and may run on any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::ledger {

// Each frame but the last holds so many bytes of the plain file. Reading one transaction unpacks a whole frame.
inline constexpr std::size_t kSealedFrameBytes = 32UL << 10;

// Appends the sealed form of `plain` to the empty file `sealed`, without a sync.
base::Result<void> WriteSealed(const base::File& plain, base::File& sealed);

// Returns a read-only file with the size and the bytes of the plain one. Opening and reading fail with kCorrupt, naming
// `path`, where the file is damaged. A read needs memory for its result and one frame, whatever the file claims.
base::Result<std::unique_ptr<base::File>> ReadSealed(std::unique_ptr<base::File> sealed, std::string path);

// Estimates from a sample of frames which part of its size the file would take when sealed.
base::Result<double> EstimateSealedShare(const base::File& plain);

}  // namespace grapevine::ledger
