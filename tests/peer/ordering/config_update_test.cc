// Tests which signatures of a configuration update count towards a policy.
#include "ordering/config_update.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "common/policies.pb.h"
#include "ordering/ordering_world.h"
#include "ordering/test_channel.h"

namespace grapevine::ordering {
namespace {

// The update changes the anchor peers of an organisation whose policy Admins needs two of its administrators.
class UpdateSignatures : public ::testing::Test {
 protected:
  UpdateSignatures() {
    TestChannel channel;
    ::common::Config tree = RulesOfBlock(channel.blocks.genesis()).value()->tree;
    auto& group = tree.mutable_channel_group()->mutable_groups()->at("Application").mutable_groups()->at(own.msp_id);
    ::common::Policy& admins = *group.mutable_policies()->at("Admins").mutable_policy();
    auto policy = Decoded<::common::SignaturePolicyEnvelope>(admins.value());
    policy.mutable_rule()->mutable_n_out_of()->set_n(2);
    policy.mutable_rule()->mutable_n_out_of()->add_rules()->set_signed_by(0);
    admins.set_value(policy.SerializeAsString());
    const std::string list = testnet::IssueRevocationList(own.ca.issuer, {revoked.serial}, TestChannel::now());
    group.mutable_values()->at("MSP").set_value(testnet::MspValue(own, {list}));
    rules = MakeRules(kChannel, std::move(tree)).value();

    channel.blocks.NextConfig(
        {{.group = {"Application", own.msp_id}, .key = "AnchorPeers", .value = testnet::AnchorPeersValue({})}});
    update = Decoded<::common::ConfigUpdateEnvelope>(msp::TransactionData(channel.blocks.last_update()).value())
                 .config_update();
  }

  // Each signature has a nonce of its own, so no two of them are equal.
  bool IsAccepted(const std::vector<testnet::Member>& signers) const {
    ::common::ConfigUpdateEnvelope envelope;
    envelope.set_config_update(update);
    for (const testnet::Member& signer : signers) {
      const std::string label = std::to_string(envelope.signatures_size());
      ::common::ConfigSignature& signature = *envelope.add_signatures();
      signature.set_signature_header(testnet::MakeSignatureHeader(network, signer, label).SerializeAsString());
      signature.set_signature(signer.key.Sign(signature.signature_header() + update));
    }
    const auto next = ApplyUpdate(*rules, envelope, Decoded<::common::ConfigUpdate>(update));
    if (!next) {
      EXPECT_THAT(next.error().message, ::testing::HasSubstr("AnchorPeers not satisfied"));
    }
    return next.has_value();
  }

  const testnet::Network& network = TestChannel::network();
  const testnet::Organization& own = network.organizations().front();
  const testnet::Member first = own.admin();
  const testnet::Member second = network.Issue(own, testnet::Role::kAdmin, "second");
  const testnet::Member revoked = network.Issue(own, testnet::Role::kAdmin, "revoked");
  ChannelRulesPtr rules;
  std::string update;
};

TEST_F(UpdateSignatures, AnAdministratorCountsOnceHoweverOftenItSigns) {
  testnet::Member reencoded = first;
  reencoded.certificate += "\n";
  EXPECT_FALSE(IsAccepted({first}));
  EXPECT_FALSE(IsAccepted({first, first}));
  EXPECT_FALSE(IsAccepted({first, TestChannel::user(), first}));
  EXPECT_FALSE(IsAccepted({first, reencoded}));
  EXPECT_TRUE(IsAccepted({reencoded, second}));
  EXPECT_TRUE(IsAccepted({second, second, first}));
}

TEST_F(UpdateSignatures, AnUnfitSignatureNeitherCountsNorHidesOthers) {
  testnet::Member forged = second;
  forged.key = first.key;
  testnet::Member unknown = second;
  unknown.msp_id = "UnknownMSP";
  for (const testnet::Member& unfit :
       {forged, unknown, revoked, TestChannel::user(), network.organizations().back().admin()}) {
    SCOPED_TRACE(unfit.name + " of " + unfit.msp_id);
    EXPECT_FALSE(IsAccepted({first, unfit}));
    EXPECT_FALSE(IsAccepted({unfit, first}));
    EXPECT_TRUE(IsAccepted({unfit, first, second}));
  }
}

}  // namespace
}  // namespace grapevine::ordering
