// A chaincode calls another one, in its own channel or in a different one. Internal to the library.
#pragma once

#include <memory>
#include <string>

#include "base/handle.h"
#include "chaincode/chaincode_stream.h"
#include "endorsement/endorser_context.h"
#include "endorsement/proposal.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"

namespace grapevine::endorsement {

class Invocation;

// One executor. Destroying it gives the called chaincode up.
class ChaincodeCall {
 public:
  // `scope` is the caller's. `respond` gets the message with which the called chaincode ended.
  ChaincodeCall(const EndorserContext& context, std::shared_ptr<const Proposal> proposal, std::shared_ptr<Scope> scope,
                chaincode::Responder respond);
  ~ChaincodeCall();

  // Call it once; `request` is a serialised protos.ChaincodeSpec. It may have responded within it.
  void Start(const std::string& request);

 private:
  void OpenChannel(const std::string& name);
  void CheckAccess();
  void CallSystemChaincode();
  void CallLifecycle();
  void RespondWith(const protos::Response& response);

  const EndorserContext& context_;
  const std::shared_ptr<const Proposal> proposal_;
  std::shared_ptr<Scope> scope_;  // in which the called chaincode runs
  chaincode::Responder respond_;
  std::string chaincode_;
  protos::ChaincodeInput input_;
  base::Handle pending_;
  std::unique_ptr<Invocation> invocation_;
};

}  // namespace grapevine::endorsement
