#include "cli/peer/command_help.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace grapevine::tools {
namespace {

using HelpRows = std::vector<std::pair<std::string, std::string>>;

std::string HelpSection(std::string_view title, const HelpRows& rows) {
  if (rows.empty()) return {};
  std::size_t width = 0;
  for (const auto& row : rows) width = std::max(width, row.first.size());
  std::string section = fmt::format("\n{}:\n", title);
  for (const auto& [name, text] : rows) section += fmt::format("  {:{}}   {}\n", name, width, text);
  return section;
}

}  // namespace

std::string PeerHelp(const ParsedCommand& parsed) {
  constexpr std::array kKindNames = {" string", " stringArray", "", " int", " uint", " duration"};
  const PeerCommand& command = parsed.command();
  HelpRows commands;
  for (const PeerCommand& below : command.commands) {
    if (!below.summary.empty()) commands.emplace_back(below.name, below.summary);
  }
  HelpRows flags;
  for (auto flag = parsed.flags().rbegin(); flag != parsed.flags().rend(); ++flag) {
    if (flag->help.empty()) continue;
    flags.emplace_back(fmt::format("{:4}--{}{}", flag->letter == 0 ? "" : fmt::format("-{},", flag->letter), flag->name,
                                   kKindNames.at(static_cast<std::size_t>(flag->kind))),
                       fmt::format("{}{}{}", flag->help, flag->missing.empty() ? "" : " (required)",
                                   flag->otherwise.empty() ? "" : fmt::format(" (default {})", flag->otherwise)));
  }
  std::ranges::sort(flags, {}, [](const auto& row) { return row.first.substr(row.first.find("--")); });
  return fmt::format("{}\n\nUsage:\n  {} {}{}{}\n{}{}", command.summary, parsed.path(), command.arguments,
                     command.arguments.empty() ? "" : " ", commands.empty() ? "[flags]" : "[command]",
                     HelpSection("Available Commands", commands), HelpSection("Flags", flags));
}

}  // namespace grapevine::tools
