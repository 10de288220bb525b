// What external builders get and leave on the disk, in the form of Fabric's peers:
//
//   builds/ID/build-info.json   whose work it is
//   builds/ID/bld               what `build` has made, for `run`
//   builds/ID/release           what `release` has: chaincode/server/connection.json of a service
//
// in externalbuilder below peer.fileSystemPath, where ID is a package id without characters that files may not have.
// Every function blocks on the disk: for workers, or at start. Errors name the file.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "chaincode/package.h"

namespace grapevine::runtime {

// Fabric's sample configuration names this builder. Its work is part of the peer (chaincode/connection.h).
inline constexpr char kServiceBuilder[] = "ccaas_builder";

// The folders of one attempt to build a package.
struct BuildScratch {
  std::string folder;

  std::string source() const { return folder + "/src"; }  // code.tar.gz, unpacked
  std::string metadata() const { return folder + "/metadata"; }
  std::string build() const { return folder + "/bld"; }
  std::string release() const { return folder + "/release"; }
};

struct FinishedBuild {
  std::string builder;                    // its name
  std::string folder;                     // with bld and release
  std::optional<std::string> connection;  // connection.json of a service: it is not to be started
};

// Makes the folders for a package.
base::Result<void> FillScratch(const BuildScratch& scratch, const chaincode::Package& package);
// What was built becomes that of the package, completely or not at all. kInvalid if a link leads out of it: it would
// not outlive the move.
base::Result<void> KeepBuild(const BuildScratch& scratch, const std::string& builder, const std::string& folder,
                             const std::string& package_id);
// Keeps the filled-in connection.json of a service as the build of the builder with this name.
base::Result<void> KeepConnection(const std::string& folder, const std::string& package_id,
                                  const std::string& connection, const std::string& builder);
// Adds the package's META-INF/statedb to a build of KeepConnection that lacks it, completely or not at all. If a
// package has a build, a Fabric peer takes CouchDB's indexes only from there.
base::Result<void> KeepIndexFiles(const std::string& folder, const chaincode::Package& package);
// Gives the builds of kServiceBuilder to the builder with this name, each completely or not at all.
base::Result<void> RenameServiceBuilder(const std::string& folder, const std::string& builder);
// Lets only the own user read and write the file.
base::Result<void> ProtectFile(const std::string& path);
// kNotFound if the package was not built.
base::Result<FinishedBuild> FindBuild(const std::string& folder, const std::string& package_id);
// Writes chaincode.json, which tells `run` what to start and where that registers; the folder's path. Only the own user
// can read it.
base::Result<std::string> WriteRunFolder(const std::string& folder, const std::string& package_id,
                                         const std::string& chaincode);
// Removes the run folders of all packages. Precondition: no chaincode process is running.
void RemoveRunFolders(const std::string& folder);

}  // namespace grapevine::runtime
