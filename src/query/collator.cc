#include "query/collator.h"

#include <unicode/ucol.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace grapevine::query {

using base::ByteView;

namespace {

constexpr int kIdRanks[] = {2, 1, 0, 6, 5, 4};  // in the order of Value; `true` is 3

// Comparing so many bytes of text counts as one step.
constexpr std::size_t kComparedInStep = 16;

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

int Collator::CompareTexts(ByteView a, ByteView b, Effort* effort) const {
  if (effort != nullptr) effort->Spend((a.size() + b.size()) / kComparedInStep);
  if (a == b) return 0;
  if (texts_ == nullptr) return a.compare(b);
  UErrorCode status = U_ZERO_ERROR;
  return ucol_strcollUTF8(texts_.get(), a.data(), static_cast<std::int32_t>(a.size()), b.data(),
                          static_cast<std::int32_t>(b.size()), &status);
}

int Collator::Compare(const Value& a, const Value& b, Effort* effort) const {
  if (effort != nullptr) effort->Spend(1);
  if (const int difference = RankOf(a) - RankOf(b); difference != 0) return difference;
  if (const auto* number = a.As<Number>()) {
    const Number& other = *b.As<Number>();
    return SignOf(std::pair(number->value, number->excess) <=> std::pair(other.value, other.excess));
  }
  if (const auto* text = a.As<std::string>()) return CompareTexts(*text, *b.As<std::string>(), effort);
  if (const auto* members = a.As<Value::Object>()) return CompareObjects(*members, *b.As<Value::Object>(), effort);
  if (const auto* elements = a.As<Value::Array>()) return CompareArrays(*elements, *b.As<Value::Array>(), effort);
  return 0;
}

int Collator::CompareArrays(std::span<const Value> a, std::span<const Value> b, Effort* effort) const {
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    if (const int order = Compare(a[i], b[i], effort); order != 0) return order;
  }
  return SignOf(a.size() <=> b.size());
}

int Collator::CompareObjects(const Value::Object& a, const Value::Object& b, Effort* effort) const {
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    if (const int order = CompareTexts(a[i].name, b[i].name, effort); order != 0) return order;
    if (const int order = Compare(a[i].value, b[i].value, effort); order != 0) return order;
  }
  return SignOf(a.size() <=> b.size());
}

}  // namespace grapevine::query
