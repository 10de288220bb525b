#include "query/term.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <limits>

#include "query/number.h"

namespace grapevine::query {
namespace {

constexpr std::size_t kMaxBytesAsList = 0xffff;

bool IsByte(const Number& number) { return number.is_integer && number.value >= 0 && number.value < 256; }

}  // namespace

void TermWriter::BigEndian(std::uint64_t value, int bytes) {
  while (bytes-- > 0) Byte(static_cast<std::uint8_t>(value >> (8 * bytes)));
}

void TermWriter::Atom(base::ByteView name) {
  Byte(term::kAtom);
  BigEndian(name.size(), 2);
  out_ += name;
}

void TermWriter::Binary(base::ByteView bytes) {
  Byte(term::kBinary);
  BigEndian(bytes.size(), 4);
  out_ += bytes;
}

void TermWriter::Tuple(std::uint8_t size) {
  Byte(term::kSmallTuple);
  Byte(size);
}

void TermWriter::BeginList(std::uint64_t size) {
  Byte(term::kList);
  BigEndian(size, 4);
}

void TermWriter::Add(const Value& value) {
  if (const auto* boolean = value.As<bool>()) return Atom(*boolean ? "true" : "false");
  if (const auto* number = value.As<Number>()) return AddNumber(*number);
  if (const auto* text = value.As<std::string>()) return Binary(*text);
  if (const auto* elements = value.As<Value::Array>()) return AddArray(*elements);
  if (const auto* members = value.As<Value::Object>()) return AddObject(*members);
  Atom("null");
}

void TermWriter::AddNumber(const Number& number) {
  if (!FitsInteger(number)) {
    Byte(term::kFloat);
    return BigEndian(std::bit_cast<std::uint64_t>(number.value), 8);
  }
  const Integer integer = ToInteger(number);
  if (IsByte(number)) {
    Byte(term::kSmallInteger);
    return Byte(static_cast<std::uint8_t>(integer));
  }
  if (integer >= std::numeric_limits<std::int32_t>::min() && integer <= std::numeric_limits<std::int32_t>::max()) {
    Byte(term::kInteger);
    return BigEndian(static_cast<std::uint64_t>(integer), 4);
  }
  std::string digits;  // to the base of 256, the lowest first
  for (Integer rest = integer < 0 ? -integer : integer; rest > 0; rest /= 256) {
    digits.push_back(static_cast<char>(static_cast<std::uint8_t>(rest % 256)));
  }
  Byte(term::kSmallBig);
  Byte(static_cast<std::uint8_t>(digits.size()));
  Byte(integer < 0 ? 1 : 0);
  out_ += digits;
}

// Erlang writes a list of numbers from 0 to 255 as a string.
void TermWriter::AddArray(const Value::Array& elements) {
  if (elements.empty()) return EndList();
  const auto is_byte = [](const Value& element) { return element.As<Number>() && IsByte(*element.As<Number>()); };
  if (elements.size() <= kMaxBytesAsList && std::ranges::all_of(elements, is_byte)) {
    Byte(term::kBytesAsList);
    BigEndian(elements.size(), 2);
    for (const Value& element : elements) Byte(static_cast<std::uint8_t>(element.As<Number>()->value));
    return;
  }
  BeginList(elements.size());
  for (const Value& element : elements) Add(element);
  EndList();
}

// An object is {[{Name, Value}]}.
void TermWriter::AddObject(const Value::Object& members) {
  Tuple(1);
  if (!members.empty()) BeginList(members.size());
  for (const Member& member : members) {
    Tuple(2);
    Binary(member.name);
    Add(member.value);
  }
  EndList();
}

}  // namespace grapevine::query
