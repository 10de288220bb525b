// The commands of `grapevine`. Each function adds its command, which is in a file of its name, to the given one.
#pragma once

#include "cli/command_context.h"

namespace grapevine::tools {

struct ClientArguments;

void AddBackupCommand(CLI::App& app, CommandContext& context);
void AddChaincodeCommand(CLI::App& app, CommandContext& context);
void AddChannelCommand(CLI::App& app, CommandContext& context);
void AddDemoCommand(CLI::App& app, CommandContext& context);
void AddDevCommand(CLI::App& app, CommandContext& context);
void AddExploreCommand(CLI::App& app, CommandContext& context);
void AddLedgerCommand(CLI::App& app, CommandContext& context);
void AddNodeCommand(CLI::App& app, CommandContext& context);
void AddOrdererCommand(CLI::App& app, CommandContext& context);
void AddPeersCommand(CLI::App& app, CommandContext& context);
void AddPrivateDataCommand(CLI::App& app, CommandContext& context);
void AddRelayCommand(CLI::App& app, CommandContext& context);
void AddReplayOrdererCommand(CLI::App& app, CommandContext& context);
void AddSimulateCommand(CLI::App& app, CommandContext& context);
void AddSnapshotCommand(CLI::App& app, CommandContext& context);
void AddStateCommand(CLI::App& app, CommandContext& context);
void AddTestnetCommand(CLI::App& app, CommandContext& context);
void AddTransactionCommand(CLI::App& app, CommandContext& context);
void AddVersionCommand(CLI::App& app, CommandContext& context);
// The man page and the completion describe all commands of `app`, those that are added later, too.
void AddManualCommands(CLI::App& app, CommandContext& context);

void AddDeployCommand(CLI::App& chaincode, CommandContext& context);
void AddDevControlCommands(CLI::App& dev, CommandContext& context);
// Adds --folder, which names a running development network.
CLI::Option* AddDevFolderOption(CLI::App& command, std::string& folder);
// Adds the options that name any peer, and the user who calls it.
void AddClientOptions(CLI::App& command, ClientArguments& client);
void AddTailCommand(CLI::App& channel, CommandContext& context);
void AddImportCommand(CLI::App& node, CommandContext& context);
void AddPrepareCommand(CLI::App& node, CommandContext& context);
void AddOfflineCommands(CLI::App& node, CommandContext& context);

}  // namespace grapevine::tools
