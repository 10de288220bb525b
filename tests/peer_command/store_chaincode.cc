// A chaincode with four functions of tests/interop's labcc, which needs no library of Fabric:
//   put KEY VALUE, get KEY, putpvt COLLECTION KEY (with the transient field "value"), getpvt COLLECTION KEY
// It also has rangepvt COLLECTION END, which lists the first rows before that key, del KEY, delpvt and purgepvt
// COLLECTION KEY, and guard KEY and guardpvt COLLECTION KEY, which give the key a policy that any endorser satisfies.
#include <chrono>
#include <cstdlib>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "common/policies.pb.h"
#include "ledger/varint.h"
#include "os/event_loop.h"
#include "os/worker_pool.h"
#include "peer/chaincode_shim.pb.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "rpc/client.h"

namespace grapevine {
namespace {

using protos::ChaincodeMessage;

std::string TransientValue(const ChaincodeMessage& transaction) {
  protos::SignedProposal signed_proposal;
  protos::Proposal proposal;
  protos::ChaincodeProposalPayload payload;
  signed_proposal.ParseFromString(transaction.proposal());
  proposal.ParseFromString(signed_proposal.proposal_bytes());
  payload.ParseFromString(proposal.payload());
  return (*payload.mutable_transientmap())["value"];
}

// Returns "KEY=VALUE;" for each row of a protos.QueryResponse.
std::string DescribeRows(const std::string& payload) {
  protos::QueryResponse response;
  response.ParseFromString(payload);
  std::string text;
  for (const auto& row : response.results()) {
    const base::ByteView pair = row.content();
    text += fmt::format("{}={};", ledger::BytesField(pair, 2), ledger::BytesField(pair, 3));
  }
  return text;
}

// Each function is one request to the peer, whose answer is the result.
class StoreChaincode final : public base::StreamHandler {
 public:
  StoreChaincode(runtime::EventLoop& loop, base::Connection& peer, const char* name)
      : loop_(loop), stream_(peer.Open("/protos.ChaincodeSupport/Register", {})) {
    stream_->SetHandler(*this);
    protos::ChaincodeID id;
    id.set_name(name);
    Send({}, ChaincodeMessage::REGISTER, id.SerializeAsString());
    stream_->Read(1);
  }

  void OnMessage(base::Bytes bytes) override {
    ChaincodeMessage message;
    message.ParseFromString(bytes.ToString());
    if (message.type() == ChaincodeMessage::TRANSACTION) Invoke(message);
    if (message.type() == ChaincodeMessage::INIT) Complete(message, "", "");
    if (message.type() == ChaincodeMessage::RESPONSE) {
      Complete(message, ranges_.erase(message.txid()) > 0 ? DescribeRows(message.payload()) : message.payload(), "");
    }
    if (message.type() == ChaincodeMessage::ERROR) Complete(message, "", message.payload());
    stream_->Read(1);
  }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& /*status*/) override { loop_.Stop(); }

 private:
  void Invoke(const ChaincodeMessage& message) {
    protos::ChaincodeInput input;
    input.ParseFromString(message.payload());
    const std::string function = input.args_size() > 0 ? input.args(0) : "";
    const int needed = function == "get" || function == "del" || function == "guard" ? 1 : 2;
    if (input.args_size() <= needed) {
      return Complete(message, "",
                      fmt::format("{} needs {} arguments, got {}", function, needed, input.args_size() - 1));
    }
    const bool is_private = function.ends_with("pvt");
    const std::string& key = input.args(is_private ? 2 : 1);
    const std::string collection = is_private ? input.args(1) : "";
    if (function == "rangepvt") {
      protos::GetStateByRange range;
      range.set_start_key("\x01");
      range.set_end_key(key);
      range.set_collection(collection);
      ranges_.insert(message.txid());
      return Send(message, ChaincodeMessage::GET_STATE_BY_RANGE, range.SerializeAsString());
    }
    if (function.starts_with("get")) {
      protos::GetState get;
      get.set_key(key);
      get.set_collection(collection);
      return Send(message, ChaincodeMessage::GET_STATE, get.SerializeAsString());
    }
    if (function.starts_with("del") || function == "purgepvt") {
      protos::DelState del;
      del.set_key(key);
      del.set_collection(collection);
      return Send(message, function == "purgepvt" ? ChaincodeMessage::PURGE_PRIVATE_DATA : ChaincodeMessage::DEL_STATE,
                  del.SerializeAsString());
    }
    if (function.starts_with("guard")) {
      common::SignaturePolicyEnvelope policy;
      policy.mutable_rule()->mutable_n_out_of()->set_n(0);
      protos::PutStateMetadata guard;
      guard.set_key(key);
      guard.set_collection(collection);
      guard.mutable_metadata()->set_metakey("VALIDATION_PARAMETER");
      guard.mutable_metadata()->set_value(policy.SerializeAsString());
      return Send(message, ChaincodeMessage::PUT_STATE_METADATA, guard.SerializeAsString());
    }
    protos::PutState put;
    put.set_key(key);
    put.set_collection(collection);
    put.set_value(is_private ? TransientValue(message) : input.args(2));
    Send(message, ChaincodeMessage::PUT_STATE, put.SerializeAsString());
  }

  void Complete(const ChaincodeMessage& cause, const std::string& result, const std::string& error) {
    protos::Response response;
    response.set_status(error.empty() ? 200 : 500);
    response.set_payload(result);
    response.set_message(error);
    Send(cause, ChaincodeMessage::COMPLETED, response.SerializeAsString());
  }

  void Send(const ChaincodeMessage& cause, ChaincodeMessage::Type type, std::string payload) {
    ChaincodeMessage message;
    message.set_type(type);
    message.set_payload(std::move(payload));
    message.set_txid(cause.txid());
    message.set_channel_id(cause.channel_id());
    stream_->Send(base::Bytes(message.SerializeAsString()));
  }

  runtime::EventLoop& loop_;
  std::set<std::string> ranges_;  // the transactions that wait for rows
  std::unique_ptr<base::Stream> stream_;
};

int Serve(const char* address, const char* name) {
  runtime::EventLoop loop;
  runtime::WorkerPool workers(loop, 1);
  rpc::GrpcTransport transport(loop, workers, {});
  std::unique_ptr<base::Connection> peer;
  std::unique_ptr<StoreChaincode> chaincode;
  const base::Handle dial = transport.Dial(address, std::chrono::minutes(1), [&](auto connection) {
    if (!connection) return loop.Stop();
    peer = std::move(*connection);
    chaincode = std::make_unique<StoreChaincode>(loop, *peer, name);
  });
  loop.Run();
  return chaincode ? 0 : 1;
}

}  // namespace
}  // namespace grapevine

int main() {
  const char* const address = std::getenv("CORE_PEER_ADDRESS");
  const char* const name = std::getenv("CORE_CHAINCODE_ID_NAME");
  return address == nullptr || name == nullptr ? 2 : grapevine::Serve(address, name);
}
