// Selects the documents that a query wants: CouchDB's selectors (Mango), with all their operators and with what is
// peculiar about them. Its errors have CouchDB's names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "query/collator.h"
#include "query/effort.h"
#include "query/field.h"
#include "query/pattern.h"
#include "query/value.h"

namespace grapevine::query {

enum class Operator : std::uint8_t {
  // These combine other conditions.
  kAnd,
  kOr,
  kNot,
  // These test the field.
  kLess,
  kAtMost,
  kEqual,
  kUnequal,
  kAtLeast,
  kGreater,
  kIn,
  kNotIn,
  kAll,
  kExists,
  kType,
  kModulo,
  kPattern,
  kPrefix,
  kSize,
  kAnyElement,
  kAllElements,
  kAnyName,
};

struct Condition {
  Operator op = Operator::kAnd;
  FieldPath field = {};
  Value argument = {};  // null if the operator has children
  std::optional<Pattern> pattern = {};
  bool is_inverted = false;              // inverts the test of a field that exists
  std::vector<Condition> children = {};  // the combined conditions, or the one for elements
};

// One thread at a time.
class Selector {
 public:
  // The memory of a selector. Each condition has a copy of its field's path, so this does not follow from the text's
  // size.
  static constexpr std::size_t kMaxBytes = std::size_t{16} << 20;

  // `text` is the value of "selector". kExhausted if the selector would take more than kMaxBytes.
  static base::Result<Selector> Parse(const Value& text);

  // kInvalid if CouchDB fails with this document: it divides by 0. The work is counted in `effort`, unless that is
  // null. Once it is exhausted, the call ends soon and its result means nothing.
  base::Result<bool> Matches(const Value& document, const Collator& collator, Effort* effort = nullptr) const;

  // Whether no document can match, because the only condition is an empty list of them.
  bool is_void() const { return is_void_; }
  const Condition& root() const { return root_; }

 private:
  Condition root_;
  bool is_void_ = false;
};

}  // namespace grapevine::query
