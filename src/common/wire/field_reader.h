// Reads the wire format of protocol buffers without copying: what Envelope, Message and block checks are built on.
//
// Borrows its input. Accepts exactly what Go's protobuf library accepts: any field order, repeated fields, unknown
// fields, groups; a message is malformed if a varint, length, tag or group is.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace grapevine::wire {

enum class WireType : std::uint8_t {
  kVarint = 0,
  kFixed64 = 1,
  kBytes = 2,
  kGroupBegin = 3,
  kGroupEnd = 4,
  kFixed32 = 5
};

struct Field {
  std::uint32_t number = 0;
  WireType type = WireType::kVarint;
  std::uint64_t integer = 0;  // kVarint
  base::ByteView bytes{};     // kBytes: the content, inside the reader's input
  base::ByteView raw{};       // tag, length and content
  std::size_t tag_size = 0;   // bytes of the tag in `raw`

  // A known number with another wire type is an unknown field, not an error.
  bool IsVarint(std::uint32_t wanted) const { return number == wanted && type == WireType::kVarint; }
  bool IsBytes(std::uint32_t wanted) const { return number == wanted && type == WireType::kBytes; }
};

class FieldReader {
 public:
  explicit FieldReader(base::ByteView input) : next_(input.data()), end_(input.data() + input.size()) {}

  // Moves to the next field; false at the end and at a malformed field: ask malformed() afterwards. An unknown group is
  // one field of type kGroupBegin.
  [[gnu::always_inline]] bool Next() {
    if (next_ == end_) return false;
    // Nearly all fields are byte strings and numbers whose tag has one byte.
    const auto tag = static_cast<unsigned char>(*next_);
    const char* const begin = next_;
    if (tag >= 8 && (tag & 0x87) == static_cast<unsigned>(WireType::kBytes)) {
      const Varint size = ReadVarint(begin + 1, end_);
      if (size.end != nullptr && size.value <= static_cast<std::size_t>(end_ - size.end)) [[likely]] {
        next_ = size.end + size.value;
        field_ = {.number = std::uint32_t{tag} >> 3,
                  .type = WireType::kBytes,
                  .bytes = {size.end, static_cast<std::size_t>(size.value)},
                  .raw = {begin, next_},
                  .tag_size = 1};
        return true;
      }
    } else if (tag >= 8 && (tag & 0x87) == static_cast<unsigned>(WireType::kVarint)) {
      const Varint number = ReadVarint(begin + 1, end_);
      if (number.end != nullptr) [[likely]] {
        next_ = number.end;
        field_ = {.number = std::uint32_t{tag} >> 3,
                  .type = WireType::kVarint,
                  .integer = number.value,
                  .raw = {begin, next_},
                  .tag_size = 1};
        return true;
      }
    }
    *this = AfterAnyField(next_, end_);
    return !malformed_;
  }
  const Field& field() const { return field_; }
  bool malformed() const { return malformed_; }

 private:
  struct Varint {
    const char* end;  // behind it; null: malformed
    std::uint64_t value;
  };

  static Varint ReadVarint(const char* begin, const char* end) {
    if (begin != end && static_cast<unsigned char>(*begin) < 0x80)
      return {begin + 1, static_cast<unsigned char>(*begin)};
    return ReadLongVarint(begin, end);
  }
  static Varint ReadLongVarint(const char* begin, const char* end);
  // The reader that has moved to the next field. (One whose address is not taken lives in registers.)
  static FieldReader AfterAnyField(const char* next, const char* end);
  bool ReadAnyField();
  bool TakeVarint(std::uint64_t& value);
  bool ReadTag(std::uint64_t max_number, std::uint32_t& number, WireType& type);
  bool SkipContent(WireType type, base::ByteView& content, std::uint64_t& integer);
  bool SkipGroup(std::uint32_t number);

  const char* next_;
  const char* end_;
  Field field_;
  bool malformed_ = false;
};

// Bytes that a varint of this value takes when encoded minimally.
std::size_t VarintSize(std::uint64_t value);

// Whether `text` is what proto3 allows in a string field.
bool IsUtf8(base::ByteView text);

}  // namespace grapevine::wire
