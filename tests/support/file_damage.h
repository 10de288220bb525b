// Damages real files as a failing disk does.
#pragma once

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>

#include "support/whole_file.h"

namespace grapevine::test {

inline constexpr std::size_t kDiskPageBytes = 4096;

inline void FlipBitAt(const std::filesystem::path& path, std::size_t offset, std::size_t bit = 0) {
  std::string content = testing::WholeFile(path);
  content.at(offset) = static_cast<char>(content.at(offset) ^ (1 << bit));
  std::ofstream(path, std::ios::binary) << content;
}

inline void ZeroPageAt(const std::filesystem::path& path, std::size_t offset) {
  std::string content = testing::WholeFile(path);
  offset -= offset % kDiskPageBytes;
  std::fill_n(&content.at(offset), std::min(kDiskPageBytes, content.size() - offset), '\0');
  std::ofstream(path, std::ios::binary) << content;
}

// Returns the largest file of a folder whose name contains `part`.
inline std::filesystem::path LargestFileWith(const std::filesystem::path& folder, const std::string& part) {
  std::filesystem::path largest;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (!entry.path().filename().string().contains(part)) continue;
    if (largest.empty() || entry.file_size() > std::filesystem::file_size(largest)) largest = entry.path();
  }
  return largest;
}

}  // namespace grapevine::test
