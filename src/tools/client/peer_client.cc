#include "client/peer_client.h"

#include <algorithm>
#include <array>
#include <random>
#include <sstream>
#include <utility>

#include "base/error_texts.h"
#include "base/grpc_methods.h"
#include "client/profile_files.h"
#include "client/unknown_outcome.h"
#include "common/common.pb.h"
#include "discovery/protocol.pb.h"
#include "gateway/gateway.pb.h"
#include "ledger/varint.h"
#include "services/nested_fields.h"
#include "testnet/certificate.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr int kFirstErrorStatus = 400;
constexpr int kStatusNotFound = 404;
constexpr base::Duration kPeerListTimeout = std::chrono::seconds(5);

std::vector<::gateway::ErrorDetail> PeersFailuresIn(const base::Status& status) {
  constexpr std::uint32_t kDetails = 3;  // of google.rpc.Status
  constexpr std::uint32_t kValue = 2;    // of google.protobuf.Any
  std::vector<::gateway::ErrorDetail> failures;
  for (wire::FieldReader details(status.details); details.Next();) {
    ::gateway::ErrorDetail detail;
    if (!details.field().IsBytes(kDetails)) continue;
    if (detail.ParseFromString(std::string(ledger::BytesField(details.field().bytes, kValue))))
      failures.push_back(std::move(detail));
  }
  return failures;
}

// Returns the message of a status, followed by a line for each peer that its details name.
std::string WithPeersFailures(const base::Status& status) {
  std::string text = status.message;
  for (const ::gateway::ErrorDetail& detail : PeersFailuresIn(status)) {
    if (text.contains(detail.message())) continue;
    text += fmt::format("\n  {} ({}): {}", detail.address(), detail.msp_id(), detail.message());
  }
  return text;
}

base::Error ErrorOfStatus(const base::Status& status) {
  const bool is_transient = status.code == base::StatusCode::kUnavailable;
  return {is_transient ? ErrorCode::kUnavailable : ErrorCode::kInvalid, WithPeersFailures(status)};
}

// Tells whether a gateway's answer to Submit proves that no orderer has accepted the transaction. Any other failure may
// have come after an orderer got it, and an orderer's SERVICE_UNAVAILABLE does not mean that it has dropped it.
bool IsFinalRefusal(const base::Status& status) {
  using enum base::StatusCode;
  if (status.code != kAborted) {
    return status.code == kInvalidArgument || status.code == kFailedPrecondition || status.code == kNotFound ||
           status.code == kPermissionDenied;
  }
  return std::ranges::any_of(
      std::array{"BAD_REQUEST", "FORBIDDEN", "NOT_FOUND", "REQUEST_ENTITY_TOO_LARGE"},
      [&](const char* name) { return status.message.contains(fmt::format("{}{},", texts::kOrderersStatus, name)); });
}

// Returns what the chaincode has answered in an endorsed transaction.
std::string ResultIn(const common::Envelope& envelope) {
  common::Payload payload;
  protos::Transaction transaction;
  protos::ChaincodeActionPayload action;
  protos::ProposalResponsePayload response;
  protos::ChaincodeAction outcome;
  const bool is_read = payload.ParseFromString(envelope.payload()) && transaction.ParseFromString(payload.data()) &&
                       transaction.actions_size() > 0 && action.ParseFromString(transaction.actions(0).payload()) &&
                       response.ParseFromString(action.action().proposal_response_payload()) &&
                       outcome.ParseFromString(response.extension());
  return is_read ? outcome.response().payload() : std::string();
}

// Discovery binds each request to a TLS certificate. A peer that does not authenticate its clients takes any.
Result<std::unique_ptr<ClientConnection>> DialWithNewCertificate(Waiter& waiter, base::Workers& workers,
                                                                 const ClientProfile& profile) {
  testnet::CertificateRequest request;
  request.kind = testnet::CertificateKind::kTls;
  request.subject.common_name = "discovery";
  request.serial = "1";
  request.not_before = waiter.loop().WallNow() - std::chrono::days(1);
  request.not_after = waiter.loop().WallNow() + std::chrono::days(1);
  std::random_device device;  // The key grants nothing, and serves one connection.
  const auto key = testnet::EcKey::Derive(device(), fmt::format("{} {} {}", device(), device(), device()));
  const auto identity =
      rpc::TlsIdentity::FromPem(testnet::IssueCertificate(request, key, {request.subject, key}), key.PrivatePem());
  if (!identity) return std::unexpected(identity.error());
  return ClientConnection::Dial(waiter, workers,
                                {.address = profile.address,
                                 .root_file = profile.tls_root_file,
                                 .root_pem = profile.tls_root_pem,
                                 .identity = *identity,
                                 .server_name = profile.server_name});
}

std::vector<DiscoveredPeer> ReadDiscoveredPeers(const ::discovery::PeerMembershipResult& members) {
  constexpr std::uint32_t kChaincodes = 3;  // of gossip.Properties; each has a name and a version
  std::vector<DiscoveredPeer> found;
  for (const auto& [msp_id, peers] : members.peers_by_org()) {
    for (const ::discovery::Peer& peer : peers.peers()) {
      // The paths are payload.alive_msg.membership.endpoint and payload.state_info.properties of gossip.Envelope.
      const auto endpoint = services::Follow(peer.membership_info(), {{1}, {5}, {1}, {1}});
      const std::string properties = services::Follow(peer.state_info(), {{1}, {15}, {5}}).value_or("");
      found.push_back({msp_id, endpoint.value_or(""), ledger::VarintField(properties, 1), peer.identity()});
      for (wire::FieldReader fields(properties); fields.Next();) {
        if (!fields.field().IsBytes(kChaincodes)) continue;
        const base::ByteView chaincode = fields.field().bytes;
        found.back().chaincodes.emplace(ledger::BytesField(chaincode, 1), ledger::BytesField(chaincode, 2));
      }
    }
  }
  std::ranges::sort(found);
  return found;
}

}  // namespace

std::set<std::string> FailedOrganizations(const base::Status& status) {
  std::set<std::string> failed;
  for (const ::gateway::ErrorDetail& detail : PeersFailuresIn(status)) failed.insert(detail.msp_id());
  if (!status.message.starts_with(texts::kNoEndorsers)) return failed;
  std::istringstream list(status.message.substr(std::string_view(texts::kNoEndorsers).size()));
  for (std::string msp_id; std::getline(list >> std::ws, msp_id, ',');) failed.insert(msp_id);
  return failed;
}

PeerClient::PeerClient(base::Workers& workers, ClientProfile profile, ClientUser user,
                       std::unique_ptr<ClientConnection> connection)
    : workers_(workers), profile_(std::move(profile)), user_(std::move(user)), connection_(std::move(connection)) {}

Result<std::unique_ptr<PeerClient>> PeerClient::Connect(Waiter& waiter, base::Workers& workers,
                                                        const ClientProfile& profile) {
  GRAPEVINE_ASSIGN(auto&& user, LoadUserOf(profile, waiter.loop().WallNow()));
  GRAPEVINE_ASSIGN(const auto& settings, DialSettingsOf(profile));
  auto connection = ClientConnection::Dial(waiter, workers, settings);
  if (!connection) {
    return base::Wrap(connection.error(), "cannot reach the peer at {} {} TLS", profile.address,
                      profile.has_tls() ? "with" : "without");
  }
  return std::unique_ptr<PeerClient>(new PeerClient(workers, profile, std::move(user), std::move(*connection)));
}

template <typename Response, typename Request>
Result<Response> PeerClient::Call(const char* method, const Request& request) {
  const auto result = connection_->Call(method, request.SerializeAsString(), kCallTimeout);
  last_status_ = result ? result->status : base::Status();
  if (!result) return std::unexpected(result.error());
  if (!result->status.ok()) return std::unexpected(ErrorOfStatus(result->status));
  Response response;
  if (response.ParseFromString(result->response.ToString())) return response;
  return Fail(ErrorCode::kInvalid, "{} is not a peer: its answer to {} cannot be read", profile_.address, method);
}

Result<std::string> PeerClient::Propose(const ChaincodeRequest& request) {
  protos::SignedProposal proposal;
  GRAPEVINE_TRY(user_.MakeProposal(request, connection_->certificate_hash(), proposal));
  GRAPEVINE_ASSIGN(const auto& answer, Call<protos::ProposalResponse>(methods::kProcessProposal, proposal));
  last_endorser_ = answer.endorsement().endorser();
  const protos::Response& response = answer.response();
  if (response.status() < kFirstErrorStatus) return response.payload();
  return Fail(response.status() == kStatusNotFound ? ErrorCode::kNotFound : ErrorCode::kInvalid, "{}",
              response.message());
}

Result<std::string> PeerClient::Evaluate(const ChaincodeRequest& request) {
  ::gateway::EvaluateRequest evaluate;
  GRAPEVINE_ASSIGN(auto&& id, user_.MakeProposal(request, connection_->certificate_hash(),
                                                 *evaluate.mutable_proposed_transaction()));
  last_id_ = id;
  evaluate.set_transaction_id(id);
  evaluate.set_channel_id(request.channel);
  evaluate.mutable_target_organizations()->Add(request.organizations.begin(), request.organizations.end());
  GRAPEVINE_ASSIGN(const auto& answer, Call<::gateway::EvaluateResponse>(methods::kEvaluate, evaluate));
  return answer.result().payload();
}

Result<std::optional<int>> PeerClient::FindOutcome(const std::string& channel, const std::string& id) {
  constexpr std::uint32_t kValidationCode = 2;  // of protos.ProcessedTransaction
  const auto found =
      Propose({.channel = channel, .chaincode = "qscc", .arguments = {"GetTransactionByID", channel, id}});
  // Peers have no distinct status for an unknown transaction, so the message is matched.
  if (!found && found.error().message.contains(std::string(texts::kNotInIndex) + texts::kTransactionId))
    return std::nullopt;
  if (!found) return std::unexpected(found.error());
  int code = 0;
  bool has_envelope = false;
  for (wire::FieldReader fields(*found); fields.Next();) {
    has_envelope = has_envelope || fields.field().IsBytes(1);
    if (fields.field().IsVarint(kValidationCode)) code = static_cast<int>(fields.field().integer);
  }
  if (!has_envelope) return Fail(ErrorCode::kInvalid, "the answer of {} has no transaction", profile_.address);
  return code;
}

Result<std::vector<DiscoveredPeer>> PeerClient::DiscoverPeers(const std::string& channel) {
  Result<std::unique_ptr<ClientConnection>> other;
  if (profile_.has_tls() && connection_->certificate_hash().empty())
    other = DialWithNewCertificate(connection_->waiter(), workers_, profile_);
  if (!other) return std::unexpected(other.error());
  ClientConnection& connection = *other != nullptr ? **other : *connection_;
  ::discovery::Request request;
  request.mutable_authentication()->set_client_identity(user_.identity());
  request.mutable_authentication()->set_client_tls_cert_hash(connection.certificate_hash());
  request.add_queries()->set_channel(channel);
  request.mutable_queries(0)->mutable_peer_query();
  ::discovery::SignedRequest sent;
  sent.set_payload(request.SerializeAsString());
  GRAPEVINE_ASSIGN(const auto& signature, user_.Sign(sent.payload()));
  sent.set_signature(signature);
  GRAPEVINE_ASSIGN(const auto& result, connection.Call(methods::kDiscover, sent.SerializeAsString(), kPeerListTimeout));
  if (!result.status.ok()) return std::unexpected(ErrorOfStatus(result.status));
  ::discovery::Response response;
  if (!response.ParseFromString(result.response.ToString()) || response.results().empty())
    return Fail(ErrorCode::kInvalid, "the answer of {} cannot be read", profile_.address);
  if (response.results(0).has_error()) return Fail(ErrorCode::kInvalid, "{}", response.results(0).error().content());
  return ReadDiscoveredPeers(response.results(0).members());
}

Result<void> PeerClient::Order(const std::string& channel, const std::string& id, common::Envelope transaction) {
  ::gateway::SubmitRequest submit;
  submit.set_transaction_id(id);
  submit.set_channel_id(channel);
  *submit.mutable_prepared_transaction() = std::move(transaction);
  const auto result = connection_->Call(methods::kSubmit, submit.SerializeAsString(), kCallTimeout);
  if (result && result->status.ok()) return {};
  const base::Error cause = result ? ErrorOfStatus(result->status) : result.error();
  if (result && IsFinalRefusal(result->status)) {
    return base::Wrap(cause, "transaction {} is endorsed, but was not ordered", id);
  }
  return WithAdvice(base::Wrap(cause, "the ordering service has not confirmed the transaction").error(),
                    UnknownTransactionAdvice(channel, id));
}

Result<SubmittedTransaction> PeerClient::SubmitWithoutWaiting(
    const ChaincodeRequest& request, const std::function<void(const std::string& id)>& before_sending) {
  ::gateway::EndorseRequest endorse;
  GRAPEVINE_ASSIGN(const auto& id, user_.MakeProposal(request, connection_->certificate_hash(),
                                                      *endorse.mutable_proposed_transaction()));
  last_id_ = id;
  endorse.set_transaction_id(id);
  endorse.set_channel_id(request.channel);
  endorse.mutable_endorsing_organizations()->Add(request.organizations.begin(), request.organizations.end());
  GRAPEVINE_ASSIGN(const auto& endorsed, Call<::gateway::EndorseResponse>(methods::kEndorse, endorse));
  GRAPEVINE_ASSIGN(const auto& signature, user_.Sign(endorsed.prepared_transaction().payload()));
  common::Envelope transaction = endorsed.prepared_transaction();
  transaction.set_signature(signature);
  if (before_sending) before_sending(id);
  GRAPEVINE_TRY(Order(request.channel, id, std::move(transaction)));
  return SubmittedTransaction{.id = id, .result = ResultIn(endorsed.prepared_transaction())};
}

Result<CommittedTransaction> PeerClient::Submit(const ChaincodeRequest& request,
                                                const std::function<void(const std::string& id)>& before_sending) {
  GRAPEVINE_ASSIGN(const auto& submitted, SubmitWithoutWaiting(request, before_sending));
  ::gateway::CommitStatusRequest question;
  question.set_transaction_id(submitted.id);
  question.set_channel_id(request.channel);
  question.set_identity(user_.identity());
  ::gateway::SignedCommitStatusRequest signed_question;
  signed_question.set_request(question.SerializeAsString());
  const auto signature = user_.Sign(signed_question.request());
  if (signature) signed_question.set_signature(*signature);
  const auto status = signature ? Call<::gateway::CommitStatusResponse>(methods::kCommitStatus, signed_question)
                                : std::unexpected(signature.error());
  if (!status) {
    return WithAdvice(base::Wrap(status.error(), "the transaction is submitted, but no commit was reported").error(),
                      UnknownTransactionAdvice(request.channel, submitted.id));
  }
  return CommittedTransaction{
      .id = submitted.id, .block = status->block_number(), .code = status->result(), .result = submitted.result};
}

}  // namespace grapevine::tools
