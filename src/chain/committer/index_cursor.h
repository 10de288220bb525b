// Reads the keys in a range of a stored index, in the order of the index.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "query/find.h"

namespace grapevine::committer {

// One thread at a time; calls block on the disk. The state must outlive the cursor.
class IndexCursor {
 public:
  struct Entry {
    std::string key;
    // True if the sort key is cut. The documents with that sort key then come by their keys, not by their values.
    bool is_cut = false;
  };

  // Returns nothing if the state is not frozen, or has no complete and current index on the columns of the range.
  static base::Result<std::optional<IndexCursor>> Open(const StateView& state, const std::string& chaincode,
                                                       const query::IndexRange& range);
  // Returns the columns of the indexes that Open finds.
  static base::Result<std::vector<std::vector<std::string>>> ListIndexes(const StateView& state,
                                                                         const std::string& chaincode);

  // Returns nothing after the last entry.
  base::Result<std::optional<Entry>> Next();
  // Passes up to `max` entries, and returns their number.
  base::Result<std::size_t> Skip(std::size_t max);

 private:
  static constexpr std::size_t kEntriesAtOnce = 128;

  IndexCursor(const base::KeyValueIndex& store, const std::string& prefix, const query::IndexRange& range)
      : store_(&store),
        prefix_(prefix),
        first_(prefix + range.first),
        end_(prefix + range.end),
        is_descending_(range.is_descending) {}

  base::Result<void> ReadEntries();

  const base::KeyValueIndex* store_;
  std::string prefix_;
  std::string first_;  // The entries from here up to end_ are not read yet.
  std::string end_;
  bool is_descending_;
  std::deque<Entry> entries_;
};

}  // namespace grapevine::committer
