#include "base/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/ascii.h"

namespace grapevine::base {

bool HasOnlyCarriageReturns(std::string_view text) { return !Trim(text).contains('\n') && Trim(text).contains('\r'); }

std::string FindInvisibleCause(std::string_view text, int line) {
  for (int number = 1; number <= line && !text.empty(); ++number) {
    const std::string_view content = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(content.size() + 1, text.size()));
    if (content.substr(0, content.find_first_not_of(" \t")).contains('\t')) {
      return fmt::format("; line {} is indented with a tab, where YAML wants blanks", number);
    }
    if (content.starts_with("```")) return fmt::format("; line {} is of Markdown; remove it", number);
    if (content.contains("\u00a0")) return fmt::format("; line {} has a no-break space; type it again", number);
    if (number == line && ToLower(content).contains("\\ud8")) {
      return fmt::format("; line {} escapes a character as two surrogates; write the character itself", number);
    }
  }
  return {};
}

}  // namespace grapevine::base
