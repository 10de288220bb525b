// What applications get from a peer with real sockets, disks and certificates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "peer_world.h"
#include "services/listener.h"
#include "testnet/transactions.h"
#include "validation/validation_code.h"

namespace grapevine::runtime {
namespace {

using delivery::From;
using delivery::Newest;
using delivery::Specified;
using services::kFilteredBlocks;
using test::kDeadline;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ApplicationsTest : public ::testing::Test {
 protected:
  ApplicationsTest() {
    const auto identity = rpc::TlsIdentity::FromPem(user_.tls_certificate, user_.tls_key.PrivatePem()).value();
    const auto trust = rpc::TlsTrust::FromPem({world_.network.organizations()[0].tls_ca.certificate}).value();
    rpc::ClientOptions client;
    client.tls = {.identity = [identity] { return identity; }, .trust = [trust] { return trust; }};
    transport_ = std::make_unique<rpc::GrpcTransport>(world_.manual_time, world_.workers, client);
  }

  // In the channel, with its first block validated.
  std::unique_ptr<RealPeer> StartInChannel() { return StartInChannel(world_.Options(0, 0, "first")); }
  std::unique_ptr<RealPeer> StartInChannel(RealPeerOptions options) {
    auto peer = world_.Start(std::move(options));
    EXPECT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
    EXPECT_TRUE(Validates(*peer, 1));
    return peer;
  }
  bool Validates(RealPeer& peer, std::uint64_t height) {
    return world_.AdvanceUntil([&] { return peer.FindChannel("mychannel")->committer()->height() >= height; });
  }
  void Dial(const RealPeer& peer) {
    connection_.reset();
    const base::Handle dial = transport_->Dial(
        peer.endpoint(), kDeadline,
        [&](base::Result<std::unique_ptr<base::Connection>> result) { connection_ = std::move(result.value()); });
    ASSERT_TRUE(world_.Await([&] { return connection_ != nullptr; }));
  }
  std::unique_ptr<services::Listener> Listen(const delivery::Ask& ask) {
    auto listener = std::make_unique<services::Listener>(connection_->Open(kFilteredBlocks, {}));
    listener->stream().Send(
        services::SignedRequest(delivery::SeekPayload(ask, user_.SerializedIdentity(), world_.loop.WallNow(),
                                                      connection_->peer().local_certificate),
                                user_));
    return listener;
  }
  bool Hears(const services::Listener& listener, std::size_t responses) {
    return world_.Await([&] { return listener.heard().size() >= responses; });
  }
  base::UnaryResult Call(const std::string& method, const std::string& request) {
    std::optional<base::UnaryResult> result;
    const base::Handle call = connection_->Unary(method, base::Bytes(request), {},
                                                 [&](base::UnaryResult answer) { result = std::move(answer); });
    EXPECT_TRUE(world_.Await([&] { return result.has_value(); }));
    return result.value_or(base::UnaryResult());
  }
  // Returns the error message of the answer to a proposal; it is empty if there is none.
  std::string Propose(const std::string& chaincode, const std::vector<std::string>& arguments) {
    common::SignatureHeader creator;
    creator.set_creator(user_.SerializedIdentity().ToString());
    creator.set_nonce("nonce");
    protos::ChaincodeHeaderExtension extension;
    extension.mutable_chaincode_id()->set_name(chaincode);
    auto channel = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", world_.loop.WallNow());
    channel.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));
    channel.set_extension(extension.SerializeAsString());
    common::Header header;
    header.set_channel_header(channel.SerializeAsString());
    header.set_signature_header(creator.SerializeAsString());
    protos::ChaincodeInvocationSpec invocation;
    invocation.mutable_chaincode_spec()->mutable_chaincode_id()->set_name(chaincode);
    for (const std::string& text : arguments) invocation.mutable_chaincode_spec()->mutable_input()->add_args(text);
    protos::ChaincodeProposalPayload payload;
    payload.set_input(invocation.SerializeAsString());
    protos::Proposal proposal;
    proposal.set_header(header.SerializeAsString());
    proposal.set_payload(payload.SerializeAsString());
    protos::SignedProposal request;
    request.set_proposal_bytes(proposal.SerializeAsString());
    request.set_signature(user_.key.Sign(request.proposal_bytes()));
    const base::UnaryResult result = Call("/protos.Endorser/ProcessProposal", request.SerializeAsString());
    protos::ProposalResponse answer;
    EXPECT_TRUE(answer.ParseFromString(result.response.ToString()));
    return result.status.message + answer.response().message();
  }

  test::PeerWorld world_;
  const testnet::Member& user_ = world_.network.organizations()[0].users[1];
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<base::Connection> connection_;
};

TEST_F(ApplicationsTest, HearAtOnceAndOfEachBlockThatIsValidated) {
  const auto peer = StartInChannel();
  Dial(*peer);
  const auto listener = Listen(From(Newest(), Specified(1)));
  ASSERT_TRUE(Hears(*listener, 1));
  world_.Offer(*peer, 1, world_.blocks.Next({.transactions = 2}));
  ASSERT_TRUE(Hears(*listener, 3));
  EXPECT_THAT(listener->heard(), ElementsAre("filtered 0", "filtered 1", "SUCCESS"));
  const auto& block = listener->responses()[1].filtered_block();
  ASSERT_EQ(block.filtered_transactions_size(), 2);
  EXPECT_STREQ(validation::CodeName(block.filtered_transactions(0).tx_validation_code()), "INVALID_CHAINCODE");
}

// Nothing has to be validated for that.
TEST_F(ApplicationsTest, HearAfterARestart) {
  StartInChannel().reset();
  const auto peer = world_.Start(world_.Options(0, 0, "first"));
  ASSERT_TRUE(Validates(*peer, 1));
  Dial(*peer);
  const auto listener = Listen(From(Newest(), Specified(0)));
  ASSERT_TRUE(Hears(*listener, 2));
  EXPECT_THAT(listener->heard(), ElementsAre("filtered 0", "SUCCESS"));
}

TEST_F(ApplicationsTest, HearThatTheChannelIsLeftAndThatThePeerStops) {
  const auto peer = StartInChannel();
  Dial(*peer);
  const auto left = Listen(From(Newest(), Specified(1000)));
  ASSERT_TRUE(Hears(*left, 1));
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  ASSERT_TRUE(Hears(*left, 2));
  EXPECT_EQ(left->heard()[1], "NOT_FOUND");

  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  ASSERT_TRUE(Validates(*peer, 1));
  const auto stopped = Listen(From(Newest(), Specified(1000)));
  ASSERT_TRUE(Hears(*stopped, 1));
  bool is_stopped = false;
  peer->Stop([&] { is_stopped = true; });
  ASSERT_TRUE(Hears(*stopped, 2));
  EXPECT_EQ(stopped->heard()[1], "SERVICE_UNAVAILABLE");
  EXPECT_TRUE(world_.AdvanceUntil([&] { return is_stopped; }));
}

// Tools ask a new peer for its channels, to see whether it is there.
TEST_F(ApplicationsTest, AreAnsweredByAPeerWithoutChannels) {
  const auto peer = world_.Start(world_.Options(0, 0, "first"));
  const auto answer = [&] {
    Dial(*peer);
    std::optional<base::Status> status;
    const base::Handle call = connection_->Unary("/protos.Endorser/ProcessProposal", base::Bytes(), {},
                                                 [&](const base::UnaryResult& result) { status = result.status; });
    EXPECT_TRUE(world_.Await([&] { return status.has_value(); }));
    return status.value_or(base::Status()).message;
  };
  constexpr const char* kRefused = "request unauthorized";
  EXPECT_THAT(answer(), HasSubstr(kRefused));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  ASSERT_TRUE(Validates(*peer, 1));
  EXPECT_THAT(answer(), HasSubstr(kRefused));
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  EXPECT_THAT(answer(), HasSubstr(kRefused));
}

TEST_F(ApplicationsTest, FindEveryServiceOfFabricBeforeTheFirstChannel) {
  const auto peer = world_.Start(world_.Options(0, 0, "first"));
  Dial(*peer);
  for (const char* method :
       {"/gateway.Gateway/Evaluate", "/gateway.Gateway/Endorse", "/gateway.Gateway/Submit",
        "/gateway.Gateway/CommitStatus", "/gateway.Gateway/ChaincodeEvents", "/protos.Deliver/Deliver",
        "/protos.Deliver/DeliverWithPrivateData", "/discovery.Discovery/Discover", "/protos.Snapshot/QueryPendings"}) {
    const base::Status status = Call(method, "\xff").status;
    EXPECT_NE(status.code, base::StatusCode::kUnimplemented) << method;
    EXPECT_NE(status.code, base::StatusCode::kUnavailable) << method;
  }
  const auto listener = Listen(From(Newest(), Specified(1000)));
  ASSERT_TRUE(Hears(*listener, 1));
  EXPECT_EQ(listener->heard()[0], "NOT_FOUND");
}

TEST_F(ApplicationsTest, CannotReadTheFoldersOfANewPeer) {
  const auto peer = StartInChannel();
  for (const char* folder : {"first", "first/ledgersData"}) {
    const auto mode = std::filesystem::status(world_.folder / folder).permissions();
    EXPECT_EQ(mode & std::filesystem::perms::others_all, std::filesystem::perms::none) << folder;
  }
}

TEST_F(ApplicationsTest, FindNoServiceThatIsSwitchedOff) {
  const auto is_served = [&](const std::string& method) {
    return Call(method, "\xff").status.code != base::StatusCode::kUnimplemented;
  };
  for (const std::string off : {"nothing", "gateway", "discovery", "relay"}) {
    SCOPED_TRACE(off);
    auto options = world_.Options(0, 0, off);
    options.configuration.gateway_enabled = off != "gateway";
    options.configuration.discovery.enabled = off != "discovery";
    options.configuration.relay_enabled = off != "relay";
    const auto peer = StartInChannel(std::move(options));
    Dial(*peer);
    EXPECT_EQ(is_served("/gateway.Gateway/Evaluate"), off != "gateway" && off != "discovery");
    EXPECT_EQ(is_served("/discovery.Discovery/Discover"), off != "discovery");
    EXPECT_EQ(is_served("/orderer.AtomicBroadcast/Broadcast"), off != "relay");
    EXPECT_EQ(Call("/orderer.AtomicBroadcast/Deliver", "\xff").status.message.contains("grapevine.relay.enabled"),
              off == "relay");
  }
}

TEST_F(ApplicationsTest, GetNoAnswerFromASystemChaincodeThatIsDisabled) {
  const std::map<std::string, std::vector<std::string>> calls = {{"_lifecycle", {"QueryChaincodeDefinitions", ""}},
                                                                 {"_state", {"Get", "basic", "a"}},
                                                                 {"cscc", {"GetChannels"}},
                                                                 {"lscc", {"getchaincodes"}},
                                                                 {"qscc", {"GetChainInfo", "mychannel"}}};
  for (const auto& [off, unused] : calls) {
    SCOPED_TRACE(off);
    auto options = world_.Options(0, 0, off);
    options.configuration.system_chaincodes = {.lifecycle = off != "_lifecycle",
                                               .cscc = off != "cscc",
                                               .lscc = off != "lscc",
                                               .qscc = off != "qscc",
                                               .state = off != "_state"};
    const auto peer = StartInChannel(std::move(options));
    ASSERT_TRUE(world_.Answers(*peer));
    Dial(*peer);
    for (const auto& [name, arguments] : calls) {
      const std::string error = Propose(name, arguments);
      EXPECT_TRUE(name == off ? error.ends_with("disables it on this peer") : error.empty()) << name << ": " << error;
    }
  }
}

TEST_F(ApplicationsTest, GetNoHistoryIfThatIsDisabled) {
  auto options = world_.Options(0, 0, "first");
  options.configuration.history_enabled = false;
  const auto peer = StartInChannel(std::move(options));
  ASSERT_TRUE(world_.Answers(*peer));
  Dial(*peer);
  EXPECT_THAT(Propose("_state", {"GetHistory", "basic", "a"}), HasSubstr("history database is not enabled"));
  EXPECT_EQ(Propose("_state", {"Get", "basic", "a"}), "");
}

TEST_F(ApplicationsTest, GetTheLimitsAndTimesOfTheConfiguration) {
  auto options = world_.Options(0, 0, "first");
  options.configuration.limits = {.gateway = 30'000, .gateway_streams = 20};
  options.configuration.gateway_broadcast_timeout = std::chrono::minutes(1);
  options.configuration.chaincode_keepalive_seconds = 7;
  services::GatewayConfig gateway;
  base::Duration keepalive{};
  options.hooks.services_config = [&](node::ServiceSettings& more) { gateway = more.gateway; };
  options.hooks.chaincode_config = [&](chaincode::ChaincodeSettings& config) { keepalive = config.stream.keepalive; };
  const auto peer = world_.Start(std::move(options));
  EXPECT_EQ(gateway.max_event_streams, 20U);
  EXPECT_EQ(gateway.max_waiting, 30'000U);
  EXPECT_EQ(gateway.broadcast_timeout, std::chrono::minutes(1));
  EXPECT_EQ(keepalive, std::chrono::seconds(7));
}

TEST_F(ApplicationsTest, TurnElsewhereWhereNothingIsValidated) {
  auto options = world_.Options(0, 0, "first");
  options.configuration.validation.enabled = false;
  const auto peer = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  Dial(*peer);
  const auto listener = Listen(From(Newest(), Specified(1000)));
  ASSERT_TRUE(Hears(*listener, 1));
  EXPECT_THAT(listener->heard(), ElementsAre("end UNIMPLEMENTED"));
}

}  // namespace
}  // namespace grapevine::runtime
