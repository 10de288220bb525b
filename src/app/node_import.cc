#include "app/node_import.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "runtime/configuration_file.h"
#include "runtime/platform/folder_owner.h"
#include "runtime/platform/posix_files.h"
#include "runtime/storage/fabric_import.h"

namespace grapevine::app {
namespace {

void PrintImport(const runtime::FabricImport& done, const std::string& to, std::ostream& out) {
  for (const runtime::ImportedLedger& ledger : done.ledgers) {
    if (ledger.left_out.empty()) {
      out << fmt::format("{}: height {}, {} sets of private data\n", ledger.channel, ledger.height,
                         ledger.private_sets);
    } else {
      out << fmt::format("{}: left out: {}\n", ledger.channel, ledger.left_out);
    }
  }
  for (const std::string& package : done.packages) out << fmt::format("chaincode package {}\n", package);
  out << fmt::format("{} is ready for `grapevine node start`, which judges the blocks first\n", to);
}

void PrintImportJson(const runtime::FabricImport& done, const std::string& to, std::ostream& out) {
  nlohmann::ordered_json channels = nlohmann::ordered_json::array();
  for (const runtime::ImportedLedger& ledger : done.ledgers) {
    auto& channel = channels.emplace_back(nlohmann::ordered_json{{"channel", ledger.channel}});
    if (ledger.left_out.empty()) {
      channel["height"] = ledger.height;
      channel["privateSets"] = ledger.private_sets;
    } else {
      channel["leftOut"] = ledger.left_out;
    }
  }
  const nlohmann::ordered_json object = {
      {"dataFolder", to}, {"channels", std::move(channels)}, {"chaincodePackages", done.packages}};
  out << object.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) << "\n";
}

}  // namespace

int RunNodeImport(const ImportOptions& options, std::ostream& out, std::ostream& err) {
  const auto loaded = runtime::LoadConfiguration(options.config, options.environment);
  if (!loaded) {
    err << "Error: " << loaded.error().message << "\n";
    return 1;
  }
  const auto& configuration = loaded->reading.configuration;
  runtime::ActingUser user;
  if (const auto owner = runtime::FindOtherOwner(configuration.data_folder)) {
    if (const auto changed = user.Become(*owner); !changed) {
      err << "Error: " << changed.error().message << "\n";
      return 1;
    }
    runtime::ActingUser::KeepReading();  // the Fabric peer's folder is often root's
  }
  runtime::PosixFileSystem files;
  const auto done =
      runtime::ImportFabricFolder(files, options.folder, configuration.data_folder, configuration.organization);
  if (!done) {
    err << "Error: " << done.error().message << "\n";
    return 1;
  }
  (options.json ? PrintImportJson : PrintImport)(*done, configuration.data_folder, out);
  return 0;
}

}  // namespace grapevine::app
