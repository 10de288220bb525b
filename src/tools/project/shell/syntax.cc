#include "project/shell/syntax.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "project/project_files.h"

namespace grapevine::tools::project {
namespace {

class ShellParser {
 public:
  ShellParser(std::string_view text, int line) : text_(text), line_(line) { Next(); }

  ShellNode Script() {
    ShellNode script;
    for (; !token_.empty(); Next()) {
      ShellNode part = List(0);
      for (ShellNode& child : part.children) script.children.push_back(std::move(child));
    }
    return script;
  }

 private:
  using Kind = ShellNode::Kind;

  std::size_t EndOfLine(std::size_t from) const { return std::min(text_.find('\n', from), text_.size()); }

  void MoveTo(std::size_t end) {
    for (; at_ < std::min(end, text_.size()); ++at_) line_ += text_[at_] == '\n' ? 1 : 0;
  }

  std::size_t EndOfWord() const {
    std::size_t end = at_;
    while (end < text_.size()) {
      const char c = text_[end];
      const char before = end > at_ ? text_[end - 1] : ' ';
      if (c == '"' || c == '\'' || c == '`' || (c == '{' && before == '$') ||
          (c == '(' && (before == '$' || before == '='))) {
        end = SkipShellGroup(text_, end);
      } else if (std::string_view(" \t\n;&|()<>").contains(c)) {
        break;
      } else {
        end += c == '\\' ? 2 : 1;
      }
    }
    return std::min(end, text_.size());
  }

  // Reads the next token, which is empty at the end of the text.
  void Next() {
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (c != ' ' && c != '\t' && c != '#' && text_.substr(at_, 2) != "\\\n") break;
      MoveTo(c == '#' ? EndOfLine(at_) : at_ + (c == '\\' ? 2 : 1));
    }
    if (IsOneOf(text_.substr(at_, 2), {"1>", "2>", "&>"})) ++at_;
    token_line_ = line_;
    const std::string_view two = text_.substr(at_, 2);
    std::size_t end = two == "(("                  ? SkipShellGroup(text_, at_)
                      : two == "<(" || two == ">(" ? SkipShellGroup(text_, at_ + 1)
                                                   : EndOfWord();
    is_word_ = end > at_;
    if (!is_word_) {
      end += IsOneOf(text_.substr(at_, 3), {"<<<", "<<-"})              ? 3U
             : IsOneOf(two, {"&&", "||", ";;", "<<", ">>", ">&", "<&"}) ? 2U
                                                                        : 1U;
    }
    token_ = text_.substr(at_, end - at_);
    MoveTo(token_ == "\n" ? std::max(end, document_end_) : end);
  }

  bool Take(std::string_view token) {
    if (token_ != token) return false;
    Next();
    return true;
  }

  std::string TakeWord() {
    std::string word(token_);
    Next();
    return word;
  }

  void SkipSeparators() {
    while (token_ == "\n" || token_ == ";" || token_ == "&") Next();
  }

  std::string HereDocument() {
    const std::string_view mark = base::Trim(token_, "'\"\\");
    const char quote = mark == token_ ? '"' : '\'';
    std::string word(1, quote);
    for (std::size_t start = document_end_ > at_ ? document_end_ : EndOfLine(at_) + 1; start < text_.size();
         start = document_end_) {
      document_end_ = EndOfLine(start) + 1;
      const std::string_view line = text_.substr(start, document_end_ - start);
      if (base::Trim(line) == mark) break;
      word += ReplaceAll(line, std::string(1, quote), quote == '"' ? "\\\"" : "'\\''");
    }
    return word + quote;
  }

  bool TakeRedirection(ShellNode& node) {
    if (is_word_ || !(token_.starts_with('<') || token_.starts_with('>'))) return false;
    const std::string sign = TakeWord();
    if (!is_word_) return true;
    if (sign == "<" && node.kind == Kind::kWhile) node.input = token_;
    if (sign.starts_with("<<")) node.input = sign == "<<<" ? std::string(token_) : HereDocument();
    Next();
    return true;
  }

  ShellNode List(int depth) {
    ShellNode list;
    auto joint = ShellNode::Joint::kAlways;
    for (SkipSeparators(); !IsOneOf(token_, {"", "then", "elif", "else", "fi", "do", "done", "esac", "}", ")", ";;"});
         SkipSeparators()) {
      const bool is_negated = Take("!");
      ShellNode pipeline{.kind = Kind::kPipeline, .line = token_line_};
      do {
        SkipSeparators();
        ShellNode& node = pipeline.children.emplace_back(Statement(depth + 1));
        while (TakeRedirection(node)) {
        }
      } while (Take("|"));
      ShellNode& added =
          list.children.emplace_back(std::move(pipeline.children.size() == 1 ? pipeline.children[0] : pipeline));
      added.joint = joint;
      added.is_negated = is_negated;
      joint = Take("&&") ? ShellNode::Joint::kAnd : Take("||") ? ShellNode::Joint::kOr : ShellNode::Joint::kAlways;
    }
    return list;
  }

  ShellNode ListUpTo(std::string_view end, int depth) {
    ShellNode list = List(depth);
    Take(end);
    return list;
  }

  void ReadIf(ShellNode& node, int depth) {
    node.kind = Kind::kIf;
    node.children.push_back(ListUpTo("then", depth));
    node.children.push_back(List(depth));
    if (token_ == "elif") return node.children.push_back(Statement(depth + 1));
    if (Take("else")) node.children.push_back(List(depth));
    Take("fi");
  }

  void ReadFor(ShellNode& node, int depth) {
    node.kind = Kind::kFor;
    node.words.push_back(TakeWord());
    if (!Take("in")) node.words.emplace_back("\"$@\"");
    while (is_word_ && token_ != "do") node.words.push_back(TakeWord());
    SkipSeparators();
    Take("do");
    node.children.push_back(ListUpTo("done", depth));
  }

  void ReadCase(ShellNode& node, int depth) {
    node.kind = Kind::kCase;
    node.words.push_back(TakeWord());
    SkipSeparators();
    Take("in");
    for (SkipSeparators(); !Take("esac"); SkipSeparators()) {
      std::vector<std::string> patterns;
      Take("(");
      for (; is_word_; Take("|")) patterns.push_back(TakeWord());
      if (!Take(")")) return;
      node.children.emplace_back(ListUpTo(";;", depth)).words = std::move(patterns);
    }
  }

  void ReadCommandOrFunction(ShellNode& node, int depth) {
    const bool is_function = Take("function");
    const bool is_test = token_ == "[[";
    while (is_test && !IsOneOf(token_, {"", "]]", ";", "then"})) {
      if (!Take("\n")) node.words.push_back(TakeWord());
    }
    do {
      while (is_word_ && (!is_function || node.words.empty())) node.words.push_back(TakeWord());
    } while (TakeRedirection(node));
    if (node.words.size() != 1 || !((Take("(") && Take(")")) || is_function)) return;
    node.kind = Kind::kFunction;
    SkipSeparators();
    node.children.push_back(Statement(depth + 1));
  }

  ShellNode Statement(int depth) {
    ShellNode node{.kind = Kind::kCommand, .line = token_line_};
    if (depth > kMaxShellNesting) {
      Next();
    } else if (Take("{")) {
      return ListUpTo("}", depth);
    } else if (Take("(")) {
      node.kind = Kind::kSubshell;
      node.children.push_back(ListUpTo(")", depth));
    } else if (Take("if") || Take("elif")) {
      ReadIf(node, depth);
    } else if (token_ == "while" || token_ == "until") {
      node.kind = Kind::kWhile;
      const bool is_until = TakeWord() == "until";
      node.children.emplace_back(ListUpTo("do", depth)).is_negated = is_until;
      node.children.push_back(ListUpTo("done", depth));
    } else if (Take("for") || Take("select")) {
      ReadFor(node, depth);
    } else if (Take("case")) {
      ReadCase(node, depth);
    } else {
      ReadCommandOrFunction(node, depth);
    }
    return node;
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::size_t document_end_ = 0;  // of the here-documents that follow the current line
  int line_;
  std::string_view token_;
  int token_line_ = 0;
  bool is_word_ = false;
};

}  // namespace

std::size_t SkipShellGroup(std::string_view text, std::size_t start, int depth) {
  const char open = text[start];
  const char close = open == '(' ? ')' : open == '{' ? '}' : open;
  for (std::size_t at = start + 1; at < text.size() && depth < kMaxShellNesting;) {
    const char c = text[at];
    if (c == close) return at + 1;
    const bool is_expansion = open != '\'' && text[at - 1] == '$' && (c == '(' || c == '{');
    if (is_expansion || (open != close && (c == open || c == '"' || c == '\''))) {
      at = SkipShellGroup(text, at, depth + 1);
    } else if (open == '(' && c == '#' && (text[at - 1] == ' ' || text[at - 1] == '\n')) {
      at = text.find('\n', at);
    } else {
      at += c == '\\' && open != '\'' ? 2 : 1;
    }
  }
  return text.size();
}

ShellNode ParseShell(std::string_view text, int first_line) { return ShellParser(text, first_line).Script(); }

}  // namespace grapevine::tools::project
