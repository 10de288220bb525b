#include "query/place.h"

#include <zlib.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/base64.h"
#include "query/number.h"
#include "query/refusal.h"
#include "query/term.h"

namespace grapevine::query {

using base::ByteView;
using base::Result;

namespace {

// Bookmarks are terms in Erlang's external format: [{startkey_docid, Id}, {startkey, Key}].
constexpr ByteView kIdAtom = "startkey_docid";
constexpr ByteView kKeyAtom = "startkey";

// Nothing: the bytes are no such term.
class TermReader {
 public:
  explicit TermReader(ByteView rest) : rest_(rest) {}

  std::optional<Place> ReadPlace() {
    std::optional<Value> id;
    std::optional<Value> key;
    if (Byte() != term::kList) return std::nullopt;
    const auto count = Number(4);
    if (!count || *count != 2) return std::nullopt;
    for (int i = 0; i < 2; ++i) {
      if (Byte() != term::kSmallTuple || Byte() != 2) return std::nullopt;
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
      case term::kBinary:
        return Text(Number(4));
      case term::kList:
      case term::kNil:
      case term::kBytesAsList:
        return ReadList(*tag, depth + 1);
      case term::kSmallTuple:
        return ReadObject(depth + 1);
      case term::kFloat:
      case term::kSmallInteger:
      case term::kInteger:
      case term::kSmallBig:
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
    if (tag == term::kFloat) {
      const auto bits = Number(8);
      if (!bits) return std::nullopt;
      return Value{query::Number{.value = std::bit_cast<double>(*bits), .is_integer = false}};
    }
    if (tag == term::kSmallBig) {
      const auto size = Byte();
      const auto sign = Byte();
      const auto digits = Take(size);
      if (!sign || !digits || digits->size() >= sizeof(Integer)) return std::nullopt;
      Integer value = 0;
      for (std::size_t i = digits->size(); i-- > 0;) value = value * 256 + static_cast<std::uint8_t>((*digits)[i]);
      return Value{FromInteger(*sign == 0 ? value : -value)};
    }
    const auto value = Number(tag == term::kInteger ? 4 : 1);
    if (!value) return std::nullopt;
    return integer(tag == term::kInteger ? static_cast<std::int32_t>(*value) : static_cast<double>(*value));
  }

  std::optional<Value> ReadList(std::uint8_t tag, std::size_t depth) {
    Value::Array elements;
    if (tag == term::kBytesAsList) {
      const auto bytes = Take(Number(2));
      if (!bytes) return std::nullopt;
      for (const char c : *bytes) {
        const auto byte = static_cast<std::uint8_t>(c);
        elements.push_back({query::Number{.value = static_cast<double>(byte), .is_integer = true}});
      }
    } else if (tag == term::kList) {
      const auto count = Number(4);
      for (std::uint64_t i = 0; i < count.value_or(1); ++i) {
        auto element = Read(depth);
        if (!element) return std::nullopt;
        elements.push_back(std::move(*element));
      }
      if (Byte() != term::kNil) return std::nullopt;
    }
    return Value{std::move(elements)};
  }

  // {[{Name, Value}]}
  std::optional<Value> ReadObject(std::size_t depth) {
    if (Byte() != 1) return std::nullopt;
    Value::Object members;
    const auto tag = Byte();
    const auto count = tag == term::kNil ? 0 : tag == term::kList ? Number(4) : std::nullopt;
    if (!count) return std::nullopt;
    for (std::uint64_t i = 0; i < *count; ++i) {
      if (Byte() != term::kSmallTuple || Byte() != 2 || Byte() != term::kBinary) return std::nullopt;
      const auto name = Take(Number(4));
      auto value = name ? Read(depth) : std::nullopt;
      if (!value) return std::nullopt;
      members.push_back({std::string(*name), std::move(*value)});
    }
    if (tag == term::kList && Byte() != term::kNil) return std::nullopt;
    return Value{std::move(members)};
  }

  std::optional<ByteView> ReadAtom(std::optional<std::uint8_t> tag) {
    if (tag == term::kAtom || tag == term::kAtomUtf8) return Take(Number(2));
    if (tag == term::kSmallAtom || tag == term::kSmallAtomUtf8) return Take(Number(1));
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

std::optional<Place> ReadTerm(ByteView bytes) {
  if (bytes.size() < 2 || static_cast<std::uint8_t>(bytes[0]) != term::kVersion) return std::nullopt;
  bytes.remove_prefix(1);
  if (bytes[0] != term::kCompressed) return TermReader(bytes).ReadPlace();
  const auto unpacked = Unpack(bytes.substr(1));
  return unpacked ? TermReader(*unpacked).ReadPlace() : std::nullopt;
}

}  // namespace

std::string WriteBookmark(const Place& place) {
  constexpr std::size_t kPackedHeaderBytes = 5;
  TermWriter terms;
  terms.BeginList(2);
  terms.Tuple(2);
  terms.Atom(kIdAtom);
  terms.Binary(place.id);
  terms.Tuple(2);
  terms.Atom(kKeyAtom);
  terms.Add(place.values.empty() && !place.is_in_index ? Value{place.id} : Value{place.values});
  terms.EndList();
  const std::string plain = terms.Take();

  std::string packed(compressBound(plain.size()), '\0');
  uLongf size = packed.size();
  compress(reinterpret_cast<Bytef*>(packed.data()), &size, reinterpret_cast<const Bytef*>(plain.data()), plain.size());
  TermWriter whole;
  whole.Byte(term::kVersion);
  const bool is_packed = kPackedHeaderBytes + size <= plain.size();
  if (is_packed) {
    whole.Byte(term::kCompressed);
    whole.BigEndian(plain.size(), 4);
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
  const auto bytes = base::DecodeBase64(text);
  auto place = bytes && bytes->size() <= kMaxBookmarkBytes ? ReadTerm(*bytes) : std::nullopt;
  if (!place) return Refuse("invalid_bookmark", "Invalid bookmark value: {}", Write(Value{std::string(bookmark)}));
  return std::move(*place);
}

}  // namespace grapevine::query
