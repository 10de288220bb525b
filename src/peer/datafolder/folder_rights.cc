#include "datafolder/folder_rights.h"

#include <filesystem>
#include <system_error>

#include "datafolder/takeover/shared_folder.h"

namespace grapevine::datafolder {

void CloseStoresToOthers(const std::string& folder, const base::Logger& log) {
  namespace fs = std::filesystem;
  for (const std::string& path : {folder + "/ledgersData", folder + "/transientstore", OwnPartOf(folder)}) {
    std::error_code error;
    const fs::perms rights = fs::status(path, error).permissions();
    if (error || (rights & fs::perms::others_all) == fs::perms::none) continue;
    fs::permissions(path, fs::perms::others_all, fs::perm_options::remove, error);
    if (error) {
      log.Warn("other users can read the data in '{0}' ({1}): run `chmod o-rwx {0}` as its owner", path,
               error.message());
    } else {
      log.Info("other users can no longer read '{}'; its owner and its group keep their rights", path);
    }
  }
}

}  // namespace grapevine::datafolder
