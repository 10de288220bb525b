#include "services/queries/endorser.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "delivery/client_name.h"
#include "endorsement/proposal.h"
#include "services/queries/proposal_call.h"
#include "services/queries/state_query.h"
#include "services/shared_limit.h"

namespace grapevine::services {

namespace {

constexpr char kProcessProposal[] = "/protos.Endorser/ProcessProposal";

// A caller within the process, while it waits for its answer.
struct LocalAnswer {
  std::move_only_function<void(base::UnaryResult)> done;
  base::Handle event;
};

// System chaincodes that this room answers; nobody else can have `_state`.
bool IsQueried(const std::string& chaincode) {
  constexpr std::array kQueried = {"qscc", "cscc", "lscc", kStateChaincode};
  return std::ranges::find(kQueried, chaincode) != kQueried.end();
}

class LocalCall final : public base::UnaryCall {
 public:
  LocalCall(base::Executor& executor, base::Bytes request, std::weak_ptr<LocalAnswer> answer)
      : executor_(executor), request_(std::move(request)), answer_(std::move(answer)) {}

  const base::Bytes& request() const override { return request_; }
  const base::Metadata& metadata() const override { return metadata_; }
  const base::PeerInfo& peer() const override { return peer_; }
  void Respond(base::UnaryResult result) override {
    const auto answer = answer_.lock();
    if (answer == nullptr) return;
    answer->event = executor_.After({}, [waiting = answer.get(), result = std::move(result)]() mutable {
      auto done = std::exchange(waiting->done, nullptr);  // which may end the wait
      done(std::move(result));
    });
  }

 private:
  base::Executor& executor_;
  base::Bytes request_;
  std::weak_ptr<LocalAnswer> answer_;
  base::Metadata metadata_;
  base::PeerInfo peer_;
};

}  // namespace

class Endorser::Impl {
 public:
  Impl(const base::Environment& environment, base::Server& server, EndorserIdentity identity,
       const EndorserConfig& config, endorsement::Endorser* chaincodes, ChannelControl* control)
      : context_{.environment = environment,
                 .identity = std::move(identity),
                 .config = config,
                 .channels = {},
                 .control = control,
                 .metrics = endorsement::EndorserMetrics(environment.metrics)},
        places_(config.max_calls),
        chaincodes_(chaincodes),
        method_(server.ServeUnary(kProcessProposal,
                                  [this](std::unique_ptr<base::UnaryCall> call) { Serve(std::move(call)); })) {}

  void AddChannel(const std::string& name, JudgedChannel& channel, JudgedState* state) {
    context_.channels[name] = {.channel = &channel, .state = state};
  }

  void RemoveChannel(const std::string& name) {
    context_.channels.erase(name);
    std::vector<ProposalCall*> concerned;
    for (const auto& [id, running] : calls_) {
      if (running.call != nullptr && running.call->Concerns(name)) concerned.push_back(running.call.get());
    }
    for (ProposalCall* call : concerned) call->Refuse(base::StatusCode::kUnavailable, "the peer leaves the channel");
  }

  void Serve(std::unique_ptr<base::UnaryCall> call) {
    auto place =
        places_.Take(delivery::ClientOf(call->peer(), context_.config.mutual_tls), call->peer().root_authority);
    if (!place) {
      return call->Respond({.status = {.code = base::StatusCode::kResourceExhausted,
                                       .message = fmt::format(
                                           "too many requests for /protos.Endorser, exceeding concurrency limit ({}), "
                                           "of which one client never gets all: try again later",
                                           context_.config.max_calls),
                                       .details = {}},
                            .response = {}});
    }
    Process(std::move(call), std::move(*place));
  }

  // `place` is taken as long as that lasts.
  void Process(std::unique_ptr<base::UnaryCall> call, base::Handle place) {
    const std::uint64_t id = next_id_++;
    context_.metrics.Received();
    if (context_.control != nullptr && context_.control->is_incomplete()) {
      return call->Respond({.status = {.code = base::StatusCode::kUnknown,
                                       .message = "endorse requests are blocked while ledgers are being rebuilt",
                                       .details = {}},
                            .response = {}});
    }
    const endorsement::ProposalTarget target = endorsement::TargetOf(call->request());
    const bool is_executed = chaincodes_ != nullptr && !IsQueried(target.chaincode);
    if (is_executed && !context_.channels.contains(target.channel)) {
      if (auto why = DescribeUnready(context_, target.channel)) {
        return call->Respond(
            {.status = {.code = base::StatusCode::kUnavailable, .message = std::move(*why), .details = {}},
             .response = {}});
      }
    }
    Running& running = calls_[id];
    running.place = std::move(place);
    if (is_executed) {
      const base::Bytes proposal = call->request();
      running.endorsement =
          chaincodes_->Process(proposal, [this, id, answered = std::move(call)](base::UnaryResult result) {
            answered->Respond(std::move(result));
            calls_.erase(id);
          });
      return;
    }
    running.call = std::make_unique<ProposalCall>(context_, std::move(call), [this, id] { calls_.erase(id); });
    running.call->Start();
  }

  base::Handle Answer(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done) {
    auto answer = std::make_shared<LocalAnswer>(std::move(done));
    const std::uint64_t id = next_id_;
    // A caller within the process limits its own clients.
    Process(std::make_unique<LocalCall>(context_.environment.executor, std::move(signed_proposal), answer), {});
    return base::Handle(
        [answer = std::move(answer), give_up = lifetime_.Guard([this, id] { calls_.erase(id); })]() mutable {
          answer.reset();
          give_up();
        });
  }

 private:
  struct Running {
    base::Handle place;
    std::unique_ptr<ProposalCall> call;  // null: a chaincode is executed
    base::Handle endorsement;
  };

  EndorserContext context_;
  SharedLimit places_;
  endorsement::Endorser* const chaincodes_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Running> calls_;
  base::Handle method_;
  base::Lifetime lifetime_;
};

Endorser::Endorser(const base::Environment& environment, base::Server& server, EndorserIdentity identity,
                   EndorserConfig config, endorsement::Endorser* chaincodes, ChannelControl* control)
    : impl_(std::make_unique<Impl>(environment, server, std::move(identity), config, chaincodes, control)) {}
Endorser::~Endorser() = default;

void Endorser::AddChannel(const std::string& name, JudgedChannel& channel, JudgedState* state) {
  impl_->AddChannel(name, channel, state);
}
void Endorser::RemoveChannel(const std::string& name) { impl_->RemoveChannel(name); }
base::Handle Endorser::Answer(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done) {
  return impl_->Answer(std::move(signed_proposal), std::move(done));
}

}  // namespace grapevine::services
