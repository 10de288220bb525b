// How often hints are tried, and which endpoints are stored (docs/protocol/membership.md#hints).
#include "membership/address_table.h"
#include "membership/discovery_fixture.h"

namespace grapevine::membership {
namespace {

class HintRulesTest : public DiscoveryFixture {
 protected:
  static wire::PkiId IdOf(std::size_t number) { return *wire::PkiId::From(fmt::format("{:032}", number)); }
  static std::string EndpointOf(std::size_t number) { return "absent:" + std::to_string(number); }

  void AddMember(std::size_t number, const std::string& endpoint) {
    table_.See({{{endpoint, {}, IdOf(number)}, {1, 1}}, {}, kOrg1}, Now());
  }
  void AddLost(const std::string& endpoint) {
    MemberRecord member;
    member.peer.endpoint = endpoint;
    hints_.AddLost(member);
  }
  void LookFor(base::Duration time, base::Duration interval = 1s) {
    for (; time > 0s; time -= interval) {
      hints_.FollowHints();
      Run(interval);
    }
  }
  std::uint64_t Attempts(const char* result) const {
    return node_.Counter("gossip_membership_hints", {{"result", result}});
  }

  CommNode& node_ = AddStranger("node").node;
  const base::Environment environment_ = node_.host.environment();
  std::vector<StoredMembers> stored_;
  const MembershipConfig config_{
      .store_members = [this](const std::string& text) { stored_.push_back(DecodeStoredMembers(text).value()); }};
  const spreading::Peer self_{node_.pki_id(), "node:1", "node:1", kOrg1};
  MemberTable table_{1000, 0, kOrg1};
  AddressTable hints_{
      environment_,
      *node_.comm,
      config_,
      self_,
      table_,
      [this](const comm::ConnectionInfo&, const base::Endpoint&, std::move_only_function<void(bool)> done) {
        return environment_.executor.After(1ms, [done = std::move(done)]() mutable { done(true); });
      },
      nullptr};
};

TEST_F(HintRulesTest, UnknownAuthorsAreBoundedInAllAndAtATime) {
  for (std::size_t i = 0; i <= AddressTable::kMaxHints; ++i) hints_.AddAuthor(IdOf(i), IdOf(i), EndpointOf(i), false);
  LookFor(4s, 4s);
  EXPECT_EQ(Attempts("failed"), 64U);
  Run(1min);
  EXPECT_EQ(Attempts("failed"), 1024U);
}

TEST_F(HintRulesTest, LostMembersAreBounded) {
  AddLost("no port");
  LookFor(4s);
  for (std::size_t i = 0; i <= kMaxStoredMembers; ++i) AddLost(EndpointOf(i));
  EXPECT_EQ(Attempts("failed"), 0U);
  LookFor(20s, 20s);
  EXPECT_EQ(Attempts("failed"), 256U);
}

TEST_F(HintRulesTest, UnknownAuthorsTakeNoRoomFromLostMembers) {
  for (std::size_t i = 0; i < AddressTable::kMaxHints; ++i) hints_.AddAuthor(IdOf(i), IdOf(i), EndpointOf(i), false);
  AddLost("lost:1");
  LookFor(2min, 2min);
  EXPECT_GT(Attempts("failed"), AddressTable::kMaxHints);
}

TEST_F(HintRulesTest, AnUnknownAuthorIsTriedOnceEvenIfItBecomesAMemberMeanwhile) {
  hints_.AddAuthor(IdOf(0), IdOf(1), EndpointOf(1), false);
  LookFor(10min, 2s);
  EXPECT_EQ(Attempts("failed"), 1U);
  hints_.AddAuthor(IdOf(0), IdOf(1), EndpointOf(1), false);
  LookFor(1s);
  AddMember(1, EndpointOf(1));
  LookFor(5s);
  EXPECT_EQ(Attempts("failed"), 2U);
}

TEST_F(HintRulesTest, AnUnknownAuthorWhoseMessagesKeepComingIsTriedOnceInFiveHundredSeconds) {
  const auto hear_for = [&](base::Duration time) {
    for (; time > 0s; time -= 5s) {
      hints_.AddAuthor(IdOf(0), IdOf(1), EndpointOf(1), false);
      LookFor(5s, 5s);
    }
  };
  hear_for(500s);
  EXPECT_EQ(Attempts("failed"), 1U);
  hear_for(30s);
  EXPECT_EQ(Attempts("failed"), 2U);
}

TEST_F(HintRulesTest, AnEndpointThatAnswersButBringsNoMemberIsGivenUp) {
  AddLost(AddStranger("other").node.host.endpoint());
  LookFor(10min, 30s);
  EXPECT_EQ(Attempts("answered"), 8U);
}

TEST_F(HintRulesTest, AnEndpointThatBecomesAnAnchorPeerIsNoHintAnyMore) {
  AddMember(1, EndpointOf(1));
  AddLost(EndpointOf(2));
  LookFor(5s);
  hints_.Want("c", {{EndpointOf(2), kOrg1, true}});
  LookFor(1min, 5s);
  EXPECT_EQ(Attempts("failed"), 1U);
  EXPECT_EQ(stored_.at(1), (StoredMembers{{EndpointOf(1), true}}));
}

TEST_F(HintRulesTest, TheFileChangesOnlyWithUsableEndpointsAndWhileAMemberIsAlive) {
  AddMember(1, EndpointOf(1));
  LookFor(1s);
  AddMember(2, "");
  LookFor(1s);
  for (const std::size_t member : {1U, 2U}) table_.Forget(IdOf(member));
  LookFor(1s);
  EXPECT_EQ(stored_.size(), 1U);
}

TEST_F(HintRulesTest, AFullFilePrefersLivingMembers) {
  for (std::size_t i = 0; i <= kMaxStoredMembers; ++i) AddMember(i, EndpointOf(i));
  table_.Kill(IdOf(0));
  LookFor(1s);
  EXPECT_EQ(stored_.at(0).size(), 256U);
  EXPECT_FALSE(stored_.at(0).contains(EndpointOf(0)));
}

}  // namespace
}  // namespace grapevine::membership
