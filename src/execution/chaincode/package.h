// Chaincode packages as administrators install them: an archive with metadata.json and code.tar.gz.
//
// Pure functions, any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::chaincode {

// What a package may unpack to, so that a small file does not keep a worker busy for hours.
inline constexpr std::size_t kMaxUnpackedBytes = std::size_t{4} << 30;

struct PackageMetadata {
  std::string type;  // the chaincode's type; its builder decides what that means
  std::string label;
  std::string text;       // the whole file: builders may look for more in it
  std::string path = {};  // the import path of a Go chaincode
};

struct Package {
  std::string id;  // by which definitions and chaincodes name it: label and hash
  PackageMetadata metadata;
  std::string code;  // code.tar.gz
};

// kInvalid with the words of Fabric's peers.
base::Result<Package> ParsePackage(base::ByteView package);

// Returns the id of a package with this label and these bytes.
std::string PackageId(const std::string& label, base::ByteView package);

// The file `name` at the top of code.tar.gz; nothing is unpacked. kInvalid, too, if the archive has anything but files
// and folders inside of it.
base::Result<std::string> ReadCodeFile(base::ByteView code, base::ByteView name);

struct CodeEntry {
  std::string path;  // relative, and inside
  bool is_folder = false;
  unsigned mode = 0;
  std::string content;
  bool continues = false;  // the content is the next part of the previous entry's file
};

// Gives all that is in code.tar.gz to `take`, in order, until that fails. Errors as above. A file of
// `part_bytes` or more comes in several entries.
base::Result<void> UnpackCode(base::ByteView code, const std::function<base::Result<void>(CodeEntry entry)>& take,
                              std::size_t part_bytes = kMaxUnpackedBytes);

}  // namespace grapevine::chaincode
