// The bytes by which a stored index orders its documents.
//
// Pure functions; a collator serves one thread at a time.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "query/collator.h"
#include "query/document.h"
#include "query/field.h"

namespace grapevine::query {

// A longer sort key is cut. Documents whose values differ only beyond that have the same sort key.
inline constexpr std::size_t kMaxSortKeyBytes = 512;

inline bool IsCut(base::ByteView sort_key) { return sort_key.size() == kMaxSortKeyBytes; }

// Returns a text that changes whenever a document may get another sort key: with this code, and with ICU's release.
std::string SortKeyVersion(const Collator& collator);

// Returns bytes that compare as the values do, unless both are cut. The sort key of some values is the beginning of the
// sort key of these and further values. Of two sort keys of as many values, neither is the beginning of the other.
std::string SortKeyOf(std::span<const Value> values, const Collator& collator);
// Returns the sort key of a document's fields; nothing if it lacks one of them.
std::optional<std::string> SortKeyOf(const Document& document, std::span<const FieldPath> fields,
                                     const Collator& collator);
// Returns the least bytes that come after all that begin with `sort_key`.
std::string AfterSortKey(std::string sort_key);

// Returns the fields that the columns of an index name. Returns nothing if such an index is not stored: it has no
// column, or one that is invalid or depends on more than a document's key and value.
std::optional<std::vector<FieldPath>> FieldsOfStoredIndex(std::span<const std::string> columns);

}  // namespace grapevine::query
