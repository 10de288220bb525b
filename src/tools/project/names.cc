#include "project/names.h"

#include <algorithm>

#include "base/ascii.h"
#include "client/printable.h"

namespace grapevine::tools::project {

bool IsPlainName(const std::string& text) {
  return !text.empty() && text.size() <= kMaxPlainName && IsWordLetter(text[0]) && text[0] != '_' &&
         std::ranges::all_of(text, [](char c) { return IsWordLetter(c) || c == '.' || c == '-'; });
}

bool IsTlsName(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '*' || c == ':'; }, 'a');
  return IsPlainName(text);
}

bool IsSubjectText(const std::string& text) {
  return !text.empty() && text.size() <= kMaxSubjectText && Printable(text) == text;
}

std::string Folded(const std::string& name) {
  std::string folded = base::ToLower(name);
  std::erase_if(folded, [](char c) { return c == '_' || !IsWordLetter(c); });
  return folded;
}

}  // namespace grapevine::tools::project
