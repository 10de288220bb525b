// Lets root work in a node's data folder as the folder's owner, so that it leaves no files that the node cannot use.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::runtime {

// Returns the user's name, or the number if the system knows none.
std::string NameOfUser(uid_t user);

struct FolderOwner {
  uid_t user = 0;
  gid_t group = 0;
  std::string name;
  bool has_run = false;  // a node has used the folder as this user
};

// Finds the user as which root should work in `data_folder`: the one that a node has run as, else the folder's owner.
// Returns nothing if that is root, if there is no such folder, or if this process is not root's.
std::optional<FolderOwner> FindOtherOwner(const std::string& data_folder);

// Changes the user and the groups of the whole process, and changes them back when it is destroyed.
class ActingUser {
 public:
  ActingUser() = default;
  ~ActingUser() { Return(); }
  ActingUser(const ActingUser&) = delete;
  ActingUser& operator=(const ActingUser&) = delete;

  // The process must be root's. After an error (kDenied) it still is.
  base::Result<void> Become(const FolderOwner& owner);
  // The calling thread goes on reading every file, if root could.
  static void KeepReading();
  // The process gives up root for good.
  base::Result<void> Stay();
  void Return();

 private:
  bool is_acting_ = false;
  uid_t user_ = 0;  // the real one from before, as are the groups
  gid_t group_ = 0;
  std::vector<gid_t> groups_;
};

}  // namespace grapevine::runtime
