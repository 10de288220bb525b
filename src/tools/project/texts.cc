#include "project/texts.h"

#include <fmt/ranges.h>
#include <fnmatch.h>

#include <algorithm>

namespace grapevine::tools::project {

bool IsOneOf(std::string_view text, std::initializer_list<std::string_view> others) {
  return std::find(others.begin(), others.end(), text) != others.end();
}

bool ContainsAny(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::any_of(parts.begin(), parts.end(), [&](std::string_view part) { return text.contains(part); });
}

bool MatchesGlob(const std::string& pattern, const std::string& text) {
  return fnmatch(pattern.c_str(), text.c_str(), 0) == 0;
}

std::string ReplaceAll(std::string_view text, std::string_view from, std::string_view to) {
  std::string replaced;
  for (std::size_t at = 0; (at = text.find(from)) != text.npos; text.remove_prefix(at + from.size()))
    replaced.append(text.substr(0, at)).append(to);
  return replaced.append(text);
}

std::string UpperCase(std::string text) {
  for (char& c : text) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return text;
}

std::pair<std::string, std::string> CutAt(std::string_view text, char separator) {
  const std::size_t at = text.find(separator);
  return {std::string(text.substr(0, at)), std::string(at == text.npos ? "" : text.substr(at + 1))};
}

std::vector<std::string_view> FieldsOf(std::string_view text, char separator) {
  std::vector<std::string_view> fields;
  for (; !text.empty(); text.remove_prefix(std::min(fields.back().size() + 1, text.size())))
    fields.push_back(text.substr(0, text.find(separator)));
  return fields;
}

std::vector<std::string> WordsFrom(const std::vector<std::string>& words, std::size_t first) {
  return {words.begin() + static_cast<std::ptrdiff_t>(std::min(first, words.size())), words.end()};
}

void AddOnce(std::vector<std::string>& list, const std::string& text) {
  if (std::ranges::find(list, text) == list.end()) list.push_back(text);
}

std::string SomeOf(const std::vector<std::string>& items) {
  constexpr std::size_t kShownItems = 8;
  if (items.size() <= kShownItems) return fmt::format("{}", fmt::join(items, ", "));
  return fmt::format("{} and {} more", fmt::join(items.begin(), items.begin() + kShownItems, ", "),
                     items.size() - kShownItems);
}

}  // namespace grapevine::tools::project
