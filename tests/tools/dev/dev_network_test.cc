// Whole development networks in this process, with the chaincode of tests/peer_command.
#include "dev/dev_network.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "client/policy_text.h"
#include "client/remote_ledger.h"
#include "client/temporary_folder.h"
#include "common/configtx.pb.h"
#include "dev/control/cut_blocks.h"
#include "dev/dev_files.h"
#include "dev/dev_package.h"
#include "dev/fork/forked_state.h"
#include "dev/plan_file.h"
#include "msp/certificate.h"
#include "orderer/configuration.pb.h"
#include "ordering/channel_rules.h"
#include "privatestore/store/imported_sets.h"
#include "project/starter.h"
#include "simulation/simulated_disk.h"
#include "support/paths.h"
#include "testnet/transactions.h"
#include "wire/field_writer.h"

namespace grapevine::tools {
namespace {

class DevNetworkTest : public ::testing::Test {
 protected:
  // Returns the error, or an empty text.
  std::string Start(DevWishes wishes = {}) {
    network_.reset();
    terminal_.str("");
    wishes.folder = folder_->path();
    wishes.first_port = 0;
    auto network = DevNetwork::Start(waiter_, {.wishes = std::move(wishes)}, terminal_);
    if (network) network_ = std::move(*network);
    return network ? "" : network.error().message;
  }

  void Put(const std::string& name, const std::string& text) const {
    ASSERT_TRUE(PutFile(folder_->path() + "/" + name, text));
  }

  // Both return the error in place of the result.
  std::string Submit(const std::string& organization, const ChaincodeRequest& request) {
    const auto committed = network_->Connect(organization, "").value()->Submit(request);
    return committed ? fmt::format("code {}", committed->code) : committed.error().message;
  }
  std::string Query(const std::string& organization, const ChaincodeRequest& request) {
    const auto result = network_->Connect(organization, "").value()->Evaluate(request);
    return result ? *result : result.error().message;
  }

  common::ApplicationPolicy PolicyOf(const std::string& chaincode) {
    const auto client = network_->Connect("", kDevAdmin).value();
    common::ApplicationPolicy policy;
    policy.ParseFromString(
        LifecycleClient(*client, "mychannel").FindCommitted(chaincode).value()->terms.validation_parameter());
    return policy;
  }

  // Removes Org2MSP from mychannel by an update that both administrators sign.
  void RemoveSecondOrganization() {
    common::ConfigUpdate update;
    common::ConfigGroup& group = (*update.mutable_read_set()->mutable_groups())["Application"];
    (*group.mutable_groups())["Org1MSP"];
    (*group.mutable_values())["Capabilities"];
    for (const char* name : {"Readers", "Writers", "Admins", "Endorsement", "LifecycleEndorsement"}) {
      (*group.mutable_policies())[name];
    }
    common::ConfigGroup& written = (*update.mutable_write_set()->mutable_groups())["Application"] = group;
    written.set_version(1);
    written.set_mod_policy("Admins");
    Update(update, {"Org2MSP", "Org1MSP"});
    ASSERT_TRUE(
        waiter_.Until([&] { return network_->nodes().PeersIn("mychannel").size() == 1; }, kLimit, "the update"));
  }

  // `version` counts the changes of the state.
  void SetConsensusState(::orderer::ConsensusType::State state, std::uint64_t version) {
    const auto first =
        ordering::RulesOfBlock(
            base::Bytes(ReadPlainFile(network_->setup().layout.FirstBlock("mychannel"), "a block").value()))
            .value();
    common::ConfigValue value = first->tree.channel_group().groups().at("Orderer").values().at("ConsensusType");
    ::orderer::ConsensusType type;
    ASSERT_TRUE(type.ParseFromString(value.value()));
    type.set_state(state);
    value.set_value(type.SerializeAsString());
    value.set_version(version);
    common::ConfigUpdate update;
    (*update.mutable_read_set()->mutable_groups())["Orderer"];
    (*(*update.mutable_write_set()->mutable_groups())["Orderer"].mutable_values())["ConsensusType"] = value;
    const std::uint64_t before = network_->nodes().height("mychannel");
    Update(update, {"OrdererMSP"});
    ASSERT_TRUE(waiter_.Until([&] { return network_->nodes().height("mychannel") > before; }, kLimit, "the update"));
  }

  // Sends an update of mychannel that the administrators of these organisations sign.
  void Update(common::ConfigUpdate update, const std::vector<std::string>& signers) {
    const DevWorld& world = network_->world();
    update.set_channel_id("mychannel");
    common::ConfigUpdateEnvelope envelope;
    envelope.set_config_update(update.SerializeAsString());
    common::SignatureHeader header;
    const testnet::Member* admin = nullptr;
    for (const std::string& id : signers) {
      admin = &world.keys.organizations.at(id).admin();
      header.set_creator(admin->SerializedIdentity().ToString());
      header.set_nonce(id);
      common::ConfigSignature& signature = *envelope.add_signatures();
      signature.set_signature_header(header.SerializeAsString());
      signature.set_signature(admin->key.Sign(signature.signature_header() + envelope.config_update()));
    }
    const DevNode& node = world.plan.orderer();
    const auto orderer =
        ClientConnection::Dial(waiter_, world.workers,
                               {.address = world.plan.Address(node.port),
                                .root_file = world.layout.TlsRoot(world.plan.organization(node.msp_id))});
    ASSERT_TRUE(orderer.value()->Call(
        "/orderer.AtomicBroadcast/Broadcast",
        testnet::MakeEnvelope(testnet::MakeChannelHeader(common::CONFIG_UPDATE, "mychannel", loop_.WallNow()), header,
                              envelope.SerializeAsString(), admin),
        kLimit));
  }

  // Connects a user of the first organisation from a socket that `owner` owns, with only a certificate and a key.
  std::unique_ptr<PeerClient> ConnectAs(uid_t owner, const std::string& user) {
    const DevWorld& world = network_->world();
    ClientProfile profile =
        DevProfile(world.layout, world.plan, world.plan.peers.front(), world.plan.organizations.front(), user);
    const auto wallet = TemporaryFolder::Make("wallet").value();
    for (const char* part : {"/signcerts", "/keystore"})
      std::filesystem::copy(profile.msp_folder + part, wallet->path() + part);
    profile.msp_folder = wallet->path();
    EXPECT_EQ(chown(profile.msp_folder.c_str(), owner, getegid()), 0);
    for (const auto& entry : std::filesystem::recursive_directory_iterator(profile.msp_folder)) {
      EXPECT_EQ(chown(entry.path().c_str(), owner, getegid()), 0);
    }
    setfsuid(owner);
    const base::Handle back([] { setfsuid(geteuid()); });
    return PeerClient::Connect(waiter_, world.workers, profile).value();
  }

  static constexpr base::Duration kLimit = std::chrono::minutes(1);
  const std::string store_ = testing::BuildFolder() / "tests/peer_command/store_chaincode";
  const std::unique_ptr<TemporaryFolder> folder_ = TemporaryFolder::Make("test").value();
  const runtime::ThrowawayData throwaway_;
  runtime::EventLoop loop_;
  Waiter waiter_{loop_};
  std::ostringstream terminal_;
  std::unique_ptr<DevNetwork> network_;
};

TEST_F(DevNetworkTest, AProjectWithoutTlsHasItsChannelsChaincodesAndFirstCalls) {
  const std::string yaml = R"(tls: false
organizations:
  - {msp_id: farm, node_ous: false, peers: [peer0.farm.test, peer1.farm.test], orderers: [orderer.farm.test]}
  - {msp_id: PressMSP, peers: [peer0.press.test]}
channels: [harvest, {name: own, members: [farm], peers: [peer1.farm.test]}]
chaincodes:
  - name: store
    path: store
    collections: [{name: prices, policy: OR('PressMSP.member'), memberOnlyRead: true}]
    calls: [{args: [put, a, first], org: PressMSP}]
  - {name: store, path: store, channel: own, init_required: true, calls: [[Init], [put, a, own]]}
)";
  Put(kPlanFileName, yaml);
  std::filesystem::create_symlink(store_, folder_->path() + "/store");
  ASSERT_EQ(Start(), "");
  EXPECT_EQ(Query("farm", {"harvest", "store", {"get", "a"}}), "first");
  EXPECT_THAT(Query("farm", {"harvest", "store", {"getpvt", "prices", "a"}}), ::testing::HasSubstr("read access"));
  EXPECT_THAT(terminal_.str(), ::testing::ContainsRegex("store get  answered .*arguments 'a'; read 'a']\n"
                                                        "harvest  query .* store getpvt  failed: .*--collections"));
  EXPECT_THAT(network_->nodes().PeersIn("own"), ::testing::ElementsAre(1));
  ASSERT_TRUE(network_->Save("first"));
  EXPECT_EQ(Submit("Press", {"harvest", "store", {"put", "a", "second"}}), "code 0");
  EXPECT_EQ(network_->nodes().height("own"), 5U);

  ASSERT_EQ(Start(), "");
  EXPECT_EQ(Query("farm", {"harvest", "store", {"get", "a"}}), "second");
  ASSERT_TRUE(network_->Restore("first"));
  EXPECT_EQ(Query("farm", {"harvest", "store", {"get", "a"}}), "first");
  EXPECT_EQ(network_->nodes().height("own"), 5U);
  EXPECT_THAT(terminal_.str(), ::testing::Not(::testing::HasSubstr("Warning")));
  Put(kPlanFileName, yaml.substr(yaml.find('\n')));
  EXPECT_THAT(Start(), ::testing::ContainsRegex("it has plaintext connections.*--fresh"));
}

TEST_F(DevNetworkTest, AMemberReadsTheBlocksOfAPeerOrAnOrderer) {
  ASSERT_EQ(Start({.msp_ids = {"Org1MSP"}, .chaincodes = {.chaincodes = {"store=" + store_}}}), "");
  ASSERT_EQ(Submit("Org1", {"mychannel", "store", {"putpvt", "_implicit_org_Org1MSP", "a"}, {{"value", "secret"}}}),
            "code 0");
  const auto client = network_->Connect("Org1", "").value();
  const RemoteBlocks peer(*client, "mychannel");
  const std::uint64_t height = network_->nodes().height("mychannel");
  EXPECT_EQ(peer.ReadInfo().value().height, height);
  std::vector<std::uint64_t> numbers;
  ASSERT_TRUE(peer.ReadRange({.first = 1, .last = UINT64_MAX, .with_private_data = true, .waits = true},
                             [&](const RemoteBlock& block) {
                               numbers.push_back(block.view.header.number);
                               return block.private_data.empty() || !block.private_data.at(0).view().contains("secret");
                             }));
  EXPECT_THAT(numbers, ::testing::ElementsAre(1, 2, 3));
  EXPECT_THAT(peer.Read(height).error().message, ::testing::HasSubstr("has 4 blocks of channel 'mychannel'"));
  EXPECT_EQ(RemoteBlocks(*client, "other").Read(0).error().code, base::ErrorCode::kNotFound);
  std::size_t size = 10;
  EXPECT_EQ(peer.ReadBatch({0, 2, 3}, 3, /*is_filtered=*/false, size).size(), 3U);

  const DevWorld& world = network_->world();
  const auto connection =
      ClientConnection::Dial(waiter_, world.workers,
                             {.address = world.plan.Address(world.plan.orderer().port),
                              .root_file = world.layout.TlsRoot(world.plan.organization("OrdererMSP"))});
  const RemoteBlocks orderer(*connection.value(), client->user(), "mychannel");
  EXPECT_EQ(orderer.ReadInfo().value().newest.own, peer.ReadInfo().value().newest.own);
  EXPECT_EQ(orderer.ReadConfig().value().view.header.Hash().ToString(), peer.Read(1).value().view.header.previous_hash);
}

TEST_F(DevNetworkTest, AForkTakesNoWrongValueOrCodeAndAnInterruptedOneLeavesNothing) {
  ASSERT_EQ(Start({.msp_ids = {"Org1MSP"}, .chaincodes = {.chaincodes = {"store=" + store_}}}), "");
  ASSERT_EQ(Submit("Org1", {"mychannel", "store", {"putpvt", "_implicit_org_Org1MSP", "a"}, {{"value", "secret"}}}),
            "code 0");
  const auto client = network_->Connect("Org1", "").value();
  std::vector<RemoteBlock> blocks;
  ASSERT_TRUE(RemoteBlocks(*client, "mychannel")
                  .ReadRange({.last = 3, .with_private_data = true}, [&](const RemoteBlock& block) {
                    blocks.push_back(block);
                    return true;
                  }));
  const auto fork = [&]() -> std::string {
    const auto folder = TemporaryFolder::Make("fork").value();
    const auto state =
        ForkedState::Open(network_->world().files, folder->path(), "mychannel", state::StateDatabase::kLevelDb).value();
    if (const auto applied = state->Apply(blocks); !applied) return applied.error().message;
    return fmt::format("lacks {}", state->Finish({}).value().at({"store", "_implicit_org_Org1MSP"}).lacking);
  };
  EXPECT_EQ(fork(), "lacks 0");
  std::string altered = blocks.back().private_data.at(0).ToString();
  blocks.back().private_data[0] = base::Bytes(altered.replace(altered.find("secret"), 1, "S"));
  EXPECT_EQ(fork(), "lacks 1");
  ledger::BlockView& view = blocks.back().view;
  view.metadata[ledger::kTransactionsFilterSlot] = "\x0b";
  const base::Bytes borrowed = std::exchange(blocks.back().bytes, base::Bytes(ledger::SerializeBlock(view)));
  EXPECT_THAT(fork(), ::testing::HasSubstr("block 3 has the commit hash"));

  const auto kept = TemporaryFolder::Make("kept").value();
  const std::string earlier = kept->path() + "/grapevine-dev/network.json";
  ASSERT_TRUE(PutFile(earlier, "an earlier chain"));
  Waiter waiter(loop_);
  const ForkWishes wishes{.choose_peer = [&] { return client->profile(); }};
  auto prepared = DevNetwork::Prepare(
      waiter, {.wishes = {.folder = kept->path(), .first_port = 0, .is_fresh = true, .fork = wishes}}, terminal_);
  waiter.Interrupt();
  EXPECT_EQ(prepared.value()->Launch().error().code, base::ErrorCode::kCancelled);
  prepared->reset();
  EXPECT_THAT(terminal_.str(), ::testing::HasSubstr("The fork was interrupted"));
  EXPECT_FALSE(std::filesystem::exists(kept->path() + "/grapevine-dev/fork"));
  EXPECT_EQ(ReadPlainFile(earlier, "the plan").value(), "an earlier chain");
}

TEST_F(DevNetworkTest, TheLastPrivateValueOfAForkIsDurableEvenIfItFillsABatch) {
  ASSERT_EQ(Start({.msp_ids = {"Org1MSP"}, .chaincodes = {.chaincodes = {"store=" + store_}}}), "");
  const std::string value(4 << 20, 'v');
  ASSERT_EQ(Submit("Org1", {"mychannel", "store", {"putpvt", "_implicit_org_Org1MSP", "a"}, {{"value", value}}}),
            "code 0");
  const auto client = network_->Connect("Org1", "").value();
  const auto folder = TemporaryFolder::Make("fork").value();
  const auto fork =
      ForkedState::Open(network_->world().files, folder->path(), "mychannel", state::StateDatabase::kLevelDb).value();
  ASSERT_TRUE(RemoteBlocks(*client, "mychannel")
                  .ReadRange({.last = 3, .with_private_data = true},
                             [&](const RemoteBlock& block) { return fork->Apply({block}).has_value(); }));
  ASSERT_TRUE(fork->Finish({}));

  simulation::SimulatedDisk disk;
  ASSERT_TRUE(fork->CopyPrivateData("Org1MSP", "mychannel", *disk.OpenIndex("private").value()));
  base::Random random(1);
  disk.Crash();
  disk.Restart(simulation::Unsynced::kLost, random);
  const auto store = disk.OpenIndex("private").value();
  EXPECT_EQ(privatestore::ImportedSets(*store, "mychannel").Read(3).value().size(), 1U);
}

TEST_F(DevNetworkTest, PoliciesAndAclsAreThoseOfTheProjectsConfigtx) {
  const std::string configtx = R"(Profiles:
  Bread:
    Orderer: {Organizations: [{Name: Orderer, ID: OrdererMSP}]}
    Application:
      Organizations: [{Name: Mill, ID: MillMSP}]
      ACLs: {qscc/GetChainInfo: /Channel/Application/Admins}
)";
  Put("configtx.yaml", configtx);
  Put(kPlanFileName, R"(configtx: configtx.yaml
organizations: [{msp_id: MillMSP, peers: mill}, {msp_id: LaterMSP, peers: later}]
channels: [{name: bread, profile: Bread}]
)");
  ASSERT_EQ(Start(), "");
  EXPECT_THAT(terminal_.str(), ::testing::HasSubstr("configtx.yaml:5: Application gets default policies"));
  EXPECT_THAT(network_->nodes().PeersIn("bread"), ::testing::ElementsAre(0));
  const DevPlan& plan = network_->setup().plan;
  EXPECT_THAT(VariablesOf(network_->setup().layout, plan, plan.organization("LaterMSP")),
              ::testing::Contains(::testing::Pair("PEER_HOST_ALIAS", "later")));
  const ChaincodeRequest info{"bread", "qscc", {"GetChainInfo", "bread"}};
  EXPECT_TRUE(network_->Connect("Mill", kDevAdmin).value()->Propose(info));
  EXPECT_FALSE(network_->Connect("Mill", "User1").value()->Propose(info));

  Put("configtx.yaml", configtx + "      Policies: {Readers: {Type: Signature, Rule: OR(}}\n");
  EXPECT_THAT(Start({.is_fresh = true}), ::testing::HasSubstr("configtx.yaml:7: Readers"));
  ASSERT_EQ(Start(), "");
  EXPECT_THAT(terminal_.str(), ::testing::HasSubstr("configtx.yaml has changed since this chain began"));
}

TEST_F(DevNetworkTest, AnotherUserOfTheMachineCallsChaincodesButInstallsNone) {
  constexpr uid_t kOtherUser = 65534;
  Put(kPlanFileName, "{tls: false, organizations: [{msp_id: InnMSP, peers: [peer0.inn.test]}]}");
  ASSERT_EQ(Start({.chaincodes = {.chaincodes = {"store=" + store_}}}), "");
  DevUserRequest enrolled;
  enrolled.name = "enrolled";
  enrolled.type = "admin";
  ASSERT_TRUE(network_->AddUser(enrolled));
  const auto install = [&](const std::string& channel, const std::string& label) {
    const std::string package = MakeDevPackage(label, store_, folder_->path()).value();
    return ChaincodeRequest{channel, "_lifecycle", {"InstallChaincode", wire::FieldWriter().Bytes(1, package).Take()}};
  };
  const auto owner = ConnectAs(geteuid(), "enrolled");
  EXPECT_TRUE(owner->Propose(install("", "own")));
  if (geteuid() != 0) GTEST_SKIP() << "only root can act as another user";

  const auto other = ConnectAs(kOtherUser, "enrolled");
  const auto error_of = [](const auto& result) { return result ? "" : result.error().message; };
  const auto is_refusal = ::testing::HasSubstr("refused to install a chaincode for user 65534");
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(error_of(other->Propose(install("", "foreign"))), is_refusal);
    EXPECT_THAT(error_of(other->Evaluate(install("mychannel", "foreign"))), is_refusal);
    EXPECT_THAT(error_of(other->Submit(install("mychannel", "foreign"))), is_refusal);
    EXPECT_TRUE(LifecycleClient(*other, "mychannel").Installed());
  }
  EXPECT_THAT(terminal_.str(), is_refusal);
  EXPECT_THAT(LifecycleClient(*owner, "mychannel").Installed().value(), ::testing::SizeIs(2));
  EXPECT_EQ(error_of(other->Submit({"mychannel", "store", {"put", "a", "InstallChaincode"}})), "");
  EXPECT_EQ(error_of(ConnectAs(kOtherUser, kDevAdmin)->Propose(install("", "entrusted"))), "");
}

TEST_F(DevNetworkTest, AChannelThatWasLeftInMaintenanceStartsSoThatAnUpdateCanEndIt) {
  const DevWishes wishes{.organizations = 1, .chaincodes = {.chaincodes = {"store=" + store_}}};
  ASSERT_EQ(Start(wishes), "");
  ASSERT_EQ(Submit("", {"mychannel", "store", {"put", "a", "b"}}), "code 0");
  ASSERT_NO_FATAL_FAILURE(SetConsensusState(::orderer::ConsensusType::STATE_MAINTENANCE, 1));
  ASSERT_EQ(Start(wishes), "");
  EXPECT_THAT(terminal_.str(), ::testing::HasSubstr("mychannel is in maintenance"));
  EXPECT_EQ(Query("", {"mychannel", "store", {"get", "a"}}), "b");
  EXPECT_TRUE(network_->Save("during"));
  ASSERT_NO_FATAL_FAILURE(SetConsensusState(::orderer::ConsensusType::STATE_NORMAL, 2));
  ASSERT_TRUE(AwaitCommits(network_->world(), network_->nodes()));
  EXPECT_EQ(Submit("", {"mychannel", "store", {"put", "a", "c"}}), "code 0");
}

TEST(RunVariablesTest, ChaincodeChannelAndOrganisationFitEachOther) {
  DevPlan plan = TestNetworkPlan({"InnMSP", "SpaMSP"}, {"spare", "rooms"});
  const auto named = [&] {
    const DevVariables list = RunVariables({.root = "/network"}, plan);
    std::map<std::string, std::string> all(list.begin(), list.end());
    return fmt::format("{}@{} {} {}", all["CHAINCODE_NAME"], all["CHANNEL_NAME"], all["MSP_ID"],
                       all["PEER_HOST_ALIAS"]);
  };
  for (DevChannel& channel : plan.channels) channel.peers = {plan.peers[0].name, plan.peers[1].name};
  EXPECT_EQ(named(), "@spare InnMSP peer0.org1.example.com");
  plan.chaincodes = {{.name = "beds", .channel = "rooms"}};
  EXPECT_EQ(named(), "beds@rooms InnMSP peer0.org1.example.com");
  plan.channels[1].peers = {plan.peers[1].name};
  EXPECT_EQ(named(), "beds@rooms SpaMSP peer0.org2.example.com");
}

TEST_F(DevNetworkTest, APolicyThatAnOptionImposedEndsWithThatOption) {
  ASSERT_EQ(Start({.msp_ids = {"hosp1MSP"}, .chaincodes = {.chaincodes = {"a="}}}), "");
  EXPECT_EQ(PolicyText(PolicyOf("a").signature_policy()), "OR('hosp1MSP.peer')");
  ASSERT_EQ(Start({.chaincodes = {.chaincodes = {"a=" + store_}}}), "");
  EXPECT_EQ(PolicyOf("a").channel_config_policy_reference(), "/Channel/Application/Endorsement");
}

TEST_F(DevNetworkTest, ItGetsReadyWithoutAnOrganisationThatWasRemoved) {
  ASSERT_EQ(Start(), "");
  EXPECT_EQ(network_->nodes().peer(1).configuration().chaincode.service_values, R"({"peername":"peer0org2"})");
  ASSERT_NO_FATAL_FAILURE(RemoveSecondOrganization());
  ASSERT_EQ(Start({.chaincodes = {.chaincodes = {"store=" + store_}}}), "");
  EXPECT_THAT(terminal_.str(), ::testing::HasSubstr("Org2MSP is no longer a member; --fresh"));
  EXPECT_EQ(Submit("Org1", {"mychannel", "store", {"put", "a", "b"}}), "code 0");
}

// No name server knows the announced host, so the nodes must reach each other without it.
TEST_F(DevNetworkTest, ItListensAndAnnouncesWhereItIsTold) {
  using ::testing::HasSubstr;
  Put(kPlanFileName, "organizations: [{msp_id: A, peers: [a0, a1]}, {msp_id: B, peers: [b0]}]");
  for (const char* bad : {"0.0.0.0:7051", "::", "eth0", "192.0.2.1"})
    EXPECT_THAT(Start({.listen_address = bad}), HasSubstr("--listen"));
  for (const char* bad : {"", "a:1", "0.0.0.0", "a\nb", "*.test"})
    EXPECT_THAT(Start({.hosts = {bad}}), HasSubstr("--host"));
  const DevWishes wishes{
      .chaincodes = {.chaincodes = {"store=" + store_}}, .listen_address = "127.0.0.2", .hosts = {"Net.invalid"}};
  for (int start = 0; start < 2; ++start) {
    ASSERT_EQ(Start(wishes), "");
    EXPECT_THAT(terminal_.str(), HasSubstr("Warning: the network listens on 127.0.0.2"));
    ASSERT_TRUE(network_->Save("state"));
    EXPECT_EQ(Submit("B", {"mychannel", "store", {"put", "a", "b"}}), "code 0");
  }
  const DevWorld& world = network_->world();
  for (const std::string& file :
       {world.layout.ConnectionProfile(world.plan.organizations[0]) + ".json", world.layout.FirstBlock("mychannel")}) {
    EXPECT_THAT(ReadPlainFile(file, "a file").value(), HasSubstr("net.invalid:"));
  }
  EXPECT_THAT(Start(), HasSubstr("give --host and --listen as before"));
}

TEST_F(DevNetworkTest, AStartRenewsExpiredUsersButUndoesNoRevocation) {
  ASSERT_EQ(Start({.organizations = 1}), "");
  const DevWorld& world = network_->world();
  std::map<std::string, std::string> files;
  for (const std::string user : {"alice", "revoked", "foreign"}) {
    ASSERT_TRUE(network_->AddUser(
        {.name = user, .organization = user == "foreign" ? "OrdererMSP" : "", .attributes = {"role=baker"}}));
    const DevOrganization& home = world.plan.organizations[user == "foreign" ? 1 : 0];
    const testnet::Authority& root = world.keys.organizations.at(home.msp_id).ca;
    const auto issuer = ca::Issuer::Load(root.certificate, root.issuer.key.PrivatePem()).value();
    const std::string pem = ReadPlainFile(world.layout.UserMsp(home, user) + "/signcerts/cert.pem", "").value();
    const auto yesterday = std::chrono::floor<std::chrono::seconds>(loop_.WallNow()) - std::chrono::days(1);
    const std::string folder = world.layout.UserMsp(world.plan.organizations[0], user) + "/signcerts";
    std::filesystem::remove_all(folder);
    ASSERT_TRUE(PutFile(files[user] = folder + "/cert.pem",
                        issuer.Extend(*msp::Certificate::FromPem(pem).value(), yesterday).value()));
  }
  const auto is_served = [&](const std::string& user) {
    const auto client = network_->Connect("", user);
    return client && (*client)->Evaluate({"mychannel", "qscc", {"GetChainInfo", "mychannel"}});
  };
  const auto certificate = [&](const std::string& user) {
    return msp::Certificate::FromPem(ReadPlainFile(files[user], "").value()).value();
  };
  EXPECT_FALSE(is_served("alice"));
  ASSERT_TRUE(network_->RevokeUser({.name = "revoked"}));
  ASSERT_EQ(Start(), "");
  EXPECT_TRUE(is_served("alice"));
  EXPECT_THAT(certificate("alice")->der(), ::testing::HasSubstr(R"("role":"baker")"));
  EXPECT_FALSE(is_served("revoked"));
  EXPECT_LT(certificate("foreign")->not_after(), loop_.WallNow());
}

TEST_F(DevNetworkTest, ANewProjectOverwritesNothing) {
  Put("taken/main.go", "mine");
  Put("linked/notes", "mine");
  const std::filesystem::path root = folder_->path();
  std::filesystem::create_symlink("nowhere", root / "linked/third_party");
  for (const char* name : {"taken", "linked", "taken/main.go"}) {
    EXPECT_FALSE(project::WriteStarter(root / name, "go")) << name;
    EXPECT_FALSE(std::filesystem::exists(root / name / "go.mod")) << name;
  }
  EXPECT_TRUE(project::WriteStarter(root / "taken", "javascript"));
  EXPECT_EQ(ReadPlainFile(root / "taken/main.go", "a file"), "mine");
}

TEST_F(DevNetworkTest, UsersHaveTheirIdentitiesCanBeRevokedAndKeepTheirKeys) {
  using ::testing::HasSubstr;
  const auto describe = [&](const std::string& more) {
    Put(kPlanFileName, "organizations: [{msp_id: A, folder: a.test, peers: [p], " + more +
                           "}]\nchannels: [bread]\ncopies: [{from: a.test/users, to: app}]");
  };
  const auto read = [&](const std::string& path) {
    return ReadPlainFile(folder_->path() + "/" + path, "a file").value();
  };
  const auto is_served = [&](const std::string& user) {
    return network_->Connect("A", user)
        .value()
        ->Evaluate({.channel = "bread", .chaincode = "qscc", .arguments = {"GetChainInfo", "bread"}})
        .has_value();
  };
  const std::string home = "a.test/users/User1@a.test/msp/";
  describe("users: [User1, User2]");
  ASSERT_EQ(Start(), "");
  const std::string key = read(home + "keystore/priv_sk");
  EXPECT_THAT(read("a.test/.gitignore"), HasSubstr("\n/users/\n"));
  EXPECT_THAT(read("app/User1@a.test/msp/.gitignore"), HasSubstr("\n/keystore/priv_sk\n"));
  Query("A", {.channel = "cake", .chaincode = "slices", .arguments = {"Get"}});
  Query("A", {.channel = "bread", .chaincode = "slices", .arguments = {"Get"}});
  EXPECT_THAT(terminal_.str(), HasSubstr("grapevine-dev.yaml:2: write `name: cake` in place of bread"));
  EXPECT_THAT(terminal_.str(), HasSubstr("add `- {name: slices, channel: bread, path: FOLDER}`"));
  EXPECT_THAT(CorrectAuthority(network_->setup().plan.organizations[0], "", "sales"),
              HasSubstr("yaml:1: write `affiliations: [org1,"));
  ASSERT_TRUE(network_->AddUser({.name = "alice"}));
  for (const char* user : {"alice", "User2"}) {
    EXPECT_TRUE(is_served(user));
    ASSERT_TRUE(network_->RevokeUser({.name = user}));
    EXPECT_FALSE(is_served(user));
  }
  EXPECT_FALSE(network_->RevokeUser({.name = "Admin"}));
  EXPECT_FALSE(network_->RevokeUser({.name = "nobody"}));

  const std::string users =
      "root_name: root, users: [{name: Admin}, {name: User1, id: baker, attributes: {role: x, b: {ecert: false}}}, "
      "User2]";
  describe(users);
  ASSERT_EQ(Start(), "");
  const auto certificate = [&] { return msp::Certificate::FromPem(read(home + "signcerts/cert.pem")).value(); };
  EXPECT_EQ(certificate()->common_name(), "baker");
  EXPECT_THAT(certificate()->der(),
              HasSubstr(R"({"hf.Affiliation":"","hf.EnrollmentID":"baker","hf.Type":"client","role":"x"})"));
  EXPECT_FALSE(is_served("User2"));
  EXPECT_TRUE(is_served("User1"));
  ASSERT_TRUE(network_->RevokeUser({.name = "baker"}));
  EXPECT_FALSE(is_served("User1"));

  describe(users + ", ca: {subject: {CN: bakers-root}}");
  EXPECT_THAT(Start(), HasSubstr("--fresh"));
  ASSERT_EQ(Start({.is_fresh = true}), "");
  EXPECT_THAT(certificate()->issuer(), HasSubstr("bakers-root"));
  EXPECT_EQ(read(home + "keystore/priv_sk"), key);
  EXPECT_TRUE(is_served("User1"));
}

}  // namespace
}  // namespace grapevine::tools
