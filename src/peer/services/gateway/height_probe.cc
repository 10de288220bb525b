#include "services/gateway/height_probe.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/grpc_methods.h"
#include "gateway/gateway.pb.h"
#include "services/gateway/endorser_answer.h"
#include "services/gateway/own_requests.h"

namespace grapevine::services {

namespace {

constexpr base::Duration kHeightInterval = std::chrono::milliseconds(50);

class HeightProbe {
 public:
  HeightProbe(GatewayContext& context, GatewayChannel& channel, PeerAddress address)
      : context_(context), channel_(channel), address_(std::move(address)) {
    const bool knows_transaction = height_ == channel.progress.height() && !channel.progress.transaction().empty();
    knows_transaction ? AskForStatus() : AskForHeight();
  }

 private:
  using Take = void (HeightProbe::*)(const base::UnaryResult&);

  void AskForStatus() {
    ::gateway::CommitStatusRequest request;
    request.set_transaction_id(channel_.progress.transaction());
    request.set_channel_id(channel_.view.config()->channel_id());
    request.set_identity(context_.identity.identity.ToString());
    Send(methods::kCommitStatus, request.SerializeAsString(), &HeightProbe::TakeStatus);
  }

  void TakeStatus(const base::UnaryResult& answer) { answer.status.ok() ? Confirm(height_) : AskForHeight(); }

  void AskForHeight() {
    Send(methods::kProcessProposal, MakeChainInfoProposal(context_, channel_.view.config()->channel_id()),
         &HeightProbe::TakeHeight);
  }

  void TakeHeight(const base::UnaryResult& result) {
    const EndorserAnswer answer = Understand(result, /*is_own=*/false);
    if (!answer.status.ok()) {
      return End(base::Fail(base::ErrorCode::kDenied,
                            "it may lack block {}, and answers this peer neither gateway/CommitStatus nor "
                            "qscc/GetChainInfo, one of which the channel's ACLs must allow: {}",
                            height_ - 1, answer.status.message));
    }
    if (const std::uint64_t height = ReadChainInfo(answer.response).height; height >= height_) return Confirm(height);
    if (IsOver()) return Miss();
    pending_ = context_.environment.executor.After(kHeightInterval, [this] { AskForHeight(); });
  }

  bool IsOver() const { return context_.environment.executor.Now() + kHeightInterval >= limit_; }

  void Send(const char* method, std::string text, Take take) {
    const auto answered = [this, take](const PeerConnections::Answer& answer) {
      if (!answer) return End(std::unexpected(answer.error()));
      !answer->status.ok() && IsOver() ? Miss() : (this->*take)(*answer);
    };
    CallAsThisPeer(context_, address_, {.method = method, .message = base::Bytes(std::move(text)), .deadline = limit_},
                   pending_, answered);
  }

  void Confirm(std::uint64_t height) {
    channel_.progress.Confirmed(address_.endpoint, height);
    End(height);
  }

  void Miss() {
    channel_.progress.Missed(address_.endpoint, height_);
    End(0);
  }

  // This destroys the object. It leaves the table first, so that an observer can begin the next probe.
  void End(const base::Result<std::uint64_t>& outcome) {
    const auto self = channel_.probes.extract(address_.endpoint);
    channel_.probed.Tell(address_.endpoint, outcome);
  }

  GatewayContext& context_;
  GatewayChannel& channel_;
  PeerAddress address_;
  std::uint64_t height_ = channel_.needed_height();
  base::SteadyTime limit_ = context_.environment.executor.Now() + context_.config.state_wait;
  base::Handle pending_;
};

}  // namespace

void ProbeHeight(GatewayContext& context, GatewayChannel& channel, const PeerAddress& address) {
  if (channel.probes.contains(address.endpoint)) return;
  channel.probes[address.endpoint] =
      base::Handle([probe = std::make_unique<HeightProbe>(context, channel, address)] {});
}

}  // namespace grapevine::services
