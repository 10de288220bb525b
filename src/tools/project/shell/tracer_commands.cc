// The part of ScriptTracer that follows simple commands: builtins, wrappers, and calls of other scripts.
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "project/names.h"
#include "project/shell/script_sources.h"
#include "project/shell/tracer.h"

namespace grapevine::tools::project {
namespace {

// Returns the position of the first word from `at` on that is no option of Docker, nor the value of one.
std::size_t SkipDockerOptions(const Words& words, std::size_t at) {
  while (at < words.size() && words[at].starts_with('-')) {
    const bool is_switch =
        words[at].contains('=') || IsOneOf(words[at], {"-i", "-t", "-it", "-ti", "-T", "-d", "--rm", "--no-deps",
                                                       "--interactive", "--tty", "--privileged", "--init"});
    at += is_switch ? 1 : 2;
  }
  return at;
}

bool IsFabricProgram(const std::string& word) {
  return IsOneOf(LastPartOf(WithoutDoubt(word)), {"peer", "configtxgen", "cryptogen", "osnadmin", "fabric-ca-client"});
}

}  // namespace

Truth ScriptTracer::RunCommand(const ShellNode& node) {
  const std::size_t mark = values_.Mark();
  std::size_t first = 0;
  while (first < node.words.size() && values_.Assign(node.words[first])) ++first;
  if (first == node.words.size()) return std::nullopt;
  const std::string& head = node.words[first];
  if (!output_ && (head == "echo" || head == "printf")) return true;
  if (head.starts_with("((")) {
    const auto number = values_.Calculate(values_.Text(head));
    return number ? Truth(*number != 0) : std::nullopt;
  }
  if (IsOneOf(head, {"export", "local", "declare", "readonly"})) {
    Declare(WordsFrom(node.words, first));
    return true;
  }
  // Assignments in front of a command count only for it.
  ShellValues::Changes temporary = values_.Undo(mark);
  Words words;
  for (std::size_t i = first; i < node.words.size(); ++i) {
    head == "[[" ? words.push_back(values_.Text(node.words[i])) : values_.AddFields(node.words[i], words);
  }
  if (words.empty()) return true;
  words[0] = WithoutDoubt(words[0]);
  if (!node.input.empty()) input_ = values_.Text(node.input);
  for (auto& [name, value] : temporary) values_.Set(name, std::exchange(value, values_.Find(name)));
  const Truth status = Dispatch(words);
  for (const auto& [name, value] : temporary) values_.Set(name, value);
  input_.clear();
  return status;
}

Truth ScriptTracer::Dispatch(const Words& words) {
  static const std::map<std::string, Flow> kJumps = {
      {"continue", Flow::kContinue}, {"break", Flow::kBreak}, {"return", Flow::kReturn}, {"exit", Flow::kExit}};
  const std::string& name = words[0];
  Words rest = WordsFrom(words, 1);
  if (IsOneOf(name, {"cd", "pushd", "popd"})) {
    ChangeFolder(words);
  } else if (functions_.contains(name)) {
    return Call(functions_.at(name), rest);
  } else if (IsOneOf(name, {"[", "[[", "test"})) {
    if (name != "test" && !rest.empty()) rest.pop_back();
    return EvaluateTest(rest, files_, values_.Get("PWD"));
  } else if (kJumps.contains(name)) {
    if (!IsDocument(place_.file)) flow_ = kJumps.at(name);
    return rest.empty() || !IsCertain(rest[0]) ? std::nullopt : Truth(rest[0] == "0");
  } else if (name == "shift") {
    if (const auto given = values_.Arguments())
      values_.SetArguments(WordsFrom(*given, base::ParseNumber<std::size_t>(words.back()).value_or(1)));
  } else if (name == "set" && !rest.empty() && rest[0] == "--") {
    values_.SetArguments(WordsFrom(rest, 1));
  } else if (name == "unset") {
    for (const std::string& variable : rest) values_.Set(variable, "");
  } else if (name == "let") {
    for (const std::string& expression : rest) values_.Calculate(expression);
  } else if (name == "getopts") {
    return NextOption(words);
  } else if (name == "read") {
    ReadInput(rest);
    return std::nullopt;
  } else if (name == "eval") {
    RunText(fmt::format("{}", fmt::join(rest, " ")));
    return std::nullopt;
  } else if (name == "." || name == "source") {
    if (!rest.empty())
      rest[0].starts_with('<') ? ReadSettingsIn(fmt::format("{}", fmt::join(rest, " "))) : RunScript(rest, true);
  } else if (!IsOneOf(name, {":", "true", "false", "set"})) {
    if (output_ && output_->size() <= kMaxShellValue) *output_ += OutputOf(words, input_, values_.Get("PWD"));
    InSubshell([&] { RunProgram(words); });
    return std::nullopt;
  }
  return name != "false";
}

void ScriptTracer::Declare(const Words& written) {
  for (const std::string& word : WordsFrom(written, 1)) {
    const std::string name = CutAt(word, '=').first;
    const bool is_local = written[0] == "local" && !locals_.empty();
    if (is_local) locals_.back().emplace(name, values_.Find(name));
    if (values_.Assign(word)) continue;
    if (is_local) values_.Set(name, "");
    ReadSettingsIn(word);
  }
}

// `export $(xargs < .env)`, `source <(grep = .env)` and `while read ... done < .env` set the variables of that file.
void ScriptTracer::ReadSettingsIn(const std::string& word) {
  for (const std::string& part : SplitAt(word, " |()<")) {
    const std::string path = values_.Text(part);
    if (ContainsAny(path, {".env", ".properties", ".conf"})) RunScript({path}, true);
  }
}

void ScriptTracer::ChangeFolder(const Words& words) {
  const std::string here = values_.Get("PWD");
  const std::string pushed = WithoutDoubt(values_.Find("DIRSTACK").value_or(""));
  std::string target = ShellPath(here, words.back() == "-" ? values_.Get("OLDPWD") : words.back());
  if (words[0] == "pushd") values_.Set("DIRSTACK", here + "\n" + pushed);
  if (words[0] == "popd") {
    target = CutAt(pushed, '\n').first;
    values_.Set("DIRSTACK", CutAt(pushed, '\n').second);
  } else if (IsDocument(place_.file) || !IsKnown(target)) {
    // The steps of a document begin in different folders, and often above the project.
    const auto found =
        ScriptCommand{place_, {}, here}.Locate(target, [&](const std::string& path) { return files_.HasFolder(path); });
    if (found || IsDocument(place_.file))
      target = ShellPath(std::string(kShellRoot), found.value_or(ParentOf(place_.file)));
  }
  values_.Set("OLDPWD", here);
  values_.Set("PWD", target);
}

void ScriptTracer::ReadInput(const Words& words) {
  const std::string separators = values_.Find("IFS").value_or(" \t");
  const std::string line = IsKnown(input_) ? CutAt(input_, '\n').first : "";
  Words fields = SplitAt(line, separators);
  // Only runs of white space count as one separator.
  if (separators.size() == 1 && separators[0] > ' ') {
    const auto all = FieldsOf(line, separators[0]);
    fields = Words(all.begin(), all.end());
  }
  if (words.size() > 1 && IsOneOf(words[words.size() - 2], {"-a", "-ra"})) {
    return values_.SetArray(words.back(), fields.empty() ? Words{UnknownValue(words.back())} : fields);
  }
  std::size_t next = 0;
  for (const std::string& name : words) {
    if (!IsPlainName(name)) continue;
    if (next >= fields.size()) {
      values_.Set(name, fields.empty() ? std::nullopt : std::optional<std::string>(""));
    } else {
      values_.Set(name, &name == &words.back()
                            ? fmt::format("{}", fmt::join(WordsFrom(fields, next), separators.substr(0, 1)))
                            : fields[next]);
    }
    ++next;
  }
}

Truth ScriptTracer::NextOption(const Words& words) {
  const std::size_t index = base::ParseNumber<std::size_t>(values_.Get("OPTIND")).value_or(1);
  const Words rest = WordsFrom(values_.Arguments().value_or(Words()), index - 1);
  values_.Set("OPTIND", std::to_string(index));
  if (words.size() < 3 || rest.empty() || !rest[0].starts_with('-')) return false;
  const bool has_value = rest.size() > 1 && words[1].contains(rest[0].substr(1) + ":");
  values_.Set(words[2], rest[0].substr(1));
  values_.Set("OPTARG", has_value ? rest[1] : "");
  values_.Set("OPTIND", std::to_string(index + (has_value ? 2 : 1)));
  return true;
}

// Returns the command that sudo, env, `docker exec` and the like would run, and sets the variables that they pass.
Words ScriptTracer::WithoutWrappers(Words words) {
  while (!words.empty()) {
    if (words[0].starts_with("podman")) words[0] = ReplaceAll(words[0], "podman", "docker");
    if (words[0] == "docker" && words.size() > 1 && WithoutDoubt(words[1]) == "compose") {
      words.erase(words.begin());
      words[0] = "docker-compose";
    }
    if (words[0] == "docker" && words.size() > 3 && words[1] == "stack" && words[2] == "deploy") {
      std::ranges::replace_if(
          words, [](const std::string& word) { return IsOneOf(word, {"-c", "--compose-file"}); }, "-f");
      words[0] = "docker-compose";
      words.emplace_back("up");
    }
    if (words[0] == "command" && words.size() > 1 && words[1].starts_with('-')) break;
    std::size_t skipped = IsOneOf(words[0], {"timeout", "-u"}) ? 2 : 1;
    if (IsOneOf(words[0], {"docker", "docker-compose", "kubectl"})) {
      const std::size_t verb = SkipDockerOptions(words, 1);
      if (verb >= words.size() || !IsOneOf(words[verb], {"exec", "run"})) break;
      skipped = SkipDockerOptions(words, verb + 1) + 1;
      // An entry point takes the place of the image.
      if (std::string entry = ScriptCommand{{}, words, ""}.Option({"--entrypoint"});
          !entry.empty() && skipped <= words.size())
        words[--skipped] = std::move(entry);
    } else if (!IsOneOf(words[0], {"sudo", "env", "time", "exec", "nohup", "timeout", "command", "winpty"}) &&
               !words[0].contains('=') && !words[0].starts_with('-')) {
      // An unknown first word may be such a wrapper, too.
      const auto program = std::ranges::find_if(words, IsFabricProgram);
      if (IsKnown(LastPartOf(words[0])) || program == words.end()) break;
      skipped = static_cast<std::size_t>(program - words.begin());
    }
    for (std::size_t i = 0; i < std::min(skipped, words.size()); ++i) {
      if (const auto [name, value] = CutAt(words[i], '='); !value.empty()) values_.Set(name, value);
    }
    words = WordsFrom(words, skipped);
  }
  return words;
}

void ScriptTracer::RunProgram(Words words) {
  words = WithoutWrappers(std::move(words));
  if (words.empty()) return;
  const std::string program = LastPartOf(words[0]);
  if (IsFabricProgram(program) || IsOneOf(program, {"docker-compose", "cp", "mv"})) return Record(words);
  if (program == "bash" || program == "sh") {
    words.erase(words.begin());
    for (; !words.empty() && (words[0].starts_with('-') || words[0] == "pipefail"); words.erase(words.begin())) {
      if (words[0].ends_with('c') && words.size() > 1) return RunText(words[1]);
    }
    if (words.empty()) return RunText(std::exchange(input_, ""));
  } else if (!words[0].contains('/') &&
             ((!program.ends_with(".sh") && !(IsDocument(place_.file) && scripts_.contains(program))) ||
              (words.size() == 1 && IsDocument(place_.file)))) {
    return;
  }
  if (IsDocument(place_.file)) {
    Words call = words;
    call[0] = FindScript(words[0]);
    if (!documented_calls_.insert(std::move(call)).second) return;
  }
  RunScript(words, false);
  if (words.size() > 1) Record(words);
}

std::string ScriptTracer::FindScript(const std::string& written) const {
  const ScriptCommand here{place_, {}, values_.Get("PWD")};
  // The list of files lacks those in hidden folders.
  if (const auto exact = InProject(ShellPath(here.folder, written));
      exact && ("/" + *exact).contains("/.") && files_.HasFile(*exact))
    return *exact;
  for (const char* suffix : kTemplateSuffixes) {
    if (const auto found =
            here.Locate(written + suffix, [&](const std::string& path) { return files_.paths.contains(path); }))
      return *found;
  }
  const auto [first, last] = scripts_.equal_range(LastPartOf(WithoutDoubt(written)));
  const auto nearest = std::ranges::min_element(first, last, {}, [&](const auto& one) {
    return std::pair(-SharedDepth(one.second, place_.file), one.second.size());
  });
  return nearest == last ? "" : nearest->second;
}

void ScriptTracer::RunScript(const Words& words, bool is_sourced) {
  const std::string path = FindScript(words[0]);
  if (path.empty() && is_sourced && place_.rank != Rank::kDistant && !IsDocument(place_.file) &&
      words[0].ends_with(".sh")) {
    if (const auto missing = InProject(ShellPath(values_.Get("PWD"), words[0])))
      files_.problems.insert(*missing + ": is sourced by a script, but is not found");
  }
  if (path.empty() || (!is_sourced && (!MayBeScript(path) || path.ends_with(".json")))) return;
  const std::string absolute = ShellPath(std::string(kShellRoot), path);
  const auto outer_source = values_.Find("BASH_SOURCE");
  values_.Set("BASH_SOURCE", absolute);
  if (is_sourced) {
    words.size() > 1 ? Call({path, &Parsed(path)}, WordsFrom(words, 1)) : RunIn(path, Parsed(path));
    if (IsDocument(place_.file)) flow_ = Flow::kOn;
    return values_.Set("BASH_SOURCE", outer_source);
  }
  // The script was found, so the caller must be in the folder from which its path leads there.
  if (const std::string tail = ShellPath("", words[0]);
      !words[0].starts_with('/') && !words[0].contains("..") && absolute.ends_with(tail)) {
    values_.Set("PWD", absolute.substr(0, absolute.size() - tail.size()));
  }
  values_.Set("0", absolute);
  values_.Set("OPTIND", "1");
  auto outer_functions = functions_;
  work_ += functions_.size() * kWorkOfStatement;
  InSubshell([&] { Call({path, &Parsed(path)}, WordsFrom(words, 1)); });
  functions_ = std::move(outer_functions);
}

void ScriptTracer::Record(const Words& words) {
  if (commands_.size() == kMaxScriptCommands) {
    is_cut_short_ = true;
    return;
  }
  ScriptCommand command{place_, {}, values_.Get("PWD")};
  for (const std::string& word : words) {
    command.words.push_back(WithoutDoubt(word));
    if (word.contains(kDoubtMark)) command.doubtful.insert(command.words.back());
  }
  const std::string& program = command.words[0] = LastPartOf(command.words[0]);
  const bool is_compose = program == "docker-compose";
  if ((is_compose && !command.Has("up")) || command.Has("version")) return;
  for (const auto& [name, value] : values_.all()) {
    ++work_;
    if (!is_compose && !name.starts_with("FABRIC_C") && !name.starts_with("CORE_PEER_")) continue;
    work_ += name.size() + value.size();
    command.variables[name] = WithoutDoubt(value);
  }
  if (place_.rank != Rank::kUncalled && (is_compose || IsFabricProgram(program))) {
    for (const auto& frame : stack_) productive_.insert(frame.first);
  }
  commands_.push_back(std::move(command));
}

}  // namespace grapevine::tools::project
