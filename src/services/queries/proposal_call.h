// One client's proposal on its way to an answer. Internal to the room.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "endorsement/endorser_metrics.h"
#include "services/queries/channel_change.h"
#include "services/queries/channel_control.h"
#include "services/queries/channel_query.h"
#include "services/queries/endorser.h"
#include "services/queries/proposal.h"
#include "services/queries/state_query.h"

namespace protos {
class ProposalResponse;
class Response;
}  // namespace protos

namespace grapevine::services {

// What all calls share. Outlives them.
struct EndorserContext {
  base::Environment environment;
  EndorserIdentity identity;
  EndorserConfig config;
  struct ServedChannel {
    JudgedChannel* channel = nullptr;
    JudgedState* state = nullptr;  // null: only its blocks are known
  };
  std::map<std::string, ServedChannel> channels;
  ChannelControl* control = nullptr;  // null: clients join no channels
  endorsement::EndorserMetrics metrics;
};

// What the peer says of a channel that it is in without knowing enough of it yet; nothing if it is not in it.
std::optional<std::string> DescribeUnready(const EndorserContext& context, const std::string& channel);

class ProposalCall {
 public:
  // `over` runs when it is answered, and may destroy this object.
  ProposalCall(EndorserContext& context, std::unique_ptr<base::UnaryCall> call, std::function<void()> over)
      : context_(context), call_(std::move(call)), over_(std::move(over)), since_(context.environment.executor.Now()) {}

  // Call it once; it may be over within it.
  void Start();
  // Whether the proposal names this channel in its header or as an argument.
  bool Concerns(const std::string& channel) const;
  void Refuse(base::StatusCode code, std::string message);

 private:
  // The named channel; null in both parts if it is not served.
  EndorserContext::ServedChannel Find(const std::string& channel) const;
  // False: the peer is not in that channel.
  bool RefuseUnready(const std::string& channel);
  void CheckCreator();
  void CheckIsNew();
  void Ask();
  void AskPeer(bool admins_only, std::string answer);
  std::vector<std::string> ListChannels() const;
  void ChangeChannels(const ChannelChange& change);
  void AskChannel(const ChannelQuery& query);
  void ReadAnswer(const ChannelQuery& query, const EndorserContext::ServedChannel& served);
  void AskState(const StateQuery& query);
  void ReadState(const StateQuery& query, const EndorserContext::ServedChannel& channel);

  void RefuseInvalid(const std::string& reason);
  void Fail(std::string message);
  void Succeed(std::string payload);
  void Endorse(protos::ProposalResponse answer);
  std::string ResponsePayload(const protos::Response& response) const;
  void Answer(const protos::ProposalResponse& answer);
  void End(base::UnaryResult result);

  EndorserContext& context_;
  std::unique_ptr<base::UnaryCall> call_;
  std::function<void()> over_;
  base::SteadyTime since_;
  Proposal proposal_;
  bool is_valid_ = false;  // and its transaction id is free
  bool is_successful_ = false;
  base::Handle pending_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::services
