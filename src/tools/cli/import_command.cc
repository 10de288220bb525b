// `grapevine node import`: a node goes on where a Fabric peer has stopped.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "cli/subcommands.h"
#include "datafolder/takeover/fabric_import.h"
#include "datafolder/takeover/preparation_lock.h"
#include "operations/log_output.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {
namespace {

struct ImportOptions {
  std::string folder;  // the Fabric peer's
  std::string config;  // a file, or its folder; empty: as runtime::LoadConfiguration finds it
  bool json = false;
};

void PrintImport(const datafolder::FabricImport& done, const std::string& to, std::ostream& out) {
  for (const datafolder::ImportedLedger& ledger : done.ledgers) {
    if (ledger.left_out.empty()) {
      out << fmt::format("{}: height {}, {} sets of private data{}\n", ledger.channel, ledger.height,
                         ledger.private_sets, ledger.is_paused ? ", paused" : "");
    } else if (ledger.private_sets > 0) {
      out << fmt::format("{}: {}, and gets {} more sets of private data\n", ledger.channel, ledger.left_out,
                         ledger.private_sets);
    } else {
      out << fmt::format("{}: left out: {}\n", ledger.channel, ledger.left_out);
    }
  }
  for (const std::string& package : done.packages) out << fmt::format("chaincode package {}\n", package);
  out << fmt::format("{} is ready for `grapevine node start`\n", to);
}

void PrintImportJson(const datafolder::FabricImport& done, const std::string& to, std::ostream& out) {
  nlohmann::ordered_json channels = nlohmann::ordered_json::array();
  for (const datafolder::ImportedLedger& ledger : done.ledgers) {
    auto& channel = channels.emplace_back(nlohmann::ordered_json{{"channel", ledger.channel}});
    if (ledger.left_out.empty()) {
      channel["height"] = ledger.height;
      channel["privateSets"] = ledger.private_sets;
      if (ledger.is_paused) channel["paused"] = true;
    } else {
      channel["leftOut"] = ledger.left_out;
      if (ledger.private_sets > 0) channel["privateSets"] = ledger.private_sets;
    }
  }
  const nlohmann::ordered_json object = {
      {"dataFolder", to}, {"channels", std::move(channels)}, {"chaincodePackages", done.packages}};
  out << object.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) << "\n";
}

// Says what was taken over and what not.
base::Result<void> Import(const ImportOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& loaded, runtime::LoadConfiguration(options.config, runtime::ReadProcessEnvironment()));
  const auto& configuration = loaded.reading.configuration;
  runtime::ActingUser user;
  if (const auto owner = runtime::FindOtherOwner(configuration.data_folder)) {
    GRAPEVINE_TRY(user.Become(*owner));
    runtime::ActingUser::KeepReading();  // the Fabric peer's folder is often root's
  }
  runtime::PosixFileSystem files;
  runtime::LogOutput progress;  // on standard error
  const datafolder::ImportControl control{.log = {&progress, "import"},
                                          .snapshots_folder = configuration.snapshots_folder,
                                          .compress = configuration.blocks.compress};
  const auto claim = datafolder::ClaimDataFolder(configuration.data_folder, control.log);
  GRAPEVINE_ASSIGN(const auto& done, datafolder::ImportFabricFolder(files, options.folder, configuration.data_folder,
                                                                    configuration.organization, control));
  (options.json ? PrintImportJson : PrintImport)(done, configuration.data_folder, out);
  return {};
}

}  // namespace

void AddImportCommand(CLI::App& node, CommandContext& context) {
  CLI::App* import = node.add_subcommand("import", "Take over the channels and data of a stopped Fabric peer");
  ImportOptions& options = context.OnRun(*import, Import);
  import->add_option("folder", options.folder, "Its data folder (peer.fileSystemPath), which stays as it is")
      ->required()
      ->type_name("FOLDER");
  import->add_option("--config", options.config, "core.yaml of the peer (default: as for node start)")
      ->type_name("FILE");
  import->add_flag("--json", options.json, "Print JSON");
  import->footer(
      "Example:\n"
      "  CORE_PEER_FILESYSTEMPATH=/var/lib/grapevine grapevine node import /var/hyperledger/production");
}

}  // namespace grapevine::tools
