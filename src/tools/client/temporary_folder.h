// A folder of its own for what is not needed after the command.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "base/result.h"

namespace grapevine::tools {

// Removed with everything in it.
class TemporaryFolder {
 public:
  // `purpose` is part of its name.
  static base::Result<std::unique_ptr<TemporaryFolder>> Make(const std::string& purpose) {
    std::error_code error;
    const std::filesystem::path parent = std::filesystem::temp_directory_path(error);
    if (error) return base::Fail(base::ErrorCode::kIo, "there is no folder for temporary files: {}", error.message());
    std::string path = (parent / ("grapevine-" + purpose + "-XXXXXX")).string();
    if (mkdtemp(path.data()) == nullptr) {
      return base::Fail(base::ErrorCode::kIo, "cannot make a temporary folder '{}'", path);
    }
    return std::unique_ptr<TemporaryFolder>(new TemporaryFolder(path));
  }
  ~TemporaryFolder() {
    std::error_code ignored;  // nobody can do anything about it now
    std::filesystem::remove_all(path_, ignored);
  }
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;
  const std::string& path() const { return path_; }

 private:
  explicit TemporaryFolder(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

}  // namespace grapevine::tools
