// The files of a chaincode's folder that go into code.tar.gz, under the names that Fabric's builders expect.
// All calls block on the disk.
#pragma once

#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "client/package_archive.h"

namespace grapevine::tools {

inline constexpr int kCodeOwner = 500;  // the user that builds in Fabric's images

struct ChaincodeSource {
  std::string path;  // what metadata.json says
  PackedFiles files;
};

struct SourceLayout {
  std::filesystem::path folder;
  std::filesystem::path metadata;  // this folder becomes META-INF; its files must be definitions of indexes
  std::string prefix;              // the names of all other files begin with it
  std::function<bool(const std::string& name, bool is_folder)> is_left_out;  // it is not asked about metadata
  // If this is set, it is asked about the rest, and about a folder before its content.
  std::function<bool(const std::filesystem::path& path, bool is_folder)> is_ignored{};
};

SourceLayout NodeLayout(const std::filesystem::path& folder);
SourceLayout JavaLayout(const std::filesystem::path& folder);
// `program` is the folder of the package main.
SourceLayout GoModuleLayout(const std::filesystem::path& module, const std::filesystem::path& program);

// Checks a file below META-INF as Fabric's `peer` does. `name` is its path in the archive.
base::Result<void> CheckIndexFile(const std::string& name, const std::string& content);

inline constexpr std::size_t kMaxSurveyedFiles = 100'000;

struct SourceSurvey {
  std::set<std::string> files;  // their paths on the disk; for a link that of its target
  PackedFiles metadata;         // It has not been checked.
  std::vector<std::string> errors;
  bool is_complete = true;
};

// Lists what AddSourceFiles would add, without the folder `skipped`. It reads only the metadata, and goes on after
// errors.
SourceSurvey SurveySourceFiles(const SourceLayout& layout, const std::filesystem::path& skipped);

// Adds what is below the folder to `files`, except the folders of a development network. A link to a file counts as
// that file; other links are errors.
base::Result<void> AddSourceFiles(const SourceLayout& layout, PackedFiles& files);

// Gives each folder an entry of its own, so that it belongs to the user that builds a chaincode in Go.
void AddFolderEntries(PackedFiles& files);

base::Result<ChaincodeSource> CollectNodeSource(const std::string& folder);
base::Result<ChaincodeSource> CollectJavaSource(const std::string& folder);

}  // namespace grapevine::tools
