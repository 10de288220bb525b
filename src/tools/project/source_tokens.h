// Splits source code into names, string literals and signs, well enough for JavaScript, Go, Java and Python.
// Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace grapevine::tools::project {

struct SourceToken {
  enum class Kind { kName, kString, kSign };
  Kind kind = Kind::kSign;
  std::string_view text;  // a string has no quotes; a name may have dots
  int line = 0;

  bool Is(char sign) const { return kind == Kind::kSign && text[0] == sign; }
};

// The tokens point into `text`. Comments are left out.
std::vector<SourceToken> SourceTokensOf(std::string_view text, bool is_python);

}  // namespace grapevine::tools::project
