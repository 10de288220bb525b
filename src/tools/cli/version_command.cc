// `grapevine version`.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "cli/command_line.h"
#include "cli/subcommands.h"

namespace grapevine::tools {

void AddVersionCommand(CLI::App& app, CommandContext& context) {
  CLI::App* version = app.add_subcommand("version", "Show the version of this program");
  const auto as_json = std::make_shared<bool>(false);
  version->add_flag("--json", *as_json, "Print JSON");
  version->callback([&context, as_json] {
    if (*as_json) {
      fmt::print(context.out, "{}\n", nlohmann::json{{"version", context.version}, {"commit", context.commit}}.dump(2));
    } else {
      fmt::print(context.out, "grapevine {}{}\n", context.version,
                 context.commit.empty() ? "" : " (commit " + context.commit + ")");
    }
    // Scripts read standard output, so it is the same in every build.
    if (!context.is_optimised) fmt::print(context.err, "Warning: {}\n", kNotOptimised);
  });
  version->footer("Example:\n  grapevine version --json");
}

}  // namespace grapevine::tools
