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
#include "wire/decode.h"
#include "wire/flat_message.h"
#include "wire/in_place.h"

namespace grapevine::services {

namespace {

using base::Result;
using base::StatusCode;
using Terms = std::vector<EndorsementTerms>;

constexpr char kDiscoveryDenied[] = "access denied";
constexpr char kMalformedDiscovery[] = "the request is malformed";
// These are fields of a discovery.Request.
constexpr std::uint32_t kAuthenticationField = 1;
constexpr std::uint32_t kQueriesField = 2;
constexpr std::size_t kMaxQueryFields = 10'000;
// A call ends with more denied queries. This bounds the work, and the response, of a client without any right.
constexpr std::size_t kMaxDeniedQueries = 100;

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

Result<void> CheckUnexpired(const Result<msp::IdentityPtr>& client, std::optional<base::WallTime> now) {
  if (!client) return std::unexpected(client.error());
  if (!now || *now <= (*client)->not_after()) return {};
  return base::Fail(base::ErrorCode::kDenied, "the client's identity has expired");
}

}  // namespace

// The call keeps the request's bytes, and decodes one query at a time. So its memory does not grow with their number.
void DiscoveryCall::Start() {
  const base::Bytes& serialized = call_->request();
  const auto signed_request = wire::ReadFlat(serialized);
  if (!signed_request) return Refuse(StatusCode::kInvalidArgument, kMalformedDiscovery);
  const base::ByteView payload = signed_request->bytes[1];
  base::ByteView client;
  wire::FieldReader reader(payload);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(kQueriesField)) largest_query_bytes_ = std::max(largest_query_bytes_, field.bytes.size());
    if (!field.IsBytes(kAuthenticationField)) continue;
    const auto authentication = wire::ReadFlat(field.bytes);
    if (!authentication) return Refuse(StatusCode::kInvalidArgument, kMalformedDiscovery);
    if (!authentication->bytes[1].empty()) client = authentication->bytes[1];
  }
  if (reader.malformed()) return Refuse(StatusCode::kInvalidArgument, kMalformedDiscovery);
  if (client.empty())
    return Refuse(StatusCode::kInvalidArgument, "access denied, the request names no client identity");
  signature_ = {.data = serialized.Slice(payload),
                .identity = base::Bytes::Copy(client),
                .signature = serialized.Slice(signed_request->bytes[2])};
  AnswerAll();
}

void DiscoveryCall::AnswerAll() {
  request_ = wire::FieldReader(signature_.data);
  TakeQuery() ? Answer() : End({});
}

// A call that waits for memory must hold none, so it discards its results and begins again.
void DiscoveryCall::AnswerAllWithMemory() {
  if (const auto fits = memory_->CheckLimit(); !fits)
    return Refuse(StatusCode::kResourceExhausted, fits.error().message);
  response_ = {};
  denials_ = 0;
  pending_ = memory_->AwaitMemoryAgain([this] { AnswerAll(); });
}

// Moves to the next query. Returns false if there is none.
bool DiscoveryCall::TakeQuery() {
  while (request_.Next()) {
    if (request_.field().IsBytes(kQueriesField)) return true;
  }
  return false;
}

std::optional<base::WallTime> DiscoveryCall::TimeForExpiry() const {
  return context_.config.refuses_expired ? std::optional(context_.environment.executor.WallNow()) : std::nullopt;
}

bool DiscoveryCall::Concerns(const std::string& channel) const {
  return channel == channel_ || allowed_.contains(channel);
}

void DiscoveryCall::Answer() {
  checked_channel_ = nullptr;
  if (call_->is_cancelled()) return Refuse(StatusCode::kCancelled, "the client no longer waits");
  const auto head = wire::ReadFlat(request_.field().bytes, {1});
  if (!head) return Refuse(StatusCode::kInvalidArgument, kMalformedDiscovery);
  channel_ = head->bytes[1];
  if (denied_.contains(channel_)) return Deny({});
  if (channel_.empty()) return CheckClient(nullptr);
  DiscoveryChannel* const channel = context_.channels.Find(channel_);
  if (channel == nullptr) {
    const bool may_come = context_.sources.opens_channels && context_.sources.opens_channels();
    return may_come ? Refuse(StatusCode::kUnavailable, kOpeningChannels) : Deny("the peer is not in that channel");
  }
  checked_channel_ = &channel->view;
  CheckClient(channel);
}

// The signature covers all queries, so it is checked once for each configuration of a channel. Without a channel, the
// client must be of this peer's organisation.
void DiscoveryCall::CheckClient(DiscoveryChannel* channel) {
  const msp::ChannelConfigPtr config = channel == nullptr ? nullptr : channel->view.config();
  checked_sequence_ = config == nullptr ? 0 : config->sequence();
  const auto known = allowed_.find(channel_);
  if (known != allowed_.end() && known->second == checked_sequence_) return Decode(channel);
  const auto check = [this, channel, config] {
    return context_.environment.workers.Run(
        base::WorkKind::kVerify,
        [config, own = context_.own, request = signature_, any_member = context_.config.members_see_peers,
         now = TimeForExpiry()]() -> Result<void> {
          if (config == nullptr) {
            GRAPEVINE_TRY(CheckOrganization(*own, request, any_member));
            return CheckUnexpired(endorsement::FindMember(*own, request.identity), now);
          }
          GRAPEVINE_TRY(CheckWriter(*config, request));
          return CheckUnexpired(validation::DeserializeKnown(config->msp_manager(), request.identity), now);
        },
        [this, channel](const Result<void>& allowed) {
          pending_.Reset();
          if (!allowed) return Deny(allowed.error().message);
          allowed_[channel_] = checked_sequence_;
          Decode(channel);
        });
  };
  pending_ = config == nullptr
                 ? check()
                 : context_.proofs.Run(signature_.identity, msp::ProofTurns::ClientAt(call_->peer()), check);
}

// Decodes the present query and answers it. The first time, it waits for memory.
void DiscoveryCall::Decode(DiscoveryChannel* channel) {
  using endorsement::AdmittedCall;
  // A field takes up to 256 bytes, with its copy for a job and the terms that are read for it.
  constexpr std::size_t kFieldWeight = 256 / AdmittedCall::kProposalCopies;
  constexpr std::size_t kShortestFieldBytes = 2;
  auto decode = [this, channel] {
    const base::ByteView bytes = request_.field().bytes;
    query_ = {};
    if (wire::CountFields(query_, bytes, kMaxQueryFields) > kMaxQueryFields) {
      return AddError(fmt::format("the query has more than the limit of {} fields", kMaxQueryFields));
    }
    if (!wire::DecodeInto(bytes, query_)) return Refuse(StatusCode::kInvalidArgument, kMalformedDiscovery);
    channel == nullptr ? AnswerAboutPeer(query_) : AnswerWhenCurrent(query_, *channel);
  };
  if (memory_ || context_.config.admission == nullptr) return decode();
  const base::PeerInfo& peer = call_->peer();
  const std::size_t fields = std::min(largest_query_bytes_ / kShortestFieldBytes, kMaxQueryFields);
  memory_ = std::make_shared<AdmittedCall>(
      *context_.config.admission,
      PathOf(delivery::ClientOf(peer, context_.config.mutual_tls), signature_.identity, peer),
      AdmittedCall::Kind::kEvaluation, signature_.data.size() + fields * kFieldWeight);
  memory_->TakeMemory() ? decode() : memory_->AwaitMemory(std::move(decode));
}

// Answers which peers this one knows, whatever their channels.
void DiscoveryCall::AnswerAboutPeer(const discovery::Query& query) {
  if (!query.has_local_peers()) return AddError("a query of this kind needs a channel");
  Add(DescribePeers(Listed(context_.sources.members.Known())));
}

// Endorsement policies, the members of collections and the described configuration come from the world state.
void DiscoveryCall::AnswerWhenCurrent(const discovery::Query& query, DiscoveryChannel& channel) {
  const bool may_have_old_config = !channel.view.is_config_validated() || channel.view.first_catch_up();
  const bool needs_current = query.has_cc_query() || !query.peer_query().filter().chaincodes().empty() ||
                             (query.has_config_query() && may_have_old_config);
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
  if (std::cmp_greater(query.interests_size(), context_.config.max_interests)) {
    return AddError(
        fmt::format("the query has {} interests, more than the limit of {}: divide them among several queries",
                    query.interests_size(), context_.config.max_interests));
  }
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
  if (++denials_ > kMaxDeniedQueries) return Refuse(StatusCode::kPermissionDenied, kDiscoveryDenied);
  denied_.insert(channel_);
  if (!std::exchange(has_logged_denial_, true)) {
    context_.environment.log.Renamed("discovery")
        .With(base::kEventField, base::kRefusalEvent)
        .Warn("refused discovery of {} by {}: {}",
              channel_.empty() ? "local peers" : "channel '" + endorsement::ShortenForLog(channel_) + "'",
              endorsement::DescribeCreator(signature_.identity), endorsement::ShortenForLog(reason));
  }
  AddError(kDiscoveryDenied);
}

void DiscoveryCall::AddError(std::string message) { Add(ErrorResult(std::move(message))); }

void DiscoveryCall::AddSerialized(base::ByteView result) {
  // A configuration block that came meanwhile may have revoked the client, so the query begins again.
  if (checked_channel_ != nullptr && checked_channel_->config()->sequence() != checked_sequence_) {
    denied_.clear();
    return Answer();
  }
  const std::size_t limit = context_.config.max_response_bytes;
  const auto fits = [&](base::ByteView part) {
    return response_.written().size() + wire::ElementSize(1, part.size()) <= limit;
  };
  std::string substitute;
  if (!fits(result)) {
    const std::string reason = fmt::format(
        "the response would have more than the {} bytes of peer.maxSendMsgSize: send fewer queries at a time", limit);
    result = substitute = ErrorResult(reason).SerializeAsString();
    if (!fits(result)) return Refuse(StatusCode::kResourceExhausted, reason);
  }
  if (memory_ && !memory_->TakeForKept(result.size())) return AnswerAllWithMemory();
  response_.Element(1, result);
  if (!TakeQuery()) return End({.status = {}, .response = base::Bytes(response_.Take())});
  // Other calls get their turns between two queries.
  pending_ = context_.environment.executor.After(base::Duration::zero(), [this] { Answer(); });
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
