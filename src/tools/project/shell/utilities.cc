#include "project/shell/utilities.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "base/ascii.h"

namespace grapevine::tools::project {
namespace {

Truth CompareWords(const std::string& a, const std::string& sign, const std::string& b) {
  if (sign == "=" || sign == "==" || sign == "!=") return (a == b || MatchesGlob(b, a)) == (sign != "!=");
  const auto x = base::ParseNumber<std::int64_t>(a);
  const auto y = base::ParseNumber<std::int64_t>(b);
  if (!x || !y || !sign.starts_with('-')) return std::nullopt;
  return *x == *y ? IsOneOf(sign, {"-eq", "-le", "-ge"}) : sign == "-ne" || sign.starts_with(*x < *y ? "-l" : "-g");
}

std::string OutputOfSeq(const Words& words) {
  const auto first = words.size() == 2 ? 1 : base::ParseNumber<int>(words[1]);
  const auto last = base::ParseNumber<int>(words.back());
  if (!first || !last || words.size() > 3 || std::int64_t{*last} - *first >= kMaxShellRounds)
    return UnknownValue("seq");
  std::string text;
  for (std::int64_t i = *first; i <= *last; ++i) text += std::to_string(i) + "\n";
  return text;
}

std::string OutputOfCut(const Words& words, const std::string& input) {
  const std::string options = fmt::format("{}", fmt::join(WordsFrom(words, 1), ""));
  if (options.size() != std::string_view("-d:-f1").size() || !options.starts_with("-d")) return UnknownValue("cut");
  const auto fields = FieldsOf(input, options[2]);
  const auto index = static_cast<std::size_t>(options.back() - '1');
  return index < fields.size() ? std::string(fields[index]) : UnknownValue("cut");
}

// Knows only s/TEXT/TEXT/ without special characters.
std::string OutputOfSed(const std::string& script, std::string input) {
  if (!MatchesGlob("s/?*/*/*", script) || script.find_first_of("\\[*^$&;") != script.npos) return UnknownValue("sed");
  const auto [from, rest] = CutAt(script.substr(2), '/');
  const auto [to, flags] = CutAt(rest, '/');
  if (from.empty() || !IsKnown(from) || to.size() * input.size() > kMaxShellValue) return UnknownValue("sed");
  if (flags == "g" || !input.contains(from)) return ReplaceAll(input, from, to);
  return input.replace(input.find(from), from.size(), to);
}

}  // namespace

std::string ShellPath(const std::string& folder, const std::string& written) {
  const bool is_whole = written.starts_with('/') || written.starts_with('~') || written.starts_with(kUnknownMark);
  std::string path =
      std::filesystem::path(WithoutDoubt(is_whole ? written : folder + "/" + written)).lexically_normal();
  if (path.ends_with('/')) path.pop_back();
  return path;
}

std::optional<std::string> InProject(const std::string& absolute) {
  if (!IsWithin(absolute, kShellRoot) || !IsKnown(absolute)) return std::nullopt;
  return absolute.substr(std::min(absolute.size(), kShellRoot.size() + 1));
}

Truth EvaluateTest(const Words& words, const ProjectFiles& files, const std::string& folder) {
  if (words.empty()) return false;
  if (words.size() > kMaxShellRounds || std::ranges::count(words, "(") > 0) return std::nullopt;
  for (const bool is_or : {true, false}) {
    const auto sign = std::ranges::find_if(
        words, [&](const std::string& word) { return word == (is_or ? "-o" : "-a") || word == (is_or ? "||" : "&&"); });
    if (sign == words.end() || words.size() <= 3) continue;
    const Truth a = EvaluateTest({words.begin(), sign}, files, folder);
    const Truth b = EvaluateTest({sign + 1, words.end()}, files, folder);
    return a == is_or || b == is_or ? Truth(is_or) : a && b ? Truth(!is_or) : std::nullopt;
  }
  if (words[0] == "!") {
    const Truth inner = EvaluateTest(WordsFrom(words, 1), files, folder);
    return inner ? Truth(!*inner) : inner;
  }
  if (!std::ranges::all_of(words, IsCertain) || words.size() > 3) return std::nullopt;
  if (words.size() == 1) return !words[0].empty();
  if (words.size() == 3) return CompareWords(words[0], words[1], words[2]);
  if (words[0] == "-z" || words[0] == "-n") return words[1].empty() == (words[0] == "-z");
  // Scripts make and remove files, so only sources are sure to exist.
  const auto path = InProject(ShellPath(folder, words[1]));
  if (!path || ContainsAny(*path, {"rganizations", "crypto", "artifacts", ".block", ".tar", ".tgz"}))
    return std::nullopt;
  return (words[0] == "-d" ? files.HasFolder(*path) : files.paths.contains(*path)) ? Truth(true) : std::nullopt;
}

std::string OutputOf(const Words& words, const std::string& input, const std::string& folder) {
  const std::string& program = words[0];
  const std::string& last = words.back();
  if (program == "pwd") return folder;
  if (words.size() == 1) return UnknownValue(program);
  if (program == "echo")
    return fmt::format("{}\n", fmt::join(WordsFrom(words, IsOneOf(words[1], {"-n", "-e"}) ? 2 : 1), " "));
  if (program == "printf" && words.size() == 3 && IsOneOf(words[1], {"%s", "%s\\n"})) return last + "\n";
  if (program == "dirname" && last.contains('/')) return ParentOf(last);
  if (program == "basename" && words.size() == 2) return LastPartOf(base::Trim(last, "/"));
  if (program == "realpath" || program == "readlink") return ShellPath(folder, last);
  if (program == "which" || (program == "command" && words[1] == "-v")) return last + kDoubtMark;
  if (program == "git" && last == "--show-toplevel") return std::string(kShellRoot);
  if (program == "sed" && words.size() == 2) return OutputOfSed(last, input);
  // A keystore has one file, so a pattern can stand for its name.
  if (program == "ls" && last.contains("keystore")) return last.contains('*') ? last : "*";
  if (program == "find" && words[1].contains("keystore")) return words[1] + "/*";
  if (program == "head" && input.contains('*')) return input;
  if (program == "seq") return OutputOfSeq(words);
  if (program == "cut" && IsKnown(input)) return OutputOfCut(words, input);
  if (program == "tr" && words[1].starts_with('-')) return UnknownValue(program);
  if (program == "tr" && IsOneOf(last, {"[:lower:]", "a-z"})) return base::ToLower(input);
  if (program == "tr" && IsOneOf(last, {"[:upper:]", "A-Z"})) return UpperCase(input);
  return UnknownValue(program);
}

}  // namespace grapevine::tools::project
