// Runs the scenarios' chaincode (bank.h) in the process of a simulated peer, over the real chaincode protocol.
#pragma once

#include <memory>

#include "base/observers.h"
#include "chaincode/launcher.h"
#include "simulation/host.h"

namespace grapevine::scenario {

// The chaincode's server beside one peer. It outlives that peer's processes.
struct BankService {
  explicit BankService(bool panics) : panics_at_failed_read(panics) {}

  // Ends its streams, and refuses new ones until `time`.
  void CrashUntil(base::SteadyTime time);

  // Many chaincodes in Go end if they cannot read a public key, as Fabric's sample token-erc-721 does.
  const bool panics_at_failed_read;
  base::SteadyTime down_until{};
  base::Observers<> streams;
};

// The launcher belongs to the host's current process. The chaincode puts the host's name into the message of each
// answer to a query, so that clients see which peer has executed it. Each transaction has an event with its first key.
std::unique_ptr<chaincode::Launcher> MakeBankLauncher(simulation::Host& host, std::shared_ptr<BankService> service);

}  // namespace grapevine::scenario
