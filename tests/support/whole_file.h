// Reads the recordings of tests. It needs no library, so programs without GoogleTest use it too.
#pragma once

#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

namespace grapevine::testing {

// Returns the content of a regular file, or throws. A stream iterator would take seconds in a build with sanitizers.
inline std::string WholeFile(const std::filesystem::path& path) {
  std::string content(std::filesystem::file_size(path), '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(content.data(), std::ssize(content));
  if (!file) throw std::runtime_error("cannot read " + path.string());
  return content;
}

}  // namespace grapevine::testing
