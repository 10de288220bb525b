// Tests the commands of both command lines that submit a transaction, against mock peers and orderers of which one
// differs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <list>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/command_line.h"
#include "cli/commands.h"
#include "client/client_user.h"
#include "client/unknown_outcome.h"
#include "gateway/gateway.pb.h"
#include "orderer/ab.pb.h"
#include "os/event_loop.h"
#include "peer/events.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "rpc/server.h"
#include "testnet/network.h"
#include "testnet/transactions.h"
#include "validation/validation_code.h"
#include "wire/decode.h"
#include "wire/field_writer.h"

namespace grapevine::tools {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

enum class NodeFault {
  kNone,
  kOtherResult,
  kChaincodeError,
  kProposalFails,
  kInvalidates,
  kDeliverBreaks,
  kDeliverForbidden,
  kBroadcastRefused,
  kBroadcastUnavailable,
  kBroadcastBreaks,
  kBroadcastFullTwice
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
    served_.push_back(server_->ServeUnary("/protos.Endorser/ProcessProposal", [this](auto call) { Endorse(*call); }));
    served_.push_back(
        server_->ServeStream("/protos.Deliver/DeliverFiltered", [this](auto stream) { Deliver(std::move(stream)); }));
    served_.push_back(
        server_->ServeStream("/orderer.AtomicBroadcast/Broadcast", [this](auto stream) { Order(std::move(stream)); }));
  }
  const std::string& address() const { return server_->address(); }
  const std::list<FixedResponses>& broadcasts() const { return broadcasts_; }
  // Returns the id of the last proposal; it is empty if none has come.
  const std::string& tx_id() const { return tx_id_; }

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
    if (fault_ == NodeFault::kBroadcastFullTwice && ++broadcast_attempts_ <= 2) {
      return stream->Finish({base::StatusCode::kResourceExhausted, "too many broadcast streams", ""});
    }
    orderer::BroadcastResponse response;
    response.set_status(fault_ == NodeFault::kBroadcastRefused ? common::FORBIDDEN : common::SUCCESS);
    if (fault_ == NodeFault::kBroadcastUnavailable) response.set_status(common::SERVICE_UNAVAILABLE);
    std::vector responses = {response.SerializeAsString()};
    if (fault_ == NodeFault::kBroadcastBreaks) responses.clear();
    broadcasts_.emplace_back(std::move(stream), std::move(responses), StatusFor(NodeFault::kBroadcastBreaks));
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
  int broadcast_attempts_ = 0;
  std::unique_ptr<rpc::GrpcServer> server_;
  std::vector<base::Handle> served_;
  std::list<FixedResponses> delivers_;
  std::list<FixedResponses> broadcasts_;
  std::string tx_id_;
};

// Gives the commands a user and a core.yaml.
class ClientOfMocks : public ::testing::Test {
 protected:
  ClientOfMocks() {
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
  ~ClientOfMocks() override { unsetenv("FABRIC_CFG_PATH"); }

  // Serves the mocks while the command runs. Returns the exit status, a colon and the output.
  std::string RunClient(const std::vector<std::string>& words) {
    const std::jthread serving([this] { loop_->Run(); });
    std::ostringstream output;
    const int status = RunCommandLine({.version = "1.0.0", .commit = ""}, words, output, output);
    loop_->Stop();
    return std::to_string(status) + ":" + output.str();
  }
  static auto IsUnknownOutcome(const std::string& id) {
    return AllOf(StartsWith("1:"), HasSubstr("The outcome of transaction " + id + " is unknown"),
                 HasSubstr("`grapevine chaincode outcome " + id + " -c mychannel`"), Not(HasSubstr("not ordered")));
  }

  ScratchFolder folder_;
  std::unique_ptr<runtime::EventLoop> loop_ = std::make_unique<runtime::EventLoop>();
};

// The parameter is the command with the flags that only it has.
class PeerSubmission : public ClientOfMocks, public ::testing::WithParamInterface<std::vector<std::string>> {
 protected:
  static constexpr std::size_t kPeers = 3;

  // Returns what RunClient does. The nodes can be examined afterwards.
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
    return RunClient(words);
  }

  // Gives the fault to each peer in turn.
  void ExpectFailure(NodeFault fault, const std::string& error, std::size_t broadcasts) {
    for (std::size_t position = 0; position < kPeers; ++position) {
      SCOPED_TRACE(fmt::format("'{}' at peer {}", error, position));
      std::vector<NodeFault> peers(kPeers, NodeFault::kNone);
      peers[position] = fault;
      EXPECT_THAT(Submit(peers), AllOf(StartsWith("1:"), HasSubstr(error)));
      EXPECT_EQ(orderers_.front().broadcasts().size(), broadcasts);
    }
  }

  std::list<MockFabricNode> peers_;
  std::list<MockFabricNode> orderers_;
};

TEST_P(PeerSubmission, SendsAllEndorsementsAndWaitsForAllPeers) {
  const std::string outcome = Submit(std::vector(kPeers, NodeFault::kNone));
  ASSERT_THAT(outcome, StartsWith("0:"));
  ASSERT_EQ(orderers_.front().broadcasts().size(), 1U);
  const auto envelope = wire::Decode<common::Envelope>(orderers_.front().broadcasts().front().request()).value();
  const auto payload = wire::Decode<common::Payload>(envelope.payload()).value();
  const auto transaction = wire::Decode<protos::Transaction>(payload.data()).value();
  const auto action = wire::Decode<protos::ChaincodeActionPayload>(transaction.actions(0).payload()).value();
  ASSERT_EQ(action.action().endorsements().size(), std::ssize(peers_));
  int position = 0;
  for (const MockFabricNode& peer : peers_) {
    EXPECT_EQ(action.action().endorsements(position++).endorser(), peer.address());
    EXPECT_THAT(outcome, HasSubstr("committed with status (VALID) at " + peer.address() + "\n"));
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
    EXPECT_THAT(Submit({kNone}, orderers), StartsWith("0:"));
    for (const MockFabricNode& node : orderers_) EXPECT_EQ(node.broadcasts().size(), 1U);
  }
  EXPECT_THAT(Submit({kNone}, {kBroadcastRefused, kBroadcastRefused}),
              AllOf(StartsWith("1:"), HasSubstr("FORBIDDEN"), Not(HasSubstr("unknown"))));
}

TEST_P(PeerSubmission, SendsAgainOnlyToAFullOrderer) {
  using enum NodeFault;
  EXPECT_THAT(Submit({kNone}, {kBroadcastUnavailable, kBroadcastFullTwice}), StartsWith("0:"));
  for (const MockFabricNode& node : orderers_) EXPECT_EQ(node.broadcasts().size(), 1U);
}

TEST_P(PeerSubmission, CallsTheOutcomeUnknownUnlessAllOrderersRefuseForGood) {
  using enum NodeFault;
  for (const auto& orderers :
       {std::vector{kBroadcastBreaks}, std::vector{kBroadcastUnavailable},
        std::vector{kBroadcastBreaks, kBroadcastRefused}, std::vector{kBroadcastRefused, kBroadcastUnavailable}}) {
    const std::string outcome = Submit({kNone}, orderers);
    EXPECT_THAT(outcome, IsUnknownOutcome(peers_.front().tx_id()));
  }
}

TEST_P(PeerSubmission, CallsTheOutcomeUnknownUnlessSomePeerHasReportedIt) {
  using enum NodeFault;
  for (const NodeFault fault : {kDeliverBreaks, kDeliverForbidden}) {
    const std::string outcome = Submit({fault});
    EXPECT_THAT(outcome, IsUnknownOutcome(peers_.front().tx_id()));
  }
  EXPECT_THAT(Submit({kDeliverBreaks, kNone}),
              AllOf(StartsWith("1:"), HasSubstr("is committed as valid at"), Not(HasSubstr("unknown"))));
  EXPECT_THAT(Submit({kDeliverBreaks, kInvalidates}), AllOf(HasSubstr("invalidated"), Not(HasSubstr("unknown"))));
}

INSTANTIATE_TEST_SUITE_P(Commands, PeerSubmission,
                         ::testing::Values(std::vector<std::string>{"peer", "chaincode", "invoke", "--waitForEvent",
                                                                    "-c", R"({"Args":["Put"]})"},
                                           std::vector<std::string>{"peer", "lifecycle", "chaincode", "commit",
                                                                    "--version=1", "--sequence=1"}),
                         [](const auto& test) { return test.param[1]; });

TEST_F(ClientOfMocks, AnUpdateWithoutAnAnswerHasAnUnknownOutcome) {
  const MockFabricNode orderer(*loop_, NodeFault::kBroadcastBreaks);
  const std::string file = folder_.path() / "update";
  std::ofstream(file) << testnet::MakeEnvelope(testnet::MakeChannelHeader(common::CONFIG_UPDATE, "mychannel", {}), {},
                                               "", nullptr);
  EXPECT_THAT(
      RunClient(
          {"peer", "channel", "update", "-f", file, "-c", "mychannel", "-o", orderer.address(), "--connTimeout=5m"}),
      AllOf(StartsWith("1:"), HasSubstr("outcome of the update is unknown"), HasSubstr("fetch config -c mychannel")));
}

TEST(InterruptNoticeDeathTest, IsWrittenBeforeTheSignalEndsTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto interrupt = [](bool is_waiting) {
    std::signal(SIGTERM, SIG_DFL);
    std::optional<InterruptNotice> notice(std::in_place, "look it up");
    if (!is_waiting) notice.reset();
    std::raise(SIGTERM);
  };
  EXPECT_EXIT(interrupt(true), ::testing::KilledBySignal(SIGTERM), HasSubstr("interrupted\nlook it up\n"));
  EXPECT_EXIT(interrupt(false), ::testing::KilledBySignal(SIGTERM), Not(HasSubstr("look it up")));
}

// The flags name a peer, which the profile may name, too.
class ProfileAndFlags : public ClientOfMocks {
 protected:
  std::string Query(const std::string& profile, const std::string& transient) {
    const std::string file = folder_.path() / "profile.yaml";
    std::ofstream(file) << profile;
    return RunClient({"peer", "chaincode", "query", "-C", "mychannel", "-n", "assets", "-c", R"({"Args":["Get"]})",
                      "--peerAddresses", "dns:///" + peer_.address(), "--connectionProfile", file, "--transient",
                      transient});
  }

  static constexpr char kSecret[] = R"({"secret":"eA=="})";
  MockFabricNode peer_{*loop_, NodeFault::kNone};
};

TEST_F(ProfileAndFlags, NothingIsSentIfTheChannelsPeersHaveNoRole) {
  EXPECT_THAT(Query("{channels: {mychannel: {peers: {a: {}}}}, peers: {a: {url: 'a:1'}}}", ""),
              AllOf(StartsWith("1:"), HasSubstr("no endorser clients retrieved")));
  EXPECT_EQ(peer_.tx_id(), "");
}

TEST_F(ProfileAndFlags, TransientDataGoesToNoPeerThatTheProfileLacks) {
  EXPECT_THAT(Query("peers: {a: {url: 'a:1'}}", kSecret),
              AllOf(StartsWith("1:"), HasSubstr("transient data is not sent")));
  EXPECT_EQ(peer_.tx_id(), "");
}

TEST_F(ProfileAndFlags, TransientDataGoesToAPeerThatTheProfileHasWithoutAChannel) {
  EXPECT_THAT(Query("peers: {a: {url: 'grpc://" + peer_.address() + "'}}", kSecret), StartsWith("0:"));
}

TEST_F(ProfileAndFlags, OtherProposalsFollowTheFlagsIfTheProfileLacksTheChannel) {
  EXPECT_THAT(Query("peers: {a: {url: 'a:1'}}", ""), StartsWith("0:"));
}

// Runs `grapevine chaincode` against a gateway whose answers the test sets.
class GatewaySubmission : public ClientOfMocks {
 protected:
  std::string Run(std::vector<std::string> words) {
    loop_ = std::make_unique<runtime::EventLoop>();
    const auto server = rpc::GrpcServer::Listen(*loop_, {}).value();
    const auto answer = [&](const char* method, const base::UnaryResult& result) {
      return server->ServeUnary(method, [result](auto call) { call->Respond(result); });
    };
    const std::array served = {
        answer("/gateway.Gateway/Endorse", {}),
        answer("/gateway.Gateway/CommitStatus", {.status = commit_, .response = {}}),
        answer("/protos.Endorser/ProcessProposal",
               {.status = {}, .response = base::Bytes(lookup_.SerializeAsString())}),
        server->ServeUnary("/gateway.Gateway/Submit", [this](auto call) {
          id_ = wire::Decode<::gateway::SubmitRequest>(call->request().view()).value().transaction_id();
          call->Respond({.status = submit_, .response = {}});
        })};
    words.insert(words.end(), {"-c", "mychannel", "--config", folder_.path(), "--address", server->address(),
                               "--msp-id", "Org1MSP", "--msp", folder_.path() / "msp"});
    return RunClient(words);
  }
  std::string Invoke() { return Run({"chaincode", "invoke", "assets", "Put"}); }

  base::Status submit_;
  base::Status commit_;
  protos::ProposalResponse lookup_;
  std::string id_;
};

TEST_F(GatewaySubmission, SaysNotOrderedOnlyAfterAFinalRefusal) {
  using enum base::StatusCode;
  const std::string refusal = "received unsuccessful response from orderer: status=";
  for (const base::Status& status : {base::Status{kAborted, refusal + "FORBIDDEN, info=no", ""},
                                     base::Status{kFailedPrecondition, "no such channel", ""},
                                     base::Status{kPermissionDenied, "gateway/Submit needs", ""}}) {
    submit_ = status;
    EXPECT_THAT(Invoke(),
                AllOf(StartsWith("1:"), HasSubstr("was not ordered: " + status.message), Not(HasSubstr("unknown"))));
  }
  for (const base::Status& status :
       {base::Status{kUnavailable, "no orderers could successfully process transaction", ""},
        base::Status{kDeadlineExceeded, "submit timeout expired", ""}, base::Status{kInternal, "stream reset", ""},
        base::Status{kAborted, refusal + "SERVICE_UNAVAILABLE, info=full", ""}}) {
    submit_ = status;
    const std::string outcome = Invoke();
    EXPECT_THAT(outcome, AllOf(IsUnknownOutcome(id_), HasSubstr(status.message)));
  }
}

TEST_F(GatewaySubmission, HasAnUnknownOutcomeWithoutACommitStatus) {
  EXPECT_THAT(Invoke(), AllOf(StartsWith("0:"), HasSubstr("is valid in block")));
  commit_ = {base::StatusCode::kPermissionDenied, "access denied", ""};
  const std::string outcome = Invoke();
  EXPECT_THAT(outcome, IsUnknownOutcome(id_));
}

TEST_F(GatewaySubmission, OutcomeTellsValidFromInvalidAndMissing) {
  const auto look_up = [&](int status, const std::string& message, const std::string& payload) {
    lookup_.mutable_response()->set_status(status);
    lookup_.mutable_response()->set_message(message);
    lookup_.mutable_response()->set_payload(payload);
    return Run({"chaincode", "outcome", "abc"});
  };
  EXPECT_EQ(look_up(200, "", wire::FieldWriter().Bytes(1, "envelope").Take()), "0:transaction abc is valid\n");
  EXPECT_THAT(look_up(200, "", wire::FieldWriter().Bytes(1, "envelope").Integer(2, 11).Take()),
              StartsWith("1:Error: transaction abc is invalid, MVCC_READ_CONFLICT"));
  EXPECT_THAT(look_up(500, "Failed to get transaction with id abc, error no such transaction ID [abc] in index", ""),
              AllOf(StartsWith("1:"), HasSubstr("has no transaction abc in channel mychannel")));
  EXPECT_THAT(look_up(200, "", ""), AllOf(StartsWith("1:"), HasSubstr("has no transaction")));
  EXPECT_EQ(look_up(500, "access denied", ""), "1:Error: access denied\n");
}

}  // namespace
}  // namespace grapevine::tools
