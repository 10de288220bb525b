// What `grapevine chaincode deploy` decides, in a channel of three organisations that is only a table of approvals.
#include "deploy/deployment_plan.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "client/collections_file.h"
#include "client/peer_client.h"
#include "client/policy_signers.h"
#include "client/policy_text.h"
#include "deploy/chaincode_probe.h"
#include "dev/chaincode_choice.h"
#include "wire/field_writer.h"

namespace grapevine::tools {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class DeploymentPlanTest : public ::testing::Test {
 protected:
  DeploymentPlanTest() {
    for (const std::string id : {"A", "B", "C"}) {
      SetSignatures((*application().mutable_groups())[id], "Endorsement", "OR('" + id + ".peer')");
    }
    SetLifecycleRule(common::ImplicitMetaPolicy::MAJORITY);
    const common::ConfigPolicy majority = application().policies().at("LifecycleEndorsement");
    (*application().mutable_policies())["Endorsement"] = majority;
  }

  common::ConfigGroup& application() { return (*channel_.mutable_groups())["Application"]; }
  static void SetSignatures(common::ConfigGroup& group, const std::string& name, const std::string& text) {
    common::Policy& policy = *(*group.mutable_policies())[name].mutable_policy();
    policy.set_type(common::Policy::SIGNATURE);
    policy.set_value(ParsePolicyText(text).value().SerializeAsString());
  }
  void SetLifecycleRule(common::ImplicitMetaPolicy::Rule rule) {
    common::ImplicitMetaPolicy meta;
    meta.set_rule(rule);
    meta.set_sub_policy("Endorsement");
    common::Policy& policy = *(*application().mutable_policies())["LifecycleEndorsement"].mutable_policy();
    policy.set_type(common::Policy::IMPLICIT_META);
    policy.set_value(meta.SerializeAsString());
  }

  std::optional<LifecycleClient::Approved> ApprovalOf(const std::string& id, std::int64_t sequence) const {
    const auto found = approvals_.find({id, sequence});
    return found == approvals_.end() ? std::nullopt : std::optional(found->second);
  }
  LifecycleClient::Readiness ReadinessOf(const ChaincodeTerms& terms) const {
    LifecycleClient::Readiness readiness;
    readiness.reports_mismatches = reports_mismatches_;
    for (const char* id : {"A", "B", "C"}) {
      const auto approval = ApprovalOf(id, terms.sequence());
      readiness.approvals[id] = approval && approval->terms.SerializeAsString() == terms.SerializeAsString();
      if (!approval || readiness.approvals[id] || !reports_mismatches_) continue;
      const bool has_other_collections = approval->terms.collections() != terms.collections();
      readiness.mismatches[id] = {has_other_collections ? "Collections" : "ValidationInfo"};
    }
    return readiness;
  }

  base::Result<DeploymentPlan> Plan(const std::string& id, const DeploymentWish& wish) const {
    LifecycleFacts facts{.msp_id = id, .channel = channel_};
    if (committed_) facts.committed = {*committed_, ReadinessOf(*committed_).approvals};
    const std::int64_t sequence = committed_ ? committed_->sequence() : 0;
    facts.own_committed = ApprovalOf(id, sequence);
    facts.own_next = ApprovalOf(id, sequence + 1);
    facts.next = ReadinessOf(NextTerms(wish, facts));
    for (const auto& [key, approval] : approvals_) {
      if (key.first == id || key.second < sequence || !reads_blocks_) continue;
      (key.second == sequence ? facts.others_committed : facts.others_next)[key.first] = approval;
    }
    const auto adopted = AdoptDefinition(wish, facts);
    if (!adopted) return std::unexpected(adopted.error());
    facts.next = ReadinessOf(NextTerms(*adopted, facts));
    return PlanDeployment(*adopted, facts);
  }

  // Takes the plan's first step, and returns its name; an empty one if there is none.
  std::string Step(const std::string& id, const DeploymentWish& wish, const DeploymentPlan& plan) {
    if (plan.approves) {
      approvals_[{id, plan.terms.sequence()}] = {plan.terms, wish.package_id};
    } else if (plan.commits) {
      committed_ = plan.terms;
    } else {
      return "";
    }
    return fmt::format("{} {}", plan.approves ? "approve" : "commit", plan.terms.sequence());
  }

  // Runs the command to its end, and returns its steps or its error.
  std::string Deploy(const std::string& id, DeploymentWish wish) {
    std::vector<std::string> steps;
    for (;;) {
      const auto plan = Plan(id, wish);
      if (!plan) return plan.error().message;
      if (!plan->beyond_yes.empty()) return plan->beyond_yes.front();
      wish = PinWish(wish, plan->terms);
      const std::string step = Step(id, wish, *plan);
      if (step.empty()) return fmt::format("{}", fmt::join(steps, ", "));
      steps.push_back(step);
    }
  }
  void DeployAtAll(const DeploymentWish& wish) {
    for (const char* id : {"A", "B", "C"}) ASSERT_THAT(Deploy(id, wish), HasSubstr("approve"));
  }

  static DeploymentWish Code(const std::string& package) { return {.name = "cc", .package_id = package}; }
  static DeploymentWish WithPolicy(DeploymentWish wish, const std::string& text) {
    wish.policy = ParseApplicationPolicy(text).value();
    return wish;
  }
  static DeploymentWish WithCollections(DeploymentWish wish, const std::string& json) {
    wish.collections = ParseCollections(json).value();
    return wish;
  }
  DeploymentWish Adopting(const std::string& id, std::int64_t sequence, DeploymentWish wish) const {
    wish.digest = DefinitionDigest(approvals_.at({id, sequence}).terms);
    return wish;
  }
  static DeploymentWish At(std::int64_t sequence, DeploymentWish wish) {
    wish.sequence = sequence;
    return wish;
  }

  common::ConfigGroup channel_;
  std::optional<ChaincodeTerms> committed_;
  std::map<std::pair<std::string, std::int64_t>, LifecycleClient::Approved> approvals_;
  bool reports_mismatches_ = true;
  bool reads_blocks_ = true;
};

TEST_F(DeploymentPlanTest, TheSecondOrganizationCommitsAndTheThirdApprovesTheCommittedSequence) {
  for (const std::string sequence : {"1", "2"}) {
    const DeploymentWish wish = Code("code" + sequence);
    EXPECT_EQ(Deploy("A", wish), "approve " + sequence);
    EXPECT_THAT(Plan("A", wish)->missing, ElementsAre("B", "C"));
    EXPECT_FALSE(Plan("A", wish)->is_committed);
    EXPECT_EQ(Deploy("A", wish), "");
    EXPECT_TRUE(Plan("B", wish)->commits);
    EXPECT_THAT(Plan("B", wish)->changes, IsEmpty());
    EXPECT_EQ(Deploy("B", wish), fmt::format("approve {0}, commit {0}", sequence));
    EXPECT_THAT(Plan("A", wish)->missing, ElementsAre("C"));
    EXPECT_EQ(Deploy("C", wish), "approve " + sequence);
    for (const char* id : {"A", "B", "C"}) EXPECT_EQ(Deploy(id, wish), "");
  }
}

TEST_F(DeploymentPlanTest, OrganizationsThatDeployAtOnceEndWithOneSequenceInEveryOrderAndAfterKills) {
  DeployAtAll(Code("old"));
  const auto before = std::pair(committed_, approvals_);
  for (const bool is_killed : {false, true}) {
    std::string turns = "AABBCC";
    do {
      std::tie(committed_, approvals_) = before;
      std::map<char, DeploymentWish> wishes = {{'A', Code("a")}, {'B', Code("b")}, {'C', Code("c")}};
      for (const char turn : turns) {
        const auto plan = Plan({turn}, wishes[turn]);
        ASSERT_TRUE(plan) << turns;
        if (!is_killed) wishes[turn] = PinWish(wishes[turn], plan->terms);
        Step({turn}, wishes[turn], *plan);
      }
      EXPECT_EQ(committed_->sequence(), 2) << turns;
      for (const auto& [turn, wish] : wishes) EXPECT_EQ(Deploy({turn}, wish), "") << turns;
    } while (std::ranges::next_permutation(turns).found);
  }
}

TEST_F(DeploymentPlanTest, OmittedOptionsKeepTheCommittedValues) {
  DeploymentWish first =
      WithCollections(WithPolicy(Code("old"), "OR('A.peer')"), R"x([{"name": "p", "policy": "OR('A.member')"}])x");
  first.version = "7";
  first.is_init_required = true;
  DeployAtAll(first);
  ChaincodeTerms expected = *committed_;
  expected.set_sequence(2);
  EXPECT_EQ(Deploy("A", Code("old")), "");
  EXPECT_EQ(Plan("A", Code("new"))->terms.SerializeAsString(), expected.SerializeAsString());
  EXPECT_THAT(Plan("A", Code("new"))->changes, IsEmpty());
}

TEST_F(DeploymentPlanTest, APolicyWithOtherBytesAndTheSameTextIsNoChange) {
  const DeploymentWish typed = WithPolicy(Code("old"), "OR('A.peer', 'B.peer')");
  common::ApplicationPolicy policy;
  policy.ParseFromString(*typed.policy);
  policy.mutable_signature_policy()->mutable_identities()->SwapElements(0, 1);
  for (auto& rule : *policy.mutable_signature_policy()->mutable_rule()->mutable_n_out_of()->mutable_rules())
    rule.set_signed_by(1 - rule.signed_by());
  DeploymentWish other = typed;
  other.policy = policy.SerializeAsString();
  ASSERT_NE(other.policy, typed.policy);
  DeployAtAll(other);
  EXPECT_EQ(Deploy("A", typed), "");
}

TEST_F(DeploymentPlanTest, ChangesOfPolicyAndCollectionsNeedConfirmationOnce) {
  DeployAtAll(WithCollections(Code("old"), R"x([{"name": "p", "policy": "OR('A.member')"},
                                                 {"name": "q", "policy": "OR('A.member')"}])x"));
  const DeploymentWish wish = WithCollections(WithPolicy(Code("old"), "OR('B.peer')"), R"x([
      {"name": "p", "policy": "OR('B.member')"}, {"name": "q", "policy": "OR('A.member')", "memberOnlyRead": true},
      {"name": "r", "policy": "OR('C.member')"}])x");
  EXPECT_THAT(
      Plan("A", wish)->changes,
      ElementsAre(HasSubstr("members of the collection p change"), HasSubstr("memberOnlyRead of the collection q"),
                  HasSubstr("collection r is added"), HasSubstr("from /Channel/Application/Endorsement to")));
  EXPECT_EQ(Deploy("A", wish), "approve 2");
  EXPECT_THAT(Plan("A", wish)->changes, IsEmpty());
  EXPECT_EQ(Plan("B", wish)->changes.size(), 4U);
  EXPECT_THAT(Plan("A", At(2, Code("new")))->changes, Contains(HasSubstr("pending approval of A, the policy")));
}

TEST_F(DeploymentPlanTest, AnotherOrganizationsDifferentApprovalStopsItUnlessThatIsIgnored) {
  reads_blocks_ = false;
  const DeploymentWish abandoned = WithPolicy(Code("code"), "OR('A.peer')");
  EXPECT_EQ(Deploy("A", abandoned), "approve 1");
  DeploymentWish wish = Code("code");
  EXPECT_THAT(Deploy("B", wish), HasSubstr("another definition by A (policy or plugin)"));
  wish.ignores_other_approvals = true;
  EXPECT_EQ(Deploy("B", wish), "approve 1");
  EXPECT_EQ(Deploy("B", Code("code")), "");
  EXPECT_THAT(Plan("A", abandoned)->differing, ElementsAre(::testing::Key("B")));
  EXPECT_EQ(Deploy("C", wish), "approve 1, commit 1");
  // A command that has waited for its own definition proposes no further sequence by itself.
  EXPECT_THAT(Deploy("A", At(1, abandoned)), HasSubstr("sequence 1 is committed with another definition"));
  EXPECT_EQ(Deploy("A", Code("code")), "approve 1");
}

TEST_F(DeploymentPlanTest, APendingDefinitionIsOfferedAndOnlyItsDigestAdoptsIt) {
  reports_mismatches_ = false;  // The blocks suffice.
  EXPECT_EQ(Deploy("A", WithPolicy(Code("code"), "OR('A.peer')")), "approve 1");
  approvals_[{"A", 1}].terms.set_validation_plugin("own");
  const DeploymentWish adopting = Adopting("A", 1, Code("code"));
  EXPECT_THAT(Plan("B", Code("code"))->changes,
              ElementsAre("this adopts the pending definition of A", "the policy is OR('A.peer')",
                          "the plugins are escc and own"));
  EXPECT_THAT(Deploy("B", Code("code")), HasSubstr("add --adopt " + adopting.digest));
  EXPECT_THAT(Deploy("B", WithPolicy(Code("code"), "OR('B.peer')")),
              HasSubstr("another definition by A (the policy changes from OR('B.peer') to OR('A.peer')"));
  EXPECT_THAT(Deploy("B", At(2, adopting)), HasSubstr("no pending or committed definition"));
  EXPECT_EQ(Deploy("B", adopting), "approve 1, commit 1");
  EXPECT_EQ(committed_->validation_plugin(), "own");
  EXPECT_EQ(Deploy("B", adopting), "");
  EXPECT_EQ(Deploy("C", adopting), "approve 1");
}

TEST_F(DeploymentPlanTest, ADigestAdoptsNothingOnceItsApprovalIsReplaced) {
  DeployAtAll(Code("old"));
  EXPECT_EQ(Deploy("A", WithPolicy(Code("old"), "OR('A.peer', 'B.peer')")), "approve 2");
  const DeploymentWish adopting = Adopting("A", 2, Code("old"));
  EXPECT_THAT(Plan("B", adopting)->changes, ElementsAre(HasSubstr("the policy changes from /Channel/")));
  EXPECT_EQ(Deploy("B", Code("old")), "");
  EXPECT_THAT(Plan("B", Code("old"))->notes, ElementsAre(HasSubstr("--adopt " + adopting.digest)));
  EXPECT_EQ(Deploy("A", WithPolicy(Code("old"), "OR('A.peer')")), "approve 2");
  EXPECT_THAT(Deploy("B", adopting), HasSubstr("it may have been replaced"));
}

TEST_F(DeploymentPlanTest, AnotherPackageWithTheSameLabelStopsItUnlessThatIsMeant) {
  DeployAtAll(Code("cc:1"));
  EXPECT_EQ(Deploy("A", Code("cc:2")), "approve 2");
  DeploymentWish stale = Adopting("A", 2, Code("cc:1"));
  EXPECT_THAT(Deploy("B", stale), HasSubstr("gives the package cc:1, but A has approved the package cc:2"));
  const auto note = ElementsAre("A has approved the package cc:2");
  EXPECT_THAT(Plan("B", Code("other:1")).value().notes, note);
  DeploymentWish service = stale;
  service.is_service = true;
  EXPECT_THAT(Plan("B", service).value().notes, note);
  stale.has_own_package = true;
  EXPECT_TRUE(Plan("B", stale).value().commits);
  EXPECT_EQ(Deploy("B", Code("cc:2")), "approve 2, commit 2");
  EXPECT_THAT(Deploy("C", Code("cc:1")), HasSubstr("`--sequence 3` proposes this code"));
  approvals_[{"A", 2}].package_id = approvals_[{"B", 2}].package_id = "";
  EXPECT_THAT(Plan("C", Code("cc:1")).value().notes, Contains("A has approved no package"));
  reads_blocks_ = false;
  EXPECT_THAT(Plan("C", Code("cc:1")).value().notes, Contains(HasSubstr("the package of A is not compared")));
}

TEST_F(DeploymentPlanTest, ADigestThatIsRepeatedWithNewCodeDoesNotChangeOneOrganizationAlone) {
  DeployAtAll(Code("cc:1"));
  DeploymentWish repeated = At(1, Adopting("A", 1, Code("cc:2")));
  EXPECT_THAT(Deploy("B", repeated), HasSubstr("`--sequence 2` proposes this code as an upgrade, without --adopt"));
  repeated.has_own_package = true;
  EXPECT_EQ(Deploy("B", repeated), "approve 1");
  EXPECT_EQ(Deploy("B", At(1, Adopting("A", 1, Code("cc:1")))), "approve 1");
}

TEST_F(DeploymentPlanTest, ApprovalsThatCrossedWithDifferentCodeAreNotCommitted) {
  EXPECT_EQ(Deploy("A", Code("cc:1")), "approve 1");
  approvals_[{"B", 1}] = {approvals_[{"A", 1}].terms, "cc:2"};
  EXPECT_EQ(Deploy("A", Code("cc:1")), "");
  EXPECT_THAT(Plan("A", Code("cc:1"))->hold_reason, HasSubstr("until B approves the same package"));
  EXPECT_EQ(Deploy("C", Code("cc:1")), "approve 1, commit 1");
}

TEST_F(DeploymentPlanTest, TheProjectGivesAFirstDefinitionAndLaterOnlyNotes) {
  DeploymentWish wish = Code("old");
  wish.project = {"dev.yaml:3", ParseApplicationPolicy("OR('A.peer')").value(), true};
  EXPECT_EQ(Plan("A", WithPolicy(wish, "OR('B.peer')"))->terms.validation_parameter(),
            ParseApplicationPolicy("OR('B.peer')"));
  DeployAtAll(wish);
  EXPECT_EQ(committed_->validation_parameter(), wish.project->policy);
  EXPECT_TRUE(committed_->init_required());
  EXPECT_THAT(Plan("A", wish)->notes, IsEmpty());
  wish.project = {"dev.yaml:3", ParseApplicationPolicy("OR('C.peer')").value(), false};
  EXPECT_EQ(Deploy("A", wish), "");
  EXPECT_THAT(Plan("A", wish)->notes,
              ElementsAre(HasSubstr("dev.yaml:3 has another policy, OR('C.peer')"), HasSubstr("init_required: false")));
}

TEST_F(DeploymentPlanTest, ANewCollectionIsConfirmedWithItsReadersAndMustStateThem) {
  DeploymentWish wish = Code("old");
  wish.collections =
      ParseCollections(R"x([{"name": "p", "policy": "OR('A.member')", "MemberOnlyRead": true, "blockToLive": 5},
      {"name": "q", "policy": "OR('B.member')"}])x",
                       &wish.without_read_rule)
          .value();
  EXPECT_THAT(Deploy("A", wish), HasSubstr("the new collection 'q'"));
  DeploymentWish stated = wish;
  stated.without_read_rule.clear();
  EXPECT_THAT(Plan("A", stated)->changes,
              ElementsAre(::testing::ContainsRegex("p is added.*A.member.*only their users may read.*for 5 blocks"),
                          ::testing::ContainsRegex("q is added.*ALL users of the channel may read.*for ever")));
  DeployAtAll(stated);
  wish.package_id = "new";
  EXPECT_EQ(Deploy("A", wish), "approve 2");
}

TEST_F(DeploymentPlanTest, CommittedCollectionsStayWhenTheFileLacksThem) {
  const auto with = [](const std::string& package, const std::string& names) {
    std::vector<std::string> entries;
    for (const char name : names)
      entries.push_back(fmt::format(R"x({{"name": "{}", "policy": "OR('A.member')"}})x", name));
    return WithCollections(Code(package), fmt::format("[{}]", fmt::join(entries, ",")));
  };
  DeployAtAll(with("new", "qp"));
  EXPECT_EQ(Deploy("A", with("new", "")), "");
  EXPECT_THAT(Plan("A", with("old", "p"))->changes, IsEmpty());
  EXPECT_THAT(Plan("A", with("old", "p"))->notes, ElementsAre(HasSubstr("which stay: q")));
  DeployAtAll(with("old", "rp"));
  EXPECT_EQ(committed_->collections(), with("old", "qpr").collections);
  EXPECT_EQ(Deploy("A", with("old", "rp")), "");
}

TEST_F(DeploymentPlanTest, ARepeatedCommitLeavesOutOnlyTheOrganizationThatHasFailed) {
  (*application().mutable_groups())["AB"] = application().groups().at("C");
  SetSignatures(application(), "LifecycleEndorsement", "OutOf(2, 'A.peer', 'AB.peer', 'C.peer')");
  EXPECT_THAT(ChooseCommitEndorsers({"A", "AB", "C"}, {.msp_id = "C", .channel = channel_}, {"AB"}),
              ElementsAre("A", "C"));
}

TEST(GatewayStatus, NamesFailedOrganizationsByItsDetailsOrByFabricsList) {
  const auto detail = [](const std::string& msp_id) {
    const std::string failure =
        wire::FieldWriter().Bytes(1, "peer:1").Bytes(2, msp_id).Bytes(3, "BankMSP differs").Take();
    return wire::FieldWriter().Bytes(3, wire::FieldWriter().Bytes(2, failure).Take()).Take();
  };
  const auto failed = [](const std::string& message, const std::string& details) {
    return FailedOrganizations({.code = base::StatusCode::kAborted, .message = message, .details = details});
  };
  EXPECT_THAT(failed("BankMSP differs", detail("CentralBankMSP") + detail("ShopMSP")),
              ElementsAre("CentralBankMSP", "ShopMSP"));
  EXPECT_THAT(failed("failed to find any endorsing peers for org(s): CentralBankMSP, ShopMSP", ""),
              ElementsAre("CentralBankMSP", "ShopMSP"));
}

TEST(ChaincodeProbe, OnlyThePeersOwnErrorsMeanThatTheChaincodeHasNotAnswered) {
  using enum ProbeOutcome::Kind;
  const auto kind_of = [](const std::string& message) { return InterpretProbeError(message).kind; };
  const std::string failed = "error in simulation: failed to execute transaction 1f: ";
  EXPECT_EQ(kind_of("unknown function"), kAnswers);
  EXPECT_EQ(kind_of("error in simulation: transaction returned with failure: Error: no such contract"), kAnswers);
  EXPECT_EQ(kind_of(failed + "could not launch chaincode cc:1f: container exited with 1"), kFails);
  EXPECT_EQ(kind_of(failed + "error sending: chaincode stream terminated"), kFails);
  EXPECT_EQ(kind_of(failed + "invalid invocation: chaincode 'cc' has not been initialized for this version"),
            kAwaitsInit);
  EXPECT_EQ(kind_of("make sure the chaincode cc has been successfully defined on channel c and try again"), kNotReady);
}

TEST_F(DeploymentPlanTest, UnchangedCodeJoinsAPendingSequenceOnlyIfThatIsNamed) {
  DeployAtAll(Code("old"));
  EXPECT_EQ(Deploy("A", Code("new")), "approve 2");
  EXPECT_EQ(Deploy("B", Code("old")), "");
  EXPECT_THAT(Plan("B", Code("old"))->notes, ElementsAre(HasSubstr("sequence 2 is pending, approved by A")));
  EXPECT_EQ(Deploy("B", At(2, Code("old"))), "approve 2, commit 2");
  EXPECT_EQ(Deploy("B", At(2, Code("old"))), "");
}

TEST_F(DeploymentPlanTest, TheCommittedSequenceTakesAnotherPackageIfItIsNamedOrHasNone) {
  DeployAtAll(Code("old"));
  EXPECT_EQ(Deploy("A", At(1, Code("moved"))), "approve 1");
  approvals_[{"B", 1}].package_id.clear();
  EXPECT_EQ(Deploy("B", Code("old")), "approve 1");
  EXPECT_THAT(Deploy("A", At(3, Code("old"))), HasSubstr("the next one is 2; is the peer behind?"));
  EXPECT_THAT(Deploy("A", At(0, Code("old"))), HasSubstr("the next one is 2"));
}

TEST_F(DeploymentPlanTest, CodeThatIsTakenBackLeavesThePendingApproval) {
  DeployAtAll(Code("old"));
  EXPECT_EQ(Deploy("A", Code("bad")), "approve 2");
  EXPECT_EQ(Deploy("A", At(1, Code("old"))), "");
  EXPECT_THAT(Plan("A", At(1, Code("old")))->notes,
              ElementsAre(HasSubstr("another organisation commits it: it has the package bad")));
  EXPECT_THAT(Plan("A", Code("old"))->notes,
              ElementsAre("this replaces the pending approval of sequence 2 by A, which has the package bad"));
  EXPECT_EQ(Deploy("A", Code("old")), "approve 2");
  EXPECT_EQ(Deploy("A", Code("old")), "");
  EXPECT_EQ(Deploy("B", Code("new")), "approve 2, commit 2");
  EXPECT_EQ(ApprovalOf("A", 2)->package_id, "old");
}

TEST_F(DeploymentPlanTest, TheCommitWaitsUntilTheApproversCanEndorse) {
  const DeploymentWish first = WithPolicy(Code("old"), "AND('A.peer', 'B.peer', 'C.peer')");
  for (const auto& [sequence, wish] : {std::pair(1, first), std::pair(2, Code("new"))}) {
    EXPECT_EQ(Deploy("A", wish), fmt::format("approve {}", sequence));
    EXPECT_EQ(Plan("A", wish)->hold_reason, "");
    EXPECT_EQ(Deploy("B", wish), fmt::format("approve {}", sequence));
    EXPECT_THAT(Plan("B", wish)->hold_reason, HasSubstr("A, B alone, no transaction could satisfy the policy AND("));
    EXPECT_EQ(Deploy("C", wish), fmt::format("approve {0}, commit {0}", sequence));
  }
}

TEST_F(DeploymentPlanTest, OmittedOptionsKeepThePendingValuesUnlessTheSequenceIsNamed) {
  DeployAtAll(Code("old"));
  DeploymentWish wish = WithPolicy(Code("new"), "OR('A.peer')");
  wish.version = "2.0";
  EXPECT_EQ(Deploy("A", wish), "approve 2");
  EXPECT_EQ(Deploy("A", Code("new")), "");
  EXPECT_THAT(Plan("A", Code("new"))->notes, ElementsAre(HasSubstr("as in the pending approval of A")));
  EXPECT_EQ(Deploy("A", Code("newer")), "approve 2");
  EXPECT_EQ(ApprovalOf("A", 2)->terms.version(), "2.0");
  EXPECT_EQ(ApprovalOf("A", 2)->terms.validation_parameter(), *wish.policy);
  EXPECT_THAT(Plan("A", At(2, Code("newer")))->changes,
              ElementsAre(HasSubstr("the version changes from 2.0 to 1.0"), HasSubstr("the policy changes")));
}

TEST_F(DeploymentPlanTest, ADefinitionThatIsTakenBackLeavesThePendingApproval) {
  DeployAtAll(Code("old"));
  DeploymentWish wish = Code("old");
  for (const char* version : {"2.0", "1.0"}) {
    wish.version = version;
    EXPECT_EQ(Deploy("A", wish), "approve 2");
    EXPECT_EQ(ApprovalOf("A", 2)->terms.version(), version);
  }
}

TEST_F(DeploymentPlanTest, ChangedSettingsOfACollectionAreNamedWithTheirValuesAndTheirFile) {
  DeployAtAll(WithCollections(Code("old"), R"x([{"name": "p", "policy": "OR('A.member')", "blockToLive": 5,
      "requiredPeerCount": 2, "maxPeerCount": 3, "memberOnlyRead": true, "memberOnlyWrite": true,
      "endorsementPolicy": {"signaturePolicy": "OR('A.peer')"}}])x"));
  DeploymentWish wish = WithCollections(Code("old"), R"x([{"name": "p", "policy": "OR('B.member')"}])x");
  wish.collections_file = "lax.json";
  EXPECT_THAT(Plan("A", wish)->changes,
              ElementsAre(HasSubstr("the members of the collection p change"),
                          "blockToLive of the collection p changes from 5 to 0 (by lax.json)",
                          "endorsementPolicy of the collection p changes from OR('A.peer') to none (by lax.json)",
                          "maxPeerCount of the collection p changes from 3 to 1 (by lax.json)",
                          "memberOnlyRead of the collection p changes from true to false (by lax.json)",
                          "memberOnlyWrite of the collection p changes from true to false (by lax.json)",
                          "requiredPeerCount of the collection p changes from 2 to 0 (by lax.json)"));
}

TEST_F(DeploymentPlanTest, AnUnknownOrganizationInThePolicyIsNoted) {
  EXPECT_THAT(Plan("A", WithPolicy(Code("code"), "OR('A.peer', 'B.peer')"))->notes, IsEmpty());
  EXPECT_THAT(Plan("A", WithPolicy(Code("code"), "OR('A.peer', 'b.peer')"))->notes,
              ElementsAre("the policy names b, which is not among the channel's organisations: A, B, C"));
}

TEST_F(DeploymentPlanTest, TheChannelsPolicyDecidesWhenApprovalsAreEnough) {
  const auto can_commit = [&](const std::set<std::string>& ids) { return CanCommit(ids, {.channel = channel_}); };
  SetLifecycleRule(common::ImplicitMetaPolicy::ANY);
  EXPECT_TRUE(can_commit({"C"}));
  EXPECT_FALSE(can_commit({"Stranger"}));
  SetLifecycleRule(common::ImplicitMetaPolicy::ALL);
  EXPECT_FALSE(can_commit({"A", "B"}));
  EXPECT_TRUE(can_commit({"A", "B", "C"}));
  SetSignatures(application(), "LifecycleEndorsement", "OR('A.peer', AND('B.peer', 'C.member'))");
  EXPECT_TRUE(can_commit({"A"}));
  EXPECT_FALSE(can_commit({"B"}));
  EXPECT_TRUE(can_commit({"B", "C"}));
  application().mutable_policies()->clear();
  EXPECT_FALSE(can_commit({"A"}));
  EXPECT_TRUE(can_commit({"A", "C"}));
  EXPECT_TRUE(CanSatisfy({"A"}, channel_, "/Channel/Application/A/Endorsement"));
  EXPECT_FALSE(CanSatisfy({"A"}, channel_, "/Channel/Application/A/Endorsment"));
  // Half is no majority.
  SetLifecycleRule(common::ImplicitMetaPolicy::MAJORITY);
  application().mutable_groups()->erase("C");
  EXPECT_FALSE(can_commit({"A"}));
}

}  // namespace
}  // namespace grapevine::tools
