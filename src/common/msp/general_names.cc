#include "msp/general_names.h"

#include <algorithm>
#include <cstddef>

#include "base/ascii.h"

namespace grapevine::msp {
namespace {

using base::ByteView;

constexpr std::size_t kNowhere = ByteView::npos;
constexpr ByteView kHexDigitsOfNames = "0123456789abcdefABCDEF";

bool IsAsciiLetter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

bool IsAlphanumericOr(char c, ByteView others) {
  return IsAsciiLetter(c) || (c >= '0' && c <= '9') || others.contains(c);
}

bool HasOnlyAlphanumericsOr(ByteView text, ByteView others) {
  return std::ranges::all_of(text, [&](char c) { return IsAlphanumericOr(c, others); });
}

bool HasOnlyDigits(ByteView text) { return text.find_first_not_of("0123456789") == kNowhere; }

// Cuts `text` at the first `mark`, and returns what stood behind it.
ByteView CutOffAt(ByteView& text, char mark) {
  const std::size_t at = text.find(mark);
  const ByteView behind = at == kNowhere ? ByteView() : text.substr(at + 1);
  text = text.substr(0, at);
  return behind;
}

// Counts the 16-bit groups in one side of an IPv6 address. An IPv4 address at its end counts as two.
std::optional<std::size_t> CountIpv6Groups(ByteView side, bool is_end) {
  std::size_t count = 0;
  if (side.ends_with(':')) return std::nullopt;
  while (!side.empty()) {
    ByteView group = side;
    side = CutOffAt(group, ':');
    if (is_end && side.empty() && IsIpv4Text(group)) return count + 2;
    if (group.empty() || group.size() > 4 || group.find_first_not_of(kHexDigitsOfNames) != kNowhere)
      return std::nullopt;
    ++count;
  }
  return count;
}

// Takes the part of an address in front of its '@'. A backslash quotes the next character.
std::optional<std::string> TakeLocalPart(ByteView& address) {
  const bool quoted = address.starts_with('"');
  std::string local;
  for (std::size_t i = quoted ? 1 : 0; i < address.size(); ++i) {
    if (address[i] == (quoted ? '"' : '@')) {
      address.remove_prefix(quoted ? i + 1 : i);
      const bool has_empty_atom = local.empty() || local.front() == '.' || local.back() == '.' || local.contains("..");
      return quoted || !has_empty_atom ? std::optional(std::move(local)) : std::nullopt;
    }
    const bool escaped = address[i] == '\\';
    if (escaped && ++i == address.size()) break;
    const char c = address[i];
    const bool allowed = quoted ? c != '\0' && c != '\n' && c != '\r' && (escaped || c != '\t')
                                : escaped || IsAlphanumericOr(c, "!#$%&'*+-/=?^_`{|}~.");
    if (!allowed) break;
    local += c;
  }
  return std::nullopt;
}

// Decodes the percent signs of `text`; `may_escape` says which characters may be written so.
template <typename MayEscape>
std::optional<std::string> DecodePercents(ByteView text, MayEscape may_escape) {
  std::string decoded;
  for (std::size_t at = text.find('%'); at != kNowhere; at = text.find('%')) {
    const ByteView digits = text.substr(at + 1, 2);
    if (digits.size() != 2 || digits.find_first_not_of(kHexDigitsOfNames) != kNowhere) return std::nullopt;
    decoded.append(text.substr(0, at)).append(base::FromHex(digits).value());
    if (!may_escape(decoded.back())) return std::nullopt;
    text.remove_prefix(at + 3);
  }
  return decoded.append(text);
}

bool HasGoodPercents(ByteView text) {
  return DecodePercents(text, [](char) { return true; }).has_value();
}

// Go adds '<', '>' and '"' to the characters of RFC 3986.
constexpr ByteView kHostMarks = "-._~!$&'()*+,;=:[]<>\"%";

// Decodes [address%25zone]:port (RFC 6874).
std::optional<std::string> DecodeIpLiteral(ByteView host, GoRelease release) {
  const std::size_t end = host.rfind(']');
  if (end == kNowhere) return std::nullopt;
  const ByteView port = host.substr(end + 1);
  const ByteView inside = host.substr(1, end - 1);
  const ByteView address = inside.substr(0, inside.find("%25"));
  const bool has_empty_zone = inside.substr(address.size()) == "%25";
  if (release >= GoRelease::kV1_25 && (!IsIpv6Text(address) || has_empty_zone)) return std::nullopt;
  if (!port.empty() && (port[0] != ':' || !HasOnlyDigits(port.substr(1)))) return std::nullopt;
  return DecodePercents(host, [](char c) { return c == ' ' || IsAlphanumericOr(c, kHostMarks); });
}

std::optional<std::string> DecodeAuthority(ByteView scheme, ByteView authority, GoRelease release) {
  const std::size_t at = authority.rfind('@');
  const ByteView user = at == kNowhere ? ByteView() : authority.substr(0, at);
  const ByteView host = at == kNowhere ? authority : authority.substr(at + 1);
  if (!HasOnlyAlphanumericsOr(user, "-._~!$&'()*+,;=:@%") || !HasGoodPercents(user)) return std::nullopt;
  const bool is_strict = release >= GoRelease::kV1_26;
  if (!HasOnlyAlphanumericsOr(host, kHostMarks) || (is_strict && host.find('[', 1) != kNowhere)) return std::nullopt;
  if (host.starts_with('[')) return DecodeIpLiteral(host, release);
  // Other schemes than these may list several hosts, each with its port.
  const bool has_one_host = is_strict && (scheme == "http" || scheme == "https");
  const std::size_t colon = has_one_host ? host.find(':') : host.rfind(':');
  if (colon != kNowhere && !HasOnlyDigits(host.substr(colon + 1))) return std::nullopt;
  return DecodePercents(host, [](char c) { return c == '%' || (c & 0x80) != 0; });
}

}  // namespace

bool IsDomainName(ByteView name, GoRelease release) {
  if (release <= GoRelease::kV1_22 && name.size() > 1 && name.front() == '.') name.remove_prefix(1);
  return !name.starts_with('.') && !name.ends_with('.') && !name.contains("..") &&
         (release == GoRelease::kV1_25 || std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; }));
}

bool IsDomainConstraint(ByteView constraint, GoRelease release) {
  if (constraint == ".") return release <= GoRelease::kV1_24;
  return IsDomainName(constraint.starts_with('.') ? constraint.substr(1) : constraint, release);
}

bool IsMappedAddress(ByteView address) {
  return address.size() == 16 && address.starts_with(ByteView("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12));
}

bool IsIpv4Text(ByteView text) {
  if (std::ranges::count(text, '.') != 3) return false;
  for (int i = 0; i < 4; ++i) {
    ByteView number = text;
    text = CutOffAt(number, '.');
    if (!base::ParseNumber<unsigned char>(number) || (number.size() > 1 && number[0] == '0')) return false;
  }
  return true;
}

bool IsIpv6Text(ByteView text) {
  const std::size_t gap = text.find("::");
  if (gap == kNowhere) return CountIpv6Groups(text, true) == 8U;
  const auto before = CountIpv6Groups(text.substr(0, gap), false);
  const auto behind = CountIpv6Groups(text.substr(gap + 2), true);
  return before && behind && *before + *behind < 8;
}

std::optional<Mailbox> ParseMailbox(ByteView address, GoRelease release) {
  auto local = TakeLocalPart(address);
  if (!local || !address.starts_with('@') || !IsDomainName(address.substr(1), release)) return std::nullopt;
  if (release >= GoRelease::kV1_27 && address.substr(1).contains('@')) return std::nullopt;
  return Mailbox{std::move(*local), base::ToLower(address.substr(1))};
}

std::optional<std::string> HostAndPortOfUri(ByteView uri, GoRelease release) {
  if (!HasGoodPercents(CutOffAt(uri, '#'))) return std::nullopt;
  if (std::ranges::any_of(uri, [](unsigned char c) { return c < ' ' || c == 0x7f; })) return std::nullopt;
  CutOffAt(uri, '?');
  std::string scheme;
  if (const std::size_t colon = uri.find_first_of(":/"); colon != kNowhere && uri[colon] == ':') {
    scheme = base::ToLower(uri.substr(0, colon));
    if (!IsAsciiLetter(uri[0]) || !HasOnlyAlphanumericsOr(scheme, "+-.")) return std::nullopt;
    uri.remove_prefix(colon + 1);
    if (!uri.starts_with('/')) return "";  // The rest is opaque, as in urn:a:b.
  }
  if (!uri.starts_with("//") || (scheme.empty() && uri.starts_with("///"))) {
    return HasGoodPercents(uri) ? std::optional<std::string>("") : std::nullopt;
  }
  uri.remove_prefix(2);
  if (!HasGoodPercents(CutOffAt(uri, '/'))) return std::nullopt;
  return DecodeAuthority(scheme, uri, release);
}

}  // namespace grapevine::msp
