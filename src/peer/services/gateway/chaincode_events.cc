#include "services/gateway/chaincode_events.h"

#include <string>
#include <utility>

#include "delivery/resumable_stream.h"
#include "gateway/gateway.pb.h"

namespace grapevine::services {

using base::StatusCode;

void ChaincodeEvents::Start() {
  ::gateway::SignedChaincodeEventsRequest signed_request;
  ::gateway::ChaincodeEventsRequest request;
  const base::Bytes& message = call_.request();
  if (!signed_request.ParseFromArray(message.data(), static_cast<int>(message.size())) ||
      !request.ParseFromString(signed_request.request())) {
    return call_.Fail(StatusCode::kInvalidArgument, "the chaincode events request is malformed");
  }
  if (request.channel_id().empty() || request.chaincode_id().empty() || request.identity().empty()) {
    return call_.Fail(StatusCode::kInvalidArgument,
                      "a chaincode events request needs a channel, a chaincode and an identity");
  }
  channel_name_ = request.channel_id();
  chaincode_ = request.chaincode_id();
  after_transaction_ = request.after_transaction_id();
  channel_ = context_.channels.Find(channel_name_);
  // This looks like a refusal, so that a client that may not read a channel does not learn whether it exists.
  if (channel_ == nullptr) {
    return context_.RefuseChannel(call_,
                                  {.code = StatusCode::kPermissionDenied, .message = "access denied", .details = {}});
  }
  if (!ChooseStart(request)) {
    return call_.Fail(StatusCode::kInvalidArgument, "events start at a given block or at the next one");
  }
  permission_.emplace(context_.environment, context_.checks, context_.proofs,
                      msp::ProofTurns::ClientAt(call_.stream().peer()), channel_->clients, channel_->view,
                      "gateway/ChaincodeEvents",
                      msp::SignedData{.data = base::Bytes(std::move(*signed_request.mutable_request())),
                                      .identity = base::Bytes(std::move(*request.mutable_identity())),
                                      .signature = base::Bytes(std::move(*signed_request.mutable_signature()))});
  AskPermission(&ChaincodeEvents::Begin);
}

bool ChaincodeEvents::ChooseStart(const ::gateway::ChaincodeEventsRequest& request) {
  next_block_ = channel_->view.height();
  if (!request.has_start_position()) return true;
  switch (request.start_position().Type_case()) {
    case orderer::SeekPosition::kSpecified:
      next_block_ = request.start_position().specified().number();
      return true;
    case orderer::SeekPosition::kNextCommit:
    case orderer::SeekPosition::TYPE_NOT_SET:
      return true;
    default:
      return false;
  }
}

void ChaincodeEvents::AskPermission(void (ChaincodeEvents::*next)()) {
  busy_ = true;
  permission_->Ask([this, next](const base::Result<void>& granted) {
    busy_ = false;
    if (!granted) return call_.Fail(StatusCode::kPermissionDenied, "access denied: " + granted.error().message);
    (this->*next)();
  });
}

// Begins after the named transaction if that is known, with an event or without; otherwise where the request says.
void ChaincodeEvents::Begin() {
  const auto resumed = delivery::FindResumedBlock(call_.stream());
  next_block_ = resumed.value_or(next_block_);
  if (after_transaction_.empty()) return Continue();
  busy_ = true;
  read_ = channel_->outcomes.Find(after_transaction_, [this, resumed](const base::Result<BlockOutcomePtr>& outcome) {
    busy_ = false;
    if (outcome) {
      const std::string transaction = std::exchange(after_transaction_, {});
      if (resumed && *resumed != (*outcome)->number) return Continue();
      next_block_ = (*outcome)->number;
      next_position_ = (*outcome)->transactions.at(transaction).position + 1;
    } else if (outcome.error().code != base::ErrorCode::kNotFound) {
      return call_.Fail(StatusCode::kUnavailable, outcome.error().message);
    }
    Continue();
  });
}

// Does what is to be done next, if anything can be done now.
void ChaincodeEvents::Continue() {
  if (busy_) return;
  delivery::RecordPosition(call_.stream(), channel_name_, next_block_);
  growth_.Reset();
  const GatewayConfig& config = context_.config;
  if (unsent_.size() >= config.max_unsent || unsent_bytes_ >= config.max_unsent_bytes) return;
  if (next_block_ >= channel_->view.height()) {
    growth_ = channel_->view.OnGrowth([this] { Continue(); });
    return;
  }
  if (!permission_->holds()) return AskPermission(&ChaincodeEvents::Continue);
  busy_ = true;
  const std::uint64_t last = channel_->view.height() - 1;
  read_ = channel_->outcomes.ReadRun(next_block_, last, [this](const base::Result<OutcomeReader::Run>& run) {
    busy_ = false;
    if (run) return SendRun(*run);
    const bool is_gone = run.error().code == base::ErrorCode::kNotFound;  // the ledger began after it
    call_.Fail(is_gone ? StatusCode::kAborted : StatusCode::kUnavailable, run.error().message);
  });
}

// Blocks that are left over are read again, after the client has been checked or has taken its messages.
void ChaincodeEvents::SendRun(const OutcomeReader::Run& run) {
  const bool is_permitted = permission_->holds();  // That cannot change within this event.
  for (const BlockOutcomePtr& outcome : run) {
    if (const auto undisputed = channel_->view.CheckUndisputed(next_block_); !undisputed) {
      return call_.Fail(StatusCode::kUnavailable, undisputed.error().message);
    }
    if (!is_permitted || unsent_bytes_ >= context_.config.max_unsent_bytes) break;
    Send(*outcome);
  }
  Continue();
}

void ChaincodeEvents::Send(const BlockOutcome& outcome) {
  // A peer that was behind the client's checkpoint finds the named transaction only now.
  if (!after_transaction_.empty() && outcome.transactions.contains(after_transaction_)) {
    next_position_ = outcome.transactions.at(std::exchange(after_transaction_, {})).position + 1;
  }
  base::Bytes events = EventsFrom(outcome, chaincode_, next_position_);
  ++next_block_;
  next_position_ = 0;
  if (events.empty()) return;
  unsent_.push_back(events.size());
  unsent_bytes_ += events.size();
  call_.Send(std::move(events));
}

void ChaincodeEvents::OnTaken(std::size_t messages) {
  for (; messages > 0 && !unsent_.empty(); --messages) {
    unsent_bytes_ -= unsent_.front();
    unsent_.pop_front();
  }
  Continue();
}

}  // namespace grapevine::services
