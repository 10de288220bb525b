#include "services/queries/channel_queries.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "msp/serialized_identity.h"
#include "peer/endorser.pb.h"
#include "services/access.h"
#include "services/queries/channel_query.h"

namespace grapevine::services {

using base::Result;

namespace {

constexpr int kGood = 200;
constexpr int kBad = 500;

// Arguments are bytes, messages are text.
std::string TextOf(std::string argument) {
  std::ranges::replace_if(argument, [](char c) { return c < ' ' || c > '~'; }, '?');
  return argument;
}

// Checks that the signer of the proposal belongs to the peer's organisation. Runs on a worker.
Result<void> CheckMember(const msp::Msp& own, const msp::SignedData& request) {
  const auto parsed = msp::ParseSerializedIdentity(request.identity);
  if (!parsed) return std::unexpected(parsed.error());
  if (parsed->msp_id != own.id()) {
    return base::Fail(base::ErrorCode::kDenied, "the creator belongs to {}, not to {}", parsed->msp_id, own.id());
  }
  const auto member = own.Deserialize(parsed->id_bytes);
  if (!member) return std::unexpected(member.error());
  return (*member)->validation();
}

}  // namespace

// One question on its way to its answer.
class ChannelQueries::Call {
 public:
  Call(const ChannelQueries& chaincode, const endorsement::Proposal& proposal,
       std::move_only_function<void(protos::Response)> done)
      : chaincode_(chaincode),
        arguments_(proposal.input.args().begin(), proposal.input.args().end()),
        request_(proposal.request),
        invoked_(proposal.invoked_chaincode),
        done_(std::move(done)) {}

  void Start() {
    const std::string& name = chaincode_.name_;
    const bool is_block_query = name == "qscc";
    const std::string function = arguments_.empty() ? "" : TextOf(arguments_[0]);
    const bool needs_channel = is_block_query || function != "GetChannels";
    if (arguments_.size() < (needs_channel ? 2U : 1U)) {
      return FailSoon(fmt::format("Incorrect number of arguments, {}", arguments_.size()));
    }
    if (invoked_ != name) {
      const char* const reason = is_block_query ? "QSCC from another chaincode because of potential for deadlocks"
                                                : "CSCC from another chaincode";
      return FailSoon(fmt::format("Rejecting invoke of {}, original invocation for '{}'", reason, invoked_));
    }
    if (!needs_channel) return ListChannels();
    if (is_block_query && function != "GetChainInfo" && arguments_.size() < 3) {
      return FailSoon("missing 3rd argument for " + function);
    }
    query_ = FindChannelQuery(name, function);
    if (query_ == nullptr) return FailSoon(fmt::format("Requested function {} not found.", function));
    CheckAccess();
  }

 private:
  void ListChannels() {
    pending_ = chaincode_.environment_.workers.Run(
        base::WorkKind::kVerify, [own = chaincode_.own_, request = request_] { return CheckMember(*own, request); },
        [this](const Result<void>& allowed) {
          if (!allowed) return Fail("access denied for [GetChannels]: " + allowed.error().message);
          protos::ChannelQueryResponse channels;
          for (const auto& [name, unused] : chaincode_.channels_) channels.add_channels()->set_channel_id(name);
          Succeed(channels.SerializeAsString());
        });
  }

  // The channel of the arguments counts, not the header's. It may be left at any time.
  JudgedChannel* Find() const {
    const auto found = chaincode_.channels_.find(arguments_[1]);
    return found == chaincode_.channels_.end() ? nullptr : found->second;
  }
  std::string Unknown() const { return "Invalid chain ID, " + TextOf(arguments_[1]); }

  void CheckAccess() {
    const JudgedChannel* const channel = Find();
    if (channel == nullptr) return FailSoon(Unknown());
    pending_ = chaincode_.environment_.workers.Run(
        base::WorkKind::kVerify,
        [config = channel->config(), resource = query_->resource, request = request_] {
          return services::CheckAccess(*config, resource, request);
        },
        [this](const Result<base::WallTime>& allowed) {
          if (allowed) return Read();
          Fail(fmt::format("access denied for [{}][{}]: [{}]", arguments_[0], arguments_[1], allowed.error().message));
        });
  }

  void Read() {
    JudgedChannel* const channel = Find();
    if (channel == nullptr) return Fail(Unknown());
    const bool has_blocks = channel->height() > channel->first_block();
    if (!has_blocks && query_->answer_without_blocks != nullptr)
      return Succeed(query_->answer_without_blocks(*channel));
    const std::string argument = query_->has_argument ? arguments_[2] : "";
    auto choice = query_->choose(*channel, argument);
    if (!choice) return Fail(DescribeFailure(*query_, argument, choice.error()));
    pending_ = ReadChosenBlock(*channel, std::move(*choice), [this, argument](const Result<base::Bytes>& block) {
      if (!block) return Fail(DescribeFailure(*query_, argument, block.error()));
      const JudgedChannel* const asked = Find();
      if (asked == nullptr) return Fail(Unknown());
      auto answer = query_->answer(*asked, argument, *block);
      if (!answer) return Fail(answer.error().message);
      Succeed(std::move(*answer));
    });
  }

  void Succeed(std::string payload) {
    protos::Response response;
    response.set_status(kGood);
    response.set_payload(std::move(payload));
    End(std::move(response));
  }
  void Fail(std::string message) {
    protos::Response response;
    response.set_status(kBad);
    response.set_message(std::move(message));
    End(std::move(response));
  }
  void FailSoon(std::string message) {
    pending_ = chaincode_.environment_.executor.After(
        {}, [this, message = std::move(message)]() mutable { Fail(std::move(message)); });
  }
  // May destroy this object.
  void End(protos::Response response) {
    auto done = std::move(done_);
    done(std::move(response));
  }

  const ChannelQueries& chaincode_;
  const std::vector<std::string> arguments_;
  const msp::SignedData request_;
  const std::string invoked_;
  std::move_only_function<void(protos::Response)> done_;
  const ChannelQuery* query_ = nullptr;
  base::Handle pending_;
};

base::Handle ChannelQueries::Invoke(const endorsement::Proposal& proposal,
                                    std::move_only_function<void(protos::Response)> done) {
  auto call = std::make_unique<Call>(*this, proposal, std::move(done));
  call->Start();
  return base::Handle([call = std::move(call)]() mutable { call.reset(); });
}

}  // namespace grapevine::services
