// Validation stops at an ML-DSA signature that OpenSSL cannot verify only if a code depends on it.
#include "validation/unverified_signers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "common/policies.pb.h"
#include "crypto/ml_dsa.h"
#include "ledger/block.h"
#include "msp/block.h"
#include "msp/certificate_maker.h"
#include "msp/msp_principal.pb.h"
#include "state/memory_state.h"
#include "support/paths.h"
#include "validation/golden_folder.h"

namespace grapevine::validation::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class UnverifiedSigners : public ::testing::Test {
 protected:
  using Rule = ::common::SignaturePolicy;
  // These are the indexes of the principals.
  static constexpr int kPeer = 0;
  static constexpr int kClient = 1;
  static constexpr int kMember = 2;

  static Rule By(int principal) {
    Rule rule;
    rule.set_signed_by(principal);
    return rule;
  }
  static Rule OutOf(int n, const std::vector<Rule>& rules) {
    Rule rule;
    rule.mutable_n_out_of()->set_n(n);
    for (const Rule& one : rules) *rule.mutable_n_out_of()->add_rules() = one;
    return rule;
  }
  static GoldenFolder Chain(const std::string& name) {
    return GoldenFolder(grapevine::testing::TestData() / "validation" / "agreement" / name);
  }

  msp::IdentityPtr Good(const char* unit) const {
    msp::CertificateSpec spec;
    spec.organizational_units = {unit};
    return manager_->Find("TestMSP")->Deserialize(msp::Issue(root_, spec).pem()).value();
  }
  msp::IdentityPtr InDoubt(const char* unit) const {
    const msp::IdentityPtr form = Good(unit);
    return std::make_shared<const msp::Identity>(form->msp_id(), form->certificate(), form->identifier(),
                                                 std::vector<msp::OrganizationalUnit>(), form->hash(),
                                                 base::Fail(base::ErrorCode::kDenied, "the remedy"), std::vector{form});
  }

  // Returns why validation stops, or nothing.
  std::string Stop(const Rule& rule, const TransactionSigners& signers) const {
    ::common::SignaturePolicyEnvelope envelope;
    *envelope.mutable_rule() = rule;
    for (const auto type : {::common::MSPRole::PEER, ::common::MSPRole::CLIENT, ::common::MSPRole::MEMBER}) {
      ::common::MSPRole role;
      role.set_msp_identifier("TestMSP");
      role.set_role(type);
      envelope.add_identities()->set_principal(role.SerializeAsString());
    }
    const msp::PolicyPtr policy = msp::MakeSignaturePolicy(envelope.SerializeAsString(), manager_).value();
    const auto decided = CheckNeedsNoUnverified(*policy, *manager_, signers);
    return decided ? "" : decided.error().message;
  }
  static TransactionSigners Of(std::vector<msp::IdentityPtr> endorsers) {
    return {.creator = nullptr, .endorsers = std::move(endorsers)};
  }

  const msp::TestIdentity root_ = msp::MakeRoot(msp::CaSpec("root"));
  const msp::MspManagerPtr manager_ =
      msp::MspManager::Create({msp::Msp::Create(msp::MakeMspConfig({root_}), msp::MspVersion::kV1_4_3).value()})
          .value();
};

TEST_F(UnverifiedSigners, StopOnlyWhereTheyDecide) {
  EXPECT_EQ(Stop(By(kPeer), Of({InDoubt("peer")})), "its code depends on an endorser of MSP 'TestMSP', but the remedy");
  EXPECT_EQ(Stop(By(kPeer), Of({InDoubt("peer"), Good("peer")})), "") << "it is satisfied anyway";
  EXPECT_EQ(Stop(OutOf(2, {By(kPeer), By(kClient)}), Of({InDoubt("peer")})), "") << "it fails anyway";
  EXPECT_EQ(Stop(By(kPeer), Of({InDoubt("client")})), "");
  EXPECT_NE(Stop(OutOf(2, {By(kPeer), By(kPeer)}), Of({InDoubt("peer"), InDoubt("peer")})), "");
}

// The policy fails with neither and with both, because the pair uses the peer up. It holds with the peer alone.
TEST_F(UnverifiedSigners, EveryCombinationCounts) {
  const Rule rule = OutOf(2, {OutOf(0, {OutOf(2, {By(kClient), By(kPeer)})}), By(kPeer)});
  EXPECT_NE(Stop(rule, Of({InDoubt("client"), InDoubt("peer")})), "");
}

TEST_F(UnverifiedSigners, AnUnverifiedEndorsementCountsOnceAndInItsPlace) {
  const Rule rule = OutOf(2, {By(kMember), By(kPeer)});
  TransactionSigners signers = Of({Good("peer")});
  signers.unverified_endorsements = {{.position = 1, .endorser = Good("client"), .reason = {}}};
  EXPECT_EQ(Stop(rule, signers), "");
  signers.unverified_endorsements[0].position = 0;
  EXPECT_NE(Stop(rule, signers), "");

  signers = Of({});
  signers.unverified_endorsements.assign(2, {.position = 0, .endorser = Good("peer"), .reason = {}});
  EXPECT_EQ(Stop(rule, signers), "");
}

TEST_F(UnverifiedSigners, AnAuthorityAboveAnIntermediateOrForTlsNeverStops) {
  EXPECT_EQ(Chain("ml-dsa-root").ValidateAll(), "");
  EXPECT_EQ(Chain("ml-dsa-tls-root").ValidateAll(), "");
}

TEST_F(UnverifiedSigners, TheConfigurationNamesWhatOpenSslCannotUse) {
  const auto troubles = [](const char* name) {
    return msp::ChannelConfig::FromBlock(Chain(name).blocks().at(2)).value()->troubles();
  };
  EXPECT_THAT(troubles("tls-root-with-surplus"), ::testing::ElementsAre(HasSubstr("OpenSSL cannot read the TLS CA")));
  for (const char* name : {"ml-dsa-root", "ml-dsa-intermediate", "ml-dsa-tls-root"}) {
    EXPECT_EQ(troubles(name).size(), crypto::HasMlDsa() ? 0U : 1U) << name;
  }
}

TEST_F(UnverifiedSigners, MembersOfSuchAnAuthorityGetFabricsCodesOrStopTheChain) {
  const GoldenFolder chain = Chain("ml-dsa-intermediate");
  const std::string as_endorser = chain.ValidateAll();
  msp::BlockView block = msp::ParseBlock(chain.blocks().back()).value();
  block.transactions = {block.transactions.at(1)};
  const state::MemoryState state;
  const TransactionIds ids;
  const auto config = msp::ChannelConfig::FromBlock(chain.blocks().at(2)).value();
  ChainValidator validator(state, chain.database(), ids.Finder(), {block.header.number, {}, config});
  const auto as_creator = validator.Validate(base::Bytes(ledger::SerializeBlock(block)));
  if (crypto::HasMlDsa()) {
    EXPECT_EQ(as_endorser, "");
    EXPECT_TRUE(as_creator);
    return;
  }
  EXPECT_THAT(as_endorser, AllOf(HasSubstr("an endorser of MSP 'Org3MSP'"), HasSubstr("use the archive")));
  ASSERT_FALSE(as_creator);
  EXPECT_THAT(as_creator.error().message, AllOf(HasSubstr("its creator of MSP 'Org3MSP'"), HasSubstr("the archive")));
}

}  // namespace
}  // namespace grapevine::validation::testing
