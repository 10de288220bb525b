// Writes the wire format of protocol buffers as Go's library does: fields in the order of the calls, defaults left out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "base/bytes.h"

namespace grapevine::wire {

class FieldWriter {
 public:
  // Left out if zero, false or empty.
  FieldWriter& Integer(std::uint32_t number, std::uint64_t value);
  FieldWriter& Bytes(std::uint32_t number, base::ByteView content);
  // Written even if empty: an element of a repeated field, or a message that is present.
  FieldWriter& Element(std::uint32_t number, base::ByteView content);

  // Writes only the tag and the length of an element. The caller must let `size` bytes follow.
  FieldWriter& Header(std::uint32_t number, std::size_t size);
  // Appends bytes that are encoded already.
  FieldWriter& Raw(base::ByteView encoded);

  // Makes room for so many more bytes: saves copying where much is to come.
  void Reserve(std::size_t bytes) { out_.reserve(out_.size() + bytes); }
  // Returns what has been written, which stays valid until the next change.
  base::ByteView written() const { return out_; }
  // Forgets what has been written, and keeps its memory for what follows.
  void Clear() { out_.clear(); }
  std::string Take() { return std::move(out_); }

 private:
  std::string out_;
};

// Returns the size of what FieldWriter::Element writes for content of `size` bytes.
std::size_t ElementSize(std::uint32_t number, std::size_t size);

// Builds nested messages from the inside out, and copies their innermost content only once. It borrows that content.
class NestedWriter {
 public:
  explicit NestedWriter(base::ByteView content) : content_(content) {}

  // Makes what there is so far the element `number` of a message, between the encoded fields `before` and `after`.
  NestedWriter& Within(std::uint32_t number, base::ByteView before = {}, base::ByteView after = {});
  std::string Take() const;

 private:
  std::string before_;
  base::ByteView content_;
  std::string after_;
};

}  // namespace grapevine::wire
