// `grapevine manual` and `grapevine completion`: the man page and the shell's completion, from the definition of the
// command line itself.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/subcommands.h"
#include "scenario/library.h"

namespace grapevine::tools {
namespace {

// Calls `visit` for the program and all its commands, each with the words behind the program's name: " channel join".
using Visit = std::function<void(const CLI::App& command, const std::string& words)>;
void ForEachCommand(const CLI::App& command, const std::string& words, const Visit& visit) {
  visit(command, words);
  for (const CLI::App* below : command.get_subcommands([](const CLI::App*) { return true; })) {
    ForEachCommand(*below, words + " " + below->get_name(), visit);
  }
}

// Text of a man page: nothing in it is taken for a command of the formatter.
std::string Roff(std::string_view text) {
  std::string escaped;
  bool line_begins = true;
  for (const char c : text) {
    if (line_begins && (c == '.' || c == '\'')) escaped += "\\&";
    if (c == '\\') {
      escaped += "\\e";
    } else if (c == '-') {
      escaped += "\\-";
    } else {
      escaped += c;
    }
    line_begins = c == '\n';
  }
  return escaped;
}

std::string OptionEntry(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  const std::string value = option.get_items_expected() == 0 ? "" : " " + type.substr(0, type.find(':'));
  const std::string otherwise = option.get_default_str();
  return fmt::format(".TP\n\\fB{}\\fR{}\n{}{}\n", Roff(option.get_name(false, true)), Roff(value),
                     Roff(option.get_description()), otherwise.empty() ? "" : Roff(" (default: " + otherwise + ")"));
}

std::string CommandEntry(const CLI::App& command, const std::string& words) {
  std::string entry = fmt::format(".SS \"grapevine{}\"\n{}\n", Roff(words), Roff(command.get_description()));
  for (const CLI::Option* option : command.get_options()) {
    if (option != command.get_help_ptr()) entry += OptionEntry(*option);
  }
  if (const std::string footer = command.get_footer(); !footer.empty()) {
    entry += fmt::format(".PP\n.nf\n{}\n.fi\n", Roff(footer));
  }
  return entry;
}

constexpr std::string_view kFiles = R"(.SH ENVIRONMENT
.TP
\fBFABRIC_CFG_PATH\fR
The folder of core.yaml.
.TP
\fBCORE_...\fR
Overrides a key of core.yaml: CORE_PEER_ID is peer.id.
.TP
\fBFABRIC_LOGGING_SPEC\fR, \fBFABRIC_LOGGING_FORMAT\fR
Log levels and log format.
.TP
\fBHTTPS_PROXY\fR, \fBNO_PROXY\fR
The HTTP proxy through which other peers and orderers are reached, and the hosts that are reached without it.
.SH FILES
.TP
\fI/etc/grapevine/core.yaml\fR
Configuration of the service.
.TP
\fI/etc/default/grapevine\fR
Its environment.
.TP
\fI/var/lib/grapevine\fR
Its ledgers.
.TP
\fI/usr/share/doc/grapevine\fR
The manual, which begins at docs/README.md, and CHANGELOG.md.
)";

std::string ManPage(const CLI::App& app, const std::string& version) {
  std::string page = fmt::format(
      ".TH GRAPEVINE 1 \"\" \"grapevine {}\" \"User Commands\"\n.SH NAME\ngrapevine \\- peer for Hyperledger Fabric "
      "networks that validates, endorses and serves applications\n.SH SYNOPSIS\n\\fBgrapevine\\fR COMMAND "
      "[OPTION]...\n.SH COMMANDS\n",
      version);
  ForEachCommand(app, "", [&](const CLI::App& command, const std::string& words) {
    if (!words.empty()) page += CommandEntry(command, words);
  });
  return page.append(kFiles);
}

// What may follow each command: further words of it, and its options.
std::string BashCompletion(const CLI::App& app) {
  std::string commands;
  std::string next;
  ForEachCommand(app, "", [&](const CLI::App& command, const std::string& words) {
    if (!words.empty()) commands += (commands.empty() ? "" : " | ") + fmt::format("'{}'", words);
    std::vector<std::string> choices;
    for (const CLI::App* below : command.get_subcommands([](const CLI::App*) { return true; })) {
      choices.push_back(below->get_name());
    }
    for (const CLI::App* owner = &command; owner != nullptr;
         owner = owner->get_fallthrough() ? owner->get_parent() : nullptr) {
      for (const CLI::Option* option : owner->get_options()) {
        if (owner != &command && option == owner->get_help_ptr()) continue;
        for (const std::string& name : option->get_lnames()) choices.push_back("--" + name);
      }
    }
    if (words == " simulate") {
      for (const auto& known : scenario::Library()) choices.emplace_back(known.name);
    }
    next += fmt::format("    '{}') choices='{}' ;;\n", words, CLI::detail::join(choices, " "));
  });
  return fmt::format(R"(# Completion of the command grapevine for bash; `grapevine completion` prints it.
_grapevine() {{
  local command='' choices='' i
  for ((i = 1; i < COMP_CWORD; ++i)); do
    case "$command ${{COMP_WORDS[i]}}" in
      {}) command+=" ${{COMP_WORDS[i]}}" ;;
    esac
  done
  case "$command" in
{}  esac
  case "${{COMP_WORDS[COMP_CWORD - 1]}}" in
    -c | --channelID) choices=$("${{COMP_WORDS[0]}}" channel list --wait 0 2> /dev/null | sed '1d; s/ .*//') ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "${{COMP_WORDS[COMP_CWORD]}}")
}}
complete -o default -F _grapevine grapevine
)",
                     commands, next);
}

}  // namespace

void AddManualCommands(CLI::App& app, CommandContext& context) {
  app.add_subcommand("completion", "Print a shell completion script for commands, options, scenarios and channels")
      ->footer(
          "Examples:\n  source <(grapevine completion)                                            # bash\n"
          "  autoload -U bashcompinit; bashcompinit; source <(grapevine completion)    # zsh")
      ->callback([&app, &context] { context.out << BashCompletion(app); });
  app.add_subcommand("manual", "Print the man page")
      ->footer("Example:\n  grapevine manual | man -l -")
      ->callback([&app, &context] { context.out << ManPage(app, context.version); });
}

}  // namespace grapevine::tools
