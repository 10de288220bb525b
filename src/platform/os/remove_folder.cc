#include "os/remove_folder.h"

#include <cctype>
#include <filesystem>
#include <system_error>

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::Result;

namespace {

// Words the error as Fabric and Go do.
std::unexpected<base::Error> CannotRemove(const fs::path& path, const std::error_code& error) {
  std::string text = error.message();
  if (!text.empty()) text[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(text[0])));
  return base::Fail(base::ErrorCode::kIo, "cannot remove {}: {}", path.string(), text);
}

}  // namespace

Result<void> RemoveFolder(const std::string& folder) {
  std::error_code error;
  for (fs::recursive_directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    std::error_code refused;
    if (entry->is_directory(refused) && !entry->is_symlink(refused)) {
      // Go's module caches have folders that nobody may write to.
      fs::permissions(entry->path(), fs::perms::owner_all, fs::perm_options::add, refused);
    } else if (fs::remove(entry->path(), refused); refused) {
      return CannotRemove(entry->path(), refused);
    }
  }
  if (!error) fs::remove_all(folder, error);
  if (!error || error == std::errc::no_such_file_or_directory) return {};
  return CannotRemove(folder, error);
}

}  // namespace grapevine::runtime
