// One proposal on its way to an endorsement. Internal to the library.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/handle.h"
#include "base/observers.h"
#include "base/transport.h"
#include "endorsement/answer_draft.h"
#include "endorsement/endorser_context.h"
#include "endorsement/invocation.h"
#include "endorsement/package_call.h"
#include "endorsement/proposal.h"
#include "endorsement/refused_query.h"
#include "peer/endorser.pb.h"

namespace grapevine::endorsement {

// A run is a chain of callbacks on one executor. It waits for one thing at a time: `pending_`, `invocation_` or
// `package_call_`. The steps are:
//
// 1. Check: Start waits for the client's turn, and Check has a worker verify the proposal.
// 2. Look up: AwaitCollections and OpenState find the transaction id and the chaincode. LookedUp makes the scope.
//    A proposal without a channel skips this step. For a known client, one job of a worker does steps 1 and 2.
// 3. Execute: Invoke calls a system chaincode, or _lifecycle, or Execute, whose result goes to Ended.
// 4. Answer: Respond, Finish, Finished, Distribute and Endorse build and sign the endorsement. End gives the answer.
//
// Four causes lead back to step 1, by Restart:
//
// * LookedUp finds that the channel's configuration has changed. There is no scope yet.
// * Execute finds that an abandoned run still executes the same transaction id, and waits for its end.
// * The execution has lacked memory, and ExecuteAgainWithMemory waits for more.
// * The execution has missed a change of collections, and ExecuteAgainAfter waits for its block. This happens once.
//
// The last three call DiscardExecution before they wait. Steps 1 and 2 then replace the rest of the attempt's members.
//
// End may destroy this object. Refuse, Fail, FailSimulation and Answer always call End, and most steps can. So a step
// uses no member after it has called one of these or another step: write `return Refuse(...)`. Only Start, Check and
// Abort never answer within the call.
class ProposalRun {
 public:
  // `answer` runs once, as an event of its own, and may destroy this object.
  ProposalRun(const EndorserContext& context, base::Bytes signed_proposal,
              std::move_only_function<void(base::UnaryResult)> answer)
      : context_(context),
        since_(context.environment.executor.Now()),
        signed_proposal_(std::move(signed_proposal)),
        answer_(std::move(answer)) {}
  ~ProposalRun();

  // Call it once. A local evaluation records no reads and signs nothing, unless the endorser has an observer.
  void Start(Purpose purpose, std::weak_ptr<AdmittedCall> call, std::function<bool()> is_cancelled);
  // Says that the caller has left. If a chaincode has the proposal, it returns true, and `ended` replaces `answer`.
  bool Detach(std::move_only_function<void(base::UnaryResult)> ended);
  // Whether it needs the channel.
  bool Concerns(const std::string& channel) const { return channel_ == channel; }
  // Whatever it is doing, the client gets this status.
  void Abort(base::StatusCode code, std::string message);

 private:
  using CheckedProposal = std::expected<std::shared_ptr<const Proposal>, Refusal>;
  using UseState = committer::ChannelView::UseState;

  // What an endorsement says, and what its transaction needs.
  struct Endorsement {
    AnswerDraft answer;
    base::Result<base::Bytes> signature;  // none if the chaincode has failed
    std::vector<DistributedSet> private_sets;
  };

  // What the state says before anything runs.
  struct LookUp {
    // Where it looks, and what for.
    msp::ChannelConfigPtr config;
    std::string organization;  // the own one
    std::shared_ptr<const chaincode::PackageList> packages;
    KnownChaincodePtr known;  // by chance the chaincode that is invoked
    bool is_evaluation = false;
    std::int64_t max_set_bytes = 0;

    CheckedProposal proposal{};
    std::shared_ptr<Simulation> simulation{};  // null if the state is not readable
    base::Result<void> readable{};
    bool is_duplicate = false;
    base::Result<InvocableChaincode> invocable{};
    std::string message{};  // for the chaincode
  };

  // Checks the proposal against the channel's present configuration, and goes on from there.
  void Check(const ProposalTarget& target);
  void Restart();
  void Checked(CheckedProposal proposal);
  // False: that was the answer, and this object may be gone.
  bool Accept(CheckedProposal proposal);
  // `check` runs on a worker, and is about a proposal for `chaincode`.
  void OpenState(const std::string& chaincode, std::move_only_function<CheckedProposal()> check);
  void AwaitCollections(const std::string& chaincode, std::move_only_function<CheckedProposal()> check);
  void LookUpId(const std::shared_ptr<LookUp>& found, std::move_only_function<CheckedProposal()> check);
  // These run on a worker.
  static bool IsNew(const committer::StateView& state, LookUp& found);
  static void LookUpIn(std::shared_ptr<const committer::StateView> state, LookUp& found);
  static base::Result<InvocableChaincode> FindChaincode(const std::string& name, const LookUp& found);
  void LookedUp(LookUp found);
  void Invoke();
  void InvokeSystemChaincode(SystemChaincode& chaincode);
  // Invokes it again when the call holds the memory for an answer of this size.
  void InvokeWithRoom(SystemChaincode& chaincode, std::size_t bytes);
  void InvokeLifecycle();
  void RunLifecycle();
  void Execute();

  void Ended(base::Result<chaincode::Message> message);
  void TakeResult(chaincode::Message& message);
  // Frees what the attempt holds, and its transaction id.
  void DiscardExecution();
  void ExecuteAgainWithMemory(AdmittedCall& call);
  void RespondWithinMemory(protos::Response response);
  void ExecuteAgainAfter(const CollectionChange& change);
  void Respond(protos::Response response);
  void Finish();
  void Finished(Endorsement endorsement);
  void Distribute(Endorsement endorsement);
  void Endorse(Endorsement endorsement);
  // Returns false if the chaincode names another plugin. That was the answer, and this object may be gone.
  bool CheckPlugin();

  // Only the log gets `cause`.
  void Refuse(base::StatusCode code, std::string message, const std::string& cause = {});
  void FailSimulation(const std::string& reason);
  void Fail(std::string message);
  // Answers without a payload.
  void Answer(protos::Response response);
  void End(base::UnaryResult result);
  // Gives the record to the observer, if there is one and it does not have the record yet.
  void Report(const std::string& error);
  void ReportDeparture();
  bool IsAwaited() const { return !is_detached_ && !(is_cancelled_ && is_cancelled_()); }

  // These belong to the call, and outlast a restart.
  const EndorserContext& context_;
  const base::SteadyTime since_;
  base::Bytes signed_proposal_;
  std::move_only_function<void(base::UnaryResult)> answer_;
  std::weak_ptr<AdmittedCall> call_;         // empty without admission control
  std::shared_ptr<AdmittedCall> kept_call_;  // It holds the client's share after Detach.
  std::function<bool()> is_cancelled_;
  bool is_detached_ = false;
  Purpose purpose_ = Purpose::kEndorsement;
  bool is_evaluation_ = false;       // Only the response is needed.
  bool has_awaited_change_ = false;  // The chaincode runs for the second time.
  std::string channel_;              // the channel that it names
  std::move_only_function<void(std::shared_ptr<const Execution>)> report_;
  base::Observers<> repeats_;  // They are told when the transaction id is free.

  // Steps 1 and 2 set these in each attempt.
  committer::ChannelView* view_ = nullptr;  // that channel; null if it is not served
  ChannelCaches* caches_ = nullptr;         // null in the same case
  msp::ChannelConfigPtr config_;            // that channel's configuration
  msp::IdentityPtr known_;                  // the creator, if its earlier proposals were valid
  std::shared_ptr<const Proposal> proposal_;
  // These two are committer::ChannelView::collections_height before the state was opened.
  std::uint64_t own_collections_height_ = 0;
  std::uint64_t any_collections_height_ = 0;
  std::uint64_t height_ = 0;  // the height at which it is simulated
  InvocableChaincode invocable_;

  // DiscardExecution resets these.
  std::shared_ptr<Scope> scope_;  // null without a simulation
  std::string message_;           // for the chaincode, until it is invoked
  std::unique_ptr<Invocation> invocation_;
  std::unique_ptr<PackageCall> package_call_;
  std::shared_ptr<Execution> record_;  // null unless it is observed
  base::Handle id_claim_;  // It holds the entry in EndorserContext::executing, whose key points into `proposal_`.

  // These describe the answer. No restart follows Respond.
  Outcome outcome_;
  int status_ = 0;                              // the response's status
  QueryRefusal refusal_ = QueryRefusal::kNone;  // for kRefusalField
  bool is_successful_ = false;                  // for the metrics

  base::Handle pending_;
};

}  // namespace grapevine::endorsement
