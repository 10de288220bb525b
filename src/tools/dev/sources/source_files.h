// The files that a chaincode is made of, and which of them have changed.
#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "dev/sources/ignore_rules.h"

namespace grapevine::tools {

inline constexpr std::size_t kMaxSourceFiles = 1'000'000;  // folders count, too; further ones are not watched
// A larger file counts as changed whenever it is written.
inline constexpr std::size_t kMaxComparedBytes = std::size_t{8} << 20;

// Returns the text of an ignore file, which is empty if there is none, and fails if it cannot be read or its lines
// end with CR alone. Blocks on the disk.
base::Result<std::string> ReadIgnoreFile(const std::string& path);
// Returns the texts of a folder's .gitignore and .grapevineignore, with a line feed between them. Blocks on the disk.
std::string ReadIgnoreFiles(const std::string& folder);
// Returns the repository's folders above `root`, the outermost first; none if their ignore files exclude the root
// itself. Blocks on the disk.
std::vector<std::string> ListIgnoringFoldersAbove(const std::string& root);
// Tells whether this process's output is redirected to the file.
bool IsOwnOutput(const struct stat& file);

// What the builder, and a chaincode in Node.js, tell about a chaincode's files. Paths are absolute.
struct SourceList {
  // The files below a folder whose names match the pattern count, unless an ignore file excludes them.
  std::map<std::string, std::string> below{};  // "below PATTERN PATH"
  std::set<std::string> skipped{};             // "skip PATH": it is left out of what `below` finds
  std::set<std::string> files{};               // "file PATH": it counts in any case, and may appear later
  std::set<std::string> used{};                // "used PATH": likewise, and the running processes depend on it
  std::set<std::string> written{};             // "written PATH": the processes write it, so it does not count
  // The builder has named the folders at this time of the file system's clock, if it has named any.
  std::optional<timespec> listed_at{};

  // Adds lines of the forms above, and passes over others.
  void Add(std::string_view lines);
};

// The two contents are equal if the file was written without a change.
struct SourceWrite {
  using Content = std::optional<std::size_t>;  // a hash; nothing: there is no such file

  std::string path{};
  Content before{};
  Content after{};
  bool is_input = true;  // whether a build may read it; if not, it counts only because it is used
};

// All calls block on the disk.
class SourceFiles {
 public:
  struct Listener {
    // Is called before a folder is read.
    std::function<void(const std::string& folder)> reads;
    std::function<void(const SourceWrite&)> written;
  };

  explicit SourceFiles(Listener listener) : listener_(std::move(listener)) {}

  const SourceList& list() const { return list_; }
  bool is_over_limit() const { return count_ + folders_.size() >= kMaxSourceFiles; }
  // Reads all folders that the list leads to. A file that begins or ceases to count is no change, unless it is in a
  // listed folder and was written after `listed_at`. It is then reported as a new file.
  void Follow(SourceList list);
  // Reads one folder again, and those that have appeared in it.
  void Read(const std::string& folder);
  // Reads the next folders in turn, each at most once. On average a call looks at no more than `files` files.
  void ReadNext(std::size_t files);

 private:
  struct File {
    std::size_t stamp = 0;  // changes with each write, unless two fall into one tick of the file system's clock
    bool is_recent = false;
    bool is_input = false;
    std::size_t content = 0;
  };
  struct Folder {
    std::string pattern{};                           // empty: only `named` counts
    std::shared_ptr<const IgnoreRules> inherited{};  // from the folders above
    std::string ignore_text{};
    std::set<std::string> named{};
    std::map<std::string, File> files{};  // by name
    std::set<std::string> subfolders{};   // paths without links
  };

  void ReadFolder(const std::string& path, bool is_following);
  std::set<std::string> ListFolder(const std::string& path, Folder& folder, bool is_following);
  void Compare(const std::string& path, Folder& folder, const std::set<std::string>& found, bool is_following);
  void Leave(const std::string& path);

  const Listener listener_;
  SourceList list_;
  std::map<std::string, Folder> folders_;  // by path
  std::size_t count_ = 0;                  // of their files
  std::string last_read_;                  // by ReadNext
  std::size_t read_ahead_ = 0;             // how many files it has looked at above its allowance
};

}  // namespace grapevine::tools
