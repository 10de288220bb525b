#include "query/pattern_dialect.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>
#include <vector>

namespace grapevine::query {

using base::ByteView;

namespace {

// PCRE2's tables are: the lower case of each byte, its other case, ten sets of bytes, and the flags of each byte.
constexpr std::size_t kTableBytes = 256;
constexpr std::size_t kSetBytes = kTableBytes / 8;
constexpr std::size_t kSetsAt = 2 * kTableBytes;
constexpr std::size_t kFlagsAt = kSetsAt + 10 * kSetBytes;

constexpr std::array<std::uint8_t, kFlagsAt + kTableBytes> MakeLatin1Tables() {
  std::array<std::uint8_t, kFlagsAt + kTableBytes> tables{};
  for (std::size_t byte = 0; byte < kTableBytes; ++byte) {
    const auto within = [&](std::size_t first, std::size_t last) { return byte >= first && byte <= last; };
    const bool upper = within('A', 'Z') || (within(0xc0, 0xde) && byte != 0xd7);
    const bool has_upper = within('a', 'z') || (within(0xe0, 0xfe) && byte != 0xf7);
    const bool lower = has_upper || byte == 0xaa || byte == 0xb5 || byte == 0xba || byte == 0xdf || byte == 0xff;
    const bool letter = upper || lower;
    const bool digit = within('0', '9');
    const bool hexadecimal = digit || within('a', 'f') || within('A', 'F');
    const bool space = byte == ' ' || within('\t', '\r');
    const bool word = letter || digit || byte == '_';
    const bool graph = within('!', '~') || byte >= 0xa0;
    const bool print = graph || byte == ' ';
    const bool punctuation = graph && !letter && !digit;

    tables[byte] = static_cast<std::uint8_t>(upper ? byte + 0x20 : byte);
    tables[kTableBytes + byte] = static_cast<std::uint8_t>(upper || has_upper ? byte ^ 0x20 : byte);
    const std::array sets = {space, hexadecimal, digit, upper, lower, word, graph, print, punctuation, !print};
    for (std::size_t i = 0; i < sets.size(); ++i) {
      if (sets[i]) tables[kSetsAt + i * kSetBytes + byte / 8] |= static_cast<std::uint8_t>(1U << (byte % 8));
    }
    const std::array flags = {space, letter, lower, digit, word};
    for (std::size_t i = 0; i < flags.size(); ++i) {
      if (flags[i]) tables[kFlagsAt + byte] |= static_cast<std::uint8_t>(1U << i);
    }
  }
  return tables;
}

constexpr auto kLatin1Tables = MakeLatin1Tables();

// Returns the size of the part with which the rest of a pattern begins: a quotation, an escape, a class or one byte.
std::size_t SizeOfPart(ByteView rest, bool is_in_brackets) {
  if (rest.starts_with("\\Q")) return std::min(rest.find("\\E"), rest.size());
  if (rest.starts_with('\\')) return rest.starts_with("\\c") ? 3 : 2;
  if (is_in_brackets && rest.starts_with("[:")) {
    const std::size_t end = rest.find_first_not_of("^abcdefghijklmnopqrstuvwxyz", 2);
    if (end != ByteView::npos && rest.substr(end).starts_with(":]")) return end + 2;
  }
  for (const ByteView beginning : {"[^]", "[]"}) {  // this bracket closes nothing
    if (!is_in_brackets && rest.starts_with(beginning)) return beginning.size();
  }
  return 1;
}

bool IsEscapeOf(ByteView part, ByteView letters) {
  return part.size() == 2 && part[0] == '\\' && letters.find(part[1]) != ByteView::npos;
}

// Returns what the text begins with, as long as it consists of these bytes.
ByteView PrefixOf(ByteView text, ByteView bytes) { return text.substr(0, text.find_first_not_of(bytes)); }

// Returns whether the text begins with {N}, {N,} or {N,M}, the only repetitions in braces that PCRE2 10.42 has.
bool BeginsWithRepetition(ByteView text) {
  constexpr ByteView kDigits = "0123456789";
  const std::size_t least = PrefixOf(text.substr(1), kDigits).size();
  text.remove_prefix(1 + least);
  if (text.starts_with(',')) text.remove_prefix(1 + PrefixOf(text.substr(1), kDigits).size());
  return least > 0 && text.starts_with('}');
}

// Returns whether the braces of \p name a case of letters. PCRE2 reads such names loosely.
bool NamesCase(ByteView braces) {
  std::string name;
  for (const char c : braces) {
    if (!ByteView("{^ \t-_").contains(c)) name += static_cast<char>(kLatin1Tables[static_cast<std::uint8_t>(c)]);
  }
  return name == "lu" || name == "ll" || name == "lt";
}

// Goes through a pattern once, for WithOlderMeaning. What is wrong in every release is left for PCRE2 to refuse.
class OlderMeaning {
 public:
  explicit OlderMeaning(ByteView pattern) : rest_(pattern) {}

  base::Result<std::string> Rewrite() {
    const std::size_t size = rest_.size();
    while (!rest_.empty()) {
      if (!TakePart()) {
        return base::Fail(base::ErrorCode::kInvalid, "syntax that is newer than PCRE2 10.42 at character {}",
                          size - rest_.size());
      }
    }
    return std::move(rewritten_);
  }

 private:
  // Each function takes something from the rest of the pattern, or returns false for newer syntax.
  bool TakePart() {
    const ByteView part = rest_.substr(0, SizeOfPart(rest_, is_in_brackets_));
    if (IsEscapeOf(part, is_in_brackets_ ? "opPx" : "gkNopPx")) return TakeEscape(part[1]);
    if (is_in_brackets_) return part == "]" ? CloseBrackets() : Copy(part.size());
    if (part.starts_with('[')) {
      is_in_brackets_ = true;
      brackets_at_ = rewritten_.size();
    } else if (part == "(") {
      return TakeGroup();
    } else if (part == ")" && has_comments_.size() > 1) {
      has_comments_.pop_back();
    } else if (part == "#" && has_comments_.back()) {
      return CopyThrough('\n');
    } else if (part == "{" && !BeginsWithRepetition(rest_)) {
      rewritten_ += '\\';
    }
    return Copy(part.size());
  }

  bool TakeEscape(char letter) {
    const ByteView after = rest_.substr(2);
    if (!after.starts_with('{')) {
      Copy(2);
      if (letter == 'x' && PrefixOf(after.substr(0, 1), "0123456789abcdefABCDEF").empty()) rewritten_ += "00";
      return true;
    }
    const ByteView braces = after.substr(0, after.find('}'));
    if (letter != 'p' && letter != 'P') {
      if (braces.find_first_of(" \t") != ByteView::npos || braces.starts_with("{,")) return false;
      return CopyThrough('}');
    }
    if (braces.find('^', 2) != ByteView::npos) return false;
    if (!may_ignore_case_ || braces == after || !NamesCase(braces)) return CopyThrough('}');
    const std::string property(rest_.substr(0, 2 + braces.size() + 1));
    rest_.remove_prefix(property.size());
    if (is_in_brackets_) cases_in_brackets_ += property;
    rewritten_ += is_in_brackets_ ? "\\P{Any}" : "(?-i:" + property + ")";  // \P{Any} holds the place, and is empty
    return true;
  }

  // Options cannot change within brackets, so the properties of case get brackets of their own.
  bool CloseBrackets() {
    is_in_brackets_ = false;
    Copy(1);
    if (cases_in_brackets_.empty()) return true;
    const std::string cases = "(?-i:[" + std::exchange(cases_in_brackets_, {}) + "])";
    const bool is_negated = rewritten_[brackets_at_ + 1] == '^';
    rewritten_.insert(brackets_at_, is_negated ? "(?>(?!" + cases + ")" : "(?>" + cases + "|");
    rewritten_ += ')';
    return true;
  }

  bool TakeGroup() {
    for (const ByteView newer : {"(?[", "(*scs:", "(*scan_substring:", "(*CASELESS_RESTRICT)", "(*TURKISH_CASING)"}) {
      if (rest_.starts_with(newer)) return false;
    }
    // Comments and verbs such as (*MARK:NAME) have any text. Groups such as (*atomic:...) begin with a small letter.
    const bool is_verb = rest_.starts_with("(*") && rest_.size() > 2 && (rest_[2] < 'a' || rest_[2] > 'z');
    if (is_verb || rest_.starts_with("(?#")) return CopyThrough(')');
    const ByteView options = rest_.starts_with("(?") ? PrefixOf(rest_.substr(2), "^-aimnrsxJU") : ByteView();
    if (options.find_first_of("ar") != ByteView::npos) return false;
    may_ignore_case_ = may_ignore_case_ || options.contains('i');
    bool has_comments = has_comments_.back() && !options.starts_with('^');
    if (options.contains('x')) has_comments = options.rfind('x') < options.find('-');
    if (!options.empty() && rest_.substr(2 + options.size()).starts_with(')')) {
      has_comments_.back() = has_comments;
      return CopyThrough(')');
    }
    has_comments_.push_back(has_comments);
    return Copy(1);
  }

  bool Copy(std::size_t size) {
    const ByteView part = rest_.substr(0, size);
    rewritten_ += part;
    rest_.remove_prefix(part.size());
    return true;
  }
  bool CopyThrough(char last) { return Copy(std::min(rest_.find(last), rest_.size()) + 1); }

  ByteView rest_;
  std::string rewritten_;
  bool is_in_brackets_ = false;
  std::size_t brackets_at_ = 0;  // where the open bracket is in `rewritten_`
  std::string cases_in_brackets_;
  bool may_ignore_case_ = false;
  std::vector<bool> has_comments_ = {false};  // whether (?x) is in force, for the pattern and each open group
};

}  // namespace

const std::uint8_t* Latin1Tables() { return kLatin1Tables.data(); }

base::Result<std::string> WithOlderMeaning(ByteView pattern) { return OlderMeaning(pattern).Rewrite(); }

std::string WithLiteralsEscaped(ByteView pattern) {
  std::string escaped;
  bool is_in_brackets = false;
  bool is_behind_class = false;
  while (!pattern.empty()) {
    const ByteView part = pattern.substr(0, SizeOfPart(pattern, is_in_brackets));
    pattern.remove_prefix(part.size());
    if (IsEscapeOf(part, "FIJMOTYijmqy89") || (is_in_brackets && IsEscapeOf(part, "ABCGKRXZgkz"))) {
      escaped += part[1];
    } else {
      if (is_behind_class && part == "-") escaped += '\\';
      escaped += part;
    }
    is_behind_class = is_in_brackets && (IsEscapeOf(part, "dDhHsSvVwW") || part.starts_with("[:"));
    is_in_brackets = is_in_brackets ? part != "]" : part.starts_with('[');
  }
  return escaped;
}

}  // namespace grapevine::query
