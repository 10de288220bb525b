// Failed endorsement policies are explained as of their blocks, on chains that Fabric's peers have validated.
#include "client/decoding/policy_explainer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "cli/validating_peer.h"
#include "committer/empty_state.h"
#include "crypto/hash.h"
#include "dev/calls/remedies.h"
#include "state/memory_state.h"
#include "validation/chain_validator.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;

// Offers blocks but no keys, as a Fabric peer does.
class OnlyBlocks final : public committer::testing::EmptyState {
 public:
  explicit OnlyBlocks(committer::ValidatedBlocks blocks) : blocks_(std::move(blocks)) {}
  std::uint64_t height() const override { return blocks_.height(); }
  base::Result<base::Bytes> Read(std::uint64_t number) const override { return blocks_.Read(number); }
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView, base::ByteView) const override {
    return base::Fail(base::ErrorCode::kInvalid, "no state");
  }

 private:
  committer::ValidatedBlocks blocks_;
};

class PolicyExplainerTest : public ValidatingPeer {
 protected:
  committer::ValidatedBlocks Ledger() const { return peer_->FindChannel("mychannel")->committer()->blocks(); }

  // Expects that the earlier state has the metadata of each key that the block writes.
  static void ExpectSameMetadata(const validation::ParsedBlock& block, const state::StateReader& state,
                                 const EarlierState& earlier) {
    const auto compare = [&](const std::string& name_space, const auto& set) {
      for (const state::KeyWrite& write : set.writes) {
        EXPECT_EQ(earlier.MetadataOf(name_space, write.key).value(), state.MetadataOf(name_space, write.key).value())
            << "block " << block.number() << ", " << name_space << " " << base::ToHex(write.key);
      }
    };
    for (const validation::Transaction& transaction : block.transactions) {
      if (!transaction.results) continue;
      for (const state::NamespaceSet& set : transaction.results->namespaces) {
        compare(std::string(set.name), set);
        for (const auto& one : set.collections) compare(state::HashedNamespace(set.name, one.name), one);
      }
    }
    EXPECT_FALSE(earlier.has_guessed());
  }

  // Validates the chain again, and expects the same failures from what the complete ledger has. Returns their number.
  std::size_t ExpectExplainedAsValidated(const committer::StateView& ledger) const {
    state::MemoryState state;
    const auto has_id = [&](base::ByteView id, std::uint64_t height) {
      return Ledger().Until(height).FindTransaction(id).has_value();
    };
    validation::ChainValidator validator(state, state::StateDatabase::kLevelDb, has_id, {});
    EarlierState earlier(ledger, {});
    PolicyExplainer explainer(ledger);
    std::size_t failures = 0;
    for (std::uint64_t number = 0; number < height_; ++number) {
      const base::Bytes block = ledger.Read(number).value();
      earlier.MoveTo(number);
      ExpectSameMetadata(validation::ParsedBlock::Parse(block).value(), state, earlier);
      state.Apply(validator.Validate(block).value());
      for (const validation::PolicyFailure& failure : validator.policy_failures()) {
        const json explained = explainer.Explain({number, failure.transaction});
        EXPECT_EQ(explained.value("failed", ""), validation::NameOfPolicy(failure)) << number << explained;
        EXPECT_FALSE(explained.contains("note")) << explained;
        ++failures;
      }
    }
    return failures;
  }

  std::size_t ExpectExplainedWithAndWithoutState(const std::string& chain) {
    Follow(chain);
    ExpectExplainedAsValidated(OnlyBlocks(Ledger()));
    return ExpectExplainedAsValidated(Ledger());
  }

  std::string TextAt(state::Version place) const { return PolicyExplainer(Ledger()).Explain(place).at("text"); }
};

TEST_F(PolicyExplainerTest, EachFailureOfTheChainOfPoliciesIsFoundAgain) {
  const std::size_t failures = ExpectExplainedWithAndWithoutState("policies");
  std::size_t recorded = 0;
  for (const json& block : index_["blocks"]) {
    for (const json& transaction : block["transactions"]) recorded += IsPolicyFailure(transaction["code"]) ? 1 : 0;
  }
  EXPECT_EQ(failures, recorded);
}

TEST_F(PolicyExplainerTest, EachFailureBeforeFabric2IsFoundAgain) {
  EXPECT_GT(ExpectExplainedWithAndWithoutState("legacy"), 10U);
}

TEST_F(PolicyExplainerTest, TheMetadataOfRandomlyWrittenKeysIsFoundAgain) {
  EXPECT_GT(ExpectExplainedWithAndWithoutState("random"), 0U);
}

TEST_F(PolicyExplainerTest, NamesThePolicyOfThatBlockAndItsEndorsers) {
  Follow("policies");
  // The policy of L was removed in block 15.
  EXPECT_THAT(TextAt({12, 2}), MatchesRegex(R"(the policy of key 'L' in chaincode or is OR\('Org2MSP.peer'\); )"
                                            R"(endorsed by [^ ]* \(Org1MSP\); could have endorsed: Org2MSP.peer)"));
  EXPECT_THAT(TextAt({12, 6}), HasSubstr(base::ToHex(crypto::Sha256("P").view()) + " in collection c12 of"));
  EXPECT_THAT(TextAt({13, 1}), HasSubstr("'Q' in chaincode or is changed by an earlier transaction"));
  EXPECT_THAT(TextAt({17, 1}), HasSubstr("collection cand of chaincode or is AND("));
  EXPECT_THAT(TextAt({17, 11}), HasSubstr("collection _implicit_org_Org2MSP of chaincode and is /Channel/"));
  // A configuration of block 20 replaces the majority.
  EXPECT_THAT(TextAt({8, 1}), HasSubstr("ref is /Channel/Application/Endorsement = OutOf(2,OR('Org1MSP.peer'),"));
  EXPECT_THAT(TextAt({21, 2}), HasSubstr("ref is /Channel/Application/Endorsement = OR(OR('Org1MSP.peer'),"));
  EXPECT_THAT(TextAt({8, 6}), HasSubstr(", which does not exist"));
  EXPECT_THAT(TextAt({6, 0}), MatchesRegex(".*no endorsement counts.*not counted: .*its signature is wrong"));
  EXPECT_THAT(TextAt({25, 0}), MatchesRegex(".*not counted: .*revoked.*"));
  EXPECT_THAT(TextAt({28, 0}), HasSubstr("_lifecycle is /Channel/Application/LifecycleEndorsement = "));

  const auto advises_option = [&](state::Version place) {
    return FindRemedy("ENDORSEMENT_POLICY_FAILURE: " + TextAt(place)).contains("--policy");
  };
  EXPECT_TRUE(advises_option({5, 10}));
  for (const state::Version place : {state::Version{12, 2}, {12, 6}, {13, 1}, {17, 1}, {17, 11}, {28, 0}})
    EXPECT_FALSE(advises_option(place)) << TextAt(place);

  EXPECT_THAT(Run({"tx", "12.2"}).out, HasSubstr("failed     the policy of key 'L' in chaincode or\n"
                                                 "requires   OR('Org2MSP.peer')\ncould sign Org2MSP.peer\n"));
  EXPECT_THAT(Run({"state", "get", "or", "Q"}).out, HasSubstr("\npolicy   OR('Org2MSP.peer')\n"));
  EXPECT_FALSE(RunJson({"state", "get", "or", "L"}).contains("policy"));

  // A search that ends early does not claim a certain answer.
  EXPECT_THAT(PolicyExplainer(Ledger(), {.blocks = 0}).Explain({16, 3}).value("note", ""), HasSubstr("uncertain"));
  EXPECT_THAT(PolicyExplainer(OnlyBlocks(Ledger()), {.blocks = 0}).Explain({12, 2}).value("note", ""),
              HasSubstr("is not known"));
}

}  // namespace
}  // namespace grapevine::tools
