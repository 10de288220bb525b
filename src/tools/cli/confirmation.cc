#include "cli/confirmation.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <iostream>

#include "base/ascii.h"
#include "base/escaping.h"

namespace grapevine::tools {

base::Result<void> Confirm(const std::vector<std::string>& matters, bool is_confirmed, std::ostream& err) {
  if (matters.empty() || is_confirmed) return {};
  if (isatty(STDIN_FILENO) == 0) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "nothing was done, because this needs confirmation; add --yes if it is meant:\n  {}",
                      fmt::join(matters, "\n  "));
  }
  return AskToGoOn(err);
}

base::Result<void> AskToGoOn(std::ostream& err) {
  err << "Go on? [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  answer = base::ToLower(base::Trim(answer));
  if (answer == "y" || answer == "yes") return {};
  return base::Fail(base::ErrorCode::kCancelled, "nothing was done");
}

std::string QuotedForShell(const std::string& word) {
  const auto has_only = [&](std::string_view others) {
    return std::ranges::all_of(
        word, [&](unsigned char c) { return std::isalnum(c) != 0 || others.contains(static_cast<char>(c)); });
  };
  if (!word.empty() && has_only("_-+=.,:/@")) return word;
  if (has_only("_-+=.,:/@'() ")) return '"' + word + '"';
  return base::QuoteForShell(word);
}

}  // namespace grapevine::tools
