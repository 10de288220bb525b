// What Fabric's peers demand of a chaincode package since 3.1.6. The tools make no package that breaks these rules.
// Grapevine's peer installs one nevertheless, because it may be approved already. Pure functions.
#pragma once

#include <cstddef>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "chaincode/package.h"
#include "client/package_archive.h"

namespace grapevine::tools {

// This bounds the package and its code.tar.gz, each as a tar archive with its headers and padding.
inline constexpr std::size_t kFabricMaxUnpackedBytes = std::size_t{256} << 20;

// Returns the size of what PackArchive makes of these files, before compression.
std::size_t UnpackedSizeOf(const PackedFiles& files);
// Fails with kInvalid if that size is beyond the limit, and names the limit and the largest file.
base::Result<void> CheckUnpackedSize(const PackedFiles& files);

// Makes a package of the text of metadata.json and the files of code.tar.gz. Errors are those of CheckUnpackedSize.
base::Result<std::string> PackChaincode(std::string metadata, const PackedFiles& code);

// Fails with the reason for which Fabric's peers refuse a finished package. `parsed` is the result of parsing `bytes`.
base::Result<void> CheckFabricInstalls(base::ByteView bytes, const chaincode::Package& parsed);

}  // namespace grapevine::tools
