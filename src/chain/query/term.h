// Writes terms in Erlang's external format, from which CouchDB makes bookmarks and the names of indexes. Internal to
// the library.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "query/value.h"

namespace grapevine::query {

namespace term {

enum Tag : std::uint8_t {
  kVersion = 131,
  kCompressed = 'P',
  kFloat = 'F',
  kSmallInteger = 'a',
  kInteger = 'b',
  kSmallBig = 'n',
  kAtom = 'd',
  kAtomUtf8 = 'v',
  kSmallAtom = 's',
  kSmallAtomUtf8 = 'w',
  kSmallTuple = 'h',
  kNil = 'j',
  kBytesAsList = 'k',
  kList = 'l',
  kBinary = 'm',
};

}  // namespace term

class TermWriter {
 public:
  void Byte(std::uint8_t byte) { out_.push_back(static_cast<char>(byte)); }
  void BigEndian(std::uint64_t value, int bytes);
  void Atom(base::ByteView name);
  void Binary(base::ByteView bytes);
  // The caller adds the elements.
  void Tuple(std::uint8_t size);
  // The caller adds the elements, of which there is at least one, and then ends the list.
  void BeginList(std::uint64_t size);
  void EndList() { Byte(term::kNil); }
  // Adds a JSON value as CouchDB holds it.
  void Add(const Value& value);

  std::string Take() { return std::move(out_); }

 private:
  void AddNumber(const Number& number);
  void AddArray(const Value::Array& elements);
  void AddObject(const Value::Object& members);

  std::string out_;
};

}  // namespace grapevine::query
