// The edits of a channel's configuration, their updates, and the harm that their rehearsal finds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.h"
#include "client/decoding/config_changes.h"
#include "client/policy_text.h"
#include "orderer/configuration.pb.h"
#include "reconfig/harm.h"
#include "reconfig/organization_json.h"
#include "reconfig/random_changes.h"
#include "reconfig/signers.h"
#include "support/seeds.h"

namespace grapevine::tools::reconfig {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

class ConfigEditTest : public ::testing::Test {
 protected:
  static const testnet::Organization& Org(std::size_t number) { return ChangedNetwork().organizations()[number - 1]; }
  static const testnet::Organization& Orderers() { return ChangedNetwork().orderer_organization(); }
  static ClientUser UserOf(const testnet::Member& member) {
    return {member.SerializedIdentity().ToString(), crypto::PrivateKey::FromPem(member.key.PrivatePem()).value()};
  }
  static std::string ListRevoking(const testnet::Organization& organization, const testnet::Member& member) {
    return testnet::IssueRevocationList(organization.ca.issuer, {member.serial}, kChangeTime);
  }
  static std::string ErrorOf(const base::Result<void>& result) { return result ? "" : result.error().message; }

  void Begin(const ConfigGroup& channel) {
    current_ = RulesOf(channel);
    draft_ = {channel};
  }
  void SetUp() override { Begin(FirstConfiguration()); }

  void BeginWithBft() {
    Draft bft{FirstConfiguration(4)};
    std::vector<Consenter> consenters = ListConsenters(bft.channel);
    for (std::uint32_t i = 0; i < consenters.size(); ++i) {
      consenters[i].set_id(i + 1);
      consenters[i].set_identity(Orderers().nodes[i].certificate);
    }
    ::orderer::ConsensusType type;
    type.set_type("BFT");
    PutValue(bft.channel.mutable_groups()->at(kOrdererGroup), kConsensusTypeValue, type);
    PutConsenters(bft.channel, consenters);
    PutBftOption(bft.channel, BftOption::kBatchInterval, "200ms");
    PutBftOption(bft.channel, BftOption::kComplainTimeout, "20s");
    ASSERT_TRUE(AddCapability(bft, "channel", "V3_0"));
    Begin(bft.channel);
  }

  SignedUpdate Update() const { return ComputeUpdate("mychannel", current_->tree.channel_group(), draft_.channel); }
  Rehearsal Rehearsed() const { return Rehearse(*current_, Update(), kChangeTime).value(); }
  void Commit() { Begin(Rehearsed().next->tree.channel_group()); }
  msp::IdentityPtr MemberOf(const testnet::Member& member) const {
    return FindMember(*current_->config, member.SerializedIdentity().ToString());
  }

  // Returns the harm of the draft, and begins a new one.
  Harm HarmOf(const base::Result<void>& edited, const testnet::Member& signer = Org(1).admin()) {
    EXPECT_EQ(ErrorOf(edited), "");
    known_.signers = {MemberOf(signer)};
    Harm harm = FindHarm(*current_, *Rehearsed().next, known_);
    draft_ = {current_->tree.channel_group()};
    return harm;
  }
  std::string Difference() const {
    return nlohmann::json(DescribeConfigChanges(current_->tree.channel_group(), draft_.channel)).dump();
  }
  // Changes Org1's MSP as other tools can.
  void EditOwnMsp(const std::function<void(::msp::FabricMSPConfig&)>& edit) {
    ConfigGroup& group = *FindOrganizations(draft_.channel, kApplicationGroup, "Org1MSP").front();
    ::msp::FabricMSPConfig definition = MspOf(group);
    edit(definition);
    PutMsp(group, definition);
  }
  // Returns the certificate of a CA that Org1's root has signed. It begins a day after that root.
  static std::string IssueAuthority(const testnet::Issuer& subject) {
    const msp::CertificatePtr root = msp::Certificate::FromPem(Org(1).ca.certificate).value();
    testnet::CertificateRequest request;
    request.kind = testnet::CertificateKind::kAuthority;
    request.subject = subject.name;
    request.serial = "\x07";
    request.not_before = root->not_before() + std::chrono::days(1);
    request.not_after = root->not_after();
    return testnet::IssueCertificate(request, subject.key, Org(1).ca.issuer);
  }
  std::vector<std::string> Endpoints() const {
    return RulesOf(draft_.channel)->config->orderer_organizations().begin()->second.addresses;
  }

  ordering::ChannelRulesPtr current_;
  Draft draft_;
  Surroundings known_;
};

TEST_F(ConfigEditTest, ARandomUpdateGivesTheWantedConfigurationAndIsRecognisedInIt) {
  for (const std::uint64_t seed : testing::Seeds(5)) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    Begin(FirstConfiguration());
    for (int step = 0; step < 4; ++step) {
      const ConfigGroup wanted = draft_.channel = ChangeAtRandom(draft_.channel, random);
      const SignedUpdate update = Update();
      EXPECT_FALSE(HasUpdate(current_->tree.channel_group(), update.content));
      Commit();
      EXPECT_THAT(DescribeConfigChanges(wanted, draft_.channel), IsEmpty());
      EXPECT_TRUE(HasUpdate(draft_.channel, update.content));
      EXPECT_FALSE(Rehearse(*current_, update, kChangeTime));
    }
  }
}

TEST_F(ConfigEditTest, ARepeatedEditGivesNoUpdate) {
  const auto edit = [&] {
    const testnet::Member renewed = ChangedNetwork().Issue(Orderers(), testnet::Role::kOrderer, "renewed.example.com");
    for (const auto& done :
         {SetAnchorPeers(draft_, "Org1MSP", {"a:1", "[::1]:2"}), SetAcl(draft_, "event/Block", "Writers"),
          AddMember(draft_, Org(4)), AddRevocationLists(draft_, "Org4MSP", ListRevoking(Org(4), Org(4).users[1])),
          AddCapability(draft_, "Channel", "V3_0"),
          AddAuthorities(draft_, "Org2MSP", SuccessorOf(Org(2)).ca.certificate, false),
          RemoveOrganization(draft_, kApplicationGroup, "Org3MSP"),
          AlterOrderer(draft_, {.address = "127.0.0.1:7000",
                                .new_address = "localhost:7001",
                                .server_certificate = renewed.tls_certificate})}) {
      EXPECT_EQ(ErrorOf(done), "");
    }
  };
  edit();
  Commit();
  edit();
  EXPECT_FALSE(Update().content.has_write_set());
}

TEST_F(ConfigEditTest, AFileCollectsSignaturesAndTheMissingSignersAreNamed) {
  ASSERT_TRUE(AddMember(draft_, Org(4)));
  SignedUpdate update = ParseUpdateFile(Update().envelope.config_update()).value();
  ASSERT_TRUE(AddSignature(update.envelope, UserOf(Org(2).admin())));
  ASSERT_TRUE(AddSignature(update.envelope, UserOf(Org(1).users[1])));
  update = ParseUpdateFile(WrapUpdate(update, UserOf(Org(2).admin())).value()).value();
  const auto missing = Rehearse(*current_, update, kChangeTime).value().missing;
  const FurtherSigners further =
      FindFurtherSigners(*current_, ListSigners(*current_->config, update.envelope), missing);
  EXPECT_THAT(further.sufficient, ElementsAre("Org1MSP"));
  EXPECT_THAT(further.alternatives, ElementsAre("Org3MSP"));
  EXPECT_FALSE(CountsFor(*current_, *MemberOf(Org(1).users[1]), missing));
  ASSERT_TRUE(AddSignature(update.envelope, UserOf(Org(3).admin())));
  EXPECT_THAT(Rehearse(*current_, update, kChangeTime).value().missing, IsEmpty());
  EXPECT_FALSE(ParseUpdateFile(Org(1).ca.certificate));
  EXPECT_FALSE(ParseUpdateFile(""));
}

TEST_F(ConfigEditTest, NoPrivateKeyEntersAnUpdate) {
  const std::string key = Org(4).ca.issuer.key.PrivatePem();
  msp::MspFolder folder = testnet::LocalMspFolder(Org(4), Org(4).admin());
  folder["cacerts"].begin()->second += key;
  ASSERT_TRUE(AddOrganization(draft_, kApplicationGroup,
                              MakeOrganization(ReadPublicMsp(draft_, folder, "Org4MSP").value(), false).value()));
  ASSERT_TRUE(AddAuthorities(draft_, "Org1MSP", key + Org(4).tls_ca.certificate + key, true));
  EXPECT_THAT(Update().envelope.config_update(), Not(HasSubstr("PRIVATE")));

  ConfigGroup& group = *FindOrganizations(draft_.channel, kApplicationGroup, "Org4MSP").front();
  ::msp::FabricMSPConfig leaking = MspOf(group);
  *leaking.mutable_root_certs(0) += key;
  PutMsp(group, leaking);
  EXPECT_THAT(Rehearse(*current_, Update(), kChangeTime).error().message, HasSubstr("private key"));
}

TEST_F(ConfigEditTest, AnOrganisationIsReadFromTheJsonOfConfigtxgen) {
  auto printed = nlohmann::json::parse(R"({"groups": {}, "mod_policy": "Admins", "version": "0",
    "policies": {"Admins": {"mod_policy": "Admins", "version": "0", "policy": {"type": 1, "value": {"version": 0,
      "identities": [{"principal": {"msp_identifier": "Org4MSP", "role": "ADMIN"}, "principal_classification": "ROLE"}],
      "rule": {"n_out_of": {"n": 1, "rules": [{"signed_by": 0}]}}}}}},
    "values": {"MSP": {"mod_policy": "Admins", "version": "0", "value": {"type": 0, "config": {"name": "Org4MSP",
      "signing_identity": {"private_signer": {"key_material": "c2VjcmV0"}}, "fabric_node_ous": null}}}}})");
  printed["values"]["MSP"]["value"]["config"]["root_certs"] =
      nlohmann::json::array({base::EncodePaddedBase64(Org(4).ca.certificate)});
  const ConfigGroup group = ParseOrganizationJson(printed.dump()).value();
  EXPECT_EQ(ChannelPolicyText(group.policies().at("Admins").policy()), "OR('Org4MSP.admin')");
  EXPECT_THAT(MspOf(group).root_certs(), ElementsAre(Org(4).ca.certificate));
  EXPECT_FALSE(MspOf(group).has_signing_identity());
  EXPECT_FALSE(ParseOrganizationJson("{}"));
}

TEST_F(ConfigEditTest, ACaIsReplacedByAnAdministratorFromTheNewOne) {
  const testnet::Organization next = SuccessorOf(Org(1));
  ASSERT_TRUE(AddRevocationLists(draft_, "Org1MSP", ListRevoking(Org(1), Org(1).users[1])));
  ASSERT_TRUE(AddAuthorities(draft_, "Org1MSP", next.ca.certificate, false));
  EXPECT_THAT(draft_.notes, ElementsAre(HasSubstr("no longer pinned")));
  Commit();
  EXPECT_THAT(HarmOf(RemoveAuthorities(draft_, "Org1MSP", Org(1).ca.certificate, false)).lasting,
              ElementsAre(HasSubstr("no signer would still be an administrator of Org1MSP")));
  const Harm harm = HarmOf(RemoveAuthorities(draft_, "Org1MSP", Org(1).ca.certificate, false), next.admin());
  EXPECT_THAT(harm.lasting, IsEmpty());
  EXPECT_THAT(harm.passing, ElementsAre(HasSubstr("until they get a new one")));

  ASSERT_TRUE(
      ReplaceMsp(draft_, ReadPublicMsp(draft_, testnet::LocalMspFolder(Org(1), Org(1).admin()), "Org1MSP").value()));
  Commit();
  EXPECT_EQ(MemberOf(next.admin()), nullptr);
  EXPECT_EQ(MemberOf(Org(1).users[1]), nullptr);
  EXPECT_NE(MemberOf(Org(1).admin()), nullptr);
}

TEST_F(ConfigEditTest, AnMspInBothGroupsChangesInBoth) {
  ASSERT_TRUE(AddMember(draft_, Orderers()));
  Commit();
  ASSERT_TRUE(AddRevocationLists(draft_, "OrdererMSP", ListRevoking(Orderers(), Orderers().nodes[3])));
  EXPECT_EQ(Rehearsed().missing.size(), 2U);
}

TEST_F(ConfigEditTest, WrongArgumentsAreNamed) {
  EXPECT_THAT(ErrorOf(AddRevocationLists(draft_, "Org1MSP", ListRevoking(Org(2), Org(2).admin()))),
              HasSubstr("would revoke nothing"));
  EXPECT_THAT(ErrorOf(AddAuthorities(draft_, "Org1MSP", Org(2).admin().certificate, false)), HasSubstr("not a CA"));
  EXPECT_THAT(ErrorOf(AddMember(draft_, SuccessorOf(Org(1)))), HasSubstr("with another MSP"));
  EXPECT_THAT(ErrorOf(SetPolicy(draft_, "/Channel/Application/Org1/Admins", "ANY Admins")),
              HasSubstr("Org1MSP, Org2MSP"));
  EXPECT_THAT(ErrorOf(SetAnchorPeers(draft_, "Org1MSP", {"peer0"})), HasSubstr("has no port"));
  EXPECT_THAT(ErrorOf(SetBatchTimeout(draft_, "2")), HasSubstr("duration"));
  EXPECT_THAT(
      ErrorOf(AddOrderer(draft_, {.address = "127.0.0.1:1", .server_certificate = Org(1).nodes[0].tls_certificate})),
      HasSubstr("no TLS CA of an orderer organisation"));
  EXPECT_THAT(ErrorOf(AlterOrderer(draft_, {.address = "127.0.0.1:7000", .new_address = "elsewhere:7000"})),
              HasSubstr("cannot serve elsewhere:7000"));
}

TEST_F(ConfigEditTest, LastingHarmIsFound) {
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Org1MSP/Admins", "OR('Org1.admin')")).lasting,
              ElementsAre(HasSubstr("/Channel/Application/Org1MSP/Admins")));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Admins", "MAJORITY Admin")).lasting,
              Contains(HasSubstr("/Channel/Application/Admins")));
  EXPECT_THAT(HarmOf(AddCapability(draft_, "application", "V2_6")).lasting, ElementsAre(HasSubstr("V2_6")));
  EXPECT_THAT(HarmOf(SetBatchSize(draft_, {.max_bytes = 20'000})).lasting, ElementsAre(HasSubstr("below twice")));
  EXPECT_THAT(HarmOf(AddRevocationLists(draft_, "Org1MSP", ListRevoking(Org(1), Org(1).admin()))).lasting,
              ElementsAre(HasSubstr("administrator of Org1MSP")));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Writers", "OR('Org1MSP.member')")).lasting,
              ElementsAre(HasSubstr("orderers of OrdererMSP")));
  known_.block_signers = {Orderers().nodes[0].SerializedIdentity().ToString()};
  EXPECT_THAT(HarmOf(AddRevocationLists(draft_, "OrdererMSP", ListRevoking(Orderers(), Orderers().nodes[0]))).lasting,
              ElementsAre(HasSubstr("peers would refuse the blocks")));
  known_.block_signers.insert(Orderers().nodes[1].SerializedIdentity().ToString());
  const Harm one_of_two =
      HarmOf(AddRevocationLists(draft_, "OrdererMSP", ListRevoking(Orderers(), Orderers().nodes[0])));
  EXPECT_THAT(one_of_two.lasting, IsEmpty());
  EXPECT_THAT(one_of_two.passing, ElementsAre(HasSubstr("peers would refuse the blocks")));
}

TEST_F(ConfigEditTest, AFaultThatTheChannelHasAlreadyBlocksNoOtherChange) {
  ASSERT_TRUE(SetPolicy(draft_, "/Channel/Application/Org3MSP/Admins", "OR('Org3.admin')"));
  ASSERT_TRUE(SetAcl(draft_, "event/Block", "Missing"));
  Commit();
  const Harm harm = HarmOf(AddMember(draft_, Org(4)));
  EXPECT_THAT(harm.lasting, IsEmpty());
  EXPECT_THAT(harm.passing, IsEmpty());
}

TEST_F(ConfigEditTest, PassingHarmIsFound) {
  EXPECT_THAT(HarmOf(SetAcl(draft_, "event/Block", "Auditors")).passing,
              ElementsAre(HasSubstr("/Channel/Application/Auditors")));
  EXPECT_THAT(HarmOf(SetAcl(draft_, "event/Blocks", "Writers")).passing, ElementsAre(HasSubstr("protects nothing")));
  EXPECT_THAT(HarmOf(AddCapability(draft_, "application", "V2_5")).passing,
              ElementsAre(HasSubstr("until it is upgraded")));
  EXPECT_THAT(HarmOf(RemoveOrganization(draft_, kApplicationGroup, "Org3MSP")).passing,
              ElementsAre(HasSubstr("no peer has told")));
  known_.chaincodes = {DefaultTerms("free"), DefaultTerms("bound")};
  ::common::ApplicationPolicy policy;
  *policy.mutable_signature_policy() = ParsePolicyText("AND('Org1MSP.peer','Org3MSP.peer')").value();
  known_.chaincodes->back().set_validation_parameter(policy.SerializeAsString());
  EXPECT_THAT(HarmOf(RemoveOrganization(draft_, kApplicationGroup, "Org3MSP")).passing,
              ElementsAre(HasSubstr("chaincode bound")));
  ConfigGroup& group = draft_.channel.mutable_groups()->at(kOrdererGroup);
  auto consensus = ValueOf<::orderer::ConsensusType>(group, kConsensusTypeValue);
  consensus.set_state(::orderer::ConsensusType::STATE_MAINTENANCE);
  PutValue(group, kConsensusTypeValue, consensus);
  EXPECT_THAT(HarmOf({}).passing, ElementsAre(HasSubstr("maintenance")));

  const OrdererEdit renewal{.address = "127.0.0.1:7000", .server_certificate = Orderers().nodes[3].tls_certificate};
  EXPECT_THAT(HarmOf(AlterOrderer(draft_, renewal)).passing, IsEmpty());
  Begin(FirstConfiguration(1));
  EXPECT_THAT(HarmOf(AlterOrderer(draft_, renewal)).passing, ElementsAre(HasSubstr("may order nothing")));
  EXPECT_THAT(
      HarmOf(AddOrderer(draft_, {.address = "127.0.0.1:1", .server_certificate = renewal.server_certificate})).passing,
      ElementsAre(HasSubstr("may order nothing")));
}

TEST_F(ConfigEditTest, EveryCertificateOfATlsEntryIsShownTrustedAndRemovable) {
  const auto trusted = [&] { return current_->config->msp_manager().Find("Org1MSP")->tls_roots().size(); };
  EditOwnMsp([](auto& own) { *own.mutable_tls_root_certs(0) += Org(4).tls_ca.certificate; });
  EXPECT_THAT(Difference(), AllOf(HasSubstr("PEM block 2"), HasSubstr(Org(4).tls_ca.issuer.name.common_name)));
  Commit();
  EXPECT_EQ(trusted(), 2U);
  EXPECT_THAT(HarmOf(RemoveAuthorities(draft_, "Org1MSP", Org(4).tls_ca.certificate, true)).passing,
              ElementsAre(HasSubstr(Org(4).tls_ca.issuer.name.common_name)));
  ASSERT_TRUE(RemoveAuthorities(draft_, "Org1MSP", Org(1).tls_ca.certificate, true));
  Commit();
  EXPECT_THAT(ListMsps(draft_.channel).at("Org1MSP").tls_root_certs(), ElementsAre(Org(4).tls_ca.certificate));
}

TEST_F(ConfigEditTest, TheDifferenceHasTheHashOfWhatItCannotShowAndTheNameOfAnOu) {
  EditOwnMsp([](auto& own) { *own.mutable_root_certs(0) += "a remark\n"; });
  EXPECT_THAT(Difference(), AllOf(HasSubstr(R"("Application/Org1MSP/MSP")"), HasSubstr("bytes with the SHA-256")));
  ::common::OrganizationUnit unit;
  unit.set_msp_identifier("Org1MSP");
  unit.set_organizational_unit_identifier("sales");
  unit.set_certifiers_identifier("\x12\x34");
  ::common::SignaturePolicyEnvelope rule = ParsePolicyText("OR('Org1MSP.admin')").value();
  rule.mutable_identities(0)->set_principal_classification(::common::MSPPrincipal::ORGANIZATION_UNIT);
  rule.mutable_identities(0)->set_principal(unit.SerializeAsString());
  ::common::Policy policy;
  policy.set_type(::common::Policy::SIGNATURE);
  policy.set_value(rule.SerializeAsString());
  EXPECT_EQ(ChannelPolicyText(policy), "OR(OU 'sales' of Org1MSP (CA chain 1234...))");
}

TEST_F(ConfigEditTest, ABundleOfTlsCasInAFolderIsSplit) {
  msp::MspFolder folder = testnet::LocalMspFolder(Org(4), Org(4).admin());
  folder["tlscacerts"].begin()->second += Org(4).ca.issuer.key.PrivatePem() + Org(2).tls_ca.certificate;
  const ::msp::FabricMSPConfig definition = ReadPublicMsp(draft_, folder, "Org4MSP").value();
  EXPECT_THAT(definition.tls_root_certs(), ElementsAre(Org(4).tls_ca.certificate, Org(2).tls_ca.certificate));
  EXPECT_THAT(draft_.notes, IsEmpty());
}

TEST_F(ConfigEditTest, OneSignerCountsOnce) {
  const std::string two_orderers = "OutOf(2,'OrdererMSP.member','OrdererMSP.member')";
  for (const char* path : {kWritersPath, kBlockValidationPath})
    EXPECT_THAT(HarmOf(SetPolicy(draft_, path, two_orderers)).lasting, ElementsAre(HasSubstr(path)));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Writers", "MAJORITY Writers")).passing,
              AllOf(SizeIs(3), Each(HasSubstr("lose /Channel/Writers"))));

  const auto ask_for_two = [&] {
    return HarmOf(SetPolicy(draft_, "/Channel/Application/Org1MSP/Admins", "AND('Org1MSP.admin','Org1MSP.admin')"));
  };
  EXPECT_THAT(ask_for_two().lasting, IsEmpty());
  EditOwnMsp([](auto& own) {
    own.clear_fabric_node_ous();
    own.add_admins(Org(1).admin().certificate);
    own.add_admins(Org(1).admin().certificate);
  });
  Commit();
  EXPECT_THAT(ask_for_two().lasting,
              ElementsAre(HasSubstr("nobody could satisfy /Channel/Application/Org1MSP/Admins")));
  EditOwnMsp([](auto& own) { own.add_admins(Org(1).users[1].certificate); });
  Commit();
  EXPECT_THAT(ask_for_two().lasting, IsEmpty());
}

TEST_F(ConfigEditTest, EachRoleThatLosesReadingOrWritingIsNamed) {
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Org1MSP/Writers", "OR('Org1MSP.client')")).passing,
              ElementsAre(StartsWith("administrators of Org1MSP lose /Channel/Writers")));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Org2MSP/Readers", "OR('Org2MSP.admin')")).passing,
              ElementsAre(StartsWith("clients, peers of Org2MSP lose /Channel/Readers")));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, kReadersPath, "OR('OrdererMSP.member')")).passing,
              AllOf(SizeIs(3), Each(StartsWith("administrators, clients, peers of Org"))));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, kReadersPath, "OR('Org1MSP.member')")).passing,
              Contains(HasSubstr("orderers of OrdererMSP lose /Channel/Readers")));
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Org1MSP/Writers", "OR('Org1MSP.member')")).passing,
              IsEmpty());
}

TEST_F(ConfigEditTest, APolicyWithoutSignersAndALongBatchTimeoutAreQuestioned) {
  EXPECT_THAT(HarmOf(SetPolicy(draft_, "/Channel/Application/Admins", "OutOf(0,'Org1MSP.admin')")).passing,
              ElementsAre(HasSubstr("needs no signature")));
  EXPECT_THAT(HarmOf(SetBatchTimeout(draft_, "500h")).passing, ElementsAre(HasSubstr("may wait 500h")));
  EXPECT_THAT(HarmOf(SetBatchTimeout(draft_, "10s")).passing, IsEmpty());
}

TEST_F(ConfigEditTest, ACaThatInvalidatesTheCertificatesOfThePresentOneIsExplained) {
  const std::string renewed = IssueAuthority(Org(1).ca.issuer);
  EditOwnMsp([&](auto& own) { own.add_root_certs(renewed); });
  EXPECT_THAT(Rehearse(*current_, Update(), kChangeTime).error().message, HasSubstr("msp FOLDER"));
  EditOwnMsp([](auto& own) {
    own.mutable_root_certs()->DeleteSubrange(0, 1);
    own.clear_fabric_node_ous();
    own.mutable_fabric_node_ous()->set_enable(true);
    own.mutable_fabric_node_ous()->mutable_admin_ou_identifier()->set_organizational_unit_identifier("admin");
  });
  EXPECT_THAT(HarmOf({}).passing, Contains(HasSubstr("that begins before")));

  const Harm harm = HarmOf(AddAuthorities(draft_, "Org1MSP", IssueAuthority(Org(4).ca.issuer), false));
  EXPECT_THAT(harm.lasting, ElementsAre(HasSubstr("issues certificate authorities and may not issue identities")));
  EXPECT_THAT(harm.passing, ElementsAre(HasSubstr("are refused")));
}

TEST_F(ConfigEditTest, RemovingWhatIsAbsentFailsOnlyForANearMatch) {
  for (const char* name : {"Org3", "org3msp"})
    EXPECT_THAT(ErrorOf(RemoveOrganization(draft_, kApplicationGroup, name)), HasSubstr("did you mean Org3MSP"));
  EXPECT_THAT(ErrorOf(RemoveOrderer(draft_, {.address = "127.0.0.1:7001"})), HasSubstr("but 127.0.0.1:7000"));
  EXPECT_THAT(ErrorOf(RemoveAuthorities(draft_, "Org1MSP", IssueAuthority(Org(1).ca.issuer), false)),
              HasSubstr("another with the subject"));
  const auto lacks_target = [&](const base::Result<void>& done) {
    return done && std::exchange(draft_.lacks_target, false);
  };
  EXPECT_TRUE(lacks_target(RemoveOrganization(draft_, kApplicationGroup, "Org4MSP")));
  EXPECT_TRUE(lacks_target(RemoveOrderer(draft_, {.address = "elsewhere:7000"})));
  EXPECT_TRUE(lacks_target(RemoveAuthorities(draft_, "Org1MSP", Org(2).ca.certificate, false)));
  EXPECT_FALSE(Update().content.has_write_set());
}

TEST_F(ConfigEditTest, EndpointsFollowTheirOrderersAndTheCapability) {
  ConfigGroup& organization = *FindOrganizations(draft_.channel, kOrdererGroup, "OrdererMSP").front();
  organization.mutable_values()->erase(kEndpointsValue);
  PutAddresses(draft_.channel, kGlobalAddressesValue, {"127.0.0.1:7000", "127.0.0.1:7010", "127.0.0.1:7020"});
  ASSERT_TRUE(AddOrderer(draft_, {.address = "localhost:1",
                                  .endpoint = "localhost:2",
                                  .server_certificate = Orderers().nodes[3].tls_certificate}));
  EXPECT_THAT(Endpoints(), IsEmpty());
  ASSERT_TRUE(AddCapability(draft_, "channel", "V3_0"));
  ASSERT_TRUE(RemoveOrderer(draft_, {.address = "127.0.0.1:7010"}));
  ASSERT_TRUE(AddOrderer(draft_, {.address = "127.0.0.1:7010",
                                  .omits_endpoint = true,
                                  .server_certificate = Orderers().nodes[1].tls_certificate}));
  ASSERT_TRUE(AlterOrderer(draft_, {.address = "localhost:1", .new_address = "127.0.0.1:3"}));
  EXPECT_THAT(Endpoints(), ElementsAre("127.0.0.1:7000", "127.0.0.1:7020", "127.0.0.1:2"));
}

TEST_F(ConfigEditTest, BftGetsItsOptionsAndItsBlockValidation) {
  BeginWithBft();
  const auto revoke = [&](std::size_t i) {
    return AddRevocationLists(draft_, "OrdererMSP", ListRevoking(Orderers(), Orderers().nodes[i]));
  };
  EXPECT_THAT(HarmOf(revoke(0)).passing, ElementsAre(HasSubstr("127.0.0.1:7000 do not count")));
  ASSERT_TRUE(revoke(0));
  EXPECT_THAT(HarmOf(revoke(1)).lasting, ElementsAre(HasSubstr("BlockValidation")));
  EXPECT_THAT(HarmOf(SetBatchTimeout(draft_, "20s")).lasting, ElementsAre(HasSubstr("request_complain_timeout")));
  ASSERT_TRUE(SetBatchTimeout(draft_, "1s"));
  EXPECT_THAT(
      Difference(),
      HasSubstr(
          R"({"added":["1s"],"path":"Orderer/ConsensusType/metadata/request_batch_max_interval","removed":["200ms"]})"));
  const testnet::Member added = ChangedNetwork().Issue(Orderers(), testnet::Role::kOrderer, "fifth.example.com");
  ASSERT_TRUE(AddOrderer(
      draft_, {.address = "127.0.0.1:1", .server_certificate = added.tls_certificate, .identity = added.certificate}));
  Commit();
  EXPECT_EQ(ListConsenters(draft_.channel).back().id(), 5U);
  EXPECT_THAT(ChannelPolicyText(ChildOf(draft_.channel, kOrdererGroup).policies().at("BlockValidation").policy()),
              AllOf(StartsWith("OutOf(4, "), HasSubstr("fifth.example.com")));
  ASSERT_TRUE(SetPolicy(draft_, kBlockValidationPath, "ANY Writers"));
  EXPECT_THAT(Rehearse(*current_, Update(), kChangeTime).error().message, HasSubstr("quorum of the consenters"));
}

}  // namespace
}  // namespace grapevine::tools::reconfig
