// Makes deleted records leave the files of a Fabric peer's database, in slices. Internal to the library.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/result.h"
#include "database/leveldb_index.h"

namespace grapevine::datafolder {

// It has the ranges of keys of one database whose files must be rewritten. One thread at a time.
class FabricGarbage {
 public:
  // `end` is the first key behind the range.
  void Add(const std::string& first, const std::string& end);
  std::size_t size() const { return ranges_.size(); }
  bool empty() const { return ranges_.empty(); }

  // Rewrites the first range, together with those that lie near it. It changes no record, and blocks on the disk.
  // Precondition: there is a range, and nothing else writes to the database.
  base::Result<void> EraseSlice(runtime::LevelDbIndex& database);

 private:
  std::map<std::string, std::string> ranges_;
};

}  // namespace grapevine::datafolder
