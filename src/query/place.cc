#include "query/place.h"

#include <zlib.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include "base/base64.h"
#include "query/refusal.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

// Bookmarks are terms in Erlang's external format: [{startkey_docid, Id}, {startkey, Key}].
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

constexpr ByteView kIdAtom = "startkey_docid";
constexpr ByteView kKeyAtom = "startkey";

// ---- Writing

class TermWriter {
 public:
  void Byte(std::uint8_t byte) { out_.push_back(static_cast<char>(byte)); }
  void Number(std::uint64_t value, int bytes) {
    while (bytes-- > 0) Byte(static_cast<std::uint8_t>(value >> (8 * bytes)));
  }
  void Atom(ByteView name) {
    Byte(kAtom);
    Number(name.size(), 2);
    out_ += name;
  }
  void Binary(ByteView bytes) {
    Byte(kBinary);
    Number(bytes.size(), 4);
    out_ += bytes;
  }
  void Tuple(std::uint8_t size) {
    Byte(kSmallTuple);
    Byte(size);
  }
  // `add` appends one element.
  template <typename Elements, typename AddOne>
  void List(const Elements& elements, const AddOne& add) {
    if (!elements.empty()) {
      Byte(kList);
      Number(elements.size(), 4);
      for (const auto& element : elements) add(element);
    }
    Byte(kNil);
  }

  void Add(const Value& value) {
    if (const auto* boolean = value.As<bool>()) return Atom(*boolean ? "true" : "false");
    if (const auto* number = value.As<query::Number>()) return Add(*number);
    if (const auto* text = value.As<std::string>()) return Binary(*text);
    if (const auto* elements = value.As<Value::Array>()) return List(*elements, [this](const Value& v) { Add(v); });
    const auto* members = value.As<Value::Object>();
    if (members == nullptr) return Atom("null");
    Tuple(1);
    List(*members, [this](const Member& member) {
      Tuple(2);
      Binary(member.name);
      Add(member.value);
    });
  }

  std::string Take() { return std::move(out_); }

 private:
  void Add(const query::Number& number) {
    if (!number.is_integer) {
      Byte(kFloat);
      return Number(std::bit_cast<std::uint64_t>(number.value), 8);
    }
    if (number.value >= 0 && number.value < 256) {
      Byte(kSmallInteger);
      return Byte(static_cast<std::uint8_t>(number.value));
    }
    if (std::abs(number.value) < 0x7fffffff) {
      Byte(kInteger);
      return Number(static_cast<std::uint64_t>(static_cast<std::int64_t>(number.value)), 4);
    }
    std::string digits;  // to the base of 256, the lowest first
    for (double rest = std::abs(number.value); rest >= 1; rest = std::floor(rest / 256)) {
      digits.push_back(static_cast<char>(static_cast<std::uint8_t>(std::fmod(rest, 256))));
    }
    Byte(kSmallBig);
    Byte(static_cast<std::uint8_t>(digits.size()));
    Byte(number.value < 0 ? 1 : 0);
    out_ += digits;
  }

  std::string out_;
};

// ---- Reading

// Nothing: the bytes are no such term.
class TermReader {
 public:
  explicit TermReader(ByteView rest) : rest_(rest) {}

  std::optional<Place> ReadPlace() {
    std::optional<Value> id;
    std::optional<Value> key;
    if (Byte() != kList) return std::nullopt;
    const auto count = Number(4);
    if (!count || *count != 2) return std::nullopt;
    for (int i = 0; i < 2; ++i) {
      if (Byte() != kSmallTuple || Byte() != 2) return std::nullopt;
      const auto name = ReadAtom(Byte());
      auto value = Read(0);
      if (!name || !value) return std::nullopt;
      (*name == kIdAtom ? id : key) = std::move(value);
    }
    if (!id || !key || id->As<std::string>() == nullptr) return std::nullopt;
    Place place{.id = std::move(std::get<std::string>(id->content))};
    if (auto* values = std::get_if<Value::Array>(&key->content)) place.values = std::move(*values);
    return place;
  }

 private:
  std::optional<Value> Read(std::size_t depth) {
    if (depth > kMaxDepth) return std::nullopt;
    const auto tag = Byte();
    if (!tag) return std::nullopt;
    switch (*tag) {
      case kBinary:
        return Text(Number(4));
      case kList:
      case kNil:
      case kBytesAsList:
        return ReadList(*tag, depth + 1);
      case kSmallTuple:
        return ReadObject(depth + 1);
      case kFloat:
      case kSmallInteger:
      case kInteger:
      case kSmallBig:
        return ReadNumber(*tag);
      default:
        return ReadConstant(ReadAtom(tag));
    }
  }

  static std::optional<Value> ReadConstant(const std::optional<ByteView>& name) {
    if (name == "null") return Value{nullptr};
    if (name == "true") return Value{true};
    if (name == "false") return Value{false};
    return std::nullopt;
  }

  std::optional<Value> ReadNumber(std::uint8_t tag) {
    const auto integer = [](double value) { return Value{query::Number{.value = value, .is_integer = true}}; };
    if (tag == kFloat) {
      const auto bits = Number(8);
      if (!bits) return std::nullopt;
      return Value{query::Number{.value = std::bit_cast<double>(*bits), .is_integer = false}};
    }
    if (tag == kSmallBig) {
      const auto size = Byte();
      const auto sign = Byte();
      const auto digits = Take(size);
      if (!sign || !digits) return std::nullopt;
      double value = 0;
      for (std::size_t i = digits->size(); i-- > 0;) value = value * 256 + static_cast<std::uint8_t>((*digits)[i]);
      return integer(*sign == 0 ? value : -value);
    }
    const auto value = Number(tag == kInteger ? 4 : 1);
    if (!value) return std::nullopt;
    return integer(tag == kInteger ? static_cast<std::int32_t>(*value) : static_cast<double>(*value));
  }

  std::optional<Value> ReadList(std::uint8_t tag, std::size_t depth) {
    Value::Array elements;
    if (tag == kBytesAsList) {
      const auto bytes = Take(Number(2));
      if (!bytes) return std::nullopt;
      for (const char c : *bytes) {
        const auto byte = static_cast<std::uint8_t>(c);
        elements.push_back({query::Number{.value = static_cast<double>(byte), .is_integer = true}});
      }
    } else if (tag == kList) {
      const auto count = Number(4);
      for (std::uint64_t i = 0; i < count.value_or(1); ++i) {
        auto element = Read(depth);
        if (!element) return std::nullopt;
        elements.push_back(std::move(*element));
      }
      if (Byte() != kNil) return std::nullopt;
    }
    return Value{std::move(elements)};
  }

  // {[{Name, Value}]}
  std::optional<Value> ReadObject(std::size_t depth) {
    if (Byte() != 1) return std::nullopt;
    Value::Object members;
    const auto tag = Byte();
    const auto count = tag == kNil ? 0 : tag == kList ? Number(4) : std::nullopt;
    if (!count) return std::nullopt;
    for (std::uint64_t i = 0; i < *count; ++i) {
      if (Byte() != kSmallTuple || Byte() != 2 || Byte() != kBinary) return std::nullopt;
      const auto name = Take(Number(4));
      auto value = name ? Read(depth) : std::nullopt;
      if (!value) return std::nullopt;
      members.push_back({std::string(*name), std::move(*value)});
    }
    if (tag == kList && Byte() != kNil) return std::nullopt;
    return Value{std::move(members)};
  }

  std::optional<ByteView> ReadAtom(std::optional<std::uint8_t> tag) {
    if (tag == kAtom || tag == kAtomUtf8) return Take(Number(2));
    if (tag == kSmallAtom || tag == kSmallAtomUtf8) return Take(Number(1));
    return std::nullopt;
  }

  std::optional<Value> Text(std::optional<std::uint64_t> size) {
    const auto bytes = Take(size);
    if (!bytes) return std::nullopt;
    return Value{std::string(*bytes)};
  }

  std::optional<ByteView> Take(std::optional<std::uint64_t> size) {
    if (!size || rest_.size() < *size) return std::nullopt;
    const ByteView bytes = rest_.substr(0, *size);
    rest_.remove_prefix(*size);
    return bytes;
  }
  std::optional<std::uint64_t> Number(std::size_t bytes) {
    const auto taken = Take(bytes);
    if (!taken) return std::nullopt;
    std::uint64_t value = 0;
    for (const char c : *taken) value = (value << 8) | static_cast<std::uint8_t>(c);
    return value;
  }
  std::optional<std::uint8_t> Byte() {
    const auto byte = Number(1);
    return byte ? std::optional(static_cast<std::uint8_t>(*byte)) : std::nullopt;
  }

  ByteView rest_;
};

// Unpacks what follows the version and the tag: the size, and zlib's output.
std::optional<std::string> Unpack(ByteView packed) {
  if (packed.size() < 4) return std::nullopt;
  std::uint32_t size = 0;
  for (const char c : packed.substr(0, 4)) size = (size << 8) | static_cast<std::uint8_t>(c);
  if (size > kMaxBookmarkBytes) return std::nullopt;
  std::string unpacked(size, '\0');
  uLongf written = size;
  const int status = uncompress(reinterpret_cast<Bytef*>(unpacked.data()), &written,
                                reinterpret_cast<const Bytef*>(packed.data() + 4), packed.size() - 4);
  if (status != Z_OK || written != size) return std::nullopt;
  return unpacked;
}

std::optional<Place> ReadTerm(ByteView term) {
  if (term.size() < 2 || static_cast<std::uint8_t>(term[0]) != kVersion) return std::nullopt;
  term.remove_prefix(1);
  if (term[0] != kCompressed) return TermReader(term).ReadPlace();
  const auto unpacked = Unpack(term.substr(1));
  return unpacked ? TermReader(*unpacked).ReadPlace() : std::nullopt;
}

}  // namespace

std::string WriteBookmark(const Place& place) {
  TermWriter term;
  term.Byte(kList);
  term.Number(2, 4);
  term.Tuple(2);
  term.Atom(kIdAtom);
  term.Binary(place.id);
  term.Tuple(2);
  term.Atom(kKeyAtom);
  term.Add(place.values.empty() ? Value{place.id} : Value{place.values});
  term.Byte(kNil);
  const std::string plain = term.Take();

  std::string packed(compressBound(plain.size()), '\0');
  uLongf size = packed.size();
  compress(reinterpret_cast<Bytef*>(packed.data()), &size, reinterpret_cast<const Bytef*>(plain.data()), plain.size());
  TermWriter whole;
  whole.Byte(kVersion);
  const bool is_packed = size < plain.size();
  if (is_packed) {
    whole.Byte(kCompressed);
    whole.Number(plain.size(), 4);
  }
  std::string text = base::EncodeBase64(whole.Take() + (is_packed ? packed.substr(0, size) : plain));
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

Result<Place> ReadBookmark(ByteView bookmark) {
  std::string text(bookmark);
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  const auto term = base::DecodeBase64(text);
  auto place = term ? ReadTerm(*term) : std::nullopt;
  if (!place) return Refuse("invalid_bookmark", "Invalid bookmark value: {}", Write(Value{std::string(bookmark)}));
  return std::move(*place);
}

}  // namespace grapevine::query
