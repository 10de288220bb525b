// Reads and checks the members of requests to CouchDB, with its names for the errors. Internal to the library.
//
// Pure functions, any thread.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "query/value.h"

namespace grapevine::query {

inline constexpr base::ByteView kDesignPrefix = "_design/";
// The most names in "fields" and in "sort".
inline constexpr std::size_t kMaxFieldNames = 10'000;

struct Sort {
  std::vector<std::string> fields;
  bool is_descending = false;
};
base::Result<Sort> ReadSort(const Value& sort);
// Returns the design document and the index that "use_index" names, as far as it does.
base::Result<std::vector<std::string>> ReadIndexName(const Value& use);
// `option` is the name of the member that has `count` names.
base::Result<void> CheckFieldCount(base::ByteView option, std::size_t count);

// `request` is an object, in which these members may be missing.
base::Result<void> CheckKeys(const Value& request, std::initializer_list<base::ByteView> known);
base::Result<void> CheckPositive(const Value& request, base::ByteView key);
// Checks the members of a query that change how CouchDB works but not what it finds, and that there are no unknown
// ones.
base::Result<void> CheckOtherOptions(const Value& query);

}  // namespace grapevine::query
