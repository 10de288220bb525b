#include "app/client/peer_client.h"

#include <utility>

#include "common/common.pb.h"
#include "gateway/gateway.pb.h"
#include "runtime/peer_files.h"
#include "runtime/platform/read_file.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr int kFirstErrorStatus = 400;
constexpr int kStatusNotFound = 404;

// Returns the message of a status, followed by a line for each peer that its details name.
std::string WithPeersFailures(const base::Status& status) {
  constexpr std::uint32_t kDetails = 3;  // of google.rpc.Status
  constexpr std::uint32_t kValue = 2;    // of google.protobuf.Any
  std::string text = status.message;
  for (wire::FieldReader details(status.details); details.Next();) {
    if (!details.field().IsBytes(kDetails)) continue;
    for (wire::FieldReader any(details.field().bytes); any.Next();) {
      ::gateway::ErrorDetail detail;
      if (!any.field().IsBytes(kValue) || !detail.ParseFromString(std::string(any.field().bytes))) continue;
      if (text.contains(detail.message())) continue;
      text += fmt::format("\n  {} ({}): {}", detail.address(), detail.msp_id(), detail.message());
    }
  }
  return text;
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

}  // namespace

PeerClient::PeerClient(ClientProfile profile, ClientUser user, std::unique_ptr<ClientConnection> connection)
    : profile_(std::move(profile)), user_(std::move(user)), connection_(std::move(connection)) {}

Result<std::unique_ptr<PeerClient>> PeerClient::Connect(Waiter& waiter, base::Workers& workers,
                                                        const ClientProfile& profile) {
  const auto folder = runtime::ReadMspFolder(profile.msp_folder);
  if (!folder) return base::Wrap(folder.error(), "the user's MSP folder");
  auto user = msp::LoadLocalMsp(*folder, profile.msp_id, runtime::kLocalMspVersion, waiter.loop().WallNow());
  if (!user) return base::Wrap(user.error(), "the user's MSP folder '{}'", profile.msp_folder);
  auto connection = ClientConnection::Dial(waiter, workers,
                                           {.address = profile.address,
                                            .root_file = profile.tls_root_file,
                                            .certificate_file = profile.tls_certificate_file,
                                            .key_file = profile.tls_key_file,
                                            .server_name = profile.server_name});
  if (!connection) {
    return base::Wrap(connection.error(), "cannot reach the peer at {} {} TLS", profile.address,
                      profile.tls_root_file.empty() ? "without" : "with");
  }
  return std::unique_ptr<PeerClient>(new PeerClient(profile, ClientUser(std::move(*user)), std::move(*connection)));
}

template <typename Response, typename Request>
Result<Response> PeerClient::Call(const char* method, const Request& request) {
  const auto result = connection_->Call(method, request.SerializeAsString(), kCallTimeout);
  if (!result) return std::unexpected(result.error());
  if (!result->status.ok()) {
    const bool is_passing = result->status.code == base::StatusCode::kUnavailable;
    return Fail(is_passing ? ErrorCode::kUnavailable : ErrorCode::kInvalid, "{}", WithPeersFailures(result->status));
  }
  Response response;
  if (response.ParseFromString(result->response.ToString())) return response;
  return Fail(ErrorCode::kInvalid, "{} is no peer: its answer to {} cannot be read", profile_.address, method);
}

Result<std::string> PeerClient::Propose(const ChaincodeRequest& request) {
  protos::SignedProposal proposal;
  if (auto id = user_.MakeProposal(request, connection_->certificate_hash(), proposal); !id) return id;
  const auto answer = Call<protos::ProposalResponse>(kProcessProposalMethod, proposal);
  if (!answer) return std::unexpected(answer.error());
  const protos::Response& response = answer->response();
  if (response.status() < kFirstErrorStatus) return response.payload();
  return Fail(response.status() == kStatusNotFound ? ErrorCode::kNotFound : ErrorCode::kInvalid, "{}",
              response.message());
}

Result<std::string> PeerClient::Evaluate(const ChaincodeRequest& request) {
  ::gateway::EvaluateRequest evaluate;
  auto id = user_.MakeProposal(request, connection_->certificate_hash(), *evaluate.mutable_proposed_transaction());
  if (!id) return id;
  evaluate.set_transaction_id(*id);
  evaluate.set_channel_id(request.channel);
  evaluate.mutable_target_organizations()->Add(request.organizations.begin(), request.organizations.end());
  const auto answer = Call<::gateway::EvaluateResponse>("/gateway.Gateway/Evaluate", evaluate);
  if (!answer) return std::unexpected(answer.error());
  return answer->result().payload();
}

Result<CommittedTransaction> PeerClient::Submit(const ChaincodeRequest& request) {
  ::gateway::EndorseRequest endorse;
  const auto id = user_.MakeProposal(request, connection_->certificate_hash(), *endorse.mutable_proposed_transaction());
  if (!id) return std::unexpected(id.error());
  endorse.set_transaction_id(*id);
  endorse.set_channel_id(request.channel);
  endorse.mutable_endorsing_organizations()->Add(request.organizations.begin(), request.organizations.end());
  const auto endorsed = Call<::gateway::EndorseResponse>("/gateway.Gateway/Endorse", endorse);
  if (!endorsed) return std::unexpected(endorsed.error());

  ::gateway::CommitStatusRequest question;
  question.set_transaction_id(*id);
  question.set_channel_id(request.channel);
  question.set_identity(user_.identity());
  ::gateway::SignedCommitStatusRequest signed_question;
  signed_question.set_request(question.SerializeAsString());
  const auto signature = user_.Sign(endorsed->prepared_transaction().payload());
  const auto questions_signature = signature ? user_.Sign(signed_question.request()) : signature;
  if (!questions_signature) return std::unexpected(questions_signature.error());
  signed_question.set_signature(*questions_signature);

  ::gateway::SubmitRequest submit;
  submit.set_transaction_id(*id);
  submit.set_channel_id(request.channel);
  submit.mutable_prepared_transaction()->set_payload(endorsed->prepared_transaction().payload());
  submit.mutable_prepared_transaction()->set_signature(*signature);
  if (auto submitted = Call<::gateway::SubmitResponse>("/gateway.Gateway/Submit", submit); !submitted) {
    return base::Wrap(submitted.error(), "transaction {} is endorsed, but was not ordered", *id);
  }
  const auto status = Call<::gateway::CommitStatusResponse>("/gateway.Gateway/CommitStatus", signed_question);
  if (!status) return base::Wrap(status.error(), "transaction {} is submitted, but its outcome is not known", *id);
  return CommittedTransaction{.id = *id,
                              .block = status->block_number(),
                              .code = status->result(),
                              .result = ResultIn(endorsed->prepared_transaction())};
}

}  // namespace grapevine::app
