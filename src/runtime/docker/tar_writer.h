// The archives in which Docker takes files. Internal to the room.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::runtime {

struct TarFile {
  std::string name;
  std::vector<std::string> pieces;  // together they are its content
};

// Returns an uncompressed archive of files that root owns and everybody may read. Any thread.
base::Result<std::string> WriteTar(std::vector<TarFile> files);

}  // namespace grapevine::runtime
