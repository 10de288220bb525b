#include "wire/field_reader.h"

#include <vector>

#include "base/characters.h"

namespace grapevine::wire {

namespace {
// The limits of Go's library, which allows larger field numbers within an unknown group.
constexpr std::uint64_t kMaxFieldNumber = (1U << 29) - 1;
constexpr std::uint64_t kMaxNumberInGroup = (1U << 31) - 1;
constexpr std::size_t kMaxGroupDepth = 10'001;
}  // namespace

FieldReader::Varint FieldReader::ReadLongVarint(const char* begin, const char* end) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; begin != end && shift < 64; shift += 7) {
    const auto byte = static_cast<unsigned char>(*begin++);
    if (shift == 63 && byte > 1) break;  // more than 64 bits
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return {begin, value};
  }
  return {nullptr, 0};
}

bool FieldReader::TakeVarint(std::uint64_t& value) {
  const Varint varint = ReadVarint(next_, end_);
  if (varint.end == nullptr) return false;
  next_ = varint.end;
  value = varint.value;
  return true;
}

bool FieldReader::ReadTag(std::uint64_t max_number, std::uint32_t& number, WireType& type) {
  std::uint64_t tag = 0;
  if (!TakeVarint(tag)) return false;
  const std::uint64_t field_number = tag >> 3;
  if (field_number == 0 || field_number > max_number || (tag & 7) > 5) return false;
  number = static_cast<std::uint32_t>(field_number);
  type = static_cast<WireType>(tag & 7);
  return true;
}

bool FieldReader::SkipContent(WireType type, base::ByteView& content, std::uint64_t& integer) {
  std::uint64_t size = 0;
  switch (type) {
    case WireType::kVarint:
      return TakeVarint(integer);
    case WireType::kFixed64:
      size = 8;
      break;
    case WireType::kFixed32:
      size = 4;
      break;
    case WireType::kBytes:
      if (!TakeVarint(size)) return false;
      break;
    case WireType::kGroupBegin:
    case WireType::kGroupEnd:
      return false;
  }
  if (size > static_cast<std::size_t>(end_ - next_)) return false;
  content = {next_, static_cast<std::size_t>(size)};
  next_ += size;
  return true;
}

bool FieldReader::SkipGroup(std::uint32_t number) {
  std::vector<std::uint32_t> open{number};
  while (!open.empty()) {
    std::uint32_t inner = 0;
    WireType type{};
    if (!ReadTag(kMaxNumberInGroup, inner, type)) return false;
    if (type == WireType::kGroupBegin) {
      if (open.size() == kMaxGroupDepth) return false;
      open.push_back(inner);
    } else if (type == WireType::kGroupEnd) {
      if (open.back() != inner) return false;
      open.pop_back();
    } else {
      base::ByteView content;
      std::uint64_t integer = 0;
      if (!SkipContent(type, content, integer)) return false;
    }
  }
  return true;
}

bool FieldReader::ReadAnyField() {
  const char* const begin = next_;
  field_ = Field{};
  if (!ReadTag(kMaxFieldNumber, field_.number, field_.type)) return false;
  field_.tag_size = static_cast<std::size_t>(next_ - begin);
  const bool read = field_.type == WireType::kGroupBegin ? SkipGroup(field_.number)
                                                         : SkipContent(field_.type, field_.bytes, field_.integer);
  field_.raw = {begin, next_};
  return read;
}

FieldReader FieldReader::AfterAnyField(const char* next, const char* end) {
  FieldReader reader({next, end});
  if (!reader.ReadAnyField()) {
    reader.malformed_ = true;
    reader.next_ = reader.end_;
  }
  return reader;
}

std::size_t VarintSize(std::uint64_t value) {
  std::size_t size = 1;
  for (; value >= 0x80; value >>= 7) ++size;
  return size;
}

bool IsUtf8(base::ByteView text) {
  constexpr std::uint64_t kNotAscii = 0x8080'8080'8080'8080;
  while (text.size() >= sizeof kNotAscii && (base::FirstWord(text) & kNotAscii) == 0) {
    text.remove_prefix(sizeof kNotAscii);
  }
  while (!text.empty()) {
    if (!base::TakeCharacter(text)) return false;
  }
  return true;
}

}  // namespace grapevine::wire
