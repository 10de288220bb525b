// Snapshots as maps from name to content.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "base/files.h"
#include "support/paths.h"

namespace grapevine::committer::testing {

using SnapshotContent = std::map<std::string, std::string>;

inline SnapshotContent FilesIn(base::FileSystem& files, const std::string& folder) {
  SnapshotContent content;
  const auto names = files.List(folder).value();
  for (const std::string& name : names) {
    const auto file = files.OpenForRead(folder + "/" + name).value();
    content[name] = file->ReadAt(0, file->Size().value()).value();
  }
  return content;
}

// Of Fabric's peers.
inline SnapshotContent RecordedSnapshot(const std::string& chain) {
  SnapshotContent content;
  const auto folder = grapevine::testing::TestData() / "validation" / chain / "snapshot";
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    std::ifstream file(entry.path(), std::ios::binary);
    content[entry.path().filename()] = std::string(std::istreambuf_iterator<char>(file), {});
  }
  return content;
}

}  // namespace grapevine::committer::testing
