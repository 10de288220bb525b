// Starts chaincodes with the program `run` of their builder, and waits until they have connected.
#pragma once

#include <memory>
#include <string>

#include "base/environment.h"
#include "base/processes.h"
#include "base/transport.h"
#include "chaincode/launcher.h"
#include "chaincode/registrations.h"
#include "launching/external_builders.h"
#include "launching/farewells.h"
#include "launching/launch_authority.h"

namespace grapevine::runtime {

// What chaincodes are told.
struct ProcessSetup {
  base::Endpoint address;  // the peer's address for chaincodes
  std::string organization;
  std::shared_ptr<const LaunchAuthority> authority;  // null: they connect without TLS
  std::string folder;                                // externalbuilder in that of the peer
};

// One executor.
class ProcessLauncher {
 public:
  // `processes` must outlive it and the streams, `registrations` only it.
  ProcessLauncher(const base::Environment& environment, base::Processes& processes,
                  chaincode::Registrations& registrations, ProcessSetup setup);

  // Launches like Launcher::Launch. The process ends with the stream, or when the launch is given up. Destroying the
  // stream lets the process end first.
  base::Handle Launch(BuiltPackage package, chaincode::Launcher::Launched launched);

 private:
  struct Process;
  struct Attempt;

  base::Handle Prepare(Attempt& attempt);
  void Start(Attempt& attempt, const std::string& run_folder);
  void HandOver(Attempt& attempt, std::unique_ptr<chaincode::HeldStream> stream);

  base::Environment environment_;
  base::Processes& processes_;
  chaincode::Registrations& registrations_;
  const ProcessSetup setup_;
  Farewells farewells_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
