// What developers write for the lifecycle: policies and files of collections.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "client/collections_file.h"
#include "client/policy_text.h"
#include "peer/collection.pb.h"

namespace grapevine::tools {
namespace {

using ::testing::HasSubstr;

std::string ReadAndWritten(const std::string& text) {
  const auto policy = ParsePolicyText(text);
  return policy ? PolicyText(*policy) : policy.error().message;
}

std::string CollectionsComplaint(const std::string& text) {
  const auto collections = ParseCollections(text);
  return collections ? "accepted" : collections.error().message;
}

TEST(PolicyText, IsReadInAnyCaseWithEitherQuote) {
  EXPECT_EQ(ReadAndWritten(" and ( 'A.peer',\n\"b.example-1.Member\" ) "), "AND('A.peer','b.example-1.member')");
  EXPECT_EQ(ReadAndWritten("OutOf(2, 'A.admin', Or('B.client', 'C.orderer'), 'D.peer')"),
            "OutOf(2,'A.admin',OR('B.client','C.orderer'),'D.peer')");
}

TEST(PolicyText, HasTheSameBytesInTheOtherSpellingsOfFabric) {
  const std::string plain = ParsePolicyText("OutOf(2,'A.peer',OR('B.peer'),'C.peer')")->SerializeAsString();
  for (const char* text :
       {"OutOf(2,'A.peer',OR('B.peer',),'C.peer', )", "OutOf(2,`A.peer`,OR('B.peer'),'C.peer');",
        "((OutOf((2),('A.peer'),(OR('B.peer')),'C.peer')))", "OutOf('2','A.peer',OR('B.peer'),'C.peer')",
        "OutOf(+2.5,\u00a0'A.peer',OR('B.peer'),'C.peer')",
        "/* all */ OutOf(2, // first\n'A.peer',OR('B.peer'),'C.peer') // last"}) {
    const auto policy = ParsePolicyText(text);
    ASSERT_TRUE(policy) << policy.error().message;
    EXPECT_EQ(policy->SerializeAsString(), plain) << text;
  }
  EXPECT_EQ(ReadAndWritten("OutOf(2, 'A.peer')"), "OutOf(2,'A.peer')");
}

TEST(PolicyText, NumbersThePrincipalsOfInnerGatesFirstAsFabricDoes) {
  const auto policy = ParsePolicyText("OR('A.peer', AND('B.peer', 'C.peer'), 'D.peer')");
  ASSERT_TRUE(policy);
  const auto& rules = policy->rule().n_out_of().rules();
  EXPECT_EQ(std::tuple(rules[0].signed_by(), rules[1].n_out_of().rules(0).signed_by(), rules[2].signed_by()),
            std::tuple(2, 0, 3));
  EXPECT_EQ(PolicyText(*policy), "OR('A.peer',AND('B.peer','C.peer'),'D.peer')");
}

TEST(PolicyText, SaysWhereItStopsMakingSense) {
  EXPECT_THAT(ReadAndWritten(""), HasSubstr("AND, OR or OutOf at character 1"));
  EXPECT_THAT(ReadAndWritten("OR(A.peer)"), HasSubstr("AND, OR or OutOf at character 4"));
  EXPECT_THAT(ReadAndWritten("OR('A.king')"), HasSubstr("MSPID.ROLE"));
  EXPECT_THAT(ReadAndWritten("OR('A.peer"), HasSubstr("and a quote"));
  EXPECT_THAT(ReadAndWritten("OR('A.peer'"), HasSubstr("a comma or ) at character 12"));
  EXPECT_THAT(ReadAndWritten("OR('A.peer'))"), HasSubstr("the end at character 13"));
  EXPECT_THAT(ReadAndWritten("OutOf(3, 'A.peer')"), HasSubstr("OutOf needs 3 choices"));
  EXPECT_THAT(ReadAndWritten("OR('A.peer',,)"), HasSubstr("at character 13"));
  EXPECT_THAT(ReadAndWritten("OR(('A.peer', 'B.peer'))"), HasSubstr(") at character 13"));
  EXPECT_THAT(ReadAndWritten("OR('A.peer') /* open"), HasSubstr("the end"));
  EXPECT_THAT(ReadAndWritten("OR('A.peer' || 'B.peer')"), HasSubstr("operators and escapes are not supported"));
  EXPECT_THAT(ReadAndWritten("OR('A' + '.peer')"), HasSubstr("operators and escapes are not supported"));
  EXPECT_THAT(ReadAndWritten("OutOf(99999999999, 'A.peer')"), HasSubstr("a decimal number"));
}

TEST(PolicyText, NestsUpToItsBound) {
  std::string text = "'A.peer'";
  for (std::size_t depth = 0; depth < kMaxPolicyDepth; ++depth) text = "OR(" + text + ")";
  EXPECT_EQ(ReadAndWritten(text), text);
  EXPECT_THAT(ReadAndWritten("OR(" + text + ")"), HasSubstr("gates nest 32 deep"));
}

TEST(CollectionsFile, HasFabricsDefaultsAndNamesInAnyCase) {
  const auto text = ParseCollections(
      "\xef\xbb\xbf[{\"Name\": \"few\", \"policy\": \"OR('A.member')\"},\r\n"
      R"js({"name": "all", "policy": "OR('A.member')", "requiredPeerCount": 2, "maxpeercount": 3, "blockToLive": 5000000000,
           "memberOnlyRead": true, "memberOnlyWrite": true, "endorsementPolicy": {"signaturePolicy": "OR('B.peer')"}}])js");
  ASSERT_TRUE(text) << text.error().message;
  protos::CollectionConfigPackage package;
  ASSERT_TRUE(package.ParseFromString(*text));
  ASSERT_EQ(package.config_size(), 2);
  const auto& few = package.config(0).static_collection_config();
  EXPECT_EQ(std::tuple(few.name(), few.required_peer_count(), few.maximum_peer_count(), few.has_endorsement_policy()),
            std::tuple("few", 0, 1, false));
  const auto& all = package.config(1).static_collection_config();
  EXPECT_EQ(std::tuple(all.required_peer_count(), all.maximum_peer_count(), all.block_to_live()),
            std::tuple(2, 3, 5'000'000'000U));
  EXPECT_TRUE(all.member_only_read() && all.member_only_write());
  EXPECT_EQ(PolicyText(all.endorsement_policy().signature_policy()), "OR('B.peer')");
}

TEST(CollectionsFile, IsReadAsGoReadsJson) {
  const auto with = [](const std::string& members) {
    return ParseCollections(R"js([{"name": "a", "policy": "OR('A.member')")js" + members + "}]").value();
  };
  EXPECT_EQ(ParseCollections("null"), "");
  EXPECT_EQ(with(R"(, "MaxPeerCount": 3)"), with(R"(, "maxPeerCount": 3)"));
  EXPECT_EQ(with(", \"note\": \"M\xfcller\""), with(""));
  EXPECT_EQ(with(", \"deep\": " + std::string(50'000, '[') + std::string(50'000, ']') + R"(, "b": 1, "c": 2)"),
            with(""));
}

TEST(CollectionsFile, RefusesAKeyThatResemblesAKnownOne) {
  const auto complaint = [](const std::string& members) {
    return CollectionsComplaint(R"js([{"name": "a", "policy": "OR('A.member')", )js" + members + "}]");
  };
  for (const auto& [written, meant] : {std::pair("member_only_read", "memberOnlyRead"),
                                       {"membersOnlyRead", "memberOnlyRead"},
                                       {"memberReadOnly", "memberOnlyRead"},
                                       {"memberOnlyWrite ", "memberOnlyWrite"},
                                       {"blocks-to-live", "blockToLive"},
                                       {"maximum_peer_count", "maxPeerCount"},
                                       {"requiredPeers", "requiredPeerCount"},
                                       {"endorsmentPolicy", "endorsementPolicy"},
                                       {"signaturePolicy", "signaturePolicy inside endorsementPolicy"}}) {
    EXPECT_THAT(complaint(fmt::format(R"("{}": 1)", written)),
                HasSubstr(fmt::format("('a'): the key '{}' would have no effect: write {},", written, meant)));
  }
  EXPECT_THAT(complaint(R"("endorsementPolicy": {"channel_config_policy_reference": "/Channel/Application/Admins"})"),
              HasSubstr("write channelConfigPolicy,"));
  EXPECT_THAT(complaint(R"("endorsementPolicy": {"blockToLive": 3})"), HasSubstr("outside endorsementPolicy"));
  EXPECT_TRUE(ParseCollections(R"js([{"name": "a", "policy": "OR('A.member')", "MEMBERONLYREAD": true, "_comment": "",
                                     "//": "", "description": "", "note": "", "indexes": [], "members": []}])js"));
}

TEST(CollectionsFile, RefusesAKeyWithTwoValues) {
  const auto file = [](const std::string& members) {
    return R"js([{"name": "a", "policy": "OR('A.member')"}, {"name": "b", "policy": "OR('B.member')", )js" + members +
           "}]";
  };
  for (const auto& [members, key] :
       {std::pair(R"("memberOnlyRead": true, "memberOnlyRead": false)", "memberOnlyRead"),
        {R"("blockToLive": 3, "note": [{"blockToLive": 0}], "blocktolive": 0)", "blockToLive"},
        {R"js("policy": "OR('A.member')")js", "policy"},
        {R"("endorsementPolicy": {"channelConfigPolicy": "A", "channelConfigPolicy": "B"})", "channelConfigPolicy"},
        {R"("endorsementPolicy": {"channelConfigPolicy": "A"}, "endorsementPolicy": null)", "endorsementPolicy"}}) {
    EXPECT_THAT(CollectionsComplaint(file(members)), HasSubstr(fmt::format("two different values for {}:", key)));
  }
  EXPECT_TRUE(ParseCollections(
      file(R"("blockToLive": 3, "blockToLive": 3, "//": {"name": 1, "name": 2}, "//": [[[["two"]]]])")));
}

TEST(CollectionsFile, NamesWhatIsWrong) {
  EXPECT_THAT(CollectionsComplaint("[\n{,}]"), HasSubstr("line 2"));
  EXPECT_THAT(CollectionsComplaint("{}"), HasSubstr("a list"));
  EXPECT_THAT(CollectionsComplaint("[1]"), HasSubstr("needs a name and a policy"));
  EXPECT_THAT(CollectionsComplaint(R"([{"name": "a", "maxPeerCount": "1"}])"),
              HasSubstr("collection 1 ('a'): maxPeerCount must be a whole number"));
  EXPECT_THAT(CollectionsComplaint(R"([{"name": "a", "maxPeerCount": 3000000000}])"), HasSubstr("maxPeerCount"));
}

}  // namespace
}  // namespace grapevine::tools
