// What a peer does with the channels and chaincodes that its configuration declares.
#include "node/channels/declarations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "chaincode/connection.h"
#include "chaincode/definition.h"
#include "common/policies.pb.h"
#include "config/source.h"
#include "crypto/hash.h"
#include "launching/service_package.h"
#include "node/serving/serving_rule.h"
#include "operations/operations_text.h"
#include "runtime/needs_check.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "standalone/orderer.h"
#include "support/paths.h"
#include "testnet/chaincode_definition.h"
#include "wire/field_writer.h"

namespace grapevine::runtime {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The peer's time is the test's.
class DeclarationsTest : public ::testing::Test {
 protected:
  DeclarationsTest() { Write("my.block", world_.blocks.genesis()); }
  void Write(const std::string& name, const std::string& content) { std::ofstream(world_.folder / name) << content; }
  std::string OtherGenesis(const std::string& name) const {
    testnet::ChannelOptions options = world_.UnreachableChannel();
    options.name = name;
    ++options.max_message_count;
    return testnet::BlockMaker(world_.network, options).genesis();
  }
  void Restart(const std::string& channels, const std::string& chaincodes = "[]") {
    config::ConfigValues values = config::ReadCoreYaml("grapevine: {channels: " + channels + "}").value();
    config::OverrideFromEnvironment({{"CORE_GRAPEVINE_CHAINCODES", chaincodes}}, values);
    config::Configuration read = config::ReadConfiguration(values).configuration;
    config::ResolvePaths(world_.folder, read);
    RealPeerOptions options = world_.Options(0, 0, "peer");
    options.configuration.declared_channels = read.declared_channels;
    options.configuration.declared_chaincodes = read.declared_chaincodes;
    options.opens_in_background = true;
    // The configured orderer is down, and would keep a new channel from becoming ready.
    options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
      applied.orderers.addresses.clear();
      applied.orderers.organizations.clear();
    };
    peer_.reset();
    peer_ = world_.Start(std::move(options));
  }
  bool Until(const std::function<bool()>& is_done) { return world_.loop.RunUntil(is_done, test::kDeadline); }
  bool Validates(const std::string& name) {
    return Until([&] { return peer_->FindInvocable(name) != nullptr; });
  }
  std::vector<std::string> AwaitErrors(std::size_t count) {
    EXPECT_TRUE(Until([&] { return peer_->declarations()->Errors().size() == count; }));
    return peer_->declarations()->Errors();
  }
  // Passes the time that a starting channel waits for other peers.
  std::vector<FailedCheck> SettledReadiness() {
    CheckReadiness(*peer_);
    world_.manual_time.Advance(node::ServingRule::kOrganizationsWait);
    return CheckReadiness(*peer_);
  }
  void Commit(const testnet::Invocation& invocation) {
    const std::uint64_t number = world_.blocks.height();
    world_.Offer(*peer_, number, world_.blocks.Invoke({invocation}));
  }
  // Approves the definition that testnet::CommitDefinition makes. The block has only the hashes of the approval.
  void Approve(const std::string& name, const std::string& package_id) {
    using wire::FieldWriter;
    ::common::ApplicationPolicy policy;
    policy.set_channel_config_policy_reference("/Channel/Application/Endorsement");
    chaincode::Parameters parameters;
    parameters.endorsement.set_version("1");
    parameters.endorsement.set_endorsement_plugin("escc");
    parameters.validation.set_validation_plugin("vscc");
    parameters.validation.set_validation_parameter(policy.SerializeAsString());
    FieldWriter hashed_writes;
    const auto put = [&](const std::string& key, const std::string& value) {
      hashed_writes.Bytes(
          2, FieldWriter().Bytes(1, crypto::Sha256(key).view()).Bytes(3, crypto::Sha256(value).view()).Take());
      return base::Result<void>();
    };
    const auto get = [](const std::string&) { return std::optional<std::string>(); };
    ASSERT_TRUE(chaincode::WriteApproval(get, put, name, 1, parameters, package_id));
    const std::string collection =
        FieldWriter().Bytes(1, "_implicit_org_Org1MSP").Bytes(2, hashed_writes.Take()).Take();
    const std::string name_space = FieldWriter().Bytes(1, "_lifecycle").Bytes(3, collection).Take();
    Commit({.chaincode = "_lifecycle",
            .version = "syscc",
            .arguments = {"Approve"},
            .results = FieldWriter().Bytes(2, name_space).Take()});
  }
  std::size_t packages() { return peer_->chaincode_host().packages().list()->labels().size(); }

  test::PeerWorld world_;
  std::unique_ptr<RealPeer> peer_;
};

TEST_F(DeclarationsTest, JoinsAndInstallsAndKeepsWhatIsNoLongerDeclared) {
  Write("file.tgz", MakeServicePackage("file", "localhost:9998").value());
  Restart("[{name: mychannel, block: my.block}]", "[{package: file.tgz}, {label: basic, address: 'localhost:9999'}]");
  EXPECT_EQ(CheckReadiness(*peer_).size(), 3U);
  ASSERT_TRUE(Validates("mychannel") && Until([&] { return packages() == 2; }));
  EXPECT_THAT(SettledReadiness(), IsEmpty());
  Restart("[]", "[{package: file.tgz}]");
  ASSERT_TRUE(Validates("mychannel") && Until([&] { return peer_->declarations()->Awaited().empty(); }));
  EXPECT_THAT(peer_->declarations()->Errors(), IsEmpty());
  EXPECT_EQ(packages(), 2U);
}

TEST_F(DeclarationsTest, APackageIsATroubleOnlyWhileAnotherOneIsApproved) {
  Restart("[{name: mychannel, block: my.block}]",
          "[{label: basic, address: '127.0.0.1:" + std::to_string(test::FreePort()) + "'}]");
  ASSERT_TRUE(Validates("mychannel") && Until([&] { return packages() == 1; }));
  ASSERT_THAT(SettledReadiness(), IsEmpty());
  Commit(testnet::CommitDefinition("basic", {}));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !ListUnmetNeeds(*peer_).empty(); }));
  EXPECT_THAT(CheckHealth(*peer_), IsEmpty());
  Approve("basic", "basic:00");
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !CheckHealth(*peer_).empty(); }));
  EXPECT_THAT(CheckHealth(*peer_).at(0).reason, HasSubstr("approved another package"));
  EXPECT_THAT(CheckReadiness(*peer_), IsEmpty());
  Approve("basic", peer_->declarations()->packages().labels().begin()->first);
  EXPECT_TRUE(world_.AdvanceUntil([&] { return ListUnmetNeeds(*peer_).empty(); }));
}

TEST_F(DeclarationsTest, AMissingChannelDelaysReadinessForALimitedTime) {
  Restart("[{name: mychannel, block: my.block}, {name: second, block: second.block}]");
  ASSERT_TRUE(Validates("mychannel"));
  EXPECT_THAT(AwaitErrors(1), ElementsAre(HasSubstr("second.block")));
  EXPECT_THAT(SettledReadiness(), ElementsAre(::testing::Field(&FailedCheck::reason, HasSubstr("channel 'second'"))));
  world_.manual_time.Advance(Declarations::kReadinessWait);
  EXPECT_THAT(CheckReadiness(*peer_), IsEmpty());
  ShowTroubles(*peer_);
  EXPECT_EQ(peer_->metrics().Snapshot().at("grapevine_declared_channel_missing{channel=\"second\"}"), 1);
  EXPECT_EQ(peer_->metrics().Snapshot().at("grapevine_troubles{component=\"channel\"}"), 1);
}

TEST_F(DeclarationsTest, WrongEntriesAreNamedAndStopNothingElse) {
  Write("empty", "");
  std::string damaged = OtherGenesis("damaged");
  damaged[damaged.find("BatchSize")] = 'b';
  Write("damaged", damaged);
  Restart(
      "[{name: a, block: empty}, {name: b, block: my.block}, {name: c}, {name: d, orderers: [localhost]},"
      " {name: damaged, block: damaged}, {block: my.block}, {name: mychannel, block: my.block}]",
      "[{package: my.block}, {label: a}, {label: a/b, address: 'localhost:1'}, {label: 'a\"', address: "
      "'localhost:1'}]");
  EXPECT_THAT(AwaitErrors(10),
              ElementsAre(HasSubstr("my.block': not a chaincode package"), HasSubstr("a label and an address"),
                          HasSubstr("invalid label 'a/b'"), HasSubstr("quotes"), HasSubstr("empty': not a genesis"),
                          HasSubstr("belongs to channel 'mychannel'"), HasSubstr("exactly one of"),
                          HasSubstr("orderer 'localhost'"), HasSubstr("is damaged"), HasSubstr("needs a name")));
  ASSERT_TRUE(Validates("mychannel"));
  EXPECT_THAT(SettledReadiness(), IsEmpty());
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
}

TEST_F(DeclarationsTest, AnotherGenesisBlockIsAnErrorAndChangesNothing) {
  Restart("[{name: mychannel, block: my.block}]");
  ASSERT_TRUE(Validates("mychannel"));
  Write("my.block", OtherGenesis("mychannel"));
  Restart("[{name: mychannel, block: my.block}]");
  EXPECT_THAT(AwaitErrors(1), ElementsAre(HasSubstr("differs from the stored block 0")));
  EXPECT_EQ(peer_->declarations()->Troubles().size(), 1U);
  world_.Offer(*peer_, 1, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*peer_, 2));
  Write("my.block", world_.blocks.genesis());
  world_.manual_time.Advance(Declarations::kFirstRetry);
  AwaitErrors(0);
}

TEST_F(DeclarationsTest, AsksTheOrderersInTurnUntilOneHasTheChannel) {
  const testnet::Organization& organization = world_.network.orderer_organization();
  const testnet::Member& member = organization.nodes.front();
  const auto open = [&](const char* folder) {
    return standalone::Orderer::Open(
               {.loop = world_.manual_time, .workers = world_.workers, .files = world_.files, .log = world_.log},
               {.msp_id = organization.msp_id,
                .msp = testnet::LocalMspFolder(organization, member),
                .tls_certificate = member.tls_certificate,
                .tls_key = member.tls_key.PrivatePem(),
                .listen_address = "127.0.0.1:0",
                .data_folder = (world_.folder / folder).string()})
        .value();
  };
  const auto first = open("first");
  const auto second = open("second");
  Write("ca.pem", organization.tls_ca.certificate);
  Restart(fmt::format("[{{name: mychannel, orderers: ['{}', '{}'], caCertsFile: ca.pem}}]", first->endpoint(),
                      second->endpoint()));
  EXPECT_THAT(AwaitErrors(1), ElementsAre(HasSubstr("does not have the channel; orderer " + second->endpoint())));
  second->JoinChannel(base::Bytes(world_.blocks.genesis()), [](const base::Result<std::string>&) {});
  ASSERT_TRUE(Until([&] { return second->height("mychannel") == 1; }));
  world_.manual_time.Advance(Declarations::kFirstRetry);
  ASSERT_TRUE(Validates("mychannel"));
  EXPECT_THAT(peer_->declarations()->Errors(), IsEmpty());
  CheckReadiness(*peer_);
  EXPECT_TRUE(Until([&] { return peer_->FindChannel("mychannel")->progress().is_compared; }))
      << "a declared orderer tells the chain's height";
}

TEST_F(DeclarationsTest, ASnapshotIsNeededOnlyForTheJoin) {
  std::filesystem::copy(testing::TestData() / "data-folder-2/snapshots/completed/mychannel/21", world_.folder / "21");
  Restart("[{name: mychannel, snapshot: '21'}]");
  ASSERT_TRUE(Validates("mychannel"));
  EXPECT_EQ(peer_->FindLedger("mychannel")->height(), 22U);
  Restart("[{name: mychannel, snapshot: gone}]");
  EXPECT_THAT(AwaitErrors(1), ElementsAre(HasSubstr("gone")));
  EXPECT_THAT(peer_->declarations()->Troubles(), IsEmpty());
  EXPECT_THAT(peer_->declarations()->Awaited(), IsEmpty());
}

TEST_F(DeclarationsTest, AChannelThatWasLeftHasNoGauges) {
  Restart("[{name: mychannel, block: my.block}]");
  ASSERT_TRUE(Validates("mychannel"));
  const auto has_gauge = [&] {
    return PrometheusText(peer_->metrics(), [&](const std::string& name) { return peer_->HasChannel(name); })
        .contains("grapevine_judged_height{");
  };
  EXPECT_TRUE(has_gauge());
  ASSERT_TRUE(peer_->LeaveChannel("mychannel"));
  EXPECT_FALSE(has_gauge());
  EXPECT_FALSE(peer_->declarations()->IsMissing("mychannel"));
}

// Channels hold approvals of such ids, so this one must never change.
TEST(ServicePackageTest, HasTheSameIdInEveryRelease) {
  const auto package = chaincode::ParsePackage(MakeServicePackage("basic", "org1-basic:9999").value()).value();
  EXPECT_EQ(chaincode::ConnectionOf(package, "").value().address, "org1-basic:9999");
  EXPECT_EQ(package.id, "basic:e9be477df065fa1e0608b079699034545c5c4a3592b3fc0999f112c08d2010cf");
}

}  // namespace
}  // namespace grapevine::runtime
