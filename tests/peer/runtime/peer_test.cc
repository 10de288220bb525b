// runtime::RealPeer with real sockets, disks and certificates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "common/common.pb.h"
#include "common/configtx.pb.h"
#include "msp/block.h"
#include "msp/serialized_identity.h"
#include "peer_world.h"
#include "runtime/operations_peer.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {
namespace {

using base::ErrorCode;
using test::kDeadline;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class PeerTest : public ::testing::Test {
 protected:
  std::unique_ptr<RealPeer> StartFirst() { return world_.Start(world_.Options(0, 0, "first")); }

  std::string IncarnationFile() const { return (world_.folder / "first/grapevine/incarnation").string(); }
  std::uint64_t StoredIncarnation() const {
    std::uint64_t incarnation = 0;
    std::ifstream(IncarnationFile()) >> incarnation;
    return incarnation;
  }

  test::PeerWorld world_;
};

TEST_F(PeerTest, JoinsByTheGenesisBlockAndGoesOnAfterARestart) {
  auto peer = StartFirst();
  ASSERT_EQ(world_.Join(*peer, world_.blocks.genesis()), "mychannel");
  EXPECT_THAT(peer->Channels(), ElementsAre("mychannel"));
  world_.Offer(*peer, 1, world_.blocks.Next());
  ASSERT_TRUE(world_.Reaches(*peer, 2));
  const std::string hash = peer->FindLedger("mychannel")->current_hash();
  peer.reset();

  peer = StartFirst();
  ASSERT_THAT(peer->Channels(), ElementsAre("mychannel"));
  EXPECT_EQ(peer->FindLedger("mychannel")->height(), 2U);
  EXPECT_EQ(peer->FindLedger("mychannel")->current_hash(), hash);
  world_.Offer(*peer, 2, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*peer, 3));
}

TEST_F(PeerTest, FindsAStoredMemberAfterARestartWithoutBootstrapPeers) {
  const auto first = StartFirst();
  auto options = world_.Options(0, 1, "second");
  auto with_bootstrap = options;
  with_bootstrap.configuration.gossip.bootstrap = {first->endpoint()};
  auto second = world_.Start(std::move(with_bootstrap));
  const auto is_stored = [&] { return std::filesystem::exists(world_.folder / "second/grapevine/members"); };
  ASSERT_TRUE(world_.AdvanceUntil(is_stored));
  second.reset();

  second = world_.Start(std::move(options));
  const auto has_answered = [&] {
    return second->metrics().CounterValue("gossip_membership_hints", {{"result", "answered"}}) == 1;
  };
  EXPECT_TRUE(world_.AdvanceUntil(has_answered));
}

TEST_F(PeerTest, GivesBlocksToTheOtherPeersOfItsOrganisation) {
  auto first = StartFirst();
  auto options = world_.Options(0, 1, "second");
  options.configuration.gossip.bootstrap = {first->endpoint()};
  auto second = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*first, world_.blocks.genesis()));
  ASSERT_TRUE(world_.Join(*second, world_.blocks.genesis()));
  for (std::uint64_t number = 1; number <= 5; ++number) world_.Offer(*first, number, world_.blocks.Next());
  ASSERT_TRUE(world_.Reaches(*second, 6));
  EXPECT_EQ(second->FindLedger("mychannel")->current_hash(), first->FindLedger("mychannel")->current_hash());
}

// The time stands still, because manual time does not wait for other threads.
TEST_F(PeerTest, GossipsOnIoThreadsAlsoAfterARestart) {
  auto options = world_.Options(0, 0, "first");
  options.configuration.io_threads = 1;
  const auto first = world_.Start(std::move(options));
  options = world_.Options(0, 1, "second");
  options.configuration.io_threads = 1;
  options.configuration.gossip.bootstrap = {first->endpoint()};
  const auto second = world_.Start(std::move(options));
  const auto messages = [&] {
    return first->metrics().CounterValue("grpc_server_stream_messages_received",
                                         {{"service", "gossip_Gossip"}, {"method", "GossipStream"}});
  };
  const auto connections = [&] { return first->metrics().CounterValue("grpc_comm_conn_opened"); };
  ASSERT_TRUE(world_.loop.RunUntil([&] { return messages() > 0; }, kDeadline));
  const std::uint64_t before = connections();
  second->Kill();
  ASSERT_TRUE(second->Start());
  ASSERT_TRUE(world_.loop.RunUntil([&] { return connections() > before; }, kDeadline));

  std::vector<std::string> threads;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::ifstream(task.path() / "comm") >> threads.emplace_back();
  }
  EXPECT_THAT(threads, Contains("io-0").Times(2));
}

// peer.tls.enabled is false.
TEST_F(PeerTest, WorksWithoutTls) {
  const auto plain = [&](std::size_t index, const std::string& name) {
    auto options = world_.Options(0, index, name);
    options.configuration.tls = {};
    options.files.tls = {};
    return options;
  };
  auto first = world_.Start(plain(0, "first"));
  auto options = plain(1, "second");
  options.configuration.gossip.bootstrap = {first->endpoint()};
  auto second = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*first, world_.blocks.genesis()));
  ASSERT_TRUE(world_.Join(*second, world_.blocks.genesis()));
  world_.Offer(*first, 1, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*second, 2));
}

TEST_F(PeerTest, MayLeaveAChannelWhenABlockIsCommitted) {
  auto options = world_.Options(0, 0, "first");
  std::unique_ptr<RealPeer> peer;
  std::string left;
  options.hooks.committed = [&](const std::string& channel, std::uint64_t number) {
    if (number != 1) return;
    EXPECT_TRUE(peer->LeaveChannel(channel));
    left = channel;
  };
  peer = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  world_.Offer(*peer, 1, world_.blocks.Next());
  ASSERT_TRUE(world_.Await([&] { return !left.empty(); }));
  EXPECT_EQ(left, "mychannel");
  EXPECT_THAT(peer->Channels(), IsEmpty());
}

TEST_F(PeerTest, LeavesForGoodUntilItJoinsAgainWithItsLedger) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  world_.Offer(*peer, 1, world_.blocks.Next());
  ASSERT_TRUE(world_.Reaches(*peer, 2));
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  EXPECT_THAT(peer->Channels(), IsEmpty());
  EXPECT_EQ(peer->FindLedger("mychannel"), nullptr);
  EXPECT_EQ(peer->LeaveChannel("mychannel").error().code, ErrorCode::kNotFound);
  peer.reset();

  peer = StartFirst();
  EXPECT_THAT(peer->Channels(), IsEmpty());
  const auto joined = world_.Join(*peer, world_.blocks.genesis());
  ASSERT_TRUE(joined) << joined.error().message;
  EXPECT_EQ(peer->FindLedger("mychannel")->height(), 2U);
  peer.reset();

  peer = StartFirst();
  EXPECT_THAT(peer->Channels(), ElementsAre("mychannel"));
}

// An extension: Fabric's peers begin with block 0 or a snapshot.
TEST_F(PeerTest, JoinsByALaterConfigurationBlock) {
  world_.blocks.Next();
  const std::string config = world_.blocks.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(20)}});
  auto peer = StartFirst();
  ASSERT_EQ(world_.Join(*peer, config), "mychannel");
  EXPECT_EQ(peer->FindLedger("mychannel")->first_block(), 2U);
  EXPECT_EQ(peer->FindLedger("mychannel")->height(), 3U);
  world_.Offer(*peer, 3, world_.blocks.Next());
  ASSERT_TRUE(world_.Reaches(*peer, 4));
  peer.reset();

  peer = StartFirst();
  EXPECT_EQ(peer->FindLedger("mychannel")->height(), 4U);
}

TEST_F(PeerTest, RefusesToJoinByWhatIsNoConfigurationBlockOfItsOrganisation) {
  auto peer = StartFirst();
  EXPECT_EQ(world_.Join(*peer, "no block").error().code, ErrorCode::kInvalid);
  EXPECT_THAT(world_.Join(*peer, world_.blocks.Next()).error().message, HasSubstr("configuration block"));
  EXPECT_THAT(peer->Channels(), IsEmpty());
}

// As configtxgen makes it for the ordering service's own channel.
std::string WithoutApplications(const std::string& genesis) {
  common::Block block;
  common::Envelope envelope;
  common::Payload payload;
  common::ConfigEnvelope config;
  EXPECT_TRUE(block.ParseFromString(genesis) && envelope.ParseFromString(block.data().data(0)) &&
              payload.ParseFromString(envelope.payload()) && config.ParseFromString(payload.data()));
  config.mutable_config()->mutable_channel_group()->mutable_groups()->erase("Application");
  payload.set_data(config.SerializeAsString());
  envelope.set_payload(payload.SerializeAsString());
  block.mutable_data()->set_data(0, envelope.SerializeAsString());
  return block.SerializeAsString();
}

TEST_F(PeerTest, RefusesToJoinTheOrderingServicesOwnChannel) {
  auto peer = StartFirst();
  const auto joined = world_.Join(*peer, WithoutApplications(world_.blocks.genesis()));
  ASSERT_FALSE(joined);
  EXPECT_THAT(joined.error().message, HasSubstr("'mychannel' is the ordering service's own channel"));
}

// Fabric's way for an organisation that was added later: the genesis block does not know it, blocks that follow do.
// They come from the ordering service.
TEST_F(PeerTest, JoinsByAGenesisBlockThatDoesNotKnowItsOrganisation) {
  const testnet::Network larger({.organizations = 3});
  auto options = world_.Options(0, 0, "newcomer");
  options.configuration.organization = "Org3MSP";
  options.files = world_.Files(larger.organizations()[2], larger.peer(2, 0));
  const auto newcomer = world_.Start(std::move(options));
  ASSERT_EQ(world_.Join(*newcomer, world_.blocks.genesis()), "mychannel");
  world_.Offer(*newcomer, 1, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*newcomer, 2));
  ASSERT_TRUE(newcomer->LeaveChannel("mychannel"));

  const std::string config = world_.blocks.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(20)}});
  auto stranger = world_.Options(0, 0, "stranger");
  stranger.configuration.organization = "Org3MSP";
  stranger.files = world_.Files(larger.organizations()[2], larger.peer(2, 0));
  const auto joined = world_.Join(*world_.Start(std::move(stranger)), config);
  ASSERT_FALSE(joined) << "a later block knows who was added";
  EXPECT_THAT(joined.error().message, HasSubstr("'Org3MSP' (peer.localMspId) is not in channel 'mychannel'"));
  EXPECT_THAT(joined.error().message, HasSubstr("Org1MSP, Org2MSP"));
  EXPECT_THAT(joined.error().message, HasSubstr("join by the genesis block"));
}

TEST_F(PeerTest, SaysThatTheChannelDoesNotKnowItsCertificateAuthority) {
  const testnet::Network others({.seed = 2});
  auto stranger = world_.Options(0, 0, "stranger");
  stranger.files = world_.Files(others.organizations()[0], others.peer(0, 0));
  const auto peer = world_.Start(std::move(stranger));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis())) << "a later configuration may know it";
  EXPECT_THAT(world_.log.lines, Contains(AllOf(HasSubstr("channel mychannel"), HasSubstr("peer.mspConfigPath"),
                                               HasSubstr("no member of 'Org1MSP'"))));
}

TEST_F(PeerTest, SaysThatOtherOrganisationsRefuseItsTlsCertificate) {
  const testnet::Network others({.seed = 2});
  auto options = world_.Options(0, 0, "first");
  options.files.tls = world_.Files(others.organizations()[0], others.peer(0, 0)).tls;
  const auto peer = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  EXPECT_THAT(world_.log.lines, ElementsAre(AllOf(HasSubstr("channel mychannel"), HasSubstr("peer.tls.cert.file"),
                                                  HasSubstr("is not among them"))));
}

TEST_F(PeerTest, SaysNothingOfAValidIdentity) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  EXPECT_THAT(world_.log.lines, IsEmpty());
}

// Members of Org2MSP are known by the channel only: to TLS, and by their identities.
TEST_F(PeerTest, TrustsNobodyThroughAChannelThatItLeft) {
  auto options = world_.Options(0, 0, "first");
  options.files.tls.authorities = {world_.network.organizations()[0].tls_ca.certificate};
  const auto peer = world_.Start(std::move(options));
  const testnet::Member& member = world_.network.peer(1, 0);
  PeerTls tls;
  ASSERT_TRUE(tls.SetMaterial(world_.Files(world_.network.organizations()[1], member).tls));
  rpc::ClientOptions client;
  client.tls = tls.ForClient();
  rpc::GrpcTransport transport(world_.manual_time, world_.workers, client);
  const auto is_let_in = [&] {
    std::optional<bool> connected;
    const auto dial = transport.Dial(peer->endpoint(), kDeadline,
                                     [&](const auto& connection) { connected = connection.has_value(); });
    EXPECT_TRUE(world_.Await([&] { return connected.has_value(); }));
    return connected == true;
  };
  const auto is_known = [&] {
    std::optional<bool> known;
    const base::Bytes identity = member.SerializedIdentity();
    auto& identities = peer->node()->gossip().identities();
    const auto put =
        identities.Put(*msp::ComputePkiId(identity), identity, [&](const auto& entry) { known = entry.has_value(); });
    EXPECT_TRUE(world_.Await([&] { return known.has_value(); }));
    identities.Purge(*msp::ComputePkiId(identity));
    return known == true;
  };
  EXPECT_FALSE(is_let_in());
  EXPECT_FALSE(is_known());
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  EXPECT_TRUE(is_let_in());
  EXPECT_TRUE(is_known());
  // A configuration block gives the organisation other authorities, and the next one the first again.
  const testnet::Network others({.seed = 2});
  for (const testnet::Network* now : {&others, &world_.network}) {
    const std::string msp = testnet::MspValue(now->organizations()[1]);
    const std::uint64_t number = world_.blocks.height();
    const std::vector admins = {&others.organizations()[1].admin(), &world_.network.organizations()[1].admin()};
    world_.Offer(*peer, number, world_.blocks.NextConfig({{{"Application", "Org2MSP"}, "MSP", msp}}, admins));
    ASSERT_TRUE(world_.Reaches(*peer, world_.blocks.height()));
    EXPECT_EQ(is_let_in(), now == &world_.network);
    EXPECT_EQ(is_known(), now == &world_.network);
  }
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  EXPECT_FALSE(is_let_in());
  EXPECT_FALSE(is_known());
}

TEST_F(PeerTest, RefusesToJoinTwice) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  const auto again = world_.Join(*peer, world_.blocks.genesis());
  EXPECT_EQ(again.error().code, ErrorCode::kInvalid);
  EXPECT_THAT(again.error().message, HasSubstr("in channel 'mychannel' already"));
}

TEST_F(PeerTest, RefusesAnotherChainOnTheLedgerOfAChannelThatItLeft) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  testnet::ChannelOptions other = world_.UnreachableChannel();
  ++other.max_message_count;
  const auto joined = world_.Join(*peer, testnet::BlockMaker(world_.network, other).genesis());
  EXPECT_EQ(joined.error().code, ErrorCode::kInvalid);
  EXPECT_THAT(joined.error().message, HasSubstr("not of this chain"));
  EXPECT_THAT(peer->Channels(), IsEmpty());
}

TEST_F(PeerTest, BeginsAnewWhenTheLedgerOfAChannelThatItLeftIsRemoved) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  world_.Offer(*peer, 1, world_.blocks.Next());
  ASSERT_TRUE(world_.Reaches(*peer, 2));
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  peer.reset();
  std::filesystem::remove_all(world_.folder / "first/ledgersData/chains/chains/mychannel");

  peer = StartFirst();
  const std::string config = world_.blocks.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(20)}});
  const auto joined = world_.Join(*peer, config);
  ASSERT_TRUE(joined) << joined.error().message;
  EXPECT_EQ(peer->FindLedger("mychannel")->first_block(), 2U);
}

TEST_F(PeerTest, RefusesADataFolderThatIsInUse) {
  const auto peer = StartFirst();
  const auto second = world_.TryOpen(world_.Options(0, 1, "first"));
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, ErrorCode::kUnavailable);
  EXPECT_THAT(second.error().message, HasSubstr("in use by another process"));
}

TEST_F(PeerTest, RefusesTheDataFolderOfAFabricPeer) {
  std::filesystem::create_directories(world_.folder / "first/ledgersData/ledgerProvider");
  const auto peer = world_.TryOpen(world_.Options(0, 0, "first"));
  ASSERT_FALSE(peer);
  EXPECT_EQ(peer.error().code, ErrorCode::kInvalid);
  EXPECT_THAT(peer.error().message, HasSubstr("of a Fabric peer"));
}

TEST_F(PeerTest, KeepsOthersOutOfItsOwnFolder) {
  const auto peer = StartFirst();
  EXPECT_EQ(std::filesystem::status(world_.folder / "first/grapevine").permissions(),
            std::filesystem::perms::owner_all);
}

// A clock that was set back must not make a restarted peer unheard.
TEST_F(PeerTest, UsesALargerIncarnationAtEachStartWhateverTheClockSays) {
  auto peer = StartFirst();
  const std::uint64_t first = peer->node()->gossip().membership().incarnation();
  EXPECT_EQ(StoredIncarnation(), first);
  peer.reset();
  const std::uint64_t future = first + 1'000'000'000'000'000'000;
  std::ofstream(IncarnationFile()) << future << "\n";
  peer = StartFirst();
  EXPECT_EQ(peer->node()->gossip().membership().incarnation(), future + 1);
  EXPECT_EQ(StoredIncarnation(), future + 1);
}

TEST_F(PeerTest, ReplacesADamagedIncarnation) {
  StartFirst().reset();
  std::ofstream(IncarnationFile()) << "12x\n";
  const auto peer = world_.Start(world_.Options(0, 0, "first"));
  EXPECT_EQ(StoredIncarnation(), peer->node()->gossip().membership().incarnation());
  EXPECT_THAT(world_.log.lines, ::testing::Contains(HasSubstr(IncarnationFile())));
}

TEST_F(PeerTest, ComesBackAtTheSameAddressAfterAKillAndAfterAStop) {
  auto first = StartFirst();
  auto options = world_.Options(0, 1, "second");
  options.configuration.gossip.bootstrap = {first->endpoint()};
  auto second = world_.Start(std::move(options));
  const auto sees = [&] { return second->node()->gossip().Peers().size() == 1; };
  ASSERT_TRUE(world_.AdvanceUntil(sees));
  const auto endpoint = first->endpoint();
  const auto incarnation_seen = [&] {
    return second->node()->gossip().membership().Lookup(first->pki_id())->timestamp.incarnation;
  };
  const auto before = incarnation_seen();
  first->Kill();
  EXPECT_FALSE(first->running());
  ASSERT_TRUE(first->Start());
  EXPECT_EQ(first->endpoint(), endpoint);
  ASSERT_TRUE(world_.AdvanceUntil([&] { return incarnation_seen() > before; }));

  bool stopped = false;
  first->Stop([&] { stopped = true; });
  ASSERT_TRUE(world_.Await([&] { return stopped; }));
  EXPECT_FALSE(first->running());
  ASSERT_TRUE(first->Start());
  EXPECT_EQ(first->endpoint(), endpoint);
}

TEST_F(PeerTest, TakesUpARenewedIdentityWithoutANewStart) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  const auto& organization = world_.network.organizations()[0];
  const auto before = peer->pki_id();
  const auto endpoint = peer->endpoint();
  ASSERT_TRUE(
      peer->Reload(world_.Files(organization, world_.network.Issue(organization, testnet::Role::kPeer, "renewed"))));
  EXPECT_NE(peer->pki_id(), before);
  EXPECT_EQ(peer->endpoint(), endpoint);
  ASSERT_NE(peer->FindChannel("mychannel"), nullptr);
  world_.Offer(*peer, 1, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*peer, 2));
}

TEST_F(PeerTest, ServesTheConnectionsFromNowOnWithARenewedTlsCertificate) {
  auto first = StartFirst();
  const auto& organization = world_.network.organizations()[0];
  auto files = world_.Files(organization, world_.network.peer(0, 0));
  const auto renewed = world_.network.Issue(organization, testnet::Role::kPeer, "renewed");
  files.tls.server = rpc::TlsIdentity::FromPem(renewed.tls_certificate, renewed.tls_key.PrivatePem()).value();
  node::Incarnation* const node = first->node();
  ASSERT_TRUE(first->Reload(files));
  EXPECT_EQ(first->node(), node);

  PeerTls tls;
  ASSERT_TRUE(tls.SetMaterial(files.tls));
  rpc::ClientOptions client;
  client.tls = tls.ForClient();
  rpc::GrpcTransport transport(world_.manual_time, world_.workers, client);
  std::optional<base::Result<std::unique_ptr<base::Connection>>> outcome;
  const auto dial = transport.Dial(first->endpoint(), kDeadline, [&](auto result) { outcome = std::move(result); });
  ASSERT_TRUE(world_.Await([&] { return outcome.has_value(); }));
  ASSERT_TRUE(*outcome) << outcome->error().message;
  EXPECT_EQ((**outcome)->peer().certificate, files.tls.server->certificate());
}

TEST_F(PeerTest, KeepsItsIdentityWhenTheRenewedOneIsWrong) {
  auto peer = StartFirst();
  const auto before = peer->pki_id();
  auto files = world_.Files(world_.network.organizations()[0], world_.network.peer(0, 0));
  files.msp.erase("signcerts");
  const auto reloaded = peer->Reload(files);
  ASSERT_FALSE(reloaded);
  EXPECT_THAT(reloaded.error().message, HasSubstr("peer.mspConfigPath"));
  EXPECT_EQ(peer->pki_id(), before);
  EXPECT_TRUE(peer->running());
}

TEST_F(PeerTest, StopDoesNotWaitForTheDrain) {
  auto first = StartFirst();
  auto options = world_.Options(0, 1, "second");
  options.configuration.gossip.bootstrap = {first->endpoint()};
  auto second = world_.Start(std::move(options));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return second->node()->gossip().Peers().size() == 1; }));
  bool stopped = false;
  first->Stop([&] { stopped = true; });
  EXPECT_TRUE(world_.Await([&] { return stopped; }));
}

TEST_F(PeerTest, TakesUpRenewedOverridesOfOrderers) {
  auto peer = StartFirst();
  const std::uint64_t before = peer->node()->gossip().membership().incarnation();
  auto files = world_.Files(world_.network.organizations()[0], world_.network.peer(0, 0));
  files.overrides = {{"orderer.example.com:7050", {"127.0.0.1:7050", {}}}};
  ASSERT_TRUE(peer->Reload(files));
  EXPECT_GT(peer->node()->gossip().membership().incarnation(), before) << "the node begins anew with them";
}

TEST_F(PeerTest, DemandsAClientCertificateOnlyIfItIsToldTo) {
  const auto trust = rpc::TlsTrust::FromPem({world_.network.organizations()[0].tls_ca.certificate}).value();
  rpc::ClientOptions client;
  client.tls = {.identity = [] { return nullptr; }, .trust = [trust] { return trust; }};
  rpc::GrpcTransport transport(world_.manual_time, world_.workers, client);
  for (const bool is_required : {true, false}) {
    auto options = world_.Options(0, 0, is_required ? "strict" : "open");
    options.configuration.tls.client_auth_required = is_required;
    const auto peer = world_.Start(std::move(options));
    std::optional<bool> connected;
    const auto dial = transport.Dial(peer->endpoint(), kDeadline,
                                     [&](const auto& connection) { connected = connection.has_value(); });
    ASSERT_TRUE(world_.Await([&] { return connected.has_value(); }));
    EXPECT_EQ(connected, !is_required);
  }
}

TEST_F(PeerTest, HasNoOperationsEndpointWithoutAnAddressForIt) {
  const auto peer = StartFirst();
  LogOutput log{{.write = [](std::string_view) {}}};
  EXPECT_EQ(ListenForOperations(world_.manual_time, *peer, log, {}, {}).value(), nullptr);
}

}  // namespace
}  // namespace grapevine::runtime
