#include "query/collator.h"

#include <unicode/ucol.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

namespace grapevine::query {

using base::ByteView;

namespace {

constexpr int kIdRanks[] = {2, 1, 0, 6, 5, 4};  // in the order of Value; `true` is 3

int SignOf(std::partial_ordering order) { return order < 0 ? -1 : order > 0 ? 1 : 0; }

}  // namespace

void Collator::Close::operator()(UCollator* collator) const { ucol_close(collator); }

Collator::Collator() {
  UErrorCode status = U_ZERO_ERROR;
  texts_.reset(ucol_open("", &status));
}

// Returns the rank of a value's type in the order of types.
int Collator::RankOf(const Value& value) const {
  const bool* boolean = value.As<bool>();
  const bool is_true = boolean != nullptr && *boolean;
  if (texts_ == nullptr) return is_true ? 3 : kIdRanks[value.content.index()];
  return static_cast<int>(value.content.index()) * 2 + (is_true ? 1 : 0);
}

int Collator::CompareTexts(ByteView a, ByteView b) const {
  if (a == b) return 0;
  if (texts_ == nullptr) return a.compare(b);
  UErrorCode status = U_ZERO_ERROR;
  return ucol_strcollUTF8(texts_.get(), a.data(), static_cast<std::int32_t>(a.size()), b.data(),
                          static_cast<std::int32_t>(b.size()), &status);
}

int Collator::Compare(const Value& a, const Value& b) const {
  if (const int difference = RankOf(a) - RankOf(b); difference != 0) return difference;
  if (const auto* number = a.As<Number>()) return SignOf(number->value <=> b.As<Number>()->value);
  if (const auto* text = a.As<std::string>()) return CompareTexts(*text, *b.As<std::string>());
  if (const auto* members = a.As<Value::Object>()) return CompareObjects(*members, *b.As<Value::Object>());
  if (const auto* elements = a.As<Value::Array>()) {
    const auto& others = *b.As<Value::Array>();
    for (std::size_t i = 0; i < std::min(elements->size(), others.size()); ++i) {
      if (const int order = Compare((*elements)[i], others[i]); order != 0) return order;
    }
    return SignOf(elements->size() <=> others.size());
  }
  return 0;
}

int Collator::CompareObjects(const Value::Object& a, const Value::Object& b) const {
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    if (const int order = CompareTexts(a[i].name, b[i].name); order != 0) return order;
    if (const int order = Compare(a[i].value, b[i].value); order != 0) return order;
  }
  return SignOf(a.size() <=> b.size());
}

}  // namespace grapevine::query
