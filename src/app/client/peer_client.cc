#include "app/client/peer_client.h"

#include <random>
#include <utility>

#include "common/common.pb.h"
#include "crypto/hash.h"
#include "gateway/gateway.pb.h"
#include "msp/signer.h"
#include "peer/proposal.pb.h"
#include "runtime/peer_files.h"
#include "runtime/platform/read_file.h"
#include "testnet/transactions.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::Duration kDialTimeout = std::chrono::seconds(5);
constexpr std::size_t kNonceBytes = 24;
constexpr int kFirstErrorStatus = 400;
constexpr int kStatusNotFound = 404;

std::string RandomNonce() {
  std::random_device device;
  std::string nonce;
  while (nonce.size() < kNonceBytes) nonce += static_cast<char>(device());
  return nonce;
}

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

Result<rpc::TlsClientConfig> LoadTls(const ClientProfile& profile) {
  const auto root = runtime::ReadFile(profile.tls_root_file, "the TLS root certificate");
  if (!root) return std::unexpected(root.error());
  const auto trust = rpc::TlsTrust::FromPem({*root});
  if (!trust) return base::Wrap(trust.error(), "the TLS root certificate '{}'", profile.tls_root_file);
  Result<std::shared_ptr<const rpc::TlsIdentity>> identity;
  if (!profile.tls_certificate_file.empty()) {
    const auto certificate = runtime::ReadFile(profile.tls_certificate_file, "the TLS client certificate");
    if (!certificate) return std::unexpected(certificate.error());
    const auto key = runtime::ReadFile(profile.tls_key_file, "the TLS client key");
    if (!key) return std::unexpected(key.error());
    identity = rpc::TlsIdentity::FromPem(*certificate, *key);
    if (!identity) return base::Wrap(identity.error(), "the TLS client certificate '{}'", profile.tls_certificate_file);
  }
  return rpc::TlsClientConfig{.identity = [own = *identity] { return own; },
                              .trust = [trusted = *trust] { return trusted; },
                              .server_name = profile.server_name};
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

PeerClient::PeerClient(Waiter& waiter, ClientProfile profile, msp::LocalMsp user)
    : waiter_(waiter), profile_(std::move(profile)), user_(std::move(user)) {}

Result<std::unique_ptr<PeerClient>> PeerClient::Connect(Waiter& waiter, base::Workers& workers,
                                                        const ClientProfile& profile) {
  const auto folder = runtime::ReadMspFolder(profile.msp_folder);
  if (!folder) return base::Wrap(folder.error(), "the user's MSP folder");
  auto user = msp::LoadLocalMsp(*folder, profile.msp_id, runtime::kLocalMspVersion, waiter.loop().WallNow());
  if (!user) return base::Wrap(user.error(), "the user's MSP folder '{}'", profile.msp_folder);
  std::unique_ptr<PeerClient> client(new PeerClient(waiter, profile, std::move(*user)));
  rpc::ClientOptions options;
  if (!profile.tls_root_file.empty()) {
    auto tls = LoadTls(profile);
    if (!tls) return std::unexpected(tls.error());
    if (const auto own = tls->identity()) client->tls_certificate_hash_ = crypto::Sha256(own->certificate()).ToString();
    options.tls = std::move(*tls);
  }
  client->transport_ = std::make_unique<rpc::GrpcTransport>(waiter.loop(), workers, std::move(options));
  auto connection = waiter.For<std::unique_ptr<base::Connection>>(
      [&](auto done) { return client->transport_->DialOnce(profile.address, kDialTimeout, std::move(done)); },
      2 * kDialTimeout, "a connection");
  if (!connection) {
    return base::Wrap(connection.error(), "cannot reach the peer at {} {} TLS", profile.address,
                      profile.tls_root_file.empty() ? "without" : "with");
  }
  client->connection_ = std::move(*connection);
  return client;
}

template <typename Response, typename Request>
Result<Response> PeerClient::Call(const char* method, const Request& request) {
  const auto result = waiter_.For<base::UnaryResult>(
      [&](auto done) {
        return connection_->Unary(method, base::Bytes(request.SerializeAsString()), {}, std::move(done));
      },
      kCallTimeout, "the peer's answer");
  if (!result) return std::unexpected(result.error());
  if (!result->status.ok()) {
    const bool is_passing = result->status.code == base::StatusCode::kUnavailable;
    return Fail(is_passing ? ErrorCode::kUnavailable : ErrorCode::kInvalid, "{}", WithPeersFailures(result->status));
  }
  Response response;
  if (response.ParseFromString(result->response.ToString())) return response;
  return Fail(ErrorCode::kInvalid, "{} is no peer: its answer to {} cannot be read", profile_.address, method);
}

Result<std::string> PeerClient::Sign(const std::string& message) const {
  const auto signature = msp::SignerOf(user_)(message);
  if (!signature) return std::unexpected(signature.error());
  return signature->ToString();
}

Result<std::string> PeerClient::MakeProposal(const ChaincodeRequest& request,
                                             protos::SignedProposal& signed_proposal) const {
  common::SignatureHeader creator;
  creator.set_creator(user_.serialized_identity.ToString());
  creator.set_nonce(RandomNonce());
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name(request.chaincode);
  common::ChannelHeader channel =
      testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, request.channel, std::chrono::system_clock::now());
  channel.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));
  channel.set_extension(extension.SerializeAsString());
  channel.set_tls_cert_hash(tls_certificate_hash_);
  common::Header header;
  header.set_channel_header(channel.SerializeAsString());
  header.set_signature_header(creator.SerializeAsString());

  protos::ChaincodeInvocationSpec invocation;
  *invocation.mutable_chaincode_spec()->mutable_chaincode_id() = extension.chaincode_id();
  protos::ChaincodeInput& input = *invocation.mutable_chaincode_spec()->mutable_input();
  input.mutable_args()->Add(request.arguments.begin(), request.arguments.end());
  input.set_is_init(request.is_init);
  protos::ChaincodeProposalPayload payload;
  payload.set_input(invocation.SerializeAsString());
  payload.mutable_transientmap()->insert(request.transient.begin(), request.transient.end());

  protos::Proposal proposal;
  proposal.set_header(header.SerializeAsString());
  proposal.set_payload(payload.SerializeAsString());
  signed_proposal.set_proposal_bytes(proposal.SerializeAsString());
  auto signature = Sign(signed_proposal.proposal_bytes());
  if (!signature) return signature;
  signed_proposal.set_signature(std::move(*signature));
  return channel.tx_id();
}

Result<std::string> PeerClient::Propose(const ChaincodeRequest& request) {
  protos::SignedProposal proposal;
  if (auto id = MakeProposal(request, proposal); !id) return id;
  const auto answer = Call<protos::ProposalResponse>("/protos.Endorser/ProcessProposal", proposal);
  if (!answer) return std::unexpected(answer.error());
  const protos::Response& response = answer->response();
  if (response.status() < kFirstErrorStatus) return response.payload();
  return Fail(response.status() == kStatusNotFound ? ErrorCode::kNotFound : ErrorCode::kInvalid, "{}",
              response.message());
}

Result<std::string> PeerClient::Evaluate(const ChaincodeRequest& request) {
  ::gateway::EvaluateRequest evaluate;
  auto id = MakeProposal(request, *evaluate.mutable_proposed_transaction());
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
  const auto id = MakeProposal(request, *endorse.mutable_proposed_transaction());
  if (!id) return std::unexpected(id.error());
  endorse.set_transaction_id(*id);
  endorse.set_channel_id(request.channel);
  endorse.mutable_endorsing_organizations()->Add(request.organizations.begin(), request.organizations.end());
  const auto endorsed = Call<::gateway::EndorseResponse>("/gateway.Gateway/Endorse", endorse);
  if (!endorsed) return std::unexpected(endorsed.error());

  ::gateway::CommitStatusRequest question;
  question.set_transaction_id(*id);
  question.set_channel_id(request.channel);
  question.set_identity(user_.serialized_identity.ToString());
  ::gateway::SignedCommitStatusRequest signed_question;
  signed_question.set_request(question.SerializeAsString());
  const auto signature = Sign(endorsed->prepared_transaction().payload());
  const auto questions_signature = signature ? Sign(signed_question.request()) : signature;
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
