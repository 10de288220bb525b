// The commands of `peer lifecycle chaincode` that make, install and fetch packages.
#include <filesystem>
#include <utility>

#include "base/ascii.h"
#include "chaincode/package.h"
#include "cli/peer/commands.h"
#include "cli/peer/go_source.h"
#include "cli/peer/lifecycle_query.h"
#include "client/package_rules.h"
#include "client/source_files.h"
#include "client/user_files.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// A package may hold the key by which peers reach a service.
constexpr mode_t kPackageFileMode = 0600;

Result<ChaincodeSource> CollectSource(const std::string& language, const std::string& path) {
  const std::string lower = base::ToLower(language);
  if (lower == "golang") return CollectGoSource(path);
  if (lower == "node") return CollectNodeSource(path);
  if (lower == "java") return CollectJavaSource(path);
  return Fail(ErrorCode::kInvalid, "unknown chaincodeType: {}; --lang is golang, node or java", language);
}

Result<void> RunPackage(PeerSession& session) {
  if (session.arguments().size() != 1) {
    return Fail(ErrorCode::kInvalid, "invalid number of args. expected only the output file");
  }
  const std::string language = session.flags().String("lang");
  const auto source = CollectSource(language, session.flags().String("path"));
  if (!source) return base::Wrap(source.error(), "error getting chaincode bytes");
  const nlohmann::ordered_json metadata = {
      {"path", source->path}, {"type", language}, {"label", session.flags().String("label")}};
  GRAPEVINE_ASSIGN(const auto& package, PackChaincode(GoJson(metadata, false), source->files));
  // This checks the label as peers will.
  GRAPEVINE_TRY(chaincode::ParsePackage(package));
  const std::string& path = session.arguments().front();
  const auto written = WriteUserFile(path, package, kPackageFileMode);
  return written ? written : base::Wrap(written.error(), "error writing chaincode package to {}", path);
}

Result<std::string> ReadPackageArgument(const PeerSession& session) {
  if (session.arguments().empty()) return Fail(ErrorCode::kInvalid, "chaincode install package must be provided");
  auto package = ReadUserFile(session.arguments().front());
  if (package) return package;
  return base::Wrap(package.error(), "failed to read chaincode package at '{}'", session.arguments().front());
}

Result<void> RunCalculatePackageId(PeerSession& session) {
  if (session.arguments().size() != 1) {
    return Fail(ErrorCode::kInvalid, "invalid number of args. expected only the packaged chaincode file");
  }
  GRAPEVINE_ASSIGN(const auto& bytes, ReadPackageArgument(session));
  const auto package = chaincode::ParsePackage(bytes);
  if (!package) return base::Wrap(package.error(), "could not parse as a chaincode install package");
  session.out() << (session.wants_json() ? GoJson({{"package_id", package->id}}, true) : package->id) << '\n';
  return {};
}

Result<void> RunInstall(PeerSession& session) {
  GRAPEVINE_ASSIGN(auto&& package, ReadPackageArgument(session));
  ::lifecycle::InstallChaincodeArgs argument;
  argument.set_chaincode_install_package(std::move(package));
  const auto installed = AskLifecycle<::lifecycle::InstallChaincodeResult>(
      session, "InstallChaincode", argument.SerializeAsString(), "chaincode install failed with status: {} - {}");
  if (!installed) return std::unexpected(installed.error());
  protos::Response response;
  response.set_status(common::SUCCESS);
  response.set_payload(installed->SerializeAsString());
  for (const std::string& line : {fmt::format("Installed remotely: response:{{{}}}", GoText(response)),
                                  "Chaincode code package identifier: " + installed->package_id()}) {
    session.log().Info("cli.lifecycle.chaincode", "submitInstallProposal", line);
  }
  return {};
}

Result<void> RunQueryInstalled(PeerSession& session) {
  const auto installed =
      AskLifecycle<::lifecycle::QueryInstalledChaincodesResult>(session, "QueryInstalledChaincodes", "");
  return PrintAnswer(session, installed, [](const auto& answer) {
    std::string text = "Installed chaincodes on peer:\n";
    for (const auto& package : answer.installed_chaincodes()) {
      text += fmt::format("Package ID: {}, Label: {}\n", package.package_id(), package.label());
    }
    return text;
  });
}

Result<void> RunGetInstalledPackage(PeerSession& session) {
  ::lifecycle::GetInstalledChaincodePackageArgs question;
  question.set_package_id(session.flags().String("package-id"));
  const auto answer = AskLifecycle<::lifecycle::GetInstalledChaincodePackageResult>(
      session, "GetInstalledChaincodePackage", question.SerializeAsString(), "proposal failed with status: {} - {}");
  if (!answer) return std::unexpected(answer.error());
  const std::string path =
      std::filesystem::path(session.flags().String("output-directory")) / (question.package_id() + ".tar.gz");
  const auto written = WriteUserFile(path, answer->chaincode_install_package(), kPackageFileMode);
  return written ? written : base::Wrap(written.error(), "failed to write chaincode package to {}", path);
}

}  // namespace

std::vector<PeerCommand> PackageCommands() {
  const PeerFlag target{"targetPeer", 0, FlagKind::kString, "Name of the peer in --connectionProfile"};
  const PeerFlag path{"path",
                      'p',
                      FlagKind::kString,
                      "Folder of the source, or Go's import path",
                      "",
                      "chaincode path must be specified"};
  const PeerFlag language{"lang", 'l', FlagKind::kString, "golang, node or java", "golang"};
  const PeerFlag label{
      "label", 0, FlagKind::kString, "Name of the package, which begins its id", "", "package label must be specified"};
  const PeerFlag id{"package-id",
                    0,
                    FlagKind::kString,
                    "Id of the package",
                    "",
                    "The required parameter 'package-id' is empty. Rerun the command with --package-id flag"};
  const PeerFlag folder{"output-directory", 0, FlagKind::kString,
                        "Folder for the file, in place of the working folder"};
  return {{"package", "Pack a chaincode's source into a file", "FILE", WithEndorserFlags({path, language, label}),
           RunPackage, false},
          {"calculatepackageid", "Print the id of a package", "FILE", WithEndorserFlags({kOutputFormatFlag}),
           RunCalculatePackageId, false},
          {"install", "Install a package at the peer", "FILE", WithEndorserFlags({target}), RunInstall},
          {"queryinstalled", "List the peer's packages", "", WithEndorserFlags({target, kOutputFormatFlag}),
           RunQueryInstalled},
          {"getinstalledpackage", "Write a package of the peer to the file ID.tar.gz", "",
           WithEndorserFlags({target, id, folder}), RunGetInstalledPackage}};
}

}  // namespace grapevine::tools
