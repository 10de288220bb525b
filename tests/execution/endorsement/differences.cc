#include "endorsement/differences.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "wire/field_reader.h"

namespace grapevine::endorsement::testing {

using base::ByteView;

namespace {

std::string Printable(ByteView bytes) {
  std::string text = "'";
  for (const char c : NormalText(std::string(bytes))) {
    text += c >= ' ' && c <= '~' ? std::string(1, c) : "\\x" + base::ToHex(ByteView(&c, 1));
  }
  return text + "'";
}

}  // namespace

std::string NormalText(std::string text) {
  constexpr ByteView kWithOtherBlank = "proto:\u00a0";
  for (std::size_t at = text.find(kWithOtherBlank); at != std::string::npos; at = text.find(kWithOtherBlank, at)) {
    text.replace(at, kWithOtherBlank.size(), "proto: ");
  }
  return text;
}

std::string Describe(ByteView bytes, bool sorted) {
  std::vector<std::string> fields;
  wire::FieldReader reader(bytes);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    fields.push_back(field.type == wire::WireType::kBytes
                         ? fmt::format("{}:{}", field.number, Describe(field.bytes, sorted))
                         : fmt::format("{}:{}", field.number, base::ToHex(field.raw.substr(field.tag_size))));
  }
  if (bytes.empty() || reader.malformed()) return Printable(bytes);
  if (sorted) std::ranges::sort(fields);
  return fmt::format("{{{}}}", fmt::join(fields, ", "));
}

std::string FindDifference(const std::string& what, ByteView expected, ByteView actual, bool has_maps) {
  if (expected == actual) return {};
  const std::string wanted = Describe(expected, has_maps);
  const std::string got = Describe(actual, has_maps);
  const bool may_differ = has_maps || expected.contains("proto:");
  if (wanted == got && may_differ) return {};
  constexpr std::size_t kBefore = 60;
  constexpr std::size_t kShown = 300;
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(wanted, got).in1 - wanted.begin());
  const std::size_t begin = at > kBefore ? at - kBefore : 0;
  return fmt::format("{}: recorded is ...{}, here it is ...{}", what, wanted.substr(begin, kShown),
                     got.substr(begin, kShown));
}

}  // namespace grapevine::endorsement::testing
