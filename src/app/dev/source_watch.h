// Notices that the source of a chaincode has changed.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "base/executor.h"
#include "base/workers.h"

namespace grapevine::app {

// Returns a number that changes when a source file below `path`, or the file `path`, is written, added or removed.
// Libraries, tests and what builds and editors write do not count. Blocks on the disk.
std::size_t SourceFingerprint(const std::string& path);

// Looks at the files instead of being told of changes, which works in mounts of containers and virtual machines, too.
// One executor.
class SourceWatch {
 public:
  static constexpr base::Duration kInterval = std::chrono::milliseconds(200);

  // Both are borrowed and must outlive it.
  SourceWatch(base::Executor& executor, base::Workers& workers, std::string path);
  SourceWatch(const SourceWatch&) = delete;
  SourceWatch& operator=(const SourceWatch&) = delete;

  bool has_changed() const { return seen_ != taken_; }
  // The caller builds the source now: only later changes count.
  void Take() { taken_ = seen_; }

 private:
  void LookLater();

  base::Executor& executor_;
  base::Workers& workers_;
  const std::string path_;
  std::size_t seen_;
  std::size_t taken_;
  base::Handle pending_;
};

}  // namespace grapevine::app
