// `grapevine channel sign`: adds a signature to the file of a configuration update, and submits it when it has enough.
#include <CLI/CLI.hpp>

#include "cli/reconfig/commands.h"
#include "cli/reconfig/signing.h"
#include "os/read_file.h"

namespace grapevine::tools::reconfig {

namespace {

base::Result<void> RunSign(const SigningOptions& options, CommandContext& context) {
  GRAPEVINE_ASSIGN(const auto& bytes, runtime::ReadFile(options.file, "the update", runtime::kConfigurationMessage));
  auto update = ParseUpdateFile(bytes);
  if (!update) return base::Wrap(update.error(), "'{}'", options.file);
  AccessOptions chosen = options.access;
  const std::string channel = update->content.channel_id();
  if (!chosen.client.channel.empty() && chosen.client.channel != channel) {
    return base::Fail(base::ErrorCode::kInvalid, "'{}' is an update for channel {}, not for {}", options.file,
                      Printable(channel), chosen.client.channel);
  }
  chosen.client.channel = channel;
  const auto access = OpenChannel(chosen, !options.is_dry_run, context.err);
  const auto current = access ? (*access)->ReadNewest() : std::unexpected(access.error());
  if (!current)
    return base::Wrap(current.error(), "'{}' is an update for channel {}", options.file, Printable(channel));
  return SignAndSubmit(options, **access, {.current = *current, .update = std::move(*update), .is_from_file = true},
                       context);
}

}  // namespace

void AddSignCommand(CLI::App& channel, CommandContext& context) {
  CLI::App& command =
      *channel.add_subcommand("sign", "Show and sign an update, and submit it if its signatures suffice");
  const auto options = std::make_shared<SigningOptions>();
  command.add_option("FILE", options->file, "The update, from `channel change` or from Fabric's tools")
      ->type_name("FILE")
      ->required();
  AddSigningOptions(command, *options);
  command.get_option("--channel")->description("Refuse an update for another channel");
  command.footer(
      "The exit status is 0 if a block has the change, 2 if it needs further signatures, and 1 after an error.\n"
      "Examples:\n"
      "  grapevine channel sign mychannel-update.pb --dry-run\n"
      "  grapevine channel sign mychannel-update.pb --orderer localhost:7050 --orderer-tls-root tlsca.pem");
  context.OnRun(command, [options, &context] { return RunSign(*options, context); });
}

}  // namespace grapevine::tools::reconfig
