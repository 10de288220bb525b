#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "style/rules.h"

namespace grapevine::style {
namespace {

// Words with which a comment begins when the reader has to supply its subject.
constexpr std::array<std::string_view, 20> kHeadless = {
    "Of",    "The same", "Those", "Likewise", "As",       "By", "For", "From", "With", "Without",
    "Whose", "Who",      "Whom",  "Whoever",  "Somebody", "To", "In",  "At",   "On",   "Or"};

bool BeginsWithWords(std::string_view text, std::string_view words) {
  return text.starts_with(words) &&
         (text.size() == words.size() || std::string_view(" ,.:;").contains(text[words.size()]));
}

}  // namespace

Findings CheckComments(std::string_view path, std::string_view source) {
  Findings findings;
  bool follows_comment = false;
  for (int number = 1; !source.empty(); ++number) {
    std::string_view line = source.substr(0, source.find('\n'));
    source.remove_prefix(std::min(line.size() + 1, source.size()));
    line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
    const bool begins_block = !follows_comment && line.starts_with("// ");
    follows_comment = line.starts_with("//");
    if (!begins_block) continue;
    for (const std::string_view words : kHeadless) {
      if (!BeginsWithWords(line.substr(3), words)) continue;
      findings.push_back(
          fmt::format("{}:{}: the comment begins with '{}'; begin with its subject or a verb (CONTRIBUTING.md)", path,
                      number, words));
    }
  }
  return findings;
}

}  // namespace grapevine::style
