#include "cli/peer/command_tree.h"

#include <algorithm>
#include <utility>

#include "config/value.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<void> CheckFlagValue(FlagKind kind, std::string_view value) {
  const auto outcome = [](const auto& parsed) { return parsed ? Result<void>() : std::unexpected(parsed.error()); };
  if (kind == FlagKind::kBool) return outcome(config::ParseBoolean(value));
  if (kind == FlagKind::kUint && value.starts_with('-')) return Fail(ErrorCode::kInvalid, "is negative");
  if (kind == FlagKind::kInt || kind == FlagKind::kUint) return outcome(config::ParseInteger(value));
  if (kind != FlagKind::kDuration) return {};
  const auto duration = base::ParseDuration(value);
  if (duration && duration->count() != 0 && base::LacksUnit(value)) {
    return Fail(ErrorCode::kInvalid, "has no unit; write it like 30s");
  }
  return outcome(duration);
}

}  // namespace

Result<ParsedCommand> ParsedCommand::Parse(const PeerCommand& root, std::vector<std::string> words) {
  ParsedCommand parsed;
  parsed.Enter(root);
  parsed.FindCommand(words);
  bool has_flags = true;
  for (std::size_t next = 0; next < words.size(); ++next) {
    const std::string& word = words[next];
    if (!has_flags || word.size() < 2 || word.front() != '-') {
      parsed.arguments_.push_back(word);
    } else if (word == "--") {
      has_flags = false;
    } else if (auto read = word[1] == '-' ? parsed.ReadLong(words, next) : parsed.ReadShort(words, next); !read) {
      return Fail(ErrorCode::kInvalid, "{}\nRun '{} --help' for usage.", read.error().message, parsed.path_);
    }
  }
  return parsed;
}

void ParsedCommand::Enter(const PeerCommand& command) {
  command_ = &command;
  path_ += fmt::format("{}{}", path_.empty() ? "" : " ", command.name);
  flags_.insert(flags_.end(), command.flags.begin(), command.flags.end());
}

// Takes the names of commands out of `words`. A flag that is not known yet is assumed to have a value.
void ParsedCommand::FindCommand(Words& words) {
  for (std::size_t next = 0; next < words.size() && words[next] != "--";) {
    const std::string& word = words[next];
    if (word.starts_with('-')) {
      const bool is_long = word.starts_with("--");
      const PeerFlag* flag = is_long ? Find(std::string_view(word).substr(2)) : Find(word.back());
      const bool is_whole = word.contains('=') || (!is_long && word.size() != 2);
      next += is_whole || (flag != nullptr && flag->kind == FlagKind::kBool) ? 1 : 2;
      continue;
    }
    const auto below = std::ranges::find(command_->commands, word, &PeerCommand::name);
    if (below == command_->commands.end()) return;
    Enter(*below);
    const auto rest = words.erase(words.begin() + static_cast<std::ptrdiff_t>(next));
    if (below->is_unparsed) {
      arguments_.assign(rest, words.end());
      words.clear();
    }
  }
}

const PeerFlag* ParsedCommand::Find(std::string_view name) const {
  const auto found = std::ranges::find(flags_, name, &PeerFlag::name);
  return found == flags_.end() ? nullptr : &*found;
}

const PeerFlag* ParsedCommand::Find(char letter) const {
  const auto found = std::ranges::find(flags_, letter, &PeerFlag::letter);
  return letter == 0 || found == flags_.end() ? nullptr : &*found;
}

Result<void> ParsedCommand::ReadLong(const Words& words, std::size_t& next) {
  const std::string_view word = std::string_view(words[next]).substr(2);
  const std::string_view name = word.substr(0, word.find('='));
  const PeerFlag* const flag = Find(name);
  if (flag == nullptr) return Fail(ErrorCode::kInvalid, "unknown flag: --{}", name);
  if (name.size() < word.size()) return Set(*flag, word.substr(name.size() + 1));
  if (flag->kind == FlagKind::kBool) return Set(*flag, "true");
  if (++next == words.size()) return Fail(ErrorCode::kInvalid, "flag needs an argument: --{}", name);
  return Set(*flag, words[next]);
}

Result<void> ParsedCommand::ReadShort(const Words& words, std::size_t& next) {
  for (std::string_view letters = std::string_view(words[next]).substr(1); !letters.empty(); letters.remove_prefix(1)) {
    const PeerFlag* const flag = Find(letters.front());
    if (flag == nullptr) return Fail(ErrorCode::kInvalid, "unknown shorthand flag: '{}' in -{}", letters[0], letters);
    if (letters.size() > 2 && letters[1] == '=') return Set(*flag, letters.substr(2));
    if (flag->kind == FlagKind::kBool) {
      values_[flag->name].emplace_back("true");
      continue;
    }
    if (letters.size() > 1) return Set(*flag, letters.substr(1));
    if (++next == words.size()) return Fail(ErrorCode::kInvalid, "flag needs an argument: '{0}' in -{0}", letters);
    return Set(*flag, words[next]);
  }
  return {};
}

Result<void> ParsedCommand::Set(const PeerFlag& flag, std::string_view value) {
  if (const auto checked = CheckFlagValue(flag.kind, value); !checked) {
    return Fail(ErrorCode::kInvalid, R"(invalid argument "{}" for "{}--{}" flag: it {})", value,
                flag.letter == 0 ? "" : fmt::format("-{}, ", flag.letter), flag.name, checked.error().message);
  }
  values_[flag.name].emplace_back(value);
  return {};
}

std::vector<std::string> ParsedCommand::Strings(std::string_view name) const {
  if (const auto given = values_.find(name); given != values_.end()) return given->second;
  const PeerFlag* const flag = Find(name);
  return {std::string(flag == nullptr ? "" : flag->otherwise)};
}

std::string ParsedCommand::String(std::string_view name) const { return Strings(name).back(); }

bool ParsedCommand::Bool(std::string_view name) const { return config::ParseBoolean(String(name)).value_or(false); }

std::int64_t ParsedCommand::Int(std::string_view name) const { return config::ParseInteger(String(name)).value_or(0); }

base::Duration ParsedCommand::Duration(std::string_view name) const {
  return base::ParseDuration(String(name)).value_or(base::Duration::zero());
}

Result<void> ParsedCommand::CheckRequired() const {
  for (const PeerFlag& flag : flags_) {
    const bool is_empty = flag.kind == FlagKind::kString ? String(flag.name).empty() : Int(flag.name) == 0;
    if (is_empty && !flag.missing.empty()) return Fail(ErrorCode::kInvalid, "{}", flag.missing);
  }
  return {};
}

}  // namespace grapevine::tools
