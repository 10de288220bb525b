// CouchDB's orders of JSON values. Its usual one: null, false, true, numbers, texts, arrays, objects; texts as people
// sort them (the root collation of Unicode, by ICU), so that "a" is before "B", and what only differs invisibly is
// equal.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "base/bytes.h"
#include "query/effort.h"
#include "query/value.h"

struct UCollator;

namespace grapevine::query {

// One thread at a time.
class Collator {
 public:
  Collator();
  // Returns the order that selectors use for the field `_id`: numbers, false, null, true, objects, arrays, texts; texts
  // by bytes.
  static Collator ForIds() { return Collator(nullptr); }

  // Below 0: `a` is first. The work is counted in `effort`, unless that is null.
  int Compare(const Value& a, const Value& b, Effort* effort = nullptr) const;
  int CompareArrays(std::span<const Value> a, std::span<const Value> b, Effort* effort = nullptr) const;
  int CompareTexts(base::ByteView a, base::ByteView b, Effort* effort = nullptr) const;

  // Appends bytes that compare as the values do. Only the first `max_bytes` of `key` mean anything afterwards.
  void AppendSortKey(const Value& value, std::size_t max_bytes, std::string& key) const;
  // Names the release of ICU and of its data, on which the sort keys of texts depend.
  std::string Version() const;

 private:
  struct Close {
    void operator()(UCollator* collator) const;
  };

  explicit Collator(UCollator* texts) : texts_(texts) {}

  int RankOf(const Value& value) const;
  void AppendSortKeyOfText(base::ByteView text, std::size_t max_bytes, std::string& key) const;
  int CompareObjects(const Value::Object& a, const Value::Object& b, Effort* effort) const;

  std::unique_ptr<UCollator, Close> texts_;  // null: by bytes
};

}  // namespace grapevine::query
