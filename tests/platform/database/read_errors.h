// Makes reads of real files fail as on a disk with a passing fault. The program defines pread, so the reads of LevelDB
// and RocksDB fail too.
#pragma once

#include <cstddef>
#include <string>

namespace grapevine::test {

// While this lives, pread fails with EIO for every path that contains `part`, after `spared` such reads. Only one may
// exist at a time.
class ReadErrors {
 public:
  explicit ReadErrors(std::string part, std::size_t spared = 0);
  ~ReadErrors();
  ReadErrors(const ReadErrors&) = delete;
  ReadErrors& operator=(const ReadErrors&) = delete;

  bool has_failed() const;
};

}  // namespace grapevine::test
