#include "project/shell/script_sources.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "project/names.h"
#include "project/project_files.h"

namespace grapevine::tools::project {
namespace {

// Turns each OPEN NAME CLOSE into ${NAME}.
std::string WithShellVariables(std::string_view line, std::string_view open, char close) {
  std::string converted;
  for (std::size_t at = 0; (at = line.find(open)) != line.npos;) {
    converted += line.substr(0, at);
    line.remove_prefix(at + open.size());
    const std::string name = CutAt(line.substr(0, kMaxPlainName + 1), close).first;
    const bool is_variable = IsPlainName(name) && name.size() < line.size();
    converted += is_variable ? "${" + ReplaceAll(name, "-", "_") + "}" : std::string(open);
    if (is_variable) line.remove_prefix(name.size() + 1);
  }
  return converted.append(line);
}

std::string CommandOfMakefile(const std::string& whole) {
  const std::string line = ReplaceAll(
      ReplaceAll(WithShellVariables(ReplaceAll(whole, "$(CURDIR)", "${PWD}"), "$(", ')'), "$(shell ", "$("), "$$", "$");
  if (line.starts_with('\t')) return "( " + std::string(base::Trim(line, "\t @-")) + "\n)";
  const auto [name, value] = CutAt(CutAt(line, '#').first, '=');
  if (value.empty()) return "";
  return std::string(base::Trim(name, " \t:?+")) + (name.ends_with('+') ? "+=\" " : "=\"") +
         std::string(base::Trim(value, " \t\"")) + "\"";
}

std::string CommandOfPackage(const std::string& line) {
  if (!ContainsAny(line, {".sh", "compose"})) return "";
  const auto value = nlohmann::json::parse(
      std::string(base::Trim(CutAt(line.substr(line.find("\":") + 1), ':').second, " \t,}")), nullptr, false);
  return value.is_string() ? "( " + value.get<std::string>() + "\n)" : "";
}

// Prose is harmless, since its first word is no program of Fabric. So each line counts, or its parts in backticks.
std::string CommandOfDocument(const std::string& whole) {
  std::string line = WithShellVariables(ReplaceAll(ReplaceAll(whole, "<br>", " "), "```", "`"), "<", '>');
  if (line.contains('`')) {
    const std::vector<std::string> parts = SplitAt(" " + line, "`");
    line.clear();
    for (std::size_t i = 1; i < parts.size(); i += 2) line += parts[i] + ";";
  }
  line = base::Trim(line, " \t>*-");
  if (line.starts_with("$ ")) line.erase(0, 2);
  const std::size_t call = line.find(" ./");
  const bool is_prose = call != line.npos && line[0] >= '0' && line[0] <= 'Z' && line.find('=') > call;
  return is_prose ? line.substr(call) : line;
}

}  // namespace

bool IsDocument(const std::string& path) {
  const std::string name = base::ToLower(LastPartOf(path));
  return name.ends_with(".md") || name.starts_with("readme") ||
         (name.ends_with(".txt") && ContainsAny(name, {"command", "step", "instruction", "setup"}));
}

bool MayBeScript(const std::string& path) {
  return path.ends_with(".sh") || path.ends_with(".bash") || LastPartOf(path) == "package.json" ||
         (!LastPartOf(path).contains('.') && !ContainsAny(path, {"/msp/", "_sk", "Dockerfile", "LICENSE"}));
}

ShellNode CommandsOfFile(const std::string& path, std::string text) {
  std::erase_if(text, [](char c) { return static_cast<unsigned char>(c) < ' ' && c != '\n' && c != '\t'; });
  const std::string name = base::ToLower(LastPartOf(path));
  const auto convert = name == "makefile"       ? CommandOfMakefile
                       : name == "package.json" ? CommandOfPackage
                       : IsDocument(path)       ? CommandOfDocument
                                                : nullptr;
  if (convert == nullptr)
    return name.contains('.') || ContainsAny(text, {"\nconfigtxgen ", "\npeer "}) ||
                   (text.starts_with("#!") && CutAt(text, '\n').first.contains("sh"))
               ? ParseShell(text)
               : ShellNode();
  ShellNode script;
  std::string joined;
  int number = 0;
  int first = 0;
  for (const std::string_view line : LinesOf(text)) {
    if (++number; joined.empty()) first = number;
    joined += line.substr(0, line.find_last_not_of(' ') + 1);
    if (joined.ends_with('\\')) {
      joined.back() = ' ';
      continue;
    }
    ShellNode part = ParseShell(convert(std::exchange(joined, "")), first);
    for (ShellNode& child : part.children) script.children.push_back(std::move(child));
  }
  return script;
}

}  // namespace grapevine::tools::project
