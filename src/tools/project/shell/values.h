// The variables of a shell script and the expansion of its words, as far as they follow from the script's text.
//
// A value that only a run would show is a text with a mark, so that the known parts of a word stay usable.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace grapevine::tools::project {

using Words = std::vector<std::string>;
using ShellVariables = std::map<std::string, std::string>;

inline constexpr char kUnknownMark = '\x01';  // It is followed by {NAME}.
inline constexpr char kDoubtMark = '\x02';    // The value is one of several, depending on an unknown condition.
inline constexpr std::size_t kMaxShellValue = 16 << 10;
inline constexpr std::int64_t kMaxShellRounds = 64;  // of a loop

inline std::string UnknownValue(const std::string& name) { return kUnknownMark + ("{" + name + "}"); }
inline bool IsKnown(std::string_view value) { return !value.contains(kUnknownMark); }
inline bool IsCertain(std::string_view value) { return IsKnown(value) && !value.contains(kDoubtMark); }
std::string WithoutDoubt(std::string value);
// Returns the value with ${NAME} for its unknown parts.
std::string ShownWord(std::string value);

class ShellValues {
 public:
  // Nothing stands for a variable that is not set.
  using Changes = std::map<std::string, std::optional<std::string>>;

  // `substitute` returns the output of the commands in $(...). `work` counts the bytes that are handled.
  ShellValues(std::function<std::string(std::string_view)> substitute, std::size_t& work)
      : substitute_(std::move(substitute)), work_(work) {}

  std::string Get(const std::string& name) const;
  std::optional<std::string> Find(const std::string& name) const;
  void Set(const std::string& name, std::optional<std::string> value);
  const ShellVariables& all() const { return variables_; }
  // Performs NAME=VALUE, NAME+=VALUE, NAME[KEY]=VALUE or NAME=(...). Returns false for another word.
  bool Assign(std::string_view word);
  void SetArray(const std::string& name, const Words& values);

  // The arguments are the variable "@", which is not set if they are unknown.
  void SetArguments(const Words& arguments);
  std::optional<Words> Arguments() const;

  // Undo takes back all that was set since the mark, and returns it.
  std::size_t Mark() const { return journal_.size(); }
  Changes Undo(std::size_t mark);
  // Sets what alternative branches have set. A known value wins over unknown ones, and one of several is doubtful.
  void Merge(const std::vector<Changes>& branches);

  std::string Text(std::string_view word);
  // Appends the fields into which a word is split.
  void AddFields(std::string_view word, Words& fields);
  // Evaluates the inside of ((...)).
  std::optional<std::int64_t> Calculate(std::string_view expression, int depth = 0);

 private:
  std::string Expand(std::string_view word, bool is_quoted, bool splits);
  std::string Dollar(std::string_view& rest);
  std::string Parameter(std::string_view form);
  std::string Modify(const std::string& name, std::string value, std::string_view operation);
  Words KeysOf(const std::string& array) const;
  void SetElement(const std::string& array, const std::string& key, const std::string& value);

  std::function<std::string(std::string_view)> substitute_;
  std::size_t& work_;
  ShellVariables variables_;
  std::vector<std::pair<std::string, std::optional<std::string>>> journal_;
  int depth_ = 0;
};

}  // namespace grapevine::tools::project
