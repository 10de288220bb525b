#include "msp/der_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "wire/field_reader.h"

namespace grapevine::msp {
namespace {

using base::ByteView;

constexpr unsigned char kUtf8StringTag = 0x0c;
constexpr unsigned char kNumericStringTag = 0x12;
constexpr unsigned char kPrintableStringTag = 0x13;
constexpr unsigned char kTeletexStringTag = 0x14;
constexpr unsigned char kIa5StringTag = 0x16;
constexpr unsigned char kBmpStringTag = 0x1e;
constexpr unsigned char kLongTagMark = 0x1f;
constexpr std::uint64_t kMaxDerNumber = 0x7fffffff;  // bounds lengths, tags and the numbers of identifiers
constexpr ByteView kDecimalDigits = "0123456789";

unsigned char TakeOctet(ByteView& input) {
  const auto octet = static_cast<unsigned char>(input.front());
  input.remove_prefix(1);
  return octet;
}

// Takes a number with seven bits in each byte, of which all but the last have the high bit.
std::optional<std::uint64_t> TakeSeptets(ByteView& input) {
  if (input.starts_with('\x80')) return std::nullopt;
  for (std::uint64_t number = 0; !input.empty();) {
    const unsigned char octet = TakeOctet(input);
    number = number << 7 | (octet & 0x7fU);
    if (number > kMaxDerNumber) break;
    if (octet < 0x80) return number;
  }
  return std::nullopt;
}

// Takes a tag and a length, and returns the length, which may exceed the input.
std::optional<std::size_t> TakeDerHeader(ByteView& input, DerDialect dialect) {
  if (input.empty()) return std::nullopt;
  if ((TakeOctet(input) & kLongTagMark) == kLongTagMark &&
      (dialect == DerDialect::kCertificate || TakeSeptets(input).value_or(0) < kLongTagMark)) {
    return std::nullopt;
  }
  if (input.empty()) return std::nullopt;
  const unsigned char first = TakeOctet(input);
  if (first < 0x80) return first;
  const std::size_t octets = first & 0x7fU;
  if (octets > 4 || octets > input.size() || input.starts_with('\0')) return std::nullopt;
  std::size_t length = 0;
  for (std::size_t i = 0; i < octets; ++i) length = length << 8 | TakeOctet(input);
  if (length < 0x80 || length > kMaxDerNumber) return std::nullopt;
  return length;
}

// Takes two digits; -1 if there are none.
int TakeDigitPair(ByteView& text) {
  if (text.size() < 2 || !kDecimalDigits.contains(text[0]) || !kDecimalDigits.contains(text[1])) return -1;
  const int number = (text[0] - '0') * 10 + (text[1] - '0');
  text.remove_prefix(2);
  return number;
}

// Returns the seconds east of Greenwich. No offset must be written as Z.
std::optional<int> ZoneOffset(ByteView zone, GoRelease release) {
  if (zone == "Z") return 0;
  if (zone.size() != 5 || (zone[0] != '+' && zone[0] != '-')) return std::nullopt;
  const int sign = TakeOctet(zone) == '-' ? -1 : 1;
  const int hours = TakeDigitPair(zone);
  const int minutes = TakeDigitPair(zone);
  const int max_hours = release >= GoRelease::kV1_23 ? 24 : 99;
  if (hours < 0 || hours > max_hours || minutes < 0 || minutes > 59 || hours + minutes == 0) return std::nullopt;
  return sign * (hours * 3600 + minutes * 60);
}

// Takes a point and up to nine digits, of which the last is not zero.
void SkipFraction(ByteView& text) {
  const std::size_t end = text.find_first_not_of(kDecimalDigits, 1);
  if (text.starts_with('.') && end > 1 && end <= 10 && text[end - 1] != '0') text.remove_prefix(end);
}

std::optional<std::int64_t> ParseDerTime(ByteView text, bool generalized, const DerStatus& status) {
  const int century = generalized ? TakeDigitPair(text) : 0;
  const int short_year = TakeDigitPair(text);
  const int month = TakeDigitPair(text);
  const int day = TakeDigitPair(text);
  const int hour = TakeDigitPair(text);
  const int minute = TakeDigitPair(text);
  int second = TakeDigitPair(text);
  if (second < 0 && !generalized) second = 0;
  if (generalized && status.dialect == DerDialect::kGeneral) SkipFraction(text);
  const auto offset = ZoneOffset(text, status.release);
  if (!offset || std::min({century, short_year, month, day, hour, minute, second}) < 0) return std::nullopt;
  const int year = short_year + 100 * (generalized ? century : short_year < 50 ? 20 : 19);
  const std::chrono::year_month_day date = std::chrono::year(year) / month / day;
  if (!date.ok() || hour > 23 || minute > 59 || second > 59) return std::nullopt;
  const int within_day = hour * 3600 + minute * 60 + second - *offset;
  return std::chrono::sys_seconds(std::chrono::sys_days(date)).time_since_epoch().count() + within_day;
}

// Go adds '*' and '&' to the alphabet of X.680.
bool IsPrintableCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         ByteView(" '()+,-./:=?*&").contains(c);
}

void AppendCodePoint(unsigned point, std::string& utf8) {
  const unsigned trailing = point >= 0x10000 ? 3 : point >= 0x800 ? 2 : point >= 0x80 ? 1 : 0;
  const unsigned mark = trailing == 0 ? 0 : 0xff80U >> trailing;
  utf8 += static_cast<char>(mark | point >> (6 * trailing));
  for (unsigned i = trailing; i > 0; --i) utf8 += static_cast<char>(0x80 | (point >> (6 * (i - 1)) & 0x3f));
}

unsigned TakeCodeUnit(ByteView& content) {
  const unsigned high = TakeOctet(content);
  return high << 8 | TakeOctet(content);
}

// Completes a surrogate of UTF-16 with the one that follows it. Half a pair becomes the replacement character.
unsigned JoinSurrogates(unsigned first, ByteView& content) {
  if (first >= 0xdc00 || content.empty() || (content.front() & 0xfc) != 0xdc) return 0xfffd;
  return 0x10000 + ((first & 0x3ff) << 10 | (TakeCodeUnit(content) & 0x3ff));
}

// Converts UCS-2. One NUL at the end is dropped. From Go 1.25 on, surrogates and noncharacters are refused.
std::optional<std::string> DecodeBmpText(ByteView content, GoRelease release) {
  if (content.size() % 2 != 0) return std::nullopt;
  if (content.ends_with(ByteView("\0\0", 2))) content.remove_suffix(2);
  std::string text;
  while (!content.empty()) {
    const unsigned unit = TakeCodeUnit(content);
    const bool is_surrogate = unit >= 0xd800 && unit <= 0xdfff;
    const bool is_character = !is_surrogate && (unit < 0xfdd0 || unit > 0xfdef) && unit < 0xfffe;
    if (!is_character && release >= GoRelease::kV1_25) return std::nullopt;
    AppendCodePoint(is_surrogate ? JoinSurrogates(unit, content) : unit, text);
  }
  return text;
}

bool IsTextTag(unsigned char tag) {
  return tag == kUtf8StringTag || tag == kNumericStringTag || tag == kPrintableStringTag || tag == kTeletexStringTag ||
         tag == kIa5StringTag || tag == kBmpStringTag;
}

std::optional<std::string> DecodeDerText(const DerElement& element, GoRelease release) {
  const ByteView content = element.content;
  if (element.tag == kBmpStringTag) return DecodeBmpText(content, release);
  if (element.tag == kTeletexStringTag) {  // It counts as Latin-1 from Go 1.25 on.
    if (release < GoRelease::kV1_25) return std::string(content);
    std::string text;
    for (const char c : content) AppendCodePoint(static_cast<unsigned char>(c), text);
    return text;
  }
  const bool good = (element.tag == kUtf8StringTag && wire::IsUtf8(content)) ||
                    (element.tag == kPrintableStringTag && std::ranges::all_of(content, IsPrintableCharacter)) ||
                    (element.tag == kIa5StringTag && IsAscii(content)) ||
                    (element.tag == kNumericStringTag && content.find_first_not_of(" 0123456789") == ByteView::npos);
  return good ? std::optional<std::string>(content) : std::nullopt;
}

}  // namespace

bool DerReader::Has(unsigned char tag) const {
  if (!More()) return false;
  if (ByteView header = rest_; status_->dialect == DerDialect::kGeneral) {
    Require(TakeDerHeader(header, status_->dialect).has_value());
  }
  return status_->good && static_cast<unsigned char>(rest_.front()) == tag;
}

DerElement DerReader::Any() {
  ByteView body = rest_;
  const std::size_t length = TakeDerHeader(body, status_->dialect).value_or(ByteView::npos);
  Require(length <= body.size());
  if (!status_->good) return {};
  const ByteView whole = rest_.substr(0, rest_.size() - body.size() + length);
  rest_.remove_prefix(whole.size());
  return {static_cast<unsigned char>(whole.front()), body.substr(0, length), whole};
}

DerElement DerReader::Element(unsigned char tag) {
  const DerElement element = Any();
  Require(element.tag == tag);
  return status_->good ? element : DerElement();
}

bool DerReader::SkipExplicitTag(unsigned char number, unsigned char inner_tag) {
  if (!More()) return false;
  const auto tag = static_cast<unsigned char>(rest_.front());
  ByteView inner = rest_;
  const auto length = TakeDerHeader(inner, status_->dialect);
  // A header at the very end is an error whatever its tag, and so is an empty element with this number.
  Require(length && !inner.empty() && (*length > 0 || (tag != ConstructedTag(number) && tag != PrimitiveTag(number))));
  if (tag != ConstructedTag(number) || !Over(inner).Has(inner_tag)) return false;
  rest_ = inner;
  return true;
}

bool DerReader::Boolean() {
  const ByteView content = Content(kDerBoolean);
  Require(content == "\xff" || content == ByteView("\0", 1));
  return content == "\xff";
}

ByteView DerReader::BigInteger(unsigned char tag) {
  const ByteView content = Content(tag);
  const bool padded = content.size() > 1 && content[0] == (IsNegativeInteger(content.substr(1)) ? '\xff' : '\0');
  Require(!content.empty() && !padded);
  return content;
}

std::int64_t DerReader::Integer(unsigned char tag) {
  ByteView content = BigInteger(tag);
  Require(content.size() <= sizeof(std::int64_t));
  std::uint64_t number = IsNegativeInteger(content) ? ~std::uint64_t{0} : 0;
  while (!content.empty()) number = number << 8 | TakeOctet(content);
  return status_->good ? static_cast<std::int64_t>(number) : 0;
}

ByteView DerReader::Oid() {
  const ByteView content = Content(kDerOid);
  Require(!content.empty());
  for (ByteView numbers = content; status_->good && !numbers.empty();) Require(TakeSeptets(numbers).has_value());
  return status_->good ? content : ByteView();
}

ByteView DerReader::Bits(unsigned char tag) {
  ByteView content = Content(tag);
  const unsigned unused = content.empty() ? 8 : TakeOctet(content);
  Require(unused == 0 ||
          (unused < 8 && !content.empty() && static_cast<unsigned char>(content.back()) % (1U << unused) == 0));
  return status_->good ? content : ByteView();
}

std::string DerReader::RightAlignedBits() {
  const ByteView content = DerReader(*this).Content(kDerBitString);
  std::string bits(Bits());
  const unsigned unused = bits.empty() ? 0 : static_cast<unsigned char>(content.front());
  if (unused == 0) return bits;
  unsigned window = 0;
  for (char& octet : bits) {
    window = window << 8 | static_cast<unsigned char>(octet);
    octet = static_cast<char>(window >> unused);
  }
  return bits;
}

std::int64_t DerReader::Time() {
  const bool generalized = Has(kDerGeneralizedTime);
  const auto time = ParseDerTime(Content(generalized ? kDerGeneralizedTime : kDerUtcTime), generalized, *status_);
  Require(time.has_value());
  return time.value_or(0);
}

std::optional<std::string> DerReader::AttributeValue() {
  DerReader typed = *this;
  const DerElement element = Any();
  if (IsTextTag(element.tag)) {
    auto text = DecodeDerText(element, release());
    Require(text.has_value());
    return text;
  }
  if (element.tag == kDerBoolean && release() >= GoRelease::kV1_24) typed.Boolean();
  if (element.tag == kDerInteger) typed.Integer();
  if (element.tag == kDerBitString) typed.Bits();
  if (element.tag == kDerOid) typed.Oid();
  if (element.tag == kDerUtcTime || element.tag == kDerGeneralizedTime) typed.Time();
  return std::nullopt;
}

AlgorithmIdentifier DerReader::Algorithm() {
  DerReader fields = Enter();
  AlgorithmIdentifier algorithm;
  algorithm.oid = fields.Oid();
  if (fields.More()) algorithm.parameters = fields.Any().whole;
  algorithm.has_surplus = fields.More();
  return algorithm;
}

Extension DerReader::NextExtension() {
  DerReader fields = Enter();
  Extension extension;
  extension.oid = fields.Oid();
  extension.critical = fields.Has(kDerBoolean) && fields.Boolean();
  extension.value = fields.Content(kDerOctetString);
  return extension;
}

bool IsOid(ByteView content) {
  bool at_start = true;
  for (const char octet : content) {
    if (at_start && octet == '\x80') return false;
    at_start = (octet & 0x80) == 0;
  }
  return at_start && !content.empty();
}

std::string DottedOid(ByteView content) {
  constexpr std::size_t kMaxShown = 128;
  const std::uint64_t both = TakeSeptets(content).value_or(0);
  const std::uint64_t first = std::min<std::uint64_t>(both / 40, 2);
  std::string text = fmt::format("{}.{}", first, both - 40 * first);
  while (!content.empty() && text.size() < kMaxShown) text += fmt::format(".{}", TakeSeptets(content).value_or(0));
  return text;
}

bool IsAscii(ByteView text) {
  return std::ranges::none_of(text, [](char c) { return (c & 0x80) != 0; });
}

std::string SerialText(ByteView integer) {
  if (IsNegativeInteger(integer)) {
    std::string magnitude = '\0' + std::string(integer);
    unsigned carry = 1;
    for (std::size_t i = integer.size(); i > 0; --i, carry >>= 8) {
      carry += static_cast<unsigned char>(~magnitude[i]);
      magnitude[i] = static_cast<char>(carry);
    }
    return "-" + SerialText(ByteView(magnitude).substr(magnitude.find_first_not_of('\0') - 1));
  }
  if (integer.starts_with('\0')) integer.remove_prefix(1);
  std::string text = integer.empty() ? "0" : base::ToHex(integer);
  for (char& digit : text) digit = digit >= 'a' ? static_cast<char>(digit - 'a' + 'A') : digit;
  return text;
}

}  // namespace grapevine::msp
