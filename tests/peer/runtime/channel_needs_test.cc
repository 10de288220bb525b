// An operator learns what a channel needs and the peer lacks, before a switch and afterwards.
#include "node/applications/channel_needs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "chaincode/definition.h"
#include "common/configtx.pb.h"
#include "common/policies.pb.h"
#include "crypto/hash.h"
#include "datafolder/fabric_import_world.h"
#include "datafolder/takeover/preparation.h"
#include "datafolder/takeover/shared_folder.h"
#include "runtime/needs_check.h"
#include "runtime/operations_peer.h"
#include "state/memory_state.h"
#include "support/whole_file.h"

namespace grapevine::runtime {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class ChannelNeedsTest : public FabricImportWorld {
 protected:
  ChannelNeedsTest() {
    configuration_.shared_folder = from_;
    configuration_.data_folder = datafolder::OwnPartOf(from_);
    configuration_.organization = "Org1MSP";
  }

  void PutBlock(std::uint64_t file, const std::string& block) const {
    std::string record;
    ledger::AppendRecord(record, ledger::ParseBlock(block).value());
    std::ofstream(BlockFile(from_, file)) << record;
  }
  // Gives the Fabric peer a recorded chain, with one block in each file.
  void UseChain(const std::string& name, std::uint64_t max_height = UINT64_MAX) const {
    for (std::uint64_t i = 0; i < max_height; ++i) {
      const auto path =
          grapevine::testing::TestData() / "validation" / name / "blocks" / (std::to_string(i) + ".block");
      if (!std::filesystem::exists(path)) return;
      PutBlock(i, grapevine::testing::WholeFile(path));
    }
  }
  // Gives it a chain with an Idemix organisation whose key fails its check.
  void UseChainWithUnknownIdemixKey() const {
    const std::string name = "agreement/idemix-member-signs";
    UseChain(name);
    std::string block =
        grapevine::testing::WholeFile(grapevine::testing::TestData() / "validation" / name / "blocks/3.block");
    block[block.find("RevocationHandle")] = 'r';
    PutBlock(3, block);
  }
  std::vector<std::string> Check(std::uint64_t max_bytes = kMaxSearchedBlockBytes) {
    std::vector<std::string> rules;
    for (const auto& finding : CheckChannelNeeds(files_, configuration_, max_bytes)) {
      EXPECT_NE(finding.severity, config::Severity::kError);
      rules.push_back(finding.rule);
    }
    return rules;
  }
  std::vector<std::string> Unmet(const std::vector<std::string>& declared_labels) const {
    node::PeerAbilities peer;
    for (const std::string& label : declared_labels) peer.declared = peer.declared.With(label + ":0", label);
    std::vector<std::string> lines;
    for (const node::UnmetNeed& need : node::FindUnmetNeeds(channels_, peer)) lines.push_back(need.ToString());
    return lines;
  }
  void Approve(const std::string& channel, const std::string& name, const std::string& package_id) {
    channels_[channel].config = config_;
    channels_[channel].chaincodes[name].package_hash = chaincode::HashOfPackageValue(package_id);
  }

  config::Configuration configuration_;
  const msp::ChannelConfigPtr config_ = msp::ChannelConfig::FromBlock(world_.blocks.genesis()).value();
  node::NeedsByChannel channels_;
};

TEST_F(ChannelNeedsTest, AnUnknownIdemixKeyIsNamedInAChainOfAnySizeUntilItIsTakenOver) {
  UseChain("agreement/idemix-member-signs");
  EXPECT_THAT(Check(), IsEmpty());
  UseChainWithUnknownIdemixKey();
  EXPECT_THAT(Check(), ElementsAre(HasSubstr("MSP 'Org3MSP': its Idemix key fails its check")));
  files_.read.clear();
  EXPECT_THAT(Check(0), ElementsAre(HasSubstr("not its chaincodes"), HasSubstr("Idemix key")));
  EXPECT_FALSE(files_.read.contains("blockfile_000000"));
  configuration_.validation.enabled = false;
  EXPECT_THAT(Check(), IsEmpty());
  configuration_.validation.enabled = true;
  std::filesystem::create_directories(datafolder::ChainsFolder(configuration_.data_folder) + "/mychannel");
  EXPECT_THAT(Check(), IsEmpty());
}

TEST_F(ChannelNeedsTest, AConfigurationThatOnlyOlderReleasesLoadIsAppliedAndNamed) {
  ::common::ConfigGroup channel = testnet::ChannelGroup(world_.network, world_.UnreachableChannel());
  ::common::SignaturePolicyEnvelope negative;
  negative.mutable_rule()->mutable_n_out_of()->set_n(-1);
  ::common::Policy& policy = *(*channel.mutable_policies())["Odd"].mutable_policy();
  policy.set_type(::common::Policy::SIGNATURE);
  policy.set_value(negative.SerializeAsString());
  const auto named = HasSubstr("channel mychannel: policy /Channel/Odd has a negative threshold");

  const auto peer = world_.Start(world_.Options(0, 0, "own"));
  ASSERT_TRUE(world_.Join(*peer, testnet::GenesisBlock("mychannel", channel, world_.loop.WallNow())));
  EXPECT_THAT(CheckHealth(*peer), Contains(::testing::Field(&FailedCheck::reason, named)));
  EXPECT_THAT(CheckOwnChannels(files_, peer->configuration()),
              ElementsAre(::testing::Field(&config::ConfigFinding::rule, named)));
  EXPECT_THAT(CheckOwnChannels(files_, peer->configuration(), 0),
              ElementsAre(::testing::Field(&config::ConfigFinding::rule, HasSubstr("were not checked"))));
}

TEST_F(ChannelNeedsTest, TheOldLifecycleIsNamedAlsoAfterTheCapabilityIsRaised) {
  UseChain("legacy", 2);  // Block 1 removes the capability.
  EXPECT_THAT(Check(), ElementsAre(HasSubstr("without the application capability V2_0")));
  UseChain("legacy");
  EXPECT_THAT(Check(), Contains(HasSubstr("has Fabric 1.4's lifecycle")));
  EXPECT_THAT(Check(), Not(Contains(::testing::ContainsRegex("V2_0|collection"))));
}

TEST_F(ChannelNeedsTest, AnUnknownCapabilityIsNamed) {
  testnet::ChannelOptions options = world_.UnreachableChannel();
  options.application_capability = "V9_9";
  PutBlock(0, testnet::BlockMaker(world_.network, options).genesis());
  EXPECT_THAT(Check(), ElementsAre(HasSubstr("capability 'V9_9' is not known")));
}

TEST_F(ChannelNeedsTest, TheCheckAndThePreparationFindADeclaredPackageThatIsNotApproved) {
  const std::string torn = Records().back().substr(0, 100);
  std::ofstream(BlockFile(from_, 0), std::ios::app) << torn;
  configuration_.declared_chaincodes.emplace_back().label = "labcc";
  configuration_.declared_chaincodes.back().address = "localhost:9999";
  EXPECT_THAT(Check(), IsEmpty());  // The approved package is installed too.
  std::filesystem::remove_all(from_ / "lifecycle");
  EXPECT_THAT(Check(), ElementsAre(HasSubstr("approved another package than the declared labcc:")));
  const auto prepared = datafolder::PrepareTakeOver(
      files_, {.from = from_, .to = to_, .organization = "Org1MSP", .state_database = "goleveldb", .min_free_bytes = 0},
      {});
  channels_.emplace("mychannel", prepared.value().at(0).needs.value());
  EXPECT_THAT(Unmet({"labcc"}), ElementsAre(StartsWith("chaincode 'labcc' is not executed")));
  configuration_.organization = "Org3MSP";
  EXPECT_THAT(Check(), ElementsAre(HasSubstr("has approved no package")));
}

TEST_F(ChannelNeedsTest, OnlyAnUnusedPackageWithTheChaincodesNameIsAnAlarm) {
  Approve("first", "basic", "approved:0");
  EXPECT_THAT(Unmet({}), IsEmpty());
  EXPECT_THAT(Unmet({"approved", "basic_2"}), IsEmpty());
  for (const char* label : {"basic", "basic_1.0", "basic-v2"}) {
    EXPECT_THAT(Unmet({label}), ElementsAre(StartsWith("chaincode 'basic' is not executed"))) << label;
  }
  for (const char* label : {"other", "basic2", "basic_audit", "basic-1155", "basic_"}) {
    EXPECT_THAT(Unmet({label}), ElementsAre(StartsWith("warning: "))) << label;
  }
  Approve("second", "basic", "basic:0");
  EXPECT_THAT(Unmet({"basic"}), IsEmpty());
}

TEST_F(ChannelNeedsTest, APackageForTheNextSequenceIsAWarning) {
  Approve("first", "basic", "basic_1:0");
  Approve("second", "basic", "basic_1:0");
  channels_["first"].chaincodes["basic"].next_package_hash = chaincode::HashOfPackageValue("basic_2:0");
  EXPECT_THAT(Unmet({"basic_2"}), ElementsAre(StartsWith("warning: "), StartsWith("warning: ")));
  EXPECT_THAT(Unmet({"basic_0", "basic_2"}), Contains(HasSubstr("basic_2:0 is approved only for a next sequence")));
  EXPECT_THAT(Unmet({"basic_3"}), Contains(StartsWith("chaincode 'basic' is not executed")));
}

TEST_F(ChannelNeedsTest, AStagedUpgradeSaysNothingAboutAnotherChaincode) {
  Approve("first", "basic", "basic_1:0");
  Approve("first", "elsewhere", "elsewhere_1:0");
  channels_["first"].chaincodes["basic"].next_package_hash = chaincode::HashOfPackageValue("next:0");
  EXPECT_THAT(Unmet({"basic_1", "next"}), IsEmpty());
  EXPECT_THAT(Unmet({"basic_1", "next", "stray"}), ElementsAre(HasSubstr("declared package stray:0")));
  EXPECT_THAT(Unmet({"next"}), ElementsAre(HasSubstr("'basic' lacks its approved package")));
  // The operator may declare the new package before approving it.
  EXPECT_THAT(Unmet({"basic_1", "basic_2"}), IsEmpty());
}

TEST_F(ChannelNeedsTest, AnUnreadChannelExcusesAPackageButNoCapability) {
  Approve("first", "basic", "approved:0");
  channels_["second"].config = base::Fail(base::ErrorCode::kInvalid, "unknown capability");
  const auto unmet = node::FindUnmetNeeds(channels_, {.declared = chaincode::PackageList().With("basic:0", "basic")},
                                          /*is_complete=*/false);
  EXPECT_FALSE(unmet.at(0).is_certain);
  EXPECT_TRUE(unmet.at(1).is_certain);
}

TEST_F(ChannelNeedsTest, AnUnjoinedChannelIsNotSearchedBeforeEachStart) {
  UseChainWithUnknownIdemixKey();
  std::filesystem::create_directories(configuration_.data_folder + "/grapevine");
  std::ofstream(configuration_.data_folder + "/grapevine/incarnation") << "1";
  EXPECT_THAT(Check(), IsEmpty());
}

TEST_F(ChannelNeedsTest, APeerWithOnlyAnEarlierPackageIsLeftBehindUntilTheChaincodeIsGivenUp) {
  state::BlockChanges changes;
  const auto nothing = [](const auto&) { return std::optional<std::string>(); };
  const auto put = [&](const std::string& key, const std::string& value) {
    changes.updates["_lifecycle"].keys.Set({.key = key, .value = value});
    return base::Result<void>();
  };
  const auto put_hash = [&](const std::string& key, const std::string& value) {
    changes.updates[state::HashedNamespace("_lifecycle", "_implicit_org_Org1MSP")].keys.Set(
        {.key = crypto::Sha256(key).ToString(), .value = crypto::Sha256(value).ToString()});
    return base::Result<void>();
  };
  ASSERT_TRUE(chaincode::WriteDefinition(nothing, put, "basic", {.sequence = 3, .parameters = {}}));
  const auto after_approving = [&](std::int64_t sequence, const std::string& package_id, const std::string& installed) {
    EXPECT_TRUE(chaincode::WriteApproval(nothing, put_hash, "basic", sequence, {}, package_id));
    state::MemoryState approved;
    approved.Apply(changes);
    return node::FindLeftBehind(node::ReadChannelNeeds(approved, config_, "Org1MSP").value(),
                                chaincode::PackageList().With("unrelated:0", "unrelated").With(installed, "basic"));
  };
  EXPECT_THAT(after_approving(1, "basic:1", "basic:1"), ElementsAre(HasSubstr("has not approved sequence 3")));
  EXPECT_THAT(after_approving(1, "basic:1", "basic:0"), IsEmpty());
  EXPECT_THAT(after_approving(3, "basic:3", "basic:1"), ElementsAre(HasSubstr("lacks the package of sequence 3")));
  EXPECT_THAT(after_approving(3, "basic:1", "basic:1"), IsEmpty());
  EXPECT_THAT(after_approving(3, "", "basic:1"), IsEmpty());
}

TEST_F(ChannelNeedsTest, PluginsOfTheCurrentDefinitionAreWarnings) {
  chaincode::Definition definition{.sequence = 1, .parameters = {}};
  definition.parameters.validation.set_validation_plugin("own-vscc");
  definition.parameters.endorsement.set_endorsement_plugin("own-escc");
  state::BlockChanges changes;
  changes.updates["lscc"].keys.Set({.key = "basic", .value = "\n\5basic"});
  const auto put = [&](const std::string& key, const std::string& value) {
    changes.updates["_lifecycle"].keys.Set({.key = key, .value = value});
    return base::Result<void>();
  };
  ASSERT_TRUE(
      chaincode::WriteDefinition([](const auto&) { return std::optional<std::string>(); }, put, "basic", definition));
  state::MemoryState defined;
  defined.Apply(changes);
  channels_.emplace("first", node::ReadChannelNeeds(defined, config_, "Org1MSP").value());
  const auto validation = StartsWith("warning: chaincode 'basic' has the validation plugin 'own-vscc'");
  EXPECT_THAT(Unmet({}), ElementsAre(validation));
  Approve("first", "basic", "basic:0");
  EXPECT_THAT(Unmet({"basic"}), ElementsAre(validation, HasSubstr("endorsement plugin 'own-escc'")));
}

}  // namespace
}  // namespace grapevine::runtime
