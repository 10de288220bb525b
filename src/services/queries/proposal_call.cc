#include "services/queries/proposal_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "endorsement/access.h"
#include "msp/serialized_identity.h"
#include "peer/endorser.pb.h"
#include "services/access.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Result;
using base::StatusCode;

constexpr int kSuccess = 200;
constexpr int kNotFound = 404;
constexpr int kError = 500;

// The creator of a proposal for a channel must belong to one of its organisations; without a channel, to the peer's
// own.
Result<msp::IdentityPtr> FindCreator(const msp::ChannelConfig* config, const msp::Msp& own, base::ByteView identity) {
  if (config != nullptr) return config->msp_manager().Deserialize(identity);
  const auto parsed = msp::ParseSerializedIdentity(identity);
  if (!parsed) return std::unexpected(parsed.error());
  if (parsed->msp_id != own.id()) return base::Fail(ErrorCode::kDenied, "not of {}", own.id());
  return own.Deserialize(parsed->id_bytes);
}

// Checks the signer of a request. Runs on a worker.
Result<void> CheckSigner(const msp::ChannelConfig* config, const msp::Msp& own, const msp::SignedData& request,
                         base::WallTime now) {
  const std::string channel = config == nullptr ? "" : config->channel_id();
  const auto creator = FindCreator(config, own, request.identity);
  if (!creator) {
    return base::Fail(ErrorCode::kDenied, "access denied: channel [{}] creator org unknown, creator is malformed",
                      channel);
  }
  if (!(*creator)->validation() || !(*creator)->Verify(request.data, request.signature)) {
    return base::Fail(ErrorCode::kDenied, "access denied: channel [{}] creator org [{}]", channel,
                      (*creator)->msp_id());
  }
  if ((*creator)->not_after() < now) return base::Fail(ErrorCode::kDenied, "proposal client identity expired");
  return {};
}

// Chaincodes of which this peer can answer something.
bool IsAnswered(const std::string& chaincode) {
  constexpr std::array kAnswered = {"qscc", "cscc", "_lifecycle", "lscc", kStateChaincode};
  return std::ranges::find(kAnswered, chaincode) != kAnswered.end();
}

// Arguments are bytes, messages are text.
std::string Printable(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

// Fabric's cscc looks at the permission first, qscc at the channel.
std::string DescribeUnknownChannel(const Proposal& proposal) {
  const std::string channel = Printable(proposal.arguments[1]);
  if (proposal.chaincode != "cscc") return "Invalid chain ID, " + channel;
  return fmt::format("access denied for [{0}][{1}]: Failed to get policy manager for channel [{1}]",
                     proposal.arguments[0], channel);
}

protos::ProposalResponse ErrorResponse(std::string message, int status = kError) {
  protos::ProposalResponse answer;
  answer.mutable_response()->set_status(status);
  answer.mutable_response()->set_message(std::move(message));
  return answer;
}

}  // namespace

EndorserContext::ServedChannel ProposalCall::Find(const std::string& channel) const {
  const auto found = context_.channels.find(channel);
  return found == context_.channels.end() ? EndorserContext::ServedChannel{} : found->second;
}

bool ProposalCall::Concerns(const std::string& channel) const {
  return proposal_.channel == channel || (proposal_.arguments.size() > 1 && proposal_.arguments[1] == channel);
}

void ProposalCall::Start() {
  auto proposal = ParseProposal(call_->request());
  if (!proposal) return RefuseInvalid(proposal.error().message);
  proposal_ = std::move(*proposal);
  const auto now = std::chrono::floor<std::chrono::seconds>(context_.environment.executor.WallNow());
  const auto window = std::chrono::floor<std::chrono::seconds>(context_.config.time_window);
  const std::int64_t stated = proposal_.seconds;
  const bool is_bounded = context_.config.time_window > base::Duration::zero();
  if (is_bounded &&
      (stated < (now - window).time_since_epoch().count() || stated > (now + window).time_since_epoch().count())) {
    return RefuseInvalid("the timestamp of the proposal is too far from this peer's clock");
  }
  if (!IsAnswered(proposal_.chaincode)) {
    return Refuse(StatusCode::kUnimplemented,
                  fmt::format("this peer does not execute chaincode '{}': ask another one", proposal_.chaincode));
  }
  if (!proposal_.channel.empty() && Find(proposal_.channel).channel == nullptr) {
    if (RefuseUnready(proposal_.channel)) return;
    return Answer(ErrorResponse(fmt::format("channel '{}' not found", proposal_.channel)));
  }
  CheckCreator();
}

std::optional<std::string> DescribeUnready(const EndorserContext& context, const std::string& channel) {
  const bool is_in = context.control != nullptr && std::ranges::binary_search(context.control->Channels(), channel);
  if (!is_in) return std::nullopt;
  return fmt::format("nothing of channel '{}' is judged here yet: try again, or ask another peer", channel);
}

bool ProposalCall::RefuseUnready(const std::string& channel) {
  auto why = DescribeUnready(context_, channel);
  if (why) Refuse(StatusCode::kUnavailable, std::move(*why));
  return why.has_value();
}

void ProposalCall::CheckCreator() {
  const msp::ChannelConfigPtr config = proposal_.channel.empty() ? nullptr : Find(proposal_.channel).channel->config();
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kVerify,
      [config, own = context_.identity.msp, request = proposal_.request,
       now = context_.environment.executor.WallNow()] { return CheckSigner(config.get(), *own, request, now); },
      [this](const Result<void>& valid) {
        if (!valid) return RefuseInvalid(valid.error().message);
        proposal_.channel.empty() ? Ask() : CheckIsNew();
      });
}

// An answered proposal could be submitted as a transaction: its id must not be taken.
void ProposalCall::CheckIsNew() {
  pending_ =
      Find(proposal_.channel)
          .channel->ReadBlockByTransactionId(proposal_.transaction_id, [this](const Result<base::Bytes>& block) {
            if (!block && block.error().code == ErrorCode::kNotFound) return Ask();
            if (!block) return Answer(ErrorResponse(block.error().message));
            context_.metrics.Duplicate(proposal_.channel, proposal_.chaincode);
            Refuse(StatusCode::kUnknown, fmt::format("duplicate transaction found [{}]", proposal_.transaction_id));
          });
}

void ProposalCall::Ask() {
  is_valid_ = true;
  if (proposal_.invoked_chaincode != proposal_.chaincode) {
    return Fail(fmt::format("'{}' is asked, but '{}' is invoked", proposal_.chaincode, proposal_.invoked_chaincode));
  }
  const std::string function = proposal_.arguments.empty() ? "" : proposal_.arguments[0];
  if (proposal_.chaincode == "cscc" && function == "GetChannels") {
    protos::ChannelQueryResponse channels;
    for (const std::string& name : ListChannels()) channels.add_channels()->set_channel_id(name);
    return AskPeer(false, channels.SerializeAsString());
  }
  const ChannelChange* const change = proposal_.chaincode == "cscc" ? FindChannelChange(function) : nullptr;
  if (change != nullptr && context_.control != nullptr) return ChangeChannels(*change);
  // No chaincode is ever installed here.
  if (proposal_.chaincode == "_lifecycle" && function == "QueryInstalledChaincodes") return AskPeer(true, {});
  if (const ChannelQuery* query = FindChannelQuery(proposal_.chaincode, function)) return AskChannel(*query);
  if (const StateQuery* query = FindStateQuery(proposal_.chaincode, function)) return AskState(*query);
  Refuse(StatusCode::kUnimplemented,
         fmt::format("this peer does not answer '{}' of {}", Printable(function), proposal_.chaincode));
}

// Answers only members, or only administrators, of the peer's own organisation.
void ProposalCall::AskPeer(bool admins_only, std::string answer) {
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kVerify,
      [own = context_.identity.msp, request = proposal_.request, admins_only,
       now = context_.environment.executor.WallNow()] {
        const auto allowed = CheckSigner(nullptr, *own, request, now);
        return allowed && admins_only ? endorsement::CheckAdmin(*own, request.identity) : allowed;
      },
      [this, answer = std::move(answer)](const Result<void>& allowed) mutable {
        if (allowed) return Succeed(std::move(answer));
        Fail(fmt::format("access denied for [{}]: {}", proposal_.arguments[0], allowed.error().message));
      });
}

std::vector<std::string> ProposalCall::ListChannels() const {
  if (context_.control != nullptr) return context_.control->Channels();
  std::vector<std::string> names;
  for (const auto& [name, unused] : context_.channels) names.push_back(name);
  return names;
}

// Changes the peer's channels for an administrator of its own organisation.
void ProposalCall::ChangeChannels(const ChannelChange& change) {
  std::string argument;
  if (change.check != nullptr) {
    if (proposal_.arguments.size() < 2) return Fail("Incorrect number of arguments, 1");
    argument = proposal_.arguments[1];
    if (const auto good = change.check(argument); !good) return Fail(good.error().message);
  }
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kVerify,
      [own = context_.identity.msp, request = proposal_.request, now = context_.environment.executor.WallNow()] {
        const auto allowed = endorsement::CheckAdmin(*own, request.identity);
        return allowed ? CheckSigner(nullptr, *own, request, now) : allowed;
      },
      [this, &change, argument](const Result<void>& allowed) {
        if (!allowed) {
          return Fail(fmt::format("access denied for [{}]{}: [{}]", change.function, change.describe(argument),
                                  allowed.error().message));
        }
        change.make(*context_.control, argument, lifetime_.Guard([this](Result<std::string> payload) {
          payload ? Succeed(std::move(*payload)) : Fail(payload.error().message);
        }));
      });
}

// The channel of the arguments counts, not the header's.
void ProposalCall::AskChannel(const ChannelQuery& query) {
  const std::string& function = proposal_.arguments[0];
  if (proposal_.arguments.size() < (query.has_argument ? 3U : 2U)) {
    return Fail(fmt::format("{} needs {}", function, query.has_argument ? "a channel and an argument" : "a channel"));
  }
  const EndorserContext::ServedChannel served = Find(proposal_.arguments[1]);
  if (served.channel == nullptr) {
    if (RefuseUnready(proposal_.arguments[1])) return;
    return Fail(DescribeUnknownChannel(proposal_));
  }
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kVerify,
      [config = served.channel->config(), resource = query.resource, request = proposal_.request] {
        return CheckAccess(*config, resource, request);
      },
      [this, &query, served](const Result<base::WallTime>& allowed) {
        if (allowed) return ReadAnswer(query, served);
        Fail(fmt::format("access denied for [{}][{}]: [{}]", proposal_.arguments[0], proposal_.arguments[1],
                         allowed.error().message));
      });
}

void ProposalCall::ReadAnswer(const ChannelQuery& query, const EndorserContext::ServedChannel& served) {
  if (query.answer_by_state != nullptr && served.state != nullptr) {
    pending_ = served.state->ReadState(
        [&query](const StateView& state) -> Result<base::Bytes> {
          auto answer = query.answer_by_state(state);
          if (!answer) return std::unexpected(answer.error());
          return base::Bytes(std::move(*answer));
        },
        [this](const Result<base::Bytes>& answer) {
          answer ? Succeed(answer->ToString()) : Fail(answer.error().message);
        });
    return;
  }
  JudgedChannel& channel = *served.channel;
  const bool has_blocks = channel.height() > channel.first_block();
  if (!has_blocks && query.answer_without_blocks != nullptr) return Succeed(query.answer_without_blocks(channel));
  const std::string argument = query.has_argument ? proposal_.arguments[2] : "";
  auto choice = query.choose(channel, argument);
  if (!choice) return Fail(DescribeFailure(query, argument, choice.error()));
  pending_ = ReadChosenBlock(channel, std::move(*choice),
                             [this, &query, &channel, argument](const Result<base::Bytes>& block) {
                               if (!block) return Fail(DescribeFailure(query, argument, block.error()));
                               auto answer = query.answer(channel, argument, *block);
                               if (!answer) return Fail(answer.error().message);
                               Succeed(std::move(*answer));
                             });
}

// The channel of the header counts: the chaincodes that are asked live in it.
void ProposalCall::AskState(const StateQuery& query) {
  const EndorserContext::ServedChannel channel = Find(proposal_.channel);
  if (channel.state == nullptr) return Fail(fmt::format("{} is asked in a channel", proposal_.chaincode));
  const std::size_t arguments = proposal_.arguments.size() - 1;
  if (arguments < query.min_arguments || arguments > query.max_arguments) {
    return Fail(fmt::format("{} of {} takes {} arguments, not {}", query.function, proposal_.chaincode,
                            arguments < query.min_arguments ? query.min_arguments : query.max_arguments, arguments));
  }
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kVerify,
      [config = channel.channel->config(), &query, request = proposal_.request,
       own = context_.identity.msp]() -> Result<void> {
        if (query.resource == nullptr) return endorsement::CheckAdmin(*own, request.identity);
        const auto allowed = CheckAccess(*config, query.resource, request, query.policy);
        return allowed ? Result<void>() : std::unexpected(allowed.error());
      },
      [this, &query, channel](const Result<void>& allowed) {
        if (allowed) return ReadState(query, channel);
        Fail(fmt::format("Failed to authorize invocation due to failed ACL check: {}", allowed.error().message));
      });
}

void ProposalCall::ReadState(const StateQuery& query, const EndorserContext::ServedChannel& channel) {
  std::vector<std::string> organizations;
  for (const auto& [organization, unused] : channel.channel->config()->application_organizations()) {
    organizations.push_back(organization);
  }
  pending_ = channel.state->ReadState(
      [&query, arguments = std::vector(proposal_.arguments.begin() + 1, proposal_.arguments.end()),
       organizations = std::move(organizations), own = context_.identity.msp->id(),
       name = proposal_.channel](const StateView& state) -> Result<base::Bytes> {
        auto answer = query.answer({.state = state,
                                    .arguments = arguments,
                                    .organizations = organizations,
                                    .own_organization = own,
                                    .channel = name});
        if (!answer) return std::unexpected(answer.error());
        return base::Bytes(std::move(*answer));
      },
      [this, &query](const Result<base::Bytes>& answer) {
        if (answer) return Succeed(answer->ToString());
        if (answer.error().code == ErrorCode::kNotFound) {
          context_.metrics.NotEndorsed(proposal_.channel, proposal_.chaincode);
          return Answer(ErrorResponse(answer.error().message, kNotFound));
        }
        Fail(
            fmt::format("failed to invoke backing implementation of '{}': {}", query.function, answer.error().message));
      });
}

void ProposalCall::RefuseInvalid(const std::string& reason) {
  context_.metrics.Invalid();
  Refuse(StatusCode::kUnknown, "error validating proposal: " + reason);
}

// What the chaincode says, not endorsed.
void ProposalCall::Fail(std::string message) {
  protos::ProposalResponse answer = ErrorResponse(std::move(message));
  answer.set_payload(ResponsePayload(answer.response()));
  Answer(answer);
}

void ProposalCall::Succeed(std::string payload) {
  protos::ProposalResponse answer;
  answer.mutable_response()->set_status(kSuccess);
  answer.mutable_response()->set_payload(std::move(payload));
  if (proposal_.channel.empty()) return Answer(answer);
  Endorse(std::move(answer));
}

void ProposalCall::Endorse(protos::ProposalResponse answer) {
  answer.set_version(1);
  answer.set_payload(ResponsePayload(answer.response()));
  answer.mutable_endorsement()->set_endorser(context_.identity.identity.ToString());
  const base::Bytes message(answer.payload() + answer.endorsement().endorser());
  pending_ = context_.identity.crypto.Sign(
      message, [this, answer = std::move(answer)](const Result<base::Bytes>& signature) mutable {
        if (!signature) return Answer(ErrorResponse("the answer cannot be endorsed: " + signature.error().message));
        answer.mutable_endorsement()->set_signature(signature->ToString());
        Answer(answer);
      });
}

// A result without reads, writes and events.
std::string ProposalCall::ResponsePayload(const protos::Response& response) const {
  protos::ChaincodeAction action;
  *action.mutable_response() = response;
  action.mutable_chaincode_id()->set_name(proposal_.chaincode);
  action.mutable_chaincode_id()->set_version("syscc");
  protos::ProposalResponsePayload payload;
  payload.set_proposal_hash(proposal_.hash.ToString());
  payload.set_extension(action.SerializeAsString());
  return payload.SerializeAsString();
}

void ProposalCall::Answer(const protos::ProposalResponse& answer) {
  is_successful_ = answer.has_endorsement() || proposal_.channel.empty();
  End({.status = {}, .response = base::Bytes(answer.SerializeAsString())});
}

void ProposalCall::Refuse(StatusCode code, std::string message) {
  End({.status = {.code = code, .message = std::move(message), .details = {}}, .response = {}});
}

void ProposalCall::End(base::UnaryResult result) {
  if (is_valid_) {
    context_.metrics.Answered(proposal_.channel, proposal_.chaincode, is_successful_,
                              context_.environment.executor.Now() - since_);
  }
  call_->Respond(std::move(result));
  const auto over = std::move(over_);
  over();
}

}  // namespace grapevine::services
