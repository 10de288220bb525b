// One chaincode at work in a transaction, and through it those that it calls. Internal to the library.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/handle.h"
#include "base/result.h"
#include "chaincode/chaincode_stream.h"
#include "endorsement/endorser_context.h"
#include "endorsement/invocable.h"
#include "endorsement/proposal.h"
#include "endorsement/state_requests.h"
#include "peer/proposal.pb.h"

namespace grapevine::endorsement {

// One executor. Destroying it gives the chaincode up.
class Invocation {
 public:
  // Invokes a chaincode, whose requests are answered within `scope`. `ended` runs once, as an event of its own, with
  // the message with which the chaincode ended, and may destroy this object. `input` is borrowed.
  Invocation(const EndorserContext& context, std::shared_ptr<const Proposal> proposal, std::shared_ptr<Scope> scope,
             std::string chaincode, const protos::ChaincodeInput& input, chaincode::Ended ended)
      : context_(context),
        proposal_(std::move(proposal)),
        scope_(std::move(scope)),
        chaincode_(std::move(chaincode)),
        input_(input),
        ended_(std::move(ended)) {}

  // Call it once. Without `invocable` it is looked up first. `message` is empty, or the result of Encode.
  void Start(std::optional<InvocableChaincode> invocable, std::string message = {});
  // Returns the message for the chaincode, which has the whole proposal. Any thread.
  static std::string Encode(const Proposal& proposal, base::ByteView channel, const protos::ChaincodeInput& input);
  // Keeps the invocation from being sent to the process that replaces a stuck one.
  void ForbidRestart() { has_asked_ = true; }
  // Makes the chaincode's requests about collections fail. Such a request sets Scope::missed_change. Call it before
  // Start.
  void RefuseCollections(CollectionChange change) { change_ = std::move(change); }

 private:
  void Run(const std::string& package_id);
  void ReadIndexes(const std::string& package_id);
  void End(base::Result<chaincode::Message> message);
  base::Handle Answer(const chaincode::Request& request, chaincode::Responder respond);
  base::Handle AnswerInTurn(const chaincode::Request& request, chaincode::Responder respond);

  const EndorserContext& context_;
  const std::shared_ptr<const Proposal> proposal_;
  const std::shared_ptr<Scope> scope_;
  const std::string chaincode_;
  const protos::ChaincodeInput& input_;
  std::string package_id_;  // once it runs
  std::string message_;     // until it is sent
  chaincode::Ended ended_;
  std::shared_ptr<StateRequests> requests_;  // used by the scope's jobs
  bool has_asked_ = false;
  std::optional<CollectionChange> change_;
  base::Handle pending_;
};

}  // namespace grapevine::endorsement
