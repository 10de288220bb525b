#include "query/collator.h"

#include <fmt/ranges.h>
#include <unicode/ucol.h>
#include <unicode/uiter.h>
#include <unicode/uversion.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "state/state_keys.h"

namespace grapevine::query {

using base::ByteView;

namespace {

constexpr int kIdRanks[] = {2, 1, 0, 6, 5, 4};  // in the order of Value; `true` is 3

// Comparing so many bytes of text counts as one step.
constexpr std::size_t kComparedInStep = 16;

int SignOf(std::partial_ordering order) { return order < 0 ? -1 : order > 0 ? 1 : 0; }

void AppendSortKeyOfDouble(double value, std::string& key) {
  constexpr std::uint64_t kSign = std::uint64_t{1} << 63;
  const auto bits = std::bit_cast<std::uint64_t>(value == 0 ? 0.0 : value);  // -0 equals 0
  state::AppendNumber(key, (bits & kSign) != 0 ? ~bits : bits | kSign);
}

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

// A value begins with a byte above 0 for its type, so the 0 that ends a list sorts before any further element.
void Collator::AppendSortKey(const Value& value, std::size_t max_bytes, std::string& key) const {
  if (key.size() >= max_bytes) return;
  key += static_cast<char>(1 + RankOf(value));
  if (const auto* number = value.As<Number>()) {
    AppendSortKeyOfDouble(number->value, key);
    key += static_cast<char>(1 + SignOf(number->excess <=> 0.0));
    if (number->excess != 0) AppendSortKeyOfDouble(number->excess, key);
  } else if (const auto* text = value.As<std::string>()) {
    AppendSortKeyOfText(*text, max_bytes, key);
  } else if (const auto* elements = value.As<Value::Array>()) {
    for (const Value& element : *elements) AppendSortKey(element, max_bytes, key);
    key += '\0';
  } else if (const auto* members = value.As<Value::Object>()) {
    for (const Member& member : *members) {
      if (key.size() >= max_bytes) return;
      key += '\1';
      AppendSortKeyOfText(member.name, max_bytes, key);
      AppendSortKey(member.value, max_bytes, key);
    }
    key += '\0';
  }
}

// ICU's sort keys have no byte 0. Without ICU's data all texts get the same key, which is as long as it may be.
void Collator::AppendSortKeyOfText(ByteView text, std::size_t max_bytes, std::string& key) const {
  const std::size_t begin = key.size();
  if (begin >= max_bytes) return;
  key.resize(max_bytes);
  if (texts_ == nullptr) return;
  UCharIterator characters;
  uiter_setUTF8(&characters, text.data(), static_cast<std::int32_t>(text.size()));
  std::array<std::uint32_t, 2> position{};
  UErrorCode status = U_ZERO_ERROR;
  const std::int32_t size =
      ucol_nextSortKeyPart(texts_.get(), &characters, position.data(), reinterpret_cast<std::uint8_t*>(&key[begin]),
                           static_cast<std::int32_t>(max_bytes - begin), &status);
  key.resize(begin + static_cast<std::size_t>(size));
  key += '\0';
}

std::string Collator::Version() const {
  std::array<std::uint8_t, U_MAX_VERSION_LENGTH> library{};
  std::array<std::uint8_t, U_MAX_VERSION_LENGTH> data{};
  u_getVersion(library.data());
  if (texts_ != nullptr) ucol_getVersion(texts_.get(), data.data());
  return fmt::format("ICU {} {}", fmt::join(library, "."), fmt::join(data, "."));
}

}  // namespace grapevine::query
