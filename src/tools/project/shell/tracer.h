// Follows the text of shell scripts, to find the commands that they would give to Fabric's programs and to Compose.
//
// Nothing is executed: there is no process, no write, and no variable of the user. Literal values are carried through
// variables, functions, loops and calls of other scripts. Where a condition is unknown, all branches count.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "project/shell/command.h"
#include "project/shell/syntax.h"
#include "project/shell/utilities.h"

namespace grapevine::tools::project {

// Work is counted in bytes of expanded text, and each statement adds kWorkOfStatement.
inline constexpr std::size_t kWorkOfStatement = 50;
inline constexpr std::size_t kMaxWorkOfScript = 20 << 20;
inline constexpr std::size_t kMaxWorkOfProject = 60 << 20;
inline constexpr std::size_t kMaxScriptCommands = 20'000;

class ScriptTracer {
 public:
  // `files` must outlive the tracer. `scripts` are those that a call with an unknown folder may mean.
  ScriptTracer(const ProjectFiles& files, const Words& scripts);
  ScriptTracer(const ScriptTracer&) = delete;
  ScriptTracer& operator=(const ScriptTracer&) = delete;

  // Follows a file from its beginning, with unknown arguments. Returns false if a limit has cut that short.
  bool Trace(const std::string& path, Rank rank);
  // Tells whether a command was found in a file, or by way of it.
  bool HasLedToCommand(const std::string& path) const { return productive_.contains(path); }
  std::vector<ScriptCommand> TakeCommands() { return std::move(commands_); }

 private:
  enum class Flow { kOn, kContinue, kBreak, kReturn, kExit };
  struct Function {
    std::string file;
    const ShellNode* body = nullptr;
  };

  // tracer.cc: the control structures.
  Truth Run(const ShellNode& node);
  Truth RunKind(const ShellNode& node);
  Truth RunList(const ShellNode& node);
  Truth RunAlternatives(const std::vector<const ShellNode*>& branches);
  Truth RunCase(const ShellNode& node);
  void RunFor(const ShellNode& node);
  void RunWhile(const ShellNode& node);
  bool RunRound(const ShellNode& body);
  void RunText(std::string_view text);
  void InSubshell(const std::function<void()>& run);
  std::string Capture(const std::function<void()>& run);
  Truth RunIn(const std::string& file, const ShellNode& node);
  Truth Call(const Function& function, const Words& arguments);
  const ShellNode& Parsed(const std::string& path);

  // tracer_commands.cc: simple commands.
  Truth RunCommand(const ShellNode& node);
  Truth Dispatch(const Words& words);
  void Declare(const Words& written);
  void ReadSettingsIn(const std::string& word);
  void ChangeFolder(const Words& words);
  void ReadInput(const Words& words);
  Truth NextOption(const Words& words);
  void RunProgram(Words words);
  Words WithoutWrappers(Words words);
  void RunScript(const Words& words, bool is_sourced);
  std::string FindScript(const std::string& written) const;
  void Record(const Words& words);

  const ProjectFiles& files_;
  std::multimap<std::string, std::string> scripts_;  // paths by their last parts
  std::map<std::string, ShellNode> parsed_;
  std::size_t work_ = 0;
  std::size_t work_limit_ = 0;
  ShellValues values_;
  std::map<std::string, Function> functions_;
  std::vector<ShellValues::Changes> locals_;  // what each running function restores
  std::vector<std::pair<std::string, const ShellNode*>> stack_;
  std::set<const ShellNode*> called_;
  std::set<Words> documented_calls_;
  Place place_;
  Flow flow_ = Flow::kOn;
  int depth_ = 0;
  int text_depth_ = 0;  // It counts the texts of eval, `sh -c` and $(...) that are running.
  bool may_have_returned_ = false;
  bool is_cut_short_ = false;
  std::string input_;
  std::optional<std::string> output_;  // nothing: it is not captured
  std::set<std::string> productive_;
  std::vector<ScriptCommand> commands_;
};

}  // namespace grapevine::tools::project
