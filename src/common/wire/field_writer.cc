#include "wire/field_writer.h"

#include <array>

#include "wire/field_reader.h"

namespace grapevine::wire {

namespace {
std::uint64_t FieldTag(std::uint32_t number, WireType type) {
  return std::uint64_t{number} << 3 | static_cast<std::uint64_t>(type);
}

constexpr std::size_t kMaxVarint = 10;

// Returns the end.
char* WriteVarint(char* out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out++ = static_cast<char>(value);
  return out;
}
}  // namespace

FieldWriter& FieldWriter::Integer(std::uint32_t number, std::uint64_t value) {
  if (value == 0) return *this;
  std::array<char, 2 * kMaxVarint> field{};
  char* const end = WriteVarint(WriteVarint(field.data(), FieldTag(number, WireType::kVarint)), value);
  out_.append(field.data(), end);
  return *this;
}

FieldWriter& FieldWriter::Bytes(std::uint32_t number, base::ByteView content) {
  return content.empty() ? *this : Element(number, content);
}

FieldWriter& FieldWriter::Element(std::uint32_t number, base::ByteView content) {
  const std::size_t begin = out_.size();
  out_.resize_and_overwrite(begin + 2 * kMaxVarint + content.size(), [&](char* out, std::size_t) {
    char* const place = WriteVarint(WriteVarint(out + begin, FieldTag(number, WireType::kBytes)), content.size());
    return static_cast<std::size_t>(place - out) + content.copy(place, content.size());
  });
  return *this;
}

FieldWriter& FieldWriter::Header(std::uint32_t number, std::size_t size) {
  std::array<char, 2 * kMaxVarint> header{};
  out_.append(header.data(), WriteVarint(WriteVarint(header.data(), FieldTag(number, WireType::kBytes)), size));
  return *this;
}

FieldWriter& FieldWriter::Raw(base::ByteView encoded) {
  out_ += encoded;
  return *this;
}

std::size_t ElementSize(std::uint32_t number, std::size_t size) {
  return VarintSize(FieldTag(number, WireType::kBytes)) + VarintSize(size) + size;
}

NestedWriter& NestedWriter::Within(std::uint32_t number, base::ByteView before, base::ByteView after) {
  const std::size_t size = before_.size() + content_.size() + after_.size();
  FieldWriter outer;
  outer.Reserve(before.size() + 2 * kMaxVarint + before_.size());
  before_ = outer.Raw(before).Header(number, size).Raw(before_).Take();
  after_ += after;
  return *this;
}

std::string NestedWriter::Take() const {
  FieldWriter whole;
  whole.Reserve(before_.size() + content_.size() + after_.size());
  return whole.Raw(before_).Raw(content_).Raw(after_).Take();
}

}  // namespace grapevine::wire
