#include "endorsement/proposal_run.h"

#include <fmt/format.h>

#include <utility>

#include "base/error_texts.h"
#include "base/inspection.h"
#include "base/result.h"
#include "chaincode/definition.h"
#include "endorsement/admission.h"
#include "endorsement/collections.h"
#include "endorsement/disabled_calls.h"
#include "endorsement/execution.h"
#include "endorsement/interest.h"
#include "endorsement/lifecycle.h"
#include "endorsement/private_set_sink.h"
#include "endorsement/private_wait.h"
#include "endorsement/proposal_form.h"
#include "endorsement/proposal_log.h"
#include "endorsement/read_write_set_builder.h"
#include "endorsement/refused_query.h"
#include "endorsement/stored_values.h"
#include "endorsement/unchanged_definition.h"
#include "state/state_reader.h"
#include "validation/chaincode_definitions.h"
#include "wire/decode.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

using base::Result;
using base::StatusCode;
using chaincode::Message;

namespace {

// Statuses of chaincodes are HTTP's.
constexpr int kFirstFailure = 400;
constexpr int kFirstInternalFailure = 500;

constexpr char kSystemVersion[] = "syscc";
constexpr char kPlugin[] = "escc";
constexpr char kNotAwaited[] = "the client no longer waits for the answer";

// TargetOf stops at bytes that Go's decoder refuses, and protobuf's reads on: the two may find different names.
constexpr char kAmbiguousHeader[] = "error unmarshalling ChannelHeader: proto: cannot parse invalid wire-format data";

using validation::kImplicitCollectionPrefix;

// Adds to private sets the configuration that says who may have them.
// `state` is the one on which they were simulated; `organization` is the peer's. On a worker.
Result<std::vector<DistributedSet>> DescribeSets(const state::StateReader& state, std::vector<PrivateSet> sets,
                                                 const std::string& organization, const ImplicitCollections& implicit) {
  std::vector<DistributedSet> described;
  for (PrivateSet& set : sets) {
    protos::CollectionConfigPackage package;
    if (set.collection.starts_with(kImplicitCollectionPrefix)) {
      *package.add_config()->mutable_static_collection_config() =
          ImplicitCollection(set.collection.substr(kImplicitCollectionPrefix.size()), organization, implicit);
    } else {
      const auto collections = chaincode::ReadCollections(
          [&](const std::string& key) { return ValueOf(state.Get(validation::kLifecycleNamespace, key)); },
          set.chaincode);
      if (!collections) return std::unexpected(collections.error());
      if (const auto found = (*collections)->find(set.collection); found != (*collections)->end()) {
        package.add_config()->ParseFromString(found->second.config);
      }
    }
    described.push_back({.chaincode = std::move(set.chaincode),
                         .collection = std::move(set.collection),
                         .rwset = std::move(set.rwset),
                         .collection_config = package.SerializeAsString()});
  }
  return described;
}

// Returns whether a system chaincode answers it without writing anything.
bool IsQuery(const Proposal& proposal) {
  if (proposal.chaincode != validation::kLifecycleNamespace) return IsSystemChaincode(proposal.chaincode);
  const auto& arguments = proposal.input.args();
  return arguments.empty() || arguments[0].starts_with("Query") || arguments[0].starts_with("Check");
}

// Returns whether a proposal to _lifecycle reads the private data of the peer's organisation.
bool ReadsApprovals(const Proposal& proposal) {
  const auto& arguments = proposal.input.args();
  return !arguments.empty() && (arguments[0].starts_with("QueryApproved") || arguments[0].starts_with("Approve"));
}

std::string ErrorInResponse(const protos::Response& response) {
  return response.message().empty() ? fmt::format("status {}", response.status()) : response.message();
}

}  // namespace

ProposalRun::~ProposalRun() {
  ReportDeparture();
  pending_.Reset();
  id_claim_.Reset();  // Its release uses `proposal_` and `repeats_`, so it comes before any member is destroyed.
}

bool ProposalRun::Detach(std::move_only_function<void(base::UnaryResult)> ended) {
  if (invocation_ == nullptr || !context_.parts.chaincodes->IsRunning(invocable_.package_id)) return false;
  GRAPEVINE_INVARIANT(answer_ != nullptr && !is_detached_);
  base::MarkRecovery("execution-outlives-call");
  if (record_ != nullptr) record_ = std::make_shared<Execution>(*record_);  // The scope still adds to its own.
  ReportDeparture();
  is_detached_ = true;
  answer_ = std::move(ended);
  invocation_->ForbidRestart();
  kept_call_ = call_.lock();
  if (kept_call_ != nullptr) kept_call_->Prolong();
  return true;
}

void ProposalRun::ReportDeparture() {
  if (answer_ == nullptr || is_detached_ || (invocation_ == nullptr && record_ == nullptr)) return;
  const auto waited = std::chrono::floor<std::chrono::milliseconds>(context_.environment.executor.Now() - since_);
  const std::string reason =
      fmt::format("the call was given up after {} ms, before the answer was ready", waited.count());
  if (invocation_ != nullptr) LogFailure(context_.environment.log, signed_proposal_, reason);
  Report(reason);
}

// ---- Checks

void ProposalRun::Start(Purpose purpose, std::weak_ptr<AdmittedCall> call, std::function<bool()> is_cancelled) {
  call_ = std::move(call);
  is_cancelled_ = std::move(is_cancelled);
  const ProposalTarget target = TargetOf(signed_proposal_);
  channel_ = target.channel;
  if (context_.config.observer != nullptr && !IsSystemChaincode(target.chaincode)) {
    record_ = std::make_shared<Execution>();
    report_ = context_.config.observer->Begin(signed_proposal_);
  }
  purpose_ = purpose;
  is_evaluation_ = purpose == Purpose::kEvaluation && record_ == nullptr;
  const auto admitted = call_.lock();
  if (admitted == nullptr || admitted->TakeFirstTurn()) return Check(target);
  pending_ = admitted->AwaitTurn([this] { Check(TargetOf(signed_proposal_)); });
}

void ProposalRun::Check(const ProposalTarget& target) {
  GRAPEVINE_INVARIANT(invocation_ == nullptr && scope_ == nullptr);
  proposal_ = nullptr;
  config_ = nullptr;
  view_ = context_.channels.Find(channel_);
  caches_ = context_.caches.Find(channel_);
  if (view_ != nullptr) {
    config_ = view_->config();
    if (config_ == nullptr)
      return Abort(StatusCode::kUnavailable, "the world state is being rebuilt: ask another peer");
  }
  ProposalTerms terms{.own = context_.parts.msp,
                      .config = config_,
                      .now = context_.environment.executor.WallNow(),
                      .time_window = context_.config.time_window,
                      .known = {},
                      .refuses_expired = context_.config.refuses_expired,
                      .needs_hash = !is_evaluation_};
  if (config_ != nullptr) terms.known = caches_->creators.Find(config_, target.creator);
  known_ = terms.known.identity;
  const auto admitted = call_.lock();
  auto check = [bytes = signed_proposal_, decoded = admitted != nullptr ? admitted->proposal() : nullptr,
                terms = std::move(terms)]() -> CheckedProposal {
    GRAPEVINE_ASSIGN(auto&& proposal, CheckProposal(bytes, decoded.get(), terms));
    return std::make_shared<const Proposal>(std::move(proposal));
  };
  // Only for clients that are known the state is opened before the signature is verified: one job does both.
  // The refusal of a new ledger tells its height, so it needs the signature first.
  if (known_ != nullptr && !view_->first_catch_up()) return AwaitCollections(target.chaincode, std::move(check));
  auto start = [this, check = std::move(check)]() mutable {
    return context_.environment.workers.Run(base::WorkKind::kVerify, std::move(check),
                                            [this](CheckedProposal proposal) {
                                              pending_.Reset();
                                              Checked(std::move(proposal));
                                            });
  };
  pending_ = admitted == nullptr ? start() : admitted->CheckCreator(target.creator, std::move(start));
}

void ProposalRun::Restart() { Check(TargetOf(signed_proposal_)); }

bool ProposalRun::Accept(CheckedProposal proposal) {
  if (proposal && (*proposal)->channel != channel_) {
    proposal = std::unexpected(Refusal{.is_status = true, .message = kAmbiguousHeader});
  }
  if (!proposal && proposal.error().is_status) {
    context_.metrics.Invalid();
    Refuse(StatusCode::kUnknown, std::move(proposal.error().message), proposal.error().cause);
    return false;
  }
  if (!proposal) {
    Fail(std::move(proposal.error().message));
    return false;
  }
  if (!context_.executes() && !IsQuery(**proposal)) {
    Refuse(StatusCode::kUnimplemented,
           fmt::format("this peer does not execute chaincode '{}': ask another one", (*proposal)->chaincode));
    return false;
  }
  proposal_ = std::move(*proposal);
  outcome_.chaincode = proposal_->chaincode;
  if (config_ != nullptr && proposal_->creator != known_) {
    caches_->creators.Remember(config_, proposal_->request.identity, proposal_->creator, proposal_->access.has_value());
  }
  return true;
}

void ProposalRun::Checked(CheckedProposal proposal) {
  if (!Accept(std::move(proposal))) return;
  if (config_ != nullptr) {
    return AwaitCollections(proposal_->chaincode, [checked = proposal_]() -> CheckedProposal { return checked; });
  }
  if (IsSystemChaincode(proposal_->chaincode)) return Invoke();
  Fail(fmt::format(
      "{}{} has been successfully defined on channel  and try again: could not get channel config for channel ''",
      texts::kUndefinedChaincode, proposal_->chaincode));
}

// The members of a collection decide which clients may read it, and which peers get its new values. A call waits for a
// change of them only when it touches a collection, unless the state cannot serve any call yet.
void ProposalRun::AwaitCollections(const std::string& chaincode, std::move_only_function<CheckedProposal()> check) {
  if (IsSystemChaincode(chaincode)) return OpenState(chaincode, std::move(check));
  const std::uint64_t needed = view_->collections_height(chaincode);
  const bool waits = needed > view_->height() && view_->is_rebuilding();
  own_collections_height_ = waits ? 0 : needed;
  any_collections_height_ = view_->collections_height({});
  if (!waits) return OpenState(chaincode, std::move(check));
  auto reached = [this, chaincode, check = std::move(check)](const Result<void>& outcome) mutable {
    outcome ? OpenState(chaincode, std::move(check)) : Refuse(StatusCode::kUnavailable, outcome.error().message);
  };
  pending_ = view_->RequireHeight(needed, std::move(reached)).value_or(base::Handle());
}

void ProposalRun::OpenState(const std::string& chaincode, std::move_only_function<CheckedProposal()> check) {
  const auto found = std::make_shared<LookUp>(LookUp{.config = config_,
                                                     .organization = context_.parts.msp->id(),
                                                     .packages = context_.installed(),
                                                     .known = caches_->FindChaincode(chaincode),
                                                     .is_evaluation = is_evaluation_,
                                                     .max_set_bytes = context_.config.keys.max_set_bytes});
  if (IsSystemChaincode(chaincode) && chaincode != validation::kLifecycleNamespace) {
    return LookUpId(found, std::move(check));
  }
  UseState use = [found, check = std::move(check)](Result<std::shared_ptr<const committer::StateView>> state) mutable {
    if (!state) {
      found->readable = std::unexpected(state.error());
      return;
    }
    found->proposal = check();
    if (found->proposal) LookUpIn(std::move(*state), *found);
  };
  // An evaluation waits for no further block, so that other clients' large blocks do not delay it.
  if (is_evaluation_ && !IsSystemChaincode(chaincode) && view_->answers_while_behind()) {
    pending_ = view_->ReadState(
        [use = std::move(use)](const committer::StateView& state) mutable {
          use(state.Freeze());
          return true;
        },
        [this, found](bool) { LookedUp(std::move(*found)); });
    return;
  }
  pending_ = view_->OpenState(std::move(use), [this, found] { LookedUp(std::move(*found)); });
}

// What is not simulated neither waits for the newest block nor freezes the state.
void ProposalRun::LookUpId(const std::shared_ptr<LookUp>& found, std::move_only_function<CheckedProposal()> check) {
  pending_ = view_->ReadState(
      [found, check = std::move(check)](const committer::StateView& state) mutable {
        found->proposal = check();
        return found->proposal && IsNew(state, *found);
      },
      [this, found](bool) { LookedUp(std::move(*found)); });
}

// An endorsed proposal can be submitted as a transaction: its id must not be taken.
bool ProposalRun::IsNew(const committer::StateView& state, LookUp& found) {
  const auto is_taken = state.HasTransaction((*found.proposal)->transaction_id);
  if (!is_taken) found.readable = std::unexpected(is_taken.error());
  found.is_duplicate = is_taken.value_or(false);
  return is_taken && !*is_taken;
}

void ProposalRun::LookUpIn(std::shared_ptr<const committer::StateView> state, LookUp& found) {
  const Proposal& proposal = **found.proposal;
  found.simulation = std::make_shared<Simulation>(std::move(state), proposal.transaction_id, found.max_set_bytes);
  if (found.is_evaluation) found.simulation->IgnoreReads();
  if (IsNew(found.simulation->state(), found) && proposal.access && !IsSystemChaincode(proposal.chaincode)) {
    found.invocable = FindChaincode(proposal.chaincode, found);
    if (found.invocable) found.message = Invocation::Encode(proposal, proposal.channel, proposal.input);
  }
}

Result<InvocableChaincode> ProposalRun::FindChaincode(const std::string& name, const LookUp& found) {
  Simulation& simulation = *found.simulation;
  if (const KnownChaincodePtr& known = found.known; known != nullptr && known->IsFor(name, found.packages)) {
    const bool is_current = known->height == simulation.state().height()
                                ? RecordDefinition(simulation, name).has_value()
                                : IsDefinitionUnchanged(*known, simulation, *found.config, found.organization);
    if (is_current) return known->invocable;
  }
  return FindInvocable(simulation, *found.config, found.organization, *found.packages, name);
}

void ProposalRun::LookedUp(LookUp found) {
  // A configuration block that came meanwhile may have revoked the client, and the state may already be newer.
  if (const msp::ChannelConfigPtr now = view_->config(); now == nullptr || now->sequence() != config_->sequence()) {
    return Restart();
  }
  if (!found.readable) return Refuse(StatusCode::kUnavailable, found.readable.error().message);
  if (proposal_ == nullptr && !Accept(std::move(found.proposal))) return;
  if (found.is_duplicate) {
    context_.metrics.Duplicate(channel_, proposal_->chaincode);
    return Refuse(StatusCode::kUnknown,
                  fmt::format("duplicate transaction found [{}]. Creator [{}]", proposal_->transaction_id,
                              base::ToHex(proposal_->request.identity)));
  }
  const bool is_system = IsSystemChaincode(proposal_->chaincode);
  if (is_system && proposal_->chaincode != validation::kLifecycleNamespace) return Invoke();
  if (found.simulation == nullptr) return Refuse(StatusCode::kUnknown, kAmbiguousHeader);
  if (!is_system && !proposal_->access) {
    context_.metrics.Denied(channel_, proposal_->chaincode);
    return Refuse(StatusCode::kUnknown, proposal_->access.error().message);
  }
  if (!found.invocable) {
    return Fail(fmt::format("{}{} has been successfully defined on channel {} and try again: {}",
                            texts::kUndefinedChaincode, proposal_->chaincode, channel_,
                            found.invocable.error().message));
  }
  const std::uint64_t height = found.simulation->state().height();
  const KnownChaincodePtr known = caches_->FindChaincode(proposal_->chaincode);
  if (!is_system && (known == nullptr || known->height != height || known->packages != found.packages)) {
    context_.metrics.Found(channel_, proposal_->chaincode);
    caches_->chaincodes[proposal_->chaincode] = std::make_shared<const KnownChaincode>(KnownChaincode{
        .name = proposal_->chaincode, .height = height, .packages = found.packages, .invocable = *found.invocable});
  }
  message_ = std::move(found.message);
  invocable_ = std::move(*found.invocable);
  scope_ = std::make_shared<Scope>(context_.environment.workers, config_, std::move(found.simulation));
  scope_->signers = {proposal_->creator};
  scope_->record = record_;
  scope_->call = call_;
  scope_->collections_height = any_collections_height_;
  height_ = height;
  Invoke();
}

// ---- Execution

void ProposalRun::Invoke() {
  if (const auto enabled = CheckEnabled(context_.config, proposal_->chaincode, proposal_->input); !enabled) {
    return FailSimulation(
        fmt::format("{}{}: {}", texts::kExecutionFailed, proposal_->transaction_id, enabled.error().message));
  }
  const auto system = context_.system_chaincodes.find(proposal_->chaincode);
  if (system != context_.system_chaincodes.end()) return InvokeSystemChaincode(*system->second);
  if (proposal_->chaincode == validation::kLifecycleNamespace) return InvokeLifecycle();
  if (IsSystemChaincode(proposal_->chaincode)) {
    return FailSimulation(fmt::format("{}{}: could not launch chaincode {}.syscc: it does not run here",
                                      texts::kExecutionFailed, proposal_->transaction_id, proposal_->chaincode));
  }
  Execute();
}

// A chaincode cannot run one transaction twice at a time. A repeat does not take the first execution's result, whose
// state may lack commits that the client has heard of since.
void ProposalRun::Execute() {
  if (!IsAwaited()) return Refuse(StatusCode::kCancelled, kNotAwaited);
  const auto [entry, is_first] = context_.executing.try_emplace(proposal_->transaction_id, this);
  if (is_first) {
    id_claim_ = base::Handle([this] {
      context_.executing.erase(proposal_->transaction_id);
      repeats_.Tell();
    });
  } else if (!entry->second->IsAwaited()) {
    base::MarkRecovery("repeated-proposal");
    DiscardExecution();
    pending_ = entry->second->repeats_.Add(
        [this] { pending_ = context_.environment.executor.After({}, [this] { Restart(); }); });
    return;
  }
  outcome_.version = invocable_.version;
  invocation_ = std::make_unique<Invocation>(context_, proposal_, scope_, proposal_->chaincode, proposal_->input,
                                             [this](Result<Message> message) { Ended(std::move(message)); });
  if (own_collections_height_ > height_) invocation_->RefuseCollections({channel_, proposal_->chaincode});
  invocation_->Start(invocable_, std::exchange(message_, {}));
}

void ProposalRun::InvokeSystemChaincode(SystemChaincode& chaincode) {
  scope_.reset();  // what it reads is not recorded
  outcome_.version = kSystemVersion;
  const auto room = std::make_shared<AnswerRoom>();
  if (const auto call = call_.lock()) room->bytes = call->RoomForResult();
  pending_ = chaincode.Invoke(*proposal_, room, [this, room, &chaincode](protos::Response response) {
    if (room->needed_bytes > 0) return InvokeWithRoom(chaincode, room->needed_bytes);
    if (response.status() == SystemChaincode::kUnimplemented)
      return Refuse(StatusCode::kUnimplemented, response.message());
    if (response.status() == SystemChaincode::kUnavailable) return Refuse(StatusCode::kUnavailable, response.message());
    RespondWithinMemory(std::move(response));
  });
}

void ProposalRun::InvokeWithRoom(SystemChaincode& chaincode, std::size_t bytes) {
  const auto call = call_.lock();
  if (call == nullptr || call->TakeForPassing(bytes * AdmittedCall::kResultCopies))
    return InvokeSystemChaincode(chaincode);
  ExecuteAgainWithMemory(*call);
}

void ProposalRun::InvokeLifecycle() {
  if (scope_ == nullptr || !ReadsApprovals(*proposal_)) return RunLifecycle();
  const NeededSets approvals =
      SetsOfQuery(*scope_, std::string(validation::kLifecycleNamespace),
                  std::string(validation::kImplicitCollectionPrefix) + context_.parts.msp->id());
  ReadWhenStored(context_, *scope_, approvals, pending_, [this](const Result<void>& stored) {
    stored ? RunLifecycle() : Refuse(StatusCode::kUnavailable, stored.error().message);
  });
}

void ProposalRun::RunLifecycle() {
  outcome_.version = kSystemVersion;
  // A response, or nothing: it is about packages.
  auto invoke = [simulation = scope_ == nullptr ? nullptr : scope_->simulation, config = config_, proposal = proposal_,
                 own = context_.parts.msp]() -> std::optional<protos::Response> {
    const auto signers = std::span(&proposal->creator, config == nullptr ? 0 : 1);
    const auto allowed = CheckLifecycleCall(proposal->input, *own, proposal->request, config.get(), signers);
    if (!allowed) return ErrorResponse(allowed.error().message);
    if (IsAboutPackages(proposal->input.args(0))) return std::nullopt;
    return endorsement::InvokeLifecycle(proposal->input, *simulation, *config, own->id());
  };
  auto responded = [this](std::optional<protos::Response> response) {
    if (response) return Respond(std::move(*response));
    // A build may take minutes, in which other calls go on.
    const auto call = proposal_->input.args(0) == "InstallChaincode" ? call_.lock() : nullptr;
    if (call != nullptr) call->KeepMemory(AdmittedCall::kProposalCopies * signed_proposal_.size());
    package_call_ = std::make_unique<PackageCall>(
        context_, [this](protos::Response answer) { RespondWithinMemory(std::move(answer)); });
    package_call_->Start(proposal_->input.args(0), proposal_->input.args(1));
  };
  pending_ = scope_ == nullptr
                 ? context_.environment.workers.Run(base::WorkKind::kVerify, std::move(invoke), std::move(responded))
                 : scope_->jobs.Run(std::move(invoke), std::move(responded));
}

// Several outcomes can hold at once. What the peer has noted in the scope comes before what the chaincode says, because
// a chaincode may have ignored the peer's error, or failed because of it.
void ProposalRun::Ended(Result<Message> message) {
  // Memory is first: the turn ends with every outcome, and an execution whose reads or writes were dropped is void.
  if (const auto call = call_.lock()) {
    const std::size_t bytes = message ? message->payload().size() + message->chaincode_event().size() : 0;
    call->EndTurn();
    call->Charge(StepCost::Of(0, bytes));
    if (!call->TakeForPassing(bytes * AdmittedCall::kResultCopies)) scope_->lacks_memory = true;
    if (!call->CheckLimit() || (scope_->lacks_memory && message && IsAwaited())) return ExecuteAgainWithMemory(*call);
  }
  // A refused query comes before UNAVAILABLE, after which a gateway would ask a peer that may give the incomplete
  // answer.
  if (scope_->short_query) {
    refusal_ = RefusalOf(*scope_->short_query);
    LogFailure(context_.environment.log, signed_proposal_, scope_->short_query->message);
    return Respond(ErrorResponse(scope_->short_query->message));
  }
  if (IsRefusedQuery(scope_->unavailable)) {
    LogFailure(context_.environment.log, signed_proposal_, scope_->unavailable);
    return Respond(ErrorResponse(scope_->unavailable));
  }
  // UNAVAILABLE is known now, so the client does not wait for a change of collections and a second execution.
  if (!scope_->unavailable.empty()) return Refuse(StatusCode::kUnavailable, scope_->unavailable);
  if (scope_->missed_change) {
    if (message && IsAwaited() && !has_awaited_change_)
      return ExecuteAgainAfter(*std::exchange(scope_->missed_change, {}));
    return Refuse(StatusCode::kUnavailable, view_->NotCurrent().message);
  }
  // A timeout or a crash of the chaincode is counted and logged even if the client has left.
  if (!message) {
    return FailSimulation(
        fmt::format("{}{}: {}", texts::kExecutionFailed, proposal_->transaction_id, message.error().message));
  }
  if (!IsAwaited() || scope_->lacks_memory) return Refuse(StatusCode::kCancelled, kNotAwaited);
  TakeResult(*message);
}

void ProposalRun::TakeResult(Message& message) {
  if (message.type() == Message::ERROR) {
    return FailSimulation(fmt::format("{}: {}", texts::kChaincodeFailed, message.payload()));
  }
  auto response = wire::Decode<protos::Response>(std::exchange(*message.mutable_payload(), {}));
  if (!response) {
    return FailSimulation(fmt::format("failed to unmarshal response for transaction {}: {}", proposal_->transaction_id,
                                      response.error().message));
  }
  if (message.has_chaincode_event() && response->status() < kFirstFailure) {
    auto event = OwnEvent(message.chaincode_event(), proposal_->chaincode, proposal_->transaction_id);
    if (!event) return FailSimulation("the event of the chaincode does not decode: " + event.error().message);
    outcome_.event = std::move(*event);
  }
  Respond(std::move(*response));
}

void ProposalRun::DiscardExecution() {
  invocation_.reset();
  package_call_.reset();
  scope_.reset();
  std::string().swap(message_);
  id_claim_.Reset();
  if (record_ != nullptr) record_ = std::make_shared<Execution>();
}

void ProposalRun::ExecuteAgainWithMemory(AdmittedCall& call) {
  if (const auto fits = call.CheckLimit(); !fits) return Refuse(StatusCode::kResourceExhausted, fits.error().message);
  DiscardExecution();
  pending_ = call.AwaitMemoryAgain([this] { Restart(); });
}

// Only queries of system chaincodes have large results, so nothing that has had an effect is repeated.
void ProposalRun::RespondWithinMemory(protos::Response response) {
  const std::size_t bytes = response.payload().size();
  const auto call = bytes > AdmittedCall::kSmallRequest ? call_.lock() : nullptr;
  if (call == nullptr || call->TakeForPassing(bytes * AdmittedCall::kResultCopies)) return Respond(std::move(response));
  ExecuteAgainWithMemory(*call);
}

// The frozen state lacks the new definition, and an endorsement that has read the old one would be invalid. So the
// first execution is discarded.
void ProposalRun::ExecuteAgainAfter(const CollectionChange& change) {
  base::MarkRecovery("execution-after-new-collections");
  has_awaited_change_ = true;
  DiscardExecution();
  if (const auto call = call_.lock()) call->ForgetExecution();
  const auto reached = [this](const Result<void>& outcome) {
    outcome ? Restart() : Refuse(StatusCode::kUnavailable, outcome.error().message);
  };
  committer::ChannelView* const channel = context_.channels.Find(change.channel);
  auto waiting = channel != nullptr ? channel->RequireHeight(channel->collections_height(change.chaincode), reached)
                                    : std::nullopt;
  if (!waiting) return reached({});
  pending_ = std::move(*waiting);
}

// ---- The answer

void ProposalRun::Respond(protos::Response response) {
  // Writes still need their checks, and a set that is too large its error.
  const bool only_reads = scope_ == nullptr || (scope_->jobs.is_idle() && !scope_->simulation->has_writes() &&
                                                scope_->simulation->CheckSize());
  if (is_evaluation_ && only_reads && config_ != nullptr && response.status() < kFirstFailure) {
    if (!CheckPlugin()) return;
    is_successful_ = true;
    return Answer(std::move(response));
  }
  outcome_.response = std::move(response);
  status_ = outcome_.response.status();
  if (status_ >= kFirstFailure) {
    LogChaincodeError(context_.environment.log, signed_proposal_, status_, outcome_.response.message());
  }
  if (status_ >= kFirstFailure && status_ < kFirstInternalFailure) {
    // Fabric's peers do not count the status 500, which chaincode libraries give to every error.
    if (config_ != nullptr) context_.metrics.NotEndorsed(channel_, proposal_->chaincode);
    return Answer(outcome_.response);
  }
  if (status_ < kFirstFailure && config_ == nullptr) {
    is_successful_ = true;  // Without a channel nothing is endorsed.
    return Answer(outcome_.response);
  }
  Finish();
}

// Signed in the same job, also if private data must still be given away: until then nobody sees the signature.
void ProposalRun::Finish() {
  Outcome sent = record_ == nullptr ? std::exchange(outcome_, {}) : Outcome(outcome_);
  if (record_ != nullptr && status_ >= kFirstFailure)
    context_.config.observer->AmendRefusal(*sent.response.mutable_message());
  auto job = [simulation = scope_ == nullptr ? nullptr : scope_->simulation, proposal = proposal_,
              outcome = std::move(sent), organization = context_.parts.msp->id(),
              implicit = context_.config.implicit_collections,
              endorser = is_evaluation_ || status_ >= kFirstFailure ? base::Bytes() : context_.parts.identity,
              sign = context_.parts.signing_workers == nullptr && !is_evaluation_
                         ? context_.parts.sign
                         : msp::Signer()]() mutable -> Result<Endorsement> {
    SimulationResults results;
    if (simulation != nullptr) {
      GRAPEVINE_ASSIGN(results, simulation->Finish());
    }
    outcome.results = std::move(results.results);
    Endorsement endorsement{
        .answer = AnswerDraft(proposal->hash, outcome, endorser, simulation == nullptr ? nullptr : &results.interest),
        .signature = {},
        .private_sets = {}};
    // A failed transaction needs no private data.
    if (outcome.response.status() >= kFirstFailure) return endorsement;
    if (simulation != nullptr) {
      GRAPEVINE_ASSIGN(endorsement.private_sets,
                       DescribeSets(simulation->state(), std::move(results.private_sets), organization, implicit));
    }
    if (sign) endorsement.signature = sign(endorsement.answer.bytes_to_sign());
    return endorsement;
  };
  auto done = [this](Result<Endorsement> endorsement) {
    if (!endorsement) return FailSimulation(endorsement.error().message);
    Finished(std::move(*endorsement));
  };
  pending_ = scope_ == nullptr
                 ? context_.environment.workers.Run(base::WorkKind::kSign, std::move(job), std::move(done))
                 : scope_->jobs.Run(std::move(job), std::move(done));
}

void ProposalRun::Finished(Endorsement endorsement) {
  if (status_ >= kFirstInternalFailure) {
    Report(ErrorInResponse(outcome_.response));
    const base::Bytes answer = std::move(endorsement.answer).Complete({});
    if (refusal_ == QueryRefusal::kNone) return End({.status = {}, .response = answer});
    const std::string field = wire::FieldWriter().Integer(kRefusalField, std::to_underlying(refusal_)).Take();
    return End({.status = {}, .response = base::Bytes(answer.ToString() + field)});
  }
  if (is_evaluation_ || (context_.executes() && context_.parts.signing_workers == nullptr)) {
    return Distribute(std::move(endorsement));
  }
  const auto kept = std::make_shared<Endorsement>(std::move(endorsement));
  auto done = [this, kept](Result<base::Bytes> signature) {
    kept->signature = std::move(signature);
    if (kept->signature && context_.executes()) return Distribute(std::move(*kept));
    Endorse(std::move(*kept));
  };
  if (!context_.executes()) {
    pending_ = context_.parts.crypto->Sign(base::Bytes::Copy(kept->answer.bytes_to_sign()), std::move(done));
    return;
  }
  pending_ = context_.parts.signing_workers->Run(
      base::WorkKind::kSign, [sign = context_.parts.sign, kept] { return sign(kept->answer.bytes_to_sign()); },
      std::move(done));
}

void ProposalRun::Distribute(Endorsement endorsement) {
  if (endorsement.private_sets.empty()) return Endorse(std::move(endorsement));
  if (purpose_ != Purpose::kEndorsement) {
    endorsement.signature = base::Bytes();  // No client may submit a transaction whose private data no peer has.
    return Endorse(std::move(endorsement));
  }
  for (DistributedSet& set : endorsement.private_sets) {
    set.client = proposal_->request.identity.ToString();
    set.client_organization = proposal_->creator->msp_id();
  }
  auto sets = std::move(endorsement.private_sets);
  pending_ = context_.parts.private_sets->Distribute(
      channel_, proposal_->transaction_id, height_, std::move(sets),
      [this, endorsement = std::move(endorsement)](const Result<void>& done) mutable {
        if (done) return Endorse(std::move(endorsement));
        FailSimulation(fmt::format("{}, txID {}, channel {}: {}", texts::kNotDistributed, proposal_->transaction_id,
                                   channel_, done.error().message));
      });
}

bool ProposalRun::CheckPlugin() {
  const std::string& plugin = invocable_.endorsement_plugin;
  if (plugin.empty() || plugin == kPlugin) return true;
  context_.metrics.NotEndorsed(channel_, proposal_->chaincode, /*by_chaincode=*/false);
  Fail(fmt::format(
      "endorsing with plugin failed: plugin with name {0} could not be used: plugin with name {0} wasn't found",
      plugin));
  return false;
}

void ProposalRun::Endorse(Endorsement endorsement) {
  if (!CheckPlugin()) return;
  const Result<base::Bytes>& signature = endorsement.signature;
  if (!signature) return Fail("endorsing with plugin failed: " + signature.error().message);
  is_successful_ = true;
  if (record_ != nullptr) record_->payload = endorsement.answer.payload();
  Report({});
  End({.status = {}, .response = std::move(endorsement.answer).Complete(*signature)});
}

void ProposalRun::FailSimulation(const std::string& reason) {
  context_.metrics.NotSimulated(channel_, proposal_->chaincode);
  Fail(texts::kSimulationFailed + reason);
}

void ProposalRun::Fail(std::string message) {
  LogFailure(context_.environment.log, signed_proposal_, message);
  Answer(ErrorResponse(std::move(message)));
}

void ProposalRun::Answer(protos::Response response) {
  status_ = response.status();
  if (record_ != nullptr) {
    Report(ErrorInResponse(response));
    context_.config.observer->AmendRefusal(*response.mutable_message());
  }
  protos::ProposalResponse answer;
  *answer.mutable_response() = std::move(response);
  base::Bytes serialized(answer.SerializeAsString());
  answer = protos::ProposalResponse();  // The gateway makes the next copy within End.
  End({.status = {}, .response = std::move(serialized)});
}

void ProposalRun::Report(const std::string& error) {
  if (record_ == nullptr) return;
  record_->outcome = outcome_;
  record_->error = error;
  report_(std::exchange(record_, nullptr));
}

void ProposalRun::Refuse(StatusCode code, std::string message, const std::string& cause) {
  const std::string reason = cause.empty() ? message : message + ": " + cause;
  // After UNIMPLEMENTED, gateways and clients turn to another peer as a matter of course.
  if (code != StatusCode::kUnimplemented && !is_detached_)
    LogRefusal(context_.environment.log, signed_proposal_, reason);
  Report(reason);
  End({.status = {.code = code, .message = std::move(message), .details = {}}, .response = {}});
}

void ProposalRun::Abort(StatusCode code, std::string message) {
  invocation_.reset();
  package_call_.reset();
  pending_ = context_.environment.executor.After(
      {}, [this, code, message = std::move(message)]() mutable { Refuse(code, std::move(message)); });
}

void ProposalRun::End(base::UnaryResult result) {
  if (proposal_ != nullptr) {
    context_.metrics.Answered(channel_, proposal_->chaincode, is_successful_,
                              context_.environment.executor.Now() - since_);
  }
  auto answer = std::exchange(answer_, nullptr);
  answer(std::move(result));
}

}  // namespace grapevine::endorsement
