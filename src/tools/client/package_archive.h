// Writes the gzipped tar archives that chaincode packages consist of. Pure functions.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "launching/docker/tar_writer.h"

namespace grapevine::tools {

using PackedFiles = std::map<std::string, std::string>;  // content by path; a path that ends with a slash is a folder

// Equal files give equal bytes. `owner` is the number of the user and of the group that all entries belong to.
inline base::Result<std::string> PackArchive(const PackedFiles& files, int owner = 0) {
  std::vector<runtime::TarFile> entries;
  for (const auto& [path, content] : files) entries.push_back({path, {content}});
  return runtime::WriteTar(std::move(entries), /*is_gzipped=*/true, owner);
}

}  // namespace grapevine::tools
