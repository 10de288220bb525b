// Tests the commands of `peer` that submit a transaction, against mock peers and orderers of which one differs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <list>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "app/client/client_user.h"
#include "app/command_line.h"
#include "app/commands.h"
#include "orderer/ab.pb.h"
#include "peer/events.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "rpc/server.h"
#include "runtime/platform/event_loop.h"
#include "testnet/network.h"
#include "validation/validation_code.h"
#include "wire/decode.h"

namespace grapevine::app {
namespace {

enum class NodeFault {
  kNone,
  kOtherResult,
  kChaincodeError,
  kProposalFails,
  kInvalidates,
  kDeliverBreaks,
  kDeliverForbidden,
  kBroadcastRefused
};

// Sends fixed responses after the client's message, which it records, and then ends the stream.
class FixedResponses final : public base::StreamHandler {
 public:
  FixedResponses(std::unique_ptr<base::Stream> stream, std::vector<std::string> responses, base::Status end)
      : stream_(std::move(stream)), responses_(std::move(responses)), end_(std::move(end)) {
    stream_->SetHandler(*this);
    stream_->Read(1);
  }
  const std::string& request() const { return request_; }

 private:
  void OnMessage(base::Bytes message) override {
    request_ = message.ToString();
    for (const std::string& response : responses_) stream_->Send(base::Bytes(response));
    stream_->Finish(end_);
  }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& /*status*/) override {}

  std::unique_ptr<base::Stream> stream_;
  std::vector<std::string> responses_;
  base::Status end_;
  std::string request_;
};

// Serves as a peer and as an orderer. It endorses with its address as its identity.
class MockFabricNode {
 public:
  MockFabricNode(runtime::EventLoop& loop, NodeFault fault)
      : fault_(fault), server_(rpc::GrpcServer::Listen(loop, {}).value()) {
    served_.push_back(server_->ServeUnary(kProcessProposalMethod, [this](auto call) { Endorse(*call); }));
    served_.push_back(
        server_->ServeStream("/protos.Deliver/DeliverFiltered", [this](auto stream) { Deliver(std::move(stream)); }));
    served_.push_back(
        server_->ServeStream("/orderer.AtomicBroadcast/Broadcast", [this](auto stream) { Order(std::move(stream)); }));
  }
  const std::string& address() const { return server_->address(); }
  const std::list<FixedResponses>& broadcasts() const { return broadcasts_; }

 private:
  void Endorse(base::UnaryCall& call) {
    const auto signed_proposal = wire::Decode<protos::SignedProposal>(call.request().view()).value();
    const auto proposal = wire::Decode<protos::Proposal>(signed_proposal.proposal_bytes()).value();
    const auto header = wire::Decode<common::Header>(proposal.header()).value();
    tx_id_ = wire::Decode<common::ChannelHeader>(header.channel_header()).value().tx_id();
    protos::ChaincodeAction action;
    action.set_results(fault_ == NodeFault::kOtherResult ? "b" : "a");
    protos::ProposalResponsePayload payload;
    payload.set_extension(action.SerializeAsString());
    protos::ProposalResponse response;
    response.set_payload(payload.SerializeAsString());
    if (fault_ == NodeFault::kChaincodeError) {
      response.mutable_response()->set_status(common::INTERNAL_SERVER_ERROR);
      response.mutable_response()->set_message("the chaincode failed");
    } else {
      response.mutable_response()->set_status(common::SUCCESS);
      response.mutable_endorsement()->set_endorser(address());
    }
    call.Respond(
        {.status = StatusFor(NodeFault::kProposalFails), .response = base::Bytes(response.SerializeAsString())});
  }

  // The first block has another transaction, whose validation code is the opposite one.
  void Deliver(std::unique_ptr<base::Stream> stream) {
    const bool is_valid = fault_ != NodeFault::kInvalidates;
    std::vector<std::string> responses = {FilteredBlock("another", !is_valid)};
    if (fault_ == NodeFault::kDeliverForbidden) {
      protos::DeliverResponse refusal;
      refusal.set_status(common::FORBIDDEN);
      responses.push_back(refusal.SerializeAsString());
    } else if (fault_ != NodeFault::kDeliverBreaks) {
      responses.push_back(FilteredBlock(tx_id_, is_valid));
    }
    delivers_.emplace_back(std::move(stream), std::move(responses), StatusFor(NodeFault::kDeliverBreaks));
  }

  void Order(std::unique_ptr<base::Stream> stream) {
    orderer::BroadcastResponse response;
    response.set_status(fault_ == NodeFault::kBroadcastRefused ? common::SERVICE_UNAVAILABLE : common::SUCCESS);
    broadcasts_.emplace_back(std::move(stream), std::vector{response.SerializeAsString()}, base::Status{});
  }

  static std::string FilteredBlock(const std::string& tx_id, bool is_valid) {
    protos::DeliverResponse response;
    auto& transaction = *response.mutable_filtered_block()->add_filtered_transactions();
    transaction.set_txid(tx_id);
    transaction.set_tx_validation_code(
        static_cast<int>(is_valid ? validation::Code::kValid : validation::Code::kReadConflict));
    return response.SerializeAsString();
  }
  base::Status StatusFor(NodeFault fault) const {
    return fault_ == fault ? base::Status{base::StatusCode::kUnavailable, "the peer stops", ""} : base::Status{};
  }

  NodeFault fault_;
  std::unique_ptr<rpc::GrpcServer> server_;
  std::vector<base::Handle> served_;
  std::list<FixedResponses> delivers_;
  std::list<FixedResponses> broadcasts_;
  std::string tx_id_;
};

// The parameter is the command with the flags that only it has.
class PeerSubmission : public ::testing::TestWithParam<std::vector<std::string>> {
 protected:
  static constexpr std::size_t kPeers = 3;

  PeerSubmission() {
    const testnet::Network network{{.organizations = 1, .peers = 1}};
    const testnet::Organization& organization = network.organizations().front();
    for (const auto& [subfolder, files] : testnet::LocalMspFolder(organization, organization.admin())) {
      std::filesystem::create_directories(folder_.path() / "msp" / subfolder);
      for (const auto& [name, content] : files) std::ofstream(folder_.path() / "msp" / subfolder / name) << content;
    }
    std::ofstream(folder_.path() / "core.yaml")
        << "peer: {localMspId: Org1MSP, mspConfigPath: msp, client: {connTimeout: 5m}}\n";
    setenv("FABRIC_CFG_PATH", folder_.path().c_str(), 1);
  }
  ~PeerSubmission() override { unsetenv("FABRIC_CFG_PATH"); }

  // Returns the exit status, a colon and the output. The nodes can be examined afterwards.
  std::string Submit(const std::vector<NodeFault>& peers, const std::vector<NodeFault>& orderers = {NodeFault::kNone}) {
    peers_.clear();
    orderers_.clear();
    loop_ = std::make_unique<runtime::EventLoop>();
    std::vector<std::string> words = GetParam();
    words.insert(words.end(), {"-C", "mychannel", "-n", "assets", "--connTimeout=5m", "--waitForEventTimeout=5m"});
    for (const NodeFault fault : peers)
      words.push_back("--peerAddresses=" + peers_.emplace_back(*loop_, fault).address());
    words.emplace_back("--orderer=");
    for (const NodeFault fault : orderers) words.back() += orderers_.emplace_back(*loop_, fault).address() + ",";
    words.back().pop_back();
    const std::jthread serving([this] { loop_->Run(); });
    std::ostringstream output;
    const int status = RunCommandLine({.version = "1.0.0", .commit = ""}, words, output, output);
    loop_->Stop();
    return std::to_string(status) + ":" + output.str();
  }

  // Gives the fault to each peer in turn.
  void ExpectFailure(NodeFault fault, const std::string& error, std::size_t broadcasts) {
    for (std::size_t position = 0; position < kPeers; ++position) {
      SCOPED_TRACE(fmt::format("'{}' at peer {}", error, position));
      std::vector<NodeFault> peers(kPeers, NodeFault::kNone);
      peers[position] = fault;
      EXPECT_THAT(Submit(peers), ::testing::AllOf(::testing::StartsWith("1:"), ::testing::HasSubstr(error)));
      EXPECT_EQ(orderers_.front().broadcasts().size(), broadcasts);
    }
  }

  ScratchFolder folder_;
  std::unique_ptr<runtime::EventLoop> loop_;
  std::list<MockFabricNode> peers_;
  std::list<MockFabricNode> orderers_;
};

TEST_P(PeerSubmission, SendsAllEndorsementsAndWaitsForAllPeers) {
  const std::string outcome = Submit(std::vector(kPeers, NodeFault::kNone));
  ASSERT_THAT(outcome, ::testing::StartsWith("0:"));
  ASSERT_EQ(orderers_.front().broadcasts().size(), 1U);
  const auto envelope = wire::Decode<common::Envelope>(orderers_.front().broadcasts().front().request()).value();
  const auto payload = wire::Decode<common::Payload>(envelope.payload()).value();
  const auto transaction = wire::Decode<protos::Transaction>(payload.data()).value();
  const auto action = wire::Decode<protos::ChaincodeActionPayload>(transaction.actions(0).payload()).value();
  ASSERT_EQ(action.action().endorsements().size(), std::ssize(peers_));
  int position = 0;
  for (const MockFabricNode& peer : peers_) {
    EXPECT_EQ(action.action().endorsements(position++).endorser(), peer.address());
    EXPECT_THAT(outcome, ::testing::HasSubstr("committed with status (VALID) at " + peer.address() + "\n"));
  }
}

TEST_P(PeerSubmission, SendsNothingIfAnyPeerEndorsesDifferently) {
  ExpectFailure(NodeFault::kOtherResult, "ProposalResponsePayloads do not match", 0);
  ExpectFailure(NodeFault::kChaincodeError, "the chaincode failed", 0);
  ExpectFailure(NodeFault::kProposalFails, "the peer stops", 0);
}

TEST_P(PeerSubmission, FailsIfAnyPeerDoesNotReportAValidCommit) {
  ExpectFailure(NodeFault::kInvalidates, "transaction invalidated with status (MVCC_READ_CONFLICT)", 1);
  ExpectFailure(NodeFault::kDeliverBreaks, "the peer stops", 1);
  ExpectFailure(NodeFault::kDeliverForbidden, "deliver completed with status (FORBIDDEN)", 1);
}

TEST_P(PeerSubmission, SendsToAllOrderersAndSucceedsIfAnyAccepts) {
  using enum NodeFault;
  for (const auto& orderers : {std::vector{kNone, kBroadcastRefused}, std::vector{kBroadcastRefused, kNone}}) {
    EXPECT_THAT(Submit({kNone}, orderers), ::testing::StartsWith("0:"));
    for (const MockFabricNode& node : orderers_) EXPECT_EQ(node.broadcasts().size(), 1U);
  }
  EXPECT_THAT(Submit({kNone}, {kBroadcastRefused, kBroadcastRefused}),
              ::testing::AllOf(::testing::StartsWith("1:"), ::testing::HasSubstr("SERVICE_UNAVAILABLE")));
}

INSTANTIATE_TEST_SUITE_P(Commands, PeerSubmission,
                         ::testing::Values(std::vector<std::string>{"peer", "chaincode", "invoke", "--waitForEvent",
                                                                    "-c", R"({"Args":["Put"]})"},
                                           std::vector<std::string>{"peer", "lifecycle", "chaincode", "commit",
                                                                    "--version=1", "--sequence=1"}),
                         [](const auto& test) { return test.param[1]; });

}  // namespace
}  // namespace grapevine::app
