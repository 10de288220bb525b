// Small operations on the texts and lists that the readers of a project share. Pure functions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace grapevine::tools::project {

bool IsOneOf(std::string_view text, std::initializer_list<std::string_view> others);
bool ContainsAny(std::string_view text, std::initializer_list<std::string_view> parts);
// Matches as a shell's `case` does.
bool MatchesGlob(const std::string& pattern, const std::string& text);
// Precondition: `from` is not empty.
std::string ReplaceAll(std::string_view text, std::string_view from, std::string_view to);
std::string UpperCase(std::string text);
// Returns the parts before and behind the first separator; without one the second part is empty.
std::pair<std::string, std::string> CutAt(std::string_view text, char separator);
// Returns the parts between separators, also the empty ones but for the last.
std::vector<std::string_view> FieldsOf(std::string_view text, char separator);
// Returns all lines, also the empty ones.
inline std::vector<std::string_view> LinesOf(std::string_view text) { return FieldsOf(text, '\n'); }
std::vector<std::string> WordsFrom(const std::vector<std::string>& words, std::size_t first);
// Appends the text unless the list has it.
void AddOnce(std::vector<std::string>& list, const std::string& text);
// Joins the first few items for a comment, and counts the others.
std::string SomeOf(const std::vector<std::string>& items);

}  // namespace grapevine::tools::project
