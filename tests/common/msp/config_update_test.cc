// A configuration follows its predecessor only by an update that Fabric's peers accept.
#include "msp/config_update.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/error_cause.h"
#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "msp/block_verifier.h"
#include "msp/idemix_vectors.h"
#include "orderer/configuration.pb.h"
#include "testnet/block_maker.h"
#include "wire/field_writer.h"

namespace grapevine::msp {
namespace {

using ::common::ConfigGroup;
using ::testing::AllOf;
using ::testing::HasSubstr;

// The certificates of this network have expired long ago, which does not matter to an update.
const testnet::Network& ExpiredNetwork() {
  static const testnet::Network network({.lifetime = std::chrono::hours(48), .organizations = 3});
  return network;
}

ConfigGroup& GroupAt(ConfigGroup& root, const std::vector<std::string>& path) {
  ConfigGroup* group = &root;
  for (const std::string& name : path) group = &(*group->mutable_groups())[name];
  return *group;
}

std::string CapabilityValue(const std::string& name) {
  ::common::Capabilities capabilities;
  (*capabilities.mutable_capabilities())[name];
  return capabilities.SerializeAsString();
}

// Holds the parts of a valid update, which a test alters before Outcome puts them together.
class ConfigUpdateRules : public ::testing::Test {
 protected:
  ConfigUpdateRules() { Begin({{org1, "AnchorPeers", testnet::AnchorPeersValue({})}}); }

  testnet::BlockMaker NewChain() const { return {network, testnet::LoopbackChannel(network, 7050)}; }

  void Begin(const std::vector<testnet::ConfigChange>& changes) {
    testnet::BlockMaker blocks = NewChain();
    current = ChannelConfig::FromBlock(blocks.genesis()).value()->tree();
    next = ChannelConfig::FromBlock(blocks.NextConfig(changes)).value()->tree();
    ::common::ConfigUpdateEnvelope envelope;
    ASSERT_TRUE(envelope.ParseFromString(std::string(TransactionData(blocks.last_update()).value())));
    ASSERT_TRUE(update.ParseFromString(envelope.config_update()));
    signers = {own.admin()};
    surplus = {};
  }
  // The configurations before and after the update both get the change.
  void EditBoth(const std::function<void(ConfigGroup&)>& edit) {
    edit(*current.mutable_channel_group());
    edit(*next.mutable_channel_group());
  }
  // The update removes a member from the group at `path`, or adds an empty group.
  void BeginMembers(const std::vector<std::string>& path, const std::function<void(ConfigGroup&)>& edit) {
    next = current;
    next.set_sequence(1);
    ConfigGroup& group = GroupAt(*next.mutable_channel_group(), path);
    edit(group);
    group.set_version(1);
    *update.mutable_read_set() = current.channel_group();
    *update.mutable_write_set() = next.channel_group();
    SignByAll();
  }
  void SignByAll() {
    signers = {network.orderer_organization().admin()};
    for (const testnet::Organization& organization : network.organizations()) signers.push_back(organization.admin());
  }

  ::common::ConfigUpdateEnvelope Signed() const {
    ::common::ConfigUpdateEnvelope envelope = surplus;
    envelope.set_config_update(update.SerializeAsString() + appended);
    for (const testnet::Member& signer : signers) {
      const std::string label = std::to_string(envelope.signatures_size());
      ::common::ConfigSignature& signature = *envelope.add_signatures();
      signature.set_signature_header(testnet::MakeSignatureHeader(network, signer, label).SerializeAsString());
      signature.set_signature(signer.key.Sign(signature.signature_header() + envelope.config_update()));
    }
    return envelope;
  }
  ChannelConfigPtr Current() const {
    return ChannelConfig::FromEnvelope("mychannel", wire::FieldWriter().Bytes(1, current.SerializeAsString()).Take())
        .value();
  }
  std::string Envelope() const {
    const std::string last_update =
        testnet::MakeEnvelope(testnet::MakeChannelHeader(type, "", {}), {}, Signed().SerializeAsString(), nullptr);
    return wire::FieldWriter().Bytes(1, next.SerializeAsString()).Bytes(2, last_update).Take();
  }
  // Returns "valid", or the reason of the refusal.
  std::string Outcome() const {
    const auto checked = CheckNextConfig(*Current(), Envelope());
    EXPECT_TRUE(checked || checked.error().cause == base::ErrorCause::kRefusedUpdate);
    return checked ? "valid" : checked.error().message;
  }
  std::string OutcomeWith(std::vector<testnet::Member> members) {
    signers = std::move(members);
    return Outcome();
  }
  ::common::ConfigValue& AnchorsIn(ConfigGroup* root) {
    return (*GroupAt(*root, org1).mutable_values())["AnchorPeers"];
  }

  const testnet::Network& network = ExpiredNetwork();
  const testnet::Organization& own = network.organizations().front();
  const std::vector<std::string> org1 = {"Application", "Org1MSP"};
  ::common::Config current;
  ::common::Config next;
  ::common::ConfigUpdate update;
  std::string appended;  // follows the encoding of the update
  ::common::HeaderType type = ::common::CONFIG_UPDATE;
  ::common::ConfigUpdateEnvelope surplus;  // has signatures that precede those of `signers`
  std::vector<testnet::Member> signers;
};

TEST_F(ConfigUpdateRules, OnlyTheElementsPolicyAuthorises) {
  EXPECT_EQ(Outcome(), "valid");
  const auto refusal = AllOf(HasSubstr("[Value]  /Channel/Application/Org1MSP/AnchorPeers not satisfied"),
                             HasSubstr("mod_policy is /Channel/Application/Org1MSP/Admins"));
  EXPECT_THAT(OutcomeWith({}), refusal);
  EXPECT_THAT(OutcomeWith({network.orderer_organization().nodes[0], network.orderer_organization().admin()}), refusal);
  EXPECT_THAT(OutcomeWith({own.users[1], network.organizations()[1].admin()}), refusal);
}

TEST_F(ConfigUpdateRules, EachElementThatLacksSignaturesIsListed) {
  Begin({{org1, "AnchorPeers", ""}, {{"Application"}, "ACLs", ""}, {{"Orderer"}, "BatchSize", ""}});
  ::common::Config result;
  const auto missing = ApplyUpdate(*Current(), current, Signed(), update, result).value();
  ASSERT_EQ(missing.size(), 2U);
  EXPECT_EQ(missing[0].element, "[Group]  /Channel/Application");
  EXPECT_EQ(missing[0].policy, "/Channel/Application/Admins");
  EXPECT_EQ(missing[1].element, "[Value]  /Channel/Orderer/BatchSize");
  EXPECT_EQ(missing[1].policy, "/Channel/Orderer/Admins");
  EXPECT_TRUE(GroupAt(*result.mutable_channel_group(), {"Application"}).values().contains("ACLs"));
  EXPECT_THAT(OutcomeWith({own.admin(), network.orderer_organization().admin()}), HasSubstr("not satisfied"));
  signers.push_back(network.organizations()[2].admin());
  EXPECT_EQ(Outcome(), "valid");
}

TEST_F(ConfigUpdateRules, AnAdministratorCountsOnceAndAnUnfitSignatureIsSkipped) {
  const testnet::Member first = own.admin();
  const testnet::Member second = network.Issue(own, testnet::Role::kAdmin, "second");
  const testnet::Member revoked = network.Issue(own, testnet::Role::kAdmin, "revoked");
  const std::string list = testnet::IssueRevocationList(own.ca.issuer, {revoked.serial}, network.config().not_before);
  ::common::SignaturePolicyEnvelope two;
  two.ParseFromString(GroupAt(*current.mutable_channel_group(), org1).policies().at("Admins").policy().value());
  two.mutable_rule()->mutable_n_out_of()->set_n(2);
  two.mutable_rule()->mutable_n_out_of()->add_rules()->set_signed_by(0);
  EditBoth([&](ConfigGroup& root) {
    GroupAt(root, org1).mutable_policies()->at("Admins").mutable_policy()->set_value(two.SerializeAsString());
    GroupAt(root, org1).mutable_values()->at("MSP").set_value(testnet::MspValue(own, {list}));
  });
  testnet::Member reencoded = first;
  reencoded.certificate += "\n";
  EXPECT_EQ(OutcomeWith({reencoded, second}), "valid");
  testnet::Member forged = second;
  forged.key = first.key;
  testnet::Member unknown = second;
  unknown.msp_id = "UnknownMSP";
  for (const testnet::Member& unfit : {first, reencoded, forged, unknown, revoked, own.users[1]}) {
    SCOPED_TRACE(unfit.name + " of " + unfit.msp_id);
    EXPECT_THAT(OutcomeWith({first, unfit}), HasSubstr("AnchorPeers not satisfied"));
    EXPECT_EQ(OutcomeWith({unfit, first, second}), "valid");
  }
}

TEST_F(ConfigUpdateRules, OnlyTheCurrentConfigurationKnowsTheSigners) {
  const testnet::Network others({.seed = 2});
  Begin({{org1, "MSP", testnet::MspValue(others.organizations()[0])}});
  EXPECT_EQ(Outcome(), "valid");
  EXPECT_THAT(OutcomeWith({others.organizations()[0].admin()}), HasSubstr("Org1MSP/MSP not satisfied"));
}

TEST_F(ConfigUpdateRules, AnAnonymousSignerCounts) {
  EditBoth([&](ConfigGroup& root) {
    GroupAt(root, org1).mutable_values()->at("MSP").set_value(IdemixDefinition("Org1MSP"));
  });
  AnchorsIn(current.mutable_channel_group()).set_mod_policy("Readers");
  EXPECT_THAT(OutcomeWith({}), HasSubstr("not satisfied"));
  const IdemixSigner member;
  ::common::ConfigSignature& signature = *surplus.add_signatures();
  signature.set_signature_header(wire::FieldWriter().Bytes(1, SerializeIdentity("Org1MSP", member.id_bytes())).Take());
  signature.set_signature(member.Sign("another message"));
  EXPECT_THAT(Outcome(), HasSubstr("not satisfied"));
  appended = update.SerializeAsString();
  update.Clear();
  signature.set_signature(member.Sign(signature.signature_header() + appended));
  EXPECT_EQ(Outcome(), "valid");
}

TEST_F(ConfigUpdateRules, EachBrokenRuleIsNamed) {
  const auto written = [&]() -> ::common::ConfigValue& { return AnchorsIn(update.mutable_write_set()); };
  const auto stated = [&]() -> ::common::ConfigValue& { return AnchorsIn(next.mutable_channel_group()); };
  const std::vector<std::pair<const char*, std::function<void()>>> cases = {
      {"configuration 0 does not follow configuration 0", [&] { next.set_sequence(0); }},
      {"configuration 2 does not follow configuration 0", [&] { next.set_sequence(2); }},
      {"ConfigUpdate for channel 'other'", [&] { update.set_channel_id("other"); }},
      {"illegal characters", [&] { GroupAt(*update.mutable_write_set(), {"a_b"}); }},
      {"but was in the read set", [&] { GroupAt(*update.mutable_read_set(), {"Absent"}); }},
      {"be at version 1, but it is currently at version 0", [&] { update.mutable_read_set()->set_version(1); }},
      {"delta set was empty", [&] { update.clear_write_set(); }},
      {"error unmarshalling SignatureHeader", [&] { surplus.add_signatures()->set_signature_header("\x0a"); }},
      {"mod_policy not set", [&] { written().clear_mod_policy(); }},
      {"path element at 1 is invalid", [&] { written().set_mod_policy("a//b"); }},
      {"to version 2, but key is at version 0", [&] { written().set_version(2); }},
      {"to version 1, but key is at version 1", [&] { AnchorsIn(current.mutable_channel_group()).set_version(1); }},
      {"but key does not exist",
       [&] { GroupAt(*current.mutable_channel_group(), org1).mutable_values()->erase("AnchorPeers"); }},
      {"missing policy Nobody", [&] { AnchorsIn(current.mutable_channel_group()).set_mod_policy("Nobody"); }},
      {"result in [Value]  /Channel/Application/Org1MSP/AnchorPeers", [&] { stated().set_mod_policy("Readers"); }},
      {"result in [Value]  /Channel/Application/Org1MSP/AnchorPeers", [&] { stated().MergeFromString("\x78\x01"); }},
      {"result in [Group]  /Channel", [&] { next.mutable_channel_group()->set_version(1); }},
      {"result in [Policy] /Channel/Readers",
       [&] { next.mutable_channel_group()->mutable_policies()->erase("Readers"); }},
      {"result in [Value]  /Channel/Consortium",
       [&] { (*next.mutable_channel_group()->mutable_values())["Consortium"]; }},
      {"does not decode", [&] { stated().set_value("\x0a"), written().set_value("\x0a"); }},
      {"no well-formed CONFIG_UPDATE", [&] { type = ::common::CONFIG; }}};
  for (const auto& [reason, alter] : cases) {
    Begin({{org1, "AnchorPeers", testnet::AnchorPeersValue({})}});
    alter();
    EXPECT_THAT(Outcome(), HasSubstr(reason));
  }
  const std::string alone = wire::FieldWriter().Bytes(1, next.SerializeAsString()).Take();
  EXPECT_THAT(CheckNextConfig(*Current(), alone).error().message, HasSubstr("last_update is missing"));
  EXPECT_THAT(CheckNextConfig(*Current(), "").error().message, HasSubstr("no common.ConfigEnvelope"));
}

TEST_F(ConfigUpdateRules, SomeThingsNeverChange) {
  for (const char* name : {"Application", "Orderer"}) {
    BeginMembers({}, [&](ConfigGroup& root) { root.mutable_groups()->erase(name); });
    EXPECT_THAT(Outcome(), HasSubstr("section, but new config does not"));
  }
  BeginMembers({}, [](ConfigGroup& root) { GroupAt(root, {"Consortiums"}).set_mod_policy("Admins"); });
  EXPECT_THAT(Outcome(), HasSubstr("no consortiums section, but new config does"));
  Begin({{org1, "MSP", IdemixDefinition("OtherMSP")}});
  EXPECT_THAT(Outcome(), HasSubstr("org Org1MSP attempted to change MSP ID from Org1MSP to OtherMSP"));
}

TEST_F(ConfigUpdateRules, AMigrationNeedsOnlyTheChannelsCapability) {
  ::orderer::ConsensusType bft;
  bft.set_type("BFT");
  Begin({{{"Orderer"}, "ConsensusType", bft.SerializeAsString()}});
  SignByAll();
  EXPECT_EQ(Outcome(), "valid");
  EditBoth([](ConfigGroup& root) {
    root.mutable_values()->at("Capabilities").set_value(CapabilityValue("V1_3"));
    GroupAt(root, {"Orderer", "OrdererOrg"}).mutable_values()->erase("Endpoints");
    // Below V1_4_3, an administrator is no NodeOU.
    testnet::Organization plain = ExpiredNetwork().orderer_organization();
    plain.has_node_ous = false;
    GroupAt(root, {"Orderer", "OrdererOrg"}).mutable_values()->at("MSP").set_value(testnet::MspValue(plain));
    GroupAt(root, {"Application"}).clear_groups();
  });
  EXPECT_THAT(Outcome(), HasSubstr("change consensus type from etcdraft to BFT"));
}

TEST_F(ConfigUpdateRules, Version3NeedsTheEndpointsOfEachOrdererOrganisation) {
  Begin({{{}, "Capabilities", CapabilityValue("V3_0")}});
  SignByAll();
  EXPECT_EQ(Outcome(), "valid");
  EditBoth([](ConfigGroup& root) { GroupAt(root, {"Orderer", "OrdererOrg"}).mutable_values()->erase("Endpoints"); });
  EXPECT_THAT(Outcome(), HasSubstr("it must have 'Endpoints'"));
}

TEST_F(ConfigUpdateRules, AModPolicyMayBeAbsoluteOrLeadDownwards) {
  for (const char* path : {"/Channel/Application/Org2MSP/Admins", "/Channel.Application/Org2MSP/Admins"}) {
    AnchorsIn(current.mutable_channel_group()).set_mod_policy(path);
    EXPECT_THAT(OutcomeWith({own.admin()}), HasSubstr("not satisfied"));
    EXPECT_EQ(OutcomeWith({network.organizations()[1].admin()}), "valid");
  }
  GroupAt(*current.mutable_channel_group(), {"Application"}).set_mod_policy("Org1MSP/Admins");
  BeginMembers({"Application"}, [](ConfigGroup& group) { group.mutable_groups()->erase("Org2MSP"); });
  EXPECT_EQ(OutcomeWith({own.admin()}), "valid");
}

TEST_F(ConfigUpdateRules, EmptyModPoliciesAreFilledEvenByTheUpdateThatRemovesTheCapability) {
  BeginMembers({"Orderer"}, [](ConfigGroup& group) { group.mutable_values()->erase("Capabilities"); });
  AnchorsIn(current.mutable_channel_group()).clear_mod_policy();
  EXPECT_EQ(Outcome(), "valid");
}

TEST_F(ConfigUpdateRules, UnknownFieldsTravelWithTheirElement) {
  const std::string unknown = "\x78\x01\x82\x01\x01x\x8d\x01wxyz";
  ASSERT_TRUE(AnchorsIn(update.mutable_write_set()).MergeFromString(unknown));
  EXPECT_THAT(Outcome(), HasSubstr("differs"));
  ASSERT_TRUE(AnchorsIn(next.mutable_channel_group()).MergeFromString(unknown));
  EditBoth([&](ConfigGroup& root) { ASSERT_TRUE(root.MergeFromString(unknown)); });
  EXPECT_EQ(Outcome(), "valid");
}

// Every writer of the channel can have such an update ordered.
TEST_F(ConfigUpdateRules, NewElementsThatNoGroupListsChangeOnlyTheSequence) {
  next = current;
  next.set_sequence(1);
  *update.mutable_write_set() = update.read_set();
  std::string group;
  for (int depth = 0; depth < 500; ++depth) {
    const std::string entry = wire::FieldWriter().Bytes(1, "a").Element(2, group + "\x2a\x01x").Take();
    group = wire::FieldWriter().Element(2, entry).Take();
  }
  appended = wire::FieldWriter().Element(3, group).Take();
  EXPECT_EQ(OutcomeWith({}), "valid");
}

TEST_F(ConfigUpdateRules, TheMembersOfAConsortiumSignForIt) {
  const std::vector<std::string> member = {"Consortiums", "Sample", "Org1MSP"};
  ConfigGroup& root = *current.mutable_channel_group();
  GroupAt(root, org1).mutable_values()->erase("AnchorPeers");
  GroupAt(root, {"Consortiums"}).set_mod_policy("Admins");
  GroupAt(root, {"Consortiums", "Sample"}).set_mod_policy("Admins");
  GroupAt(root, member) = GroupAt(root, org1);
  root.mutable_groups()->erase("Application");
  BeginMembers(member, [](ConfigGroup& group) { group.mutable_policies()->erase("Endorsement"); });
  EXPECT_EQ(OutcomeWith({own.admin()}), "valid");
}

TEST_F(ConfigUpdateRules, AMemberMustHaveSignedTheTransaction) {
  const auto outcome = [&](const testnet::Member& creator, const testnet::Member& signer) {
    const auto header = testnet::MakeChannelHeader(::common::CONFIG, "mychannel", {});
    return CheckConfigTransaction(
        *Current(),
        testnet::MakeEnvelope(header, testnet::MakeSignatureHeader(network, creator, ""), Envelope(), &signer));
  };
  const testnet::Member& orderer = network.orderer_organization().nodes[0];
  const testnet::Network others({.seed = 2});
  EXPECT_TRUE(outcome(orderer, orderer));
  EXPECT_FALSE(outcome(orderer, own.admin()));
  EXPECT_FALSE(outcome(others.peer(0, 0), others.peer(0, 0)));
}

TEST_F(ConfigUpdateRules, ABlockIsCheckedUnlessItIsOlderThanTheConfiguration) {
  testnet::BlockMaker blocks = NewChain();
  const std::string first = blocks.NextConfig({{org1, "AnchorPeers", ""}}, {});
  const std::string second = blocks.NextConfig({{org1, "AnchorPeers", ""}});
  EXPECT_EQ(VerifyBlock(*Current(), 1, first).error().code, base::ErrorCode::kDenied);
  EXPECT_EQ(VerifyBlock(*Current(), 2, second).error().code, base::ErrorCode::kUnavailable);
  const ChannelConfigPtr joined = ChannelConfig::FromBlock(first).value();
  EXPECT_TRUE(VerifyBlock(*joined, 1, first));
  EXPECT_TRUE(VerifyBlock(*joined, 2, second));
}

TEST_F(ConfigUpdateRules, AConfigurationMustBeAloneInItsBlock) {
  const std::string ordinary = NewChain().Next();
  const std::string config = NewChain().NextConfig({{org1, "AnchorPeers", ""}});
  BlockView block = ParseBlock(ordinary).value();
  block.transactions.push_back(ParseBlock(config)->transactions.front());
  BlockSigners known;
  EXPECT_THAT(VerifyBlock(*Current(), 1, block, known).error().message, HasSubstr("must be alone in its block"));
}

}  // namespace
}  // namespace grapevine::msp
