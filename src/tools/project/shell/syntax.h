// The syntax tree of a shell script. The parser accepts any text, and skips what is not Bash. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace grapevine::tools::project {

inline constexpr int kMaxShellNesting = 40;

struct ShellNode {
  enum class Kind {
    kCommand,   // words, without redirections
    kList,      // children, each with its joint
    kPipeline,  // children
    kSubshell,  // one child
    kIf,        // children: condition, body, and perhaps the alternative
    kWhile,     // children: condition and body
    kFor,       // words: the variable and its values, or "((A;B;C))"; one child
    kCase,      // words: the subject; children: lists whose words are their patterns
    kFunction,  // words: the name; one child
  };
  enum class Joint { kAlways, kAnd, kOr };

  Kind kind = Kind::kList;
  int line = 0;
  Joint joint = Joint::kAlways;
  bool is_negated = false;
  std::vector<std::string> words{};  // as written, with their quotes
  std::vector<ShellNode> children{};
  std::string input{};  // the word behind <<<, a here-document as a word, or the file that a loop reads
};

ShellNode ParseShell(std::string_view text, int first_line = 1);

// Returns the position behind the quotation or the brackets that begin at `start`, or the end of the text.
std::size_t SkipShellGroup(std::string_view text, std::size_t start, int depth = 0);

}  // namespace grapevine::tools::project
