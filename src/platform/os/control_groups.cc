#include "os/control_groups.h"

#include <charconv>
#include <fstream>
#include <optional>
#include <sstream>

namespace grapevine::runtime {
namespace {

bool ListsController(const std::string& list, const std::string& controller) {
  return ("," + list + ",").contains("," + controller + ",");
}

// The kernel writes a blank or a backslash in the path of a mount as a backslash and three octal digits.
std::string DecodeMountPath(std::string path) {
  constexpr std::size_t kDigits = 3;
  for (std::size_t at = path.find('\\'); at != std::string::npos && at + kDigits < path.size();
       at = path.find('\\', at + 1)) {
    int letter = 0;
    std::from_chars(&path[at + 1], &path[at + 1 + kDigits], letter, 8);
    path.replace(at, 1 + kDigits, 1, static_cast<char>(letter));
  }
  return path;
}

// An empty `controller` stands for version 2.
std::optional<std::string> ReadOwnControlGroup(const std::string& memberships, const std::string& controller) {
  std::ifstream file(memberships);
  for (std::string id, controllers, group;
       std::getline(file, id, ':') && std::getline(file, controllers, ':') && std::getline(file, group);) {
    if (ListsController(controllers, controller)) return group;
  }
  return std::nullopt;
}

}  // namespace

std::vector<std::string> FindControlGroups(const std::string& controller, const ControlGroupFiles& files) {
  std::vector<std::string> folders;
  std::ifstream mounts(files.mounts);
  for (std::string line; std::getline(mounts, line);) {
    const std::size_t separator = line.find(" - ");
    if (separator == std::string::npos) continue;
    std::string skipped;
    std::string root;
    std::string top;
    std::string type;
    std::string options;
    std::istringstream(line) >> skipped >> skipped >> skipped >> root >> top;
    std::istringstream(line.substr(separator)) >> skipped >> type >> skipped >> options;
    if (type != "cgroup2" && (type != "cgroup" || !ListsController(options, controller))) continue;
    auto group = ReadOwnControlGroup(files.memberships, type == "cgroup" ? controller : "");
    // A container may have a part of the hierarchy mounted, and sees the groups outside its namespace as "/..".
    root = root == "/" ? "" : DecodeMountPath(root);
    if (!group || !(*group + "/").starts_with(root + "/")) continue;
    group->erase(0, root.size());
    if ((*group + "/").starts_with("/../")) continue;
    top = DecodeMountPath(top);
    for (; group->size() > 1; group->resize(group->rfind('/'))) folders.push_back(top + *group);
    folders.push_back(top);
  }
  return folders;
}

}  // namespace grapevine::runtime
