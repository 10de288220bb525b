// The files of a chaincode's folder that go into code.tar.gz, under the names that Fabric's builders expect.
// All calls block on the disk.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "client/package_archive.h"

namespace grapevine::app {

struct ChaincodeSource {
  std::string path;  // what metadata.json says
  PackedFiles files;
};

struct SourceLayout {
  std::filesystem::path folder;
  std::filesystem::path metadata;  // this folder becomes META-INF; its files must be definitions of indexes
  std::string prefix;              // the names of all other files begin with it
  std::function<bool(const std::string& name, bool is_folder)> is_left_out;  // it is not asked about metadata
};

// Adds what is below the folder to `files`. A link to a file counts as that file; other links are errors.
base::Result<void> AddSourceFiles(const SourceLayout& layout, PackedFiles& files);

base::Result<ChaincodeSource> CollectNodeSource(const std::string& folder);
base::Result<ChaincodeSource> CollectJavaSource(const std::string& folder);

}  // namespace grapevine::app
