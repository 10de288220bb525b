#include "project/source_tokens.h"

#include <algorithm>

#include "project/names.h"

namespace grapevine::tools::project {

std::vector<SourceToken> SourceTokensOf(std::string_view text, bool is_python) {
  std::vector<SourceToken> tokens;
  for (int line = 1; !text.empty();) {
    const char c = text[0];
    std::size_t end = 1;
    if (IsWordLetter(c)) {
      while (end < text.size() && (IsWordLetter(text[end]) || text[end] == '.')) ++end;
      tokens.push_back({SourceToken::Kind::kName, text.substr(0, end), line});
    } else if (c == '"' || c == '\'' || c == '`') {
      while (end < text.size() && text[end] != c && (c == '`' || text[end] != '\n')) end += text[end] == '\\' ? 2U : 1U;
      tokens.push_back({SourceToken::Kind::kString, text.substr(1, end - 1), line});
      ++end;
    } else if (c > ' ') {
      if (text.starts_with(is_python ? "#" : "//")) end = text.find('\n');
      if (text.starts_with("/*")) end = std::min(text.find("*/"), text.size()) + 2;
      if (end == 1) tokens.push_back({SourceToken::Kind::kSign, text.substr(0, 1), line});
    }
    for (const char passed : text.substr(0, end)) line += passed == '\n' ? 1 : 0;
    text.remove_prefix(std::min(end, text.size()));
  }
  return tokens;
}

}  // namespace grapevine::tools::project
