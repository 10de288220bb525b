// What no honest orderer delivers, and what has no outcome: the recorded chains cannot show it.
#include "validation/chain_validator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "validation/channel_fixture.h"

namespace grapevine::validation::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ChainValidatorTest : public ::testing::Test {
 protected:
  std::vector<int> Codes(const std::vector<std::string>& envelopes) {
    const auto codes = channel_.Validate(envelopes);
    EXPECT_TRUE(codes) << codes.error().message;
    return codes.value_or(std::vector<int>());
  }
  // Why a block cannot be validated.
  std::string Undefined(const std::vector<std::string>& envelopes) {
    const auto codes = channel_.Validate(envelopes);
    EXPECT_FALSE(codes);
    if (codes) return {};
    EXPECT_EQ(codes.error().code, base::ErrorCode::kInvalid);
    return codes.error().message;
  }
  Draft Good(const std::string& chaincode = "any") {
    Draft draft;
    draft.chaincode = chaincode;
    draft.EndorsedBy(channel_.peer(0));
    return draft;
  }

  Channel channel_;
};

TEST_F(ChainValidatorTest, RefusesWhatDoesNotDecode) {
  const std::string good = channel_.Make(Good().Write("a"));
  EXPECT_THAT(Codes({good, "garbage", std::string("\x0a\x02zz", 4), std::string("\x0a\x02\x0a\x00", 4)}),
              ElementsAre(0, 255, 2, 3));
}

TEST_F(ChainValidatorTest, RefusesConfigurationUpdatesOnceTheirCreatorIsKnown) {
  Draft update = Good();
  update.change_header = [](common::ChannelHeader& header) { header.set_type(common::CONFIG_UPDATE); };
  std::string forged = channel_.Make(update);
  forged.back() = static_cast<char>(forged.back() ^ 1);  // within the signature
  EXPECT_THAT(Codes({channel_.Make(update), forged}), ElementsAre(7, 4));
}

// The block has more endorsements than one batch of signatures, and enough for precomputed keys.
TEST_F(ChainValidatorTest, EachVerdictOfABatchReachesItsOwnTransaction) {
  std::vector<std::string> envelopes;
  std::vector<int> expected;
  for (int i = 0; i < 100; ++i) {
    // One peer endorses twice; the low two bits say which of its signatures are spoilt.
    Draft draft = Good().EndorsedBy(channel_.peer(0)).Write(std::to_string(i));
    draft.change_action = [i](protos::ChaincodeActionPayload& payload) {
      for (const int k : {0, 1}) {
        char& last = payload.mutable_action()->mutable_endorsements(k)->mutable_signature()->back();
        last = static_cast<char>(last ^ (i >> k & 1));
      }
    };
    std::string& envelope = envelopes.emplace_back(channel_.Make(draft));
    const bool is_forged = i % 7 == 0;
    if (is_forged) envelope.back() = static_cast<char>(envelope.back() ^ 1);
    expected.push_back(is_forged ? 4 : i % 4 == 3 ? 10 : 0);
  }
  EXPECT_EQ(Codes(envelopes), expected);
}

TEST_F(ChainValidatorTest, RefusesOtherChannels) {
  Draft other = Good();
  other.change_header = [](common::ChannelHeader& header) { header.set_channel_id("other"); };
  EXPECT_THAT(Codes({channel_.Make(other)}), ElementsAre(4));
}

TEST_F(ChainValidatorTest, RefusesATransactionWithoutHeader) {
  EXPECT_THAT(Codes({std::string("\x0a\x02\x12\x00", 4), channel_.Make(Good().Write("a"))}), ElementsAre(3, 0));
}

TEST_F(ChainValidatorTest, AMalformedTransactionLeavesTheRestOfItsBlockAlone) {
  std::vector<Draft> drafts(5, Good().SetPolicy("a", AnyMemberOf({"Org2MSP"})));
  drafts[0].change_action = [](protos::ChaincodeActionPayload& payload) { payload.clear_action(); };
  drafts[1].change_transaction = [](protos::Transaction& transaction) { transaction.clear_actions(); };
  drafts[2].change_transaction = [](protos::Transaction& one) { one.mutable_actions(0)->set_payload("x"); };
  drafts[3].change_transaction = [](protos::Transaction& one) { one.mutable_actions(0)->clear_payload(); };
  drafts[4].change_transaction = [](protos::Transaction& one) { one.mutable_actions(0)->clear_header(); };
  for (const Draft& draft : drafts) {
    EXPECT_THAT(Codes({channel_.Make(draft), channel_.Make(Good().Write("a"))}), ElementsAre(5, 0));
  }
  Draft message = Good().SetPolicy("a", AnyMemberOf({"Org2MSP"}));
  message.change_header = [](common::ChannelHeader& header) { header.set_type(common::MESSAGE); };
  EXPECT_THAT(Codes({channel_.Make(message), channel_.Make(Good().Write("a"))}), ElementsAre(3, 0));
}

TEST_F(ChainValidatorTest, APolicyThatIsRefusedInItsOwnNamespaceDoesNotCount) {
  channel_.Define("strict", AsApplicationPolicy(AnyMemberOf({"Org2MSP"})));
  Draft unendorsed = Draft().SetPolicy("k", AnyMemberOf({"Org2MSP"}));
  for (const auto& [invoked, code] : {std::pair("any", 10), {"strict", 10}, {"unknown", 25}}) {
    unendorsed.chaincode = invoked;
    EXPECT_THAT(Codes({channel_.Make(unendorsed), channel_.Make(Good().Write("k"))}), ElementsAre(code, 0));
  }
}

TEST_F(ChainValidatorTest, StopsOnlyIfTheOrderOfNamespacesDecides) {
  channel_.Define("strict", AsApplicationPolicy(AnyMemberOf({"Org2MSP"})));
  Draft partly_endorsed = Good().SetPolicy("k", AnyMemberOf({"Org2MSP"}));
  partly_endorsed.chaincode = "strict";
  const auto after_it = [&](const Draft& draft) {
    return std::vector{channel_.Make(partly_endorsed), channel_.Make(draft)};
  };
  EXPECT_THAT(Undefined(after_it(Good().Write("k"))), HasSubstr("whose policy transaction 0 changes"));
  EXPECT_THAT(Codes(after_it(Good().Write("other"))), ElementsAre(10, 0));
  EXPECT_THAT(Codes(after_it(Draft().Write("k"))), ElementsAre(10, 10));
  Draft refused_later = Good("strict").Write("s");
  refused_later.chaincode = "any";
  EXPECT_THAT(Codes(after_it(refused_later.Write("k"))), ElementsAre(10, 10));
}

TEST_F(ChainValidatorTest, ACallOfAnUndefinedChaincodeChangesNoPolicy) {
  Draft refused = Good().SetPolicy("k", AnyMemberOf({"Org2MSP"}));
  refused.chaincode = "unknown";
  EXPECT_THAT(Codes({channel_.Make(refused), channel_.Make(Good().Write("k"))}), ElementsAre(25, 0));
}

TEST_F(ChainValidatorTest, APluginOfOthersDoesNotMatterInARefusedTransaction) {
  channel_.Define("special", AsApplicationPolicy(AnyMemberOf({"Org1MSP"})), "own rules");
  Draft refused;
  refused.chaincode = "special";
  refused.SetPolicy("k", AnyMemberOf({"Org2MSP"})).chaincode = "any";
  EXPECT_THAT(Codes({channel_.Make(refused)}), ElementsAre(10));
}

TEST_F(ChainValidatorTest, StopsAtACollectionThatDoesNotExist) {
  EXPECT_THAT(Undefined({channel_.Make(Good().WritePrivate("nowhere"))}), HasSubstr("collection 'nowhere'"));
  Draft unendorsed;
  EXPECT_THAT(Undefined({channel_.Make(unendorsed.WritePrivate("nowhere"))}), HasSubstr("collection 'nowhere'"));
  EXPECT_THAT(Codes({channel_.Make(Good().WritePrivate("_implicit_org_Org1MSP"))}), ElementsAre(0));
}

TEST_F(ChainValidatorTest, NothingSatisfiesAKeyPolicyThatDoesNotDecode) {
  EXPECT_THAT(Codes({channel_.Make(Good().Write("k").SetPolicy("k", "x"))}), ElementsAre(0));
  EXPECT_THAT(Codes({channel_.Make(Good().Write("k"))}), ElementsAre(10));
  EXPECT_THAT(Codes({channel_.Make(Good().Write("other"))}), ElementsAre(0));
}

TEST_F(ChainValidatorTest, StopsAtAPluginOfOthers) {
  channel_.Define("special", AsApplicationPolicy(AnyMemberOf({"Org1MSP"})), "own rules");
  EXPECT_THAT(Undefined({channel_.Make(Good("special"))}), HasSubstr("plugin 'own rules'"));
}

TEST_F(ChainValidatorTest, ResolvesReferencesAsPeersDo) {
  channel_.Define("absolute", Reference("/Channel/Application/Org1MSP/Readers"));
  channel_.Define("relative", Reference("Application/Org1MSP/Readers"));
  channel_.Define("unknown", Reference("/Channel/Application/Nobody"));
  channel_.Define("root", Reference("/Channel"));
  Draft stranger;
  stranger.chaincode = "absolute";
  stranger.EndorsedBy(channel_.peer(1));
  EXPECT_THAT(Codes({channel_.Make(Good("absolute")), channel_.Make(Good("relative")), channel_.Make(Good("unknown")),
                     channel_.Make(stranger)}),
              ElementsAre(0, 0, 10, 10));
  EXPECT_THAT(Codes({channel_.Make(Good("root"))}), ElementsAre(10));
}

// On the way its key is precomputed.
TEST_F(ChainValidatorTest, ValidatesWhoSignsThousandsOfTransactionsLikeEverybodyElse) {
  std::vector<std::string> envelopes;
  for (int i = 0; i < 1100; ++i) envelopes.push_back(channel_.Make(Good()));
  Draft forged = Good();
  forged.change_action = [](protos::ChaincodeActionPayload& action) {
    std::string& signature = *action.mutable_action()->mutable_endorsements(0)->mutable_signature();
    signature.back() = static_cast<char>(signature.back() ^ 1);
  };
  envelopes.push_back(channel_.Make(forged));
  std::vector<int> codes = Codes(envelopes);
  ASSERT_EQ(codes.size(), envelopes.size());
  EXPECT_EQ(codes.back(), 10);
  codes.pop_back();
  EXPECT_THAT(codes, ::testing::Each(0));
}

TEST_F(ChainValidatorTest, RefusesTransactionIdsOfEarlierBlocks) {
  const std::string once = channel_.Make(Good());
  EXPECT_THAT(Codes({once, once}), ElementsAre(0, 9));
  EXPECT_THAT(Codes({once}), ElementsAre(9));
}

TEST_F(ChainValidatorTest, ARepeatedTransactionChangesNoPolicy) {
  const std::string repeated = channel_.Make(Good().Write("k").SetPolicy("k", AnyMemberOf({"Org1MSP"})));
  EXPECT_THAT(Codes({repeated}), ElementsAre(0));
  Draft stranger;
  stranger.chaincode = "any";
  stranger.EndorsedBy(channel_.peer(1)).Write("k");
  EXPECT_THAT(Codes({repeated, channel_.Make(Good().Write("k")), channel_.Make(stranger)}), ElementsAre(9, 0, 10));
}

TEST_F(ChainValidatorTest, StopsAtAnUpdateThatNoAdministratorHasSigned) {
  const testnet::Network network({});
  testnet::BlockMaker blocks(network, testnet::LoopbackChannel(network, 7000));
  const std::string block = blocks.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(5)}}, {});
  EXPECT_THAT(Undefined({std::string(msp::ParseBlock(block)->transactions.front())}),
              HasSubstr("/Channel/Orderer/BatchSize not satisfied"));
}

}  // namespace
}  // namespace grapevine::validation::testing
