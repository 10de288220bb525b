// Reads the values of a collection that StateView::ScanPrivate gives, in the order of an index.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "query/effort.h"

namespace grapevine::committer {

// One thread at a time; calls block on the disk.
class PrivateCursor {
 public:
  struct Row {
    std::string key;
    std::string value;
    // True if the sort key is cut. The documents with that sort key then come by their keys, not by their values.
    bool is_cut = false;
  };

  virtual ~PrivateCursor() = default;

  // Returns the next row, and adds its work to `part`. Returns nothing after the last row, and if `part` is used up
  // first. An error has the cause kRemovedIndex if the index was removed meanwhile.
  virtual base::Result<std::optional<Row>> Next(query::Effort& part) = 0;
  // Returns whether Next has reached the end of the range.
  virtual bool is_over() const = 0;
  // Passes up to `max` entries without reading their values, and returns their number. Outdated entries count too.
  // Returns `max` if the index was removed meanwhile.
  virtual base::Result<std::size_t> Skip(std::size_t max) = 0;
  // Returns the columns of the collection's complete indexes of fields.
  virtual base::Result<std::vector<std::vector<std::string>>> ListIndexes() const = 0;
};

}  // namespace grapevine::committer
