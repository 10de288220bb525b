// Tells the edits of a chaincode's files from what its builds write. No system tells which process has written a file,
// so it learns that from what happens during builds. Pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "dev/sources/source_files.h"

namespace grapevine::tools {

// A file that has changed during so many builds in a row, and not between them, is taken for their output.
inline constexpr int kBuildsUntilOutput = 3;
// An editor may save during many builds in a row. So this bound applies to a file that has ever changed between builds,
// and to Go's sources, which no build generates.
inline constexpr int kBuildsUntilEditedIsOutput = 20;

class SourceChanges {
 public:
  void Written(const SourceWrite& write);
  // Forgets the changes in the folders that the list skips. A first build may write there before its list is read.
  void ForgetSkipped(const SourceList& list);

  // Says whether a file differs from what the last build has begun with.
  bool needs_build() const { return !edited_.empty(); }
  // Returns the files that were edited since the last build began.
  std::set<std::string> BeginBuild();
  // Returns the files that are taken for output from now on, although each build has changed them.
  std::vector<std::string> EndBuild();
  // Returns all that has changed since the last call, also by builds.
  std::set<std::string> TakeChanged();

 private:
  using Originals = std::map<std::string, SourceWrite::Content>;  // by path: the content before the first change

  bool MayBeOutput(const std::string& path) const;

  bool is_building_ = false;
  int builds_since_edit_ = kBuildsUntilOutput;
  Originals edited_;
  Originals changed_;
  std::set<std::string> ever_edited_;  // between builds
  std::set<std::string> outputs_;
  std::set<std::string> new_outputs_;    // of the build that runs
  std::map<std::string, int> suspects_;  // by path: during how many builds in a row it has changed
};

}  // namespace grapevine::tools
