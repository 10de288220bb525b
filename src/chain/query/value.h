// JSON values as they are in CouchDB after a Fabric peer has written them there: numbers have passed through a
// double, and members are in the order of their names.
//
// Pure functions, any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"

namespace grapevine::query {

// What is nested deeper is not looked into: it counts as no JSON.
inline constexpr std::size_t kMaxDepth = 500;

struct Number {
  double value = 0;
  bool is_integer = false;  // some operators tell 1 from 1.0
  double excess = 0;        // by how much a whole number beyond 2^53 is greater than `value`, the nearest double

  friend bool operator==(const Number&, const Number&) = default;
};

struct Member;

// A value has no operator== that a default one could use; IsSame is for it.
struct Value {
  using Array = std::vector<Value>;
  using Object = std::vector<Member>;  // ascending by name, bytewise

  std::variant<std::nullptr_t, bool, Number, std::string, Array, Object> content;

  template <typename T>
  const T* As() const {
    return std::get_if<T>(&content);
  }
  // The member of an object; null if there is none, and if this is none.
  const Value* Find(base::ByteView name) const;
};

struct Member {
  std::string name;
  Value value;
};

// Equal in everything: texts byte by byte, 1 and 1.0 not at all.
bool IsSame(const Value& a, const Value& b);

// Returns about how many bytes of memory a value takes.
std::size_t MemoryOf(const Value& value);

// Returns nothing unless `text` is a strict object, as state::IsStrictJsonObject defines it.
std::optional<Value> ParseStored(base::ByteView text);
// Parses the text of a query, which does not pass through storage: there, 1.0 is not an integer. What is no
// character becomes U+FFFD, and of several members with one name the last one counts.
std::optional<Value> ParseAsked(base::ByteView text);

// The bytes that a Fabric peer reads from CouchDB: sorted, without spaces, and with Go's escapes and numbers.
std::string Write(const Value& value);
// Returns the bytes that a Fabric peer reads back for a value that a chaincode wrote. Anything but a JSON object stays
// as it is.
std::string Rewrite(base::ByteView value);

}  // namespace grapevine::query
