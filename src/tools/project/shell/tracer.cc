#include "project/shell/tracer.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "project/shell/script_sources.h"

namespace grapevine::tools::project {
namespace {

constexpr int kMaxTraceDepth = 120;

}  // namespace

ScriptTracer::ScriptTracer(const ProjectFiles& files, const Words& scripts)
    : files_(files), values_([this](std::string_view text) { return Capture([&] { RunText(text); }); }, work_) {
  for (const std::string& path : scripts) scripts_.emplace(LastPartOf(path), path);
}

const ShellNode& ScriptTracer::Parsed(const std::string& path) {
  if (!parsed_.contains(path)) {
    std::string text = files_.TextOf(path);
    work_ += text.size();
    parsed_[path] = CommandsOfFile(path, std::move(text));
  }
  return parsed_.at(path);
}

bool ScriptTracer::Trace(const std::string& path, Rank rank) {
  if (work_ >= kMaxWorkOfProject) return false;
  work_limit_ = work_ + kMaxWorkOfScript;
  is_cut_short_ = false;
  place_ = {.file = path, .rank = rank, .entry = path};
  functions_.clear();
  InSubshell([&] {
    values_.Set("0", ShellPath(std::string(kShellRoot), path));
    values_.Set("BASH_SOURCE", values_.Get("0"));
    values_.Set("PWD", ParentOf(values_.Get("0")));
    RunIn(path, Parsed(path));
    place_.rank = std::max(rank, Rank::kUncalled);
    for (const ShellNode& node : Parsed(path).children) {
      flow_ = Flow::kOn;
      if (node.kind != ShellNode::Kind::kFunction || called_.contains(node.children.data())) continue;
      Call({path, node.children.data()}, {UnknownValue("@")});
    }
  });
  return !is_cut_short_;
}

Truth ScriptTracer::RunIn(const std::string& file, const ShellNode& node) {
  // A script may call itself with other arguments, but deeper recursion shows nothing new.
  if (std::ranges::count(stack_, std::pair(file, &node)) > 1) return std::nullopt;
  stack_.emplace_back(file, &node);
  const std::string outer_file = std::exchange(place_.file, file);
  const int outer_line = place_.line;
  const int outer_texts = std::exchange(text_depth_, 0);
  const bool outer_returned = std::exchange(may_have_returned_, false);
  const Truth status = Run(node);
  if (flow_ != Flow::kExit) flow_ = Flow::kOn;
  text_depth_ = outer_texts;
  place_.file = outer_file;
  place_.line = outer_line;
  stack_.pop_back();
  return std::exchange(may_have_returned_, outer_returned) ? std::nullopt : status;
}

Truth ScriptTracer::Call(const Function& function, const Words& arguments) {
  called_.insert(function.body);
  locals_.push_back({{"@", values_.Find("@")}});
  values_.SetArguments(arguments);
  const Truth status = RunIn(function.file, *function.body);
  for (const auto& [name, value] : locals_.back()) values_.Set(name, value);
  locals_.pop_back();
  return status;
}

void ScriptTracer::InSubshell(const std::function<void()>& run) {
  const std::size_t mark = values_.Mark();
  run();
  values_.Undo(mark);
  flow_ = Flow::kOn;
}

std::string ScriptTracer::Capture(const std::function<void()>& run) {
  auto outer = std::exchange(output_, "");
  InSubshell(run);
  return std::string(base::Trim(*std::exchange(output_, std::move(outer))));
}

void ScriptTracer::RunText(std::string_view text) {
  ++text_depth_;
  work_ += text.size();
  Run(ParseShell(text, place_.line));
  --text_depth_;
}

Truth ScriptTracer::Run(const ShellNode& node) {
  work_ += kWorkOfStatement;
  if (work_ > work_limit_ || depth_ == kMaxTraceDepth) {
    is_cut_short_ = true;
    return std::nullopt;
  }
  if (node.line != 0) place_.line = node.line;
  if (place_.file == place_.entry) place_.entry_line = place_.line;
  ++depth_;
  const Truth status = RunKind(node);
  --depth_;
  return status ? Truth(*status != node.is_negated) : status;
}

Truth ScriptTracer::RunKind(const ShellNode& node) {
  using enum ShellNode::Kind;
  switch (node.kind) {
    case kCommand:
      return RunCommand(node);
    case kList:
      return RunList(node);
    case kCase:
      return RunCase(node);
    case kIf: {
      const Truth holds = Run(node.children[0]);
      const ShellNode* const other = node.children.size() > 2 ? &node.children[2] : nullptr;
      if (flow_ != Flow::kOn) break;
      if (!holds) return RunAlternatives({&node.children[1], other});
      return RunAlternatives({*holds ? &node.children[1] : other});
    }
    case kPipeline:
      for (const ShellNode& child : node.children) input_ = Capture([&] { Run(child); });
      if (output_) *output_ += input_;
      input_.clear();
      break;
    case kSubshell:
      InSubshell([&] { Run(node.children[0]); });
      break;
    case kWhile:
      ReadSettingsIn(node.input);
      RunWhile(node);
      break;
    case kFor:
      RunFor(node);
      break;
    case kFunction:
      // The tree of a text does not outlive its run.
      if (text_depth_ == 0) functions_[node.words[0]] = {place_.file, node.children.data()};
      break;
  }
  return std::nullopt;
}

Truth ScriptTracer::RunList(const ShellNode& node) {
  Truth status = true;
  for (const ShellNode& child : node.children) {
    if (flow_ != Flow::kOn || (is_cut_short_ && work_ > work_limit_)) break;
    const bool needed = child.joint == ShellNode::Joint::kAnd;
    if (child.joint == ShellNode::Joint::kAlways || status == needed) {
      status = Run(child);
    } else if (!status && RunAlternatives({&child, nullptr}) == !needed) {
      status = !needed;
    }
    if (child.kind == ShellNode::Kind::kIf || child.kind == ShellNode::Kind::kCase) status.reset();
  }
  return status;
}

// A null branch does nothing. Returns the status of the first branch.
Truth ScriptTracer::RunAlternatives(const std::vector<const ShellNode*>& branches) {
  if (branches.size() == 1) return branches[0] == nullptr ? Truth(true) : Run(*branches[0]);
  std::map<Flow, std::vector<ShellValues::Changes>> outcomes;
  const std::size_t printed = output_ ? output_->size() : 0;
  Truth first;
  for (const ShellNode* branch : branches) {
    const std::size_t mark = values_.Mark();
    const Truth status = branch == nullptr ? Truth() : Run(*branch);
    if (outcomes.empty()) first = status;
    outcomes[std::exchange(flow_, Flow::kOn)].push_back(values_.Undo(mark));
  }
  if (output_ && output_->size() > printed) output_ = UnknownValue("output");
  may_have_returned_ |= outcomes.contains(Flow::kReturn);
  // The branches that go on farthest count: the others mostly handle errors.
  flow_ = outcomes.begin()->first;
  values_.Merge(outcomes.begin()->second);
  return first;
}

Truth ScriptTracer::RunCase(const ShellNode& node) {
  const std::string subject = values_.Text(node.words[0]);
  std::vector<const ShellNode*> arms;
  for (const ShellNode& arm : node.children) {
    const auto matches = [&](const std::string& pattern) { return MatchesGlob(values_.Text(pattern), subject); };
    if (IsCertain(subject) && std::ranges::any_of(arm.words, matches)) return Run(arm);
    if (!IsCertain(subject)) arms.push_back(&arm);
  }
  arms.push_back(nullptr);
  return RunAlternatives(arms);
}

// Tells whether the loop goes on.
bool ScriptTracer::RunRound(const ShellNode& body) {
  Run(body);
  const bool goes_on = flow_ <= Flow::kContinue && work_ <= work_limit_;
  if (flow_ <= Flow::kBreak) flow_ = Flow::kOn;
  return goes_on;
}

void ScriptTracer::RunFor(const ShellNode& node) {
  if (const Words parts = SplitAt(base::Trim(node.words[0], "()"), ";"); parts.size() == 3) {
    const std::string counter(base::Trim(CutAt(parts[0], '=').first));
    values_.Calculate(values_.Text(parts[0]));
    for (int round = 0; round < kMaxShellRounds; ++round) {
      const auto holds = values_.Calculate(values_.Text(parts[1]));
      if (!holds) values_.Set(counter, std::nullopt);
      if (holds == 0 || !RunRound(node.children[0]) || !holds) return;
      if (!values_.Calculate(values_.Text(parts[2]))) values_.Set(counter, std::nullopt);
    }
    is_cut_short_ = true;
    return;
  }
  Words items;
  for (const std::string& word : WordsFrom(node.words, 1)) values_.AddFields(word, items);
  for (const std::string& item : items) {
    if (item == UnknownValue("@")) continue;
    values_.Set(node.words[0], item.contains('*') ? UnknownValue(node.words[0]) : item);
    if (!RunRound(node.children[0])) return;
  }
}

void ScriptTracer::RunWhile(const ShellNode& node) {
  const std::vector<ShellNode>& tests = node.children[0].children;
  const Words words = tests.empty() ? Words() : tests[0].words;
  // A loop over unknown arguments would set every option, so the defaults stay instead.
  if (!values_.Arguments() &&
      std::ranges::any_of(words, [](const std::string& word) { return ContainsAny(word, {"$#", "$1", "getopts"}); }))
    return;
  std::vector<Words> previous;
  bool is_repeating = true;
  for (int round = 0; round < kMaxShellRounds; ++round) {
    const std::size_t first = commands_.size();
    const Truth holds = Run(node.children[0]);
    if (!holds && round == 0) {
      RunAlternatives({&node.children[1], nullptr});
    }
    // An endless loop waits for something.
    if (holds != true || !RunRound(node.children[1]) || words == Words{"true"} || words == Words{":"}) return;
    std::vector<Words> found;
    for (std::size_t i = first; i < commands_.size(); ++i) found.push_back(commands_[i].words);
    is_repeating = found == previous;
    previous = std::move(found);
  }
  // A loop that only retries the same commands loses nothing at the limit.
  is_cut_short_ |= !is_repeating;
}

}  // namespace grapevine::tools::project
