// The system chaincode `_lifecycle`: how organisations approve and commit the definitions of their chaincodes. Internal
// to the library.
#pragma once

#include <span>
#include <string>

#include "base/result.h"
#include "endorsement/simulation.h"
#include "endorsement/system_chaincode.h"
#include "msp/channel_config.h"
#include "msp/msp.h"
#include "msp/policy.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

// Arguments, and whether the client may ask who has signed `request`. `config` is null without a channel; `signers` are
// those that it accepts. An error is the text of the response. On a worker.
base::Result<void> CheckLifecycleCall(const protos::ChaincodeInput& input, const msp::Msp& own,
                                      const msp::SignedData& request, const msp::ChannelConfig* config,
                                      std::span<const msp::IdentityPtr> signers);

// Functions that need no channel: they are about the packages of the peer.
bool IsAboutPackages(const std::string& function);

// The response to a call that CheckLifecycleCall has accepted, about the chaincodes of a channel. On a worker.
protos::Response InvokeLifecycle(const protos::ChaincodeInput& input, Simulation& simulation,
                                 const msp::ChannelConfig& config, const std::string& organization);

// Arguments as a function takes them; errors are for LifecycleFailure.
template <typename Arguments>
base::Result<Arguments> ParseLifecycleArguments(const std::string& function, const std::string& bytes) {
  auto arguments = wire::Decode<Arguments>(bytes);
  if (arguments) return arguments;
  return base::Wrap(arguments.error(), "could not decode input arg for *lifecycle.Invocation.{}", function);
}

// Returns the response that clients get from a function that fails.
protos::Response LifecycleFailure(const std::string& function, const base::Error& error);

}  // namespace grapevine::endorsement
