#include "services/discovery/discovery_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/log_event.h"
#include "delivery/client_name.h"
#include "endorsement/access.h"
#include "endorsement/admission.h"
#include "endorsement/proposal_log.h"
#include "services/client_path.h"
#include "services/discovery/discovery_access.h"
#include "services/discovery/network_description.h"
#include "validation/known_identities.h"
#include "wire/in_place.h"

namespace grapevine::services {

namespace {

using base::Result;
using base::StatusCode;
using Terms = std::vector<EndorsementTerms>;

constexpr char kDiscoveryDenied[] = "access denied";

discovery::QueryResult ErrorResult(std::string message) {
  discovery::QueryResult result;
  result.mutable_error()->set_content(std::move(message));
  return result;
}

// fabric-sdk-go asks again after an error that begins like this: what is missing may come with the next state info.
template <typename Chaincodes, typename Name>
std::string DescribeFailure(const Chaincodes& chaincodes, Name name, const base::Error& error) {
  std::string text = "failed constructing descriptor for";
  for (const auto& chaincode : chaincodes)
    text += fmt::format(" chaincodes:{{name:\"{}\"}}", std::invoke(name, chaincode));
  return text + ": " + error.message;
}

// A client that gets this error sends no proposal, so nothing else tells of its call.
void LogMissingEndorsers(const DiscoveryContext& context, base::ByteView client, const std::string& error) {
  if (!context.config.logs_missing_endorsers) return;
  context.environment.log.Renamed("discovery")
      .With(base::kEventField, base::kRefusalEvent)
      .Warn("refused to name endorsers to {}: {}", endorsement::DescribeCreator(client),
            endorsement::ShortenForLog(error));
}

// Peers that hide from applications are not mentioned.
std::vector<Member> Listed(std::vector<Member> members) {
  std::erase_if(members, [](const Member& member) { return member.external_endpoint.empty(); });
  return members;
}

// Returns the height from which the members of the named collections are known.
std::uint64_t CollectionsHeight(const protos::ChaincodeInterest& interest, const committer::ChannelView& channel) {
  std::uint64_t height = 0;
  for (const protos::ChaincodeCall& call : interest.chaincodes()) {
    if (!call.collection_names().empty()) height = std::max(height, channel.collections_height(call.name()));
  }
  return height;
}

void AddPeer(const Member& member, discovery::QueryResult& result) {
  auto& organizations = *result.mutable_members()->mutable_peers_by_org();
  *organizations[member.organization].add_peers() = DescribePeer(member);
}

discovery::QueryResult DescribePeers(const std::vector<Member>& members) {
  discovery::QueryResult result;
  result.mutable_members();
  for (const Member& member : members) AddPeer(member, result);
  return result;
}

std::size_t CountQuestions(const discovery::Request& request) {
  auto questions = static_cast<std::size_t>(request.queries_size());
  for (const discovery::Query& query : request.queries()) {
    questions += static_cast<std::size_t>(query.cc_query().interests_size());
  }
  return questions;
}

Result<void> CheckUnexpired(const Result<msp::IdentityPtr>& client, std::optional<base::WallTime> now) {
  if (!client) return std::unexpected(client.error());
  if (!now || *now <= (*client)->not_after()) return {};
  return base::Fail(base::ErrorCode::kDenied, "the client's identity has expired");
}

}  // namespace

// The request is decoded only to check its form. Until the client is authenticated, the call keeps just its bytes.
void DiscoveryCall::Start() {
  constexpr std::size_t kMaxRequestFields = 10'000;
  const base::Bytes& serialized = call_->request();
  const auto signed_request = wire::ReadFlat(serialized);
  const base::ByteView payload = signed_request ? signed_request->bytes[1] : base::ByteView();
  discovery::Request request;
  fields_ = wire::CountFields(request, payload, kMaxRequestFields);
  if (fields_ > kMaxRequestFields) {
    return Refuse(StatusCode::kResourceExhausted,
                  fmt::format("the request has more than the limit of {} fields", kMaxRequestFields));
  }
  if (!signed_request || !wire::DecodeInto(payload, request)) {
    return Refuse(StatusCode::kInvalidArgument, "the request is malformed");
  }
  if (request.authentication().client_identity().empty()) {
    return Refuse(StatusCode::kInvalidArgument, "access denied, the request names no client identity");
  }
  if (const std::size_t questions = CountQuestions(request); questions > context_.config.max_questions) {
    return Refuse(StatusCode::kInvalidArgument, fmt::format("{} queries and interests in one request; {} are allowed",
                                                            questions, context_.config.max_questions));
  }
  for (const discovery::Query& query : request.queries()) channels_.push_back(query.channel());
  signature_ = {.data = serialized.Slice(payload),
                .identity = base::Bytes::Copy(request.authentication().client_identity()),
                .signature = serialized.Slice(signed_request->bytes[2])};
  AnswerNext();
}

// Passes the present query to `answer`. The first time, it waits for memory, and decodes the request.
void DiscoveryCall::Decode(std::function<void(const discovery::Query&)> answer) {
  using endorsement::AdmittedCall;
  // A field takes up to 256 bytes, with its copy for a job and the terms that are read for it.
  constexpr std::size_t kFieldWeight = 256 / AdmittedCall::kProposalCopies;
  auto decode = [this, answer = std::move(answer)] {
    if (request_.queries().empty()) (void)wire::DecodeInto(signature_.data, request_);  // Start has checked it.
    answer(request_.queries(static_cast<int>(answered_)));
  };
  if (memory_ || context_.config.admission == nullptr) return decode();
  const base::PeerInfo& peer = call_->peer();
  memory_ = std::make_shared<AdmittedCall>(
      *context_.config.admission,
      PathOf(delivery::ClientOf(peer, context_.config.mutual_tls), signature_.identity, peer),
      AdmittedCall::Kind::kEvaluation, signature_.data.size() + fields_ * kFieldWeight);
  memory_->TakeMemory() ? decode() : memory_->AwaitMemory(std::move(decode));
}

std::optional<base::WallTime> DiscoveryCall::TimeForExpiry() const {
  return context_.config.refuses_expired ? std::optional(context_.environment.executor.WallNow()) : std::nullopt;
}

bool DiscoveryCall::Concerns(const std::string& channel) const { return std::ranges::count(channels_, channel) > 0; }

void DiscoveryCall::AnswerNext() {
  checked_channel_ = nullptr;
  if (answered_ == channels_.size()) return End({.status = {}, .response = base::Bytes(response_.Take())});
  const std::string& name = channels_[answered_];
  if (denied_.contains(name)) return AddError(kDiscoveryDenied);
  if (name.empty()) return AnswerAboutPeer();
  DiscoveryChannel* const found = context_.channels.Find(name);
  if (found == nullptr) {
    const bool may_come = context_.sources.opens_channels && context_.sources.opens_channels();
    return may_come ? Refuse(StatusCode::kUnavailable, kOpeningChannels) : Deny("the peer is not in that channel");
  }
  DiscoveryChannel& channel = *found;
  checked_channel_ = &channel.view;
  checked_sequence_ = channel.view.config()->sequence();
  const auto check = [this, &channel, config = channel.view.config()] {
    return context_.environment.workers.Run(
        base::WorkKind::kVerify,
        [config, request = signature_, now = TimeForExpiry()] {
          const Result<void> allowed = CheckWriter(*config, request);
          return allowed ? CheckUnexpired(validation::DeserializeKnown(config->msp_manager(), request.identity), now)
                         : allowed;
        },
        [this, &channel](const Result<void>& allowed) {
          pending_.Reset();
          if (!allowed) return Deny(allowed.error().message);
          Decode([this, &channel](const discovery::Query& query) { AnswerWhenCurrent(query, channel); });
        });
  };
  pending_ = context_.proofs.Run(signature_.identity, msp::ProofTurns::ClientAt(call_->peer()), check);
}

// Answers which peers this one knows, whatever their channels.
void DiscoveryCall::AnswerAboutPeer() {
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kVerify,
      [own = context_.own, request = signature_, any_member = context_.config.members_see_peers,
       now = TimeForExpiry()] {
        const Result<void> allowed = CheckOrganization(*own, request, any_member);
        return allowed ? CheckUnexpired(endorsement::FindMember(*own, request.identity), now) : allowed;
      },
      [this](const Result<void>& allowed) {
        if (!allowed) return Deny(allowed.error().message);
        Decode([this](const discovery::Query& query) {
          if (!query.has_local_peers()) return AddError("a query of this kind needs a channel");
          Add(DescribePeers(Listed(context_.sources.members.Known())));
        });
      });
}

// Endorsement policies, the members of collections and the described configuration come from the world state.
void DiscoveryCall::AnswerWhenCurrent(const discovery::Query& query, DiscoveryChannel& channel) {
  const bool needs_current = query.has_cc_query() || !query.peer_query().filter().chaincodes().empty() ||
                             (query.has_config_query() && !channel.view.is_config_validated());
  if (!needs_current) return AnswerAboutChannel(query, channel);
  const auto answer = [this, &query, &channel](const Result<void>& reached) {
    reached ? AnswerAboutChannel(query, channel) : Refuse(StatusCode::kUnavailable, reached.error().message);
  };
  committer::ChannelView& view = channel.view;
  std::uint64_t needed = CollectionsHeight(query.peer_query().filter(), view);
  for (const auto& interest : query.cc_query().interests())
    needed = std::max(needed, CollectionsHeight(interest, view));
  auto waiting =
      needed > view.height() ? view.RequireHeight(needed, answer) : view.AwaitHeight(view.current_height(), answer);
  if (!waiting) return AnswerAboutChannel(query, channel);
  pending_ = std::move(*waiting);
}

void DiscoveryCall::AnswerAboutChannel(const discovery::Query& query, DiscoveryChannel& channel) {
  switch (query.query_case()) {
    case discovery::Query::kConfigQuery:
      return DescribeChannel(channel);
    case discovery::Query::kPeerQuery:
      return ListMembers(query.peer_query().filter(), channel);
    case discovery::Query::kCcQuery:
      return FindEndorsersOf(query.cc_query(), channel);
    default:
      return AddError("unknown or missing kind of query");
  }
}

void DiscoveryCall::DescribeChannel(DiscoveryChannel& channel) {
  pending_ = channel.view.ReadState(
      [](const state::StateReader& state) -> Result<base::Bytes> {
        GRAPEVINE_ASSIGN(const auto& envelope, state.Get({}, state::kConfigurationKey));
        GRAPEVINE_ASSIGN(auto&& network,
                         DescribeNetwork(envelope ? base::ByteView(envelope->value) : base::ByteView()));
        discovery::QueryResult result;
        *result.mutable_config_result() = std::move(network);
        return base::Bytes(result.SerializeAsString());
      },
      [this](const Result<base::Bytes>& result) {
        result ? AddSerialized(*result) : AddError(result.error().message);
      });
}

void DiscoveryCall::ListMembers(const protos::ChaincodeInterest& filter, DiscoveryChannel& channel) {
  if (filter.chaincodes().empty()) {
    return Add(DescribePeers(Listed(context_.sources.members.OfChannel(channel.view.config()->channel_id()))));
  }
  ReadTerms({filter}, channel,
            [](const Terms& terms, const msp::ChannelConfig& config, std::vector<Candidate>& candidates) {
              discovery::QueryResult result;
              result.mutable_members();
              for (const Candidate* peer : FindQualified(terms.front(), config, candidates)) {
                AddPeer(peer->member, result);
              }
              return result;
            });
}

void DiscoveryCall::FindEndorsersOf(const discovery::ChaincodeQuery& query, DiscoveryChannel& channel) {
  if (query.interests().empty()) return AddError("the query names no chaincode");
  ReadTerms(
      {query.interests().begin(), query.interests().end()}, channel,
      [limits = context_.config.layouts, random = context_.environment.random.Split()](
          const Terms& all, const msp::ChannelConfig& config, std::vector<Candidate>& candidates) {
        discovery::QueryResult result;
        for (const EndorsementTerms& terms : all) {
          auto found = FindEndorsers(terms, config, candidates, limits, random);
          if (!found) {
            return ErrorResult(DescribeFailure(terms.chaincodes, &EndorsementTerms::Chaincode::name, found.error()));
          }
          *result.mutable_cc_query_res()->add_content() = std::move(*found);
        }
        return result;
      });
}

void DiscoveryCall::ReadTerms(std::vector<protos::ChaincodeInterest> interests, DiscoveryChannel& channel,
                              Search search) {
  const auto terms = std::make_shared<Terms>();  // the job's until it is over
  pending_ = channel.view.ReadState(
      [terms, interests = std::move(interests),
       config = channel.view.config()](const state::StateReader& state) -> Result<base::Bytes> {
        for (const protos::ChaincodeInterest& interest : interests) {
          auto read = ReadEndorsementTerms(interest, state, config);
          if (!read) {
            return base::Fail(read.error().code, "{}",
                              DescribeFailure(interest.chaincodes(), &protos::ChaincodeCall::name, read.error()));
          }
          terms->push_back(std::move(*read));
        }
        return base::Bytes();
      },
      [this, terms, &channel, search = std::move(search)](const Result<base::Bytes>& read) mutable {
        if (read) return RunSearch(terms, channel, std::move(search));
        LogMissingEndorsers(context_, signature_.identity, read.error().message);
        AddError(read.error().message);
      });
}

void DiscoveryCall::RunSearch(std::shared_ptr<Terms> terms, DiscoveryChannel& channel, Search search) {
  struct Found {
    std::string result;
    std::string error;
    std::vector<Candidate> candidates;
  };
  const msp::ChannelConfigPtr config = channel.view.config();
  std::vector<Candidate> candidates =
      channel.identities.Recognize(Listed(context_.sources.members.OfChannel(config->channel_id())), config);
  pending_ = context_.environment.workers.Run(
      base::WorkKind::kBlock,
      [terms = std::move(terms), config, search = std::move(search), candidates = std::move(candidates)]() mutable {
        const discovery::QueryResult result = search(*terms, *config, candidates);
        return Found{result.SerializeAsString(), result.error().content(), std::move(candidates)};
      },
      [this, config, &channel](const Found& found) {
        channel.identities.Remember(found.candidates, config);
        if (!found.error.empty()) LogMissingEndorsers(context_, signature_.identity, found.error);
        AddSerialized(found.result);
      });
}

void DiscoveryCall::Add(const discovery::QueryResult& result) { AddSerialized(result.SerializeAsString()); }

// Only the log has the reason, so that no client learns which channels exist.
void DiscoveryCall::Deny(std::string_view reason) {
  const std::string& channel = channels_[answered_];
  denied_.insert(channel);
  if (!std::exchange(has_logged_denial_, true)) {
    context_.environment.log.Renamed("discovery")
        .With(base::kEventField, base::kRefusalEvent)
        .Warn("refused discovery of {} by {}: {}",
              channel.empty() ? "local peers" : "channel '" + endorsement::ShortenForLog(channel) + "'",
              endorsement::DescribeCreator(signature_.identity), endorsement::ShortenForLog(reason));
  }
  AddError(kDiscoveryDenied);
}

void DiscoveryCall::AddError(std::string message) { Add(ErrorResult(std::move(message))); }

void DiscoveryCall::AddSerialized(base::ByteView result) {
  // A configuration block that came meanwhile may have revoked the client, so the query begins again.
  if (checked_channel_ != nullptr && checked_channel_->config()->sequence() != checked_sequence_) {
    denied_.clear();
    return AnswerNext();
  }
  if (memory_) memory_->AddMemory(result.size());
  response_.Element(1, result);
  ++answered_;
  AnswerNext();
}

void DiscoveryCall::Refuse(StatusCode code, std::string message) {
  End({.status = {.code = code, .message = std::move(message), .details = {}}, .response = {}});
}

void DiscoveryCall::End(base::UnaryResult result) {
  if (memory_) memory_->Answered(result.response.size());
  call_->Respond(std::move(result));
  const auto over = std::move(over_);
  over();
}

}  // namespace grapevine::services
